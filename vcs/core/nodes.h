/* SPDX-License-Identifier: GPL-2.0-only */
/* The configured nodes and their links, as the provider reports them. */
#ifndef _VCS_NODES_H
#define _VCS_NODES_H

#include <linux/vcs.h>

struct vcs_cluster;

/* Protected by cluster.lock. */
struct vcs_nodes {
	struct vcs_node *list;
	u32 nr;
	u32 capacity;
	u64 seq;	/* advances with each view, completed fence and change of @list */
};

/* Describe the configured node or member with the lowest ID above @after. Returns 0 or -ENOENT. */
int vcs_nodes_get_next_locked(struct vcs_cluster *cluster, u32 after, struct vcs_node *node);

#endif /* _VCS_NODES_H */
