/* SPDX-License-Identifier: GPL-2.0-only */
/* The locks that show which disk images a node uses. The caller serializes all access. */
#ifndef VCS_DLM_PLOCK_IMAGE_H
#define VCS_DLM_PLOCK_IMAGE_H

#include <linux/list.h>
#include <linux/vcs.h>

#include "plock_table.h"

#define IMAGE_BYTES	3

extern const u64 image_offsets[IMAGE_BYTES];

/* What one owner holds on one file. */
struct image_lock {
	struct rb_node by_owner;
	struct list_head node;
	u64 number;
	u64 owner;
	u32 nodeid;
	u32 bytes;		/* a bit for each of image_offsets[] */
};

struct image_failure {
	struct list_head node;
	u32 nodeid;
	struct list_head locks;
};

/* A group message consists of these. Each replaces what the owner had on the file. */
struct image_wire_lock {
	__le64 number;
	__le64 owner;
	__le64 bytes;
};

#define IMAGE_MESSAGE_LOCKS	(VCS_GROUP_MESSAGE_MAX / sizeof(struct image_wire_lock))

struct image_locks {
	struct vcs_listener *listener;
	u32 local_nodeid;
	/* The locks of all members: */
	struct rb_root by_owner;
	struct list_head held;
	/* What each failed node held when it failed, until it joins again. */
	struct list_head failures;
	/* Copies that have yet to be sent: */
	struct list_head changes;
	struct list_head snapshot;
	/* Counts of local changes: */
	u64 nr_changed;
	u64 nr_delivered;
	bool needs_snapshots;	/* this node is joining */
	struct image_wire_lock message[IMAGE_MESSAGE_LOCKS];
};

void image_locks_init(struct image_locks *images, struct vcs_listener *listener, u32 local_nodeid);
void image_locks_clear(struct image_locks *images);

/*
 * Report each local lock and unlock. All members know of it once @images->nr_delivered has reached
 * the result, which is 0 for all but image locks.
 */
u64 image_locks_add(struct image_locks *images, const struct plock *lock);
u64 image_locks_remove(struct image_locks *images, const struct plock *range);

/* Returns 0 or -EPROTO. @data need not be aligned. */
int image_locks_receive(struct image_locks *images, u32 nodeid, bool in_recovery, const void *data,
			size_t len);
void image_locks_begin_recovery(struct image_locks *images, const struct vcs_change *change);
/* Returns 0 once all is sent, or an error of vcs_listener_send() other than -ENOMEM. */
int image_locks_send_snapshot(struct image_locks *images, struct vcs_recovery_id id);

#endif
