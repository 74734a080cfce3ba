// SPDX-License-Identifier: GPL-2.0-only
/* Records on the wire: each kind there and back, and everything malformed. */
#include <linux/slab.h>

#include "vcs/msg/codec.h"
#include "suite.h"

static const struct vcs_msg records[] = {
	{
		.type = VCS_MSG_FENCE_REQUEST, .nodeid = 3,
		.incarnation = 0x0123456789abcdef, .failed = 1,
		.reason = "because",
	}, {
		.type = VCS_MSG_FENCE_BEGIN, .nodeid = 0xffffffff,
		.incarnation = U64_MAX, .attempt = 3, .time_ms = 60000,
	}, {
		.type = VCS_MSG_FENCE_RESULT, .nodeid = 3, .incarnation = 1,
		.attempt = 7, .result = VCS_FENCE_FAILED, .method = "upcall",
		.reason = "no",
	}, {
		.type = VCS_MSG_FENCE_CONFIRM, .nodeid = 3,
	}, {
		.type = VCS_MSG_SYNC_FENCE, .generation = 11, .nodeid = 3,
		.incarnation = 5, .order = 23, .state = VCS_FENCE_CLAIMED,
		.attempt = 2, .failures = 1, .time_ms = 5, .actor = 1,
		.actor_incarnation = 0x1a,
		.last_actor = 2, .method = "manual", .reason = "failed",
	}, {
		.type = VCS_MSG_SYNC_END, .generation = 12,
		.flags = VCS_SYNC_INCOMPLETE,
	}, {
		.type = VCS_MSG_FENCE_CAPABLE, .capable = 1,
	}, {
		.type = VCS_MSG_FENCE_TIMEOUT, .nodeid = 3,
		.incarnation = 7, .attempt = 4,
	}, {
		.type = VCS_MSG_SYNC_CAPABLE, .generation = 11, .nodeid = 2,
	}, {
		.type = VCS_MSG_SYNC_GROUP, .generation = 12, .index = 127,
		.level = VCS_LEVEL_FS, .recovery_seq = 0x100000002,
		.finished_seq = 0x100000001, .messages = 3, .held = 1, .name = "a",
	}, {
		.type = VCS_MSG_GROUP_RESYNC, .listener = 70000,
	}, {
		.type = VCS_MSG_GROUP_READ, .listener = 70000, .messages = 9,
	}, {
		.type = VCS_MSG_FENCE_ALIVE, .incarnation = 7, .order = 8, .time_ms = 9,
	}, {
		.type = VCS_MSG_FENCE_LEASE, .nodeid = 3, .incarnation = 7, .time_ms = 9500,
	},
};

/* They end with whatever is left; see packed_test(). */
#define PACKED_KINDS	5

static int encode(struct kunit *test, const struct vcs_msg *record,
		  u8 *data, size_t size)
{
	int len = vcs_msg_encode(record, VCS_FORMAT_FIRST, data, size);

	KUNIT_ASSERT_GT(test, len, 3);
	KUNIT_EXPECT_EQ(test, data[0], (u8)record->type);
	KUNIT_EXPECT_EQ(test, data[1], VCS_FORMAT_FIRST);
	return len;
}

static void round_trip_test(struct kunit *test)
{
	struct vcs_msg back;
	u8 data[512];
	u32 i;

	KUNIT_ASSERT_EQ(test, ARRAY_SIZE(records),
			VCS_MSG_NR_TYPES - 1 - PACKED_KINDS);
	for (i = 0; i < ARRAY_SIZE(records); i++) {
		int len = encode(test, &records[i], data, sizeof(data));

		KUNIT_EXPECT_EQ(test, 0, vcs_msg_decode(&back, data, len));
		KUNIT_EXPECT_EQ(test, back.format, VCS_FORMAT_FIRST);
		KUNIT_EXPECT_EQ(test, back.max_format, VCS_FORMAT_LAST);
		back.format = 0;
		back.max_format = 0;
		KUNIT_EXPECT_EQ_MSG(test, 0, memcmp(&back, &records[i],
						    sizeof(back)),
				    "%s", vcs_msg_type_str(records[i].type));
	}
}

static void packed_test(struct kunit *test)
{
	static const u8 steps[] = { 1, 0, 0, 0, 2, 0, 0, 0, 1 };
	struct vcs_msg record = {
		.type = VCS_MSG_SYNC_SLOTS, .generation = 12, .index = 3,
		.bytes = { .data = steps, .len = sizeof(steps) },
	};
	struct vcs_msg back;
	u8 data[64];
	int len;

	len = encode(test, &record, data, sizeof(data));
	KUNIT_EXPECT_EQ(test, 0, vcs_msg_decode(&back, data, len));
	KUNIT_EXPECT_EQ(test, back.index, 3);
	KUNIT_ASSERT_EQ(test, back.bytes.len, sizeof(steps));
	KUNIT_EXPECT_EQ(test, 0, memcmp(back.bytes.data, steps, sizeof(steps)));
	KUNIT_EXPECT_EQ(test, -EMSGSIZE,
			vcs_msg_encode(&record, VCS_FORMAT_FIRST, data, len - 1));
	record.type = VCS_MSG_GROUP_STEPS;
	len = encode(test, &record, data, sizeof(data));
	KUNIT_EXPECT_EQ(test, 0, vcs_msg_decode(&back, data, len));
	KUNIT_EXPECT_EQ(test, back.bytes.len, sizeof(steps));
}

/* The bytes themselves: another version of this code must read them. */
static void bytes_test(struct kunit *test)
{
	static const u8 expected[] = {
		VCS_MSG_FENCE_RESULT, 1, 1, 3, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0,
		7, 0, 0, 0, VCS_FENCE_FAILED, 6, 'u', 'p', 'c', 'a', 'l', 'l',
		2, 'n', 'o',
	};
	u8 data[64];

	KUNIT_ASSERT_EQ(test, (int)sizeof(expected),
			encode(test, &records[2], data, sizeof(data)));
	KUNIT_EXPECT_EQ(test, 0, memcmp(data, expected, sizeof(expected)));
}

/* Every prefix and every longer one is refused; no byte outside is read. */
static void length_test(struct kunit *test)
{
	struct vcs_msg back;
	u8 data[513];
	u8 *exact;
	int len, cut;
	u32 i;

	for (i = 0; i < ARRAY_SIZE(records); i++) {
		len = encode(test, &records[i], data, sizeof(data) - 1);
		for (cut = 0; cut < len; cut++) {
			exact = kmemdup(data, max(cut, 1), GFP_KERNEL);
			KUNIT_ASSERT_NOT_NULL(test, exact);
			KUNIT_EXPECT_EQ_MSG(test, -EPROTO,
					    vcs_msg_decode(&back, exact, cut),
					    "kind %u cut to %d",
					    records[i].type, cut);
			KUNIT_EXPECT_EQ(test, -EMSGSIZE,
					vcs_msg_encode(&records[i],
						       VCS_FORMAT_FIRST,
						       data, cut));
			kfree(exact);
			len = encode(test, &records[i], data,
				     sizeof(data) - 1);
		}
		data[len] = 0;
		KUNIT_EXPECT_EQ(test, -EPROTO,
				vcs_msg_decode(&back, data, len + 1));
	}
}

struct damage {
	const char *what;
	u32 record;	/* index in records */
	u32 at;
	u8 value;
};

static const struct damage damages[] = {
	{ "kind 0", 0, 0, VCS_MSG_NONE },
	{ "kind out of range", 0, 0, VCS_MSG_NR_TYPES },
	{ "kind 255", 0, 0, 255 },
	{ "format 0", 0, 1, 0 },
	{ "format of the future", 0, 1, VCS_FORMAT_LAST + 1 },
	{ "sender does not read what it writes", 0, 2, 0 },
	{ "string longer than the record", 0, 16, 8 },
	{ "string shorter than the record", 0, 16, 6 },
	{ "string that would not fit", 0, 16, 128 },
	{ "result out of range", 2, 19, VCS_FENCE_STORAGE + 1 },
	{ "node 0", 3, 3, 0 },
	{ "state out of range", 4, 31, VCS_FENCE_FENCED + 1 },
	{ "unknown flag", 5, 11, 2 },
	{ "neither able nor not", 6, 3, 2 },
};

static void damage_test(struct kunit *test)
{
	struct vcs_msg back;
	u8 data[512];
	u32 i;

	for (i = 0; i < ARRAY_SIZE(damages); i++) {
		const struct damage *d = &damages[i];
		int len = encode(test, &records[d->record], data, sizeof(data));

		KUNIT_ASSERT_LT(test, d->at, (u32)len);
		KUNIT_ASSERT_EQ_MSG(test, 0, vcs_msg_decode(&back, data, len),
				    "%s", d->what);
		data[d->at] = d->value;
		KUNIT_EXPECT_EQ_MSG(test, -EPROTO,
				    vcs_msg_decode(&back, data, len), "%s",
				    d->what);
	}
}

static void longest_test(struct kunit *test)
{
	struct vcs_msg record = records[4], back;
	u8 data[VCS_MSG_MAX];
	int len;

	memset(record.method, 'm', VCS_NAME_MAX);
	memset(record.reason, 'r', VCS_REASON_MAX);
	len = encode(test, &record, data, sizeof(data));
	KUNIT_EXPECT_LE(test, len, 512);
	KUNIT_EXPECT_EQ(test, 0, vcs_msg_decode(&back, data, len));
	KUNIT_EXPECT_STREQ(test, back.reason, record.reason);
	KUNIT_EXPECT_STREQ(test, back.method, record.method);
}

/* What another node wrote must not drive a terminal. */
static void text_test(struct kunit *test)
{
	struct vcs_msg record = {
		.type = VCS_MSG_FENCE_REQUEST, .nodeid = 1,
		.reason = "a\x1b[2J\n\x7fz",
	};
	struct vcs_msg back;
	u8 data[64];
	int len;

	len = encode(test, &record, data, sizeof(data));
	KUNIT_EXPECT_EQ(test, 0, vcs_msg_decode(&back, data, len));
	KUNIT_EXPECT_STREQ(test, back.reason, "a?[2J??z");
}

static void unknown_kind_test(struct kunit *test)
{
	struct vcs_msg record = { .type = VCS_MSG_NONE };
	u8 data[64];

	KUNIT_EXPECT_EQ(test, -EINVAL,
			vcs_msg_encode(&record, VCS_FORMAT_FIRST, data, sizeof(data)));
	record.type = VCS_MSG_NR_TYPES;
	KUNIT_EXPECT_EQ(test, -EINVAL,
			vcs_msg_encode(&record, VCS_FORMAT_FIRST, data, sizeof(data)));
	KUNIT_EXPECT_STREQ(test, "unknown", vcs_msg_type_str(record.type));
}

static struct kunit_case cases[] = {
	KUNIT_CASE(round_trip_test),
	KUNIT_CASE(packed_test),
	KUNIT_CASE(bytes_test),
	KUNIT_CASE(length_test),
	KUNIT_CASE(damage_test),
	KUNIT_CASE(longest_test),
	KUNIT_CASE(text_test),
	KUNIT_CASE(unknown_kind_test),
	{}
};

VCS_TEST_SUITE(record_codec, cases);
