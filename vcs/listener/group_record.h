/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The groups of a cluster: group.c has the rules, here are the records by which the
 * members agree, and the state for those that join.
 */
#ifndef _VCS_GROUP_RECORD_H
#define _VCS_GROUP_RECORD_H

#include "core/cluster.h"
#include "group.h"

/* Before anybody sees the cluster; after vcs_sync_setup(). 0 or -ENOMEM. */
int vcs_groups_setup(struct vcs_cluster *cluster);

/* All below under cluster.lock. */

/*
 * Sets a bit in @stateful for each of update->departed that held state. A node that was absent
 * when the cluster formed counts as one that did. To be called before vcs_groups_new_view_locked().
 */
void vcs_groups_mark_stateful_locked(struct vcs_cluster *cluster,
				     const struct vcs_view_update *update,
				     unsigned long *stateful);
/* A view was published. To be called before vcs_sync_new_view_locked(). */
void vcs_groups_new_view_locked(struct vcs_cluster *cluster,
				const struct vcs_view_update *update);
struct vcs_groups *vcs_groups_locked(struct vcs_cluster *cluster);
/* The place of a listener of this node, and its group; NULL: it has none. */
struct vcs_slot *vcs_groups_local_slot_locked(struct vcs_cluster *cluster,
					      const char *name, u32 listener,
					      struct vcs_group **group);
/* Has a listener of this node withdrawn, and not all members know it? */
bool vcs_groups_withdrawal_pending_locked(struct vcs_cluster *cluster);

/* A member of a group, for people. */
struct vcs_group_info {
	char name[VCS_LISTENER_NAME_MAX + 1];
	u64 recovery_seq;
	u64 incarnation;
	u32 nodeid;
	enum vcs_group_phase phase;
};

/* Copies at most @max_infos to @infos; returns how many there are. */
u32 vcs_groups_info_locked(struct vcs_cluster *cluster,
			   struct vcs_group_info *infos, u32 max_infos);

/* What this node says of its listeners; errors as vcs_outbox_send_locked(). */

int vcs_groups_send_resync_locked(struct vcs_cluster *cluster, u32 listener);
int vcs_groups_send_read_locked(struct vcs_cluster *cluster, u32 listener,
				u64 read);

/*
 * One record says it for many listeners, as there may be many filesystems. While it is under way,
 * the next one gathers.
 */
struct vcs_group_batch {
	u8 data[900];
	u32 len;
};

/* False: no more fit. */
bool vcs_batch_add_join(struct vcs_group_batch *joins, const char *name,
			u32 level, bool storage_fence_ok, u32 listener);
/* @withdrawn: it left something behind, which the others are to recover. */
bool vcs_batch_add_leave(struct vcs_group_batch *leaves, u32 listener,
			 bool withdrawn);
bool vcs_batch_add_step(struct vcs_group_batch *steps, u64 seq,
			enum vcs_slot_step step);
int vcs_groups_send_joins_locked(struct vcs_cluster *cluster,
				 const struct vcs_group_batch *joins);
int vcs_groups_send_leaves_locked(struct vcs_cluster *cluster,
				  const struct vcs_group_batch *leaves);
int vcs_groups_send_steps_locked(struct vcs_cluster *cluster,
				 const struct vcs_group_batch *steps);

#endif /* _VCS_GROUP_RECORD_H */
