// SPDX-License-Identifier: GPL-2.0-only
/* Detects lost nodes (from ring changes) and corosync stalls (our messages stop coming back). */
#include "liveness.h"

/* Returns the empty set for the local node, and for a node that is not configured. */
static cman_set peer_bit(const struct cman_config *config, u32 nodeid)
{
	u32 index = cman_node_index(&config->nodes, nodeid);

	return index == CMAN_NO_INDEX || nodeid == config->nodeid ? 0 : cman_bit(index);
}

cman_set nodes_outside_ring(const struct cman_config *config, const u32 *ring, size_t nr)
{
	cman_set absent = 0;
	u32 i;

	cman_for_each(i, cman_configured_nodes(&config->nodes))
		absent |= peer_bit(config, config->nodes.node[i].nodeid);
	while (nr--)
		absent &= ~peer_bit(config, ring[nr]);
	return absent;
}

cman_set nodes_lost_from_cpg(const struct cman_config *config, const struct cpg_address *members,
			     size_t nr_members, const struct cpg_address *left, size_t nr_left)
{
	cman_set lost = 0;

	for (size_t i = 0; i < nr_left; i++)
		if (left[i].reason != CPG_REASON_PROCDOWN)
			lost |= peer_bit(config, left[i].nodeid);
	/* Another process on that node may still be in the group. */
	for (size_t i = 0; i < nr_members; i++)
		lost &= ~peer_bit(config, members[i].nodeid);
	return lost;
}

void loopback_init(struct loopback *lb, u32 limit)
{
	*lb = (struct loopback){ .limit = limit };
	loopback_set_barrier(lb);
}

void loopback_set_barrier(struct loopback *lb)
{
	lb->barrier = lb->sent + 1;
}

bool loopback_mark_received(struct loopback *lb)
{
	bool was_stalled = loopback_is_stalled(lb);

	lb->returned++;
	/* A message that was queued during a stall does not prove that corosync has recovered. */
	if (!loopback_is_past_barrier(lb))
		return false;
	lb->missed_ticks = 0;
	return was_stalled;
}

bool loopback_tick(struct loopback *lb)
{
	if (loopback_is_stalled(lb) || ++lb->missed_ticks < lb->limit)
		return false;
	loopback_set_barrier(lb);
	return true;
}

bool loopback_is_stalled(const struct loopback *lb)
{
	return lb->missed_ticks >= lb->limit;
}

bool loopback_is_past_barrier(const struct loopback *lb)
{
	return lb->returned >= lb->barrier;
}
