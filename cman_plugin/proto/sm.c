// SPDX-License-Identifier: GPL-2.0-only
/*
 * The protocol state machine: takes one event and returns a list of actions. This file dispatches
 * the event to a subsystem, passes results between subsystems, and applies decisions until no
 * further progress is possible. The subsystems are:
 *
 *	detect		heartbeats and failure detection
 *	consensus	Multi-Paxos among the members (algorithm in paxos.c)
 *	quorum		the quorum rule and the quorate state
 *	recover		recovery from the loss of a majority
 *	view		choice of the next view
 *	reconfig	changes of the nodelist
 *	agreed		totally ordered messages
 *	bootstrap	forming a new cluster
 *	join, admit	joining, on the joiner and on the coordinator
 *	leave		leaving and eviction
 *
 * The subsystems share the helpers in nodelist.c, members.c, liveness.c and emit.c.
 */
#include "admit.h"
#include "agreed.h"
#include "bootstrap.h"
#include "consensus.h"
#include "detect.h"
#include "emit.h"
#include "join.h"
#include "leave.h"
#include "liveness.h"
#include "quorum.h"
#include "reconfig.h"
#include "recover.h"
#include "sm.h"
#include "view.h"

/* Maximum number of decisions per event. This limit bounds the length of the action list. */
#define MAX_DECISIONS_PER_EVENT (CMAN_BATCHES_PER_EVENT - 2)

void cman_sm_init(struct cman_sm *sm, const struct cman_config *config,
		  u64 incarnation, const struct vcs_join_info *join_info,
		  const struct vcs_uuid *uuid, u64 now_ms)
{
	memset(sm, 0, sizeof(*sm));
	sm->config = *config;
	cman_members_set_nodelist(sm, &config->nodes);
	sm->join_info = *join_info;
	sm->new_uuid = *uuid;
	sm->incarnation = incarnation;
	sm->paxos.nodeid = config->nodeid;
	sm->role = CMAN_ROLE_DISCOVERING;
	sm->join.discovery_start_ms = now_ms;
	sm->agreed.next_seq = 1;
}

static bool is_active_member(const struct cman_sm *sm)
{
	return sm->role == CMAN_ROLE_MEMBER && !sm->leave.lingering;
}

static void sm_publish_view(struct cman_sm *sm)
{
	struct cman_action *action = cman_emit_action(sm, CMAN_ACT_VIEW);
	struct cman_view *view;

	if (!action || sm->out->nr_views == CMAN_VIEWS_PER_EVENT) {
		sm->out->overflow = true;
		return;
	}
	view = &sm->out->views[sm->out->nr_views++];
	action->view = view;
	cman_get_current_view(sm, view);
}

/* Return the indexes at which @nodes adds, drops or replaces a node of the current nodelist. */
static cman_set changed_nodelist_indexes(const struct cman_sm *sm,
					 const struct cman_nodelist *nodes)
{
	cman_set same = 0;
	u32 i;

	cman_for_each(i, sm->all & cman_configured_nodes(nodes))
		if (nodes->node[i].nodeid == cman_nodeid(sm, i))
			same |= cman_bit(i);
	return (sm->all | cman_configured_nodes(nodes)) & ~same;
}

static void sm_set_nodelist(struct cman_sm *sm, const struct cman_nodelist *nodes)
{
	cman_set renumbered = changed_nodelist_indexes(sm, nodes), excused = sm->excused;
	u32 i;

	cman_admit_forget_joiners(sm, renumbered);
	cman_members_set_nodelist(sm, nodes);
	cman_detect_handle_nodelist_change(sm, renumbered);
	cman_bootstrap_reset(sm, 0);
	cman_log(sm, CMAN_LOG_NODELIST, sm->self, nodes->version, cman_set_to_u64(sm->eligible));
	cman_for_each(i, sm->excused & sm->all & ~excused)
		cman_log(sm, CMAN_LOG_WITNESS_PROVEN, i, 0, 0);
}

static void sm_request_nodelist_store(struct cman_sm *sm)
{
	struct cman_action *action = cman_emit_action(sm, CMAN_ACT_STORE_NODELIST);

	if (action)
		action->nodelist = &sm->config.nodes;
}

/*
 * Adopt a nodelist that did not arrive in a view. Store it on disk immediately if it is forced,
 * has outdated nodes (safety.rst, T5) or removes this node (T3). Any other nodelist is stored with
 * this node's first view, so that only decided nodelists reach the disk.
 *
 * Return the nodes that the nodelist newly excludes from membership. If the nodelist is forced,
 * those nodes are assumed to be powered off.
 */
static cman_set sm_adopt_nodelist(struct cman_sm *sm, const struct cman_nodelist *nodes)
{
	cman_set off, ended;

	if (!nodes)
		return 0;
	off = sm->eligible & ~cman_nodes_eligible_to_join(nodes);
	sm_set_nodelist(sm, nodes);
	/*
	 * Ignore any decisions still in flight from the members that were excluded, or that were
	 * missing when quorum was forced (safety.rst, P7).
	 */
	ended = off | (cman_nodes_with_outdated_nodelist(nodes) & ~cman_live_nodes(sm));
	ended &= sm->members & ~cman_self_bit(sm);
	cman_recover_exclude_acceptors(sm, ended);
	cman_consensus_exclude_acceptors(sm, ended);
	if (nodes->forced)
		sm->join.survivor = cman_self_predates_forced_quorum(sm, nodes);
	if (nodes->forced || cman_nodes_with_outdated_nodelist(nodes) || cman_self_is_removed(sm))
		sm_request_nodelist_store(sm);
	if (cman_self_is_removed(sm) && sm->role == CMAN_ROLE_MEMBER)
		cman_sm_terminate(sm, CMAN_ACT_EVICTED, VCS_LEAVE_REMOVED);
	return off;
}

/*
 * On a member, adopt the next step of an interrupted nodelist change (safety.rst, T6). Store the
 * nodelist at once, because it may describe the fence devices that are needed to regain quorum.
 */
static void sm_adopt_next_step(struct cman_sm *sm, const struct cman_nodelist *nodes)
{
	sm_set_nodelist(sm, nodes);
	sm_request_nodelist_store(sm);
	cman_recover_nodelist_changed(sm);
}

static void sm_handle_reconfig(struct cman_sm *sm, const struct cman_event *event)
{
	const struct cman_nodelist *forced;

	if (sm->busy || sm->leave.lingering) {
		sm->out->result = -EBUSY;
		return;
	}
	forced = cman_reconfig_handle_request(sm, event->reconfig.nodes, event->reconfig.force);
	if (forced)
		cman_bootstrap_reset(sm, sm_adopt_nodelist(sm, forced));
}

/* Install sm->next, which has been decided, as the current view. */
static void sm_install_view(struct cman_sm *sm)
{
	u64 version = sm->next.nodes.version;

	if (version > sm->config.nodes.version)
		sm_set_nodelist(sm, &sm->next.nodes);
	if (version != sm->state.nodes.version)
		sm_request_nodelist_store(sm);
	cman_members_install_view(sm);
	sm->view_slot = sm->paxos.slot;
	cman_consensus_view_changed(sm);
	cman_leave_view_changed(sm);
	cman_recover_view_changed(sm);
	cman_detect_view_changed(sm);
	cman_admit_view_changed(sm);
	cman_agreed_view_changed(sm);
	if (cman_is_member(sm, sm->self, sm->incarnation))
		sm_publish_view(sm);
	else
		cman_leave_handle_own_removal(sm);
}

/* True if the view in sm->next has another joint nodelist of the version that this node adopted. */
static bool next_view_has_other_joint(const struct cman_sm *sm)
{
	return cman_is_joint_config(&sm->config.nodes) &&
	       sm->next.nodes.version == sm->config.nodes.version &&
	       !cman_next_view_has_our_nodelist(sm);
}

/*
 * Apply the decision for the next slot, which is a batch of messages or a view. Leave the cluster
 * if the view conflicts with a nodelist that was forced or adopted.
 */
static void sm_apply_decision(struct cman_sm *sm, const struct cman_decision *decided)
{
	if (decided->value[0] == CMAN_VALUE_BATCH)
		cman_agreed_deliver_batch(sm, decided->value, decided->len);
	else if (!cman_value_decode_and_validate(sm, decided->generation, decided->value,
						 decided->len) && !next_view_has_other_joint(sm))
		sm_install_view(sm);
	else
		cman_sm_terminate(sm, CMAN_ACT_EVICTED, VCS_LEAVE_INCONSISTENT);
}

static void sm_learn_value(struct cman_sm *sm, const u8 *value, size_t len)
{
	sm_apply_decision(sm, cman_paxos_decide(&sm->paxos, sm->state.generation, value,
						(u32)len));
}

/* Handle a DECIDE on a non-member. This node becomes a member if the decided view admits it. */
static enum cman_drop sm_try_become_member(struct cman_sm *sm, const struct cman_msg *msg)
{
	enum cman_drop drop = cman_has_removal_notice(sm) ? CMAN_DROP_STATE :
			      cman_join_validate_view_or_abort(sm, msg);

	if (drop)
		return drop;
	sm->role = CMAN_ROLE_MEMBER;
	/* This may be a second cluster, which has formed since quorum was forced elsewhere. */
	sm->join.met = 0;
	sm->join.admitted_ms = sm->now;
	sm->quorate.last_ms = sm->now;
	cman_paxos_learn(&sm->paxos, msg->slot, msg->generation, msg->value,
			 (u32)msg->value_len);
	sm_install_view(sm);
	return CMAN_DROP_NONE;
}

static void sm_detect_between_ticks(struct cman_sm *sm)
{
	if (is_active_member(sm) && cman_detect_between_ticks(sm))
		sm->hello_due = true;
}

static enum cman_drop sm_recv_hello(struct cman_sm *sm, const struct cman_from *from,
				    const struct cman_msg *msg)
{
	cman_bootstrap_cancel_confirmations(sm, from);
	cman_detect_recv_hello(sm, from, msg);
	cman_paxos_observe_ballot(&sm->paxos, msg->ballot);
	if (msg->version <= sm->config.nodes.version)
		sm->join.met |= cman_bit(from->index);
	if (sm->role != CMAN_ROLE_MEMBER) {
		if (msg->role == CMAN_ROLE_MEMBER && !cman_self_is_removed(sm) &&
		    !cman_has_removal_notice(sm))
			cman_join_start_or_continue(sm, from->index);
	} else if (msg->role == CMAN_ROLE_MEMBER &&
		   cman_is_dismissed_witness(sm, from->index, from->incarnation)) {
		cman_send_evicted_msg(sm, from);
	} else if (cman_consensus_recv_hello(sm, from, msg)) {
		sm->leave.mutually_fenced = true;
	} else {
		cman_leave_if_other_cluster_wins(sm, msg);
	}
	if (from->member && (msg->unreachable & sm->members))
		sm_detect_between_ticks(sm);
	return CMAN_DROP_NONE;
}

/* Record a HELLO from a node that is not in the nodelist, and drop any other message. */
static enum cman_drop sm_recv_from_unknown_node(struct cman_sm *sm, u32 nodeid,
						const struct cman_msg *msg)
{
	if (msg->type == CMAN_MSG_HELLO) {
		cman_detect_add_unknown_node(sm, nodeid, msg->role);
		cman_leave_if_other_cluster_wins(sm, msg);
	}
	return CMAN_DROP_SENDER;
}

/*
 * Handle a message from a node that was deleted from the nodelist. A sender that cannot adopt our
 * nodelist might run its own cluster, and deleted nodes are never fenced. So record such a sender
 * as an unknown node. An unknown node prevents a cluster from forming (safety.rst, P9).
 */
static enum cman_drop sm_recv_from_deleted_node(struct cman_sm *sm, const struct cman_from *from,
						const struct cman_msg *msg)
{
	u32 nodeid = cman_nodeid(sm, from->index);

	if (msg->type != CMAN_MSG_HELLO || msg->origin != cman_initial_nodelist_digest(sm) ||
	    msg->version > sm->config.nodes.version)
		return sm_recv_from_unknown_node(sm, nodeid, msg);
	cman_detect_recv_deleted_node_hello(sm, nodeid, msg->role);
	if (msg->role == CMAN_ROLE_MEMBER && sm->quorate.is_quorate)
		cman_send_evicted_msg(sm, from);
	return CMAN_DROP_SENDER;
}

/* Handle a removal notice. If this node is a member, it leaves immediately (safety.rst, T3). */
static enum cman_drop sm_recv_removal_notice(struct cman_sm *sm,
					     const struct cman_removal_notice *notice)
{
	sm->reconfig.removed_in = max_t(u64, sm->reconfig.removed_in, notice->version);
	if (!cman_has_removal_notice(sm) || cman_self_is_removed(sm))
		return CMAN_DROP_STALE;
	if (is_active_member(sm))
		cman_sm_terminate(sm, CMAN_ACT_EVICTED, VCS_LEAVE_REMOVED);
	return CMAN_DROP_NONE;
}

/* The notice counts only for the incarnation that sent it, and ends no fence (safety.rst, P14). */
static enum cman_drop sm_recv_death_notice(struct cman_sm *sm, u32 nodeid, u64 incarnation)
{
	u32 index = cman_node_index(&sm->config.nodes, nodeid);

	if (index == CMAN_NO_INDEX || index == sm->self)
		return CMAN_DROP_SENDER;
	if (!is_active_member(sm) || !cman_is_member(sm, index, incarnation))
		return CMAN_DROP_STALE;
	/* The node is back already, and a fence for its old incarnation would now hit the new. */
	if (cman_rx_is_recent(sm, sm->detect.peers[index].other.last_rx_ms))
		return CMAN_DROP_STALE;
	if (!cman_detect_mark_dying(sm, index))
		return CMAN_DROP_DUPLICATE;
	cman_admit_require_new_challenge(sm, cman_recover_tick(sm));
	sm->hello_due = true;
	return CMAN_DROP_NONE;
}

static enum cman_drop sm_recv_nodelist(struct cman_sm *sm, const struct cman_msg *msg)
{
	const struct cman_nodelist *nodes = NULL;
	enum cman_drop drop = cman_reconfig_recv_nodelist(sm, msg, &nodes);

	if (nodes && !nodes->forced && sm->role == CMAN_ROLE_MEMBER)
		sm_adopt_next_step(sm, nodes);
	else
		sm_adopt_nodelist(sm, nodes);
	return drop;
}

static enum cman_drop sm_recv_paxos(struct cman_sm *sm,
				    const struct cman_from *from,
				    const struct cman_msg *msg)
{
	const struct cman_acceptor *acceptor = &sm->paxos.acceptor;
	enum cman_drop drop;

	if (cman_accept_implies_prev_decision(sm, from, msg))
		sm_learn_value(sm, acceptor->value, acceptor->len);
	if (cman_msg_proves_prev_slots_learned(sm, from, msg))
		cman_detect_set_learned_slot(sm, from->index, msg->slot - 1);
	drop = cman_consensus_recv(sm, from, msg);
	if (!drop && cman_can_deliver_before_decide(sm, from, msg))
		sm_learn_value(sm, msg->value, msg->value_len);
	return drop;
}

static enum cman_drop sm_recv_decide(struct cman_sm *sm,
				     const struct cman_from *from,
				     const struct cman_msg *msg)
{
	enum cman_drop drop;

	if (sm->role != CMAN_ROLE_MEMBER)
		return sm->busy ? CMAN_DROP_STATE : sm_try_become_member(sm, msg);
	drop = cman_consensus_check_decide_or_resync(sm, from, msg);
	if (!drop)
		sm_learn_value(sm, msg->value, msg->value_len);
	return drop;
}

static enum cman_drop sm_recv_join(struct cman_sm *sm, const struct cman_from *from,
				   const struct cman_msg *msg)
{
	enum cman_drop drop = cman_admit_recv_join(sm, from, msg);

	cman_recover_clear_continuously_present(sm, sm->admit.unbound);
	return drop;
}

/* Handle SUBMIT and LEAVE, which members send to the coordinator. */
static enum cman_drop sm_recv_submit_or_leave(struct cman_sm *sm,
					      const struct cman_from *from,
					      const struct cman_msg *msg)
{
	if (sm->role != CMAN_ROLE_MEMBER || !from->member)
		return CMAN_DROP_STATE;
	if (!cman_uuid_equal(&msg->uuid, &sm->state.uuid))
		return CMAN_DROP_UUID;
	if (msg->generation != sm->state.generation)
		return CMAN_DROP_STALE;
	if (cman_coordinator(sm) != sm->self)
		return CMAN_DROP_STATE;
	if (msg->type == CMAN_MSG_SUBMIT)
		return cman_agreed_recv_submit(sm, from->index, msg);
	cman_leave_record_request(sm, from->index);
	return CMAN_DROP_NONE;
}

static enum cman_drop sm_dispatch_msg(struct cman_sm *sm,
				      const struct cman_from *from,
				      const struct cman_msg *msg)
{
	switch (msg->type) {
	case CMAN_MSG_HELLO:
		return sm_recv_hello(sm, from, msg);
	case CMAN_MSG_PREPARE:
	case CMAN_MSG_PROMISE:
	case CMAN_MSG_NACK:
	case CMAN_MSG_ACCEPT:
	case CMAN_MSG_ACCEPTED:
	case CMAN_MSG_COMMIT:
		return sm_recv_paxos(sm, from, msg);
	case CMAN_MSG_DECIDE:
		return sm_recv_decide(sm, from, msg);
	case CMAN_MSG_LEARN:
		if (cman_learn_msg_reports_progress(sm, from, msg))
			cman_detect_set_learned_slot(sm, from->index, msg->slot);
		return cman_consensus_recv_learn(sm, from, msg);
	case CMAN_MSG_JOIN:
		return sm_recv_join(sm, from, msg);
	case CMAN_MSG_CHALLENGE:
	case CMAN_MSG_REFUSED:
		return cman_join_recv(sm, from, msg);
	case CMAN_MSG_EVICTED:
		return cman_leave_recv_evicted(sm, from, msg);
	case CMAN_MSG_LEAVE:
	case CMAN_MSG_SUBMIT:
		return sm_recv_submit_or_leave(sm, from, msg);
	default:
		return cman_bootstrap_recv(sm, from, msg);
	}
}

static enum cman_drop sm_handle_packet(struct cman_sm *sm, const struct cman_event *event)
{
	struct cman_from from = { .incarnation = event->packet.incarnation };
	enum cman_drop drop;
	struct cman_msg msg;

	from.index = event->packet.other_cluster ? CMAN_NO_INDEX :
		     cman_node_index(&sm->config.nodes, event->packet.nodeid);
	if (from.index == sm->self)
		return CMAN_DROP_SENDER;
	drop = cman_msg_decode(&msg, event->packet.data, event->packet.len);
	if (drop)
		return drop;
	if (msg.type == CMAN_MSG_NODELIST || msg.type == CMAN_MSG_RECONFIG)
		return sm_recv_nodelist(sm, &msg);
	if (from.index == CMAN_NO_INDEX)
		return sm_recv_from_unknown_node(sm, event->packet.nodeid, &msg);
	if (msg.type == CMAN_MSG_HELLO)
		cman_reconfig_recv_hello(sm, from.index, &msg);
	if (!(sm->all & cman_bit(from.index)))
		return sm_recv_from_deleted_node(sm, &from, &msg);
	from.member = sm->role == CMAN_ROLE_MEMBER &&
		      cman_is_member(sm, from.index, from.incarnation);
	if (sm->leave.lingering && msg.type != CMAN_MSG_HELLO)
		return CMAN_DROP_STATE;
	if (msg.type != CMAN_MSG_HELLO && msg.type != CMAN_MSG_JOIN &&
	    cman_is_dismissed_witness(sm, from.index, from.incarnation))
		return CMAN_DROP_STALE;
	if (from.member)
		cman_recover_clear_fenced_flag(sm, from.index);
	return sm_dispatch_msg(sm, &from, &msg);
}

/* This node was paused for @late_ms, so extend all timeouts by that amount. */
static void sm_extend_timeouts_after_pause(struct cman_sm *sm, u32 late_ms)
{
	if (late_ms <= 2 * sm->config.heartbeat_ms)
		return;
	cman_detect_extend_timeouts(sm, late_ms);
	cman_recover_extend_timeouts(sm, late_ms);
	cman_quorum_extend_timeouts(sm, late_ms);
	cman_bootstrap_extend_timeouts(sm, late_ms);
}

/*
 * Update sm->progress_age_ms, the time since the host last scheduled a process. Time during which
 * the whole host was paused does not count.
 */
static void sm_update_stall_time(struct cman_sm *sm, u32 age_ms, u32 late_ms)
{
	if (age_ms < sm->last_progress_age_ms)
		sm->paused_ms = 0;
	sm->last_progress_age_ms = age_ms;
	sm->paused_ms = min_t(u32, sm->paused_ms + late_ms, age_ms);
	sm->progress_age_ms = age_ms - sm->paused_ms;
}

static void sm_handle_tick(struct cman_sm *sm, const struct cman_event *event)
{
	u32 late_ms = event->tick.late_ms;

	sm_update_stall_time(sm, event->tick.progress_age_ms, late_ms);
	if (sm->leave.lingering) {
		cman_leave_resend_view_or_finish(sm);
		return;
	}
	sm_extend_timeouts_after_pause(sm, late_ms);
	cman_detect_tick(sm);
	if (sm->role == CMAN_ROLE_MEMBER) {
		sm->out->deadline_ms = cman_detect_next_deadline(sm);
		cman_admit_require_new_challenge(sm, cman_recover_tick(sm));
		cman_admit_tick(sm);
		cman_consensus_tick(sm);
		cman_agreed_tick(sm);
		cman_leave_tick(sm);
		if (cman_reconfig_tick(sm)) {
			cman_log(sm, CMAN_LOG_OUTDATED, sm->self, 0, 0);
			cman_sm_terminate(sm, CMAN_ACT_EVICTED, VCS_LEAVE_INCONSISTENT);
		}
	} else {
		cman_join_tick(sm);
		cman_bootstrap_tick(sm);
	}
}

static void sm_handle_fence_result(struct cman_sm *sm, u64 cookie, bool success)
{
	cman_admit_require_new_challenge(sm, cman_recover_handle_fence_result(sm, cookie, success));
	if (is_active_member(sm))
		cman_admit_require_new_challenge(sm, cman_recover_tick(sm));
}

static void sm_handle_event(struct cman_sm *sm, const struct cman_event *event)
{
	switch (event->type) {
	case CMAN_EV_TICK:
		sm_handle_tick(sm, event);
		break;
	case CMAN_EV_PACKET:
		sm->out->drop = sm_handle_packet(sm, event);
		break;
	case CMAN_EV_SUBMIT:
		sm->out->result = cman_agreed_submit(sm, event->submit.data, event->submit.len);
		break;
	case CMAN_EV_LEAVE:
		cman_leave_start(sm);
		break;
	case CMAN_EV_FENCED:
		sm_handle_fence_result(sm, event->fenced.cookie, event->fenced.success);
		break;
	case CMAN_EV_ADMIT:
		cman_admit_record_join_permission(sm, event->admit.cookie, event->admit.granted);
		break;
	case CMAN_EV_LOST:
		cman_detect_mark_disconnected(sm, event->lost.nodes);
		cman_admit_forget_joiners(sm, event->lost.nodes);
		break;
	case CMAN_EV_CONFIRM_OFF:
		sm->out->result =
			cman_nodeid_is_deleted(&sm->config.nodes, event->powered_off.nodeid) ?
				cman_detect_confirm_powered_off(sm, event->powered_off.nodeid) :
				cman_bootstrap_confirm_powered_off(sm, event->powered_off.nodeid);
		break;
	case CMAN_EV_RECONFIG:
		sm_handle_reconfig(sm, event);
		break;
	case CMAN_EV_STORED:
		sm->reconfig.stored = max_t(u64, sm->reconfig.stored, event->stored.version + 1);
		break;
	case CMAN_EV_REMOVAL_NOTICE:
		sm->out->drop = sm_recv_removal_notice(sm, &event->notice);
		break;
	case CMAN_EV_DEATH_NOTICE:
		sm->out->drop = sm_recv_death_notice(sm, event->death.nodeid,
						     event->death.incarnation);
		break;
	case CMAN_EV_DEADLINE:
		sm_detect_between_ticks(sm);
		sm->out->deadline_ms = cman_detect_next_deadline(sm);
		break;
	}
}

/* Propose a view if a change is pending, and otherwise a batch of agreed messages. */
static void sm_propose_next_value(struct cman_sm *sm)
{
	struct cman_leader *leader = &sm->paxos.leader;
	bool view_pending = false;

	if (!cman_view_build_next(sm, cman_detect_members_to_remove(sm),
				  cman_reconfig_next_nodelist(sm), &view_pending)) {
		if (view_pending)
			return;
		leader->len = cman_agreed_build_next_batch(sm, leader->value,
							   cman_consensus_max_batch_len(sm));
		if (!leader->len)
			return;
	}
	cman_consensus_propose(sm);
}

static void sm_run_consensus(struct cman_sm *sm)
{
	cman_consensus_try_become_leader(sm);
	if (cman_consensus_can_propose(sm) && !sm->more_events)
		sm_propose_next_value(sm);
	if (cman_consensus_announce_if_decided(sm))
		sm_apply_decision(sm, cman_paxos_decide_proposal(&sm->paxos,
								 sm->state.generation));
}

static void sm_update_quorum_or_self_evict(struct cman_sm *sm)
{
	if (is_active_member(sm))
		cman_leave_if_only_witnesses_remain(sm);
	if (!is_active_member(sm))
		return;
	if (sm->leave.mutually_fenced)
		cman_sm_terminate(sm, CMAN_ACT_EVICTED, VCS_LEAVE_FAILED);
	else
		cman_update_quorum_state(sm);
}

/*
 * Propose and apply as many decisions as possible. @start_slot is the last Paxos slot that was
 * decided before the current event.
 */
static void sm_propose_and_decide(struct cman_sm *sm, u64 start_slot)
{
	struct cman_msg decision;
	u32 i;

	if (sm->role == CMAN_ROLE_JOINING || cman_find_any_unknown_node(sm))
		cman_bootstrap_abort(sm);
	for (i = 0; i < MAX_DECISIONS_PER_EVENT && !sm->busy; i++) {
		u64 slot = sm->paxos.slot;

		if (sm->config.single_decision && slot != start_slot)
			break;
		/* Report a quorum change before any action that depends on it. */
		sm_update_quorum_or_self_evict(sm);
		if (is_active_member(sm))
			sm_run_consensus(sm);
		else if (sm->role == CMAN_ROLE_DISCOVERING &&
			 cman_bootstrap_advance(sm, &decision))
			sm_try_become_member(sm, &decision);
		if (sm->paxos.slot == slot || sm->out->nr_views == CMAN_VIEWS_PER_EVENT)
			break;
	}
	cman_consensus_flush_decide_msg(sm);
	sm_update_quorum_or_self_evict(sm);
}

static void sm_send_hello(struct cman_sm *sm)
{
	struct cman_msg msg;

	cman_msg_init(sm, &msg, CMAN_MSG_HELLO);
	msg.role = sm->role;
	msg.flags = sm->quorate.is_quorate ? CMAN_HELLO_QUORATE : 0;
	msg.ballot = sm->paxos.acceptor.promised;
	msg.unreachable = sm->detect.unreachable;
	msg.duplicates = sm->detect.duplicates;
	msg.min_slot = cman_min_learned_slot(sm);
	msg.votes = sm->quorate.votes;
	msg.in_grace = sm->detect.in_grace;
	msg.unknown_nodeid = sm->role == CMAN_ROLE_MEMBER ? 0 :
							    cman_find_unknown_node_seen_locally(sm);
	msg.progress_age_ms = (u32)min_t(u64, sm->progress_age_ms, ~0U);
	msg.options = sm->options;
	msg.stored = cman_reconfig_stored_version_to_report(sm);
	msg.version = sm->config.nodes.version;
	msg.origin = cman_initial_nodelist_digest(sm);
	cman_send(sm, sm->all, &msg);
}

void cman_sm_step(struct cman_sm *sm, const struct cman_event *event, struct cman_actions *actions)
{
	u64 slot;

	actions->nr = 0;
	actions->nr_views = 0;
	actions->used = 0;
	actions->overflow = false;
	actions->drop = CMAN_DROP_NONE;
	actions->result = 0;
	actions->deadline_ms = 0;
	sm->out = actions;
	sm->now = event->now_ms;
	sm->random = event->random;
	sm->busy = event->busy;
	sm->more_events = event->more_events;
	sm->link_unstable = event->link_unstable;
	sm->hello_due = event->type == CMAN_EV_TICK;
	if (sm->role == CMAN_ROLE_ENDED) {
		if (event->type == CMAN_EV_SUBMIT || event->type == CMAN_EV_RECONFIG)
			actions->result = -ENOTCONN;
		actions->drop = CMAN_DROP_STATE;
		return;
	}
	slot = sm->paxos.slot;
	sm_handle_event(sm, event);
	cman_join_abort_if_bound_as_witness(sm);
	sm_propose_and_decide(sm, slot);
	/* The view that removes a dead member waits for our progress report (safety.rst, P3). */
	if (sm->detect.dead && sm->paxos.slot != slot)
		sm->hello_due = true;
	if (sm->hello_due && !sm->leave.lingering && sm->role != CMAN_ROLE_ENDED)
		sm_send_hello(sm);
}

void cman_sm_status(const struct cman_sm *sm, struct cman_status *status)
{
	u32 coordinator = cman_coordinator(sm);

	memset(status, 0, sizeof(*status));
	status->role = sm->role;
	status->quorate = sm->quorate.is_quorate;
	status->leading = sm->paxos.leader.phase == CMAN_LEADING;
	status->leaving = sm->leave.requested;
	if (coordinator != CMAN_NO_INDEX)
		status->coordinator = cman_nodeid(sm, coordinator);
	status->uuid = sm->state.uuid;
	status->generation = sm->state.generation;
	status->slot = sm->paxos.slot;
	status->members = sm->members;
	status->unreachable = sm->detect.unreachable;
	status->live = cman_live_nodes(sm);
	status->joining = cman_joiners_answered_any_challenge(sm);
}

const char *cman_config_check(const struct cman_config *config)
{
	const struct cman_nodelist *nodes = &config->nodes;
	const char *err = cman_nodelist_check(nodes);

	if (err)
		return err;
	if (cman_node_index(nodes, config->nodeid) == CMAN_NO_INDEX)
		return "nodeid: not in the nodelist";
	if (config->heartbeat_ms < 5 || config->heartbeat_ms > 10000)
		return "heartbeat: must be 5 to 10000 ms";
	if (config->dead_threshold < CMAN_DEAD_THRESHOLD_MIN || config->dead_threshold > 1000)
		return "dead_threshold: must be 3 to 1000 heartbeats";
	if (config->stall_ms < config->heartbeat_ms)
		return "stall_timeout: must be at least one heartbeat interval";
	if (config->formation_wait_ms / config->dead_threshold < config->heartbeat_ms)
		return "formation_wait: must be at least heartbeat * dead_threshold";
	return config->two_node && !nodes->version ? cman_validate_two_node(nodes) : NULL;
}
