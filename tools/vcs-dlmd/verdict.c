// SPDX-License-Identifier: GPL-2.0-only
/* Which node causes a stall, and which nodes to evict. */
#include <stdio.h>
#include "../../include/vcs_quorum.h"
#include "partition.h"
#include "verdict.h"

/* For each node, the set of its peers. A cut counts for both ends if either reports it. */
struct cuts {
	uint64_t all[GROUP_NODES_MAX];
	uint64_t expired[GROUP_NODES_MAX];
	uint64_t blamed;
	uint64_t lossy;		/* both ends */
};

/* With @members, leave out the cuts between nodes that share no lockspace. */
static struct cuts collect_cuts(const struct survey *survey, const struct members *members)
{
	struct cuts cuts = {};

	for (size_t i = 0; i < survey->nr; i++) {
		const struct report *report = &survey->reports[i];

		cuts.blamed |= report->blames_itself ? BIT(i) : 0;
		for (const struct cut *cut = report->cuts; cut < report->cuts + report->nr_cuts;
		     cut++) {
			size_t j = 0;

			while (j < survey->nr && survey->reports[j].nodeid != cut->nodeid)
				j++;
			if (j == survey->nr || j == i ||
			    (members &&
			     !members_share_lockspace(members, report->nodeid, cut->nodeid)))
				continue;
			cuts.all[i] |= BIT(j);
			cuts.all[j] |= BIT(i);
			cuts.expired[i] |= cut->is_expired ? BIT(j) : 0;
			cuts.expired[j] |= cut->is_expired ? BIT(i) : 0;
			cuts.blamed |= cut->blames_peer ? BIT(j) : 0;
			cuts.lossy |= cut->is_lossy ? BIT(i) | BIT(j) : 0;
		}
	}
	return cuts;
}

void verdict_find_cause(const struct survey *survey, char cause[VERDICT_MAX])
{
	const struct cuts cuts = collect_cuts(survey, NULL);
	uint64_t culprits = partition_choose_victims(cuts.all, cuts.all, survey->nr, UINT64_MAX,
						     cuts.blamed);
	const struct report *worst = survey->reports;

	/* Without evidence against this node, name the other end. */
	if (culprits == BIT(survey->local) && !(cuts.blamed & culprits) &&
	    __builtin_popcountll(cuts.all[survey->local]) == 1)
		culprits = cuts.all[survey->local];
	for (size_t i = 0; i < survey->nr; i++)
		if (survey->reports[i].stall > worst->stall)
			worst = &survey->reports[i];

	if (culprits)
		snprintf(cause, VERDICT_MAX, "tcp:%u",
			 survey->reports[__builtin_ctzll(culprits)].nodeid);
	else if (!survey->nr || !worst->stall)
		*cause = '\0';
	else
		snprintf(cause, VERDICT_MAX, "%s:%u", stall_names[worst->stall], worst->nodeid);
}

static bool is_quorate_without(const struct survey *survey, const struct members *members,
			       uint64_t victims)
{
	bool has_tie_breaker = false;
	uint32_t votes = 0;

	for (const struct member *node = members->nodes; node < members->nodes + members->nr;
	     node++) {
		bool stays = !node->is_suspect;

		for (size_t i = 0; i < survey->nr; i++)
			stays &= !(victims & BIT(i)) || survey->reports[i].nodeid != node->nodeid;
		votes += stays ? node->votes : 0;
		has_tie_breaker |= stays && node->nodeid == members->tie_breaker;
	}
	return vcs_votes_are_quorum(votes, has_tie_breaker, members->quorum,
				    members->expected_votes);
}

/* Two nodes are known to be connected only if at least one of them has a complete report. */
static bool survivors_are_connected(const struct survey *survey, const struct members *members,
				    const struct cuts *cuts, uint64_t victims)
{
	const struct report *reports = survey->reports;

	for (size_t i = 0; i < survey->nr; i++) {
		if (victims & BIT(i))
			continue;
		if (cuts->all[i] & ~victims)
			return false;
		for (size_t j = 0; j < i; j++)
			if (!(victims & BIT(j)) && !reports[i].is_complete &&
			    !reports[j].is_complete &&
			    members_share_lockspace(members, reports[i].nodeid, reports[j].nodeid))
				return false;
	}
	return true;
}

uint64_t verdict_choose_victims(const struct survey *survey, const struct members *members)
{
	const struct cuts cuts = collect_cuts(survey, members);
	uint64_t victims = partition_choose_victims(cuts.all, cuts.expired, survey->nr, UINT64_MAX,
						    cuts.blamed);

	if (!members->is_settled)
		return 0;
	/*
	 * If quorum needs the victims, evict the other ends of their cuts. That is no use against
	 * packet loss, which would also stall each peer that returns.
	 */
	if (!is_quorate_without(survey, members, victims) && !(victims & cuts.lossy))
		victims = partition_choose_victims(cuts.all, cuts.expired, survey->nr, ~victims,
						   cuts.blamed);
	return is_quorate_without(survey, members, victims) &&
	       survivors_are_connected(survey, members, &cuts, victims) ? victims : 0;
}

bool verdict_falls_to_local_node(const struct survey *survey, uint64_t victims)
{
	for (size_t i = 0; i < survey->local; i++)
		if (!(victims & BIT(i)) && survey->reports[i].is_complete)
			return false;
	return victims && !(victims & BIT(survey->local));
}
