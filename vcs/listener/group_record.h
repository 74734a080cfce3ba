/* SPDX-License-Identifier: GPL-2.0-only */
/* The group protocol, which keeps the group state identical on all members. */
#ifndef _VCS_GROUP_RECORD_H
#define _VCS_GROUP_RECORD_H

#include "core/cluster.h"
#include "group.h"

/* Call after vcs_sync_setup() and before the cluster is published. Returns 0 or -ENOMEM. */
int vcs_groups_setup(struct vcs_cluster *cluster);

/*
 * Set a bit in @stateful for each entry of update->departed that was a group member. Nodes that
 * were absent when the cluster formed also count. Call before vcs_groups_new_view_locked().
 */
void vcs_groups_mark_stateful_locked(struct vcs_cluster *cluster,
				     const struct vcs_view_update *update,
				     unsigned long *stateful);
/* Apply a new view. Call before vcs_sync_new_view_locked(). */
void vcs_groups_new_view_locked(struct vcs_cluster *cluster,
				const struct vcs_view_update *update);
struct vcs_groups *vcs_groups_locked(struct vcs_cluster *cluster);
/* Return the slot of a local listener and store its group in *@group, or return NULL. */
struct vcs_slot *vcs_groups_local_slot_locked(struct vcs_cluster *cluster,
					      const char *name, u32 listener,
					      struct vcs_group **group);
/* True if a local listener has withdrawn and the withdrawal has not been delivered yet. */
bool vcs_groups_withdrawal_pending_locked(struct vcs_cluster *cluster);

/* A snapshot of one group member, for status output. */
struct vcs_group_info {
	char name[VCS_LISTENER_NAME_MAX + 1];
	u64 recovery_seq;
	u64 incarnation;
	u32 nodeid;
	enum vcs_group_phase phase;
};

/* Fill in at most @max_infos entries. Returns the total number of entries available. */
u32 vcs_groups_info_locked(struct vcs_cluster *cluster,
			   struct vcs_group_info *infos, u32 max_infos);

int vcs_groups_send_resync_locked(struct vcs_cluster *cluster, u32 listener);
int vcs_groups_send_read_locked(struct vcs_cluster *cluster, u32 listener,
				u64 read);

/*
 * A node may have many listeners, one per filesystem, so their reports are batched. Reports
 * accumulate while the previous batch is in flight. Whatever does not fit goes in a later batch.
 */
struct vcs_group_batch {
	u8 data[900];
	u32 len;
};

bool vcs_batch_add_join(struct vcs_group_batch *joins, const char *name,
			u32 level, bool storage_fence_ok, u32 listener);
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
