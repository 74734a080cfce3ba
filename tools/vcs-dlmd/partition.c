// SPDX-License-Identifier: GPL-2.0-only
/* Greedy choice of the nodes to evict so that all remaining nodes are connected. */
#include "partition.h"

/* Return the peers to which @node has a bad link in either direction. */
static uint64_t peers_with_bad_link(const uint64_t *links, size_t nr, size_t node)
{
	uint64_t peers = links[node];

	for (size_t i = 0; i < nr; i++)
		if (links[i] & BIT(node))
			peers |= BIT(i);
	return peers & ~BIT(node);
}

/*
 * Return the eviction score of @node. The node with the highest score is evicted first. Links to
 * @victims are ignored.
 *
 * The score is 0 unless one of @node's links has been broken long enough for an eviction
 * (@expired). Otherwise, it is the number of @node's broken links. If a link in @expired leads to a
 * peer outside @candidates, only @node can be evicted for that link, so add GROUP_NODES_MAX to
 * evict @node first.
 */
static int victim_score(const uint64_t *broken, const uint64_t *expired, size_t nr, size_t node,
			uint64_t candidates, uint64_t victims)
{
	uint64_t peers = peers_with_bad_link(expired, nr, node) & ~victims;

	if (!peers)
		return 0;
	return __builtin_popcountll(peers_with_bad_link(broken, nr, node) & ~victims) +
	       (peers & ~candidates ? GROUP_NODES_MAX : 0);
}

uint64_t partition_choose_victims(const uint64_t *broken, const uint64_t *expired, size_t nr,
				  uint64_t candidates, uint64_t suspects)
{
	int score, max_score;
	uint64_t victims = 0, victim;
	size_t i;

	do {
		max_score = 0;
		victim = 0;
		for (i = 0; i < nr; i++) {
			if (!(candidates & ~victims & BIT(i)))
				continue;
			score = 2 * victim_score(broken, expired, nr, i, candidates, victims);
			if (score && (suspects & BIT(i)))
				score++;
			if (score && score >= max_score) {
				max_score = score;
				victim = BIT(i);
			}
		}
		victims |= victim;
	} while (victim);
	return victims;
}
