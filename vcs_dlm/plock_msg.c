// SPDX-License-Identifier: GPL-2.0-only
/* Encoding and validation of the messages in a lockspace's group. */
#include <asm/byteorder.h>
#include <linux/errno.h>
#include <linux/limits.h>
#include <linux/string.h>

#include "plock_msg.h"

void ls_message_set_lock(struct ls_message *message, unsigned int index, const struct plock *lock)
{
	message->locks[index] = (struct ls_message_lock) {
		.number = cpu_to_le64(lock->number),
		.owner = cpu_to_le64(lock->owner),
		.start = cpu_to_le64(lock->start),
		.end = cpu_to_le64(lock->end),
		.id = cpu_to_le64(lock->id),
		.pid = cpu_to_le32(lock->pid),
		.flags = cpu_to_le32((lock->exclusive ? LS_LOCK_EXCLUSIVE : 0) |
				     (lock->wait ? LS_LOCK_WAIT : 0) |
				     (lock->is_ofd ? LS_LOCK_OFD : 0)),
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
		.wait = le32_to_cpu(wire.flags) & LS_LOCK_WAIT,
		.is_ofd = le32_to_cpu(wire.flags) & LS_LOCK_OFD,
	};
}

static bool lock_is_valid(const void *data, unsigned int index)
{
	struct ls_message_lock wire;

	memcpy(&wire, data + ls_message_size(index), sizeof(wire));
	return le64_to_cpu(wire.start) <= le64_to_cpu(wire.end) &&
	       le64_to_cpu(wire.end) <= S64_MAX &&
	       !(le32_to_cpu(wire.flags) & ~(LS_LOCK_EXCLUSIVE | LS_LOCK_WAIT | LS_LOCK_OFD));
}

static bool msg_type_is_valid(u64 type, bool in_recovery, unsigned int nr_locks)
{
	if (in_recovery)
		return type == LS_MSG_SNAPSHOT && nr_locks;
	return type >= LS_MSG_LOCK && type <= LS_MSG_GET && nr_locks == 1;
}

int ls_message_parse(const void *data, size_t len, bool in_recovery, unsigned int *nr_locks)
{
	unsigned int i;
	__le64 type;

	if (len < sizeof(type))
		return -EPROTO;
	memcpy(&type, data, sizeof(type));
	*nr_locks = (len - sizeof(type)) / sizeof(struct ls_message_lock);
	if (len != ls_message_size(*nr_locks) ||
	    !msg_type_is_valid(le64_to_cpu(type), in_recovery, *nr_locks))
		return -EPROTO;
	for (i = 0; i < *nr_locks; i++)
		if (!lock_is_valid(data, i))
			return -EPROTO;
	return le64_to_cpu(type);
}
