/* SPDX-License-Identifier: GPL-2.0-only */
/* Choice of the nodes to evict when only some nodes can reach each other. Does no I/O. */
#ifndef DLMD_PARTITION_H
#define DLMD_PARTITION_H

#include <linux/vcs.h>
#include <stddef.h>
#include <stdint.h>

#define BIT(n)		(1ull << (n))
#define GROUP_NODES_MAX	VCS_GROUP_MEMBERS_MAX
static_assert(GROUP_NODES_MAX == 64, "a set of members must fit in a uint64_t");

/*
 * Return the nodes to evict, as a bitmap of node indexes. @broken[i] holds the peers that node i
 * cannot reach; a link is broken if either end reports it. @expired[i] is the subset of @broken[i]
 * that requires an eviction now. Only nodes in @candidates are evicted, starting with the node that
 * has the most broken links. In a tie, a node in @suspects is evicted first, then the node with the
 * highest index.
 */
uint64_t partition_choose_victims(const uint64_t *broken, const uint64_t *expired, size_t nr,
				  uint64_t candidates, uint64_t suspects);

#endif
