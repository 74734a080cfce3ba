// SPDX-License-Identifier: GPL-2.0-only
/* Tests that the DLM's messages arrive once and in order, whatever happens to the connections. */
#include <linux/errno.h>
#include <linux/slab.h>

#include "vcs_dlm/stream.h"
#include "suite.h"

#define WIRE_SIZE	(2 * STREAM_MESSAGE_MAX)

/* One direction of a connection. Only the first @arrived bytes have reached the receiver. */
struct wire {
	u8 data[WIRE_SIZE];
	size_t len;
	size_t arrived;
};

struct end {
	struct stream stream;
	struct wire out[VCS_LINKS_MAX];
	u32 nr_sent;
	u32 nr_delivered;
};

struct fixture {
	struct end ends[2];
	u32 random;
};

static int fixture_init(struct kunit *test)
{
	struct fixture *f = test_alloc(test, sizeof(*f));

	stream_init(&f->ends[0].stream);
	stream_init(&f->ends[1].stream);
	f->random = 1;
	test->priv = f;
	return 0;
}

static void fixture_exit(struct kunit *test)
{
	struct fixture *f = test->priv;

	stream_destroy(&f->ends[0].stream);
	stream_destroy(&f->ends[1].stream);
}

static u32 draw(struct fixture *f, u32 limit)
{
	f->random = f->random * 1664525 + 1013904223;
	return (f->random >> 8) % limit;
}

/* A message consists of its number, repeated. */
static size_t message_len(u32 number)
{
	return number % 50 ? 4 * (1 + number % 40) : STREAM_MESSAGE_MAX;
}

static void send_message(struct kunit *test, struct end *end)
{
	struct stream_msg *msg = stream_msg_alloc(message_len(++end->nr_sent), GFP_KERNEL);
	size_t i;

	KUNIT_ASSERT_NOT_NULL(test, msg);
	msg->channel = end->nr_sent % 3 ? STREAM_DLM : STREAM_PORTS;
	for (i = 0; i < msg->len; i += 4)
		memcpy(msg->data + i, &end->nr_sent, 4);
	stream_queue(&end->stream, msg);
}

static void write_link(struct end *end, unsigned int link, bool ping)
{
	struct wire *wire = &end->out[link];

	wire->len += stream_write(&end->stream, link, wire->data + wire->len, WIRE_SIZE - wire->len,
				  ping);
}

/* Let @len more bytes of @wire arrive at @to. Returns whether that shows progress. */
static bool read_wire(struct kunit *test, struct wire *wire, struct end *to, size_t len)
{
	bool progress = false;
	int done;

	wire->arrived = min(wire->len, wire->arrived + len);
	done = stream_read(&to->stream, wire->data, wire->arrived, &progress);
	KUNIT_ASSERT_GT(test, done, -1);
	wire->len -= done;
	wire->arrived -= done;
	memmove(wire->data, wire->data + done, wire->len);
	return progress;
}

static void deliver(struct kunit *test, struct end *end)
{
	struct stream_msg *msg, *next;
	u32 number;

	list_for_each_entry_safe(msg, next, &end->stream.undelivered, node) {
		KUNIT_ASSERT_EQ(test, (size_t)msg->len, message_len(++end->nr_delivered));
		memcpy(&number, msg->data + msg->len - 4, 4);
		KUNIT_ASSERT_EQ(test, number, end->nr_delivered);
		KUNIT_ASSERT_EQ(test, (int)msg->channel, number % 3 ? STREAM_DLM : STREAM_PORTS);
		end->stream.delivered = msg->seq;
		list_del(&msg->node);
		kfree(msg);
	}
}

static void reconnect(struct fixture *f, unsigned int link)
{
	struct end *end;

	for (end = f->ends; end < f->ends + 2; end++) {
		end->out[link].len = 0;
		end->out[link].arrived = 0;
		stream_rewind(&end->stream, link);
	}
}

/* Move everything from end @from to the other end. Returns whether that shows progress. */
static bool transfer(struct kunit *test, unsigned int from, unsigned int link)
{
	struct fixture *f = test->priv;

	write_link(&f->ends[from], link, true);
	return read_wire(test, &f->ends[from].out[link], &f->ends[!from], WIRE_SIZE);
}

static void messages_survive_random_faults_test(struct kunit *test)
{
	struct fixture *f = test->priv;
	unsigned int step, link, side;
	struct end *end;

	/* Let the sequence numbers wrap. */
	for (end = f->ends; end < f->ends + 2; end++) {
		end->stream.queued = U32_MAX - 500;
		end->stream.received = U32_MAX - 500;
		end->stream.delivered = U32_MAX - 500;
	}
	for (step = 0; step < 50000; step++) {
		side = draw(f, 2);
		end = &f->ends[side];
		/* The last link is much slower than the others. */
		link = draw(f, 50) ? draw(f, VCS_LINKS_MAX - 1) : VCS_LINKS_MAX - 1;
		switch (draw(f, 10)) {
		case 0 ... 1:
			send_message(test, end);
			break;
		case 2 ... 4:
			write_link(end, link, draw(f, 2));
			break;
		case 5 ... 7:
			read_wire(test, &end->out[link], &f->ends[!side], draw(f, 3000));
			break;
		case 8:
			deliver(test, end);
			break;
		default:
			if (!draw(f, 10))
				reconnect(f, link);
		}
	}

	/* One link is enough to finish. */
	for (step = 0; step < 1000; step++) {
		transfer(test, step % 2, VCS_LINKS_MAX - 1);
		deliver(test, &f->ends[!(step % 2)]);
	}
	for (side = 0; side < 2; side++) {
		KUNIT_EXPECT_GT(test, f->ends[side].nr_sent, 1000);
		KUNIT_EXPECT_EQ(test, f->ends[!side].nr_delivered, f->ends[side].nr_sent);
		KUNIT_EXPECT_TRUE(test, list_empty(&f->ends[side].stream.unacked));
	}
}

static void peer_that_does_not_deliver_makes_no_progress_test(struct kunit *test)
{
	struct fixture *f = test->priv;

	KUNIT_EXPECT_TRUE(test, transfer(test, 1, 0));
	send_message(test, &f->ends[0]);
	transfer(test, 0, 0);
	KUNIT_EXPECT_FALSE(test, transfer(test, 1, 0));
	deliver(test, &f->ends[1]);
	send_message(test, &f->ends[0]);
	KUNIT_EXPECT_TRUE(test, transfer(test, 1, 0));
	KUNIT_EXPECT_FALSE(test, transfer(test, 1, 0));
}

static void impossible_frames_are_rejected_test(struct kunit *test)
{
	static const u32 frames[][3] = {
		{ 2, 0, 4 },				/* a gap */
		{ 1, 1, 4 },				/* acknowledges what was never sent */
		{ 1, 0, STREAM_MESSAGE_MAX + 1 },
	};
	struct fixture *f = test->priv;
	struct stream *stream = &f->ends[0].stream;
	__le32 bytes[4] = {};
	bool progress = false;
	unsigned int i, j;

	for (i = 0; i < ARRAY_SIZE(frames); i++) {
		for (j = 0; j < 3; j++)
			bytes[j] = cpu_to_le32(frames[i][j]);
		KUNIT_EXPECT_EQ(test, stream_read(stream, bytes, sizeof(bytes), &progress),
				-EPROTO);
	}
	KUNIT_EXPECT_TRUE(test, list_empty(&stream->undelivered));
}

static struct kunit_case cases[] = {
	KUNIT_CASE(messages_survive_random_faults_test),
	KUNIT_CASE(peer_that_does_not_deliver_makes_no_progress_test),
	KUNIT_CASE(impossible_frames_are_rejected_test),
	{}
};

VCS_TEST_SUITE(dlm_stream, cases, .init = fixture_init, .exit = fixture_exit);
