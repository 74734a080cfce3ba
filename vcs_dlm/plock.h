/* SPDX-License-Identifier: GPL-2.0-only */
/* The POSIX locks of one lockspace. All functions may sleep. */
#ifndef VCS_DLM_PLOCK_H
#define VCS_DLM_PLOCK_H

#include <linux/mutex.h>
#include <linux/vcs.h>

#include "message.h"
#include "plock_table.h"

struct file;
struct file_lock;

struct plocks {
	struct vcs_listener *listener;
	struct mutex lock;		/* protects all fields below */
	struct plock_table table;
	struct list_head requests;	/* local requests, in order of submission */
	unsigned int nr_requests;
	u64 last_id;
	bool running;			/* true between recoveries */
	bool shut_down;			/* plocks_shutdown() was called; local requests fail */
	/* This node is joining, and builds @table from the other members' snapshots. */
	bool needs_snapshots;
	const struct plock *snapshot;	/* next lock to send to new members, or NULL */
	struct ls_message message;	/* buffer for sending */
};

void plocks_init(struct plocks *plocks, struct vcs_listener *listener, u32 local_nodeid);
/*
 * Fail all pending and future requests. After this call, messages are sent only from within the
 * listener's callbacks.
 */
void plocks_shutdown(struct plocks *plocks);
void plocks_destroy(struct plocks *plocks);

/* Perform F_GETLK, F_SETLK or F_SETLKW. @number identifies @file across the cluster. */
int plocks_fcntl(struct plocks *plocks, u64 number, struct file *file, int cmd,
		 struct file_lock *fl);

/* The following functions are called from the listener's callbacks. */
void plocks_suspend(struct plocks *plocks);
void plocks_begin_recovery(struct plocks *plocks, const struct vcs_change *change);
/*
 * Send the local node's locks to the new members. Returns 0 once all locks are sent, or an error
 * from vcs_listener_send(). Retries internally on -ENOMEM.
 */
int plocks_send_snapshot(struct plocks *plocks, struct vcs_recovery_id id);
void plocks_finish_recovery(struct plocks *plocks);
/* Validate a group message and apply it to the table. Returns the message type, or -EPROTO. */
int plocks_receive_msg(struct plocks *plocks, u32 nodeid, const void *data, size_t len);

#endif
