// SPDX-License-Identifier: GPL-2.0-only
/* Entry points of the node: timer ticks, packets, and requests from the kernel. */
#include "../../cman_plugin/proto/members.h"
#include "node_int.h"

/* After corosync regains quorum, fencing is delayed this long so that more nodes can rejoin. */
#define REJOIN_MS	(HEARTBEAT_MS * DEAD_THRESHOLD)

void node_init(struct node *node, const struct node_env *env)
{
	memset(node, 0, sizeof(*node));
	node->env = *env;
}

bool node_is_active(const struct node *node)
{
	return node->phase == NODE_ACTIVE;
}

bool node_is_reconnecting_to_bridge(const struct node *node)
{
	return node->phase == NODE_UNCLAIMED && node->reclaiming;
}

void node_report_peers_lost(struct node *node, cman_set nodes)
{
	struct cman_event event = { .type = CMAN_EV_LOST, .lost.nodes = nodes };
	char text[128];

	if (node->phase != NODE_ACTIVE || !nodes)
		return;
	cman_format_node_ids(&node->sm.config, nodes, text, sizeof(text));
	node_log(node, "nodes unreachable through corosync: %s", text);
	node_process_event(node, &event);
}

void node_receive_packet(struct node *node, u32 nodeid, const void *data, size_t len)
{
	struct cman_event event = { .type = CMAN_EV_PACKET };
	struct frame frame;
	bool compatible;

	if (node->phase != NODE_ACTIVE || !frame_decode(&frame, data, len))
		return;
	if (nodeid == node->sm.config.nodeid) {
		node_on_loopback(node);
		node->submit_in_flight &= frame.data[0] != CMAN_MSG_SUBMIT;
		return;
	}
	if (frame.data[0] == FRAME_TARGET) {
		node_receive_conf_digest(node, nodeid, &frame);
		return;
	}
	compatible = frame_is_compatible(&frame, cman_initial_nodelist_digest(&node->sm),
					 node->grace_ms);
	if (!frame_is_for_node(&frame, node->sm.self, compatible) ||
	    !node_handle_nodelist_mismatch(node, nodeid, &frame, compatible))
		return;
	event.packet.nodeid = nodeid;
	event.packet.incarnation = frame.incarnation;
	event.packet.data = frame.data;
	event.packet.len = frame.len;
	node_process_event(node, &event);
}

void node_set_corosync_quorate(struct node *node, bool quorate)
{
	if (quorate && !node->corosync_quorate)
		node->may_fence_ms = node->env.now_ms() + REJOIN_MS;
	node->corosync_quorate = quorate;
	if (node->phase == NODE_ACTIVE && !node->suspended)
		node_report_quorum_state(node);
}

void node_dispatch_kernel_requests(struct node *node)
{
	int ret = vcs_bridge_dispatch(node->bridge);

	if (ret && node->phase != NODE_UNCLAIMED)
		node_schedule_bridge_reconnect(node, "cannot read the kernel's requests");
}

/* Start the protocol once the kernel has requested a join and corosync responds. */
static void node_start_protocol_if_ready(struct node *node)
{
	struct corosync_conf *conf = &node->sync.conf;
	struct cman_config config;
	char reason[CONFIG_ERROR_MAX];

	if (node->phase != NODE_IDLE || !node->join_requested ||
	    !node->env.conf(node, conf))
		return;
	node->join_requested = false;
	if (!config_build(&config, conf, node->options, node->grace_ms, reason)) {
		node_fail_join(node, -EINVAL, reason);
		return;
	}
	if (!node_load_nodelist(node, &config))
		return;
	node->phase = NODE_ACTIVE;
	node_log(node, "joining as node %u (%u nodes)", config.nodeid,
		 cman_set_weight(node->sm.all));
}

void node_tick(struct node *node, u32 late_ms)
{
	struct cman_event event = { .type = CMAN_EV_TICK, .tick.late_ms = late_ms };

	if (node->phase == NODE_UNCLAIMED) {
		node_take_bridge_ownership(node);
		/*
		 * After CLAIM, the kernel resends its pending submit requests. Read them now, so
		 * that they can be matched to the decided messages that still await delivery.
		 */
		if (node->phase == NODE_ACTIVE)
			node_dispatch_kernel_requests(node);
	} else if (!node_handle_bridge_result(node, vcs_bridge_ping(node->bridge), "PING")) {
		/* Send nothing: the daemon no longer owns the bridge (e.g. it has timed out). */
		return;
	}
	node_start_protocol_if_ready(node);
	/* Allow a new SUBMIT packet to be sent, in case the packet in flight was lost. */
	node->submit_in_flight = false;
	node_save_nodelist_async(node);
	node_process_event(node, &event);
	node_sync_nodelist(node);
}

/* Requests from the kernel */

static void on_join_request(struct vcs_bridge *, uint64_t, uint64_t incarnation,
			    const char *options, void *arg)
{
	struct node *node = arg;

	/* Ignore the request if a previous daemon process has already started this join. */
	if (node->phase != NODE_IDLE || incarnation != node->incarnation)
		return;
	scnprintf(node->options, sizeof(node->options), "%s", options);
	node->join_requested = true;
	node_start_protocol_if_ready(node);
	if (node->phase == NODE_IDLE)
		node_log(node, "waiting for corosync before joining");
}

static void on_leave_request(struct vcs_bridge *bridge, uint64_t seq, enum vcs_ub_how how,
			     void *arg)
{
	struct cman_event event = { .type = CMAN_EV_LEAVE };
	struct node *node = arg;

	node->leave_seq = seq;
	node->closing = true;
	if (node->phase == NODE_ACTIVE && how == VCS_UB_HOW_CLEAN) {
		node_process_event(node, &event);
		return;
	}
	/*
	 * If the peers could not be notified of the leave, do not reply to the kernel. The kernel
	 * would take the reply as confirmation of a clean leave.
	 */
	if (node_is_reconnecting_to_bridge(node) ||
	    (node->phase == NODE_ENDED && node->generation &&
	     how == VCS_UB_HOW_CLEAN))
		return;
	/* In a forced leave, the peers notice only that the daemon leaves the CPG group. */
	if (node->phase == NODE_ACTIVE)
		node_log(node,
			 "forced leave: leaving the cluster without notifying the other nodes");
	if (node->phase != NODE_UNCLAIMED)
		node->phase = NODE_ENDED;
	node_handle_bridge_result(node, vcs_bridge_result(bridge, seq), "RESULT");
}

static void on_submit_request(struct vcs_bridge *, uint64_t seq, uint64_t generation,
			      const void *data, size_t len, void *arg)
{
	struct node *node = arg;

	if (node->phase != NODE_ACTIVE || generation < node->generation)
		return;
	if (node->nr_submits == NODE_SUBMITS_MAX) {
		node_schedule_bridge_reconnect(node, "too many pending submit requests");
		return;
	}

	struct node_submit *submit = node_get_submit_request(node, node->nr_submits++);

	submit->seq = seq;
	submit->generation = generation;
	submit->len = (u32)len;
	memcpy(submit->data, data, len);
}

static void on_fence_result(struct vcs_bridge *bridge, uint64_t seq,
			    const struct vcs_bridge_fenced *fenced, void *arg)
{
	struct cman_event event = {
		.type = CMAN_EV_FENCED,
		.fenced = {
			.cookie = fenced->fence_cookie,
			.success = fenced->result == VCS_FENCE_SUCCESS,
		},
	};
	struct node *node = arg;

	node_process_event(node, &event);
	node_handle_bridge_result(node, vcs_bridge_result(bridge, seq), "RESULT");
}

const struct vcs_bridge_ops node_ops = {
	.size = sizeof(node_ops),
	.join = on_join_request,
	.leave = on_leave_request,
	.submit = on_submit_request,
	.fenced = on_fence_result,
};
