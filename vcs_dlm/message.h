/* SPDX-License-Identifier: GPL-2.0-only */
/* The format of the messages that the members of a lockspace send to their group. */
#ifndef VCS_DLM_MESSAGE_H
#define VCS_DLM_MESSAGE_H

#include <linux/vcs.h>

#include "plock_table.h"

#define LS_MESSAGE_VERSION	1

enum ls_message_type {
	/* During a recovery: */
	LS_MSG_SNAPSHOT = 1,	/* one or more of the sender's POSIX locks, for new members */
	/* The sender's DLM has the addresses of all members. This message has no payload. */
	LS_MSG_READY,
	/* The sender's DLM cannot use a new member's address. This message has no payload. */
	LS_MSG_REFUSE,
	/* Sent between recoveries; each message carries one lock: */
	LS_MSG_LOCK,
	LS_MSG_LOCK_WAIT,
	LS_MSG_UNLOCK,
	LS_MSG_CANCEL,		/* cancels the LS_MSG_LOCK_WAIT with the same ID */
	LS_MSG_GET,
};

struct ls_message_header {
	__le32 version;
	__le32 type;
};

#define LS_LOCK_EXCLUSIVE	0x1

struct ls_message_lock {
	__le64 number;
	__le64 owner;
	__le64 start;
	__le64 end;
	__le64 id;
	__le32 pid;
	__le32 flags;
};

#define LS_MESSAGE_LOCKS_MAX	((VCS_GROUP_MESSAGE_MAX - sizeof(struct ls_message_header)) / \
				 sizeof(struct ls_message_lock))

struct ls_message {
	struct ls_message_header header;
	struct ls_message_lock locks[LS_MESSAGE_LOCKS_MAX];
};

static inline size_t ls_message_size(unsigned int nr_locks)
{
	return sizeof(struct ls_message_header) + nr_locks * sizeof(struct ls_message_lock);
}

void ls_message_set_header(struct ls_message_header *header, enum ls_message_type type);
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
