/* SPDX-License-Identifier: GPL-2.0-only */
/* Fences that the provider needs before it can decide; see removal.c. */
#ifndef _VCS_FENCE_REMOVAL_H
#define _VCS_FENCE_REMOVAL_H

#include "priv.h"

#define vcs_prequorum_for_each(pq, fencing)				\
	for ((pq) = (fencing)->prequorum;				\
	     (pq) < (fencing)->prequorum + VCS_PREQUORUM_MAX;		\
	     (pq)++)

void vcs_prequorum_init(struct vcs_fencing *fencing);
/* Something has changed: is each still wanted? */
void vcs_prequorum_recheck_locked(struct vcs_fencing *fencing);
/* Is a pass for this nodeid under way? */
bool vcs_prequorum_busy(struct vcs_fencing *fencing, u32 nodeid);
/* The member was only cut off from its storage, and the provider was told "success"; or NULL. */
const struct vcs_prequorum *vcs_prequorum_find_storage_fenced(struct vcs_fencing *fencing,
							      u32 nodeid);
/*
 * An administrator vouches for a node: for @incarnation, or with NULL for all that the
 * provider waits for. Returns for how many fences it counts; @pending: there is any.
 */
u32 vcs_prequorum_confirm_locked(struct vcs_fencing *fencing, u32 nodeid,
				 const u64 *incarnation, bool *pending);
/*
 * A member is heard again, or with incarnation 0 a node that wants to be one: what an
 * administrator said of it was about an earlier incarnation, or wrong.
 */
void vcs_prequorum_node_alive_locked(struct vcs_cluster *cluster, u32 nodeid,
				     u64 incarnation);

/* What the provider waits for, of exactly this incarnation; NULL: nothing. */
struct vcs_prequorum *
vcs_prequorum_find_locked(struct vcs_fencing *fencing, u32 nodeid,
			  u64 incarnation);
void vcs_prequorum_info_locked(struct vcs_prequorum *pq,
			       struct vcs_fence_info *info);

#endif /* _VCS_FENCE_REMOVAL_H */
