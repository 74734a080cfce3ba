/* SPDX-License-Identifier: GPL-2.0-only */
/* Fence requests and manual confirmations that originate on the local node. */
#ifndef _VCS_FENCE_REQUEST_H
#define _VCS_FENCE_REQUEST_H

#include "priv.h"

/*
 * Send the queued fence requests that have not taken effect in the fence list yet. Call only once
 * the state transfer to new members is complete.
 */
void vcs_fence_send_requests_locked(struct vcs_fencing *fencing);
/*
 * If the lease of @entry's target has expired, tell all members that the target is powered off.
 * Returns the remaining lease time in ms, or 0 if no lease is running.
 */
u64 vcs_fence_report_if_lease_expired_locked(struct vcs_fencing *fencing,
					     const struct vcs_fence_entry *entry);

/*
 * Request that another node be fenced. Returns 0, -ENOENT if the incarnation is neither a member
 * nor waiting to be fenced, -EINVAL for the local node, -EAGAIN if too many requests are queued,
 * -ENOTCONN or -ESHUTDOWN if this node is not a member yet or is leaving, or -EOPNOTSUPP if the
 * provider does not support agreed messages.
 */
int vcs_request_fence_locked(struct vcs_cluster *cluster, u32 nodeid, u64 incarnation,
			     const char *reason);
/* Implements vcs_ensure_fenced(). If @storage_ok is true, a storage fence is sufficient. */
int vcs_ensure_fenced_locked(struct vcs_cluster *cluster, u32 nodeid, u64 incarnation,
			     bool storage_ok, const char *reason);
/*
 * Like vcs_request_fence_locked(), but for the incarnation of @nodeid that is currently a member.
 * Returns -ESTALE if @incarnation is not NULL and differs from the member's incarnation.
 */
int vcs_request_member_fence_locked(struct vcs_cluster *cluster, u32 nodeid,
				    const u64 *incarnation, const char *reason);
/* True if the cluster would remain quorate after @nodeid is fenced. */
bool vcs_is_quorate_without_node_locked(struct vcs_cluster *cluster, u32 nodeid);
/*
 * Apply an administrator's confirmation that @nodeid can no longer do I/O. The confirmation
 * completes the node's pending fences or, if @incarnation is not NULL, only the fences up to that
 * incarnation. Later failures of the node need a new fence. If the local node is still joining,
 * tell the provider instead that @nodeid is powered off; that confirmation remains valid until the
 * cluster has formed.
 *
 * Returns 0, -ENOENT if no fence is pending for the node, -ESTALE if a fence is pending only for
 * another incarnation, -EAGAIN if too many requests are queued, or -ENOTCONN if the local node has
 * left. While joining, returns -EOPNOTSUPP if the provider has no confirm_off() op, or -EINVAL if
 * @nodeid is the local node.
 */
int vcs_fence_confirm_locked(struct vcs_cluster *cluster, u32 nodeid,
			     const u64 *incarnation);

#endif /* _VCS_FENCE_REQUEST_H */
