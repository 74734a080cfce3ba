/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Multi-Paxos. Exactly one value is decided for each slot, regardless of lost, delayed or
 * duplicated messages and of competing proposers. Values are opaque here.
 *
 * The caller transports the messages, and determines when a quorum has replied. It passes in only
 * messages that come from an acceptor and concern the next undecided slot.
 *
 *   leader                           acceptor
 *   prepare()          -- ballot ->  promise()
 *   recv_promise()     <- promise, with any value accepted for this slot
 *   become_leader()    after a quorum of promises; a value that may already
 *                      be decided must be proposed first
 *   propose()          -- value -->  accept()
 *   recv_accepted()    <- accepted
 *   decide_proposal()  after a quorum has accepted
 *                      -- value -->  decide()
 *
 * The leader proposes for consecutive slots under one ballot. A single promise covers all those
 * slots, because the acceptor has accepted nothing for later slots and now rejects lower ballots.
 */
#ifndef _CMAN_PROTO_PAXOS_H
#define _CMAN_PROTO_PAXOS_H

#include "types.h"

#define CMAN_RING 8	/* number of recent decisions kept for lagging members */

enum cman_leader_phase {
	CMAN_IDLE,
	CMAN_PREPARING,		/* phase 1: collecting promises */
	CMAN_LEADING,		/* phase 2: proposing values */
};

struct cman_acceptor {
	/* The highest ballot promised. Lower ballots are rejected (safety.rst, P1). */
	u64 promised;
	/* The ballot under which @value was accepted, or 0 if no value has been accepted. */
	u64 ballot;
	u32 len;
	u8 value[CMAN_WIDE_BATCH_MAX];
};

struct cman_leader {
	enum cman_leader_phase phase;
	bool proposing;		/* @value has been proposed and is not decided yet */
	u64 ballot;
	cman_set answered;	/* acceptors that replied in the current phase */
	/*
	 * The highest ballot under which any promising acceptor has accepted a value (safety.rst,
	 * P4).
	 */
	u64 best;
	/* The last slot that was decided under @ballot, or 0 if there is none. */
	u64 decided;
	u32 ballot_nr;		/* highest ballot number seen */
	u32 len;
	u8 value[CMAN_WIDE_BATCH_MAX];
};

struct cman_decision {
	u64 slot;
	u64 generation;		/* generation of the view in which the value was decided */
	u32 len;
	u8 value[CMAN_WIDE_BATCH_MAX];
};

struct cman_paxos {
	u32 self;		/* index of the local node */
	/* The local node ID, which forms the low 32 bits of this node's ballots. */
	u32 nodeid;
	u64 slot;		/* last decided slot */
	struct cman_acceptor acceptor;
	struct cman_leader leader;
	struct cman_decision ring[CMAN_RING];	/* recent decisions, by slot % CMAN_RING */
};

/* Acceptor side. Both functions return false if a ballot above @ballot has been promised. */
bool cman_paxos_promise(struct cman_paxos *paxos, u64 ballot);
bool cman_paxos_accept(struct cman_paxos *paxos, u64 ballot, const u8 *value, u32 len);
/* Return true if the value we accepted is the one that was decided for @slot under @ballot. */
bool cman_paxos_accepted_value_is_decided(const struct cman_paxos *paxos, u64 ballot, u64 slot);

/* Proposer side. These functions return false if the ballot or the reply is stale. */
bool cman_paxos_prepare(struct cman_paxos *paxos);
bool cman_paxos_recv_promise(struct cman_paxos *paxos, u32 index, u64 ballot,
			     u64 accepted, const u8 *value, u32 len);
/* Become leader. Return the ballot of an earlier value that must be re-proposed, or 0 if none. */
u64 cman_paxos_become_leader(struct cman_paxos *paxos);
/* Propose the value that the caller has stored in leader.value. */
bool cman_paxos_propose(struct cman_paxos *paxos);
bool cman_paxos_recv_accepted(struct cman_paxos *paxos, u32 index, u64 ballot);
/* If the NACK carried a higher ballot than ours, stop leading and return true. */
bool cman_paxos_recv_nack(struct cman_paxos *paxos, u64 ballot);
/* Ensure that the next local ballot is higher than @ballot. */
void cman_paxos_observe_ballot(struct cman_paxos *paxos, u64 ballot);
void cman_paxos_step_down(struct cman_paxos *paxos);

/* Learner side. Both functions record the decision for the next slot and return its ring entry. */
const struct cman_decision *cman_paxos_decide_proposal(struct cman_paxos *paxos, u64 generation);
const struct cman_decision *cman_paxos_decide(struct cman_paxos *paxos,
					      u64 generation, const u8 *value,
					      u32 len);
/* Return the decision for @slot, or NULL if the ring no longer holds that decision. */
const struct cman_decision *cman_paxos_get_decision(const struct cman_paxos *paxos, u64 slot);
/* Record the decision for @slot, which becomes the last decided slot. Slots may be skipped. */
const struct cman_decision *cman_paxos_learn(struct cman_paxos *paxos, u64 slot,
					     u64 generation, const u8 *value,
					     u32 len);
/* Discard all promises and ballots, because the set of acceptors has changed. */
void cman_paxos_reset_ballots(struct cman_paxos *paxos);

#endif /* _CMAN_PROTO_PAXOS_H */
