// SPDX-License-Identifier: GPL-2.0-only
/*
 * Tests the wire format: varints; round trips, truncation and invalid fields for every message
 * type; encoded views and batches; the cleartext header.
 */
#include <linux/slab.h>

#include "../../cman_plugin/proto/cursor.h"
#include "../../cman_plugin/proto/wire.h"
#include "../../cman_plugin/proto/value.h"
#include "suite.h"

static const u8 some_bytes[] = { 1, 2, 3, 4, 5 };

static bool varint_is_rejected(const u8 *buf, size_t len, u64 max)
{
	struct cman_reader r = { .p = buf, .len = len };

	return !cman_get_varint(&r, max) && r.error && r.out_of_range;
}

/* The values lie on both sides of the points at which a varint grows by one byte. */
static void varint_round_trip_test(struct kunit *test)
{
	static const struct {
		u64 v;
		size_t len;
	} values[] = {
		{ 0, 1 }, { 0x7f, 1 }, { 0x80, 2 }, { 0x3fff, 2 }, { 0x4000, 3 },
		{ U32_MAX, 5 }, { U64_MAX >> 1, 9 }, { U64_MAX, 10 },
	};
	u32 i;

	for (i = 0; i < ARRAY_SIZE(values); i++) {
		u8 buf[11] = { 0 };
		struct cman_writer w = { .p = buf, .max = sizeof(buf) };
		struct cman_reader r = { .p = buf, .len = values[i].len };

		cman_put_varint(&w, values[i].v);
		KUNIT_EXPECT_EQ(test, w.len, values[i].len);
		KUNIT_EXPECT_EQ(test, cman_get_varint(&r, values[i].v), values[i].v);
		KUNIT_EXPECT_FALSE(test, r.error);
		if (values[i].v)
			KUNIT_EXPECT_TRUE(test, varint_is_rejected(buf, w.len, values[i].v - 1));
		/* A non-minimal encoding is rejected. */
		buf[w.len - 1] |= 0x80;
		KUNIT_EXPECT_TRUE(test, varint_is_rejected(buf, w.len + 1, U64_MAX));
	}
}

static bool msg_value_is_optional(u8 type)
{
	return type == CMAN_MSG_PROMISE || type == CMAN_MSG_FORM_PROMISE;
}

static void fill_msg(struct cman_msg *msg, u8 type)
{
	memset(msg, 0, sizeof(*msg));
	msg->type = type;
	msg->role = CMAN_ROLE_MEMBER;
	msg->flags = CMAN_HELLO_QUORATE;
	msg->code = 3;
	msg->progress_age_ms = 77;
	memset(msg->uuid.id, 0xa5, VCS_UUID_LEN);
	msg->generation = 11;
	msg->slot = 12;
	msg->ballot = 0x1300000001ULL;
	msg->ballot_incarnation = 14;
	msg->accepted = 0x1200000001ULL;
	msg->accepted_incarnation = 16;
	msg->incarnation = 17;
	msg->nonce = 18;
	msg->nr_responses = 24;
	msg->unreachable = 19;
	msg->min_slot = 12;
	msg->votes = 25;
	msg->unknown_nodeid = 26;
	msg->in_grace = 27;
	msg->ended = 23;
	msg->decided = 24;
	msg->options.nodelist_digest = 20;
	msg->options.flags = 21;
	msg->join_info.load_id = 22;
	msg->join_info.drained = 1;
	msg->value = some_bytes;
	msg->value_len = sizeof(some_bytes);
}

static void every_message_type_round_trip_test(struct kunit *test)
{
	u8 type, buf[256], again[256];
	struct cman_msg in, out;
	size_t len;

	for (type = CMAN_MSG_HELLO; type < CMAN_MSG_END; type++) {
		fill_msg(&in, type);
		len = cman_msg_encode(&in, buf, sizeof(buf));
		KUNIT_ASSERT_GT_MSG(test, len, 0, "type %u", type);
		KUNIT_EXPECT_EQ_MSG(test, cman_msg_decode(&out, buf, len),
				    CMAN_DROP_NONE, "type %u", type);
		KUNIT_EXPECT_EQ(test, out.type, type);
		KUNIT_EXPECT_EQ(test, len, cman_msg_encode(&out, again, sizeof(again)));
		KUNIT_EXPECT_EQ(test, 0, memcmp(buf, again, len));
	}
}

struct longest {
	u8 value[CMAN_VALUE_MAX];
	u8 buf[CMAN_MSG_MAX];
	u8 again[CMAN_MSG_MAX];
};

/* Check that each 32-bit field rejects a 33-bit value. Returns the number of fields. */
static u32 check_u32_fields(struct kunit *test, u8 *buf, size_t len)
{
	static const u8 u32_max[] = { 0xff, 0xff, 0xff, 0xff, 0x0f };
	struct cman_msg out;
	u32 found = 0;
	size_t i;

	for (i = 0; i + sizeof(u32_max) <= len; i++) {
		if (memcmp(buf + i, u32_max, sizeof(u32_max)))
			continue;
		found++;
		buf[i + 4] = 0x1f;
		KUNIT_EXPECT_EQ(test, cman_msg_decode(&out, buf, len), CMAN_DROP_RANGE);
		buf[i + 4] = 0x0f;
	}
	return found;
}

/* Encodes and decodes every message type with maximal numeric fields and the longest value. */
static void longest_message_round_trip_test(struct kunit *test)
{
	struct longest *l = test_alloc(test, sizeof(*l));
	struct cman_msg in, out;
	u32 found = 0;
	size_t len;
	u8 type;

	for (type = CMAN_MSG_HELLO; type < CMAN_MSG_END; type++) {
		memset(&in, 0xff, sizeof(in));
		in.type = type;
		in.role = CMAN_ROLE_MEMBER;
		in.flags = CMAN_HELLO_QUORATE;
		in.ballot = (u64)CMAN_BALLOT_MAX << 32 | U32_MAX;
		in.accepted = in.ballot;
		in.join_info.drained = 1;
		in.value = l->value;
		in.value_len = CMAN_VALUE_MAX;
		len = cman_msg_encode(&in, l->buf, sizeof(l->buf));
		KUNIT_ASSERT_GT_MSG(test, len, 0, "type %u", type);
		KUNIT_EXPECT_EQ_MSG(test, cman_msg_decode(&out, l->buf, len),
				    CMAN_DROP_NONE, "type %u", type);
		KUNIT_EXPECT_EQ(test, len, cman_msg_encode(&out, l->again, sizeof(l->again)));
		KUNIT_EXPECT_EQ(test, 0, memcmp(l->buf, l->again, len));
		/*
		 * A HELLO is never fragmented. It must also be no larger than a removal notice: a
		 * node may answer a notice with a HELLO, so forged notices could otherwise amplify
		 * traffic.
		 */
		if (type == CMAN_MSG_HELLO)
			KUNIT_EXPECT_LE(test, CMAN_OUTER_LEN + len + CMAN_TAG_LEN,
					CMAN_REMOVAL_NOTICE_LEN);
		found += check_u32_fields(test, l->buf, len);
	}
	/* The 32-bit fields: eight in HELLO, and the response counts of JOIN and CHALLENGE. */
	KUNIT_EXPECT_EQ(test, found, 10);
}

static void truncated_message_is_rejected_test(struct kunit *test)
{
	struct cman_msg in, out;
	u8 type, buf[256] = { 0 };
	size_t len, cut;

	for (type = CMAN_MSG_HELLO; type < CMAN_MSG_END; type++) {
		fill_msg(&in, type);
		len = cman_msg_encode(&in, buf, sizeof(buf));
		for (cut = 0; cut < len; cut++)
			KUNIT_EXPECT_EQ_MSG(test,
					    cman_msg_decode(&out, buf, cut),
					    CMAN_DROP_SHORT,
					    "type %u truncated to %zu bytes", type, cut);
		KUNIT_EXPECT_EQ(test, cman_msg_decode(&out, buf, len + 1),
				type == CMAN_MSG_HELLO ? CMAN_DROP_NONE :
							 CMAN_DROP_LONG);
		for (cut = 0; cut < len; cut++)
			KUNIT_EXPECT_EQ(test, 0, cman_msg_encode(&in, buf, cut));
	}
}

static void unknown_message_type_is_rejected_test(struct kunit *test)
{
	u8 buf[64] = { 0 };
	struct cman_msg msg;

	KUNIT_EXPECT_EQ(test, cman_msg_decode(&msg, buf, 64), CMAN_DROP_TYPE);
	buf[0] = CMAN_MSG_END;
	KUNIT_EXPECT_EQ(test, cman_msg_decode(&msg, buf, 64), CMAN_DROP_TYPE);
	buf[0] = 255;
	KUNIT_EXPECT_EQ(test, cman_msg_decode(&msg, buf, 64), CMAN_DROP_TYPE);
	msg.type = 255;
	KUNIT_EXPECT_EQ(test, 0, cman_msg_encode(&msg, buf, sizeof(buf)));
}

static enum cman_drop msg_encode_decode(const struct cman_msg *in)
{
	struct cman_msg out;
	u8 buf[256];

	return cman_msg_decode(&out, buf, cman_msg_encode(in, buf, 256));
}

static void out_of_range_field_is_rejected_test(struct kunit *test)
{
	struct cman_msg msg;
	u8 type;

	fill_msg(&msg, CMAN_MSG_HELLO);
	msg.role = CMAN_ROLE_ENDED;
	KUNIT_EXPECT_EQ(test, msg_encode_decode(&msg), CMAN_DROP_RANGE);
	fill_msg(&msg, CMAN_MSG_HELLO);
	msg.flags = 2;
	KUNIT_EXPECT_EQ(test, msg_encode_decode(&msg), CMAN_DROP_RANGE);
	fill_msg(&msg, CMAN_MSG_JOIN);
	msg.join_info.drained = 2;
	KUNIT_EXPECT_EQ(test, msg_encode_decode(&msg), CMAN_DROP_RANGE);
	for (type = CMAN_MSG_PREPARE; type < CMAN_MSG_END; type++) {
		fill_msg(&msg, type);
		if (msg_value_is_optional(type)) {
			msg.accepted = 0;
			KUNIT_EXPECT_EQ(test, msg_encode_decode(&msg), CMAN_DROP_RANGE);
			msg.value_len = 0;
			KUNIT_EXPECT_EQ(test, msg_encode_decode(&msg), CMAN_DROP_NONE);
			msg.accepted = 1;
			KUNIT_EXPECT_EQ(test, msg_encode_decode(&msg), CMAN_DROP_RANGE);
		} else if (type == CMAN_MSG_ACCEPT || type == CMAN_MSG_DECIDE) {
			msg.value_len = 0;
			KUNIT_EXPECT_EQ(test, msg_encode_decode(&msg), CMAN_DROP_RANGE);
		}
	}
}

static bool msg_type_has_slot(u8 type)
{
	return (type >= CMAN_MSG_HELLO && type <= CMAN_MSG_LEARN) || type == CMAN_MSG_COMMIT;
}

static bool msg_type_has_ballot(u8 type)
{
	return (type >= CMAN_MSG_HELLO && type <= CMAN_MSG_ACCEPTED) || type == CMAN_MSG_COMMIT ||
	       (type >= CMAN_MSG_FORM_PREPARE && type <= CMAN_MSG_FORM_NACK);
}

static void slot_zero_is_valid_only_in_hello_test(struct kunit *test)
{
	struct cman_msg msg;
	u8 type;

	for (type = CMAN_MSG_HELLO; type < CMAN_MSG_END; type++) {
		fill_msg(&msg, type);
		msg.slot = 0;
		KUNIT_EXPECT_EQ_MSG(test, msg_encode_decode(&msg),
				    msg_type_has_slot(type) && type != CMAN_MSG_HELLO ?
				    CMAN_DROP_RANGE : CMAN_DROP_NONE,
				    "type %u", type);
	}
}

/* Ballots with node ID 0, with number 0, or with a number that could overflow. */
static void invalid_ballot_is_rejected_test(struct kunit *test)
{
	static const u64 bad[] = { 0x1300000000ULL, 1, 0x8000000000000001ULL,
				   ~0ULL };
	struct cman_msg msg;
	u8 type;
	u32 i;

	for (type = CMAN_MSG_HELLO; type < CMAN_MSG_END; type++) {
		for (i = 0; i < ARRAY_SIZE(bad); i++) {
			fill_msg(&msg, type);
			msg.ballot = bad[i];
			KUNIT_EXPECT_EQ_MSG(test, msg_encode_decode(&msg),
					    msg_type_has_ballot(type) ? CMAN_DROP_RANGE :
					    CMAN_DROP_NONE, "type %u, ballot %#llx",
					    type, bad[i]);
			if (!msg_value_is_optional(type))
				continue;
			fill_msg(&msg, type);
			msg.accepted = bad[i];
			KUNIT_EXPECT_EQ_MSG(test, msg_encode_decode(&msg), CMAN_DROP_RANGE,
					    "type %u, accepted ballot %#llx", type, bad[i]);
		}
		fill_msg(&msg, type);
		msg.ballot = 0x7fffffff00000001ULL;
		KUNIT_EXPECT_EQ(test, msg_encode_decode(&msg), CMAN_DROP_NONE);
		msg.ballot = 0;
		KUNIT_EXPECT_EQ_MSG(test, msg_encode_decode(&msg),
				    msg_type_has_ballot(type) && type != CMAN_MSG_HELLO ?
				    CMAN_DROP_RANGE : CMAN_DROP_NONE,
				    "type %u", type);
	}
}

static void oversized_value_is_rejected_test(struct kunit *test)
{
	u8 *buf = test_alloc(test, CMAN_VALUE_MAX + 256);
	u8 *value = test_alloc(test, CMAN_VALUE_MAX + 1);
	struct cman_msg msg, out;
	size_t len;

	fill_msg(&msg, CMAN_MSG_DECIDE);
	msg.value = value;
	msg.value_len = CMAN_VALUE_MAX;
	len = cman_msg_encode(&msg, buf, CMAN_MSG_MAX);
	KUNIT_ASSERT_GT(test, len, 0);
	KUNIT_EXPECT_EQ(test, cman_msg_decode(&out, buf, len), CMAN_DROP_NONE);
	msg.value_len++;
	len = cman_msg_encode(&msg, buf, CMAN_VALUE_MAX + 256);
	KUNIT_EXPECT_EQ(test, cman_msg_decode(&out, buf, len), CMAN_DROP_RANGE);
}

static void options_compare_reports_first_mismatch_test(struct kunit *test)
{
	struct cman_options a = { 0 }, b = { 0 };

	KUNIT_EXPECT_EQ(test, cman_options_find_mismatch(&a, &b), CMAN_OPT_NONE);
	b.flags = CMAN_OPTF_REBOOT_FENCES;
	KUNIT_EXPECT_EQ(test, cman_options_find_mismatch(&a, &b), CMAN_OPT_REBOOT_FENCES);
	b.flags |= CMAN_OPTF_TWO_NODE;
	KUNIT_EXPECT_EQ(test, cman_options_find_mismatch(&a, &b), CMAN_OPT_TWO_NODE);
	b.formation_wait_ms = 1;
	KUNIT_EXPECT_EQ(test, cman_options_find_mismatch(&a, &b), CMAN_OPT_FORMATION_WAIT);
	b.stall_ms = 1;
	KUNIT_EXPECT_EQ(test, cman_options_find_mismatch(&a, &b), CMAN_OPT_STALL);
	b.dead_threshold = 1;
	KUNIT_EXPECT_EQ(test, cman_options_find_mismatch(&a, &b), CMAN_OPT_DEAD_THRESHOLD);
	b.heartbeat_ms = 1;
	KUNIT_EXPECT_EQ(test, cman_options_find_mismatch(&a, &b), CMAN_OPT_HEARTBEAT);
	b.nodelist_digest = 1;
	KUNIT_EXPECT_EQ(test, cman_options_find_mismatch(&a, &b), CMAN_OPT_NODELIST);
}

#define PACKET_MIN (CMAN_OUTER_LEN + CMAN_TAG_LEN + 1)

static void outer_header_is_validated_test(struct kunit *test)
{
	struct cman_outer in = {
		.cluster = 1, .nodeid = 2, .incarnation = 3, .seq = 4,
		.nonce = { 5, 6, 7 },
	}, out;
	static const u8 fixed[] = { 0, 4, 5, 6, 7 };
	u8 buf[PACKET_MIN] = { 0 };
	u32 i;

	cman_packet_header_encode(&in, buf);
	KUNIT_EXPECT_EQ(test, cman_packet_header_decode(&out, 1, buf, PACKET_MIN), CMAN_DROP_NONE);
	KUNIT_EXPECT_EQ(test, out.nodeid, 2);
	KUNIT_EXPECT_EQ(test, out.incarnation, 3);
	KUNIT_EXPECT_EQ(test, out.seq, 4);
	KUNIT_EXPECT_EQ(test, 0, memcmp(in.nonce, out.nonce, CMAN_NONCE_LEN));
	KUNIT_EXPECT_EQ(test, cman_packet_header_decode(&out, 9, buf, PACKET_MIN),
			CMAN_DROP_CLUSTER);
	for (i = 0; i < PACKET_MIN; i++)
		KUNIT_EXPECT_EQ(test, cman_packet_header_decode(&out, 1, buf, i), CMAN_DROP_SHORT);
	KUNIT_EXPECT_EQ(test, cman_packet_header_decode(&out, 1, buf, CMAN_LARGE_PACKET_MAX + 1),
			CMAN_DROP_LONG);
	/* A corrupt magic number, version, flag or reserved byte makes the header invalid. */
	for (i = 0; i < ARRAY_SIZE(fixed); i++) {
		buf[fixed[i]] ^= 0x40;
		KUNIT_EXPECT_NE(test, CMAN_DROP_NONE,
				cman_packet_header_decode(&out, 1, buf, PACKET_MIN));
		buf[fixed[i]] ^= 0x40;
	}
	in.seq = 0;
	cman_packet_header_encode(&in, buf);
	KUNIT_EXPECT_EQ(test, cman_packet_header_decode(&out, 1, buf, PACKET_MIN), CMAN_DROP_RANGE);
}

struct states {
	struct cman_state a;
	struct cman_state b;
	u8 buf[CMAN_VALUE_MAX];
	u8 again[CMAN_VALUE_MAX];
};

/* Fill in @nr members, and as many departed and former members as possible. */
static void fill_view_state(struct cman_state *state, u32 nr)
{
	u32 i;

	state->generation = 5;
	state->nr_members = nr;
	state->nr_departed = nr;
	for (i = 0; i < nr; i++) {
		state->members[i].nodeid = 3 * i + 1;
		state->members[i].incarnation = i + 1000;
		state->members[i].flags = i % 2 ? VCS_MEMBER_PREV_FENCED : 0;
		state->departed[i].nodeid = 3 * i + 1;
		state->departed[i].reason = i % (VCS_LEAVE_POWERED_OFF + 1);
	}
	state->nr_former = CMAN_NODES_MAX - nr;
	for (i = 0; i < state->nr_former; i++) {
		state->former[i].nodeid = 1000 + i;
		state->former[i].incarnation = 1;
		state->former[i].clean = i % 2;
	}
}

static void view_state_round_trip_test(struct kunit *test)
{
	struct states *s = test_alloc(test, sizeof(*s));
	size_t len, cut;
	u32 nr;

	for (nr = 1; nr <= CMAN_NODES_MAX; nr += 21) {
		fill_view_state(&s->a, nr);
		len = cman_view_encode(&s->a, s->buf, sizeof(s->buf));
		KUNIT_ASSERT_GT_MSG(test, len, 0, "%u members", nr);
		KUNIT_EXPECT_EQ(test, cman_view_decode(&s->b, s->buf, len), CMAN_DROP_NONE);
		KUNIT_EXPECT_EQ(test, len, cman_view_encode(&s->b, s->again, sizeof(s->again)));
		KUNIT_EXPECT_EQ(test, 0, memcmp(s->buf, s->again, len));
		for (cut = 0; cut < len; cut += 13)
			KUNIT_EXPECT_NE(test, CMAN_DROP_NONE,
					cman_view_decode(&s->b, s->buf, cut));
	}
}

static enum cman_drop state_encode_decode(struct states *s)
{
	size_t len = cman_view_encode(&s->a, s->buf, sizeof(s->buf));

	return cman_view_decode(&s->b, s->buf, len);
}

static void invalid_view_state_is_rejected_test(struct kunit *test)
{
	struct states *s = test_alloc(test, sizeof(*s));

	fill_view_state(&s->a, 4);
	KUNIT_EXPECT_EQ(test, state_encode_decode(s), CMAN_DROP_NONE);
	s->a.members[1].nodeid = s->a.members[0].nodeid;
	KUNIT_EXPECT_EQ(test, state_encode_decode(s), CMAN_DROP_RANGE);
	fill_view_state(&s->a, 4);
	s->a.members[3].incarnation = 0;
	KUNIT_EXPECT_EQ(test, state_encode_decode(s), CMAN_DROP_RANGE);
	fill_view_state(&s->a, 4);
	s->a.members[0].flags = 2;
	KUNIT_EXPECT_EQ(test, state_encode_decode(s), CMAN_DROP_RANGE);
	fill_view_state(&s->a, 4);
	s->a.departed[2].reason = VCS_LEAVE_POWERED_OFF + 1;
	KUNIT_EXPECT_EQ(test, state_encode_decode(s), CMAN_DROP_RANGE);
	fill_view_state(&s->a, 4);
	s->a.former[2].nodeid = 1;
	KUNIT_EXPECT_EQ(test, state_encode_decode(s), CMAN_DROP_RANGE);
	fill_view_state(&s->a, 4);
	s->a.generation = 0;
	KUNIT_EXPECT_EQ(test, state_encode_decode(s), CMAN_DROP_RANGE);
	fill_view_state(&s->a, 4);
	s->a.nr_members = 0;
	KUNIT_EXPECT_EQ(test, state_encode_decode(s), CMAN_DROP_RANGE);
	/* A member count that does not match the data. */
	fill_view_state(&s->a, 4);
	state_encode_decode(s);
	s->buf[33] = 5;
	KUNIT_EXPECT_NE(test, CMAN_DROP_NONE, cman_view_decode(&s->b, s->buf, sizeof(s->buf)));
	s->buf[33] = 255;
	KUNIT_EXPECT_EQ(test, CMAN_DROP_RANGE, cman_view_decode(&s->b, s->buf, sizeof(s->buf)));
}

static void batch_holds_messages_up_to_limit_test(struct kunit *test)
{
	u8 *buf = test_alloc(test, CMAN_BATCH_MAX);
	u8 *data = test_alloc(test, VCS_MSG_MAX);
	struct cman_agreed_msg agreed = { .nodeid = 1, .seq = 1, .data = data };
	size_t len = cman_batch_start(buf), pos = 0;
	u32 n = 0;

	KUNIT_EXPECT_NE(test, CMAN_DROP_NONE, cman_batch_check(buf, len, CMAN_BATCH_MAX));
	agreed.len = VCS_MSG_MAX;
	KUNIT_EXPECT_TRUE(test, cman_batch_add(buf, &len, CMAN_BATCH_MAX, &agreed));
	KUNIT_EXPECT_FALSE(test, cman_batch_add(buf, &len, CMAN_BATCH_MAX, &agreed));
	KUNIT_EXPECT_EQ(test, CMAN_DROP_NONE, cman_batch_check(buf, len, CMAN_BATCH_MAX));
	KUNIT_EXPECT_NE(test, CMAN_DROP_NONE, cman_batch_check(buf, len - 1, CMAN_BATCH_MAX));
	KUNIT_EXPECT_NE(test, CMAN_DROP_NONE, cman_batch_check(buf, len + 1, CMAN_BATCH_MAX));

	len = cman_batch_start(buf);
	agreed.len = 1;
	while (cman_batch_add(buf, &len, CMAN_BATCH_MAX, &agreed)) {
		data[0]++;
		agreed.seq++;
		n++;
	}
	KUNIT_EXPECT_EQ(test, n, CMAN_BATCH_MAX_MSGS);
	KUNIT_EXPECT_EQ(test, CMAN_DROP_NONE, cman_batch_check(buf, len, CMAN_BATCH_MAX));
	for (n = 0; cman_batch_next(buf, len, &pos, &agreed); n++) {
		KUNIT_EXPECT_EQ(test, agreed.seq, n + 1);
		KUNIT_EXPECT_EQ(test, agreed.data[0], n);
	}
	KUNIT_EXPECT_EQ(test, n, CMAN_BATCH_MAX_MSGS);
}

static void malformed_batch_is_rejected_test(struct kunit *test)
{
	struct cman_agreed_msg agreed = {
		.nodeid = 1, .seq = 1, .data = some_bytes, .len = 5,
	};
	size_t len;
	u8 buf[64];

	len = cman_batch_start(buf);
	cman_batch_add(buf, &len, sizeof(buf), &agreed);
	KUNIT_EXPECT_EQ(test, cman_batch_check(buf, len, CMAN_BATCH_MAX), CMAN_DROP_NONE);
	buf[1]++;
	KUNIT_EXPECT_EQ(test, cman_batch_check(buf, len, CMAN_BATCH_MAX), CMAN_DROP_RANGE);
	buf[1]--;
	buf[0] = CMAN_VALUE_VIEW;
	KUNIT_EXPECT_EQ(test, cman_batch_check(buf, len, CMAN_BATCH_MAX), CMAN_DROP_TYPE);
	buf[0] = CMAN_VALUE_BATCH;
	buf[3] = 0;	/* corrupt the node ID */
	KUNIT_EXPECT_EQ(test, cman_batch_check(buf, len, CMAN_BATCH_MAX), CMAN_DROP_RANGE);
	buf[3] = 1;
	buf[15]++;	/* corrupt the length */
	KUNIT_EXPECT_EQ(test, cman_batch_check(buf, len, CMAN_BATCH_MAX), CMAN_DROP_SHORT);
	buf[16] = 0xff;
	KUNIT_EXPECT_EQ(test, cman_batch_check(buf, len, CMAN_BATCH_MAX), CMAN_DROP_SHORT);
	KUNIT_EXPECT_EQ(test, cman_batch_check(buf, 2, CMAN_BATCH_MAX), CMAN_DROP_SHORT);
}

static struct kunit_case cman_wire_cases[] = {
	KUNIT_CASE(varint_round_trip_test),
	KUNIT_CASE(every_message_type_round_trip_test),
	KUNIT_CASE(longest_message_round_trip_test),
	KUNIT_CASE(truncated_message_is_rejected_test),
	KUNIT_CASE(unknown_message_type_is_rejected_test),
	KUNIT_CASE(out_of_range_field_is_rejected_test),
	KUNIT_CASE(slot_zero_is_valid_only_in_hello_test),
	KUNIT_CASE(invalid_ballot_is_rejected_test),
	KUNIT_CASE(oversized_value_is_rejected_test),
	KUNIT_CASE(options_compare_reports_first_mismatch_test),
	KUNIT_CASE(outer_header_is_validated_test),
	KUNIT_CASE(view_state_round_trip_test),
	KUNIT_CASE(invalid_view_state_is_rejected_test),
	KUNIT_CASE(batch_holds_messages_up_to_limit_test),
	KUNIT_CASE(malformed_batch_is_rejected_test),
	{}
};

VCS_TEST_SUITE(cman_wire, cman_wire_cases);
