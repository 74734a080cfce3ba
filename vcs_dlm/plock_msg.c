// SPDX-License-Identifier: GPL-2.0-only
/* Encoding and validation of the direct messages about POSIX locks. */
#include <asm/byteorder.h>
#include <linux/errno.h>
#include <linux/limits.h>
#include <linux/string.h>

#include "plock_msg.h"

static struct plock_wire_lock encode_lock(const struct plock *lock)
{
	return (struct plock_wire_lock) {
		.number = cpu_to_le64(lock->number),
		.owner = cpu_to_le64(lock->owner),
		.start = cpu_to_le64(lock->start),
		.end = cpu_to_le64(lock->end),
		.stamp = cpu_to_le64(lock->stamp),
		.nodeid = cpu_to_le32(lock->nodeid),
		.pid = cpu_to_le32(lock->pid),
		.flags = cpu_to_le64((lock->exclusive ? PLOCK_WIRE_EXCLUSIVE : 0) |
				     (lock->wait ? PLOCK_WIRE_WAIT : 0) |
				     (lock->is_ofd ? PLOCK_WIRE_OFD : 0)),
	};
}

void plock_msg_encode(struct plock_wire_msg *wire, const struct plock_msg *msg)
{
	wire->type = cpu_to_le64(msg->type);
	wire->epoch = cpu_to_le64(msg->epoch);
	wire->permits_seen = cpu_to_le64(msg->permits_seen);
	wire->request = encode_lock(&msg->request);
	wire->blocker = encode_lock(&msg->blocker);
}

static bool decode_lock(struct plock *lock, const struct plock_wire_lock *wire)
{
	u64 flags = le64_to_cpu(wire->flags);

	*lock = (struct plock) {
		.number = le64_to_cpu(wire->number),
		.owner = le64_to_cpu(wire->owner),
		.start = le64_to_cpu(wire->start),
		.end = le64_to_cpu(wire->end),
		.stamp = le64_to_cpu(wire->stamp),
		.nodeid = le32_to_cpu(wire->nodeid),
		.pid = le32_to_cpu(wire->pid),
		.exclusive = flags & PLOCK_WIRE_EXCLUSIVE,
		.wait = flags & PLOCK_WIRE_WAIT,
		.is_ofd = flags & PLOCK_WIRE_OFD,
	};
	return lock->start <= lock->end && lock->end <= S64_MAX &&
	       !(flags & ~(u64)(PLOCK_WIRE_EXCLUSIVE | PLOCK_WIRE_WAIT | PLOCK_WIRE_OFD));
}

int plock_msg_decode(struct plock_msg *msg, const void *data, size_t len)
{
	struct plock_wire_msg wire;
	u64 type;

	if (len != sizeof(wire))
		return -EPROTO;
	memcpy(&wire, data, sizeof(wire));
	type = le64_to_cpu(wire.type);
	if (type < PLOCK_MSG_ASK || type > PLOCK_MSG_LIST_END ||
	    !decode_lock(&msg->request, &wire.request) ||
	    !decode_lock(&msg->blocker, &wire.blocker))
		return -EPROTO;
	msg->type = type;
	msg->epoch = le64_to_cpu(wire.epoch);
	msg->permits_seen = le64_to_cpu(wire.permits_seen);
	return 0;
}
