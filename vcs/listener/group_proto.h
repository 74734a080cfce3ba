/* SPDX-License-Identifier: GPL-2.0-only */
/* The group protocol, which keeps the group state identical on all members. */
#ifndef _VCS_LISTENER_GROUP_PROTO_H
#define _VCS_LISTENER_GROUP_PROTO_H

#include "core/cluster.h"
#include "group.h"

/* Allocate the group state. Call after vcs_state_sync_setup(), before @cluster is published. */
int vcs_groups_setup(struct vcs_cluster *cluster);

/*
 * Find the nodes in update->departed that may have held shared state, and set their bits in
 * @stateful. These are the group members and the nodes that were absent when the cluster formed.
 * Call before vcs_groups_apply_view_locked().
 */
void vcs_find_stateful_departed_nodes_locked(struct vcs_cluster *cluster,
					     const struct vcs_view_update *update,
					     unsigned long *stateful);
/* Apply a new view. Call before vcs_sync_apply_view_locked(). */
void vcs_groups_apply_view_locked(struct vcs_cluster *cluster,
				  const struct vcs_view_update *update);
/* True if a local listener has withdrawn, but its GROUP_LEAVE has not been delivered yet. */
bool vcs_groups_have_pending_withdrawal_locked(struct vcs_cluster *cluster);

/* A snapshot of one group member, for status output. */
struct vcs_group_info {
	char name[VCS_LISTENER_NAME_MAX + 1];
	u64 recovery_seq;
	u64 incarnation;
	u32 nodeid;
	enum vcs_group_phase phase;
	enum vcs_level level;
};

/* Describe up to @max_infos group members in @infos. Returns the total number of members. */
u32 vcs_groups_list_members_locked(struct vcs_cluster *cluster,
				   struct vcs_group_info *infos, u32 max_infos);

/* Send any outstanding joins, leaves, progress reports and messages of the local listeners. */
void vcs_groups_send_pending_msgs_locked(struct vcs_cluster *cluster);

#endif /* _VCS_LISTENER_GROUP_PROTO_H */
