// SPDX-License-Identifier: GPL-2.0-only
/*
 * Checks of the Paxos messages that the nodes send, independent of each node's own accounting:
 *
 *  - A decision is announced only after enough acceptors have accepted it under one ballot.
 *  - No later ballot proposes a different value for that slot, or reports that it decided the slot.
 *  - A view is proposed only after each remaining member has learned all earlier decisions, and
 *    after the core has admitted the view's joiners since the last decision.
 *  - A joiner accepts its first view only if the view has the nonce of the latest challenge.
 *  - A member of an older release gets neither a wide batch nor a COMMIT.
 *
 * These checks catch a bug in the step where it occurs, even in runs where the bug never affects a
 * consumer.
 */
#include <stdlib.h>
#include "sim.h"

/* A proposal, and the nodes that have accepted it. */
struct sim_ballot {
	u64 view;		/* digest of the proposer's view */
	u64 slot;
	u64 ballot;
	u64 value;		/* digest of the value */
	u64 acceptors;		/* @acceptors and @accepted are sets of machines */
	u64 accepted;
	struct cman_nodelist nodelist;	/* gives the acceptors' votes */
	u64 ended;		/* acceptors that the ACCEPT lists as fenced or restarted */
	struct sim_ballot *next;
};

u64 sim_digest_bytes(const u8 *data, size_t len)
{
	u64 d = len;

	for (; len >= 8; data += 8, len -= 8)
		d = sim_hash64(d ^ get_unaligned_le64(data));
	while (len--)
		d = sim_hash64(d ^ *data++);
	return d;
}

static struct sim_ballot **ballot_bucket(struct sim *sim, u64 slot)
{
	return &sim->ballots[slot % SIM_BALLOTS];
}

/* Returns true if a majority of the votes, or every acceptor, has accepted @ballot. */
static bool ballot_is_chosen(const struct sim *sim, const struct sim_ballot *ballot)
{
	return sim_is_majority(sim, &ballot->nodelist, ballot->accepted) ||
	       !(ballot->acceptors & ~ballot->accepted);
}

/*
 * Returns true if enough acceptors have accepted @ballot: either a majority, or every acceptor that
 * has been neither fenced nor restarted (safety.rst, P7).
 */
static bool ballot_is_decided(const struct sim *sim, const struct sim_ballot *ballot)
{
	return ballot_is_chosen(sim, ballot) ||
	       !(ballot->acceptors & ~ballot->accepted & ~ballot->ended);
}

/* An ACCEPT can also announce the decision of an earlier slot. Check that the slot was decided. */
static void check_implied_decision(struct sim *sim, const struct sim_inc *inc,
				   const struct cman_msg *msg)
{
	const struct sim_ballot *ballot;

	if (!msg->decided)
		return;
	for (ballot = *ballot_bucket(sim, msg->decided); ballot; ballot = ballot->next)
		if (ballot->view == inc->view && ballot->slot == msg->decided &&
		    ballot->ballot == msg->ballot && ballot_is_decided(sim, ballot))
			return;
	model_fail("incarnation %u claims a decision that was not reached under its ballot",
		   inc->id);
}

static void check_later_ballot_keeps_value(struct sim *sim, const struct sim_ballot *first,
					   const struct sim_ballot *later)
{
	if (first->view != later->view || first->slot != later->slot ||
	    first->ballot >= later->ballot || later->ended ||
	    first->value == later->value || later->nodelist.version != first->nodelist.version ||
	    !ballot_is_chosen(sim, first))
		return;
	model_fail("slot %llu is already decided, but a conflicting value is proposed",
		   (unsigned long long)first->slot);
}

/*
 * Checks that the members that stay in the view have received the decisions of all slots before
 * @slot (safety.rst, P3).
 */
static void check_members_caught_up(struct sim *sim, const struct cman_state *next, u64 slot)
{
	u32 i;

	for (i = 0; i < next->nr_members; i++) {
		const struct cman_entry *entry = &next->members[i];
		const struct sim_inc *inc =
			sim_current_incarnation(sim, sim_node_index(sim, entry->nodeid));

		if (inc && inc->incarnation == entry->incarnation &&
		    entry->joined_generation < next->generation &&
		    inc->sm->paxos.slot + 1 < slot)
			model_fail("incarnation %u stays in the view, but missed a Paxos decision",
				   inc->id);
	}
}

/*
 * For each joiner, the admission query to the core must be more recent than the last view or
 * message that was delivered to the core (safety.rst, P6).
 */
static void check_joiners_admitted(struct sim *sim, const struct sim_inc *inc,
				   const struct cman_state *next)
{
	u32 i;

	for (i = 0; i < next->nr_members; i++) {
		const struct cman_entry *entry = &next->members[i];

		if (entry->joined_generation == next->generation &&
		    inc->query_reported[sim_node_index(sim, entry->nodeid)] != inc->nr_reported)
			model_fail("node %u joined with a stale admission by the core",
				   entry->nodeid);
	}
}

/*
 * A witness in @ended or outside the proposer's view may have a history that is being abandoned
 * (safety.rst, P11).
 */
static void mark_excused_witnesses(struct sim *sim, const struct sim_inc *proposer, u64 ended)
{
	u32 i;

	for (i = 0; ended && i < sim->n; i++) {
		struct sim_inc *inc = sim_current_incarnation(sim, i);

		if (inc && inc->witness && ((ended | ~proposer->acceptors) & BIT_ULL(i)))
			inc->excused = true;
	}
}

static void record_proposal(struct sim *sim, struct sim_inc *inc, const struct cman_msg *msg)
{
	u64 value = sim_digest_bytes(msg->value, msg->value_len);
	struct sim_ballot *ballot, *other;
	struct sim_ballot **slot = ballot_bucket(sim, msg->slot);
	static struct cman_state next;
	bool known = false;

	for (other = *slot; other; other = other->next) {
		if (other->view != inc->view || other->slot != msg->slot)
			continue;
		if (other->ballot == msg->ballot)
			return;		/* a retransmission */
		known |= other->value == value;
	}
	ballot = calloc(1, sizeof(*ballot));
	if (!ballot)
		abort();
	ballot->view = inc->view;
	ballot->slot = msg->slot;
	ballot->ballot = msg->ballot;
	ballot->value = value;
	ballot->acceptors = inc->acceptors;
	ballot->accepted = BIT_ULL(inc->node);
	ballot->nodelist = inc->nodelist;
	ballot->ended = sim_indexes_to_machines(sim, &inc->nodelist, msg->ended);
	mark_excused_witnesses(sim, inc, ballot->ended);
	for (other = *slot; other; other = other->next)
		check_later_ballot_keeps_value(sim, other, ballot);
	ballot->next = *slot;
	*slot = ballot;
	/* The remaining checks do not apply to a value recovered from another proposer. */
	if (known || msg->value[0] != CMAN_VALUE_VIEW ||
	    cman_view_decode(&next, msg->value, msg->value_len))
		return;
	check_members_caught_up(sim, &next, msg->slot);
	check_joiners_admitted(sim, inc, &next);
}

static void record_accepted(struct sim *sim, const struct sim_inc *inc, const struct cman_msg *msg)
{
	struct sim_ballot *ballot, *other;

	for (ballot = *ballot_bucket(sim, msg->slot); ballot; ballot = ballot->next)
		if (ballot->view == inc->view && ballot->slot == msg->slot &&
		    ballot->ballot == msg->ballot)
			break;
	if (!ballot || ballot->accepted & BIT_ULL(inc->node))
		return;
	ballot->accepted |= BIT_ULL(inc->node);
	for (other = *ballot_bucket(sim, msg->slot); other; other = other->next)
		check_later_ballot_keeps_value(sim, ballot, other);
}

/*
 * Check that enough acceptors have accepted the announced value. The first view of a cluster is
 * exempt, because bootstrap.c decides it.
 */
static void check_decide_msg(struct sim *sim, struct sim_inc *inc, const struct cman_msg *msg)
{
	u64 value = sim_digest_bytes(msg->value, msg->value_len);
	const struct sim_ballot *ballot;

	if (msg->slot <= inc->announced_slot || !msg->generation)
		return;
	inc->announced_slot = msg->slot;
	/* If this node is the only acceptor, it has sent no ACCEPT, so record the proposal now. */
	if (inc->acceptors == BIT_ULL(inc->node))
		record_proposal(sim, inc, msg);
	for (ballot = *ballot_bucket(sim, msg->slot); ballot; ballot = ballot->next)
		if (ballot->slot == msg->slot && ballot->value == value &&
		    ballot_is_decided(sim, ballot))
			return;
	model_fail("incarnation %u announces a decision with too few acceptors", inc->id);
}

static void check_first_view_nonce(const struct sim_inc *inc)
{
	const struct cman_state *state = &inc->sm->state;
	u32 i;

	for (i = 0; i < state->nr_members; i++)
		if (state->members[i].incarnation == inc->incarnation &&
		    state->members[i].nonce != inc->sm->join.bound)
			model_fail("incarnation %u accepted a view with an older challenge's nonce",
				   inc->id);
}

static void record_current_view(struct sim *sim, struct sim_inc *inc, const struct cman_view *view)
{
	u32 i;

	if (!inc->view && view->generation > 1)
		check_first_view_nonce(inc);
	inc->view = sim_digest_bytes(view->uuid.id, sizeof(view->uuid.id)) ^
		     view->generation;
	inc->acceptors = 0;
	for (i = 0; i < view->nr_members; i++) {
		u32 node = sim_node_index(sim, view->members[i].nodeid);
		const struct sim_inc *other;

		inc->view = sim_hash64(inc->view ^ view->members[i].incarnation);
		inc->acceptors |= BIT_ULL(node);
		inc->acceptor_incs[node] = view->members[i].incarnation;
		other = sim_current_incarnation(sim, node);
		model_cover("view of old and new releases", other &&
			    other->sm->config.wide_batches != inc->sm->config.wide_batches);
	}
}

static void check_recipients_know_wide_batches(struct sim *sim, const struct sim_inc *inc,
					       const struct cman_action *action)
{
	u32 i;

	cman_for_each(i, sim_indexes_to_machines(sim, &inc->sm->config.nodes, action->send.dst)) {
		const struct sim_inc *to = sim_current_incarnation(sim, i);

		if (to && to->incarnation == inc->acceptor_incs[i] && !to->sm->config.wide_batches)
			model_fail("incarnation %u sends the wide form to an older release",
				   inc->id);
	}
}

static void check_sent_msg(struct sim *sim, struct sim_inc *inc, const struct cman_action *action)
{
	struct cman_msg msg;

	if (action->send.wide || action->send.data[0] == CMAN_MSG_COMMIT)
		check_recipients_know_wide_batches(sim, inc, action);
	switch (action->send.data[0]) {
	case CMAN_MSG_COMMIT:
	case CMAN_MSG_ACCEPT:
	case CMAN_MSG_ACCEPTED:
	case CMAN_MSG_DECIDE:
		break;
	default:
		return;
	}
	if (cman_msg_decode(&msg, action->send.data, action->send.len))
		model_fail("incarnation %u sends a malformed message", inc->id);
	if (msg.type == CMAN_MSG_ACCEPTED) {
		record_accepted(sim, inc, &msg);
	} else if (msg.type == CMAN_MSG_DECIDE) {
		check_decide_msg(sim, inc, &msg);
	} else {
		if (msg.type == CMAN_MSG_ACCEPT)
			record_proposal(sim, inc, &msg);
		check_implied_decision(sim, inc, &msg);
	}
}

/* After a nodelist is forced, use its votes to count the acceptors of all undecided proposals. */
static void update_ballot_nodelists(struct sim *sim, const struct sim_inc *inc,
				    const struct cman_nodelist *nodelist)
{
	struct sim_ballot *ballot;
	u32 i;

	for (i = 0; i < SIM_BALLOTS; i++)
		for (ballot = sim->ballots[i]; ballot; ballot = ballot->next)
			if (ballot->view == inc->view && !ballot_is_chosen(sim, ballot))
				ballot->nodelist = *nodelist;
}

/* Called for each action of an event, in order, before the action is performed. */
void sim_check_action(struct sim *sim, struct sim_inc *inc, const struct cman_action *action)
{
	switch (action->type) {
	case CMAN_ACT_SEND:
		check_sent_msg(sim, inc, action);
		break;
	case CMAN_ACT_STORE_NODELIST:
		if (action->nodelist->forced)
			update_ballot_nodelists(sim, inc, action->nodelist);
		sim_check_nodelist(sim, inc, action->nodelist);
		inc->nodelist = *action->nodelist;
		break;
	case CMAN_ACT_VIEW:
		if (sim->reconfig)
			sim_check_view_vs_nodelist(inc, action->view);
		record_current_view(sim, inc, action->view);
		inc->nr_reported++;
		break;
	case CMAN_ACT_DELIVER:
		inc->nr_reported++;
		break;
	case CMAN_ACT_QUERY_ADMIT:
		inc->query_reported[sim_node_index(sim, action->query_admit.nodeid)] =
			inc->nr_reported;
		break;
	default:
		break;
	}
}
