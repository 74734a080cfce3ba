// SPDX-License-Identifier: GPL-2.0-only
/* Helpers that append actions, such as log entries and packets, to the current event's output. */
#include "emit.h"
#include "members.h"
#include "wide.h"

struct cman_action *cman_emit_action(struct cman_sm *sm, enum cman_action_type type)
{
	struct cman_actions *out = sm->out;
	struct cman_action *action;

	if (type == CMAN_ACT_LOG && out->nr >= CMAN_ACTIONS_MAX / 2)
		return NULL;
	if (sm->busy && type != CMAN_ACT_LOG && type != CMAN_ACT_SEND)
		return NULL;
	if (out->nr == CMAN_ACTIONS_MAX) {
		out->overflow = true;
		return NULL;
	}
	action = &out->list[out->nr++];
	memset(action, 0, sizeof(*action));
	action->type = type;
	return action;
}

void cman_log(struct cman_sm *sm, enum cman_log_code code, u32 index, u64 a, u64 b)
{
	struct cman_action *action = cman_emit_action(sm, CMAN_ACT_LOG);

	if (!action)
		return;
	action->log.code = code;
	if (index != CMAN_NO_INDEX) {
		action->log.nodeid = cman_nodeid(sm, index);
		action->log.incarnation = sm->detect.peers[index].member.incarnation;
	}
	action->log.a = a;
	action->log.b = b;
}

void cman_msg_init(struct cman_sm *sm, struct cman_msg *msg, u8 type)
{
	memset(msg, 0, sizeof(*msg));
	msg->type = type;
	if (sm->role != CMAN_ROLE_MEMBER)
		return;
	msg->uuid = sm->state.uuid;
	msg->generation = sm->state.generation;
	msg->slot = sm->paxos.slot;
}

void cman_send(struct cman_sm *sm, cman_set dst, const struct cman_msg *msg)
{
	struct cman_actions *out = sm->out;
	struct cman_action *action;
	size_t len;

	/* Only NODELIST and EVICTED may be sent to a deleted node (safety.rst, T3). */
	if (msg->type != CMAN_MSG_NODELIST && msg->type != CMAN_MSG_EVICTED)
		dst &= sm->all & ~cman_self_bit(sm);
	/*
	 * Emit a HELLO even if @dst is empty, because the engine saves the last HELLO and sends it
	 * as a reply to nodes that are not in the nodelist.
	 */
	if (!dst && msg->type != CMAN_MSG_HELLO)
		return;
	len = cman_msg_encode(msg, out->arena + out->used, CMAN_ARENA_SIZE - out->used);
	if (!len) {
		out->overflow = true;
		return;
	}
	action = cman_emit_action(sm, CMAN_ACT_SEND);
	if (!action)
		return;
	action->send.dst = dst;
	action->send.data = out->arena + out->used;
	action->send.len = len;
	action->send.wide = cman_msg_has_batch(msg) &&
			    cman_is_wide_batch(sm, msg->value, msg->value_len);
	/* A lost PROMISE does not pause wide batches, so it cannot rely on large packets. */
	action->send.large_packets = action->send.wide && msg->type != CMAN_MSG_PROMISE &&
				     sm->now >= sm->wide_resume_ms;
	out->used += len;
}

void cman_sm_terminate(struct cman_sm *sm, enum cman_action_type type, enum vcs_leave_reason reason)
{
	struct cman_action *action = cman_emit_action(sm, type);

	if (!action)
		return;
	if (type == CMAN_ACT_EVICTED) {
		action->evicted.reason = reason;
		action->evicted.by = sm->leave.evicted_by;
	}
	sm->role = CMAN_ROLE_ENDED;
	sm->leave.lingering = false;
	sm->quorate.is_quorate = false;
}

void cman_sm_terminate_join_refused(struct cman_sm *sm, enum cman_option option, u32 index)
{
	struct cman_action *action = cman_emit_action(sm, CMAN_ACT_JOIN_REFUSED);

	if (!action)
		return;
	action->refused.option = option;
	if (index != CMAN_NO_INDEX) {
		action->refused.by = cman_nodeid(sm, index);
		action->refused.timing =
			cman_pack_heartbeat_options(&sm->detect.peers[index].other);
	}
	sm->role = CMAN_ROLE_ENDED;
}

void cman_request_decisions(struct cman_sm *sm, u32 index)
{
	/* A reply holds at most one wide batch, so do not delay the request for the next. */
	bool continues = cman_member_knows_wide_batches(sm, index) &&
			 sm->paxos.slot != sm->learn_request_slot;
	struct cman_msg msg;

	if (!continues && sm->now - sm->learn_request_ms < sm->config.heartbeat_ms / 4)
		return;
	sm->learn_request_ms = sm->now;
	sm->learn_request_slot = sm->paxos.slot;
	cman_msg_init(sm, &msg, CMAN_MSG_LEARN);
	cman_send(sm, cman_bit(index), &msg);
}

void cman_send_decisions(struct cman_sm *sm, cman_set dst, u64 slot)
{
	size_t bytes = 0;
	u64 next;

	for (next = slot + 1; next <= sm->paxos.slot && bytes < CMAN_VALUE_MAX;
	     next++) {
		const struct cman_decision *decided = cman_paxos_get_decision(&sm->paxos, next);
		struct cman_msg msg;

		if (!decided)
			return;
		cman_msg_init(sm, &msg, CMAN_MSG_DECIDE);
		msg.generation = decided->generation;
		msg.slot = next;
		msg.value = decided->value;
		msg.value_len = decided->len;
		bytes += decided->len;
		if (cman_is_wide_batch(sm, decided->value, decided->len)) {
			cman_pause_wide_batches(sm);
			/* A second one could displace this one's chunks at the receiver. */
			bytes = CMAN_VALUE_MAX;
		}
		cman_send(sm, dst, &msg);
	}
}

void cman_send_evicted_msg(struct cman_sm *sm, const struct cman_from *from)
{
	u32 nodeid = cman_nodeid(sm, from->index), i;
	struct cman_msg msg;

	cman_msg_init(sm, &msg, CMAN_MSG_EVICTED);
	msg.incarnation = from->incarnation;
	msg.code = VCS_LEAVE_FAILED;
	for (i = 0; i < sm->state.nr_departed; i++)
		if (sm->state.departed[i].nodeid == nodeid &&
		    sm->state.departed[i].incarnation == from->incarnation)
			msg.code = (u8)sm->state.departed[i].reason;
	cman_send(sm, cman_bit(from->index), &msg);
}
