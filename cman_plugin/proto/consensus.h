/* SPDX-License-Identifier: GPL-2.0-only */
#ifndef _CMAN_PLUGIN_PROTO_CONSENSUS_H
#define _CMAN_PLUGIN_PROTO_CONSENSUS_H

#include "state.h"

/*
 * The members of the current view agree on the next decision. paxos.c has the
 * algorithm, accounts.c says whose answers count, coordinator.c who leads; here are the
 * messages.
 */

/* The leader: begins when it is this node's turn, and goes on when it can. */
void cman_consensus_try_lead(struct cman_sm *sm);
/* Is it to propose something new? */
bool cman_consensus_can_propose(const struct cman_sm *sm);
/* How many bytes of records at most: nobody may fall too far behind. */
size_t cman_consensus_max_batch_len(const struct cman_sm *sm);
/* What is in paxos.leader.value, for the next slot. */
void cman_consensus_propose(struct cman_sm *sm);
/* True: enough have accepted it. The others are told; conclude it here. */
bool cman_consensus_try_decide(struct cman_sm *sm);
/* The last decision, if no proposal has followed that tells it. */
void cman_consensus_flush_decision(struct cman_sm *sm);
void cman_consensus_tick(struct cman_sm *sm);

/* PREPARE, PROMISE, NACK, ACCEPT, ACCEPTED. */
enum cman_drop cman_consensus_recv(struct cman_sm *sm,
				   const struct cman_from *from,
				   const struct cman_msg *msg);
/*
 * To be asked before cman_consensus_recv(): does it show that what this node accepted is decided?
 */
bool cman_consensus_implies_decision(const struct cman_sm *sm,
				     const struct cman_from *from,
				     const struct cman_msg *msg);
/* Does the message show that the sender knows everything before msg->slot? */
bool cman_consensus_proves_progress(const struct cman_sm *sm,
				    const struct cman_from *from,
				    const struct cman_msg *msg);
/*
 * To be asked after cman_consensus_recv(): was it decided by the ACCEPT that this node has
 * just taken?
 */
bool cman_consensus_can_deliver_early(const struct cman_sm *sm,
				      const struct cman_from *from,
				      const struct cman_msg *msg);

/* There is a new view: other nodes decide from now on. */
void cman_consensus_view_changed(struct cman_sm *sm);
/* Nothing is taken from these members any longer. */
void cman_consensus_mark_ended(struct cman_sm *sm, cman_set members);

/* Members compare where they are in the history, and catch up. */

/*
 * A member heard a HELLO: which of the two lacks something, or has ended? True:
 * both, for each of two nodes had the other fenced.
 */
bool cman_learn_recv_hello(struct cman_sm *sm, const struct cman_from *from,
			   const struct cman_msg *msg);
/* Another member asks for decisions. */
enum cman_drop cman_learn_recv_request(struct cman_sm *sm,
				       const struct cman_from *from,
				       const struct cman_msg *msg);
/* NONE: it is the decision for the next slot. A view is in sm->next then. */
enum cman_drop cman_learn_check_decision(struct cman_sm *sm,
					 const struct cman_from *from,
					 const struct cman_msg *msg);

#endif
