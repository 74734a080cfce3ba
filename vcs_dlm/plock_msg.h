/* SPDX-License-Identifier: GPL-2.0-only */
/* The messages about POSIX locks that one member of a lockspace sends directly to another. */
#ifndef VCS_DLM_PLOCK_MSG_H
#define VCS_DLM_PLOCK_MSG_H

#include "plock_table.h"

enum plock_msg_type {
	/* For plock_queue.c. An ask stays open until it gets its last answer or is withdrawn. */
	PLOCK_MSG_ASK = 1,
	PLOCK_MSG_WITHDRAW,
	PLOCK_MSG_BUSY,		/* the last answer only if the request does not wait */
	PLOCK_MSG_PERMIT,
	PLOCK_MSG_PROMISE,	/* a permit from a node that does not use the file at all */
	/* For listings: a question, and its replies. */
	PLOCK_MSG_LIST,
	PLOCK_MSG_WAITER,
	PLOCK_MSG_LIST_END,
};

struct plock_msg {
	enum plock_msg_type type;
	u64 epoch;		/* the sender's last recovery */
	union {
		u64 permits_seen;	/* how many the sender has had from the receiver */
		u64 listing;
	};
	struct plock request;
	struct plock blocker;	/* for PLOCK_MSG_BUSY and PLOCK_MSG_WAITER */
};

#define PLOCK_WIRE_EXCLUSIVE	0x1
#define PLOCK_WIRE_WAIT		0x2
#define PLOCK_WIRE_OFD		0x4

struct plock_wire_lock {
	__le64 number;
	__le64 owner;
	__le64 start;
	__le64 end;
	__le64 stamp;
	__le32 nodeid;
	__le32 pid;
	__le64 flags;
};

struct plock_wire_msg {
	__le64 type;
	__le64 epoch;
	__le64 permits_seen;
	struct plock_wire_lock request;
	struct plock_wire_lock blocker;
};

void plock_msg_encode(struct plock_wire_msg *wire, const struct plock_msg *msg);
/* Returns 0 or -EPROTO. @data need not be aligned. */
int plock_msg_decode(struct plock_msg *msg, const void *data, size_t len);

#endif
