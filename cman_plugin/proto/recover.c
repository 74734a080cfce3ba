// SPDX-License-Identifier: GPL-2.0-only
/* See recover.h. Pure. */
#include "liveness.h"
#include "emit.h"
#include "admit.h"
#include "recover.h"

static bool is_superseded(struct cman_sm *sm, u32 index)
{
	return (cman_joiners_verified(sm) & cman_bit(index)) &&
	       cman_joiner_prev_fenced(sm, index);
}

/* Others may have let in a new incarnation of a node that was fenced. */
static void invalidate_fenced_all(struct cman_sm *sm)
{
	u32 i;

	cman_for_each(i, sm->all)
		sm->recover.fences[i].covers_all = false;
	sm->recover.fenced_all = 0;
}

/* There is another view, or a majority that needs no fence. */
static void forget_fences(struct cman_sm *sm)
{
	u32 i;

	cman_for_each(i, sm->all) {
		struct cman_prequorum_fence *fence =
			&sm->recover.fences[i];

		if (fence->cookie)
			fence->retry_ms = sm->now + 2 * cman_detection_ms(sm);
		fence->cookie = 0;
	}
	invalidate_fenced_all(sm);
	/* The next view removes the acceptors that have ended, and must say why. */
	sm->recover.fenced &= sm->recover.ended;
	sm->recover.base = 0;
}

static bool fences_depend_on_base(const struct cman_sm *sm)
{
	u32 i;

	cman_for_each(i, sm->all)
		if (sm->recover.fences[i].cookie &&
		    sm->recover.fences[i].covers_all)
			return true;
	return sm->recover.fenced_all;
}

/*
 * A fence says nothing of the node's next incarnation, which others may let in. The
 * base is a set of nodes with enough votes that answer only this node. While it stays,
 * nobody else can let a node in. Without a base, @fenced_all is void, and these fences
 * are asked for anew. @ended and @fenced stay: they are about incarnations known here. With
 * two nodes there is nobody who could let in the other one: no base is needed.
 */
static void update_base(struct cman_sm *sm, cman_set silent)
{
	struct cman_recover *recover = &sm->recover;
	cman_set present = (sm->members & ~silent) | cman_joiners_bound(sm);

	if (sm->config.two_node) {
		recover->base = sm->all;
		return;
	}
	recover->base &= present;
	if (!cman_has_needed_votes(sm, recover->base))
		invalidate_fenced_all(sm);
	/* As long as nothing rests on it, it may grow. */
	if (!fences_depend_on_base(sm))
		recover->base = present;
	if (!cman_has_needed_votes(sm, recover->base))
		recover->base = 0;
}

/*
 * An acceptor may have let other nodes in before it ended. So with
 * each one more, all nodes that did not answer must show anew that they have no
 * history, or be fenced anew. Returns the nodes to challenge: all, or none.
 */
static cman_set update_ended_acceptors(struct cman_sm *sm, cman_set silent)
{
	struct cman_recover *recover = &sm->recover;
	cman_set newly_ended = 0;
	u32 i;

	cman_for_each(i, silent & ~recover->ended) {
		if ((recover->fenced | sm->consensus.ended) & cman_bit(i)) {
			newly_ended |= cman_bit(i);
		} else if (is_superseded(sm, i)) {
			cman_log(sm, CMAN_LOG_SUPERSEDED, i, 0, 0);
			newly_ended |= cman_bit(i);
		}
	}
	if (!newly_ended)
		return 0;
	recover->ended |= newly_ended;
	recover->ended_ms = sm->now;
	/* A proposal names them. Those who have accepted one must do so again. */
	if (sm->paxos.leader.proposing)
		cman_paxos_step_down(&sm->paxos);
	invalidate_fenced_all(sm);
	return sm->all;
}

/*
 * With two nodes both may fence. The lower one goes first, the other waits so long. It waits at
 * each attempt: the power switches may work again for both nodes at the same moment.
 */
static u32 fence_race_delay_ms(const struct cman_sm *sm)
{
	if (!sm->config.two_node || cman_lowest_nodeid(&sm->config.nodes, sm->all) == sm->self)
		return 0;
	return sm->config.nodes.fence_delay_ms ?: sm->config.fence_delay_ms;
}

static void request_prequorum_fence(struct cman_sm *sm, u32 index, u64 incarnation)
{
	struct cman_prequorum_fence *fence = &sm->recover.fences[index];
	struct cman_action *action;

	if (fence->incarnation != incarnation)
		memset(fence, 0, sizeof(*fence));
	fence->incarnation = incarnation;
	if (fence->cookie || sm->now < fence->retry_ms)
		return;
	action = cman_emit(sm, CMAN_ACT_FENCE);
	if (!action)
		return;
	fence->covers_all = !incarnation;
	fence->cookie = ++sm->cookie;
	action->fence.nodeid = cman_nodeid(sm, index);
	action->fence.incarnation = incarnation;
	action->fence.cookie = fence->cookie;
	action->fence.delay_ms = fence_race_delay_ms(sm);
	cman_log(sm, CMAN_LOG_PREQUORUM_FENCE, index, incarnation, 0);
}

/*
 * With more than two nodes no other part of the cluster can have the votes to fence, so
 * there is no hurry: nodes that restarted are given time to come back by themselves.
 */
static bool time_to_fence(const struct cman_sm *sm)
{
	return sm->config.two_node ||
	       sm->now - sm->recover.lost_since_ms >= 2 * cman_detection_ms(sm);
}

static void fence_members(struct cman_sm *sm, cman_set set)
{
	u32 i;

	cman_for_each(i, set)
		request_prequorum_fence(sm, i, cman_member_entry(sm, i)->incarnation);
}

static void fence_all_incarnations(struct cman_sm *sm, cman_set set)
{
	u32 i;

	cman_for_each(i, set)
		request_prequorum_fence(sm, i, 0);
}

/*
 * Joiners whose votes are needed, and that may not join for what an earlier
 * incarnation of theirs has left.
 */
static cman_set needed_blocked_joiners(const struct cman_sm *sm, cman_set present)
{
	cman_set blocked = cman_joiners_blocked(sm) & sm->eligible;

	if (cman_has_needed_votes(sm, present & (sm->members | sm->eligible) & ~blocked))
		return 0;
	return blocked & ~sm->recover.fenced;
}

/*
 * Has nodes fenced in this order; each step waits for the one before:
 *
 *  1. acceptors that are gone;
 *  2. acceptors that are back, and cannot vouch for their earlier incarnation;
 *  3. joiners whose votes are needed, and that may not join without a fence;
 *  4. all nodes that are not here. Again, if the base is lost meanwhile.
 *
 * Steps 2 and 3 switch off nodes that run.
 */
static void request_needed_fences(struct cman_sm *sm, cman_set silent)
{
	cman_set answered = cman_joiners_verified(sm);
	cman_set present = (sm->members & ~silent) | answered;
	cman_set set = silent & ~sm->recover.ended;
	cman_set blocked;

	if (sm->link_unstable || !time_to_fence(sm) || !cman_has_needed_votes(sm, present))
		return;
	if (set) {
		fence_members(sm, set & ~answered ? set & ~answered : set);
		return;
	}
	blocked = needed_blocked_joiners(sm, present);
	if (blocked) {
		fence_all_incarnations(sm, blocked);
		return;
	}
	/* Where that matters, and they had time to answer. */
	if (silent && !sm->config.two_node &&
	    sm->now - sm->recover.ended_ms >= 2 * cman_detection_ms(sm))
		fence_all_incarnations(sm, sm->all & ~present & ~sm->recover.fenced_all);
}

cman_set cman_recover_tick(struct cman_sm *sm)
{
	struct cman_recover *recover = &sm->recover;
	cman_set silent = sm->members & (sm->detect.unreachable | cman_ended_acceptors(sm)),
		 rechallenge;

	if (cman_coordinator(sm) != sm->self ||
	    (sm->config.two_node && !silent) ||
	    cman_is_majority(sm, sm->members & ~silent)) {
		/* Fences were asked for only if the majority was lost. */
		if (recover->lost_since_ms && !sm->config.two_node)
			forget_fences(sm);
		recover->lost_since_ms = 0;
		return 0;
	}
	if (!recover->lost_since_ms) {
		/* After clean leaves @silent may be empty. */
		recover->lost_since_ms = sm->now;
		cman_log(sm, CMAN_LOG_QUORUM_LOST, sm->self,
			 cman_set_to_u64(silent), 0);
	}
	rechallenge = update_ended_acceptors(sm, silent);
	update_base(sm, silent);
	if (recover->base)
		request_needed_fences(sm, silent);
	return rechallenge;
}

cman_set cman_recover_fence_result(struct cman_sm *sm, u64 cookie, bool success)
{
	cman_set rechallenge = 0;
	u32 i;

	cman_for_each(i, sm->all) {
		struct cman_prequorum_fence *fence =
			&sm->recover.fences[i];

		if (!cookie || fence->cookie != cookie)
			continue;
		fence->cookie = 0;
		fence->retry_ms = sm->now +
				  (success ? 2 : 5) * cman_detection_ms(sm);
		if (!success)
			continue;
		/* If it comes back, it must answer a new challenge. */
		rechallenge |= cman_bit(i);
		sm->recover.fenced |= cman_bit(i);
		if (!fence->covers_all)
			continue;
		/* All other nodes must answer one, too: were they here all the time? */
		rechallenge = sm->all;
		sm->recover.fenced_all |= cman_bit(i);
	}
	return rechallenge;
}

void cman_recover_remove_from_base(struct cman_sm *sm, cman_set set)
{
	sm->recover.base &= ~set;
}

void cman_recover_mark_ended(struct cman_sm *sm, cman_set members)
{
	sm->recover.ended |= members;
	if (members && sm->paxos.leader.proposing)
		cman_paxos_step_down(&sm->paxos);
}

void cman_recover_after_pause(struct cman_sm *sm, u32 late_ms)
{
	struct cman_recover *recover = &sm->recover;

	recover->lost_since_ms = cman_postpone(sm, recover->lost_since_ms,
					       late_ms);
	recover->ended_ms = cman_postpone(sm, recover->ended_ms, late_ms);
}

/*
 * A member that is heard was not fenced: an administrator may have confirmed it
 * by mistake. The fence no longer counts, unless this node has acted on it
 * already.
 */
void cman_recover_member_alive(struct cman_sm *sm, u32 index)
{
	sm->recover.fenced &= ~cman_bit(index) | cman_ended_acceptors(sm);
	sm->recover.fenced_all &= sm->recover.fenced;
}

void cman_recover_view_changed(struct cman_sm *sm)
{
	sm->recover.ended = 0;
	sm->recover.ended_ms = 0;
	forget_fences(sm);
	sm->recover.lost_since_ms = 0;
}
