// SPDX-License-Identifier: GPL-2.0-only
/* One step of the protocol: feed it an event, store the checkpoint, and then run the actions. */
#include "node_int.h"

/* Corosync is presumed stalled if none of our own messages has come back for this long. */
#define LOOPBACK_TIMEOUT_MS	(HEARTBEAT_MS * 5)

/*
 * Return how many messages of the current view the kernel will have received once node->actions
 * have run.
 */
static u64 msg_position_after_actions(const struct node *node)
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
 * Return true if this node may be cut off from its peers, because corosync is inquorate, stopped or
 * stalled, or has only just recovered.
 *
 * An isolated node must not fence its peers, because they may be healthy.
 */
static bool node_may_be_isolated(const struct node *node, u64 now)
{
	return !node->corosync_quorate || loopback_timed_out(node, now) || now < node->may_fence_ms;
}

/*
 * Called when corosync delivers one of this node's own messages. If the delivery ends a stall,
 * delay fencing by one heartbeat interval.
 */
void node_on_loopback(struct node *node)
{
	u64 now = node->env.now_ms();

	if (loopback_timed_out(node, now))
		node->may_fence_ms = max_t(u64, node->may_fence_ms, now + HEARTBEAT_MS);
	node->last_loopback_ms = now;
}

/*
 * Pass @event to the state machine, store a checkpoint if needed, and run the resulting actions.
 * Returns the state machine's result, e.g. an error if it refuses a CMAN_EV_SUBMIT.
 */
static int run_protocol_step(struct node *node, struct cman_event *event)
{
	struct cman_checkpoint_mark mark;

	event->now_ms = node->env.now_ms();
	event->random = node->env.random();
	event->busy = node->suspended;
	event->link_unstable = node_may_be_isolated(node, event->now_ms);
	cman_checkpoint_summarize_state(&node->sm, &mark);
	cman_sm_step(&node->sm, event, &node->actions);
	if (node->actions.overflow) {
		node_schedule_bridge_reconnect(node, "action list overflow");
		return -EOVERFLOW;
	}
	if (cman_checkpoint_is_needed(&node->sm, &mark) &&
	    !node_store_checkpoint(node, msg_position_after_actions(node)))
		return -EPERM;
	node_run_actions(node);
	return node->actions.result;
}

/*
 * Resume a suspended cluster if quorum has been regained, if a peer has a newer view than the one
 * restored from the checkpoint, or if the wait for quorum has timed out.
 */
static void resume_cluster_if_ready(struct node *node)
{
	if (!node->suspended)
		return;
	if ((node->corosync_quorate && cman_checkpoint_self_is_quorate(&node->sm)) ||
	    cman_checkpoint_view_is_outdated(&node->sm) ||
	    node->env.now_ms() >= node->suspended_until_ms)
		node_resume_cluster(node);
}

/* Process @event, then any deferred events. Set @more if node_flush_messages() will follow. */
static int run_event_then_deferred_events(struct node *node, struct cman_event *event, bool more)
{
	int result;
	u32 i;

	if (node->phase != NODE_ACTIVE)
		return -ENOTCONN;
	event->more_events = more;
	result = run_protocol_step(node, event);
	for (i = 0; i < node->nr_deferred && node->phase == NODE_ACTIVE; i++) {
		struct cman_event deferred = node->deferred[i];

		deferred.more_events = more;
		run_protocol_step(node, &deferred);
	}
	node->nr_deferred = 0;
	if (node->phase == NODE_ACTIVE)
		resume_cluster_if_ready(node);
	return result;
}

int node_process_event(struct node *node, struct cman_event *event)
{
	return run_event_then_deferred_events(node, event, true);
}

/* Submit the kernel's queued messages to the protocol, until the protocol refuses a message. */
static void submit_queued_msgs(struct node *node)
{
	const struct node_submit *submit;
	struct cman_event event = { .type = CMAN_EV_SUBMIT };

	while (node->phase == NODE_ACTIVE && !node->suspended &&
	       node->nr_given < node->nr_submits) {
		submit = node_get_submit_request(node, node->nr_given);
		event.submit.data = submit->data;
		event.submit.len = submit->len;
		/*
		 * Increment nr_given first, because node_process_event() may deliver the message,
		 * which decrements nr_given.
		 */
		node->nr_given++;
		if (node_process_event(node, &event)) {
			node->nr_given--;
			break;
		}
	}
}

int node_flush_messages(struct node *node)
{
	struct cman_event event = { .type = CMAN_EV_LOST };
	int wait_ms;
	u64 slot;

	if (node->phase != NODE_ACTIVE)
		return -1;
	wait_ms = node_batch_wait_ms(node);
	if (wait_ms)
		return wait_ms;
	/* Submit again after each decision, because the protocol may then accept more messages. */
	do {
		slot = node->sm.paxos.slot;
		submit_queued_msgs(node);
		run_event_then_deferred_events(node, &event, false);
	} while (node->phase == NODE_ACTIVE && node->sm.paxos.slot != slot);
	node_send_buffered_packet(node);
	return -1;
}
