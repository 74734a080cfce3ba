/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * State transfer: a node that has joined is told what the others know. Until all have been told,
 * every gate stays closed. If the sender dies, the next view starts over.
 */
#ifndef _VCS_SYNC_H
#define _VCS_SYNC_H

#include "core/cluster.h"

struct vcs_msg;			/* codec.h */

/* Who keeps the state that records change. All under cluster.lock. */
struct vcs_msg_handler {
	u64 types;			/* 1 << enum vcs_msg_type */
	/*
	 * A record of a member, of any kind but SYNC_*. 0, or -ENOMEM: nothing has changed,
	 * and it comes again.
	 */
	int (*deliver_locked)(struct vcs_cluster *cluster, u32 from,
			      const struct vcs_msg *msg);
	/* Called after each record, also after one of another owner. */
	void (*post_deliver_locked)(struct vcs_cluster *cluster);
	/*
	 * State transfer, to those who have joined: queue SYNC_* records from
	 * *@cursor on. 0: that was all; else go on there later.
	 */
	int (*sync_send_locked)(struct vcs_cluster *cluster, u64 generation,
				u32 *cursor);
	/* A joiner takes one record of the state. */
	void (*sync_apply_locked)(struct vcs_cluster *cluster,
				  const struct vcs_msg *msg);
	/* Those who knew the state are gone, or there is no room for it. */
	void (*set_lost_locked)(struct vcs_cluster *cluster, const char *reason);
	bool (*is_lost_locked)(struct vcs_cluster *cluster);
};

/*
 * Before anybody sees @cluster; after vcs_sync_setup(). State is sent in the order of these
 * calls.
 */
void vcs_msg_register_handler(struct vcs_cluster *cluster,
			      const struct vcs_msg_handler *handler);

int vcs_sync_setup(struct vcs_cluster *cluster);	/* 0 or -ENOMEM */
/* A view was published; after the owner of the records has seen it. */
void vcs_sync_new_view_locked(struct vcs_cluster *cluster,
			      const struct vcs_view *new);
/* A record was delivered: judge it, and give it to its owner. 0 or -ENOMEM. */
int vcs_msg_dispatch_locked(struct vcs_cluster *cluster, u32 from,
			    const struct vcs_msg *msg);

/* Does this node know all, though others may not yet? */
bool vcs_sync_have_state_locked(struct vcs_cluster *cluster);
/* False: gates stay closed. Without records: true from the first view on. */
bool vcs_sync_done_locked(struct vcs_cluster *cluster);
/* Would those who have joined perhaps never be told all, if this node left now? */
bool vcs_sync_delays_leave_locked(struct vcs_cluster *cluster);

#endif /* _VCS_SYNC_H */
