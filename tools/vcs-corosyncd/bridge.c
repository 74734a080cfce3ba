// SPDX-License-Identifier: GPL-2.0-only
/*
 * Executes the actions that the cman state machine outputs, in order. Most actions are calls into
 * the kernel's userbridge provider ("the bridge").
 */
#include <stdarg.h>
#include "../../cman_plugin/proto/members.h"
#include "../../cman_plugin/proto/quorum.h"
#include "node_int.h"

void node_log(struct node *node, const char *fmt, ...)
{
	char text[NODE_LINE_MAX];
	va_list args;

	va_start(args);
	vsnprintf(text, sizeof(text), fmt, args);
	va_end(args);
	node->env.log(node, text);
}

void node_schedule_bridge_reconnect(struct node *node, const char *what)
{
	const struct vcs_error *e = vcs_bridge_error(node->bridge);

	node_log(node, "%s: %s%s%s; reconnecting to the bridge", what, e->attr,
		 *e->attr ? ": " : "", e->err ? e->text : "inconsistent state");
	/* Stay in the CPG group while reconnecting to the bridge, if the protocol was running. */
	if (node->phase != NODE_UNCLAIMED)
		node->reclaiming = node->phase == NODE_ACTIVE;
	node->phase = NODE_UNCLAIMED;
}

bool node_handle_bridge_result(struct node *node, int ret, const char *what)
{
	if (!ret)
		return true;
	/* This node is leaving the cluster. Keep running the protocol, to notify the peers. */
	if (ret == -ESHUTDOWN) {
		node->closing = true;
		return true;
	}
	/* Only if the cluster no longer exists in the kernel may the daemon leave the CPG group. */
	if (ret == -ENOPROTOOPT ||
	    (ret == -ENOENT && !strcmp(vcs_bridge_error(node->bridge)->attr, "CLUSTER"))) {
		node_log(node, "the kernel reports that this node has left the cluster");
		node->reclaiming = false;
		node->phase = NODE_UNCLAIMED;
	} else {
		node_schedule_bridge_reconnect(node, what);
	}
	return false;
}

/* Queue @event, to be processed after the current list of actions has run. */
static void node_defer_event(struct node *node, const struct cman_event *event)
{
	if (node->nr_deferred == NODE_DEFERRED_MAX)
		node_schedule_bridge_reconnect(node, "too many deferred events");
	else
		node->deferred[node->nr_deferred++] = *event;
}

void node_evict_self(struct node *node, enum vcs_leave_reason reason, const char *why)
{
	node_log(node, "this node has been evicted: %s", why);
	node->phase = NODE_ENDED;
	node_handle_bridge_result(node, vcs_bridge_evicted(node->bridge, reason, why), "EVICTED");
}

static void drop_oldest_submit(struct node *node)
{
	node->first_submit = (node->first_submit + 1) % NODE_SUBMITS_MAX;
	node->nr_submits--;
	if (node->nr_given)
		node->nr_given--;
}

static const struct sockaddr_storage *lookup_node_address(struct node *node, u32 nodeid)
{
	struct sockaddr_storage *addr =
		&node->addrs[cman_node_index(&node->sm.config.nodes, nodeid)];

	if (!addr->ss_family)
		node->env.address(nodeid, addr);
	return addr;
}

/* Forget the cached addresses of non-members: a node may rejoin with a new address. */
static void drop_stale_addresses(struct node *node)
{
	u32 i;

	cman_for_each(i, ~node->sm.members)
		memset(&node->addrs[i], 0, sizeof(node->addrs[i]));
}

void node_publish_view(struct node *node, const struct cman_view *from)
{
	struct vcs_bridge_member members[CMAN_NODES_MAX];
	struct vcs_bridge_departed departed[CMAN_NODES_MAX];
	struct vcs_bridge_view view = {
		.generation = from->generation,
		.expected_votes = from->expected_votes,
		.quorum = from->quorum,
		.nr_members = from->nr_members,
		.members = members,
		.nr_departed = from->nr_departed,
		.departed = departed,
		.nr_fenced = from->nr_fenced,
		.fenced = from->fenced,
	};

	memcpy(view.uuid, from->uuid.id, VCS_UUID_LEN);
	for (u32 i = 0; i < from->nr_members; i++)
		members[i] = (struct vcs_bridge_member){
			.incarnation = from->members[i].incarnation,
			.joined_generation = from->members[i].joined_generation,
			.nodeid = from->members[i].nodeid,
			.votes = from->members[i].votes,
			.prev_fenced = from->members[i].flags & VCS_MEMBER_PREV_FENCED,
			.addr = *lookup_node_address(node, from->members[i].nodeid),
		};
	for (u32 i = 0; i < from->nr_departed; i++)
		departed[i] = (struct vcs_bridge_departed){
			.incarnation = from->departed[i].incarnation,
			.nodeid = from->departed[i].nodeid,
			.reason = from->departed[i].reason,
		};
	if (!node->closing &&
	    !node_handle_bridge_result(node, vcs_bridge_publish_view(node->bridge, &view), "VIEW"))
		return;
	node->uuid = from->uuid;
	node->generation = from->generation;
	node->position = 0;
	while (node->nr_submits && node_get_submit_request(node, 0)->generation < node->generation)
		drop_oldest_submit(node);
	node->nr_given = 0;
	node->batch_senders = 0;
	node_log(node, "view %llu: %u members", node->generation, from->nr_members);
}

/*
 * Queue an agreed message for delivery to the kernel. @data is not copied, so it must stay valid
 * until node_deliver_msgs() has run.
 */
void node_queue_msg(struct node *node, u32 from, const u8 *data, size_t len)
{
	bool is_own = from == node->sm.config.nodeid;

	/* If this node is leaving the cluster, the kernel has dropped its submit requests. */
	if (node->closing) {
		node->position++;
		return;
	}
	if (is_own && !node->nr_submits) {
		node_schedule_bridge_reconnect(node,
					       "received an agreed message from this node with no pending submit request");
		return;
	}
	if (node->nr_msgs == ARRAY_SIZE(node->msgs))
		node_deliver_msgs(node);

	struct vcs_bridge_msg *msg = &node->msgs[node->nr_msgs++];

	*msg = (struct vcs_bridge_msg){
		.generation = node->generation,
		.position = ++node->position,
		.seq = is_own ? node_get_submit_request(node, 0)->seq : 0,
		.from = from,
		.data = data,
		.len = len,
	};
	memcpy(msg->uuid, node->uuid.id, VCS_UUID_LEN);
	if (is_own)
		drop_oldest_submit(node);
}

/* Maximum time for which the leader delays a decision in order to batch more messages. */
#define GATHER_MAX_MS	20

/*
 * Set up batching: before the next decision, the leader waits for messages from the nodes that had
 * a message in the last decision. These nodes usually send another message, which takes one token
 * rotation to arrive. Without the wait, the leader would decide its own messages first and need a
 * second decision. The wait is limited to the duration of the last decision.
 */
static void node_start_batching(struct node *node)
{
	u64 now = node->env.now_ms();
	u64 took = now - node->sm.consensus.started_ms;

	node->batch_senders = 0;
	for (u32 i = 0; i < node->nr_msgs; i++)
		node->batch_senders |= cman_bit(cman_node_index(&node->sm.config.nodes,
								node->msgs[i].from));
	node->batch_until_ms = now + 1 + min_t(u64, took, GATHER_MAX_MS);
}

int node_batch_wait_ms(const struct node *node)
{
	u64 now = node->env.now_ms();
	cman_set here = 0;
	u32 i;

	if (node->sm.paxos.leader.phase != CMAN_LEADING || now >= node->batch_until_ms)
		return 0;
	cman_for_each(i, node->sm.all)
		if (node->sm.agreed.queued_len[i])
			here |= cman_bit(i);
	if (node->nr_given < node->nr_submits)
		here |= cman_bit(node->sm.self);
	return here && node->batch_senders & ~here ? (int)(node->batch_until_ms - now) : 0;
}

void node_deliver_msgs(struct node *node)
{
	u32 nr = node->nr_msgs;

	if (nr)
		node_start_batching(node);
	node->nr_msgs = 0;
	if (nr && node->phase == NODE_ACTIVE && !node->closing)
		node_handle_bridge_result(node, vcs_bridge_deliver_all(node->bridge,
								       node->msgs, nr),
					  "DELIVER");
}

/*
 * Notify the kernel if the quorum state, or the text that explains it, has changed. The node is
 * reported as quorate only if both the cman protocol and corosync are quorate.
 */
void node_report_quorum_state(struct node *node)
{
	bool quorate = node->quorate && node->corosync_quorate;
	const char *reason = node->reason;

	if (!node->generation || node->closing)
		return;
	if (node->quorate && !quorate)
		reason = "corosync is not quorate";
	if (node->reported_generation == node->generation &&
	    node->reported_quorate == quorate &&
	    (quorate || !strcmp(node->reported_reason, reason)))
		return;
	if (node->reported_quorate != quorate)
		cman_invalidate_join_permissions(&node->sm);
	node->reported_generation = node->generation;
	node->reported_quorate = quorate;
	scnprintf(node->reported_reason, sizeof(node->reported_reason), "%s", reason);
	node_handle_bridge_result(node, vcs_bridge_set_quorate(node->bridge, node->uuid.id,
							       node->generation, quorate, reason),
				  "QUORATE");
}

static void request_fence(struct node *node, const struct cman_action *action)
{
	struct cman_event event = {
		.type = CMAN_EV_FENCED,
		.fenced = { .cookie = action->fence.cookie },
	};
	int ret = vcs_bridge_fence(node->bridge, action->fence.nodeid,
				   action->fence.incarnation, action->fence.cookie,
				   action->fence.delay_ms);

	if (ret == -EPERM)
		node_schedule_bridge_reconnect(node, "FENCE");
	else if (ret)
		node_defer_event(node, &event);
}

static void ask_kernel_if_node_may_join(struct node *node, const struct cman_action *action)
{
	struct cman_event event = {
		.type = CMAN_EV_ADMIT,
		.admit = { .cookie = action->query_admit.cookie },
	};
	int ret = vcs_bridge_may_join(node->bridge, action->query_admit.nodeid,
				      action->query_admit.prev_fenced);

	/* These two errors only deny the join: -EBUSY, and -ESHUTDOWN if this node is leaving. */
	if (ret && ret != -EBUSY && ret != -ESHUTDOWN) {
		node_handle_bridge_result(node, ret, "MAY_JOIN");
		return;
	}
	event.admit.granted = !ret;
	node_defer_event(node, &event);
}

void node_fail_join(struct node *node, int err, const char *reason)
{
	node_log(node, "cannot join: %s", reason);
	node->phase = NODE_ENDED;
	node_handle_bridge_result(node, vcs_bridge_join_failed(node->bridge, err, reason),
				  "JOIN_FAILED");
}

/* Log the text of a CMAN_ACT_LOG action, unless it repeats the previous CMAN_ACT_LOG. */
static void log_protocol_event(struct node *node, const struct cman_action *action)
{
	const struct cman_action *last = &node->last_log;
	char text[VCS_TEXT_MAX + 1];

	if (action->log.code == last->log.code &&
	    action->log.nodeid == last->log.nodeid &&
	    action->log.incarnation == last->log.incarnation &&
	    action->log.a == last->log.a && action->log.b == last->log.b)
		return;
	node->last_log = *action;
	if (action->log.code == CMAN_LOG_REFUSED && action->log.a == CMAN_OPT_NODELIST)
		scnprintf(text, sizeof(text),
			  "node %u has a different nodelist or grace= setting", action->log.nodeid);
	else
		cman_format_log_entry(&node->sm.config, action, text, sizeof(text));
	node_log(node, "%s", text);
}

/*
 * Send a packet. A SUBMIT packet is only buffered here; node_send_buffered_packet() sends it. Each
 * SUBMIT contains all undelivered messages, so it replaces any SUBMIT that is already buffered.
 */
static void send_or_buffer_packet(struct node *node, const struct cman_action *action)
{
	if (action->send.data[0] != CMAN_MSG_SUBMIT) {
		node->env.send(node, action->send.dst, action->send.data, action->send.len);
		return;
	}
	node->submit_dst = action->send.dst;
	node->submit_len = action->send.len;
	memcpy(node->submit_buf, action->send.data, action->send.len);
}

void node_send_buffered_packet(struct node *node)
{
	if (!node->sm.agreed.nr_submits)
		node->submit_len = 0;
	if (node->phase != NODE_ACTIVE || !node->submit_len || node->submit_in_flight)
		return;
	node->env.send(node, node->submit_dst, node->submit_buf, node->submit_len);
	node->submit_in_flight = true;
	node->submit_len = 0;
}

static void run_protocol_action(struct node *node, const struct cman_action *action)
{
	char reason[VCS_REASON_MAX + 1];

	switch (action->type) {
	case CMAN_ACT_SEND:
		send_or_buffer_packet(node, action);
		break;
	case CMAN_ACT_VIEW:
		node_publish_view(node, action->view);
		break;
	case CMAN_ACT_DELIVER:
		node_queue_msg(node, action->agreed.from, action->agreed.data, action->agreed.len);
		break;
	case CMAN_ACT_QUORATE:
		node->quorate = action->quorate.quorate;
		cman_format_quorum(&node->sm.config, action, node->reason, sizeof(node->reason));
		node_report_quorum_state(node);
		break;
	case CMAN_ACT_FENCE:
		request_fence(node, action);
		break;
	case CMAN_ACT_QUERY_ADMIT:
		ask_kernel_if_node_may_join(node, action);
		break;
	case CMAN_ACT_SUSPECT:
		/* Only the loss of the bridge matters. */
		if (vcs_bridge_suspect(node->bridge, action->suspect.nodeid,
				       action->suspect.suspect,
				       cman_suspect_reason_text(action->suspect.reason)) == -EPERM)
			node_schedule_bridge_reconnect(node, "SUSPECT");
		break;
	case CMAN_ACT_EVICTED:
		cman_format_eviction(action, reason, sizeof(reason));
		node_evict_self(node, action->evicted.reason, reason);
		break;
	case CMAN_ACT_LEFT:
		node_log(node, "left the cluster");
		node->phase = NODE_ENDED;
		if (node->leave_seq)
			node_handle_bridge_result(node,
						  vcs_bridge_result(node->bridge, node->leave_seq),
						  "RESULT");
		break;
	case CMAN_ACT_JOIN_REFUSED:
		node_fail_join(node, cman_format_refusal(action, reason, sizeof(reason)), reason);
		break;
	case CMAN_ACT_LOG:
		log_protocol_event(node, action);
		break;
	case CMAN_ACT_STORE_NODELIST:
		drop_stale_addresses(node);
		/* node_save_nodelist_async() stores the nodelist at the next heartbeat. */
		break;
	case CMAN_ACT_WAITING:
		/* Nothing to do: CMAN_ACT_LOG reports the same information. */
		break;
	case CMAN_ACT_SUBMIT_READY:
		/* Nothing to do: node_flush_messages() resubmits the queued messages. */
		break;
	}
}

/* Run the actions in node->actions. Consecutive deliveries are combined into one bridge call. */
void node_run_actions(struct node *node)
{
	const struct cman_action *action = node->actions.list;
	const struct cman_action *end = action + node->actions.nr;

	for (; action < end && node->phase == NODE_ACTIVE; action++) {
		if (action->type != CMAN_ACT_DELIVER)
			node_deliver_msgs(node);
		if (node->phase == NODE_ACTIVE)
			run_protocol_action(node, action);
	}
	node_deliver_msgs(node);
}
