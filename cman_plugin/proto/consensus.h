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
void cman_decide_lead(struct cman_sm *sm);
/* Is it to propose something new? */
bool cman_decide_is_free(const struct cman_sm *sm);
/* How many bytes of records at most: nobody may fall too far behind. */
size_t cman_decide_room(const struct cman_sm *sm);
/* What is in paxos.leader.value, for the next slot. */
void cman_decide_propose(struct cman_sm *sm);
/* True: enough have accepted it. The others are told; conclude it here. */
bool cman_decide_finish(struct cman_sm *sm);
/* The last decision, if no proposal has followed that tells it. */
void cman_decide_tell(struct cman_sm *sm);
void cman_decide_tick(struct cman_sm *sm);

/* PREPARE, PROMISE, NACK, ACCEPT, ACCEPTED. */
enum cman_drop cman_decide_packet(struct cman_sm *sm,
				  const struct cman_from *from,
				  const struct cman_msg *msg);
/* To be asked before cman_decide_packet(): does it show that what this node accepted is decided? */
bool cman_decide_is_overtaken(const struct cman_sm *sm,
			      const struct cman_from *from,
			      const struct cman_msg *msg);
/* Does the message show that the sender knows everything before msg->slot? */
bool cman_decide_shows_slot(const struct cman_sm *sm,
			    const struct cman_from *from,
			    const struct cman_msg *msg);
/*
 * To be asked after cman_decide_packet(): was it decided by the ACCEPT that this node has
 * just taken?
 */
bool cman_decide_is_at_once(const struct cman_sm *sm,
			    const struct cman_from *from,
			    const struct cman_msg *msg);

/* There is a new view: other nodes decide from now on. */
void cman_decide_view(struct cman_sm *sm);
/* Nothing is taken from these members any longer. */
void cman_decide_off(struct cman_sm *sm, cman_set members);

/* Members compare where they are in the history, and catch up. */

/*
 * A member heard a HELLO: which of the two lacks something, or has ended? True:
 * both, for each of two nodes had the other fenced.
 */
bool cman_learn_hello(struct cman_sm *sm, const struct cman_from *from,
		      const struct cman_msg *msg);
/* Another member asks for decisions. */
enum cman_drop cman_learn_asked(struct cman_sm *sm,
				const struct cman_from *from,
				const struct cman_msg *msg);
/* NONE: it is the decision for the next slot. A view is in sm->next then. */
enum cman_drop cman_learn_decision(struct cman_sm *sm,
				   const struct cman_from *from,
				   const struct cman_msg *msg);

#endif
