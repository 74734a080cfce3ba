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
/* After a state change, cancel the fences that have become obsolete. */
void vcs_prequorum_recheck_locked(struct vcs_fencing *fencing);
/* True if a pre-quorum fence job is running against @nodeid. */
bool vcs_prequorum_is_running(struct vcs_fencing *fencing, u32 nodeid);
/* Return the successful pre-quorum fence of @nodeid if it was only a storage fence, or NULL. */
const struct vcs_prequorum *vcs_prequorum_find_storage_fenced(struct vcs_fencing *fencing,
							      u32 nodeid);
/*
 * Manually confirm the pending fence of @incarnation or, if that is NULL, all pending fences of
 * @nodeid. Returns the number confirmed. Sets *@pending if any fence of @nodeid is pending.
 */
u32 vcs_prequorum_confirm_locked(struct vcs_fencing *fencing, u32 nodeid,
				 const u64 *incarnation, bool *pending);
/*
 * Discard any manual confirmation for a node that turns out to be alive; it was either wrong or
 * meant for an earlier incarnation. @incarnation is 0 for a joining node.
 */
void vcs_prequorum_mark_alive_locked(struct vcs_cluster *cluster, u32 nodeid,
				     u64 incarnation);

/* Return the pending fence of exactly this incarnation, or NULL. */
struct vcs_prequorum *
vcs_prequorum_find_locked(struct vcs_fencing *fencing, u32 nodeid,
			  u64 incarnation);
void vcs_prequorum_info_locked(struct vcs_prequorum *pq, struct vcs_fence_info *info);

#endif /* _VCS_FENCE_PREQUORUM_H */
