/* SPDX-License-Identifier: GPL-2.0-only */
/* The nodes of a cluster, for validating the reservation keys on the cluster's disks. */
#ifndef PATHD_NODES_H
#define PATHD_NODES_H

#include <stddef.h>
#include <stdint.h>

/* Maximum number of view members and nodelist entries combined. */
#define NODES_MAX	2048

/*
 * The members of a cluster, together with the entries of its nodelist. A node may thus appear
 * twice.
 *
 * Removed nodes are included because their keys may remain on a disk: a node that leaves cannot
 * unregister its key from a path that has failed.
 */
struct node_set {
	/* False if the kernel knows only the members and has no nodelist, as with corosync. */
	bool has_nodelist;
	size_t nr;
	struct node {
		uint32_t nodeid;
		uint64_t joined_generation;	/* 0 in an entry of the nodelist */
	} nodes[NODES_MAX];
};

/* Returns 0 or a negative errno. */
[[nodiscard]] int query_node_set(struct node_set *set, const char *cluster);

#endif
