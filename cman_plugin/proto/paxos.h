/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Paxos: each slot gets one value, whatever is lost, delayed or repeated, and
 * however many nodes want to lead. A value is bytes here.
 *
 * The caller carries the messages and gives each to the function for it. It
 * passes on only what an acceptor says about the slot after the last decided
 * one, and it knows whose answers are enough.
 *
 *   leader                           acceptor
 *   prepare()          -- ballot ->  promise()
 *   promised()         <- promise, and what it has accepted for this slot
 *   lead()             once enough have promised: a value that may be decided
 *                      already comes back, and must be proposed
 *   propose()          -- value -->  accept()
 *   accepted()         <- accepted
 *   conclude()         once enough have accepted: it is decided
 *                      -- value -->  decide()
 *
 * The leader proposes for one slot after the other under the same ballot. One
 * promise is good for all of them: an acceptor that promises has accepted nothing
 * for a later slot, and refuses every older ballot from then on.
 */
#ifndef _CMAN_PAXOS_H
#define _CMAN_PAXOS_H

#include "types.h"

#define CMAN_RING 8	/* recent decisions kept for nodes that are behind */

enum cman_leader_phase {
	CMAN_IDLE,
	CMAN_PREPARING,		/* gathers promises */
	CMAN_LEADING,		/* proposes */
};

struct cman_acceptor {
	u64 promised;		/* P1: refuses every older ballot */
	u64 ballot;		/* under which it accepted @value; 0 none */
	u32 len;
	u8 value[CMAN_VALUE_MAX];
};

struct cman_leader {
	enum cman_leader_phase phase;
	bool proposing;		/* @value, for the next slot */
	u64 ballot;
	cman_set answered;	/* set that promised, or accepted @value */
	u64 best;		/* P4: newest accepted ballot among the promises */
	u64 decided;		/* last slot that @ballot has decided; 0 none */
	u32 ballot_nr;		/* of the highest ballot seen */
	u32 len;
	u8 value[CMAN_VALUE_MAX];
};

struct cman_decision {
	u64 slot;
	u64 generation;		/* of the acceptors that decided */
	u32 len;
	u8 value[CMAN_VALUE_MAX];
};

struct cman_paxos {
	u32 self;		/* index, the bit in @leader.answered */
	u32 nodeid;		/* the low half of its ballots */
	u64 slot;		/* the last one decided */
	struct cman_acceptor acceptor;
	struct cman_leader leader;
	struct cman_decision ring[CMAN_RING];	/* by slot modulo */
};

/* The acceptor. False: it has promised a newer ballot. */
bool cman_paxos_promise(struct cman_paxos *paxos, u64 ballot);
bool cman_paxos_accept(struct cman_paxos *paxos, u64 ballot, const u8 *value,
		       u32 len);
/* Is what it accepted the decision, as @ballot has decided @slot? */
bool cman_paxos_implies_decision(const struct cman_paxos *paxos, u64 ballot,
				 u64 slot);

/* The leader. False: the answer is to an older question. */
bool cman_paxos_prepare(struct cman_paxos *paxos);
bool cman_paxos_recv_promise(struct cman_paxos *paxos, u32 index, u64 ballot,
			     u64 accepted, const u8 *value, u32 len);
/* The ballot of the value in leader.value that must be proposed; 0 none. */
u64 cman_paxos_lead(struct cman_paxos *paxos);
/* What the caller has put into leader.value. */
bool cman_paxos_propose(struct cman_paxos *paxos);
bool cman_paxos_recv_accepted(struct cman_paxos *paxos, u32 index, u64 ballot);
/* True: a newer ballot was promised, and this node no longer leads. */
bool cman_paxos_recv_nack(struct cman_paxos *paxos, u64 ballot);
/* The next ballot of this node is to be newer than @ballot. */
void cman_paxos_observe_ballot(struct cman_paxos *paxos, u64 ballot);
/* Give the lead up; what was accepted stays with the acceptors. */
void cman_paxos_step_down(struct cman_paxos *paxos);

/* The history. Both return the decision as it is kept. */
const struct cman_decision *cman_paxos_decide_proposal(struct cman_paxos *paxos,
						       u64 generation);
const struct cman_decision *cman_paxos_decide(struct cman_paxos *paxos,
					      u64 generation, const u8 *value,
					      u32 len);
/* NULL: it is no longer kept. */
const struct cman_decision *cman_paxos_get_decision(const struct cman_paxos *paxos,
						    u64 slot);
/* A decision that came in another way: the history goes on after it. */
const struct cman_decision *cman_paxos_learn(struct cman_paxos *paxos, u64 slot,
					     u64 generation, const u8 *value,
					     u32 len);
/* The next slot has other acceptors: promises to the ones before are void. */
void cman_paxos_new_generation(struct cman_paxos *paxos);

#endif /* _CMAN_PAXOS_H */
