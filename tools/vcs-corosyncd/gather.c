// SPDX-License-Identifier: GPL-2.0-only
/*
 * Batching of agreed messages. The leader has its own messages immediately, while those of other
 * nodes take one token rotation. If it proposed its own alone, the rest would always need a second
 * decision. Nodes that had messages in the last decision usually have more for the next, so wait
 * for them, but no longer than that decision took: by then their replies have arrived.
 */
#include "../../cman_plugin/proto/members.h"
#include "node_int.h"

/* Upper bound, in case the last decision was delayed. */
#define GATHER_MAX_MS	20

void node_start_batch(struct node *node)
{
	u64 now = node->env.now_ms(node->env.arg);
	u64 took = now - node->sm.consensus.started_ms;
	u32 i;

	node->batch_senders = 0;
	for (i = 0; i < node->nr_msgs; i++)
		node->batch_senders |= cman_bit(cman_index(&node->sm.config.nodes,
							   node->msgs[i].from));
	node->batch_until_ms = now + 1 + min_t(u64, took, GATHER_MAX_MS);
}

int node_batch_wait_ms(const struct node *node)
{
	u64 now = node->env.now_ms(node->env.arg);
	cman_set here = 0;
	u32 i;

	if (node->sm.paxos.leader.phase != CMAN_LEADING ||
	    now >= node->batch_until_ms)
		return 0;
	cman_for_each(i, node->sm.all)
		if (node->sm.agreed.batches[i].len)
			here |= cman_bit(i);
	if (node->nr_given < node->nr_submits)
		here |= cman_bit(node->sm.self);
	return here && node->batch_senders & ~here ?
	       (int)(node->batch_until_ms - now) : 0;
}
