// SPDX-License-Identifier: GPL-2.0-only
/* Encoding and validation of the messages in a lockspace's group. */
#include <asm/byteorder.h>
#include <linux/errno.h>
#include <linux/limits.h>
#include <linux/string.h>

#include "message.h"

void ls_message_set_header(struct ls_message_header *header, enum ls_message_type type)
{
	header->version = cpu_to_le32(LS_MESSAGE_VERSION);
	header->type = cpu_to_le32(type);
}

void ls_message_set_lock(struct ls_message *message, unsigned int index, const struct plock *lock)
{
	message->locks[index] = (struct ls_message_lock) {
		.number = cpu_to_le64(lock->number),
		.owner = cpu_to_le64(lock->owner),
		.start = cpu_to_le64(lock->start),
		.end = cpu_to_le64(lock->end),
		.id = cpu_to_le64(lock->id),
		.pid = cpu_to_le32(lock->pid),
		.flags = cpu_to_le32(lock->exclusive ? LS_LOCK_EXCLUSIVE : 0),
	};
}

void ls_message_get_lock(const void *data, unsigned int index, u32 nodeid, struct plock *lock)
{
	struct ls_message_lock wire;

	memcpy(&wire, data + ls_message_size(index), sizeof(wire));
	*lock = (struct plock) {
		.number = le64_to_cpu(wire.number),
		.owner = le64_to_cpu(wire.owner),
		.start = le64_to_cpu(wire.start),
		.end = le64_to_cpu(wire.end),
		.id = le64_to_cpu(wire.id),
		.nodeid = nodeid,
		.pid = le32_to_cpu(wire.pid),
		.exclusive = le32_to_cpu(wire.flags) & LS_LOCK_EXCLUSIVE,
	};
}

static bool lock_is_valid(const void *data, unsigned int index)
{
	struct ls_message_lock wire;

	memcpy(&wire, data + ls_message_size(index), sizeof(wire));
	return le64_to_cpu(wire.start) <= le64_to_cpu(wire.end) &&
	       le64_to_cpu(wire.end) <= S64_MAX &&
	       (s32)le32_to_cpu(wire.pid) >= -1 &&
	       !(le32_to_cpu(wire.flags) & ~LS_LOCK_EXCLUSIVE);
}

static bool msg_type_is_valid(u32 type, bool in_recovery, unsigned int nr_locks)
{
	switch (type) {
	case LS_MSG_SNAPSHOT:
		return in_recovery && nr_locks;
	case LS_MSG_READY:
	case LS_MSG_REFUSE:
		return in_recovery && !nr_locks;
	case LS_MSG_LOCK:
	case LS_MSG_LOCK_WAIT:
	case LS_MSG_UNLOCK:
	case LS_MSG_CANCEL:
	case LS_MSG_GET:
		return !in_recovery && nr_locks == 1;
	default:
		return false;
	}
}

int ls_message_parse(const void *data, size_t len, bool in_recovery, unsigned int *nr_locks)
{
	struct ls_message_header header;
	unsigned int i;

	if (len < sizeof(header))
		return -EPROTO;
	memcpy(&header, data, sizeof(header));
	*nr_locks = (len - sizeof(header)) / sizeof(struct ls_message_lock);
	if (le32_to_cpu(header.version) != LS_MESSAGE_VERSION ||
	    len != ls_message_size(*nr_locks) ||
	    !msg_type_is_valid(le32_to_cpu(header.type), in_recovery, *nr_locks))
		return -EPROTO;
	for (i = 0; i < *nr_locks; i++)
		if (!lock_is_valid(data, i))
			return -EPROTO;
	return le32_to_cpu(header.type);
}
