// SPDX-License-Identifier: GPL-2.0-only
/*
 * What the nodes say to each other must add up, whatever each of them believes:
 *
 *  - a decision is told only when enough acceptors have accepted it under one
 *    ballot;
 *  - after that no later ballot proposes anything else for its slot, and none but
 *    this one claims the decision;
 *  - a view is proposed only when each member that stays has learned every
 *    decision before it, and its joiners were asked about after the last one;
 *  - a joiner takes its first view only on the challenge that it answered last.
 *
 * A mistake is seen here in the step that makes it, and not only in those runs in
 * which it reaches a consumer.
 */
#include <stdlib.h>
#include "sim.h"

/* One proposal, and who accepted it. */
struct sim_ballot {
	u64 view;		/* digest of the view whose members decide */
	u64 slot;
	u64 ballot;
	u64 value;		/* digest */
	u64 acceptors;		/* sets of nodes */
	u64 accepted;
	struct cman_nodelist table;	/* by which they count */
	u64 ended;		/* the proposer knows that these acceptors have ended */
	struct sim_ballot *next;
};

static u64 digest(const u8 *data, size_t len)
{
	u64 d = len;

	for (; len >= 8; data += 8, len -= 8)
		d = sim_mix(d ^ get_unaligned_le64(data));
	while (len--)
		d = sim_mix(d ^ *data++);
	return d;
}

static struct sim_ballot **slot_of(struct sim *sim, u64 slot)
{
	return &sim->ballots[slot % SIM_BALLOTS];
}

/* Enough have accepted it, had no acceptor ended. */
static bool is_chosen(const struct sim *sim, const struct sim_ballot *ballot)
{
	return sim_is_majority(sim, &ballot->table, ballot->accepted) ||
	       !(ballot->acceptors & ~ballot->accepted);
}

static bool is_decided(const struct sim *sim, const struct sim_ballot *ballot)
{
	return is_chosen(sim, ballot) ||
	       !(ballot->acceptors & ~ballot->accepted & ~ballot->ended);
}

/* A proposal says which slot its ballot has decided. */
static void check_claim(struct sim *sim, const struct sim_inc *inc,
			const struct cman_msg *msg)
{
	const struct sim_ballot *ballot;

	if (!msg->decided)
		return;
	for (ballot = *slot_of(sim, msg->decided); ballot; ballot = ballot->next)
		if (ballot->view == inc->view && ballot->slot == msg->decided &&
		    ballot->ballot == msg->ballot && is_decided(sim, ballot))
			return;
	model_fail("incarnation %u claims what its ballot has not decided", inc->id);
}

static void check_later(struct sim *sim, const struct sim_ballot *first,
			const struct sim_ballot *later)
{
	if (first->view != later->view || first->slot != later->slot ||
	    first->ballot >= later->ballot || later->ended ||
	    first->value == later->value || later->table.version != first->table.version ||
	    !is_chosen(sim, first))
		return;
	model_fail("slot %llu is decided, and another value is proposed for it",
		   (unsigned long long)first->slot);
}

/* Members that stay have learned all before @slot. */
static void check_caught_up(struct sim *sim, const struct cman_state *next,
			    u64 slot)
{
	u32 i;

	for (i = 0; i < next->nr_members; i++) {
		const struct cman_entry *entry = &next->members[i];
		const struct sim_inc *inc =
			sim_inc_of(sim, sim_node(sim, entry->nodeid));

		if (inc && inc->incarnation == entry->incarnation &&
		    entry->joined_generation < next->generation &&
		    inc->sm->paxos.slot + 1 < slot)
			model_fail("a view keeps incarnation %u, which lacks a decision",
				   inc->id);
	}
}

/* The core above said of each joiner that it may come, as things stand now. */
static void check_asked(struct sim *sim, const struct sim_inc *inc,
			const struct cman_state *next)
{
	u32 i;

	for (i = 0; i < next->nr_members; i++) {
		const struct cman_entry *entry = &next->members[i];

		if (entry->joined_generation == next->generation &&
		    inc->asked[sim_node(sim, entry->nodeid)] != inc->told)
			model_fail("node %u is let in on an outdated answer",
				   entry->nodeid);
	}
}

static void proposed(struct sim *sim, struct sim_inc *inc,
		     const struct cman_msg *msg)
{
	u64 value = digest(msg->value, msg->value_len);
	struct sim_ballot *ballot, *other;
	struct sim_ballot **slot = slot_of(sim, msg->slot);
	static struct cman_state next;
	bool known = false;

	for (other = *slot; other; other = other->next) {
		if (other->view != inc->view || other->slot != msg->slot)
			continue;
		if (other->ballot == msg->ballot)
			return;		/* sent again */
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
	ballot->table = inc->table;
	ballot->ended = sim_machines(sim, &inc->table, msg->ended);
	for (other = *slot; other; other = other->next)
		check_later(sim, other, ballot);
	ballot->next = *slot;
	*slot = ballot;
	/* A node that finishes the proposal of another has not made it. */
	if (known || msg->value[0] != CMAN_VALUE_VIEW ||
	    cman_state_decode(&next, msg->value, msg->value_len))
		return;
	check_caught_up(sim, &next, msg->slot);
	check_asked(sim, inc, &next);
}

static void accepted(struct sim *sim, const struct sim_inc *inc,
		     const struct cman_msg *msg)
{
	struct sim_ballot *ballot, *other;

	for (ballot = *slot_of(sim, msg->slot); ballot; ballot = ballot->next)
		if (ballot->view == inc->view && ballot->slot == msg->slot &&
		    ballot->ballot == msg->ballot)
			break;
	if (!ballot || ballot->accepted & BIT_ULL(inc->node))
		return;
	ballot->accepted |= BIT_ULL(inc->node);
	for (other = *slot_of(sim, msg->slot); other; other = other->next)
		check_later(sim, ballot, other);
}

/* The first view of a lifetime is decided in another way. */
static void decided(struct sim *sim, struct sim_inc *inc,
		    const struct cman_msg *msg)
{
	u64 value = digest(msg->value, msg->value_len);
	const struct sim_ballot *ballot;

	if (msg->slot <= inc->told_slot || !msg->generation)
		return;
	inc->told_slot = msg->slot;
	/* A node that decides alone has nobody to propose to. */
	if (inc->acceptors == BIT_ULL(inc->node))
		proposed(sim, inc, msg);
	for (ballot = *slot_of(sim, msg->slot); ballot; ballot = ballot->next)
		if (ballot->slot == msg->slot && ballot->value == value &&
		    is_decided(sim, ballot))
			return;
	model_fail("incarnation %u tells a decision that too few have accepted", inc->id);
}

static void check_first(const struct sim_inc *inc)
{
	const struct cman_state *state = &inc->sm->state;
	u32 i;

	for (i = 0; i < state->nr_members; i++)
		if (state->members[i].incarnation == inc->incarnation &&
		    state->members[i].nonce != inc->sm->join.bound)
			model_fail("incarnation %u takes a view on an older challenge",
				   inc->id);
}

static void in_view(struct sim *sim, struct sim_inc *inc,
		    const struct cman_view *view)
{
	u32 i;

	if (!inc->view && view->generation > 1)
		check_first(inc);
	inc->view = digest(view->uuid.id, sizeof(view->uuid.id)) ^
		     view->generation;
	inc->acceptors = 0;
	for (i = 0; i < view->nr_members; i++) {
		inc->view = sim_mix(inc->view ^ view->members[i].incarnation);
		inc->acceptors |= BIT_ULL(sim_node(sim, view->members[i].nodeid));
	}
}

static void sent(struct sim *sim, struct sim_inc *inc,
		 const struct cman_action *action)
{
	struct cman_msg msg;

	switch (action->send.data[0]) {
	case CMAN_MSG_ACCEPT:
	case CMAN_MSG_ACCEPTED:
	case CMAN_MSG_DECIDE:
		break;
	default:
		return;
	}
	if (cman_msg_decode(&msg, action->send.data, action->send.len))
		model_fail("incarnation %u sends what nobody understands", inc->id);
	if (msg.type == CMAN_MSG_ACCEPTED) {
		accepted(sim, inc, &msg);
	} else if (msg.type == CMAN_MSG_DECIDE) {
		decided(sim, inc, &msg);
	} else {
		proposed(sim, inc, &msg);
		check_claim(sim, inc, &msg);
	}
}

/* A forced table holds for the proposals that are under way. */
static void count_anew(struct sim *sim, const struct sim_inc *inc,
		       const struct cman_nodelist *table)
{
	struct sim_ballot *ballot;
	u32 i;

	for (i = 0; i < SIM_BALLOTS; i++)
		for (ballot = sim->ballots[i]; ballot; ballot = ballot->next)
			if (ballot->view == inc->view && !is_chosen(sim, ballot))
				ballot->table = *table;
}

/* Each action of a step, in their order, before anything comes of it. */
void sim_votes(struct sim *sim, struct sim_inc *inc,
	       const struct cman_action *action)
{
	switch (action->type) {
	case CMAN_ACT_SEND:
		sent(sim, inc, action);
		break;
	case CMAN_ACT_STORE_NODELIST:
		if (action->nodelist->forced)
			count_anew(sim, inc, action->nodelist);
		sim_check_table(sim, inc, action->nodelist);
		inc->table = *action->nodelist;
		break;
	case CMAN_ACT_VIEW:
		if (sim->tables)
			sim_check_members(inc, action->view);
		in_view(sim, inc, action->view);
		inc->told++;
		break;
	case CMAN_ACT_DELIVER:
		inc->told++;
		break;
	case CMAN_ACT_QUERY_ADMIT:
		inc->asked[sim_node(sim, action->query_admit.nodeid)] = inc->told;
		break;
	default:
		break;
	}
}
