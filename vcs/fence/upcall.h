/* SPDX-License-Identifier: GPL-2.0-only */
/* The netlink side of the fence method "upcall". Call these functions with no lock held. */
#ifndef _VCS_FENCE_UPCALL_H
#define _VCS_FENCE_UPCALL_H

#include <linux/vcs_fence.h>

extern struct vcs_fence_method vcs_fence_upcall;

int vcs_fence_upcall_init(void);
void vcs_fence_upcall_exit(void);

/*
 * A fence request that a daemon has accepted. The daemon must send @cookie with its result.
 *
 * In the functions below, @owner is a nonzero ID for the daemon's socket. The netlink port ID is
 * not used, because a new socket can reuse a port ID before the release of the old socket is
 * reported.
 */
struct vcs_fence_ticket {
	u64 id;
	u64 cookie;
	u64 incarnation;
	u32 nodeid;
	u32 timeout_ms;
	u32 delay_ms;
	bool need_power_off;
	char reason[VCS_REASON_MAX + 1];
};

/*
 * Assign a fence request to daemon @owner. @timeout_ms is the time that the daemon's agents may
 * need, or 0 for the default. Returns -ENOENT if there is no such request, or -EBUSY if it has
 * already been accepted.
 */
int vcs_fence_upcall_accept(struct net *net, const char *cluster, u64 id,
			    u32 owner, u32 timeout_ms,
			    struct vcs_fence_ticket *ticket);
/* Complete a fence request. Returns -ESTALE (already ended) or -EPERM (wrong owner or cookie). */
int vcs_fence_upcall_done(struct net *net, const char *cluster, u64 id,
			  u64 cookie, u32 owner, enum vcs_fence_result result,
			  const char *text);
/* Look up the target of an accepted request. Returns the same errors as vcs_fence_upcall_done(). */
int vcs_fence_upcall_get_target(struct net *net, const char *cluster, u64 id,
				u64 cookie, u32 owner, u32 *nodeid, u64 *incarnation);
/*
 * Look up the target of a cancelled request that daemon @owner had accepted, and delete the record
 * of the request. Returns false if there is no such record.
 */
bool vcs_fence_upcall_pop_cancelled(struct net *net, u64 id, u64 cookie, u32 owner,
				    u32 *nodeid, u64 *incarnation);
/* After daemon @owner has closed its socket, offer its accepted requests to the other daemons. */
void vcs_fence_upcall_requeue_accepted(struct net *net, u32 owner);
/* If no fence daemon is listening any more, fail all requests that have not been accepted. */
void vcs_fence_upcall_fail_unaccepted(struct net *net);
/* Find the first unaccepted request with an ID above @after. Returns false if there is none. */
bool vcs_fence_upcall_next_unaccepted(struct net *net, u64 after, char *cluster,
				      u64 *id, u32 *nodeid);

#endif /* _VCS_FENCE_UPCALL_H */
