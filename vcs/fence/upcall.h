/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The fence method "upcall": a daemon in user space takes a request and answers it.
 * What netlink calls; no lock held.
 */
#ifndef _VCS_FENCE_UPCALL_H
#define _VCS_FENCE_UPCALL_H

#include <linux/vcs_provider.h>

extern struct vcs_fence_method vcs_fence_upcall;

int vcs_fence_upcall_init(void);	/* once, when vcs.ko is loaded; 0 or -ENOMEM */
void vcs_fence_upcall_exit(void);

/*
 * @cookie is the acceptor's proof, @owner stands for the socket that must answer: never
 * 0, and no port id, which a successor may have by the time that the release of the
 * socket is announced.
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
 * A daemon takes a request, and says how long its agents may take (0: it did not say).
 * -ENOENT there is no such request; -EBUSY a socket has it.
 */
int vcs_fence_upcall_accept(struct net *net, const char *cluster, u64 id,
			    u32 owner, u32 timeout_ms,
			    struct vcs_fence_ticket *ticket);
/* The daemon answers. -ESTALE it is over; -EPERM not the acceptor, or not its cookie. */
int vcs_fence_upcall_done(struct net *net, const char *cluster, u64 id,
			  u64 cookie, u32 owner, enum vcs_fence_result result,
			  const char *text);
/* The same, of a try that does not answer it; tells whom it is about. */
int vcs_fence_upcall_get_target(struct net *net, const char *cluster, u64 id,
				u64 cookie, u32 owner, u32 *nodeid, u64 *incarnation);
/* Was this answer to a cancelled request that @owner had accepted? True once. */
bool vcs_fence_upcall_take_cancelled(struct net *net, u64 id, u64 cookie, u32 owner,
				     u32 *nodeid, u64 *incarnation);
/* The socket is gone: what it accepted is open to others again. */
void vcs_fence_upcall_release(struct net *net, u32 owner);
/* A socket is gone, perhaps the last that listened: what waits for ACCEPT is over. */
void vcs_fence_upcall_fail_unclaimed(struct net *net);
/* The first request that waits for ACCEPT with an id above @after; false: none. */
bool vcs_fence_upcall_next_unclaimed(struct net *net, u64 after, char *cluster,
				     u64 *id, u32 *nodeid);

#endif /* _VCS_FENCE_UPCALL_H */
