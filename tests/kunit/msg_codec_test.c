// SPDX-License-Identifier: GPL-2.0-only
/* Tests encoding and decoding of agreed messages: round trips of each type, and malformed input. */
#include <linux/slab.h>

#include "vcs/msg/codec.h"
#include "suite.h"

static const struct vcs_msg msgs[] = {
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
	}, {
		.type = VCS_MSG_DIVERGED, .reason = "why",
	},
};

/* The number of message types that end with a variable-length payload. msgs[] omits them. */
#define PAYLOAD_TYPES	5

static int encode_msg(struct kunit *test, const struct vcs_msg *msg, u8 *data, size_t size)
{
	int len = vcs_msg_encode(msg, VCS_FORMAT_FIRST, data, size);

	KUNIT_ASSERT_GT(test, len, 3);
	KUNIT_EXPECT_EQ(test, data[0], (u8)msg->type);
	KUNIT_EXPECT_EQ(test, data[1], VCS_FORMAT_FIRST);
	return len;
}

static void every_message_type_round_trip_test(struct kunit *test)
{
	struct vcs_msg decoded;
	u8 data[512];
	u32 i;

	KUNIT_ASSERT_EQ(test, ARRAY_SIZE(msgs), VCS_MSG_NR_TYPES - 1 - PAYLOAD_TYPES);
	for (i = 0; i < ARRAY_SIZE(msgs); i++) {
		int len = encode_msg(test, &msgs[i], data, sizeof(data));

		KUNIT_EXPECT_EQ(test, 0, vcs_msg_decode(&decoded, data, len));
		KUNIT_EXPECT_EQ(test, decoded.format, VCS_FORMAT_FIRST);
		KUNIT_EXPECT_EQ(test, decoded.max_format, VCS_FORMAT_LAST);
		decoded.format = 0;
		decoded.max_format = 0;
		KUNIT_EXPECT_EQ_MSG(test, 0, memcmp(&decoded, &msgs[i],
						    sizeof(decoded)),
				    "%s", vcs_msg_type_str(msgs[i].type));
	}
}

static void variable_length_payload_round_trip_test(struct kunit *test)
{
	static const u8 steps[] = { 1, 0, 0, 0, 2, 0, 0, 0, 1 };
	struct vcs_msg msg = {
		.type = VCS_MSG_SYNC_SLOTS, .generation = 12, .index = 3,
		.bytes = { .data = steps, .len = sizeof(steps) },
	};
	struct vcs_msg decoded;
	u8 data[64];
	int len;

	len = encode_msg(test, &msg, data, sizeof(data));
	KUNIT_EXPECT_EQ(test, 0, vcs_msg_decode(&decoded, data, len));
	KUNIT_EXPECT_EQ(test, decoded.index, 3);
	KUNIT_EXPECT_EQ(test, len - sizeof(steps), VCS_SYNC_SLOTS_HEADER_LEN);
	KUNIT_ASSERT_EQ(test, decoded.bytes.len, sizeof(steps));
	KUNIT_EXPECT_EQ(test, 0, memcmp(decoded.bytes.data, steps, sizeof(steps)));
	KUNIT_EXPECT_EQ(test, -EMSGSIZE, vcs_msg_encode(&msg, VCS_FORMAT_FIRST, data, len - 1));
	msg.type = VCS_MSG_GROUP_STEPS;
	strscpy(msg.hostname, "node1", sizeof(msg.hostname));
	len = encode_msg(test, &msg, data, sizeof(data));
	KUNIT_EXPECT_EQ(test, 0, vcs_msg_decode(&decoded, data, len));
	KUNIT_EXPECT_EQ(test, decoded.bytes.len, sizeof(steps));
	KUNIT_EXPECT_STREQ(test, decoded.hostname, "node1");
}

/* The wire format must stay compatible with other versions. */
static void encoding_matches_reference_bytes_test(struct kunit *test)
{
	static const u8 expected[] = {
		VCS_MSG_FENCE_RESULT, 2, 3, 3, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0,
		7, 0, 0, 0, VCS_FENCE_FAILED, 6, 'u', 'p', 'c', 'a', 'l', 'l',
		2, 'n', 'o',
	};
	u8 data[64];

	KUNIT_ASSERT_EQ(test, (int)sizeof(expected),
			encode_msg(test, &msgs[2], data, sizeof(data)));
	KUNIT_EXPECT_EQ(test, 0, memcmp(data, expected, sizeof(expected)));
}

/* Truncated and overlong messages are rejected without reading out of bounds. */
static void wrong_length_is_rejected_test(struct kunit *test)
{
	struct vcs_msg decoded;
	u8 data[513];
	u8 *exact;
	int len, short_len;
	u32 i;

	for (i = 0; i < ARRAY_SIZE(msgs); i++) {
		len = encode_msg(test, &msgs[i], data, sizeof(data) - 1);
		for (short_len = 0; short_len < len; short_len++) {
			exact = kmemdup(data, max(short_len, 1), GFP_KERNEL);
			KUNIT_ASSERT_NOT_NULL(test, exact);
			KUNIT_EXPECT_EQ_MSG(test, -EPROTO,
					    vcs_msg_decode(&decoded, exact, short_len),
					    "type %u truncated to %d bytes",
					    msgs[i].type, short_len);
			KUNIT_EXPECT_EQ(test, -EMSGSIZE,
					vcs_msg_encode(&msgs[i],
						       VCS_FORMAT_FIRST,
						       data, short_len));
			kfree(exact);
			len = encode_msg(test, &msgs[i], data, sizeof(data) - 1);
		}
		data[len] = 0;
		KUNIT_EXPECT_EQ(test, -EPROTO, vcs_msg_decode(&decoded, data, len + 1));
	}
}

struct corruption {
	const char *name;
	u32 msg;	/* index into msgs[] */
	u32 offset;
	u8 value;
};

static const struct corruption corruptions[] = {
	{ "type 0", 0, 0, VCS_MSG_NONE },
	{ "type out of range", 0, 0, VCS_MSG_NR_TYPES },
	{ "type 255", 0, 0, 255 },
	{ "format 0", 0, 1, 0 },
	{ "unknown future format", 0, 1, VCS_FORMAT_LAST + 1 },
	{ "max_format below format", 0, 2, 0 },
	{ "string longer than the message", 0, 16, 8 },
	{ "string shorter than the message", 0, 16, 6 },
	{ "string too long for its field", 0, 16, 128 },
	{ "result out of range", 2, 19, VCS_FENCE_STORAGE + 1 },
	{ "node 0", 3, 3, 0 },
	{ "state out of range", 4, 31, VCS_FENCE_FENCED + 1 },
	{ "unknown flag", 5, 11, 2 },
	{ "capable is not a boolean", 6, 3, 2 },
};

static void corrupt_field_is_rejected_test(struct kunit *test)
{
	struct vcs_msg decoded;
	u8 data[512];
	u32 i;

	for (i = 0; i < ARRAY_SIZE(corruptions); i++) {
		const struct corruption *d = &corruptions[i];
		int len = encode_msg(test, &msgs[d->msg], data, sizeof(data));

		KUNIT_ASSERT_LT(test, d->offset, (u32)len);
		KUNIT_ASSERT_EQ_MSG(test, 0, vcs_msg_decode(&decoded, data, len), "%s", d->name);
		data[d->offset] = d->value;
		KUNIT_EXPECT_EQ_MSG(test, -EPROTO,
				    vcs_msg_decode(&decoded, data, len), "%s",
				    d->name);
	}
}

static void longest_strings_round_trip_test(struct kunit *test)
{
	struct vcs_msg msg = msgs[4], decoded;
	u8 *data = test_alloc(test, VCS_MSG_MAX);
	int len;

	memset(msg.method, 'm', VCS_NAME_MAX);
	memset(msg.reason, 'r', VCS_REASON_MAX);
	len = encode_msg(test, &msg, data, VCS_MSG_MAX);
	KUNIT_EXPECT_LE(test, len, 512);
	KUNIT_EXPECT_EQ(test, 0, vcs_msg_decode(&decoded, data, len));
	KUNIT_EXPECT_STREQ(test, decoded.reason, msg.reason);
	KUNIT_EXPECT_STREQ(test, decoded.method, msg.method);
}

/* Control characters from another node must not reach a terminal. */
static void control_characters_are_replaced_test(struct kunit *test)
{
	struct vcs_msg msg = {
		.type = VCS_MSG_FENCE_REQUEST, .nodeid = 1,
		.reason = "a\x1b[2J\n\x7fz",
	};
	struct vcs_msg decoded;
	u8 data[64];
	int len;

	len = encode_msg(test, &msg, data, sizeof(data));
	KUNIT_EXPECT_EQ(test, 0, vcs_msg_decode(&decoded, data, len));
	KUNIT_EXPECT_STREQ(test, decoded.reason, "a?[2J??z");
}

static void unknown_type_cannot_be_encoded_test(struct kunit *test)
{
	struct vcs_msg msg = { .type = VCS_MSG_NONE };
	u8 data[64];

	KUNIT_EXPECT_EQ(test, -EINVAL, vcs_msg_encode(&msg, VCS_FORMAT_FIRST, data, sizeof(data)));
	msg.type = VCS_MSG_NR_TYPES;
	KUNIT_EXPECT_EQ(test, -EINVAL, vcs_msg_encode(&msg, VCS_FORMAT_FIRST, data, sizeof(data)));
	KUNIT_EXPECT_STREQ(test, "unknown", vcs_msg_type_str(msg.type));
}

static struct kunit_case cases[] = {
	KUNIT_CASE(every_message_type_round_trip_test),
	KUNIT_CASE(variable_length_payload_round_trip_test),
	KUNIT_CASE(encoding_matches_reference_bytes_test),
	KUNIT_CASE(wrong_length_is_rejected_test),
	KUNIT_CASE(corrupt_field_is_rejected_test),
	KUNIT_CASE(longest_strings_round_trip_test),
	KUNIT_CASE(control_characters_are_replaced_test),
	KUNIT_CASE(unknown_type_cannot_be_encoded_test),
	{}
};

VCS_TEST_SUITE(msg_codec, cases);
