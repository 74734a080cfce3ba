/* SPDX-License-Identifier: GPL-2.0-only */
/* The nodes of a cluster, for validating the reservation keys on the cluster's disks. */
#ifndef PATHD_NODES_H
#define PATHD_NODES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Maximum number of view members and nodelist entries combined. */
#define NODES_MAX	2048

/*
 * All members, and all entries of the nodelist, so a node may appear twice. Removed nodes are
 * included because their keys may remain on a disk: a node that leaves cannot unregister its key
 * from a path that has failed.
 */
struct node_set {
	bool has_nodelist;	/* false with corosync: the kernel then knows only the members */
	size_t nr;
	struct node {
		uint32_t nodeid;
		/* 0 if this entry is from the nodelist, not the view */
		uint64_t joined_generation;
	} nodes[NODES_MAX];
};

/* Fill @set with the members and nodelist of @cluster. Returns 0 or a negative errno. */
int query_node_set(struct node_set *set, const char *cluster);

#endif
