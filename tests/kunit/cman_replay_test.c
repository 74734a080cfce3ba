// SPDX-License-Identifier: GPL-2.0-only
/* Tests replay protection, and reassembly of fragmented messages. */
#include "../../cman_plugin/proto/wire.h"
#include "../../cman_plugin/proto/replay.h"
#include "suite.h"

#define BEAT	100
#define LATE	500
#define INCARNATION	7
#define HELLO	CMAN_MSG_HELLO

/* Run the replay check on a packet. The sender's clock lags the local one by a fixed offset. */
static enum cman_replay_verdict check_replay(struct cman_replay *r, u64 incarnation, u64 seq,
					     u8 type, u64 sent_ms, u64 now_ms)
{
	struct cman_outer outer = {
		.incarnation = incarnation,
		.seq = seq,
		.sent_ms = (u32)(sent_ms - 12345),
	};

	return cman_replay_check_and_update(r, &outer, type, now_ms, LATE);
}

static void verify_sender(struct cman_replay *r, u64 member, u64 incarnation, u64 seq, u64 now_ms)
{
	struct cman_outer outer = {
		.incarnation = incarnation,
		.seq = seq,
		.sent_ms = (u32)(now_ms - 2 - 12345),
	};

	cman_replay_add_sender(r, member, &outer, now_ms, LATE);
}

static enum cman_replay_verdict check_seq(struct cman_replay *r, u64 incarnation, u64 seq)
{
	return check_replay(r, incarnation, seq, CMAN_MSG_ACCEPT, 0, 0);
}

/* A recorded packet that is replayed later must not make a dead link look healthy. */
static void old_duplicate_packet_is_not_recent_test(struct kunit *test)
{
	struct cman_outer outer = { .incarnation = INCARNATION, .seq = 2, .sent_ms = BEAT - 12345 };
	struct cman_replay r = { };

	verify_sender(&r, 0, INCARNATION, 1, BEAT);
	KUNIT_ASSERT_EQ(test, check_replay(&r, INCARNATION, 2, HELLO, BEAT, BEAT + 2),
			CMAN_REPLAY_ACCEPT);
	KUNIT_EXPECT_TRUE(test, cman_replay_packet_is_recent(&r, &outer, BEAT + LATE, LATE));
	KUNIT_EXPECT_FALSE(test, cman_replay_packet_is_recent(&r, &outer, BEAT + 2 * LATE, LATE));
	/*
	 * The timestamp wraps around after 49 days, so it cannot prove that a packet outside the
	 * sequence window is recent.
	 */
	check_seq(&r, INCARNATION, 2 + CMAN_REPLAY_BITS);
	KUNIT_EXPECT_FALSE(test, cman_replay_packet_is_recent(&r, &outer, BEAT + LATE, LATE));
}

/* No packet from before the first probe reply is accepted, anywhere in the window. */
static void packets_before_the_first_reply_are_dropped_test(struct kunit *test)
{
	struct cman_replay r = { };
	u64 seq;

	verify_sender(&r, 0, INCARNATION, 1000, BEAT);
	for (seq = 1000 - CMAN_REPLAY_BITS; seq <= 1000; seq++)
		KUNIT_ASSERT_EQ(test, CMAN_REPLAY_DROP, check_seq(&r, INCARNATION, seq));
}

static void replay_window_accepts_each_seq_once_test(struct kunit *test)
{
	struct cman_replay r = { };
	u64 seq;

	KUNIT_EXPECT_EQ(test, CMAN_REPLAY_PROBE, check_seq(&r, INCARNATION, 1));
	verify_sender(&r, 0, INCARNATION, 1, BEAT);
	for (seq = 2; seq < 1000; seq += 3) {
		KUNIT_EXPECT_EQ(test, CMAN_REPLAY_ACCEPT, check_seq(&r, INCARNATION, seq));
		KUNIT_EXPECT_EQ(test, CMAN_REPLAY_DROP, check_seq(&r, INCARNATION, seq));
	}
	/* Reordered packets are accepted. */
	KUNIT_EXPECT_EQ(test, CMAN_REPLAY_ACCEPT, check_seq(&r, INCARNATION, 997));
	KUNIT_EXPECT_EQ(test, CMAN_REPLAY_ACCEPT, check_seq(&r, INCARNATION, 997 - 99));
	KUNIT_EXPECT_EQ(test, CMAN_REPLAY_DROP, check_seq(&r, INCARNATION, 997 - 99));
	/* This sequence number is outside the window. */
	KUNIT_EXPECT_EQ(test, CMAN_REPLAY_DROP, check_seq(&r, INCARNATION, 998 - CMAN_REPLAY_BITS));
	KUNIT_EXPECT_EQ(test, CMAN_REPLAY_ACCEPT, check_seq(&r, INCARNATION, ~0ULL));
	KUNIT_EXPECT_EQ(test, CMAN_REPLAY_DROP, check_seq(&r, INCARNATION, 997 + 3));
}

/* A delayed heartbeat is dropped once a newer one has been received. */
static void heartbeat_older_than_latest_is_dropped_test(struct kunit *test)
{
	struct cman_replay r = { };
	u64 now = 10000;

	verify_sender(&r, INCARNATION, INCARNATION, 1, now);
	KUNIT_EXPECT_EQ(test, CMAN_REPLAY_ACCEPT,
			check_replay(&r, INCARNATION, 2, HELLO, now, now + 2));
	/* Packets 3 to 6 are delayed. */
	KUNIT_EXPECT_EQ(test, CMAN_REPLAY_ACCEPT,
			check_replay(&r, INCARNATION, 7, HELLO, now + 500, now + 502));
	KUNIT_EXPECT_EQ(test, CMAN_REPLAY_DROP,
			check_replay(&r, INCARNATION, 4, HELLO, now + 200, now + 503));
	/* A delayed ACCEPT is still valid. */
	KUNIT_EXPECT_EQ(test, CMAN_REPLAY_ACCEPT,
			check_replay(&r, INCARNATION, 5, CMAN_MSG_ACCEPT, now + 300, now + 504));
}

/* A JOIN is accepted even if a newer heartbeat has overtaken it, and vice versa. */
static void reordered_join_and_heartbeat_are_accepted_test(struct kunit *test)
{
	struct cman_replay r = { };
	u64 now = 10000;

	verify_sender(&r, 0, INCARNATION, 1, now);
	KUNIT_EXPECT_EQ(test, CMAN_REPLAY_ACCEPT,
			check_replay(&r, INCARNATION, 4, HELLO, now, now + 2));
	KUNIT_EXPECT_EQ(test, CMAN_REPLAY_ACCEPT,
			check_replay(&r, INCARNATION, 3, CMAN_MSG_JOIN, now, now + 3));
	KUNIT_EXPECT_EQ(test, CMAN_REPLAY_ACCEPT,
			check_replay(&r, INCARNATION, 6, CMAN_MSG_JOIN, now, now + 4));
	KUNIT_EXPECT_EQ(test, CMAN_REPLAY_ACCEPT,
			check_replay(&r, INCARNATION, 5, HELLO, now, now + 5));
	/* However, a JOIN is rejected if it is too old, or if a newer JOIN has arrived. */
	KUNIT_EXPECT_EQ(test, CMAN_REPLAY_DROP,
			check_replay(&r, INCARNATION, 2, CMAN_MSG_JOIN, now, now + 6));
	KUNIT_EXPECT_EQ(test, CMAN_REPLAY_PROBE,
			check_replay(&r, INCARNATION, 7, CMAN_MSG_JOIN, now, now + LATE + 10));
}

/* A probe reply that arrives after a newer JOIN must not make an older JOIN acceptable again. */
static void late_probe_reply_does_not_allow_older_join_test(struct kunit *test)
{
	struct cman_replay r = { };
	u64 now = 10000;

	verify_sender(&r, 0, INCARNATION, 1, now);
	KUNIT_EXPECT_EQ(test, CMAN_REPLAY_ACCEPT,
			check_replay(&r, INCARNATION, 4, CMAN_MSG_JOIN, now, now + 2));
	verify_sender(&r, 0, INCARNATION, 2, now);
	KUNIT_EXPECT_EQ(test, CMAN_REPLAY_DROP,
			check_replay(&r, INCARNATION, 3, CMAN_MSG_JOIN, now, now + 3));
}

/* An attacker forwards each probe reply over a link that is faster than that of the heartbeats. */
static void timely_probe_reply_does_not_supersede_a_heartbeat_test(struct kunit *test)
{
	struct cman_replay r = { };

	verify_sender(&r, 0, INCARNATION, 1, BEAT);
	verify_sender(&r, 0, INCARNATION, 3, 2 * BEAT + 3);
	KUNIT_EXPECT_EQ(test, check_replay(&r, INCARNATION, 2, HELLO, 2 * BEAT, 2 * BEAT + 10),
			CMAN_REPLAY_ACCEPT);
}

/* A delayed REFUSED is dropped. Otherwise, it would abort a join that has since been admitted. */
static void delayed_refusal_is_dropped_test(struct kunit *test)
{
	struct cman_replay r = { };
	u64 now = 10000;

	verify_sender(&r, 0, INCARNATION, 1, now);
	KUNIT_EXPECT_EQ(test, CMAN_REPLAY_ACCEPT,
			check_replay(&r, INCARNATION, 4, HELLO, now + BEAT, now + BEAT + 2));
	KUNIT_EXPECT_EQ(test, CMAN_REPLAY_DROP,
			check_replay(&r, INCARNATION, 2, CMAN_MSG_REFUSED, now, now + BEAT + 3));
	KUNIT_EXPECT_EQ(test, CMAN_REPLAY_DROP,
			check_replay(&r, INCARNATION, 3, CMAN_MSG_EVICTED, now, now + BEAT + 3));
}

/*
 * An attacker withholds a packet while the sender and its clock are paused. The next probe reply
 * resets the clock offset, so only the sequence number still shows that the packet is old.
 */
static void packet_withheld_during_pause_is_dropped_test(struct kunit *test)
{
	static const u8 types[] = { HELLO, CMAN_MSG_JOIN, CMAN_MSG_REFUSED, CMAN_MSG_EVICTED };
	u64 now = 10000, resumed = now + 3600000;
	struct cman_outer reply = { .incarnation = INCARNATION, .seq = 3, .sent_ms = now - 12345 };
	u32 i;

	for (i = 0; i < ARRAY_SIZE(types); i++) {
		struct cman_replay r = { };

		verify_sender(&r, 0, INCARNATION, 1, now);
		cman_replay_add_sender(&r, 0, &reply, resumed, LATE);
		KUNIT_EXPECT_EQ(test, CMAN_REPLAY_DROP,
				check_replay(&r, INCARNATION, 2, types[i], now, resumed + 2));
	}
}

/* Replaying the last heartbeats of a dead node only triggers probes of that node. */
static void late_heartbeat_triggers_probe_test(struct kunit *test)
{
	struct cman_replay r = { };
	u64 now = 10000, seq;

	verify_sender(&r, INCARNATION, INCARNATION, 1, now);
	KUNIT_EXPECT_EQ(test, CMAN_REPLAY_ACCEPT,
			check_replay(&r, INCARNATION, 2, HELLO, now, now + 2));
	for (seq = 3; seq < 8; seq++)
		KUNIT_EXPECT_EQ(test, CMAN_REPLAY_PROBE,
				check_replay(&r, INCARNATION, seq, HELLO, now + seq * BEAT,
					     now + seq * BEAT + LATE + 10));
	/* If the node was only paused, it replies to the probe and is accepted again. */
	now += 5000;
	verify_sender(&r, INCARNATION, INCARNATION, 10, now + 1000);
	KUNIT_EXPECT_EQ(test, CMAN_REPLAY_ACCEPT,
			check_replay(&r, INCARNATION, 11, HELLO, now + 1098, now + 1100));
	/* Replaying that reply has no effect. */
	verify_sender(&r, INCARNATION, INCARNATION, 10, now + 3000);
	KUNIT_EXPECT_EQ(test, CMAN_REPLAY_PROBE,
			check_replay(&r, INCARNATION, 12, HELLO, now + 1198, now + 3000));
}

/* A clock drift of 0.1% does not cause a probe. */
static void small_clock_drift_is_tolerated_test(struct kunit *test)
{
	struct cman_replay r = { };
	u64 now = 10000, beat;

	verify_sender(&r, INCARNATION, INCARNATION, 1, now);
	for (beat = 1; beat < 36000; beat++)
		KUNIT_ASSERT_EQ(test, CMAN_REPLAY_ACCEPT,
				check_replay(&r, INCARNATION, 1 + beat, HELLO, now + beat * BEAT,
					     now + beat * BEAT + 2 + beat / 10));
}

static void other_incarnations_do_not_reset_member_window_test(struct kunit *test)
{
	struct cman_replay r = { };
	u64 other;

	verify_sender(&r, 0, INCARNATION, 5, 1000);
	KUNIT_EXPECT_EQ(test, CMAN_REPLAY_ACCEPT, check_seq(&r, INCARNATION, 6));
	/* A packet from before the probe reply may be a replay. */
	KUNIT_EXPECT_EQ(test, CMAN_REPLAY_DROP, check_seq(&r, INCARNATION, 4));
	/* Packets from other incarnations never displace the member's replay window. */
	for (other = 100; other < 110; other++) {
		verify_sender(&r, INCARNATION, other, 1, 1000);
		KUNIT_EXPECT_EQ(test, CMAN_REPLAY_ACCEPT, check_seq(&r, other, 2));
	}
	KUNIT_EXPECT_EQ(test, CMAN_REPLAY_DROP, check_seq(&r, INCARNATION, 6));
	KUNIT_EXPECT_EQ(test, CMAN_REPLAY_ACCEPT, check_seq(&r, INCARNATION, 7));
	KUNIT_EXPECT_EQ(test, CMAN_REPLAY_PROBE, check_seq(&r, 100, 3));
}

static void two_live_incarnations_mean_duplicate_nodeid_test(struct kunit *test)
{
	struct cman_replay r = { };
	u64 now = 10000;

	/* A restarted node is not reported as a duplicate node ID. */
	verify_sender(&r, 0, 1, 1, now);
	check_replay(&r, 1, 2, HELLO, now + 3000, now + 3000);
	verify_sender(&r, 0, 2, 1, now + 9000);
	check_replay(&r, 2, 2, HELLO, now + 12000, now + 12000);
	KUNIT_EXPECT_FALSE(test, cman_replay_is_duplicate_nodeid(&r, now + 12000, 1000));
	/* A duplicate node ID is reported for as long as the first incarnation keeps sending. */
	verify_sender(&r, 0, 1, 3, now + 12000);
	KUNIT_EXPECT_TRUE(test, cman_replay_is_duplicate_nodeid(&r, now + 12500, 1000));
	KUNIT_EXPECT_FALSE(test, cman_replay_is_duplicate_nodeid(&r, now + 13000, 1000));
}

struct frag_test {
	struct cman_reassembly reassembly;
	u8 data[CMAN_WIDE_MSG_MAX];
	u8 frag[CMAN_LARGE_PACKET_MAX];
};

/* Add fragment @nr of a message whose first packet has sequence number @first. */
static const u8 *add_fragment(struct frag_test *w, u64 first, size_t len, u32 nr, size_t *msg_len)
{
	struct cman_outer outer = { .incarnation = INCARNATION, .seq = first + nr };
	size_t frag_len = cman_frag_build(w->data, len, nr, w->frag);

	return cman_frag_reassemble(&w->reassembly, &outer, w->frag, frag_len, msg_len);
}

static struct frag_test *frag_test_create(struct kunit *test)
{
	struct frag_test *w = test_alloc(test, sizeof(*w));
	size_t i;

	for (i = 0; i < sizeof(w->data); i++)
		w->data[i] = (u8)(i * 7 + i / 251);
	return w;
}

/* Messages of all lengths are reassembled from fragments that arrive in reverse order. */
static void reversed_fragments_are_reassembled_test(struct kunit *test)
{
	struct frag_test *w = frag_test_create(test);
	const u8 *message = NULL;
	size_t len, msg_len = 0;
	u32 nr;

	for (len = CMAN_PACKET_MAX; len <= CMAN_MSG_MAX; len += 97) {
		for (nr = cman_frag_count(len); nr--; ) {
			message = add_fragment(w, 1000 * len, len, nr, &msg_len);
			KUNIT_EXPECT_EQ(test, !nr, !!message);
		}
		KUNIT_ASSERT_NOT_NULL(test, message);
		KUNIT_EXPECT_EQ(test, msg_len, len);
		KUNIT_EXPECT_EQ(test, 0, memcmp(message, w->data, len));
	}
	KUNIT_EXPECT_EQ(test, cman_frag_count(CMAN_MSG_MAX), CMAN_FRAGS_MAX);
}

/* Two messages are reassembled concurrently, and displace older incomplete ones. */
static void interleaved_fragments_are_reassembled_test(struct kunit *test)
{
	struct frag_test *w = frag_test_create(test);
	size_t msg_len;

	KUNIT_EXPECT_NULL(test, add_fragment(w, 1, 800, 0, &msg_len));
	KUNIT_EXPECT_NULL(test, add_fragment(w, 11, 800, 0, &msg_len));
	KUNIT_EXPECT_NULL(test, add_fragment(w, 21, 800, 0, &msg_len));
	KUNIT_EXPECT_NULL(test, add_fragment(w, 31, 800, 1, &msg_len));
	KUNIT_EXPECT_NOT_NULL(test, add_fragment(w, 21, 800, 1, &msg_len));
	KUNIT_EXPECT_NOT_NULL(test, add_fragment(w, 31, 800, 0, &msg_len));
	KUNIT_EXPECT_NULL(test, add_fragment(w, 1, 800, 1, &msg_len));
}

static void invalid_fragments_are_dropped_test(struct kunit *test)
{
	struct frag_test *w = frag_test_create(test);
	struct cman_outer outer = { .incarnation = INCARNATION, .seq = 100 };
	u8 *frag = w->frag;
	size_t msg_len;
	u32 nr, count;

	for (nr = 0; nr < 256; nr++) {
		for (count = 0; count < 256; count++) {
			frag[1] = (u8)nr;
			frag[2] = (u8)count;
			if (nr < count && count <= CMAN_FRAGS_MAX)
				continue;
			KUNIT_EXPECT_NULL(test, cman_frag_reassemble(&w->reassembly, &outer,
								     frag, 200,
								     &msg_len));
		}
	}
	/* Only the last fragment may be short. */
	frag[1] = 0;
	frag[2] = 2;
	KUNIT_EXPECT_NULL(test, cman_frag_reassemble(&w->reassembly, &outer, frag, 200, &msg_len));
	KUNIT_EXPECT_NULL(test, cman_frag_reassemble(&w->reassembly, &outer, frag,
						     CMAN_FRAG_HDR_LEN, &msg_len));
	/* A full last fragment would exceed CMAN_MSG_MAX. */
	frag[1] = CMAN_FRAGS_MAX - 1;
	frag[2] = CMAN_FRAGS_MAX;
	KUNIT_EXPECT_NULL(test, cman_frag_reassemble(&w->reassembly, &outer, frag,
						     CMAN_FRAG_HDR_LEN + CMAN_FRAG_LEN,
						     &msg_len));
	KUNIT_EXPECT_EQ(test, 0, w->reassembly.bufs[0].incarnation);
}

/* Add chunk @nr of the first @len bytes of the data. Returns true if that completes the message. */
static bool add_chunk(struct kunit *test, struct frag_test *w, size_t len, u64 digest, bool large,
		      u32 nr)
{
	size_t chunk_len = cman_chunk_build(w->data, len, digest, large, nr, w->frag), msg_len;
	const u8 *message;

	KUNIT_EXPECT_LE(test, CMAN_OUTER_LEN + chunk_len + CMAN_TAG_LEN,
			large ? CMAN_LARGE_PACKET_MAX : CMAN_PACKET_MAX);
	message = cman_chunk_reassemble(&w->reassembly, INCARNATION, w->frag, chunk_len, &msg_len);
	if (message)
		KUNIT_EXPECT_TRUE(test, msg_len == len && !memcmp(message, w->data, len));
	return message;
}

/* Every other large chunk is lost, and the retransmission in small chunks fills the gaps. */
static void chunks_of_all_transmissions_add_up_test(struct kunit *test)
{
	struct frag_test *w = frag_test_create(test);
	u32 nr, completed;
	size_t len;

	for (len = CMAN_WIDE_MSG_MAX; len > CMAN_BATCH_MAX; len -= 172) {
		completed = 0;
		for (nr = 0; nr < cman_chunk_count(len, true); nr += 2)
			KUNIT_EXPECT_FALSE(test, add_chunk(test, w, len, 1, true, nr));
		for (nr = 0; nr < cman_chunk_count(len, false); nr++)
			if (nr / CMAN_LARGE_CHUNK_BLOCKS % 2)
				completed += add_chunk(test, w, len, 1, false, nr);
		KUNIT_EXPECT_EQ(test, completed, 1);
	}
}

static void chunks_of_different_messages_do_not_mix_test(struct kunit *test)
{
	struct frag_test *w = frag_test_create(test);

	KUNIT_EXPECT_FALSE(test, add_chunk(test, w, 2000, 1, true, 0));
	KUNIT_EXPECT_FALSE(test, add_chunk(test, w, 2000, 2, true, 1));
	KUNIT_EXPECT_TRUE(test, add_chunk(test, w, 2000, 1, true, 1));
	/* A third message takes the free buffer, and a fourth displaces the older of the two. */
	KUNIT_EXPECT_FALSE(test, add_chunk(test, w, 2000, 3, true, 0));
	KUNIT_EXPECT_FALSE(test, add_chunk(test, w, 2000, 4, true, 0));
	KUNIT_EXPECT_TRUE(test, add_chunk(test, w, 2000, 3, true, 1));
	KUNIT_EXPECT_FALSE(test, add_chunk(test, w, 2000, 2, true, 0));
}

static void invalid_chunks_are_dropped_test(struct kunit *test)
{
	static const struct {
		u8 block;
		u16 total;
		size_t len;
	} chunks[] = {
		{ 0, 2000, CMAN_CHUNK_HDR_LEN - 1 },
		{ 0, 2000, CMAN_CHUNK_HDR_LEN },
		{ 0, 2000, CMAN_CHUNK_HDR_LEN + CMAN_BLOCK_LEN - 1 },
		{ 5, 2000, CMAN_CHUNK_HDR_LEN + CMAN_BLOCK_LEN },
		{ 0, CMAN_WIDE_MSG_MAX + 1, CMAN_CHUNK_HDR_LEN + CMAN_BLOCK_LEN },
	};
	struct frag_test *w = frag_test_create(test);
	size_t len;
	u32 i;

	for (i = 0; i < ARRAY_SIZE(chunks); i++) {
		w->frag[1] = chunks[i].block;
		put_unaligned_le16(chunks[i].total, w->frag + 2);
		KUNIT_EXPECT_NULL(test, cman_chunk_reassemble(&w->reassembly, INCARNATION, w->frag,
							      chunks[i].len, &len));
		KUNIT_EXPECT_EQ_MSG(test, w->reassembly.chunk_bufs[0].incarnation, 0, "row %u", i);
	}
}

static struct kunit_case cman_replay_cases[] = {
	KUNIT_CASE(old_duplicate_packet_is_not_recent_test),
	KUNIT_CASE(packets_before_the_first_reply_are_dropped_test),
	KUNIT_CASE(replay_window_accepts_each_seq_once_test),
	KUNIT_CASE(heartbeat_older_than_latest_is_dropped_test),
	KUNIT_CASE(reordered_join_and_heartbeat_are_accepted_test),
	KUNIT_CASE(late_probe_reply_does_not_allow_older_join_test),
	KUNIT_CASE(timely_probe_reply_does_not_supersede_a_heartbeat_test),
	KUNIT_CASE(delayed_refusal_is_dropped_test),
	KUNIT_CASE(packet_withheld_during_pause_is_dropped_test),
	KUNIT_CASE(late_heartbeat_triggers_probe_test),
	KUNIT_CASE(small_clock_drift_is_tolerated_test),
	KUNIT_CASE(other_incarnations_do_not_reset_member_window_test),
	KUNIT_CASE(two_live_incarnations_mean_duplicate_nodeid_test),
	KUNIT_CASE(reversed_fragments_are_reassembled_test),
	KUNIT_CASE(interleaved_fragments_are_reassembled_test),
	KUNIT_CASE(invalid_fragments_are_dropped_test),
	KUNIT_CASE(chunks_of_all_transmissions_add_up_test),
	KUNIT_CASE(chunks_of_different_messages_do_not_mix_test),
	KUNIT_CASE(invalid_chunks_are_dropped_test),
	{ }
};

VCS_TEST_SUITE(cman_replay, cman_replay_cases);
