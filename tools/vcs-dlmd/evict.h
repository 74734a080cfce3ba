/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Eviction of nodes whose DLM connections have been broken for longer than callback_timeout=. One
 * of the two nodes on a broken link must leave the cluster, just as if heartbeats were lost.
 */
#ifndef DLMD_EVICT_H
#define DLMD_EVICT_H

#include "link_monitor.h"

/* Connect to the core. Returns false after logging an error. */
bool evict_init(const char *cluster);
/*
 * Return how long a fault may last before a node is evicted, or UINT32_MAX if that is unknown. This
 * is the cluster's callback timeout, unless the failure timeout is nearly as long or longer.
 */
uint32_t evict_timeout_ms(void);
/*
 * Evict nodes to resolve broken links, unless the survivors would lose quorum. All nodes call this
 * with the same bitmaps (see partition_choose_victims()), but only one node requests the fences.
 * @local is the index of the local node, and @lossy contains the nodes at both ends of every link
 * with packet loss.
 */
void evict_partitioned_nodes(const struct link *nodes, size_t nr, size_t local,
			     const uint64_t *broken, const uint64_t *expired, uint64_t suspects,
			     uint64_t lossy);
/*
 * Evict @nodes[@index], which is deadlocked. If @nr is 1, the daemon exits instead, which makes
 * this node reboot.
 */
void evict_deadlocked_node(const struct link *nodes, size_t nr, size_t local, size_t index);
/* Fill @ref_nodes with the addresses of the cluster members that are not in @nodes. */
void evict_find_reference_nodes(const struct link *nodes, size_t nr,
				struct reference_nodes *ref_nodes);
/* Return the subset of @nodes that are cluster members, or 0 if the query fails. */
uint64_t evict_find_cluster_members(const struct link *nodes, size_t nr);

#endif
