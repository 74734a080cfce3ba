// SPDX-License-Identifier: GPL-2.0-only
/*
 * Encoding and decoding of agreed messages.
 *
 * Both directions are driven by one table that lists the fields of each message type. The decoder
 * validates the type, the enum values, mandatory node IDs, the string lengths and the total length.
 * No locking or allocation.
 */
#include <asm/byteorder.h>
#include <kunit/visibility.h>
#include <linux/ctype.h>
#include <linux/errno.h>
#include <linux/kernel.h>
#include <linux/string.h>

#include "codec.h"

#define HEADER_LEN	3
#define F_END		0

/* Wire types of fields. FIELD_REST covers the rest of the message, so it must be the last field. */
enum field_type { FIELD_U8, FIELD_U32, FIELD_U64, FIELD_STRING, FIELD_REST };

/* Describes a field of struct vcs_msg. FIELD_U8 and FIELD_U32 fields are both u32 in memory. */
struct field {
	enum field_type type;
	u16 offset;
	/* The largest valid value of a FIELD_U8, or the buffer size of a FIELD_STRING. */
	u16 max;
	bool nonzero;
	u8 since;	/* the first format that has this field, or 0 */
};

enum field_name {
	F_NODEID = F_END + 1,
	F_INCARNATION,
	F_ACTOR,
	F_ACTOR_INCARNATION,
	F_LAST_ACTOR,
	F_ATTEMPT,
	F_FAILURES,
	F_TIME,
	F_ORDER,
	F_GENERATION,
	F_STATE,
	F_RESULT,
	F_FLAGS,
	F_CAPABLE,
	F_INDEX,
	F_LEVEL,
	F_VERSION,
	F_LISTENER,
	F_FAILED,
	F_RECOVERY_SEQ,
	F_FINISHED_SEQ,
	F_MESSAGES,
	F_HELD,
	F_NAME,
	F_HOSTNAME,
	F_METHOD,
	F_REASON,
	F_BYTES,
};

#define FIELD(name, ftype, ...)						\
	{ .type = (ftype), .offset = offsetof(struct vcs_msg, name),	\
	  ##__VA_ARGS__ }
#define STRING(name)							\
	FIELD(name, FIELD_STRING, .max = sizeof_field(struct vcs_msg, name))

static const struct field fields[] = {
	[F_NODEID] = FIELD(nodeid, FIELD_U32, .nonzero = true),
	[F_INCARNATION] = FIELD(incarnation, FIELD_U64),
	[F_ACTOR] = FIELD(actor, FIELD_U32),
	[F_ACTOR_INCARNATION] = FIELD(actor_incarnation, FIELD_U64),
	[F_LAST_ACTOR] = FIELD(last_actor, FIELD_U32),
	[F_ATTEMPT] = FIELD(attempt, FIELD_U32),
	[F_FAILURES] = FIELD(failures, FIELD_U32),
	[F_TIME] = FIELD(time_ms, FIELD_U32),
	[F_ORDER] = FIELD(order, FIELD_U64),
	[F_GENERATION] = FIELD(generation, FIELD_U64),
	[F_STATE] = FIELD(state, FIELD_U8, .max = VCS_FENCE_FENCED),
	[F_RESULT] = FIELD(result, FIELD_U8, .max = VCS_FENCE_STORAGE),
	[F_FLAGS] = FIELD(flags, FIELD_U8, .max = 1),
	[F_CAPABLE] = FIELD(capable, FIELD_U8, .max = 1),
	[F_INDEX] = FIELD(index, FIELD_U32),
	[F_LEVEL] = FIELD(level, FIELD_U8, .max = VCS_LEVEL_OBSERVER - 1),
	[F_VERSION] = FIELD(version, FIELD_U32, .since = VCS_FORMAT_VERSIONS),
	[F_LISTENER] = FIELD(listener, FIELD_U32),
	[F_FAILED] = FIELD(failed, FIELD_U8, .max = 1),
	[F_RECOVERY_SEQ] = FIELD(recovery_seq, FIELD_U64),
	[F_FINISHED_SEQ] = FIELD(finished_seq, FIELD_U64),
	[F_MESSAGES] = FIELD(messages, FIELD_U64),
	[F_HELD] = FIELD(held, FIELD_U32),
	[F_NAME] = FIELD(name, FIELD_STRING,
			 .max = sizeof_field(struct vcs_msg, name),
			 .nonzero = true),
	[F_HOSTNAME] = STRING(hostname),
	[F_METHOD] = STRING(method),
	[F_REASON] = STRING(reason),
	[F_BYTES] = FIELD(bytes, FIELD_REST),
};

static const u8 layouts[VCS_MSG_NR_TYPES][16] = {
	[VCS_MSG_FENCE_REQUEST] = {
		F_NODEID, F_INCARNATION, F_FAILED, F_REASON,
	},
	[VCS_MSG_FENCE_CAPABLE] = { F_CAPABLE },
	[VCS_MSG_FENCE_BEGIN] = { F_NODEID, F_INCARNATION, F_ATTEMPT, F_TIME },
	[VCS_MSG_FENCE_RESULT] = {
		F_NODEID, F_INCARNATION, F_ATTEMPT, F_RESULT, F_METHOD, F_REASON,
	},
	[VCS_MSG_FENCE_TIMEOUT] = { F_NODEID, F_INCARNATION, F_ATTEMPT },
	[VCS_MSG_FENCE_CONFIRM] = { F_NODEID, F_INCARNATION },
	[VCS_MSG_GROUP_JOIN] = { F_HOSTNAME, F_BYTES },
	[VCS_MSG_GROUP_LEAVE] = { F_BYTES },
	[VCS_MSG_GROUP_STEPS] = { F_HOSTNAME, F_BYTES },
	[VCS_MSG_GROUP_RESYNC] = { F_LISTENER },
	[VCS_MSG_GROUP_MESSAGE] = { F_LISTENER, F_ORDER, F_RECOVERY_SEQ, F_BYTES },
	[VCS_MSG_GROUP_READ] = { F_LISTENER, F_MESSAGES },
	[VCS_MSG_SYNC_CAPABLE] = { F_GENERATION, F_NODEID },
	[VCS_MSG_SYNC_FENCE] = {
		F_GENERATION, F_NODEID, F_INCARNATION, F_ORDER, F_STATE,
		F_ATTEMPT, F_FAILURES, F_TIME, F_ACTOR, F_ACTOR_INCARNATION, F_LAST_ACTOR,
		F_FLAGS, F_METHOD, F_REASON,
	},
	[VCS_MSG_SYNC_GROUP] = {
		F_GENERATION, F_INDEX, F_LEVEL, F_FLAGS, F_RECOVERY_SEQ, F_FINISHED_SEQ, F_MESSAGES,
		F_HELD, F_NAME, F_VERSION,
	},
	[VCS_MSG_SYNC_SLOTS] = { F_GENERATION, F_INDEX, F_BYTES },
	[VCS_MSG_SYNC_END] = { F_GENERATION, F_FLAGS },
	[VCS_MSG_FENCE_ALIVE] = { F_INCARNATION, F_ORDER, F_TIME },
	[VCS_MSG_FENCE_LEASE] = { F_NODEID, F_INCARNATION, F_TIME },
	[VCS_MSG_DIVERGED] = { F_REASON },
};

static const char *const type_names[VCS_MSG_NR_TYPES] = {
	[VCS_MSG_NONE] = "none",
	[VCS_MSG_FENCE_REQUEST] = "fence-request",
	[VCS_MSG_FENCE_CAPABLE] = "fence-capable",
	[VCS_MSG_FENCE_BEGIN] = "fence-begin",
	[VCS_MSG_FENCE_RESULT] = "fence-result",
	[VCS_MSG_FENCE_TIMEOUT] = "fence-timeout",
	[VCS_MSG_FENCE_CONFIRM] = "fence-confirm",
	[VCS_MSG_GROUP_JOIN] = "group-join",
	[VCS_MSG_GROUP_LEAVE] = "group-leave",
	[VCS_MSG_GROUP_STEPS] = "group-steps",
	[VCS_MSG_GROUP_RESYNC] = "group-resync",
	[VCS_MSG_GROUP_MESSAGE] = "group-message",
	[VCS_MSG_GROUP_READ] = "group-read",
	[VCS_MSG_SYNC_CAPABLE] = "sync-capable",
	[VCS_MSG_SYNC_FENCE] = "sync-fence",
	[VCS_MSG_SYNC_GROUP] = "sync-group",
	[VCS_MSG_SYNC_SLOTS] = "sync-slots",
	[VCS_MSG_SYNC_END] = "sync-end",
	[VCS_MSG_FENCE_ALIVE] = "fence-alive",
	[VCS_MSG_FENCE_LEASE] = "fence-lease",
	[VCS_MSG_DIVERGED] = "diverged",
};

const char *vcs_msg_type_str(enum vcs_msg_type type)
{
	return (u32)type < VCS_MSG_NR_TYPES ? type_names[type] : "unknown";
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

static void field_encode(const struct field *field, u8 *out, const void *value, size_t len)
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

int vcs_msg_encode(const struct vcs_msg *msg, u8 format, void *data, size_t size)
{
	const u8 *layout;
	u8 *out = data;
	size_t pos = HEADER_LEN;

	if (msg->type <= VCS_MSG_NONE ||
	    msg->type >= VCS_MSG_NR_TYPES)
		return -EINVAL;
	if (size < pos)
		return -EMSGSIZE;
	out[0] = msg->type;
	out[1] = format;
	out[2] = VCS_FORMAT_LAST;
	for (layout = layouts[msg->type]; *layout != F_END; layout++) {
		const struct field *field = &fields[*layout];
		const void *value = (const u8 *)msg + field->offset;
		size_t len = field_len(field, value);

		if (format < field->since)
			continue;
		if (len > size - pos)
			return -EMSGSIZE;
		field_encode(field, out + pos, value, len);
		pos += len;
	}
	return pos;
}

/* Copy a string, replacing control characters with '?' so that it is safe to print. */
static void copy_printable(char *to, const u8 *from, size_t len)
{
	size_t i;

	for (i = 0; i < len; i++)
		to[i] = iscntrl(from[i]) ? '?' : from[i];
	to[len] = '\0';
}

/* Decode one field. Returns the number of bytes consumed, or -EPROTO if the field is invalid. */
static int field_decode(const struct field *field, void *value, const u8 *in, size_t left)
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
		copy_printable(value, in + 1, in[0]);
		break;
	case FIELD_REST:
		break;
	}
	return need;
}

int vcs_msg_decode(struct vcs_msg *msg, const void *data, size_t len)
{
	const u8 *in = data;
	const u8 *layout;
	size_t pos = HEADER_LEN;

	memset(msg, 0, sizeof(*msg));
	if (len < pos || in[0] <= VCS_MSG_NONE || in[0] >= VCS_MSG_NR_TYPES ||
	    in[1] < VCS_FORMAT_FIRST || in[1] > VCS_FORMAT_LAST || in[2] < in[1])
		return -EPROTO;
	msg->type = in[0];
	msg->format = in[1];
	msg->max_format = in[2];
	for (layout = layouts[in[0]]; *layout != F_END; layout++) {
		const struct field *field = &fields[*layout];
		int consumed;

		if (msg->format < field->since)
			continue;
		consumed = field_decode(field, (u8 *)msg + field->offset, in + pos, len - pos);
		if (consumed < 0)
			return consumed;
		pos += consumed;
	}
	return pos == len ? 0 : -EPROTO;
}
EXPORT_SYMBOL_IF_KUNIT(vcs_msg_decode);
