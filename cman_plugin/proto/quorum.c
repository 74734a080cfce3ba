// SPDX-License-Identifier: GPL-2.0-only
#include "quorum.h"
#include "admit.h"
#include "emit.h"
#include "liveness.h"

/*
 * P2: acceptors with a majority of all configured votes decide. Two such sets share
 * an acceptor.
 *
 * P7: fewer may decide if nobody else can know, or learn, what the others decided.
 *
 *  - Each acceptor that did not answer has ended.
 *  - What these decided is then known only to nodes that they let in. So after that,
 *    each node that did not answer has shown that it has no history, or every
 *    incarnation of it is fenced. That includes later incarnations of acceptors.
 *  - The nodes that are here have a majority of the votes, so that the rest of the
 *    cluster cannot do the same. And they are here since before the first of those
 *    fences was asked for: else others may have let in a node after its fence.
 *
 * With two_node the other node is all there is, and one vote is enough. See
 * Documentation/protocol.rst for why this is safe. Pure.
 */

bool cman_may_decide(const struct cman_config *config,
		     const struct cman_vote_count *count)
{
	cman_set answered = count->answered & count->acceptors;
	cman_set silent = count->acceptors & ~answered;
	cman_set unanswered = count->all & ~answered;
	cman_set present = answered | count->present;

	if (cman_has_votes(&config->nodes, answered, count->quorum))
		return true;
	if (silent & ~count->ended)
		return false;
	if (silent && !config->two_node) {
		if (unanswered & ~count->present & ~count->fenced_all)
			return false;
		present &= count->base;
	}
	return cman_has_votes(&config->nodes, present, count->need);
}

bool cman_quorum_reached(const struct cman_sm *sm, cman_set answered)
{
	struct cman_vote_count count = {
		.all = sm->all,
		.acceptors = sm->members,
		.answered = answered,
		.ended = sm->recover.ended,
		.present = cman_joiners_present(sm),
		.fenced_all = sm->recover.fenced_all,
		.base = sm->recover.base,
		.quorum = sm->quorum,
		.need = sm->need,
	};

	return cman_may_decide(&sm->config, &count);
}

/*
 * A node that accepted a value which is decided without some acceptors must not
 * learn any more what these decided, from them or from nodes that they let in.
 * What it accepted itself may come from anybody.
 */
bool cman_quorum_rejects_msg(const struct cman_sm *sm, const struct cman_from *from,
			     const struct cman_msg *msg)
{
	const struct cman_acceptor *acceptor = &sm->paxos.acceptor;

	if (!sm->consensus.ended)
		return false;
	if (from->member)
		return sm->consensus.ended & cman_bit(from->index);
	return !acceptor->ballot || acceptor->len != msg->value_len ||
	       memcmp(acceptor->value, msg->value, msg->value_len);
}

static bool is_live_member(const struct cman_sm *sm,
			   const struct cman_track *track)
{
	return cman_is_recent(sm, track->last_rx_ms) &&
	       track->role == CMAN_ROLE_MEMBER &&
	       cman_uuid_equal(&track->uuid, &sm->state.uuid);
}

/* Members that were heard lately, and know that they are members. */
static cman_set present_members(const struct cman_sm *sm)
{
	cman_set present = cman_self(sm);
	u32 i;

	cman_for_each(i, sm->members) {
		const struct cman_track *track = &sm->detect.peers[i].member;

		if (is_live_member(sm, track) && !track->stalled)
			present |= cman_bit(i);
	}
	return present;
}

bool cman_is_behind(const struct cman_sm *sm)
{
	u32 i;

	cman_for_each(i, sm->all) {
		const struct cman_peer *peer = &sm->detect.peers[i];

		if ((is_live_member(sm, &peer->member) &&
		     peer->member.generation > sm->state.generation) ||
		    (is_live_member(sm, &peer->other) &&
		     peer->other.generation > sm->state.generation))
			return true;
	}
	return false;
}

static enum cman_quorum_reason quorum_reason(const struct cman_sm *sm, cman_set present)
{
	if (cman_is_behind(sm))
		return CMAN_Q_BEHIND;
	/* Of two, each goes on without the other only after a fence. */
	if (sm->config.two_node)
		return present == sm->members ? CMAN_Q_OK : CMAN_Q_WAIT_FENCE;
	return cman_is_majority(sm, present) ? CMAN_Q_OK : CMAN_Q_VOTES;
}

bool cman_is_quorate(const struct cman_sm *sm)
{
	return quorum_reason(sm, present_members(sm)) == CMAN_Q_OK;
}

static void quorate_report(struct cman_sm *sm, enum cman_quorum_reason reason, cman_set present)
{
	struct cman_action *action;
	cman_set missing = sm->members & ~present;

	if (sm->quorate.reason == reason &&
	    sm->quorate.generation == sm->state.generation)
		return;
	action = cman_emit(sm, CMAN_ACT_QUORATE);
	if (!action)
		return;
	sm->quorate.is_quorate = reason == CMAN_Q_OK;
	sm->quorate.reason = reason;
	sm->quorate.generation = sm->state.generation;
	sm->quorate.seq++;
	action->quorate.quorate = sm->quorate.is_quorate;
	action->quorate.reason = reason;
	action->quorate.generation = sm->state.generation;
	action->quorate.have = cman_votes(&sm->config.nodes, present);
	action->quorate.need = sm->need;
	action->quorate.silent = missing;
	if (reason == CMAN_Q_WAIT_FENCE && missing)
		action->quorate.nodeid = cman_nodeid(sm, cman_set_first(missing));
}

void cman_quorate_update(struct cman_sm *sm)
{
	cman_set present = present_members(sm);

	sm->quorate.votes = cman_votes(&sm->config.nodes, present);
	quorate_report(sm, quorum_reason(sm, present), present);
	if (sm->quorate.is_quorate)
		sm->quorate.last_ms = sm->now;
}

void cman_quorate_invalidate(struct cman_sm *sm)
{
	sm->quorate.seq++;
}

void cman_quorate_after_pause(struct cman_sm *sm, u32 late_ms)
{
	sm->quorate.last_ms = cman_postpone(sm, sm->quorate.last_ms, late_ms);
}
