// SPDX-License-Identifier: GPL-2.0-only
/*
 * Multi-Paxos among the members of the current view: sending and receiving the proposer's and
 * acceptor's messages, and catching up on missed decisions. paxos.c implements the algorithm,
 * quorum.c decides which replies are sufficient, and liveness.c selects the coordinator.
 */
#include "consensus.h"
#include "emit.h"
#include "liveness.h"
#include "quorum.h"
#include "wide.h"

static void consensus_send_request(struct cman_sm *sm, cman_set dst, u8 type)
{
	const struct cman_leader *leader = &sm->paxos.leader;
	struct cman_msg msg;

	cman_msg_init(sm, &msg, type);
	msg.slot = sm->paxos.slot + 1;
	msg.ballot = leader->ballot;
	msg.decided = leader->decided;
	if (type == CMAN_MSG_ACCEPT) {
		msg.ended = sm->recover.ended;
		msg.value = leader->value;
		msg.value_len = leader->len;
	}
	cman_send(sm, dst, &msg);
}

static void consensus_start_prepare_phase(struct cman_sm *sm)
{
	if (!cman_paxos_prepare(&sm->paxos))
		return;
	cman_log(sm, CMAN_LOG_PREPARE, sm->self, sm->state.generation, sm->paxos.leader.ballot);
	sm->consensus.started_ms = sm->now;
	consensus_send_request(sm, sm->members, CMAN_MSG_PREPARE);
}

void cman_consensus_propose(struct cman_sm *sm)
{
	if (!cman_paxos_propose(&sm->paxos))
		return;
	sm->consensus.ended |= sm->recover.ended;
	sm->consensus.started_ms = sm->now;
	consensus_send_request(sm, sm->members, CMAN_MSG_ACCEPT);
}

/* Become leader, and re-propose any value accepted under an earlier ballot (safety.rst, P4). */
static void consensus_become_leader(struct cman_sm *sm)
{
	u64 ballot = cman_paxos_become_leader(&sm->paxos);

	if (!ballot)
		return;
	cman_log(sm, CMAN_LOG_RECOVERED, sm->self, sm->paxos.slot + 1, ballot);
	cman_consensus_propose(sm);
}

void cman_consensus_try_become_leader(struct cman_sm *sm)
{
	const struct cman_leader *leader = &sm->paxos.leader;

	if (leader->phase == CMAN_IDLE && cman_coordinator(sm) == sm->self &&
	    sm->now >= sm->consensus.not_before_ms)
		consensus_start_prepare_phase(sm);
	if (leader->phase == CMAN_PREPARING && cman_paxos_quorum_reached(sm, leader->answered))
		consensus_become_leader(sm);
}

bool cman_consensus_can_propose(const struct cman_sm *sm)
{
	return sm->paxos.leader.phase == CMAN_LEADING &&
	       !sm->paxos.leader.proposing && cman_coordinator(sm) == sm->self;
}

size_t cman_consensus_max_batch_len(const struct cman_sm *sm)
{
	u64 slot = sm->paxos.slot;
	size_t used = 0;
	u32 i;

	cman_for_each(i, sm->members & ~cman_self_bit(sm))
		slot = min_t(u64, slot, cman_member_learned_slot(sm, i));
	if (slot + CMAN_RING <= sm->paxos.slot)
		return 0;
	if (sm->config.wide_batches)
		return CMAN_WIDE_BATCH_MAX;
	slot = max_t(u64, slot, sm->view_slot);
	while (slot++ < sm->paxos.slot)
		used += sm->paxos.ring[slot % CMAN_RING].len;
	return used < CMAN_RING_BYTES ? CMAN_RING_BYTES - used : 0;
}

/*
 * Return true if @value may be delivered without waiting for a DECIDE (early delivery). All of the
 * following must hold:
 * - early_delivery is set, and @value is a batch.
 * - This node and node @index together are a majority. One of the two is the proposer, which has
 *   already accepted the batch, so the batch is decided as soon as the other node accepts it.
 * - No acceptor has been fenced or has restarted. Otherwise, only the proposer can evaluate the
 *   quorum.
 */
static bool can_skip_decide_msg_for_node(const struct cman_sm *sm, u32 index, const u8 *value)
{
	cman_set both = cman_self_bit(sm) | cman_bit(index);

	if (!sm->config.early_delivery || value[0] != CMAN_VALUE_BATCH ||
	    sm->consensus.ended)
		return false;
	return cman_is_majority(sm, both);
}

/* Return the nodes that cannot infer the decision themselves and need a DECIDE. */
static cman_set nodes_needing_decide_msg(const struct cman_sm *sm)
{
	const u8 *value = sm->paxos.leader.value;
	cman_set recipients = 0;
	u32 i;

	/* Send a decided view to all configured nodes, so that the joiners get it too. */
	if (value[0] == CMAN_VALUE_VIEW)
		return sm->all;
	cman_for_each(i, sm->members)
		if (!can_skip_decide_msg_for_node(sm, i, value))
			recipients |= cman_bit(i);
	return recipients;
}

/* Announce the decision without repeating the value, which the members have in their ACCEPT. */
static void consensus_announce_wide_batch(struct cman_sm *sm)
{
	struct cman_msg msg;

	cman_msg_init(sm, &msg, CMAN_MSG_COMMIT);
	msg.decided = sm->paxos.slot + 1;
	msg.slot = msg.decided + 1;
	msg.ballot = sm->paxos.leader.ballot;
	cman_send(sm, sm->members, &msg);
	/* This batch's ACCEPT has reported the previous decision. */
	sm->consensus.unnotified = 0;
}

bool cman_consensus_announce_if_decided(struct cman_sm *sm)
{
	const struct cman_leader *leader = &sm->paxos.leader;
	struct cman_msg msg;
	cman_set recipients;

	if (leader->phase != CMAN_LEADING || !leader->proposing ||
	    !cman_paxos_quorum_reached(sm, leader->answered))
		return false;
	if (cman_is_wide_batch(sm, leader->value, leader->len)) {
		consensus_announce_wide_batch(sm);
		return true;
	}
	recipients = nodes_needing_decide_msg(sm);
	cman_msg_init(sm, &msg, CMAN_MSG_DECIDE);
	msg.slot = sm->paxos.slot + 1;
	msg.value = leader->value;
	msg.value_len = leader->len;
	cman_send(sm, recipients, &msg);
	if (sm->config.always_send_decide)
		sm->consensus.unnotified = sm->members & ~cman_self_bit(sm) & ~recipients;
	return true;
}

void cman_consensus_flush_decide_msg(struct cman_sm *sm)
{
	if (sm->consensus.unnotified && !sm->paxos.leader.proposing)
		cman_send_decisions(sm, sm->consensus.unnotified, sm->paxos.slot - 1);
	sm->consensus.unnotified = 0;
}

/* Retransmit the current PREPARE or ACCEPT to the acceptors that have not replied. */
void cman_consensus_tick(struct cman_sm *sm)
{
	const struct cman_leader *leader = &sm->paxos.leader;
	bool wide = cman_is_wide_batch(sm, leader->value, leader->len);
	cman_set missing;
	/*
	 * Wait one heartbeat interval before resending an ACCEPT. With early delivery, an acceptor
	 * may have delivered the value already, and would answer the duplicate with a DECIDE. A
	 * wide batch is too expensive to resend before it can have been lost.
	 */
	bool in_flight = (wide || (sm->config.early_delivery && !sm->config.always_send_decide)) &&
			 sm->now - sm->consensus.started_ms < sm->config.heartbeat_ms;

	if (leader->phase == CMAN_PREPARING && cman_coordinator(sm) != sm->self)
		cman_paxos_step_down(&sm->paxos);
	missing = sm->members & ~leader->answered;
	if (leader->phase == CMAN_PREPARING) {
		consensus_send_request(sm, missing, CMAN_MSG_PREPARE);
	} else if (leader->phase == CMAN_LEADING && leader->proposing && !in_flight) {
		if (wide)
			cman_pause_wide_batches(sm);
		consensus_send_request(sm, missing, CMAN_MSG_ACCEPT);
	}
}

static enum cman_drop consensus_send_nack(struct cman_sm *sm, u32 index)
{
	struct cman_msg msg;

	cman_msg_init(sm, &msg, CMAN_MSG_NACK);
	msg.slot = sm->paxos.slot + 1;
	msg.ballot = sm->paxos.acceptor.promised;
	cman_send(sm, cman_bit(index), &msg);
	return CMAN_DROP_STALE;
}

static enum cman_drop consensus_recv_prepare(struct cman_sm *sm,
					     const struct cman_from *from,
					     const struct cman_msg *in)
{
	const struct cman_acceptor *acceptor = &sm->paxos.acceptor;
	struct cman_msg msg;

	cman_paxos_observe_ballot(&sm->paxos, in->ballot);
	if (!cman_paxos_promise(&sm->paxos, in->ballot))
		return consensus_send_nack(sm, from->index);
	cman_msg_init(sm, &msg, CMAN_MSG_PROMISE);
	msg.slot = in->slot;
	msg.ballot = in->ballot;
	msg.accepted = acceptor->ballot;
	msg.value = acceptor->value;
	msg.value_len = acceptor->ballot ? acceptor->len : 0;
	cman_send(sm, cman_bit(from->index), &msg);
	return CMAN_DROP_NONE;
}

static enum cman_drop consensus_recv_accept(struct cman_sm *sm,
					    const struct cman_from *from,
					    const struct cman_msg *in)
{
	enum cman_drop drop = cman_value_decode_and_validate(sm, in->generation, in->value,
							     in->value_len);
	struct cman_msg msg;

	if (drop)
		return drop;
	if (!cman_paxos_accept(&sm->paxos, in->ballot, in->value, (u32)in->value_len))
		return consensus_send_nack(sm, from->index);
	sm->consensus.ended |= in->ended & sm->members & ~cman_self_bit(sm);
	cman_msg_init(sm, &msg, CMAN_MSG_ACCEPTED);
	msg.slot = in->slot;
	msg.ballot = in->ballot;
	cman_send(sm, cman_bit(from->index), &msg);
	return CMAN_DROP_NONE;
}

static enum cman_drop consensus_recv_promise(struct cman_sm *sm,
					     const struct cman_from *from,
					     const struct cman_msg *in)
{
	enum cman_drop drop = CMAN_DROP_NONE;

	if (in->accepted)
		drop = cman_value_decode_and_validate(sm, in->generation, in->value, in->value_len);
	if (drop)
		return drop;
	return cman_paxos_recv_promise(&sm->paxos, from->index, in->ballot,
				       in->accepted, in->value,
				       (u32)in->value_len) ?
	       CMAN_DROP_NONE : CMAN_DROP_STALE;
}

/* Check that @msg comes from a member and is for the next slot of the current generation. */
static enum cman_drop consensus_check_slot_or_resync(struct cman_sm *sm,
						     const struct cman_from *from,
						     const struct cman_msg *msg)
{
	bool is_request = msg->type == CMAN_MSG_PREPARE ||
			  msg->type == CMAN_MSG_ACCEPT;

	if (msg->slot <= sm->paxos.slot) {
		if (is_request && from->member)
			cman_send_decisions(sm, cman_bit(from->index), msg->slot - 1);
		else if (is_request)
			cman_send_evicted_msg(sm, from);
		return CMAN_DROP_STALE;
	}
	if (msg->slot > sm->paxos.slot + 1 || msg->generation > sm->state.generation) {
		cman_request_decisions(sm, from->index);
		return CMAN_DROP_STALE;
	}
	if (!from->member || msg->generation != sm->state.generation ||
	    cman_must_ignore_paxos_msg(sm, from, msg))
		return CMAN_DROP_STALE;
	if (is_request && (u32)msg->ballot != cman_nodeid(sm, from->index))
		return CMAN_DROP_RANGE;
	return CMAN_DROP_NONE;
}

static enum cman_drop consensus_dispatch(struct cman_sm *sm, const struct cman_from *from,
					 const struct cman_msg *msg)
{
	switch (msg->type) {
	case CMAN_MSG_PREPARE:
		return consensus_recv_prepare(sm, from, msg);
	case CMAN_MSG_ACCEPT:
		return consensus_recv_accept(sm, from, msg);
	case CMAN_MSG_PROMISE:
		return consensus_recv_promise(sm, from, msg);
	case CMAN_MSG_ACCEPTED:
		return cman_paxos_recv_accepted(&sm->paxos, from->index,
						msg->ballot) ?
		       CMAN_DROP_NONE : CMAN_DROP_STALE;
	case CMAN_MSG_COMMIT:
		return CMAN_DROP_NONE;
	default:
		return cman_paxos_recv_nack(&sm->paxos, msg->ballot) ?
		       CMAN_DROP_NONE : CMAN_DROP_STALE;
	}
}

static bool sender_is_in_same_view(const struct cman_sm *sm, const struct cman_from *from,
				   const struct cman_msg *msg)
{
	return sm->role == CMAN_ROLE_MEMBER && from->member &&
	       cman_uuid_equal(&msg->uuid, &sm->state.uuid) &&
	       msg->generation == sm->state.generation;
}

enum cman_drop cman_consensus_recv(struct cman_sm *sm,
				   const struct cman_from *from,
				   const struct cman_msg *msg)
{
	bool was_leading = sm->paxos.leader.phase != CMAN_IDLE;
	enum cman_drop drop;

	if (sm->role != CMAN_ROLE_MEMBER)
		return CMAN_DROP_STATE;
	if (!cman_uuid_equal(&msg->uuid, &sm->state.uuid))
		return CMAN_DROP_UUID;
	drop = consensus_check_slot_or_resync(sm, from, msg);
	if (drop)
		return drop;
	drop = consensus_dispatch(sm, from, msg);
	/* Another node has a higher ballot. Back off to avoid dueling proposers. */
	if (was_leading && sm->paxos.leader.phase == CMAN_IDLE)
		sm->consensus.not_before_ms = sm->now +
			(1 + (u32)(sm->random & 3)) * sm->config.heartbeat_ms;
	return drop;
}

/*
 * An ACCEPT may overtake the DECIDE for the previous slot. Each ACCEPT therefore names the last
 * slot decided under the same ballot, and can stand in for that DECIDE. A COMMIT does only that.
 * Apply the same checks to both as to a DECIDE.
 */
bool cman_accept_implies_prev_decision(const struct cman_sm *sm,
				       const struct cman_from *from,
				       const struct cman_msg *msg)
{
	if ((msg->type != CMAN_MSG_ACCEPT && msg->type != CMAN_MSG_COMMIT) ||
	    !sender_is_in_same_view(sm, from, msg) ||
	    !cman_paxos_accepted_value_is_decided(&sm->paxos, msg->ballot, msg->decided) ||
	    (u32)msg->ballot != cman_nodeid(sm, from->index))
		return false;
	/* The previous decision must be a batch: after a view, a new ballot would have started. */
	return sm->paxos.acceptor.value[0] == CMAN_VALUE_BATCH &&
	       !cman_must_ignore_paxos_msg(sm, from, msg) && !sm->busy &&
	       !sm->config.single_decision;
}

/*
 * A node that accepts a value for a slot must have learned all earlier slots. An ACCEPTED therefore
 * proves the sender's progress even if the slot has already been decided. Do not ignore such late
 * replies: the slowest member always replies after the decision, and would appear stuck.
 */
bool cman_msg_proves_prev_slots_learned(const struct cman_sm *sm,
					const struct cman_from *from,
					const struct cman_msg *msg)
{
	const struct cman_leader *leader = &sm->paxos.leader;

	if (!sender_is_in_same_view(sm, from, msg) || cman_must_ignore_paxos_msg(sm, from, msg))
		return false;
	if (msg->slot <= sm->paxos.slot)
		return msg->type == CMAN_MSG_ACCEPTED &&
		       leader->phase == CMAN_LEADING &&
		       msg->ballot == leader->ballot;
	return msg->slot == sm->paxos.slot + 1;
}

bool cman_learn_msg_reports_progress(const struct cman_sm *sm, const struct cman_from *from,
				     const struct cman_msg *msg)
{
	return sender_is_in_same_view(sm, from, msg) && msg->slot <= sm->paxos.slot &&
	       cman_member_knows_wide_batches(sm, from->index) &&
	       !cman_must_ignore_paxos_msg(sm, from, msg);
}

bool cman_can_deliver_before_decide(const struct cman_sm *sm,
				    const struct cman_from *from,
				    const struct cman_msg *msg)
{
	return msg->type == CMAN_MSG_ACCEPT && !sm->busy &&
	       can_skip_decide_msg_for_node(sm, from->index, msg->value);
}

void cman_consensus_exclude_acceptors(struct cman_sm *sm, cman_set members)
{
	sm->consensus.ended |= members;
}

void cman_consensus_view_changed(struct cman_sm *sm)
{
	cman_paxos_reset_ballots(&sm->paxos);
	sm->consensus.not_before_ms = 0;
	sm->consensus.ended = 0;
}

/*
 * Detect that the two nodes of a two_node cluster have storage-fenced each other and are both still
 * running. Neither node may continue in that case.
 *
 * Return true if the peer is not in our view but has our generation number, which shows that each
 * node has decided a view without the other. Even an old packet is proof, because the peer could
 * decide its view only after fencing this node.
 */
static bool is_mutually_fenced(const struct cman_sm *sm, const struct cman_from *from,
			       const struct cman_msg *msg)
{
	return sm->config.two_node && !from->member &&
	       msg->generation == sm->state.generation;
}

/* Resend the current view to a joiner that was admitted but has not learned of its admission. */
static void resend_view_to_joiner(struct cman_sm *sm, const struct cman_from *from)
{
	u32 coordinator = cman_coordinator(sm);

	if (from->member &&
	    (coordinator == sm->self || coordinator == from->index))
		cman_send_decisions(sm, cman_bit(from->index), sm->view_slot - 1);
}

bool cman_consensus_recv_hello(struct cman_sm *sm, const struct cman_from *from,
			       const struct cman_msg *msg)
{
	cman_set ended = cman_fenced_or_restarted_members(sm);
	bool in_generation = msg->generation == sm->state.generation;

	if (msg->role != CMAN_ROLE_MEMBER) {
		resend_view_to_joiner(sm, from);
		return false;
	}
	if (!cman_uuid_equal(&msg->uuid, &sm->state.uuid) ||
	    (!sm->config.two_node && !from->member && in_generation)) {
		/*
		 * The peer is in another cluster, or its view differs from ours but has the same
		 * generation number. Evict the peer if this node is quorate and the peer is not.
		 * EVICTED names the incarnation, so a replayed packet cannot evict a later
		 * incarnation.
		 */
		if (sm->quorate.is_quorate && !(msg->flags & CMAN_HELLO_QUORATE))
			cman_send_evicted_msg(sm, from);
	} else if (is_mutually_fenced(sm, from, msg)) {
		cman_send_evicted_msg(sm, from);
		return true;
	} else if (from->member && (ended & cman_bit(from->index))) {
		/* The member was fenced but is still running, so send it EVICTED. */
		cman_send_evicted_msg(sm, from);
	} else if (msg->slot > sm->paxos.slot) {
		cman_request_decisions(sm, from->index);
	} else if (!from->member) {
		cman_send_evicted_msg(sm, from);
	} else if (in_generation && sm->paxos.leader.phase == CMAN_LEADING &&
		   msg->ballot > sm->paxos.leader.ballot) {
		/* The peer has promised a higher ballot than ours, so stop leading. */
		cman_paxos_step_down(&sm->paxos);
	}
	return false;
}

enum cman_drop cman_consensus_recv_learn(struct cman_sm *sm,
					 const struct cman_from *from,
					 const struct cman_msg *msg)
{
	const struct cman_leader *leader = &sm->paxos.leader;
	cman_set accepted = leader->proposing ? leader->answered : 0;

	if (sm->role != CMAN_ROLE_MEMBER)
		return CMAN_DROP_STATE;
	if (!cman_uuid_equal(&msg->uuid, &sm->state.uuid))
		return CMAN_DROP_UUID;
	if (from->member)
		cman_send_decisions(sm, cman_bit(from->index), msg->slot);
	else if (msg->slot < sm->paxos.slot)
		cman_send_evicted_msg(sm, from);
	/*
	 * The member has dropped the current ACCEPT, and would miss each later one in turn while
	 * messages keep coming. If it still lacks decisions, either message makes it ask again.
	 */
	if (cman_learn_msg_reports_progress(sm, from, msg) && leader->phase == CMAN_LEADING)
		consensus_send_request(sm, cman_bit(from->index) & ~accepted,
				       leader->proposing ? CMAN_MSG_ACCEPT : CMAN_MSG_COMMIT);
	return CMAN_DROP_NONE;
}

static bool incarnation_is_member(struct cman_sm *sm, u32 nodeid, u64 incarnation)
{
	u32 index = cman_node_index(&sm->config.nodes, nodeid);

	return index != CMAN_NO_INDEX && cman_is_member(sm, index, incarnation);
}

/*
 * Return true if the decision in @msg is consistent with the local view. A batch is consistent if
 * it comes from a member. A new view (in sm->next) is consistent if it lists every current member
 * as remaining or departed.
 *
 * This check rejects decisions that were made in an abandoned view. A view is abandoned if all
 * nodes that learned it are fenced or restarted. The survivors then decide another view with the
 * same generation, so the generation cannot tell the two apart. Decisions from the abandoned view
 * can still arrive in a replayed packet or from a storage-fenced node.
 */
static bool decision_is_valid_for_view(struct cman_sm *sm, const struct cman_from *from,
				       const struct cman_msg *msg)
{
	const struct cman_state *next = &sm->next;
	u32 nr_matched = next->nr_departed, i;

	if (msg->value[0] == CMAN_VALUE_BATCH)
		return from->member;
	for (i = 0; i < next->nr_members; i++) {
		const struct cman_entry *entry = &next->members[i];

		if (entry->joined_generation == next->generation)
			continue;
		if (!incarnation_is_member(sm, entry->nodeid, entry->incarnation))
			return false;
		nr_matched++;
	}
	for (i = 0; i < next->nr_departed; i++)
		if (!incarnation_is_member(sm, next->departed[i].nodeid,
					   next->departed[i].incarnation))
			return false;
	return nr_matched == sm->state.nr_members;
}

enum cman_drop cman_consensus_check_decide_or_resync(struct cman_sm *sm,
						     const struct cman_from *from,
						     const struct cman_msg *msg)
{
	enum cman_drop drop;

	if (!cman_uuid_equal(&msg->uuid, &sm->state.uuid))
		return CMAN_DROP_UUID;
	if (sm->busy)
		return CMAN_DROP_STATE;
	if (msg->slot > sm->paxos.slot + 1)
		cman_request_decisions(sm, from->index);
	if (msg->slot != sm->paxos.slot + 1 ||
	    msg->generation != sm->state.generation ||
	    cman_must_ignore_paxos_msg(sm, from, msg))
		return CMAN_DROP_STALE;
	drop = cman_value_decode_and_validate(sm, msg->generation, msg->value, msg->value_len);
	if (drop)
		return drop;
	return decision_is_valid_for_view(sm, from, msg) ? CMAN_DROP_NONE : CMAN_DROP_STALE;
}
