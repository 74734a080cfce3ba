// SPDX-License-Identifier: GPL-2.0-only
/* Detects lost nodes (from ring changes) and corosync stalls (our messages stop coming back). */
#include "liveness.h"

static bool nodeid_is_in_list(u32 nodeid, const u32 *list, size_t nr)
{
	size_t i;

	for (i = 0; i < nr; i++)
		if (list[i] == nodeid)
			return true;
	return false;
}

cman_set nodes_outside_ring(const struct cman_config *config, const u32 *ring, size_t nr)
{
	cman_set absent = 0;
	u32 i;

	cman_for_each(i, cman_configured_nodes(&config->nodes))
		if (config->nodes.node[i].nodeid != config->nodeid &&
		    !nodeid_is_in_list(config->nodes.node[i].nodeid, ring, nr))
			absent |= cman_bit(i);
	return absent;
}

/* A node is not reported as lost while another process on that node is still in the CPG group. */
cman_set nodes_lost_from_cpg(const struct cman_config *config, const u32 *members,
			     size_t nr_members, const struct ring_departure *departed,
			     size_t nr_departed)
{
	cman_set lost = 0;
	size_t n;

	for (n = 0; n < nr_departed; n++) {
		u32 index = cman_node_index(&config->nodes, departed[n].nodeid);

		if (index != CMAN_NO_INDEX && departed[n].reason != RING_PROC_DOWN &&
		    departed[n].nodeid != config->nodeid &&
		    !nodeid_is_in_list(departed[n].nodeid, members, nr_members))
			lost |= cman_bit(index);
	}
	return lost;
}

void loopback_init(struct loopback *lb, u32 limit)
{
	memset(lb, 0, sizeof(*lb));
	lb->limit = limit;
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
