// SPDX-License-Identifier: GPL-2.0-only
/*
 * One table says which fields each kind of record has, and in which order;
 * both directions walk it. What decode accepts is in range: kinds, states,
 * results, non-zero ids where a node is meant, strings that fit, no byte left.
 *
 * Pure: no lock, no allocation.
 */
#include <asm/byteorder.h>
#include <linux/ctype.h>
#include <linux/errno.h>
#include <linux/kernel.h>
#include <linux/string.h>

#include "codec.h"

#define HEAD_LEN	3
#define LAST_FIELD	0

/* FIELD_REST is the last one, and takes what is left. */
enum field_type { FIELD_U8, FIELD_U32, FIELD_U64, FIELD_STRING, FIELD_REST };

/* In memory an enum is a u32: both one-byte and four-byte fields are. */
struct field {
	enum field_type type;
	u16 offset;
	u16 max;	/* of a FIELD_U8; room of a FIELD_STRING; 0: any */
	bool nonzero;
};

enum field_name {
	F_NODEID = LAST_FIELD + 1,
	F_INCARNATION,
	F_ACTOR,
	F_ACTOR_INCARNATION,
	F_LAST_ACTOR,
	F_TURN,
	F_FAILURES,
	F_TIME,
	F_ORDER,
	F_GENERATION,
	F_STATE,
	F_RESULT,
	F_FLAGS,
	F_ABLE,
	F_INDEX,
	F_LEVEL,
	F_LISTENER,
	F_FAILED,
	F_ROUND,
	F_FINISHED,
	F_MESSAGES,
	F_HELD,
	F_NAME,
	F_METHOD,
	F_REASON,
	F_BYTES,
};

#define FIELD(name, kind, ...)						\
	{ .type = (kind), .offset = offsetof(struct vcs_record, name),	\
	  ##__VA_ARGS__ }
#define STRING(name)							\
	FIELD(name, FIELD_STRING, .max = sizeof_field(struct vcs_record, name))

static const struct field fields[] = {
	[F_NODEID] = FIELD(nodeid, FIELD_U32, .nonzero = true),
	[F_INCARNATION] = FIELD(incarnation, FIELD_U64),
	[F_ACTOR] = FIELD(actor, FIELD_U32),
	[F_ACTOR_INCARNATION] = FIELD(actor_incarnation, FIELD_U64),
	[F_LAST_ACTOR] = FIELD(last_actor, FIELD_U32),
	[F_TURN] = FIELD(turn, FIELD_U32),
	[F_FAILURES] = FIELD(failures, FIELD_U32),
	[F_TIME] = FIELD(time_ms, FIELD_U32),
	[F_ORDER] = FIELD(order, FIELD_U64),
	[F_GENERATION] = FIELD(generation, FIELD_U64),
	[F_STATE] = FIELD(state, FIELD_U8, .max = VCS_FENCE_FENCED),
	[F_RESULT] = FIELD(result, FIELD_U8, .max = VCS_FENCE_STORAGE),
	[F_FLAGS] = FIELD(flags, FIELD_U8, .max = 1),
	[F_ABLE] = FIELD(able, FIELD_U8, .max = 1),
	[F_INDEX] = FIELD(index, FIELD_U32),
	[F_LEVEL] = FIELD(level, FIELD_U8, .max = VCS_LEVEL_OBSERVER - 1),
	[F_LISTENER] = FIELD(listener, FIELD_U32),
	[F_FAILED] = FIELD(failed, FIELD_U8, .max = 1),
	[F_ROUND] = FIELD(round, FIELD_U64),
	[F_FINISHED] = FIELD(finished, FIELD_U64),
	[F_MESSAGES] = FIELD(messages, FIELD_U64),
	[F_HELD] = FIELD(held, FIELD_U32),
	[F_NAME] = FIELD(name, FIELD_STRING,
			 .max = sizeof_field(struct vcs_record, name),
			 .nonzero = true),
	[F_METHOD] = STRING(method),
	[F_REASON] = STRING(reason),
	[F_BYTES] = FIELD(bytes, FIELD_REST),
};

static const u8 layouts[VCS_RECORD_KINDS][16] = {
	[VCS_RECORD_FENCE_REQUEST] = {
		F_NODEID, F_INCARNATION, F_FAILED, F_REASON,
	},
	[VCS_RECORD_FENCE_ABLE] = { F_ABLE },
	[VCS_RECORD_FENCE_BEGIN] = { F_NODEID, F_INCARNATION, F_TURN, F_TIME },
	[VCS_RECORD_FENCE_RESULT] = {
		F_NODEID, F_INCARNATION, F_TURN, F_RESULT, F_METHOD, F_REASON,
	},
	[VCS_RECORD_FENCE_OVERDUE] = { F_NODEID, F_INCARNATION, F_TURN },
	[VCS_RECORD_FENCE_CONFIRM] = { F_NODEID, F_INCARNATION },
	[VCS_RECORD_GROUP_JOIN] = { F_BYTES },
	[VCS_RECORD_GROUP_LEAVE] = { F_BYTES },
	[VCS_RECORD_GROUP_STEPS] = { F_BYTES },
	[VCS_RECORD_GROUP_RENEW] = { F_GENERATION, F_LISTENER },
	[VCS_RECORD_GROUP_MESSAGE] = {
		F_GENERATION, F_LISTENER, F_ORDER, F_ROUND, F_BYTES,
	},
	[VCS_RECORD_GROUP_READ] = { F_LISTENER, F_MESSAGES },
	[VCS_RECORD_SYNC_ABLE] = { F_GENERATION, F_NODEID },
	[VCS_RECORD_SYNC_FENCE] = {
		F_GENERATION, F_NODEID, F_INCARNATION, F_ORDER, F_STATE,
		F_TURN, F_FAILURES, F_TIME, F_ACTOR, F_ACTOR_INCARNATION, F_LAST_ACTOR,
		F_FLAGS, F_METHOD, F_REASON,
	},
	[VCS_RECORD_SYNC_GROUP] = {
		F_GENERATION, F_INDEX, F_LEVEL, F_FLAGS, F_ROUND, F_FINISHED, F_MESSAGES,
		F_HELD, F_NAME,
	},
	[VCS_RECORD_SYNC_PLACES] = { F_GENERATION, F_INDEX, F_BYTES },
	[VCS_RECORD_SYNC_END] = { F_GENERATION, F_FLAGS },
	[VCS_RECORD_FENCE_ALIVE] = { F_INCARNATION, F_ORDER, F_TIME },
	[VCS_RECORD_FENCE_LEASE] = { F_NODEID, F_INCARNATION, F_TIME },
};

static const char *const kind_names[VCS_RECORD_KINDS] = {
	[VCS_RECORD_NONE] = "none",
	[VCS_RECORD_FENCE_REQUEST] = "fence-request",
	[VCS_RECORD_FENCE_ABLE] = "fence-able",
	[VCS_RECORD_FENCE_BEGIN] = "fence-begin",
	[VCS_RECORD_FENCE_RESULT] = "fence-result",
	[VCS_RECORD_FENCE_OVERDUE] = "fence-overdue",
	[VCS_RECORD_FENCE_CONFIRM] = "fence-confirm",
	[VCS_RECORD_GROUP_JOIN] = "group-join",
	[VCS_RECORD_GROUP_LEAVE] = "group-leave",
	[VCS_RECORD_GROUP_STEPS] = "group-steps",
	[VCS_RECORD_GROUP_RENEW] = "group-renew",
	[VCS_RECORD_GROUP_MESSAGE] = "group-message",
	[VCS_RECORD_GROUP_READ] = "group-read",
	[VCS_RECORD_SYNC_ABLE] = "sync-able",
	[VCS_RECORD_SYNC_FENCE] = "sync-fence",
	[VCS_RECORD_SYNC_GROUP] = "sync-group",
	[VCS_RECORD_SYNC_PLACES] = "sync-places",
	[VCS_RECORD_SYNC_END] = "sync-end",
	[VCS_RECORD_FENCE_ALIVE] = "fence-alive",
	[VCS_RECORD_FENCE_LEASE] = "fence-lease",
};

const char *vcs_record_kind_str(enum vcs_record_kind kind)
{
	return (u32)kind < VCS_RECORD_KINDS ? kind_names[kind] : "unknown";
}

static size_t field_len(const struct field *field, const void *value)
{
	switch (field->type) {
	case FIELD_U8:
		return 1;
	case FIELD_U32:
		return 4;
	case FIELD_U64:
		return 8;
	case FIELD_STRING:
		return 1 + strnlen(value, field->max - 1);
	case FIELD_REST:
		return ((const struct vcs_bytes *)value)->len;
	}
	return 0;
}

static void put_le32(u8 *out, u32 value)
{
	__le32 wire = cpu_to_le32(value);

	memcpy(out, &wire, sizeof(wire));
}

static void put_le64(u8 *out, u64 value)
{
	__le64 wire = cpu_to_le64(value);

	memcpy(out, &wire, sizeof(wire));
}

static u32 get_le32(const u8 *in)
{
	__le32 wire;

	memcpy(&wire, in, sizeof(wire));
	return le32_to_cpu(wire);
}

static u64 get_le64(const u8 *in)
{
	__le64 wire;

	memcpy(&wire, in, sizeof(wire));
	return le64_to_cpu(wire);
}

static void put_field(const struct field *field, u8 *out, const void *value,
		      size_t len)
{
	switch (field->type) {
	case FIELD_U8:
		out[0] = *(const u32 *)value;
		break;
	case FIELD_U32:
		put_le32(out, *(const u32 *)value);
		break;
	case FIELD_U64:
		put_le64(out, *(const u64 *)value);
		break;
	case FIELD_STRING:
		out[0] = len - 1;
		memcpy(out + 1, value, len - 1);
		break;
	case FIELD_REST:
		memcpy(out, ((const struct vcs_bytes *)value)->data, len);
		break;
	}
}

int vcs_record_encode(const struct vcs_record *record, u8 format, void *data,
		      size_t size)
{
	const u8 *layout;
	u8 *out = data;
	size_t at = HEAD_LEN;

	if (record->kind <= VCS_RECORD_NONE ||
	    record->kind >= VCS_RECORD_KINDS)
		return -EINVAL;
	if (size < at)
		return -EMSGSIZE;
	out[0] = record->kind;
	out[1] = format;
	out[2] = VCS_FORMAT_LAST;
	for (layout = layouts[record->kind]; *layout != LAST_FIELD; layout++) {
		const struct field *field = &fields[*layout];
		const void *value = (const u8 *)record + field->offset;
		size_t len = field_len(field, value);

		if (len > size - at)
			return -EMSGSIZE;
		put_field(field, out + at, value, len);
		at += len;
	}
	return at;
}

/* Text from another node ends on somebody's terminal. */
static void copy_text(char *to, const u8 *from, size_t len)
{
	size_t i;

	for (i = 0; i < len; i++)
		to[i] = iscntrl(from[i]) ? '?' : from[i];
	to[len] = '\0';
}

/* The number of bytes taken; negative if they are not right. */
static int get_field(const struct field *field, void *value, const u8 *in,
		     size_t left)
{
	struct vcs_bytes *rest = value;
	size_t need;

	if (field->type == FIELD_REST) {
		*rest = (struct vcs_bytes){ .data = in, .len = left };
		return left;
	}
	need = field->type == FIELD_STRING ? 1 : field_len(field, NULL);
	if (left < need)
		return -EPROTO;
	switch (field->type) {
	case FIELD_U8:
		if (in[0] > field->max)
			return -EPROTO;
		*(u32 *)value = in[0];
		break;
	case FIELD_U32:
		*(u32 *)value = get_le32(in);
		if (field->nonzero && !*(u32 *)value)
			return -EPROTO;
		break;
	case FIELD_U64:
		*(u64 *)value = get_le64(in);
		break;
	case FIELD_STRING:
		need += in[0];
		if (left < need || in[0] >= field->max ||
		    (field->nonzero && !in[0]))
			return -EPROTO;
		copy_text(value, in + 1, in[0]);
		break;
	case FIELD_REST:
		break;
	}
	return need;
}

int vcs_record_decode(struct vcs_record *record, const void *data, size_t len)
{
	const u8 *in = data;
	const u8 *layout;
	size_t at = HEAD_LEN;

	memset(record, 0, sizeof(*record));
	if (len < at || in[0] <= VCS_RECORD_NONE || in[0] >= VCS_RECORD_KINDS ||
	    in[1] < VCS_FORMAT_FIRST || in[1] > VCS_FORMAT_LAST || in[2] < in[1])
		return -EPROTO;
	record->kind = in[0];
	record->format = in[1];
	record->reads = in[2];
	for (layout = layouts[in[0]]; *layout != LAST_FIELD; layout++) {
		const struct field *field = &fields[*layout];
		int taken = get_field(field, (u8 *)record + field->offset,
				      in + at, len - at);

		if (taken < 0)
			return taken;
		at += taken;
	}
	return at == len ? 0 : -EPROTO;
}
