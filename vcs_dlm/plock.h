/* SPDX-License-Identifier: GPL-2.0-only */
/* The POSIX locks of one lockspace. All functions may sleep. */
#ifndef VCS_DLM_PLOCK_H
#define VCS_DLM_PLOCK_H

#include <linux/mutex.h>
#include <linux/vcs.h>

#include "plock_msg.h"
#include "plock_table.h"

struct file;
struct file_lock;
struct proc_dir_entry;

struct plocks {
	struct vcs_listener *listener;
	const char *name;		/* of the lockspace */
	struct proc_dir_entry *proc_waiters;
	struct proc_dir_entry *proc_failed;
	struct mutex lock;		/* protects all fields below */
	struct plock_table table;
	struct rb_root requests;	/* all local requests, by file, owner, type and ID */
	struct list_head unsent;	/* those to send, in order */
	struct list_head sent;		/* all others */
	u64 last_id;
	bool running;			/* true between recoveries */
	bool shut_down;			/* plocks_shutdown() was called; local requests fail */
	bool has_logged_limit;
	/* This node is joining, and builds @table from the other members' snapshots. */
	bool needs_snapshots;
	const struct plock *snapshot;	/* next lock to send to new members, or NULL */
	struct ls_message message;	/* buffer for sending */
};

void plocks_init(struct plocks *plocks, struct vcs_listener *listener, const char *name,
		 u32 local_nodeid);
/*
 * Fail all pending and future requests. After this call, messages are sent only from within the
 * listener's callbacks.
 */
void plocks_shutdown(struct plocks *plocks);
void plocks_destroy(struct plocks *plocks);

/* Perform F_GETLK, F_SETLK, F_SETLKW or F_CANCELLK. @number identifies @file in the cluster. */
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

/* The files in /proc/fs/vcs_dlm. The name must be valid, and unique until they are removed. */
int plocks_proc_create(struct plocks *plocks);
void plocks_proc_remove(struct plocks *plocks);

#endif
