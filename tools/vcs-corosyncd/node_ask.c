// SPDX-License-Identifier: GPL-2.0-only
/* Requests from the kernel */
#include "node_int.h"

static void on_join(struct vcs_bridge *bridge, uint64_t seq,
		    uint64_t incarnation, const char *options, void *arg)
{
	struct node *node = arg;

	(void)bridge;
	(void)seq;
	/* A previous daemon has already started this join. */
	if (node->phase != NODE_IDLE || incarnation != node->incarnation)
		return;
	scnprintf(node->options, sizeof(node->options), "%s", options);
	node->join_requested = true;
	node_start(node);
	if (node->phase == NODE_IDLE)
		node_log(node, "waiting for corosync before joining");
}

static void on_leave(struct vcs_bridge *bridge, uint64_t seq,
		     enum vcs_ub_how how, void *arg)
{
	struct cman_event event = { .type = CMAN_EV_LEAVE };
	struct node *node = arg;

	node->leave_seq = seq;
	node->closing = true;
	if (node->phase == NODE_ACTIVE && how == VCS_UB_HOW_CLEAN) {
		node_step(node, &event);
		return;
	}
	/* Do not confirm a clean leave that the other nodes have not acknowledged. */
	if (node_is_reclaiming(node) ||
	    (node->phase == NODE_ENDED && node->generation &&
	     how == VCS_UB_HOW_CLEAN))
		return;
	/* A forced leave sends no message; the other nodes see the daemon leave the group. */
	if (node->phase == NODE_ACTIVE)
		node_log(node, "leaving by force");
	if (node->phase != NODE_UNCLAIMED)
		node->phase = NODE_ENDED;
	node_check_result(node, vcs_bridge_result(bridge, seq), "RESULT");
}

static void on_submit(struct vcs_bridge *bridge, uint64_t seq,
		      uint64_t generation, const void *data, size_t len,
		      void *arg)
{
	struct node *node = arg;
	struct node_submit *submit;

	(void)bridge;
	if (node->phase != NODE_ACTIVE || generation < node->generation)
		return;
	if (node->nr_submits == NODE_SUBMITS_MAX) {
		node_abort(node, "too many pending submits");
		return;
	}
	submit = node_submit_at(node, node->nr_submits++);
	submit->seq = seq;
	submit->generation = generation;
	submit->len = (u32)len;
	memcpy(submit->data, data, len);
}

static void on_fenced(struct vcs_bridge *bridge, uint64_t seq,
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

	node_step(node, &event);
	node_check_result(node, vcs_bridge_result(bridge, seq), "RESULT");
}

const struct vcs_bridge_ops node_ops = {
	.size = sizeof(node_ops),
	.join = on_join,
	.leave = on_leave,
	.submit = on_submit,
	.fenced = on_fenced,
};
