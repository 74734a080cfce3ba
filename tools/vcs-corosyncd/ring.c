// SPDX-License-Identifier: GPL-2.0-only
/* Detection of lost nodes from ring changes, and of a stalled corosync from its loopback. */
#include "ring.h"

static bool list_contains(u32 nodeid, const u32 *list, size_t nr)
{
	size_t i;

	for (i = 0; i < nr; i++)
		if (list[i] == nodeid)
			return true;
	return false;
}

cman_set ring_absent_nodes(const struct cman_config *config, const u32 *ring, size_t nr)
{
	cman_set absent = 0;
	u32 i;

	cman_for_each(i, cman_configured_nodes(&config->nodes))
		if (config->nodes.node[i].nodeid != config->nodeid &&
		    !list_contains(config->nodes.node[i].nodeid, ring, nr))
			absent |= cman_bit(i);
	return absent;
}

/* A node is not lost if one daemon has left the group and another is still in it. */
cman_set ring_lost_nodes(const struct cman_config *config, const u32 *members, size_t nr_members,
			 const struct ring_departure *departed, size_t nr_departed)
{
	cman_set lost = 0;
	size_t n;

	for (n = 0; n < nr_departed; n++) {
		u32 index = cman_index(&config->nodes, departed[n].nodeid);

		if (index != CMAN_NO_INDEX && departed[n].reason != RING_PROC_DOWN &&
		    departed[n].nodeid != config->nodeid &&
		    !list_contains(departed[n].nodeid, members, nr_members))
			lost |= cman_bit(index);
	}
	return lost;
}
