// SPDX-License-Identifier: GPL-2.0-only
/*
 * Every course that paxos.c can take when three nodes decide two slots. Any of them
 * may begin a ballot at any time, three times in all, and one of them restarts. The
 * messages that were sent make a set: each may arrive at any time after that, again
 * and again, or never. So all orders, losses and repetitions are in it.
 *
 * A refusal is left out: it makes a node give up its ballot, and here a node may
 * begin another one at any time. A node that restarts keeps what it accepted, as with
 * checkpoint.c. One that does not is no longer an acceptor, as if nobody heard it.
 */
#include <stdio.h>
#include <stdlib.h>
#include "cman_plugin/proto/paxos.h"

#define NODES 3
#define SLOTS 2
#define BALLOTS 3
#define RESTARTS 1
#define SENT_MAX 1024		/* different messages in all courses */
#define DEPTH_MAX 256

enum type { PREPARE, PROMISE, ACCEPT, ACCEPTED, DECIDE };

struct message {
	u8 type;
	u8 from;
	u8 to;			/* NODES: everybody */
	u8 slot;
	u8 ballot;
	u8 accepted;		/* PROMISE: the ballot of @value */
	u8 decided;		/* ACCEPT: the last slot that its ballot has decided */
	u8 value;
};

/* A node, without what means nothing any more. Ballots are in one byte. */
struct node {
	u8 slot;
	u8 values[SLOTS];	/* decided */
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
	u8 ballots;		/* not begun yet */
	u8 restarts;
	u64 sent[SENT_MAX / 64];
};

static struct message messages[SENT_MAX];
static u32 nr_messages;
static struct cman_paxos paxos;		/* of the node at hand */

static u64 *seen;		/* digests of states; a table with open addressing */
static u64 seen_size;
static u64 nr_seen;
static u64 nr_steps;
static bool failed;

static struct {
	const struct message *message;	/* NULL: begins a ballot, or restarts */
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

static void load(const struct node *node, u32 n)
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

static void store(struct node *node, bool may_begin)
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

static void print_path(void)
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
						  "begins a ballot");
		else
			printf("  node %u takes %s from node %u: slot %u, ballot %u.%u, value %u\n",
			       path[i].node + 1, types[msg->type],
			       msg->from + 1, msg->slot, msg->ballot >> 3,
			       msg->ballot & 7, msg->value);
	}
}

static void post(struct state *state, struct message msg)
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

/* The first message from @i on that was sent. */
static u32 next_sent(const struct state *state, u32 i)
{
	for (; i < nr_messages; i = (i | 63) + 1) {
		u64 left = state->sent[i / 64] >> i % 64;

		if (left)
			return i + __ffs64(left);
	}
	return i;
}

static bool is_for(const struct message *msg, u32 n)
{
	return msg->from != n && (msg->to == n || msg->to == NODES);
}

static bool is_majority(u64 set)
{
	return hweight64(set) * 2 > NODES;
}

static void propose(struct state *state)
{
	const struct cman_leader *leader = &paxos.leader;

	if (cman_paxos_propose(&paxos))
		post(state, (struct message){
			.type = ACCEPT,
			.to = NODES,
			.slot = (u8)(paxos.slot + 1),
			.ballot = pack_ballot(leader->ballot),
			.decided = (u8)leader->decided,
			.value = leader->value[0],
		});
}

/* What a leader does as soon as it can; as sm.c does it. */
static void drive(struct state *state)
{
	struct cman_leader *leader = &paxos.leader;

	if (leader->phase == CMAN_PREPARING && is_majority(leader->answered) &&
	    cman_paxos_lead(&paxos))
		propose(state);
	if (leader->phase == CMAN_LEADING && leader->proposing &&
	    is_majority(leader->answered)) {
		post(state, (struct message){
			.type = DECIDE,
			.to = NODES,
			.slot = (u8)(paxos.slot + 1),
			.value = leader->value[0],
		});
		cman_paxos_decide_proposal(&paxos, 1);
	}
	if (leader->phase == CMAN_LEADING && !leader->proposing &&
	    paxos.slot < SLOTS) {
		/* Nobody else proposes this. */
		leader->len = 1;
		leader->value[0] = (u8)(pack_ballot(leader->ballot) << 2 |
					(paxos.slot + 1));
		propose(state);
	}
}

static void take(struct state *state, const struct message *msg)
{
	const struct cman_acceptor *acceptor = &paxos.acceptor;
	u64 ballot = unpack_ballot(msg->ballot);

	if (msg->type == ACCEPT &&
	    cman_paxos_implies_decision(&paxos, ballot, msg->decided))
		cman_paxos_decide(&paxos, 1, acceptor->value, acceptor->len);
	if (msg->slot != paxos.slot + 1)
		return;
	switch (msg->type) {
	case PREPARE:
		cman_paxos_observe_ballot(&paxos, ballot);
		if (cman_paxos_promise(&paxos, ballot))
			post(state, (struct message){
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
			post(state, (struct message){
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

static u64 digest(const struct state *state)
{
	const u8 *p = (const u8 *)state;
	u64 d = 0xcbf29ce484222325ULL, part;
	size_t i;

	for (i = 0; i < sizeof(*state); i += sizeof(part)) {
		memcpy(&part, p + i, sizeof(part));
		d = (d ^ part) * 0x9e3779b97f4a7c15ULL;
		d ^= d >> 32;
	}
	return d ? d : 1;
}

static bool insert(u64 d)
{
	u64 i = d & (seen_size - 1);

	while (seen[i] && seen[i] != d)
		i = (i + 1) & (seen_size - 1);
	if (seen[i])
		return false;
	seen[i] = d;
	return true;
}

static void grow(void)
{
	u64 *old = seen, size = seen_size, i;

	seen_size *= 2;
	seen = calloc(seen_size, sizeof(*seen));
	if (!seen)
		abort();
	for (i = 0; i < size; i++)
		if (old[i])
			insert(old[i]);
	free(old);
}

/* Do all nodes know the same decisions, as far as they are? */
static bool agree(const struct state *state)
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

/* Can it never mean anything to anybody again? */
static bool is_void(const struct state *state, const struct message *msg)
{
	const struct node *node = state->nodes;
	u32 n;

	for (n = 0; n < NODES; n++, node++)
		if (is_for(msg, n) && node->slot < msg->slot &&
		    (msg->type != PROMISE ||
		     (node->phase == CMAN_PREPARING &&
		      node->ballot == msg->ballot)))
			return false;
	return true;
}

/* So that states that differ in nothing else are the same. */
static void forget(struct state *state)
{
	u32 i, n;

	for (i = next_sent(state, 0); i < nr_messages;
	     i = next_sent(state, i + 1))
		if (is_void(state, &messages[i]))
			state->sent[i / 64] &= ~BIT_ULL(i % 64);
	for (n = 0; n < NODES && !state->ballots; n++)
		state->nodes[n].number = 0;
}

static void explore(const struct state *state);

/* The node at hand has done something. */
static void go_on(struct state *next, u32 n)
{
	drive(next);
	store(&next->nodes[n], next->ballots);
	path[depth].node = n;
	if (++depth == DEPTH_MAX)
		abort();
	if (!agree(next)) {
		failed = true;
		print_path();
	}
	forget(next);
	explore(next);
	depth--;
}

static void begin(const struct state *state, u32 n)
{
	struct state next = *state;

	next.ballots--;
	load(&state->nodes[n], n);
	if (cman_paxos_prepare(&paxos))
		post(&next, (struct message){
			.type = PREPARE,
			.to = NODES,
			.slot = (u8)(paxos.slot + 1),
			.ballot = pack_ballot(paxos.leader.ballot),
		});
	path[depth].message = NULL;
	path[depth].restarts = false;
	go_on(&next, n);
}

static void restart(const struct state *state, u32 n)
{
	struct state next = *state;

	next.restarts--;
	load(&state->nodes[n], n);
	cman_paxos_step_down(&paxos);
	paxos.leader.ballot_nr = paxos.acceptor.promised >> 32;
	path[depth].message = NULL;
	path[depth].restarts = true;
	go_on(&next, n);
}

static void explore(const struct state *state)
{
	struct state next;
	u32 i, n;

	nr_steps++;
	if (failed || !insert(digest(state)))
		return;
	if (++nr_seen * 2 > seen_size)
		grow();
	for (n = 0; n < NODES; n++) {
		for (i = next_sent(state, 0); i < nr_messages;
		     i = next_sent(state, i + 1)) {
			if (!is_for(&messages[i], n))
				continue;
			next = *state;
			load(&state->nodes[n], n);
			take(&next, &messages[i]);
			path[depth].message = &messages[i];
			go_on(&next, n);
		}
		if (state->ballots && state->nodes[n].slot < SLOTS)
			begin(state, n);
		if (state->restarts)
			restart(state, n);
	}
}

int main(void)
{
	struct state first = { .ballots = BALLOTS, .restarts = RESTARTS };

	seen_size = 1 << 16;
	seen = calloc(seen_size, sizeof(*seen));
	if (!seen)
		abort();
	explore(&first);
	printf("search: %llu states, %llu steps: %s\n", nr_seen, nr_steps,
	       failed ? "TWO VALUES FOR ONE SLOT" : "each slot has one value");
	return failed;
}
