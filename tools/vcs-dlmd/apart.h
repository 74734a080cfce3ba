/* SPDX-License-Identifier: GPL-2.0-only */
/* Some nodes do not reach each other: who has to go, so that all the others do? Pure. */
#ifndef DLMD_APART_H
#define DLMD_APART_H

#include <stddef.h>
#include <stdint.h>
#include <linux/vcs.h>

#define GROUP_NODES_MAX	VCS_GROUP_MEMBERS_MAX
_Static_assert(GROUP_NODES_MAX == 64, "a set of members is a uint64_t");

/*
 * Nodes are known by their place, and a set of them has a bit for each. @broken: for each node,
 * those that it does not reach; that one end says so is enough. @expired: of these, the ways that must
 * not stay broken. Of @candidates those go that have the most broken ways; among equals one of
 * @suspects, and otherwise the last. A way whose two ends may not go is left as it is.
 */
uint64_t partition_choose_victims(const uint64_t *broken, const uint64_t *expired, size_t nr,
				  uint64_t candidates, uint64_t suspects);

#endif
