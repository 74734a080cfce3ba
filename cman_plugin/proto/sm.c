// SPDX-License-Identifier: GPL-2.0-only
#include "admit.h"
#include "reconfig.h"
#include "liveness.h"
#include "consensus.h"
#include "detect.h"
#include "emit.h"
#include "bootstrap.h"
#include "join.h"
#include "leave.h"
#include "quorum.h"
#include "agreed.h"
#include "recover.h"
#include "sm.h"
#include "view.h"

/*
 * The state machine: one event in, a list of actions out. Its parts do not know of
 * each other. Here each event goes to its part, what comes of it to the next one,
 * and what is decided to all, until nothing follows any more:
 *
 *	detect	 which nodes are heard, and which members have failed
 *	decide	 the members agree on the next decision; paxos.c has the algorithm
 *	recover	 they decide though too few of them are left for a majority
 *	view	 the next view: which nodes go, which come
 *	change	 the next table of nodes
 *	admit	 nodes that ask to join are checked, until they are ready for view
 *	record	 messages of members, in one order
 *	learn	 members that are behind catch up
 *	leave	 how a member ends
 *	quorate	 may the view act now?
 *	join	 a node without history asks to be let in
 *	form	 nodes without history form a cluster
 *
 * What several parts ask or say is below them: nodes, members, heard, coordinator,
 * joiners and accounts answer questions; emit and tell send. Pure; the caller locks.
 */

/* How many decisions one event may lead to; bounds the list of actions. */
#define DRIVE_MAX 4

void cman_sm_init(struct cman_sm *sm, const struct cman_config *config,
		  u64 incarnation, const struct vcs_join_info *attest,
		  const struct vcs_uuid *lifetime, u64 now_ms)
{
	memset(sm, 0, sizeof(*sm));
	sm->config = *config;
	cman_members_table(sm, &config->nodes);
	sm->attest = *attest;
	sm->candidate = *lifetime;
	sm->incarnation = incarnation;
	sm->paxos.nodeid = config->nodeid;
	sm->role = CMAN_ROLE_SEEKING;
	sm->join.seek_since_ms = now_ms;
	sm->record.next_seq = 1;
}

static bool is_active_member(const struct cman_sm *sm)
{
	return sm->role == CMAN_ROLE_MEMBER && !sm->leave.lingering;
}

static void publish(struct cman_sm *sm)
{
	struct cman_action *action = cman_emit(sm, CMAN_ACT_VIEW);
	struct cman_view *view;

	if (!action || sm->out->nr_views == CMAN_VIEWS_PER_EVENT) {
		sm->out->overflow = true;
		return;
	}
	view = &sm->out->views[sm->out->nr_views++];
	action->view = view;
	cman_view_fill(sm, view);
}

/* The indexes that stand for another node in @nodes than they do now, or for none. */
static cman_set renumbered(const struct cman_sm *sm, const struct cman_nodes *nodes)
{
	cman_set same = 0;
	u32 i;

	cman_for_each(i, sm->all & cman_all(nodes))
		if (nodes->node[i].nodeid == cman_nodeid(sm, i))
			same |= cman_bit(i);
	return (sm->all | cman_all(nodes)) & ~same;
}

static void take_table(struct cman_sm *sm, const struct cman_nodes *nodes)
{
	cman_set anew = renumbered(sm, nodes);

	cman_admit_lost(sm, anew);
	cman_members_table(sm, nodes);
	cman_detect_table(sm, anew);
	cman_form_table(sm, 0);
	cman_log(sm, CMAN_LOG_TABLE, sm->self, nodes->number, cman_number(sm->welcome));
}

static void store_table(struct cman_sm *sm)
{
	struct cman_action *action = cman_emit(sm, CMAN_ACT_TABLE);

	if (action)
		action->table = &sm->config.nodes;
}

/*
 * A table that no view has brought. A node without history stores it with its first view, so that
 * only tables that were decided get on disks. T3: but it stores at once that it was removed.
 * Returns the nodes that were welcome until now: of a forced table, those that are off.
 */
static cman_set adopt(struct cman_sm *sm, const struct cman_nodes *nodes)
{
	cman_set off;

	if (!nodes)
		return 0;
	off = sm->welcome & ~cman_welcome(nodes);
	take_table(sm, nodes);
	/* As in P7: what they decided may still be under way. */
	cman_recover_off(sm, off & sm->members & ~cman_self(sm));
	cman_decide_off(sm, off & sm->members & ~cman_self(sm));
	if (nodes->forced || cman_is_removed(sm))
		store_table(sm);
	if (cman_is_removed(sm) && sm->role == CMAN_ROLE_MEMBER)
		cman_end(sm, CMAN_ACT_EVICTED, VCS_LEAVE_REMOVED);
	return off;
}

static void change(struct cman_sm *sm, const struct cman_event *event)
{
	const struct cman_nodes *forced;

	if (sm->busy || sm->leave.lingering) {
		sm->out->result = -EBUSY;
		return;
	}
	forced = cman_change_asked(sm, event->change.nodes, event->change.force);
	if (forced)
		cman_form_table(sm, adopt(sm, forced));
}

/* The view in sm->next is decided. */
static void install(struct cman_sm *sm)
{
	u64 number = sm->next.nodes.number;

	if (number > sm->config.nodes.number)
		take_table(sm, &sm->next.nodes);
	if (number != sm->state.nodes.number)
		store_table(sm);
	cman_members_take(sm);
	sm->view_slot = sm->paxos.slot;
	cman_decide_view(sm);
	cman_leave_view(sm);
	cman_recover_view(sm);
	cman_detect_view(sm);
	cman_admit_view(sm);
	cman_record_view(sm);
	if (cman_is_member(sm, sm->self, sm->incarnation))
		publish(sm);
	else
		cman_leave_departed(sm);
}

/* The next slot is decided: a batch of records, or a view. */
static void apply(struct cman_sm *sm, const struct cman_decided *decided)
{
	if (decided->value[0] == CMAN_VALUE_RECORDS)
		cman_record_apply(sm, decided->value, decided->len);
	else if (!cman_value_check(sm, decided->generation, decided->value, decided->len))
		install(sm);
	else	/* It names a node that a forced table does not know. */
		cman_end(sm, CMAN_ACT_EVICTED, VCS_LEAVE_INCONSISTENT);
}

static void decide(struct cman_sm *sm, const u8 *value, size_t len)
{
	apply(sm, cman_paxos_decide(&sm->paxos, sm->state.generation, value,
				    (u32)len));
}

/* A node without history becomes a member, if the decision is a view with it. */
static enum cman_drop begin(struct cman_sm *sm, const struct cman_msg *msg)
{
	enum cman_drop drop = cman_has_notice(sm) ? CMAN_DROP_STATE : cman_join_decision(sm, msg);

	if (drop)
		return drop;
	sm->role = CMAN_ROLE_MEMBER;
	sm->quorate.last_ms = sm->now;
	cman_paxos_learn(&sm->paxos, msg->slot, msg->generation, msg->value,
			 (u32)msg->value_len);
	install(sm);
	return CMAN_DROP_NONE;
}

static enum cman_drop on_hello(struct cman_sm *sm, const struct cman_from *from,
			       const struct cman_msg *msg)
{
	cman_detect_hello(sm, from, msg);
	cman_form_heard(sm, from->index);
	if (from->member)
		cman_recover_heard(sm, from->index);
	cman_paxos_notice(&sm->paxos, msg->ballot);
	if (sm->role != CMAN_ROLE_MEMBER) {
		if (msg->role == CMAN_ROLE_MEMBER && !cman_is_removed(sm) && !cman_has_notice(sm))
			cman_join_history(sm, from->index);
	} else if (cman_learn_hello(sm, from, msg)) {
		sm->leave.cut_off = true;
	} else {
		cman_leave_meets(sm, msg);
	}
	return CMAN_DROP_NONE;
}

/* Whatever else it says is for others. */
static enum cman_drop on_outsider(struct cman_sm *sm, u32 nodeid,
				  const struct cman_msg *msg)
{
	if (msg->type == CMAN_MSG_HELLO) {
		cman_detect_outsider(sm, nodeid, msg->role);
		cman_leave_meets(sm, msg);
	}
	return CMAN_DROP_SENDER;
}

/* P9: nobody fences a node that is gone. It is an outsider, unless it can still take this table. */
static enum cman_drop on_gone(struct cman_sm *sm, const struct cman_from *from,
			      const struct cman_msg *msg)
{
	u32 nodeid = cman_nodeid(sm, from->index);

	if (msg->type != CMAN_MSG_HELLO || msg->origin != cman_origin(sm) ||
	    msg->number > sm->config.nodes.number)
		return on_outsider(sm, nodeid, msg);
	cman_detect_gone(sm, nodeid, msg->role);
	if (msg->role == CMAN_ROLE_MEMBER && sm->quorate.yes)
		cman_tell_evicted(sm, from);
	return CMAN_DROP_SENDER;
}

/* T3 */
static enum cman_drop on_notice(struct cman_sm *sm, const struct cman_notice *notice)
{
	sm->change.removed_in = max_t(u64, sm->change.removed_in, notice->number);
	if (!cman_has_notice(sm) || cman_is_removed(sm))
		return CMAN_DROP_STALE;
	if (is_active_member(sm))
		cman_end(sm, CMAN_ACT_EVICTED, VCS_LEAVE_REMOVED);
	return CMAN_DROP_NONE;
}

static enum cman_drop on_table(struct cman_sm *sm, const struct cman_msg *msg)
{
	const struct cman_nodes *nodes = NULL;
	enum cman_drop drop = cman_change_offered(sm, msg, &nodes);

	adopt(sm, nodes);
	return drop;
}

static enum cman_drop on_ballot(struct cman_sm *sm,
				const struct cman_from *from,
				const struct cman_msg *msg)
{
	const struct cman_acceptor *acceptor = &sm->paxos.acceptor;
	enum cman_drop drop;

	if (cman_decide_is_overtaken(sm, from, msg))
		decide(sm, acceptor->value, acceptor->len);
	if (cman_decide_shows_slot(sm, from, msg))
		cman_detect_slot(sm, from->index, msg->slot - 1);
	drop = cman_decide_packet(sm, from, msg);
	if (!drop && cman_decide_is_at_once(sm, from, msg))
		decide(sm, msg->value, msg->value_len);
	return drop;
}

static enum cman_drop on_decision(struct cman_sm *sm,
				  const struct cman_from *from,
				  const struct cman_msg *msg)
{
	enum cman_drop drop;

	if (sm->role != CMAN_ROLE_MEMBER)
		return sm->busy ? CMAN_DROP_STATE : begin(sm, msg);
	drop = cman_learn_decision(sm, from, msg);
	if (!drop)
		decide(sm, msg->value, msg->value_len);
	return drop;
}

static enum cman_drop on_join(struct cman_sm *sm, const struct cman_from *from,
			      const struct cman_msg *msg)
{
	enum cman_drop drop = cman_admit_join(sm, from, msg);

	cman_recover_strayed(sm, sm->admit.strayed);
	return drop;
}

/* What members ask of their coordinator: SUBMIT and LEAVE. */
static enum cman_drop on_request(struct cman_sm *sm,
				 const struct cman_from *from,
				 const struct cman_msg *msg)
{
	if (sm->role != CMAN_ROLE_MEMBER || !from->member)
		return CMAN_DROP_STATE;
	if (!cman_same_lifetime(&msg->uuid, &sm->state.uuid))
		return CMAN_DROP_LIFETIME;
	if (msg->generation != sm->state.generation)
		return CMAN_DROP_STALE;
	if (cman_coordinator(sm) != sm->self)
		return CMAN_DROP_STATE;
	if (msg->type == CMAN_MSG_SUBMIT)
		return cman_record_submitted(sm, from->index, msg);
	cman_leave_asked(sm, from->index);
	return CMAN_DROP_NONE;
}

static enum cman_drop dispatch(struct cman_sm *sm,
			       const struct cman_from *from,
			       const struct cman_msg *msg)
{
	switch (msg->type) {
	case CMAN_MSG_HELLO:
		return on_hello(sm, from, msg);
	case CMAN_MSG_PREPARE:
	case CMAN_MSG_PROMISE:
	case CMAN_MSG_NACK:
	case CMAN_MSG_ACCEPT:
	case CMAN_MSG_ACCEPTED:
		return on_ballot(sm, from, msg);
	case CMAN_MSG_DECIDE:
		return on_decision(sm, from, msg);
	case CMAN_MSG_LEARN:
		return cman_learn_asked(sm, from, msg);
	case CMAN_MSG_JOIN:
		return on_join(sm, from, msg);
	case CMAN_MSG_CHALLENGE:
	case CMAN_MSG_REFUSED:
		return cman_join_packet(sm, from, msg);
	case CMAN_MSG_EVICTED:
		return cman_leave_told(sm, from, msg);
	case CMAN_MSG_LEAVE:
	case CMAN_MSG_SUBMIT:
		return on_request(sm, from, msg);
	default:
		return cman_form_packet(sm, from, msg);
	}
}

static enum cman_drop packet(struct cman_sm *sm, const struct cman_event *event)
{
	struct cman_from from = { .incarnation = event->packet.incarnation };
	enum cman_drop drop;
	struct cman_msg msg;

	from.index = event->packet.outside ? CMAN_NOBODY :
		     cman_index(&sm->config.nodes, event->packet.nodeid);
	if (from.index == sm->self)
		return CMAN_DROP_SENDER;
	drop = cman_msg_decode(&msg, event->packet.data, event->packet.len);
	if (drop)
		return drop;
	if (msg.type == CMAN_MSG_TABLE || msg.type == CMAN_MSG_CHANGE)
		return on_table(sm, &msg);
	if (from.index == CMAN_NOBODY)
		return on_outsider(sm, event->packet.nodeid, &msg);
	if (msg.type == CMAN_MSG_HELLO)
		cman_change_hello(sm, from.index, &msg);
	if (!(sm->all & cman_bit(from.index)))
		return on_gone(sm, &from, &msg);
	from.member = sm->role == CMAN_ROLE_MEMBER &&
		      cman_is_member(sm, from.index, from.incarnation);
	if (sm->leave.lingering && msg.type != CMAN_MSG_HELLO)
		return CMAN_DROP_STATE;
	return dispatch(sm, &from, &msg);
}

/* Time in which this node stood still is held against nobody. */
static void excuse(struct cman_sm *sm, u32 late_ms)
{
	if (late_ms <= 2 * sm->config.heartbeat_ms)
		return;
	cman_detect_late(sm, late_ms);
	cman_recover_late(sm, late_ms);
	cman_quorate_late(sm, late_ms);
	cman_form_late(sm, late_ms);
}

/* While the whole machine stood still there was no progress to make. */
static void note_progress(struct cman_sm *sm, u32 age_ms, u32 late_ms)
{
	if (age_ms < sm->progress_said_ms)
		sm->stood_still_ms = 0;
	sm->progress_said_ms = age_ms;
	sm->stood_still_ms = min_t(u32, sm->stood_still_ms + late_ms, age_ms);
	sm->progress_age_ms = age_ms - sm->stood_still_ms;
}

static void tick(struct cman_sm *sm, const struct cman_event *event)
{
	u32 late_ms = event->tick.late_ms;

	note_progress(sm, event->tick.progress_age_ms, late_ms);
	if (sm->leave.lingering) {
		cman_leave_linger(sm);
		return;
	}
	excuse(sm, late_ms);
	cman_detect_tick(sm);
	if (sm->role == CMAN_ROLE_MEMBER) {
		cman_admit_renew(sm, cman_recover_tick(sm));
		cman_admit_tick(sm);
		cman_decide_tick(sm);
		cman_record_tick(sm);
		cman_leave_tick(sm);
		if (cman_change_is_outdated(sm)) {
			cman_log(sm, CMAN_LOG_OUTDATED, sm->self, 0, 0);
			cman_end(sm, CMAN_ACT_EVICTED, VCS_LEAVE_INCONSISTENT);
		}
	} else {
		cman_join_tick(sm);
		cman_form_tick(sm);
	}
}

static void fenced(struct cman_sm *sm, u64 cookie, bool success)
{
	cman_admit_renew(sm, cman_recover_fenced(sm, cookie, success));
	if (is_active_member(sm))
		cman_admit_renew(sm, cman_recover_tick(sm));
}

static void take(struct cman_sm *sm, const struct cman_event *event)
{
	switch (event->type) {
	case CMAN_EV_TICK:
		tick(sm, event);
		break;
	case CMAN_EV_PACKET:
		sm->out->drop = packet(sm, event);
		break;
	case CMAN_EV_SUBMIT:
		sm->out->result = cman_record_submit(sm, event->submit.data,
						     event->submit.len);
		break;
	case CMAN_EV_LEAVE:
		cman_leave_event(sm);
		break;
	case CMAN_EV_FENCED:
		fenced(sm, event->fenced.cookie, event->fenced.success);
		break;
	case CMAN_EV_ADMIT:
		cman_admit_answer(sm, event->admit.cookie, event->admit.yes);
		break;
	case CMAN_EV_LOST:
		cman_detect_lost(sm, event->lost.nodes);
		cman_admit_lost(sm, event->lost.nodes);
		break;
	case CMAN_EV_OFF:
		sm->out->result = cman_is_gone(&sm->config.nodes, event->off.nodeid) ?
				  cman_detect_off(sm, event->off.nodeid) :
				  cman_form_off(sm, event->off.nodeid);
		break;
	case CMAN_EV_CHANGE:
		change(sm, event);
		break;
	case CMAN_EV_STORED:
		sm->change.stored = max_t(u64, sm->change.stored, event->stored.number + 1);
		break;
	case CMAN_EV_NOTICE:
		sm->out->drop = on_notice(sm, &event->notice);
		break;
	}
}

/* A view if there should be another one, else records. */
static void propose(struct cman_sm *sm)
{
	struct cman_leader *leader = &sm->paxos.leader;
	bool wanted = false;

	if (!cman_view_next(sm, cman_detect_remove(sm), cman_change_next(sm), &wanted)) {
		if (wanted)
			return;
		leader->len = cman_record_next(sm, leader->value,
					       cman_decide_room(sm));
		if (!leader->len)
			return;
	}
	cman_decide_propose(sm);
}

static void drive_member(struct cman_sm *sm)
{
	cman_decide_lead(sm);
	if (cman_decide_is_free(sm) && !sm->more)
		propose(sm);
	if (cman_decide_finish(sm))
		apply(sm, cman_paxos_conclude(&sm->paxos,
					      sm->state.generation));
}

static void update_quorate(struct cman_sm *sm)
{
	if (!is_active_member(sm))
		return;
	if (sm->leave.cut_off)
		cman_end(sm, CMAN_ACT_EVICTED, VCS_LEAVE_FAILED);
	else
		cman_quorate_update(sm);
}

/* What follows from the new state; before the event it stood at @first. */
static void drive(struct cman_sm *sm, u64 first)
{
	struct cman_msg decision;
	u32 i;

	if (sm->role == CMAN_ROLE_JOINING || cman_outsider(sm))
		cman_form_stop(sm);
	for (i = 0; i < DRIVE_MAX && !sm->busy; i++) {
		u64 slot = sm->paxos.slot;

		if (sm->config.one_by_one && slot != first)
			break;
		/* Said before anything rests on what was said before. */
		update_quorate(sm);
		if (is_active_member(sm))
			drive_member(sm);
		else if (sm->role == CMAN_ROLE_SEEKING &&
			 cman_form_drive(sm, &decision))
			begin(sm, &decision);
		if (sm->paxos.slot == slot ||
		    sm->out->nr_views == CMAN_VIEWS_PER_EVENT)
			break;
	}
	cman_decide_tell(sm);
	update_quorate(sm);
}

static void send_hello(struct cman_sm *sm)
{
	struct cman_msg msg;

	cman_msg_start(sm, &msg, CMAN_MSG_HELLO);
	msg.role = sm->role;
	msg.flags = sm->quorate.yes ? CMAN_HELLO_QUORATE : 0;
	msg.ballot = sm->paxos.acceptor.promised;
	msg.unheard = sm->detect.unheard;
	msg.rivals = sm->detect.rivals;
	msg.lowest = cman_lowest(sm);
	msg.votes = sm->quorate.votes;
	msg.awaited = sm->detect.awaited;
	msg.outsider = sm->role == CMAN_ROLE_MEMBER ? 0 : cman_outsider_here(sm);
	msg.progress_age_ms = (u32)min_t(u64, sm->progress_age_ms, ~0U);
	msg.options = sm->options;
	msg.stored = sm->change.stored;
	msg.number = sm->config.nodes.number;
	msg.origin = cman_origin(sm);
	cman_send(sm, sm->all, &msg);
}

void cman_sm_step(struct cman_sm *sm, const struct cman_event *event,
		  struct cman_actions *actions)
{
	u64 slot;

	actions->nr = 0;
	actions->nr_views = 0;
	actions->used = 0;
	actions->overflow = false;
	actions->drop = CMAN_DROP_NONE;
	actions->result = 0;
	sm->out = actions;
	sm->now = event->now_ms;
	sm->random = event->random;
	sm->busy = event->busy;
	sm->more = event->more;
	sm->unsure = event->unsure;
	if (sm->role == CMAN_ROLE_ENDED) {
		if (event->type == CMAN_EV_SUBMIT || event->type == CMAN_EV_CHANGE)
			actions->result = -ENOTCONN;
		actions->drop = CMAN_DROP_STATE;
		return;
	}
	slot = sm->paxos.slot;
	take(sm, event);
	drive(sm, slot);
	if (event->type == CMAN_EV_TICK && !sm->leave.lingering &&
	    sm->role != CMAN_ROLE_ENDED)
		send_hello(sm);
}

void cman_sm_status(const struct cman_sm *sm, struct cman_status *status)
{
	u32 coordinator = cman_coordinator(sm);

	memset(status, 0, sizeof(*status));
	status->role = sm->role;
	status->quorate = sm->quorate.yes;
	status->leading = sm->paxos.leader.phase == CMAN_LEADING;
	status->leaving = sm->leave.wanted;
	if (coordinator != CMAN_NOBODY)
		status->coordinator = cman_nodeid(sm, coordinator);
	status->uuid = sm->state.uuid;
	status->generation = sm->state.generation;
	status->slot = sm->paxos.slot;
	status->members = sm->members;
	status->unheard = sm->detect.unheard;
	status->heard = cman_heard(sm);
	status->joining = cman_joiners_answered(sm);
}

const char *cman_config_check(const struct cman_config *config)
{
	const struct cman_nodes *nodes = &config->nodes;
	const char *bad = cman_nodes_check(nodes);

	if (bad)
		return bad;
	if (cman_index(nodes, config->nodeid) == CMAN_NOBODY)
		return "nodeid: not among the nodes";
	if (config->heartbeat_ms < 5 || config->heartbeat_ms > 10000)
		return "heartbeat: not in 5..10000 ms";
	if (config->dead_after < 3 || config->dead_after > 1000)
		return "dead_after: not in 3..1000 heartbeats";
	if (config->stall_ms < config->heartbeat_ms)
		return "stall_timeout: shorter than a heartbeat";
	if (config->formation_wait_ms / config->dead_after <
	    config->heartbeat_ms)
		return "formation_wait: shorter than detection";
	return config->two_node && !nodes->number ? cman_two_node_check(nodes) : NULL;
}
