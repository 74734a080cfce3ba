// SPDX-License-Identifier: GPL-2.0-only
/*
 * Invariants of the node sets that allow a minority of the acceptors to decide (P7; see struct
 * cman_vote_count). Only tests link this file.
 */
#include "admit.h"
#include "invariants.h"
#include "liveness.h"

static const char *check_ended(const struct cman_sm *sm)
{
	const struct cman_recover *recover = &sm->recover;
	cman_set others = sm->members & ~cman_self(sm);

	if (recover->ended & ~others)
		return "a node has ended that is no other member";
	if (sm->consensus.ended & ~others)
		return "a proposal names a node that is no other member";
	if (sm->paxos.leader.proposing && (recover->ended & ~sm->consensus.ended))
		return "a proposal goes on, and does not name all that have ended";
	return NULL;
}

static const char *check_fenced(const struct cman_sm *sm)
{
	const struct cman_recover *recover = &sm->recover;
	u32 i;

	if (recover->fenced_all & ~recover->fenced)
		return "all incarnations of a node are fenced, and the known ones are not";
	if (!recover->lost_since_ms && !sm->config.two_node &&
	    (recover->fenced_all | (recover->fenced & ~recover->ended) |
	     recover->base))
		return "fences of a time without a majority are kept";
	cman_for_each(i, sm->all)
		if (recover->fences[i].covers_all && recover->fences[i].incarnation)
			return "the fence of one incarnation counts for all";
	return NULL;
}

static const char *check_present(const struct cman_sm *sm)
{
	cman_set set = cman_joiners_present(sm);
	u32 i;

	if (set & ~cman_joiners_bound(sm))
		return "present is a node that answered another one since";
	cman_for_each(i, set)
		if (!sm->admit.joiners[i].nonce)
			return "present is a node whose challenge is void";
	return NULL;
}

const char *cman_check_invariants(const struct cman_sm *sm)
{
	const char *violation;

	if (sm->role != CMAN_ROLE_MEMBER || sm->leave.lingering)
		return NULL;
	violation = check_ended(sm);
	if (!violation)
		violation = check_fenced(sm);
	return violation ? violation : check_present(sm);
}
