/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Hooks through which the rest of the core calls admin/ (netlink, sysfs and debugfs). The hooks are
 * set before any network namespace is initialized, and stay valid until all namespaces have exited.
 */
#ifndef _VCS_ADMIN_OPS_H
#define _VCS_ADMIN_OPS_H

#include <linux/types.h>

struct net;
struct vcs_cluster;

struct vcs_admin_ops {
	/*
	 * cluster_init() is called right after allocation, and takes a cluster reference.
	 * cluster_add() makes the cluster visible to user space and enables events. cluster_del()
	 * flushes and disables events, and drops the reference. Every cluster_init() needs exactly
	 * one cluster_del(), even if cluster_add() was never called. Call cluster_add() and
	 * cluster_del() without cluster.lock.
	 */
	void (*cluster_init)(struct vcs_cluster *cluster);
	int (*cluster_add)(struct vcs_cluster *cluster);
	void (*cluster_del)(struct vcs_cluster *cluster);
	/*
	 * The first hook is called after the provider's join(), and the second before the
	 * provider's leave(). No lock is held.
	 */
	void (*provider_joined)(struct vcs_cluster *cluster);
	void (*provider_leaving)(struct vcs_cluster *cluster);
	/* Called when a provider is registered or unregistered. Any context. */
	void (*providers_changed)(void);
	/* Notify the fence daemons of a new or cancelled fence request. No lock is held. */
	void (*fence_ready)(struct net *net, const char *cluster, u64 request,
			    u32 nodeid);
	void (*fence_cancelled)(struct net *net, const char *cluster,
				u64 request, u32 nodeid);
	bool (*fence_has_daemon)(struct net *net);	/* callable in any context */
	/*
	 * Notifies the client with netlink port ID @port that a callback is pending. Returns 0,
	 * -ENOMEM, -EAGAIN if the client's socket is full, or -ECONNREFUSED if it is closed.
	 */
	int (*listener_ready)(struct net *net, u32 port, const char *cluster,
			      const char *listener);
};

void vcs_admin_ops_set(const struct vcs_admin_ops *ops);
const struct vcs_admin_ops *vcs_get_admin_ops(void);

/* Notifies the fence daemons of a new fence request. Process context, no lock held. */
void vcs_notify_fence_ready(struct net *net, const char *cluster, u64 request, u32 nodeid);
/* Notifies the fence daemons that a request was cancelled. Process context, no lock held. */
void vcs_notify_fence_cancelled(struct net *net, const char *cluster,
				u64 request, u32 nodeid);
/* Notifies a client of a pending callback; see vcs_admin_ops.listener_ready. Process context. */
int vcs_notify_listener_ready(struct net *net, u32 port, const char *cluster,
			      const char *listener);
/* Returns true if a fence daemon in @net is listening for fence requests. Any context. */
bool vcs_has_fence_daemon(struct net *net);

#endif /* _VCS_ADMIN_OPS_H */
