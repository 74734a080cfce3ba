/* SPDX-License-Identifier: GPL-2.0-only */
/* Choice of the nodes to evict when only some nodes can reach each other. Does no I/O. */
#ifndef DLMD_PARTITION_H
#define DLMD_PARTITION_H

#include <linux/vcs.h>
#include <stddef.h>
#include <stdint.h>

#define BIT(n)		(1ull << (n))
#define GROUP_NODES_MAX	VCS_GROUP_MEMBERS_MAX
_Static_assert(GROUP_NODES_MAX == 64, "a set of members must fit in a uint64_t");

/*
 * Return the set of nodes to evict. A set has one bit for each node index. @broken holds, for each
 * node, the peers that it cannot reach; a report from one end is enough. @expired is the subset of
 * those links that must be resolved now. The @candidates with the most broken links are chosen.
 * Ties go to one of @suspects, then to the highest index. A link with no candidate at either end
 * stays broken.
 */
uint64_t partition_choose_victims(const uint64_t *broken, const uint64_t *expired, size_t nr,
				  uint64_t candidates, uint64_t suspects);

#endif
