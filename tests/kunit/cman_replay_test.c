// SPDX-License-Identifier: GPL-2.0-only
/* Which packets are news, and messages in pieces. */
#include "../../cman_plugin/proto/wire.h"
#include "../../cman_plugin/proto/replay.h"
#include "suite.h"

#define BEAT	100
#define LATE	500
#define INCARNATION	7

/* The sender's clock is another; its packets need 2 ms. */
static enum cman_replay_verdict take(struct cman_replay *r, u64 incarnation, u64 seq,
				     bool about_now, u64 sent_ms, u64 now_ms)
{
	struct cman_outer outer = {
		.incarnation = incarnation,
		.seq = seq,
		.sent_ms = (u32)(sent_ms - 12345),
	};

	return cman_replay_check(r, &outer, about_now, now_ms, LATE);
}

static void meet(struct cman_replay *r, u64 member, u64 incarnation, u64 seq,
		 u64 now_ms)
{
	struct cman_outer outer = {
		.incarnation = incarnation,
		.seq = seq,
		.sent_ms = (u32)(now_ms - 2 - 12345),
	};

	cman_replay_add_sender(r, member, &outer, now_ms);
}

static enum cman_replay_verdict say(struct cman_replay *r, u64 incarnation, u64 seq)
{
	return take(r, incarnation, seq, false, 0, 0);
}

static void window_test(struct kunit *test)
{
	struct cman_replay r = { };
	u64 seq;

	KUNIT_EXPECT_EQ(test, CMAN_REPLAY_PROBE, say(&r, INCARNATION, 1));
	meet(&r, 0, INCARNATION, 1, BEAT);
	for (seq = 2; seq < 1000; seq += 3) {
		KUNIT_EXPECT_EQ(test, CMAN_REPLAY_ACCEPT, say(&r, INCARNATION, seq));
		KUNIT_EXPECT_EQ(test, CMAN_REPLAY_DROP, say(&r, INCARNATION, seq));
	}
	/* Overtaken, but about something that is true at any time. */
	KUNIT_EXPECT_EQ(test, CMAN_REPLAY_ACCEPT, say(&r, INCARNATION, 997));
	KUNIT_EXPECT_EQ(test, CMAN_REPLAY_ACCEPT, say(&r, INCARNATION, 997 - 99));
	KUNIT_EXPECT_EQ(test, CMAN_REPLAY_DROP, say(&r, INCARNATION, 997 - 99));
	/* Too old to know. */
	KUNIT_EXPECT_EQ(test, CMAN_REPLAY_DROP, say(&r, INCARNATION, 998 - CMAN_REPLAY_BITS));
	KUNIT_EXPECT_EQ(test, CMAN_REPLAY_ACCEPT, say(&r, INCARNATION, ~0ULL));
	KUNIT_EXPECT_EQ(test, CMAN_REPLAY_DROP, say(&r, INCARNATION, 997 + 3));
}

/* A heartbeat that was missed says nothing once a newer one was heard. */
static void missed_heartbeat_test(struct kunit *test)
{
	struct cman_replay r = { };
	u64 now = 10000;

	meet(&r, INCARNATION, INCARNATION, 1, now);
	KUNIT_EXPECT_EQ(test, CMAN_REPLAY_ACCEPT, take(&r, INCARNATION, 2, true, now, now + 2));
	/* 3 to 6 are missed. */
	KUNIT_EXPECT_EQ(test, CMAN_REPLAY_ACCEPT,
			take(&r, INCARNATION, 7, true, now + 500, now + 502));
	KUNIT_EXPECT_EQ(test, CMAN_REPLAY_DROP,
			take(&r, INCARNATION, 4, true, now + 200, now + 503));
	/* An ACCEPT among them still counts. */
	KUNIT_EXPECT_EQ(test, CMAN_REPLAY_ACCEPT,
			take(&r, INCARNATION, 5, false, now + 300, now + 504));
}

/* The last heartbeats of a node that died, played later, one by one. */
static void late_heartbeat_test(struct kunit *test)
{
	struct cman_replay r = { };
	u64 now = 10000, seq;

	meet(&r, INCARNATION, INCARNATION, 1, now);
	KUNIT_EXPECT_EQ(test, CMAN_REPLAY_ACCEPT, take(&r, INCARNATION, 2, true, now, now + 2));
	for (seq = 3; seq < 8; seq++)
		KUNIT_EXPECT_EQ(test, CMAN_REPLAY_PROBE,
				take(&r, INCARNATION, seq, true, now + seq * BEAT,
				     now + seq * BEAT + LATE + 10));
	/* It was only paused: it answers, and is heard again. */
	now += 5000;
	meet(&r, INCARNATION, INCARNATION, 10, now + 1000);
	KUNIT_EXPECT_EQ(test, CMAN_REPLAY_ACCEPT,
			take(&r, INCARNATION, 11, true, now + 1098, now + 1100));
	/* A recording of that answer does not help. */
	meet(&r, INCARNATION, INCARNATION, 10, now + 3000);
	KUNIT_EXPECT_EQ(test, CMAN_REPLAY_PROBE,
			take(&r, INCARNATION, 12, true, now + 1198, now + 3000));
}

/* A clock that goes wrong by a thousandth is no reason to ask. */
static void drift_test(struct kunit *test)
{
	struct cman_replay r = { };
	u64 now = 10000, beat;

	meet(&r, INCARNATION, INCARNATION, 1, now);
	for (beat = 1; beat < 36000; beat++)
		KUNIT_ASSERT_EQ(test, CMAN_REPLAY_ACCEPT,
				take(&r, INCARNATION, 1 + beat, true, now + beat * BEAT,
				     now + beat * BEAT + 2 + beat / 10));
}

static void incarnations_test(struct kunit *test)
{
	struct cman_replay r = { };
	u64 other;

	meet(&r, 0, INCARNATION, 5, 1000);
	KUNIT_EXPECT_EQ(test, CMAN_REPLAY_ACCEPT, say(&r, INCARNATION, 6));
	/* What it said before it answered may be a recording. */
	KUNIT_EXPECT_EQ(test, CMAN_REPLAY_DROP, say(&r, INCARNATION, 4));
	/* Nobody makes the member be forgotten. */
	for (other = 100; other < 110; other++) {
		meet(&r, INCARNATION, other, 1, 1000);
		KUNIT_EXPECT_EQ(test, CMAN_REPLAY_ACCEPT, say(&r, other, 2));
	}
	KUNIT_EXPECT_EQ(test, CMAN_REPLAY_DROP, say(&r, INCARNATION, 6));
	KUNIT_EXPECT_EQ(test, CMAN_REPLAY_ACCEPT, say(&r, INCARNATION, 7));
	KUNIT_EXPECT_EQ(test, CMAN_REPLAY_PROBE, say(&r, 100, 3));
}

static void shared_test(struct kunit *test)
{
	struct cman_replay r = { };
	u64 now = 10000;

	/* A node that restarts. */
	meet(&r, 0, 1, 1, now);
	take(&r, 1, 2, true, now + 3000, now + 3000);
	meet(&r, 0, 2, 1, now + 9000);
	take(&r, 2, 2, true, now + 12000, now + 12000);
	KUNIT_EXPECT_FALSE(test, cman_replay_is_duplicate_nodeid(&r, now + 12000, 1000));
	/* The first goes on, until somebody corrects it. */
	meet(&r, 0, 1, 3, now + 12000);
	KUNIT_EXPECT_TRUE(test, cman_replay_is_duplicate_nodeid(&r, now + 12500, 1000));
	KUNIT_EXPECT_FALSE(test, cman_replay_is_duplicate_nodeid(&r, now + 13000, 1000));
}

struct pieces_world {
	struct cman_reassembly pieces;
	u8 data[CMAN_MSG_MAX];
	u8 piece[CMAN_PACKET_MAX];
};

/* The piece @nr of a message that begins with the packet @first. */
static const u8 *add(struct pieces_world *w, u64 first, size_t len, u32 nr,
		     size_t *whole)
{
	struct cman_outer outer = { .incarnation = INCARNATION, .seq = first + nr };
	size_t part = cman_frag_build(w->data, len, nr, w->piece);

	return cman_frag_reassemble(&w->pieces, &outer, w->piece, part, whole);
}

static struct pieces_world *pieces_world(struct kunit *test)
{
	struct pieces_world *w = test_alloc(test, sizeof(*w));
	size_t i;

	for (i = 0; i < sizeof(w->data); i++)
		w->data[i] = (u8)(i * 7 + i / 251);
	return w;
}

/* Every length, its pieces in the wrong order. */
static void pieces_test(struct kunit *test)
{
	struct pieces_world *w = pieces_world(test);
	const u8 *message = NULL;
	size_t len, whole = 0;
	u32 nr;

	for (len = CMAN_PACKET_MAX; len <= CMAN_MSG_MAX; len += 97) {
		for (nr = cman_frag_count(len); nr--; ) {
			message = add(w, 1000 * len, len, nr, &whole);
			KUNIT_EXPECT_EQ(test, !nr, !!message);
		}
		KUNIT_ASSERT_NOT_NULL(test, message);
		KUNIT_EXPECT_EQ(test, whole, len);
		KUNIT_EXPECT_EQ(test, 0, memcmp(message, w->data, len));
	}
	KUNIT_EXPECT_EQ(test, cman_frag_count(CMAN_MSG_MAX), CMAN_FRAGS_MAX);
}

/* Two messages at once; others that never became whole. */
static void mixed_pieces_test(struct kunit *test)
{
	struct pieces_world *w = pieces_world(test);
	size_t whole;

	KUNIT_EXPECT_NULL(test, add(w, 1, 800, 0, &whole));
	KUNIT_EXPECT_NULL(test, add(w, 11, 800, 0, &whole));
	KUNIT_EXPECT_NULL(test, add(w, 21, 800, 0, &whole));
	KUNIT_EXPECT_NULL(test, add(w, 31, 800, 1, &whole));
	KUNIT_EXPECT_NOT_NULL(test, add(w, 21, 800, 1, &whole));
	KUNIT_EXPECT_NOT_NULL(test, add(w, 31, 800, 0, &whole));
	KUNIT_EXPECT_NULL(test, add(w, 1, 800, 1, &whole));
}

/* What no node cuts. */
static void bad_pieces_test(struct kunit *test)
{
	struct pieces_world *w = pieces_world(test);
	struct cman_outer outer = { .incarnation = INCARNATION, .seq = 100 };
	u8 *piece = w->piece;
	size_t whole;
	u32 nr, of;

	for (nr = 0; nr < 256; nr++) {
		for (of = 0; of < 256; of++) {
			piece[1] = (u8)nr;
			piece[2] = (u8)of;
			if (nr < of && of <= CMAN_FRAGS_MAX)
				continue;
			KUNIT_EXPECT_NULL(test, cman_frag_reassemble(&w->pieces, &outer,
								     piece, 200,
								     &whole));
		}
	}
	/* One that is not full, and is not the last. */
	piece[1] = 0;
	piece[2] = 2;
	KUNIT_EXPECT_NULL(test, cman_frag_reassemble(&w->pieces, &outer, piece, 200,
						     &whole));
	KUNIT_EXPECT_NULL(test, cman_frag_reassemble(&w->pieces, &outer, piece,
						     CMAN_FRAG_HDR_LEN, &whole));
	/* The last of the most would end behind the largest message. */
	piece[1] = CMAN_FRAGS_MAX - 1;
	piece[2] = CMAN_FRAGS_MAX;
	KUNIT_EXPECT_NULL(test, cman_frag_reassemble(&w->pieces, &outer, piece,
						     CMAN_FRAG_HDR_LEN + CMAN_FRAG_LEN,
						     &whole));
	KUNIT_EXPECT_EQ(test, 0, w->pieces.bufs[0].incarnation);
}

static struct kunit_case cman_replay_cases[] = {
	KUNIT_CASE(window_test),
	KUNIT_CASE(missed_heartbeat_test),
	KUNIT_CASE(late_heartbeat_test),
	KUNIT_CASE(drift_test),
	KUNIT_CASE(incarnations_test),
	KUNIT_CASE(shared_test),
	KUNIT_CASE(pieces_test),
	KUNIT_CASE(mixed_pieces_test),
	KUNIT_CASE(bad_pieces_test),
	{ }
};

VCS_TEST_SUITE(cman_replay, cman_replay_cases);
