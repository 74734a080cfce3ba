/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * What admin/ does for the floors below. It registers once, before there is a
 * network namespace, and goes after the last.
 */
#ifndef _VCS_ADMIN_OPS_H
#define _VCS_ADMIN_OPS_H

#include <linux/types.h>

struct net;
struct vcs_cluster;

struct vcs_admin_ops {
	/*
	 * Init comes right after the cluster's memory and kref; the observer
	 * holds a reference from then on. Add shows the cluster and opens the
	 * way for facts. Del is due exactly once after init, added or not: it
	 * waits until what was stated is told; nothing is told after it, and it
	 * gives the reference back. Add and del without cluster.lock.
	 */
	void (*cluster_init)(struct vcs_cluster *cluster);
	int (*cluster_add)(struct vcs_cluster *cluster);
	void (*cluster_del)(struct vcs_cluster *cluster);
	/* Its provider has joined, or is about to leave; no lock held. */
	void (*provider_joined)(struct vcs_cluster *cluster);
	void (*provider_leaving)(struct vcs_cluster *cluster);
	/* One was registered, or is gone; any context. */
	void (*providers_changed)(void);
	/* For daemons that fence; no lock held. */
	void (*fence_ready)(struct net *net, const char *cluster, u64 request,
			    u32 nodeid);
	void (*fence_cancelled)(struct net *net, const char *cluster,
				u64 request, u32 nodeid);
	bool (*fence_has_daemon)(struct net *net);	/* any context */
	/* Something is due for the program behind @port. 0, -ENOMEM, or it is gone. */
	int (*listener_ready)(struct net *net, u32 port, const char *cluster,
			      const char *listener);
};

void vcs_admin_ops_set(const struct vcs_admin_ops *ops);
const struct vcs_admin_ops *vcs_admin_ops(void);

/* A request waits for a daemon; process context, no lock held. */
void vcs_event_fence_ready(struct net *net, const char *cluster, u64 request,
			   u32 nodeid);
/* It is no longer wanted; process context, no lock held. */
void vcs_event_fence_cancelled(struct net *net, const char *cluster,
			       u64 request, u32 nodeid);
/* See struct vcs_admin_ops; process context. */
int vcs_event_listener_ready(struct net *net, u32 port, const char *cluster,
			     const char *listener);
/* Would a daemon in @net hear of a request? Any context. */
bool vcs_event_fence_has_daemon(struct net *net);

#endif /* _VCS_ADMIN_OPS_H */
