/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The DLMs of some nodes have not reached each other for as long as callback_timeout= says.
 * That counts like a link without heartbeats: one end has to leave the cluster.
 */
#ifndef DLMD_EXPEL_H
#define DLMD_EXPEL_H

#include "watch.h"

/* False, and logged: the switch is not there. */
bool evict_init(const char *cluster);
/* After so long; UINT32_MAX: it cannot be asked. */
uint32_t evict_timeout_ms(void);
/*
 * To be called on each of these nodes, with the same sets: see partition_choose_victims(). One node has those
 * fenced that have to go, unless the others would lose the quorum. @local: the place of this node.
 * @lossy: the ends of all paths that lose packets.
 */
void evict_partitioned(const struct link *nodes, size_t nr, size_t local, const uint64_t *broken,
		       const uint64_t *expired, uint64_t suspects, uint64_t lossy);
/*
 * Likewise for the node at @index, whose journal replay has deadlocked. If it is the only one of
 * @nodes, this exits the daemon, which reboots the node.
 */
void evict_deadlocked(const struct link *nodes, size_t nr, size_t local, size_t index);
/* Find the cluster members that are not among @nodes. */
void evict_find_witnesses(const struct link *nodes, size_t nr, struct witnesses *witnesses);
/* The nodes whose heartbeats this node hears; 0: that is not known. */
uint64_t evict_get_members(const struct link *nodes, size_t nr);

#endif
