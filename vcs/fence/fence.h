/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The interface of fencing to the rest of the core. The fence list (list.h) records which
 * incarnations must be fenced and which member fences each of them; actor.c runs the local fence
 * attempts.
 */
#ifndef _VCS_FENCE_H
#define _VCS_FENCE_H

#include "core/cluster.h"

struct vcs_fence_list;
struct vcs_fence_entry;

/* Call after vcs_state_sync_setup() and before the cluster is published. Returns 0 or -ENOMEM. */
int vcs_fence_setup(struct vcs_cluster *cluster);
/* Cancel all fence operations. Call before the provider's leave(), with no lock held. May sleep. */
void vcs_fence_shutdown(struct vcs_cluster *cluster);

/*
 * Apply a new view. A node that departed without a clean leave must be fenced if its bit is set in
 * @stateful, which is indexed like update->departed. The fences of the nodes in update->fenced are
 * marked complete. Call this before listeners see the view, because an incarnation that is not in
 * the fence list is assumed to need no fence. Does not allocate memory.
 */
void vcs_fence_apply_view_locked(struct vcs_cluster *cluster,
				 const struct vcs_view *new,
				 const struct vcs_view_update *update,
				 const unsigned long *stateful);

struct vcs_fence_list *vcs_cluster_fence_list_locked(struct vcs_cluster *cluster);
/* Make the fence of a storage-fenced node pending again, so that the node is also powered off. */
void vcs_fence_require_power_off_locked(struct vcs_cluster *cluster, struct vcs_fence_entry *entry);
/*
 * True if the fence list may be missing entries. If so, no listener starts until the cluster has
 * formed again.
 */
bool vcs_fence_list_is_incomplete_locked(struct vcs_cluster *cluster);
/*
 * True if a join of @nodeid must wait because a fence of that node is pending, or because the local
 * fence list is incomplete or has not been received yet.
 */
bool vcs_fence_blocks_join_locked(struct vcs_cluster *cluster, u32 nodeid);
/*
 * True if a fence agent may be running against @nodeid, or if a local pre-quorum fence has
 * storage-fenced @nodeid. The node must not join yet, even if its earlier incarnations are fenced,
 * because the agent could power off the new incarnation.
 */
bool vcs_node_is_being_fenced_locked(struct vcs_cluster *cluster, u32 nodeid);

struct vcs_fence_info {
	u64 incarnation;
	/* ID of the fence request that a local method is handling, or 0 if there is none. */
	u64 request;
	/* Time since the fence completed. For a pending fence, time since it became pending. */
	u64 since_ms;
	u32 left_ms;		/* time until the running local method times out, or 0 */
	u32 nodeid;
	/* Node ID of the fence actor, or 0 if no member can fence the target. */
	u32 actor;
	u32 attempts;		/* number of fence method calls made by this node */
	enum vcs_fence_state state;
	bool prequorum;		/* this is a pre-quorum fence, requested by the provider */
	char method[VCS_NAME_MAX + 1];
	char reason[VCS_REASON_MAX + 1];
};

/* Describe the fence list entry at @index. Returns -ENOENT past the end of the list. */
int vcs_fence_get_info_locked(struct vcs_cluster *cluster, u32 index,
			      struct vcs_fence_info *info);
/*
 * Like vcs_fence_get_info_locked(), but also enumerates the pending pre-quorum fences, after the
 * entries of the fence list.
 */
int vcs_fence_get_info_with_prequorum_locked(struct vcs_cluster *cluster, u32 index,
					     struct vcs_fence_info *info);

#endif /* _VCS_FENCE_H */
