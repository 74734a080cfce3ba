// SPDX-License-Identifier: GPL-2.0-only
/* Quorum for Paxos decisions, and the quorate state that is reported to the core. */
#include "admit.h"
#include "emit.h"
#include "liveness.h"
#include "quorum.h"

/*
 * Return true if the acceptors that replied may decide a value. Acceptors with a majority of all
 * configured votes may always decide, because any two majorities intersect (safety.rst, P2).
 *
 * A minority may decide if no other node knows, or can learn, what the missing acceptors decided
 * (safety.rst, P7). recover.c establishes the three conditions that guarantee this:
 *
 *  - Every acceptor that did not reply has ended, that is, it was fenced or has restarted.
 *  - No node that the ended acceptors may have admitted is still a member. After those acceptors
 *    ended, every node that did not reply either proved that it is not a member, or had all its
 *    incarnations fenced. The same applies to later incarnations of the ended acceptors.
 *  - The nodes that are present hold a majority of the votes, so no other partition can decide.
 *    These nodes have been present since before the fences were requested, so no other partition
 *    can have readmitted a fenced node.
 *
 * A witness is excused from these fences (safety.rst, P11).
 *
 * With two_node there is no third node, and one vote is enough. For the proof, see
 * Documentation/internals/protocol.rst.
 */
bool cman_acceptors_may_decide(const struct cman_config *config,
			       const struct cman_vote_count *count)
{
	cman_set answered = count->answered & count->acceptors;
	cman_set silent = count->acceptors & ~answered;
	cman_set unanswered = count->all & ~answered;
	cman_set present = answered | count->present;

	if (cman_has_majority(&config->nodes, answered, config->tie_breaker))
		return true;
	if (silent & ~count->ended)
		return false;
	if (silent && !config->two_node) {
		if (unanswered & ~count->present & ~count->fenced_all & ~count->excused)
			return false;
		present &= count->base;
	}
	return cman_config_has_enough_votes(config, present);
}

/*
 * A witness outside our view may have been admitted in a history that this cluster has abandoned.
 * Nothing shows whether it was, so learn decisions only from the other members.
 */
bool cman_is_dismissed_witness(const struct cman_sm *sm, u32 index, u64 incarnation)
{
	if (sm->role != CMAN_ROLE_MEMBER || !(sm->excused & cman_bit(index)))
		return false;
	return (sm->consensus.ended & cman_bit(index)) ||
	       cman_member_incarnation(sm, cman_nodeid(sm, index)) != incarnation;
}

bool cman_paxos_quorum_reached(const struct cman_sm *sm, cman_set answered)
{
	struct cman_vote_count count = {
		.all = sm->all,
		.acceptors = sm->members,
		.answered = answered,
		.ended = sm->recover.ended,
		.present = cman_joiners_answered_last_challenge(sm),
		.fenced_all = sm->recover.fenced_all,
		.base = sm->recover.base,
		.excused = sm->excused,
	};

	return cman_acceptors_may_decide(&sm->config, &count);
}

/*
 * Once this node has accepted a proposal that lists some acceptors as fenced or restarted, it must
 * not learn any value that those acceptors decided, so ignore their messages. Those acceptors might
 * also have admitted nodes that are not in our view. Therefore ignore messages from non-members
 * too, unless the message carries the value that this node accepted.
 */
bool cman_must_ignore_paxos_msg(const struct cman_sm *sm, const struct cman_from *from,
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

static bool is_live_member(const struct cman_sm *sm, const struct cman_track *track)
{
	return cman_rx_is_recent(sm, track->last_rx_ms) &&
	       track->role == CMAN_ROLE_MEMBER &&
	       cman_uuid_equal(&track->uuid, &sm->state.uuid);
}

/*
 * Return this node, and each member that is not stalled or dying, and whose recent HELLO shows that
 * it is still in this cluster.
 */
static cman_set responsive_members(const struct cman_sm *sm)
{
	cman_set present = cman_self_bit(sm);
	u32 i;

	cman_for_each(i, sm->members & ~sm->detect.dying) {
		const struct cman_track *track = &sm->detect.peers[i].member;

		if (is_live_member(sm, track) && !track->stalled)
			present |= cman_bit(i);
	}
	return present;
}

static bool track_has_newer_view(const struct cman_sm *sm, u32 index,
				 const struct cman_track *track)
{
	return is_live_member(sm, track) && track->generation > sm->state.generation &&
	       !cman_is_dismissed_witness(sm, index, track->incarnation);
}

bool cman_peer_has_newer_view(const struct cman_sm *sm)
{
	u32 i;

	cman_for_each(i, sm->all) {
		const struct cman_peer *peer = &sm->detect.peers[i];

		if (track_has_newer_view(sm, i, &peer->member) ||
		    track_has_newer_view(sm, i, &peer->other))
			return true;
	}
	return false;
}

static enum cman_quorum_reason quorum_reason(const struct cman_sm *sm, cman_set present)
{
	if (cman_peer_has_newer_view(sm))
		return CMAN_Q_BEHIND;
	/* With two_node, a node may continue alone only after fencing its peer. */
	if (sm->config.two_node)
		return present == sm->members ? CMAN_Q_OK : CMAN_Q_WAIT_FENCE;
	return cman_is_majority(sm, present) ? CMAN_Q_OK : CMAN_Q_VOTES;
}

bool cman_is_quorate(const struct cman_sm *sm)
{
	return quorum_reason(sm, responsive_members(sm)) == CMAN_Q_OK;
}

static void report_quorum_change(struct cman_sm *sm, enum cman_quorum_reason reason,
				 cman_set present)
{
	struct cman_action *action;
	cman_set missing = sm->members & ~present;

	if (sm->quorate.reason == reason && sm->quorate.generation == sm->state.generation)
		return;
	action = cman_emit_action(sm, CMAN_ACT_QUORATE);
	if (!action)
		return;
	sm->quorate.is_quorate = reason == CMAN_Q_OK;
	sm->quorate.reason = reason;
	sm->quorate.generation = sm->state.generation;
	sm->quorate.seq++;
	action->quorate.quorate = sm->quorate.is_quorate;
	action->quorate.reason = reason;
	action->quorate.generation = sm->state.generation;
	action->quorate.have = cman_sum_votes(&sm->config.nodes, present);
	action->quorate.need = cman_votes_needed(sm);
	action->quorate.silent = missing;
	if (reason == CMAN_Q_WAIT_FENCE && missing)
		action->quorate.nodeid = cman_nodeid(sm, cman_set_first(missing));
}

void cman_update_quorum_state(struct cman_sm *sm)
{
	cman_set present = responsive_members(sm);

	sm->quorate.votes = cman_sum_votes(&sm->config.nodes, present);
	report_quorum_change(sm, quorum_reason(sm, present), present);
	if (sm->quorate.is_quorate)
		sm->quorate.last_ms = sm->now;
}

void cman_invalidate_join_permissions(struct cman_sm *sm)
{
	sm->quorate.seq++;
}

void cman_quorum_extend_timeouts(struct cman_sm *sm, u32 late_ms)
{
	sm->quorate.last_ms = cman_shift_timestamp(sm, sm->quorate.last_ms, late_ms);
}
