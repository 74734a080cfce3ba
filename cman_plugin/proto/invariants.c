// SPDX-License-Identifier: GPL-2.0-only
/*
 * Consistency checks for the node sets that determine whether a minority may decide a value (see
 * struct cman_vote_count and safety.rst, P7). Only tests link this file.
 */
#include "admit.h"
#include "invariants.h"
#include "liveness.h"

static const char *check_acceptor_invariants(const struct cman_sm *sm)
{
	const struct cman_recover *recover = &sm->recover;
	cman_set others = sm->members & ~cman_self_bit(sm);

	if (recover->ended & ~others)
		return "recover.ended contains this node or a non-member";
	if (sm->consensus.ended & ~others)
		return "consensus.ended contains this node or a non-member";
	if (sm->paxos.leader.proposing && (recover->ended & ~sm->consensus.ended))
		return "the current proposal does not list every acceptor in recover.ended";
	return NULL;
}

static const char *check_fence_invariants(const struct cman_sm *sm)
{
	const struct cman_recover *recover = &sm->recover;
	u32 i;

	if (recover->fenced_all & ~recover->fenced)
		return "fenced_all is not a subset of fenced";
	if (!recover->lost_since_ms && !sm->config.two_node &&
	    (recover->fenced_all | (recover->fenced & ~recover->ended) |
	     recover->base))
		return "pre-quorum fence state remains although the majority is present";
	cman_for_each(i, sm->all)
		if (recover->fences[i].covers_all && recover->fences[i].incarnation)
			return "a fence of a single incarnation has covers_all set";
	return NULL;
}

static const char *check_joiner_invariants(const struct cman_sm *sm)
{
	cman_set set = cman_joiners_answered_last_challenge(sm);
	u32 i;

	if (set & ~cman_joiners_last_answered_this_node(sm))
		return "a joiner counted as present has since responded to another coordinator";
	cman_for_each(i, set)
		if (!sm->admit.joiners[i].nonce)
			return "a joiner counted as present has no challenge nonce";
	return NULL;
}

const char *cman_check_invariants(const struct cman_sm *sm)
{
	const char *violation;

	if (sm->role != CMAN_ROLE_MEMBER || sm->leave.lingering)
		return NULL;
	violation = check_acceptor_invariants(sm);
	if (!violation)
		violation = check_fence_invariants(sm);
	return violation ? violation : check_joiner_invariants(sm);
}
