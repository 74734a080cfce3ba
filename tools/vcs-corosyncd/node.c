// SPDX-License-Identifier: GPL-2.0-only
/* Entry points of the node: timer ticks, packets, and requests from the kernel. */
#include <stdarg.h>
#include "../../cman_plugin/proto/members.h"
#include "node_int.h"

/* A node that returns to the ring within this time has not failed. */
#define REJOIN_MS	(HEARTBEAT_MS * DEAD_THRESHOLD)
/* A working ring delivers a message back to its sender within milliseconds. */
#define LOOPBACK_TIMEOUT_MS	(HEARTBEAT_MS * 5)

void node_log(struct node *node, const char *fmt, ...)
{
	char text[NODE_LINE_MAX];
	va_list args;

	va_start(args, fmt);
	vsnprintf(text, sizeof(text), fmt, args);
	va_end(args);
	node->env.log(node->env.arg, text);
}

void node_init(struct node *node, const struct node_env *env)
{
	memset(node, 0, sizeof(*node));
	node->env = *env;
}

bool node_is_active(const struct node *node)
{
	return node->phase == NODE_ACTIVE;
}

bool node_is_reclaiming(const struct node *node)
{
	return node->phase == NODE_UNCLAIMED && node->reclaiming;
}

void node_abort(struct node *node, const char *what)
{
	const struct vcs_error *e = vcs_bridge_error(node->bridge);

	node_log(node, "%s: %s%s%s; reclaiming the cluster", what, e->attr,
		 *e->attr ? ": " : "", e->err ? e->text : "inconsistent state");
	/* If the incarnation has ended, let the other nodes see the daemon leave the group. */
	if (node->phase != NODE_UNCLAIMED)
		node->reclaiming = node->phase == NODE_ACTIVE;
	node->phase = NODE_UNCLAIMED;
}

/* Match precisely: the other nodes treat leaving the group as the end of the incarnation. */
static bool cluster_is_gone(const struct node *node, int ret)
{
	return ret == -ENOPROTOOPT ||
	       (ret == -ENOENT &&
		!strcmp(vcs_bridge_error(node->bridge)->attr, "CLUSTER"));
}

bool node_check_result(struct node *node, int ret, const char *what)
{
	if (!ret)
		return true;
	/* A LEAVE request has arrived or will arrive, and the other nodes must be notified. */
	if (ret == -ESHUTDOWN) {
		node->closing = true;
		return true;
	}
	if (cluster_is_gone(node, ret)) {
		node_log(node, "the kernel has left the cluster");
		node->reclaiming = false;
		node->phase = NODE_UNCLAIMED;
	} else {
		node_abort(node, what);
	}
	return false;
}

/* Queue an event for processing after the current list of actions. */
void node_defer_event(struct node *node, const struct cman_event *event)
{
	if (node->nr_deferred == NODE_DEFERRED_MAX)
		node_abort(node, "too many deferred events");
	else
		node->deferred[node->nr_deferred++] = *event;
}

/* Return the kernel's message position after the current actions have run. */
static u64 position_after_actions(const struct node *node)
{
	u64 position = node->missing_view ? 0 : node->position + node->nr_missing_msgs;
	u32 i;

	for (i = 0; i < node->actions.nr; i++) {
		if (node->actions.list[i].type == CMAN_ACT_VIEW)
			position = 0;
		else if (node->actions.list[i].type == CMAN_ACT_DELIVER)
			position++;
	}
	return position;
}

static bool loopback_timed_out(const struct node *node, u64 now)
{
	return now - node->last_loopback_ms >= LOOPBACK_TIMEOUT_MS;
}

/*
 * If corosync is inquorate, absent or stalled, the local node is probably the isolated one. It must
 * not fence the other nodes, which may be healthy.
 */
static bool may_be_isolated(const struct node *node, u64 now)
{
	return !node->corosync_quorate || loopback_timed_out(node, now) ||
	       now < node->may_fence_ms;
}

/* After a stall, allow one heartbeat for the delayed messages of other nodes to arrive. */
static void node_note_loopback(struct node *node)
{
	u64 now = node->env.now_ms(node->env.arg);

	if (loopback_timed_out(node, now))
		node->may_fence_ms = max_t(u64, node->may_fence_ms,
					   now + HEARTBEAT_MS);
	node->last_loopback_ms = now;
}

/* Returns the protocol's result for events that have one, such as CMAN_EV_SUBMIT. */
static int step_once(struct node *node, struct cman_event *event)
{
	struct cman_checkpoint_mark mark;

	event->now_ms = node->env.now_ms(node->env.arg);
	event->random = node->env.random(node->env.arg);
	event->busy = node->suspended;
	event->link_unstable = may_be_isolated(node, event->now_ms);
	cman_checkpoint_set_mark(&node->sm, &mark);
	cman_sm_step(&node->sm, event, &node->actions);
	if (node->actions.overflow) {
		node_abort(node, "action list overflow");
		return -EOVERFLOW;
	}
	if (cman_checkpoint_needed(&node->sm, &mark) &&
	    !node_checkpoint(node, position_after_actions(node)))
		return -EPERM;
	node_run_actions(node);
	return node->actions.result;
}

/* Resume once the kernel's view is known to be either current or stale, or at the deadline. */
static void resume_if_ready(struct node *node)
{
	if (!node->suspended)
		return;
	if ((node->corosync_quorate && cman_checkpoint_is_quorate(&node->sm)) ||
	    cman_checkpoint_is_behind(&node->sm) ||
	    node->env.now_ms(node->env.arg) >= node->suspended_until_ms)
		node_resume(node);
}

/* Process an event and the events that it defers. @more is true if node_flush() will follow. */
static int step_with_deferred(struct node *node, struct cman_event *event, bool more)
{
	int result;
	u32 i;

	if (node->phase != NODE_ACTIVE)
		return -ENOTCONN;
	event->more_events = more;
	result = step_once(node, event);
	for (i = 0; i < node->nr_deferred && node->phase == NODE_ACTIVE; i++) {
		struct cman_event deferred = node->deferred[i];

		deferred.more_events = more;
		step_once(node, &deferred);
	}
	node->nr_deferred = 0;
	if (node->phase == NODE_ACTIVE)
		resume_if_ready(node);
	return result;
}

int node_step(struct node *node, struct cman_event *event)
{
	return step_with_deferred(node, event, true);
}

/* Pass on as many of the kernel's messages as the protocol accepts. */
static void submit_msgs(struct node *node)
{
	const struct node_submit *submit;
	struct cman_event event = { .type = CMAN_EV_SUBMIT };

	while (node->phase == NODE_ACTIVE && !node->suspended &&
	       node->nr_given < node->nr_submits) {
		submit = node_submit_at(node, node->nr_given);
		event.submit.data = submit->data;
		event.submit.len = submit->len;
		/* Count it first, because it may be delivered within this step. */
		node->nr_given++;
		if (node_step(node, &event)) {
			node->nr_given--;
			break;
		}
	}
}

int node_flush(struct node *node)
{
	struct cman_event event = { .type = CMAN_EV_LOST };
	int wait_ms;
	u64 slot;

	if (node->phase != NODE_ACTIVE)
		return -1;
	wait_ms = node_batch_wait_ms(node);
	if (wait_ms)
		return wait_ms;
	/* Each event makes at most one decision, which may free space for more messages. */
	do {
		slot = node->sm.paxos.slot;
		submit_msgs(node);
		step_with_deferred(node, &event, false);
	} while (node->phase == NODE_ACTIVE && node->sm.paxos.slot != slot);
	node_send_submit(node);
	return -1;
}

void node_lost(struct node *node, cman_set nodes)
{
	struct cman_event event = {
		.type = CMAN_EV_LOST,
		.lost = { .nodes = nodes },
	};
	char text[128];

	if (node->phase != NODE_ACTIVE || !nodes)
		return;
	cman_set_text(&node->sm.config, nodes, text, sizeof(text));
	node_log(node, "unreachable through corosync: %s", text);
	node_step(node, &event);
}

void node_packet(struct node *node, u32 nodeid, const void *data, size_t len)
{
	struct cman_event event = { .type = CMAN_EV_PACKET };
	struct frame frame;
	bool compatible;

	if (node->phase != NODE_ACTIVE || !frame_decode(&frame, data, len))
		return;
	if (nodeid == node->sm.config.nodeid) {
		node_note_loopback(node);
		node->submit_in_flight &= frame.data[0] != CMAN_MSG_SUBMIT;
		return;
	}
	if (frame.data[0] == FRAME_TARGET) {
		node_receive_target(node, nodeid, &frame);
		return;
	}
	compatible = frame_is_compatible(&frame, cman_origin(&node->sm), node->grace_ms);
	if (!frame_is_for(&frame, node->sm.self, compatible) ||
	    !node_filter_packet(node, nodeid, &frame, compatible))
		return;
	event.packet.nodeid = nodeid;
	event.packet.incarnation = frame.incarnation;
	event.packet.data = frame.data;
	event.packet.len = frame.len;
	node_step(node, &event);
}

void node_corosync_quorate(struct node *node, bool quorate)
{
	if (quorate && !node->corosync_quorate)
		node->may_fence_ms = node->env.now_ms(node->env.arg) + REJOIN_MS;
	node->corosync_quorate = quorate;
	if (node->phase == NODE_ACTIVE && !node->suspended)
		node_report_quorate(node);
}

void node_dispatch(struct node *node)
{
	int ret = vcs_bridge_dispatch(node->bridge);

	if (ret && node->phase != NODE_UNCLAIMED)
		node_abort(node, "requests");
}

void node_init_sm(struct node *node, const struct cman_config *config)
{
	struct vcs_uuid uuid;
	u32 i;

	for (i = 0; i < VCS_UUID_LEN; i++)
		uuid.id[i] = (u8)node->env.random(node->env.arg);
	cman_sm_init(&node->sm, config, node->incarnation, &node->join_info,
		     &uuid, node->env.now_ms(node->env.arg));
}

/* Start the protocol once the kernel has requested a join and corosync responds. */
void node_start(struct node *node)
{
	struct corosync_conf *conf = &node->sync.conf;
	struct cman_config config;
	char reason[CONFIG_ERROR_MAX];

	if (node->phase != NODE_IDLE || !node->join_requested ||
	    !node->env.conf(node->env.arg, conf))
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
	struct cman_event event = {
		.type = CMAN_EV_TICK,
		.tick = { .late_ms = late_ms },
	};

	if (node->phase == NODE_UNCLAIMED) {
		node_claim(node);
		/* The kernel repeats its pending submits, some of which may be decided already. */
		if (node->phase == NODE_ACTIVE)
			node_dispatch(node);
	} else if (!node_check_result(node, vcs_bridge_ping(node->bridge), "PING")) {
		/* A daemon that missed its deadline has lost the claim, and must not send. */
		return;
	}
	node_start(node);
	/* The last SUBMIT packet may have been lost. */
	node->submit_in_flight = false;
	node_save_nodelist(node);
	node_step(node, &event);
	node_sync_nodelist(node);
}
