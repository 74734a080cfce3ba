/* SPDX-License-Identifier: GPL-2.0-only */
/* What consumers and administrators of this node ask about fences; see ask.c. */
#ifndef _VCS_FENCE_ASK_H
#define _VCS_FENCE_ASK_H

#include "priv.h"

/* Sends what was asked and is not in the table; behind the SYNC_END. */
void vcs_fence_send_requests_locked(struct vcs_fencing *fencing);
/* Tells the members when the lease of a node is over. In how many ms that is; 0: not later. */
u64 vcs_fence_check_lease_locked(struct vcs_fencing *fencing, const struct vcs_fence_entry *entry);

/*
 * An administrator wants a member fenced: as vcs_fence_node(), for whichever incarnation
 * is a member, or with @incarnation for that alone, else -ESTALE.
 */
int vcs_fence_member_locked(struct vcs_cluster *cluster, u32 nodeid,
			    const u64 *incarnation, const char *reason);
/* Would the members keep their quorum if this one were fenced? */
bool vcs_fence_keeps_quorum_locked(struct vcs_cluster *cluster, u32 nodeid);
/*
 * An administrator vouches for a node: it can no longer do I/O. Settles what is pending of
 * it now, or with @incarnation that alone and what came before; not what fails later. While
 * this node joins, the statement is that the node is off until a cluster has formed.
 * -ENOENT nothing of it is pending; -ESTALE not @incarnation, but another one; -EAGAIN too
 * much is under way; -ENOTCONN this node is out of the cluster; while it joins -EOPNOTSUPP
 * the provider cannot form a cluster without a node, and -EINVAL @nodeid is this node.
 */
int vcs_fence_confirm_locked(struct vcs_cluster *cluster, u32 nodeid,
			     const u64 *incarnation);

#endif /* _VCS_FENCE_ASK_H */
