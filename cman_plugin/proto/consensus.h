/* SPDX-License-Identifier: GPL-2.0-only */
/* Multi-Paxos among the members of the current view. */
#ifndef _CMAN_PROTO_CONSENSUS_H
#define _CMAN_PROTO_CONSENSUS_H

#include "state.h"

/* Start phase 1 if this node is the coordinator, and lead once a quorum has promised. */
void cman_consensus_try_lead(struct cman_sm *sm);
/* True if this node is the leader and has no proposal in progress. */
bool cman_consensus_can_propose(const struct cman_sm *sm);
/* Return the largest size of the next batch that still lets lagging members catch up. */
size_t cman_consensus_max_batch_len(const struct cman_sm *sm);
/* Propose paxos.leader.value for the next slot. */
void cman_consensus_propose(struct cman_sm *sm);
/* If a quorum has accepted the proposal, send DECIDE and return true; the caller applies it. */
bool cman_consensus_try_decide(struct cman_sm *sm);
/* Send a deferred DECIDE, unless a new proposal already implies it. */
void cman_consensus_flush_decision(struct cman_sm *sm);
void cman_consensus_tick(struct cman_sm *sm);

/* Handle PREPARE, PROMISE, NACK, ACCEPT or ACCEPTED. */
enum cman_drop cman_consensus_recv(struct cman_sm *sm,
				   const struct cman_from *from,
				   const struct cman_msg *msg);
/* Call before cman_consensus_recv(). True if @msg implies that our accepted value is decided. */
bool cman_consensus_implies_decision(const struct cman_sm *sm,
				     const struct cman_from *from,
				     const struct cman_msg *msg);
/* True if @msg proves that the sender has learned all slots before msg->slot. */
bool cman_consensus_proves_progress(const struct cman_sm *sm,
				    const struct cman_from *from,
				    const struct cman_msg *msg);
/* Call after cman_consensus_recv(). True if accepting @msg has decided its value. */
bool cman_consensus_can_deliver_early(const struct cman_sm *sm,
				      const struct cman_from *from,
				      const struct cman_msg *msg);

void cman_consensus_view_changed(struct cman_sm *sm);
/* Ignore all further Paxos messages from @members. */
void cman_consensus_mark_ended(struct cman_sm *sm, cman_set members);

/*
 * Compare a peer's HELLO with the local state, and request decisions or send EVICTED as needed.
 * Return true if, with two_node, both nodes have fenced each other.
 */
bool cman_learn_recv_hello(struct cman_sm *sm, const struct cman_from *from,
			   const struct cman_msg *msg);
/* Handle a LEARN, a request for missed decisions. */
enum cman_drop cman_learn_recv_request(struct cman_sm *sm,
				       const struct cman_from *from,
				       const struct cman_msg *msg);
/* Return CMAN_DROP_NONE if @msg decides the next slot. A view is decoded into sm->next. */
enum cman_drop cman_learn_check_decision(struct cman_sm *sm,
					 const struct cman_from *from,
					 const struct cman_msg *msg);

#endif /* _CMAN_PROTO_CONSENSUS_H */
