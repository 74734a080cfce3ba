/* SPDX-License-Identifier: GPL-2.0-only */
/* The netlink side of the fence method "upcall". Call these functions with no lock held. */
#ifndef _VCS_FENCE_UPCALL_H
#define _VCS_FENCE_UPCALL_H

#include <linux/vcs_fence.h>

extern struct vcs_fence_method vcs_fence_upcall;

int vcs_fence_upcall_init(void);
void vcs_fence_upcall_exit(void);

/*
 * The details of a claimed request. The daemon must present @cookie with its result.
 *
 * In the functions below, @owner is a nonzero ID for the daemon's socket. The netlink port ID is
 * not used, because a new socket can reuse it before the release of the old socket is reported.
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
 * Claim a request. @timeout_ms is the time that the daemon's agents may need, or 0 for the default.
 * Returns -ENOENT if there is no such request, or -EBUSY if it is already claimed.
 */
int vcs_fence_upcall_accept(struct net *net, const char *cluster, u64 id,
			    u32 owner, u32 timeout_ms,
			    struct vcs_fence_ticket *ticket);
/* Complete a request. Returns -ESTALE if it has ended, or -EPERM for a wrong owner or cookie. */
int vcs_fence_upcall_done(struct net *net, const char *cluster, u64 id,
			  u64 cookie, u32 owner, enum vcs_fence_result result,
			  const char *text);
/* Look up the target of a claimed request. Fails in the same way as vcs_fence_upcall_done(). */
int vcs_fence_upcall_get_target(struct net *net, const char *cluster, u64 id,
				u64 cookie, u32 owner, u32 *nodeid, u64 *incarnation);
/* Find and delete the record of a cancelled request of @owner. Returns false if there is none. */
bool vcs_fence_upcall_take_cancelled(struct net *net, u64 id, u64 cookie, u32 owner,
				     u32 *nodeid, u64 *incarnation);
/* Offer the requests claimed by the closed socket @owner to the other daemons. */
void vcs_fence_upcall_unclaim_all(struct net *net, u32 owner);
/* If no daemon is listening any more, end all unclaimed requests. */
void vcs_fence_upcall_fail_unclaimed(struct net *net);
/* Find the first unclaimed request with an ID above @after. Returns false if there is none. */
bool vcs_fence_upcall_next_unclaimed(struct net *net, u64 after, char *cluster,
				     u64 *id, u32 *nodeid);

#endif /* _VCS_FENCE_UPCALL_H */
