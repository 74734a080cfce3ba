/* SPDX-License-Identifier: GPL-2.0-only */
/* The POSIX locks of one lockspace. All functions may sleep. */
#ifndef VCS_DLM_PLOCK_H
#define VCS_DLM_PLOCK_H

#include <linux/mutex.h>
#include <linux/wait.h>

#include "plock_image.h"
#include "plock_queue.h"
#include "transport.h"

struct file;
struct file_lock;
struct proc_dir_entry;

struct plocks {
	struct transport_port port;	/* has the name of the lockspace */
	struct proc_dir_entry *proc_waiters;
	struct proc_dir_entry *proc_failed;
	wait_queue_head_t progress;	/* of the image locks, or of a listing */
	struct mutex lock;		/* protects all fields below */
	struct plock_table table;
	struct plock_queues queues;
	struct image_locks images;
	struct list_head listings;	/* those that are collecting replies */
	u64 last_listing;
	u64 epoch;			/* the recovery that the last start() began */
	bool running;			/* true between recoveries */
	bool quorate;
	bool shut_down;			/* plocks_shutdown() was called; local requests fail */
	bool has_logged_limit;
};

struct plock_waiter {
	struct rb_node node;
	struct plock request;
	struct plock blocker;
};

/* The blocked requests of all members. */
struct plock_listing {
	struct list_head node;
	u64 id;
	struct rb_root waiters;		/* by file, and then oldest first */
	unsigned int nr_awaited;
	/* The members whose requests are missing; the other entries are 0. */
	u32 silent[VCS_GROUP_MEMBERS_MAX];
};

/* @plocks must be zeroed. */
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

/* Fill in @listing, which takes up to a second. It is empty during a recovery. */
void plocks_list_waiters(struct plocks *plocks, struct plock_listing *listing);
void plock_listing_free(struct plock_listing *listing);

/* The following functions are called from the listener's callbacks. */
void plocks_set_quorate(struct plocks *plocks, bool quorate);
void plocks_suspend(struct plocks *plocks);
void plocks_begin_recovery(struct plocks *plocks, const struct vcs_change *change);
/* See image_locks_send_snapshot(). */
int plocks_send_snapshot(struct plocks *plocks, struct vcs_recovery_id id);
void plocks_finish_recovery(struct plocks *plocks);
/* Returns 0 or -EPROTO. */
int plocks_receive_group_msg(struct plocks *plocks, u32 nodeid, const void *data, size_t len);

/* The files in /proc/fs/vcs_dlm. The name must be valid, and unique until they are removed. */
int plocks_proc_create(struct plocks *plocks);
void plocks_proc_remove(struct plocks *plocks);

#endif
