/* SPDX-License-Identifier: GPL-2.0-only */
/* Multi-Paxos among the members of the current view. */
#ifndef _CMAN_PROTO_CONSENSUS_H
#define _CMAN_PROTO_CONSENSUS_H

#include "state.h"

/* On the coordinator, start Paxos phase 1, and become leader once a quorum has promised. */
void cman_consensus_try_become_leader(struct cman_sm *sm);
/* True if this node is both the coordinator and the leader, and has no proposal in progress. */
bool cman_consensus_can_propose(const struct cman_sm *sm);
/*
 * Return the maximum size of the next batch. The limit keeps the batch from displacing any decision
 * in paxos.ring that a lagging member still needs.
 */
size_t cman_consensus_max_batch_len(const struct cman_sm *sm);
/* Propose paxos.leader.value for the next slot. */
void cman_consensus_propose(struct cman_sm *sm);
/* If a quorum has accepted our value, announce it and return true. The caller applies it. */
bool cman_consensus_announce_if_decided(struct cman_sm *sm);
/*
 * Send a DECIDE to the members that cman_consensus_announce_if_decided() skipped because they can
 * deliver the batch without one (early delivery). Do nothing if a new proposal is in progress,
 * because the new ACCEPT already reports the decision.
 */
void cman_consensus_flush_decide_msg(struct cman_sm *sm);
void cman_consensus_tick(struct cman_sm *sm);

/* Handle PREPARE, PROMISE, NACK, ACCEPT, ACCEPTED or COMMIT. */
enum cman_drop cman_consensus_recv(struct cman_sm *sm,
				   const struct cman_from *from,
				   const struct cman_msg *msg);
/*
 * True if @msg is an ACCEPT or COMMIT that reports the previous slot as decided, and the decided
 * value is the batch that this node accepted. Always false while sm->busy or single_decision is
 * set. Call before cman_consensus_recv().
 */
bool cman_accept_implies_prev_decision(const struct cman_sm *sm,
				       const struct cman_from *from,
				       const struct cman_msg *msg);
/* True if @msg proves that the sender has learned the decisions of all slots below msg->slot. */
bool cman_msg_proves_prev_slots_learned(const struct cman_sm *sm,
					const struct cman_from *from,
					const struct cman_msg *msg);
/* True if the LEARN @msg tells how far a member that knows wide batches has caught up. */
bool cman_learn_msg_reports_progress(const struct cman_sm *sm, const struct cman_from *from,
				     const struct cman_msg *msg);
/*
 * True if this node may deliver the batch in the ACCEPT @msg without waiting for a DECIDE: early
 * delivery is enabled, sm->busy is clear, and the proposer and this node together are a majority.
 * Call after cman_consensus_recv().
 */
bool cman_can_deliver_before_decide(const struct cman_sm *sm,
				    const struct cman_from *from,
				    const struct cman_msg *msg);

void cman_consensus_view_changed(struct cman_sm *sm);
/* Record that @members were fenced or restarted, and ignore their further Paxos messages. */
void cman_consensus_exclude_acceptors(struct cman_sm *sm, cman_set members);

/*
 * Compare a peer's HELLO with the local state, and request missed decisions or send EVICTED as
 * needed. Return true if the two nodes of a two_node cluster have fenced each other.
 */
bool cman_consensus_recv_hello(struct cman_sm *sm, const struct cman_from *from,
			       const struct cman_msg *msg);
/* Handle a LEARN, a request for missed decisions. */
enum cman_drop cman_consensus_recv_learn(struct cman_sm *sm,
					 const struct cman_from *from,
					 const struct cman_msg *msg);
/* Validate a DECIDE for the next slot. If the decided value is a view, decode it into sm->next. */
enum cman_drop cman_consensus_check_decide_or_resync(struct cman_sm *sm,
						     const struct cman_from *from,
						     const struct cman_msg *msg);

#endif /* _CMAN_PROTO_CONSENSUS_H */
