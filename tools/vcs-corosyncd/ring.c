// SPDX-License-Identifier: GPL-2.0-only
/* See ring.h. Pure. */
#include "ring.h"

static bool is_in(u32 nodeid, const u32 *list, size_t nr)
{
	size_t i;

	for (i = 0; i < nr; i++)
		if (list[i] == nodeid)
			return true;
	return false;
}

cman_set ring_outside(const struct cman_config *config, const u32 *ring, size_t nr)
{
	cman_set outside = 0;
	u32 i;

	cman_for_each(i, cman_configured_nodes(&config->nodes))
		if (config->nodes.node[i].nodeid != config->nodeid &&
		    !is_in(config->nodes.node[i].nodeid, ring, nr))
			outside |= cman_bit(i);
	return outside;
}

/* A node that has left by one daemon and is there with another is not lost. */
cman_set ring_lost(const struct cman_config *config, const u32 *here, size_t nr_here,
		   const struct ring_gone *gone, size_t nr_gone)
{
	cman_set lost = 0;
	size_t n;

	for (n = 0; n < nr_gone; n++) {
		u32 index = cman_index(&config->nodes, gone[n].nodeid);

		if (index != CMAN_NO_INDEX && gone[n].why != RING_DIED &&
		    gone[n].nodeid != config->nodeid &&
		    !is_in(gone[n].nodeid, here, nr_here))
			lost |= cman_bit(index);
	}
	return lost;
}
