// SPDX-License-Identifier: GPL-2.0-only
/*
 * An exhaustive search of the executions of paxos.c in which three nodes decide two slots. Any node
 * may start a ballot at any time, up to three in total, and one node may restart. Each sent message
 * may arrive at any later time, repeatedly or never, which covers all reordering, loss and
 * duplication.
 *
 * NACK is omitted: a NACK only makes a node abandon its ballot, and a node may start a new ballot
 * at any time anyway. A restarted node keeps its acceptor state, as with checkpoint.c. Loss of that
 * state is not modelled: the node would stop being an acceptor, which is the same as losing all its
 * messages.
 */
#include <stdio.h>
#include <stdlib.h>
#include "cman_plugin/proto/paxos.h"

#define NODES 3
#define SLOTS 2
#define BALLOTS 3
#define RESTARTS 1
#define SENT_MAX 1024		/* maximum number of distinct messages in the whole search */
#define DEPTH_MAX 256

enum type { PREPARE, PROMISE, ACCEPT, ACCEPTED, DECIDE };

struct message {
	u8 type;
	u8 from;
	u8 to;			/* NODES means broadcast */
	u8 slot;
	u8 ballot;
	u8 accepted;		/* PROMISE: the ballot of @value */
	u8 decided;		/* ACCEPT: the last slot decided under the leader's ballot */
	u8 value;
};

/* The Paxos state of a node, in compact form. Each ballot number is packed into one byte. */
struct node {
	u8 slot;
	u8 values[SLOTS];	/* the decided values */
	u8 promised;
	u8 accepted;
	u8 value;
	u8 number;
	u8 phase;
	u8 proposing;
	u8 ballot;
	u8 answered;
	u8 best;
	u8 decided;
	u8 proposed;
};

struct state {
	struct node nodes[NODES];
	u8 ballots;		/* ballots that may still be started */
	u8 restarts;
	u64 sent[SENT_MAX / 64];
};

static struct message messages[SENT_MAX];
static u32 nr_messages;
static struct cman_paxos paxos;		/* state of the node being stepped */

static u64 *seen;		/* hash table of visited state digests, with open addressing */
static u64 seen_size;
static u64 nr_seen;
static u64 nr_steps;
static bool failed;

static struct {
	const struct message *message;	/* NULL for a new ballot or a restart */
	u32 node;
	bool restarts;
} path[DEPTH_MAX];
static u32 depth;

static u8 pack_ballot(u64 ballot)
{
	return (u8)(ballot >> 32 << 3 | (ballot & 7));
}

static u64 unpack_ballot(u8 ballot)
{
	return (u64)(ballot >> 3) << 32 | (ballot & 7);
}

static void load_paxos_state(const struct node *node, u32 n)
{
	struct cman_leader *leader = &paxos.leader;
	u32 i;

	paxos.self = n;
	paxos.nodeid = n + 1;
	paxos.slot = node->slot;
	for (i = 0; i < node->slot; i++)
		paxos.ring[i + 1].value[0] = node->values[i];
	paxos.acceptor.promised = unpack_ballot(node->promised);
	paxos.acceptor.ballot = unpack_ballot(node->accepted);
	paxos.acceptor.len = node->accepted ? 1 : 0;
	paxos.acceptor.value[0] = node->value;
	leader->ballot_nr = node->number;
	leader->phase = node->phase;
	leader->proposing = node->proposing;
	leader->ballot = unpack_ballot(node->ballot);
	leader->answered = node->answered;
	leader->best = unpack_ballot(node->best);
	leader->decided = node->decided;
	leader->len = 1;
	leader->value[0] = node->proposed;
}

static void save_paxos_state(struct node *node, bool may_begin)
{
	const struct cman_leader *leader = &paxos.leader;
	u32 i;

	memset(node, 0, sizeof(*node));
	node->slot = (u8)paxos.slot;
	for (i = 0; i < node->slot; i++)
		node->values[i] = paxos.ring[i + 1].value[0];
	node->promised = pack_ballot(paxos.acceptor.promised);
	node->accepted = pack_ballot(paxos.acceptor.ballot);
	if (node->accepted)
		node->value = paxos.acceptor.value[0];
	if (may_begin)
		node->number = (u8)leader->ballot_nr;
	if (leader->phase == CMAN_IDLE)
		return;
	node->phase = (u8)leader->phase;
	node->proposing = leader->proposing;
	node->ballot = pack_ballot(leader->ballot);
	node->answered = (u8)leader->answered;
	node->best = pack_ballot(leader->best);
	node->decided = (u8)leader->decided;
	if (node->best || node->proposing)
		node->proposed = leader->value[0];
}

static void print_counterexample(void)
{
	static const char * const types[] = {
		"PREPARE", "PROMISE", "ACCEPT", "ACCEPTED", "DECIDE",
	};
	u32 i;

	for (i = 0; i < depth; i++) {
		const struct message *msg = path[i].message;

		if (!msg)
			printf("  node %u %s\n", path[i].node + 1,
			       path[i].restarts ? "restarts" :
						  "starts a ballot");
		else
			printf("  node %u gets %s from node %u: slot %u, ballot %u.%u, value %u\n",
			       path[i].node + 1, types[msg->type], msg->from + 1, msg->slot,
			       msg->ballot >> 3, msg->ballot & 7, msg->value);
	}
}

static void send_message(struct state *state, struct message msg)
{
	u32 i;

	msg.from = (u8)paxos.self;
	for (i = 0; i < nr_messages; i++)
		if (!memcmp(&messages[i], &msg, sizeof(msg)))
			break;
	if (i == SENT_MAX)
		abort();
	if (i == nr_messages)
		messages[nr_messages++] = msg;
	state->sent[i / 64] |= BIT_ULL(i % 64);
}

/* Returns the index of the first sent message at or after @i. */
static u32 next_sent_message(const struct state *state, u32 i)
{
	for (; i < nr_messages; i = (i | 63) + 1) {
		u64 left = state->sent[i / 64] >> i % 64;

		if (left)
			return i + __ffs64(left);
	}
	return i;
}

static bool is_addressed_to(const struct message *msg, u32 n)
{
	return msg->from != n && (msg->to == n || msg->to == NODES);
}

static bool is_majority(u64 set)
{
	return hweight64(set) * 2 > NODES;
}

static void send_proposal(struct state *state)
{
	const struct cman_leader *leader = &paxos.leader;

	if (cman_paxos_propose(&paxos))
		send_message(state, (struct message){
			.type = ACCEPT,
			.to = NODES,
			.slot = (u8)(paxos.slot + 1),
			.ballot = pack_ballot(leader->ballot),
			.decided = (u8)leader->decided,
			.value = leader->value[0],
		});
}

/* Perform all leader actions that need no further message, as the real protocol does. */
static void leader_advance(struct state *state)
{
	struct cman_leader *leader = &paxos.leader;

	if (leader->phase == CMAN_PREPARING && is_majority(leader->answered) &&
	    cman_paxos_become_leader(&paxos))
		send_proposal(state);
	if (leader->phase == CMAN_LEADING && leader->proposing && is_majority(leader->answered)) {
		send_message(state, (struct message){
			.type = DECIDE,
			.to = NODES,
			.slot = (u8)(paxos.slot + 1),
			.value = leader->value[0],
		});
		cman_paxos_decide_proposal(&paxos, 1);
	}
	if (leader->phase == CMAN_LEADING && !leader->proposing && paxos.slot < SLOTS) {
		/* Propose a value that is unique to this ballot and slot. */
		leader->len = 1;
		leader->value[0] = (u8)(pack_ballot(leader->ballot) << 2 | (paxos.slot + 1));
		send_proposal(state);
	}
}

static void receive_message(struct state *state, const struct message *msg)
{
	const struct cman_acceptor *acceptor = &paxos.acceptor;
	u64 ballot = unpack_ballot(msg->ballot);

	if (msg->type == ACCEPT &&
	    cman_paxos_accepted_value_is_decided(&paxos, ballot, msg->decided))
		cman_paxos_decide(&paxos, 1, acceptor->value, acceptor->len);
	if (msg->slot != paxos.slot + 1)
		return;
	switch (msg->type) {
	case PREPARE:
		cman_paxos_observe_ballot(&paxos, ballot);
		if (cman_paxos_promise(&paxos, ballot))
			send_message(state, (struct message){
				.type = PROMISE,
				.to = msg->from,
				.slot = msg->slot,
				.ballot = msg->ballot,
				.accepted = pack_ballot(acceptor->ballot),
				.value = acceptor->ballot ?
					 acceptor->value[0] : 0,
			});
		break;
	case PROMISE:
		cman_paxos_recv_promise(&paxos, msg->from, ballot,
					unpack_ballot(msg->accepted), &msg->value,
					1);
		break;
	case ACCEPT:
		if (cman_paxos_accept(&paxos, ballot, &msg->value, 1))
			send_message(state, (struct message){
				.type = ACCEPTED,
				.to = msg->from,
				.slot = msg->slot,
				.ballot = msg->ballot,
			});
		break;
	case ACCEPTED:
		cman_paxos_recv_accepted(&paxos, msg->from, ballot);
		break;
	case DECIDE:
		cman_paxos_decide(&paxos, 1, &msg->value, 1);
		break;
	}
}

static u64 state_digest(const struct state *state)
{
	const u8 *p = (const u8 *)state;
	u64 d = 0xcbf29ce484222325ULL, chunk;
	size_t i;

	for (i = 0; i < sizeof(*state); i += sizeof(chunk)) {
		memcpy(&chunk, p + i, sizeof(chunk));
		d = (d ^ chunk) * 0x9e3779b97f4a7c15ULL;
		d ^= d >> 32;
	}
	return d ? d : 1;
}

static bool visited_set_insert(u64 d)
{
	u64 i = d & (seen_size - 1);

	while (seen[i] && seen[i] != d)
		i = (i + 1) & (seen_size - 1);
	if (seen[i])
		return false;
	seen[i] = d;
	return true;
}

static void visited_set_grow(void)
{
	u64 *old = seen, size = seen_size, i;

	seen_size *= 2;
	seen = calloc(seen_size, sizeof(*seen));
	if (!seen)
		abort();
	for (i = 0; i < size; i++)
		if (old[i])
			visited_set_insert(old[i]);
	free(old);
}

static bool decisions_agree(const struct state *state)
{
	const struct node *a, *b;
	u32 i;

	for (a = state->nodes; a < state->nodes + NODES; a++)
		for (b = state->nodes; b < a; b++)
			for (i = 0; i < a->slot && i < b->slot; i++)
				if (a->values[i] != b->values[i])
					return false;
	return true;
}

/* Returns true if @msg can no longer affect any node. */
static bool message_is_obsolete(const struct state *state, const struct message *msg)
{
	const struct node *node = state->nodes;
	u32 n;

	for (n = 0; n < NODES; n++, node++)
		if (is_addressed_to(msg, n) && node->slot < msg->slot &&
		    (msg->type != PROMISE ||
		     (node->phase == CMAN_PREPARING &&
		      node->ballot == msg->ballot)))
			return false;
	return true;
}

/* Drop irrelevant state, so that equivalent states have the same digest. */
static void normalize_state(struct state *state)
{
	u32 i, n;

	for (i = next_sent_message(state, 0); i < nr_messages; i = next_sent_message(state, i + 1))
		if (message_is_obsolete(state, &messages[i]))
			state->sent[i / 64] &= ~BIT_ULL(i % 64);
	for (n = 0; n < NODES && !state->ballots; n++)
		state->nodes[n].number = 0;
}

static void explore_state(const struct state *state);

/* Complete a step of node @n, check the result, and continue the search from there. */
static void check_step_and_explore(struct state *next, u32 n)
{
	leader_advance(next);
	save_paxos_state(&next->nodes[n], next->ballots);
	path[depth].node = n;
	if (++depth == DEPTH_MAX)
		abort();
	if (!decisions_agree(next)) {
		failed = true;
		print_counterexample();
	}
	normalize_state(next);
	explore_state(next);
	depth--;
}

static void start_ballot(const struct state *state, u32 n)
{
	struct state next = *state;

	next.ballots--;
	load_paxos_state(&state->nodes[n], n);
	if (cman_paxos_prepare(&paxos))
		send_message(&next, (struct message){
			.type = PREPARE,
			.to = NODES,
			.slot = (u8)(paxos.slot + 1),
			.ballot = pack_ballot(paxos.leader.ballot),
		});
	path[depth].message = NULL;
	path[depth].restarts = false;
	check_step_and_explore(&next, n);
}

static void restart_node(const struct state *state, u32 n)
{
	struct state next = *state;

	next.restarts--;
	load_paxos_state(&state->nodes[n], n);
	cman_paxos_step_down(&paxos);
	paxos.leader.ballot_nr = paxos.acceptor.promised >> 32;
	path[depth].message = NULL;
	path[depth].restarts = true;
	check_step_and_explore(&next, n);
}

static void explore_state(const struct state *state)
{
	struct state next;
	u32 i, n;

	nr_steps++;
	if (failed || !visited_set_insert(state_digest(state)))
		return;
	if (++nr_seen * 2 > seen_size)
		visited_set_grow();
	for (n = 0; n < NODES; n++) {
		for (i = next_sent_message(state, 0); i < nr_messages;
		     i = next_sent_message(state, i + 1)) {
			if (!is_addressed_to(&messages[i], n))
				continue;
			next = *state;
			load_paxos_state(&state->nodes[n], n);
			receive_message(&next, &messages[i]);
			path[depth].message = &messages[i];
			check_step_and_explore(&next, n);
		}
		if (state->ballots && state->nodes[n].slot < SLOTS)
			start_ballot(state, n);
		if (state->restarts)
			restart_node(state, n);
	}
}

int main(void)
{
	struct state first = { .ballots = BALLOTS, .restarts = RESTARTS };

	seen_size = 1 << 16;
	seen = calloc(seen_size, sizeof(*seen));
	if (!seen)
		abort();
	explore_state(&first);
	printf("search: %llu states, %llu steps: %s\n", nr_seen, nr_steps,
	       failed ? "TWO VALUES FOR ONE SLOT" : "each slot has one value");
	return failed;
}
