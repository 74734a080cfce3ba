/* SPDX-License-Identifier: GPL-2.0-only */
/* Pre-quorum fencing: fences that the provider needs before it can install the next view. */
#ifndef _VCS_FENCE_PREQUORUM_H
#define _VCS_FENCE_PREQUORUM_H

#include "priv.h"

#define vcs_prequorum_for_each(pq, fencing)				\
	for ((pq) = (fencing)->prequorum;				\
	     (pq) < (fencing)->prequorum + VCS_PREQUORUM_MAX;		\
	     (pq)++)

void vcs_prequorum_init(struct vcs_fencing *fencing);
/* Cancel the pre-quorum fences that a change of cluster state has made obsolete. */
void vcs_prequorum_cancel_obsolete_locked(struct vcs_fencing *fencing);
/* True if a pre-quorum fence job is running against @nodeid. */
bool vcs_prequorum_is_running(struct vcs_fencing *fencing, u32 nodeid);
/* Return the pre-quorum fence that storage-fenced @nodeid without powering it off, or NULL. */
const struct vcs_prequorum *vcs_prequorum_find_storage_fence(struct vcs_fencing *fencing,
							     u32 nodeid);
/*
 * Manually confirm the pending pre-quorum fences of @nodeid; if @incarnation is not NULL, confirm
 * only the fence of that incarnation. Returns the number of fences confirmed. Sets *@pending if
 * @nodeid has any pending fence.
 */
u32 vcs_prequorum_manual_confirm_locked(struct vcs_fencing *fencing, u32 nodeid,
					const u64 *incarnation, bool *pending);
/*
 * Record that a node is alive, and discard any manual confirmation that the node is powered off.
 * Such a confirmation was either wrong or meant for an earlier incarnation. @incarnation is 0 for a
 * joining node.
 */
void vcs_prequorum_mark_node_alive_locked(struct vcs_cluster *cluster, u32 nodeid,
					  u64 incarnation);
/*
 * Cancel all pre-quorum fences of @nodeid, and forget their results. Call when a FENCE_ALIVE
 * message from that node is delivered. After that delivery, the node may register its reservation
 * key again or renew its lease. Either action undoes an earlier fence (reserve.rst, R5).
 */
void vcs_prequorum_invalidate_locked(struct vcs_fencing *fencing, u32 nodeid);

/* Return the pending pre-quorum fence of @nodeid and @incarnation, or NULL. */
struct vcs_prequorum *
vcs_prequorum_find_pending_locked(struct vcs_fencing *fencing, u32 nodeid, u64 incarnation);
void vcs_prequorum_get_info_locked(struct vcs_prequorum *pq, struct vcs_fence_info *info);

#endif /* _VCS_FENCE_PREQUORUM_H */
