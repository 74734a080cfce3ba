/* SPDX-License-Identifier: GPL-2.0-only */
/* The format of the messages that the members of a lockspace send to their group. */
#ifndef VCS_DLM_PLOCK_MSG_H
#define VCS_DLM_PLOCK_MSG_H

#include <linux/vcs.h>

#include "plock_table.h"

enum ls_message_type {
	/* Sent during a recovery: one or more of the sender's POSIX locks, for new members. */
	LS_MSG_SNAPSHOT = 1,
	/* Sent between recoveries; each message carries one lock: */
	LS_MSG_LOCK,
	LS_MSG_UNLOCK,
	LS_MSG_CANCEL,		/* cancels the waiting LS_MSG_LOCK with the same ID */
	LS_MSG_GET,
};

#define LS_LOCK_EXCLUSIVE	0x1
#define LS_LOCK_WAIT		0x2
#define LS_LOCK_OFD		0x4

struct ls_message_lock {
	__le64 number;
	__le64 owner;
	__le64 start;
	__le64 end;
	__le64 id;
	__le32 pid;
	__le32 flags;
};

#define LS_MESSAGE_LOCKS_MAX	((VCS_GROUP_MESSAGE_MAX - sizeof(__le64)) / \
				 sizeof(struct ls_message_lock))

struct ls_message {
	__le64 type;
	struct ls_message_lock locks[LS_MESSAGE_LOCKS_MAX];
};

static inline size_t ls_message_size(unsigned int nr_locks)
{
	return sizeof(__le64) + nr_locks * sizeof(struct ls_message_lock);
}

void ls_message_set_lock(struct ls_message *message, unsigned int index, const struct plock *lock);

/*
 * Validate a message. Returns its type and sets *@nr_locks to the number of locks in it, or returns
 * -EPROTO if the message is invalid. @data need not be aligned.
 */
int ls_message_parse(const void *data, size_t len, bool in_recovery, unsigned int *nr_locks);
/*
 * Decode lock @index of a message from node @nodeid. The message must have passed
 * ls_message_parse().
 */
void ls_message_get_lock(const void *data, unsigned int index, u32 nodeid, struct plock *lock);

#endif
