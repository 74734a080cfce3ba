// SPDX-License-Identifier: GPL-2.0-only
/*
 * Recovery from the loss of a majority (safety.rst, P7). The coordinator must establish that every
 * unreachable Paxos acceptor has ended, that is, can never vote again. An acceptor has ended if its
 * node has restarted and the previous incarnation can no longer do I/O. Otherwise, the coordinator
 * requests a pre-quorum fence, unless it can excuse the acceptor as a witness (P11). quorum.c
 * determines when the remaining acceptors may decide.
 */
#include "admit.h"
#include "emit.h"
#include "liveness.h"
#include "recover.h"

static bool member_is_replaced_by_restart(struct cman_sm *sm, u32 index)
{
	return (cman_joiners_answered_any_challenge(sm) & cman_bit(index)) &&
	       cman_prev_incarnation_is_fenced(sm, index);
}

/*
 * Invalidate the pending and completed fences that cover all incarnations of a node, because the
 * fenced nodes may have rebooted and joined another partition.
 */
static void invalidate_all_incarnation_fences(struct cman_sm *sm)
{
	u32 i;

	cman_for_each(i, sm->all)
		sm->recover.fences[i].covers_all = false;
	sm->recover.fenced_all = 0;
}

/* Discard the pre-quorum fence state after a view change, or when the majority has returned. */
static void reset_prequorum_fences(struct cman_sm *sm)
{
	u32 i;

	cman_for_each(i, sm->all) {
		struct cman_prequorum_fence *fence = &sm->recover.fences[i];

		if (fence->cookie)
			fence->retry_ms = sm->now + 2 * cman_failure_timeout_ms(sm);
		fence->cookie = 0;
	}
	invalidate_all_incarnation_fences(sm);
	/* Remember which unreachable members were fenced, because the next view must list them. */
	sm->recover.fenced &= sm->recover.ended;
	sm->recover.base = 0;
}

static bool has_all_incarnation_fence(const struct cman_sm *sm)
{
	u32 i;

	cman_for_each(i, sm->all)
		if (sm->recover.fences[i].cookie && sm->recover.fences[i].covers_all)
			return true;
	return sm->recover.fenced_all;
}

/*
 * Update recover.base, the nodes that this coordinator has seen without interruption during
 * pre-quorum fencing. While those nodes hold a majority, no other partition has the votes to admit
 * a fenced node that reboots. If recover.base loses the majority, clear recover.fenced_all, so that
 * the nodes in that set are fenced again. recover.ended and recover.fenced remain valid, because
 * they refer to specific incarnations. With two_node, no third node could admit the peer, so
 * recover.base is not needed.
 */
static void update_continuously_present_nodes(struct cman_sm *sm, cman_set silent)
{
	struct cman_recover *recover = &sm->recover;
	cman_set present = (sm->members & ~silent) | cman_joiners_last_answered_this_node(sm);

	if (sm->config.two_node) {
		recover->base = sm->all;
		return;
	}
	recover->base &= present;
	if (!cman_has_enough_votes(sm, recover->base))
		invalidate_all_incarnation_fences(sm);
	/*
	 * A fence of all incarnations of a node stays valid only while a majority of the votes is
	 * held by nodes that have been present since the fence request. So do not add nodes to
	 * recover.base once such a fence is pending or complete.
	 */
	if (!has_all_incarnation_fence(sm))
		recover->base = present;
	if (!cman_has_enough_votes(sm, recover->base))
		recover->base = 0;
}

/*
 * Return true if pre-quorum fencing may start. Normally, it starts two failure detection times
 * after the majority was lost, so that rebooting nodes can return without being fenced. With
 * two_node, it starts immediately, because the peer may be racing to fence this node.
 */
static bool may_start_prequorum_fencing(const struct cman_sm *sm)
{
	return sm->config.two_node ||
	       sm->now - sm->recover.lost_since_ms >= 2 * cman_failure_timeout_ms(sm);
}

/*
 * Return the @silent witnesses to excuse now. Excuse a witness when it would otherwise be fenced,
 * and only if its vote is not needed: a joiner with its node ID could be a clone, and the node
 * would then vote in two partitions.
 */
static cman_set witnesses_to_excuse(const struct cman_sm *sm, cman_set silent)
{
	cman_set present = (sm->members & ~silent) | cman_joiners_answered_any_challenge(sm);
	cman_set witnesses = sm->excused & silent;

	if (!may_start_prequorum_fencing(sm) || !cman_has_enough_votes(sm, present & ~witnesses))
		return 0;
	return witnesses;
}

/*
 * Add the @silent acceptors that were fenced, have restarted or are excused to recover.ended.
 *
 * Return the nodes that need a new join challenge: all nodes if an acceptor was added, otherwise
 * none. The added acceptor may have admitted other nodes to a view that this node has not seen.
 * Every non-member must therefore answer a new challenge, to prove that it is not in such a view,
 * or else be fenced again.
 */
static cman_set update_excluded_acceptors(struct cman_sm *sm, cman_set silent)
{
	struct cman_recover *recover = &sm->recover;
	cman_set newly_ended = 0;
	u32 i;

	cman_for_each(i, silent & ~recover->ended) {
		if ((recover->fenced | sm->consensus.ended) & cman_bit(i)) {
			newly_ended |= cman_bit(i);
		} else if (member_is_replaced_by_restart(sm, i)) {
			cman_log(sm, CMAN_LOG_SUPERSEDED, i, 0, 0);
			newly_ended |= cman_bit(i);
		}
	}
	newly_ended |= witnesses_to_excuse(sm, silent) & ~recover->ended;
	if (!newly_ended)
		return 0;
	recover->ended |= newly_ended;
	recover->ended_ms = sm->now;
	/*
	 * Restart any proposal in progress, because its list of fenced or restarted acceptors
	 * (recover.ended) is now out of date.
	 */
	if (sm->paxos.leader.proposing)
		cman_paxos_step_down(&sm->paxos);
	invalidate_all_incarnation_fences(sm);
	return sm->all;
}

/*
 * Return this node's fence delay. With two_node, the node with the higher ID waits so that its peer
 * wins the fence race. The delay also applies to retries: if the fence devices of both nodes
 * recover from a fault at the same time, the race starts again. A dying peer does not race.
 */
static u32 fence_race_delay_ms(const struct cman_sm *sm)
{
	if (!sm->config.two_node || sm->detect.dying ||
	    cman_index_of_lowest_nodeid(&sm->config.nodes, sm->all) == sm->self)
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
	action = cman_emit_action(sm, CMAN_ACT_FENCE);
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

static void request_member_fences(struct cman_sm *sm, cman_set set)
{
	u32 i;

	cman_for_each(i, set)
		request_prequorum_fence(sm, i, cman_member_entry(sm, i)->incarnation);
}

static void request_all_incarnation_fences(struct cman_sm *sm, cman_set set)
{
	u32 i;

	cman_for_each(i, set)
		request_prequorum_fence(sm, i, 0);
}

/*
 * Return the joiners whose votes are needed, but which cannot be admitted until their previous
 * incarnations have been fenced.
 */
static cman_set blocked_joiners_needed_for_quorum(const struct cman_sm *sm, cman_set present)
{
	cman_set blocked = cman_joiners_awaiting_fence(sm) & sm->eligible;

	if (cman_has_enough_votes(sm, present & (sm->members | sm->eligible) & ~blocked))
		return 0;
	return blocked & ~sm->recover.fenced;
}

/*
 * Request fences in the following order, each step after the previous one has completed:
 *
 *  1. acceptors that are absent;
 *  2. acceptors that have restarted, but whose old incarnation may still do I/O;
 *  3. blocked joiners whose votes are needed;
 *  4. all absent nodes. This step is repeated if recover.base loses its majority.
 *
 * Steps 2 and 3 fence nodes that are running.
 */
static void request_needed_fences(struct cman_sm *sm, cman_set silent)
{
	cman_set answered = cman_joiners_answered_any_challenge(sm);
	cman_set present = (sm->members & ~silent) | answered;
	cman_set set = silent & ~sm->recover.ended;
	cman_set blocked;

	if (sm->link_unstable || !may_start_prequorum_fencing(sm) ||
	    !cman_has_enough_votes(sm, present))
		return;
	if (set) {
		request_member_fences(sm, set & ~answered ? set & ~answered : set);
		return;
	}
	blocked = blocked_joiners_needed_for_quorum(sm, present);
	if (blocked) {
		request_all_incarnation_fences(sm, blocked);
		return;
	}
	/*
	 * After a delay, fence all absent nodes, because an unreachable member might have admitted
	 * any of them to the cluster.
	 */
	set = sm->all & ~present & ~sm->excused;
	if (silent && !sm->config.two_node &&
	    sm->now - sm->recover.ended_ms >= 2 * cman_failure_timeout_ms(sm))
		request_all_incarnation_fences(sm, set & ~sm->recover.fenced_all);
}

cman_set cman_recover_tick(struct cman_sm *sm)
{
	struct cman_recover *recover = &sm->recover;
	cman_set silent = sm->members & (sm->detect.unreachable | sm->detect.dying |
					 cman_fenced_or_restarted_members(sm));
	cman_set rechallenge;

	if (cman_coordinator(sm) != sm->self ||
	    (sm->config.two_node && !silent) ||
	    cman_is_majority(sm, sm->members & ~silent)) {
		/*
		 * This node is not the coordinator, or the majority has not been lost.
		 * Discard the state of any earlier recovery.
		 */
		if (recover->lost_since_ms && !sm->config.two_node)
			reset_prequorum_fences(sm);
		recover->lost_since_ms = 0;
		return 0;
	}
	if (!recover->lost_since_ms) {
		/* @silent may be empty if the majority was lost through clean leaves. */
		recover->lost_since_ms = sm->now;
		cman_log(sm, CMAN_LOG_QUORUM_LOST, sm->self, cman_set_to_u64(silent), 0);
	}
	rechallenge = update_excluded_acceptors(sm, silent);
	update_continuously_present_nodes(sm, silent);
	if (recover->base)
		request_needed_fences(sm, silent);
	return rechallenge;
}

cman_set cman_recover_handle_fence_result(struct cman_sm *sm, u64 cookie, bool success)
{
	cman_set rechallenge = 0;
	u32 i;

	cman_for_each(i, sm->all) {
		struct cman_prequorum_fence *fence = &sm->recover.fences[i];

		if (!cookie || fence->cookie != cookie)
			continue;
		fence->cookie = 0;
		fence->retry_ms = sm->now +
				  (success ? 2 : 5) * cman_failure_timeout_ms(sm);
		if (!success)
			continue;
		/* If the fenced node comes back, it must answer a new join challenge. */
		rechallenge |= cman_bit(i);
		sm->recover.fenced |= cman_bit(i);
		if (!fence->covers_all)
			continue;
		/*
		 * Send all joiners a new challenge. Each response shows whether the joiner answered
		 * another coordinator during the fence. That coordinator could have admitted the
		 * joiner.
		 */
		rechallenge = sm->all;
		sm->recover.fenced_all |= cman_bit(i);
	}
	return rechallenge;
}

void cman_recover_clear_continuously_present(struct cman_sm *sm, cman_set set)
{
	sm->recover.base &= ~set;
}

void cman_recover_exclude_acceptors(struct cman_sm *sm, cman_set members)
{
	sm->recover.ended |= members;
	if (members && sm->paxos.leader.proposing)
		cman_paxos_step_down(&sm->paxos);
}

void cman_recover_extend_timeouts(struct cman_sm *sm, u32 late_ms)
{
	struct cman_recover *recover = &sm->recover;

	recover->lost_since_ms = cman_shift_timestamp(sm, recover->lost_since_ms, late_ms);
	recover->ended_ms = cman_shift_timestamp(sm, recover->ended_ms, late_ms);
}

/*
 * A member that is still sending messages is no longer considered fenced. The administrator may
 * have confirmed the fence by mistake, or a storage-fenced node may be about to register its
 * reservation key again. However, keep the member in recover.fenced if it is already excluded from
 * voting (cman_fenced_or_restarted_members()).
 */
void cman_recover_clear_fenced_flag(struct cman_sm *sm, u32 index)
{
	sm->recover.fenced &= ~cman_bit(index) | cman_fenced_or_restarted_members(sm);
	sm->recover.fenced_all &= sm->recover.fenced;
}

void cman_recover_nodelist_changed(struct cman_sm *sm)
{
	reset_prequorum_fences(sm);
	if (sm->paxos.leader.proposing)
		cman_paxos_step_down(&sm->paxos);
}

void cman_recover_view_changed(struct cman_sm *sm)
{
	sm->recover.ended = 0;
	sm->recover.ended_ms = 0;
	reset_prequorum_fences(sm);
	sm->recover.lost_since_ms = 0;
}
