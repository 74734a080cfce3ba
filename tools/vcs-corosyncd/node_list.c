// SPDX-License-Identifier: GPL-2.0-only
/*
 * Reconfiguration. A member whose corosync.conf differs from the cluster's nodelist announces its
 * target nodelist with every heartbeat. It proposes a change only while all members have the same
 * target, so nodes with different files cannot switch the nodelist back and forth.
 */
#include <stdarg.h>
#include "../../cman_plugin/proto/members.h"
#include "node_int.h"

/* Lifetime of an announcement, and settling time after a reload, which takes many steps. */
#define PERIOD_MS	1000

void node_log_status(struct node *node, const char *fmt, ...)
{
	char text[sizeof(node->last_status)];
	va_list args;

	va_start(args, fmt);
	vsnprintf(text, sizeof(text), fmt, args);
	va_end(args);
	if (!strcmp(text, node->last_status))
		return;
	node->grace_mismatch_logged = false;
	scnprintf(node->last_status, sizeof(node->last_status), "%s", text);
	node_log(node, "%s", text);
}

/* Log that the change waits for @nodes. Returns false if the set is empty. */
static bool log_wait_for(struct node *node, cman_set nodes, const char *what)
{
	char set[128];

	if (!nodes)
		return false;
	cman_set_text(&node->sm.config, nodes, set, sizeof(set));
	node_log_status(node, "nodelist change is waiting for node %s %s", set, what);
	return true;
}

void node_reloaded(struct node *node)
{
	node->sync.known = false;
	/* A change that is stuck on one disk may need every member, so test the disk first. */
	node->save.done = false;
}

static void send_target(struct node *node)
{
	u8 buf[9] = { FRAME_TARGET };

	put_unaligned_le64(conf_digest(&node->sync.conf), buf + 1);
	node->env.send(node->env.arg, node, node->sm.all, buf, sizeof(buf));
}

void node_receive_target(struct node *node, u32 nodeid, const struct frame *frame)
{
	u32 index = cman_index(&node->sm.config.nodes, nodeid);
	u64 now = node->env.now_ms(node->env.arg), digest;
	struct nodelist_sync *list = &node->sync;

	if (frame->len != 9)
		return;
	digest = get_unaligned_le64(frame->data + 1);
	if (list->refuse_ms && !node->sm.reconfig.stored && digest == conf_digest(&list->conf)) {
		list->refuse_ms = now + 2 * PERIOD_MS;
		node_log_status(node,
				"waiting to be added to the nodelist; see a member's log");
	}
	if (index == CMAN_NO_INDEX ||
	    cman_member_incarnation(&node->sm, nodeid) != frame->incarnation)
		return;
	list->targets[index].digest = digest;
	list->targets[index].until_ms = now + PERIOD_MS;
}

static cman_set members_with_other_target(const struct node *node)
{
	u64 digest = conf_digest(&node->sync.conf);
	cman_set set = 0;
	u32 i;

	cman_for_each(i, node->sm.members & ~cman_self(&node->sm))
		if (node->sync.targets[i].digest != digest ||
		    node->sm.now >= node->sync.targets[i].until_ms)
			set |= cman_bit(i);
	return set;
}

/* Return the members that have not stored config_version @version or later. */
static cman_set members_not_stored(const struct cman_sm *sm, u64 version)
{
	cman_set set = 0;
	u32 i;

	cman_for_each(i, sm->members)
		if ((i == sm->self ? sm->reconfig.stored :
				     sm->detect.peers[i].member.stored) <= version)
			set |= cman_bit(i);
	return set;
}

static cman_set removed_nodes(const struct cman_sm *sm)
{
	return sm->all & ~cman_eligible_nodes(&sm->config.nodes);
}

/* T3: the kernel would admit these nodes, so no fence is pending for them. */
static cman_set removable_nodes(struct node *node)
{
	const struct cman_sm *sm = &node->sm;
	cman_set set = 0;
	u32 i;

	cman_for_each(i, removed_nodes(sm) & ~sm->members)
		if (!vcs_bridge_may_join(node->bridge, cman_nodeid(sm, i), false))
			set |= cman_bit(i);
	return set;
}

static int propose_nodelist(struct node *node, const struct cman_nodelist *next)
{
	struct cman_event event = { .type = CMAN_EV_RECONFIG, .reconfig.nodes = next };

	return node_step(node, &event);
}

static void log_proposal_result(struct node *node, int err)
{
	const struct cman_sm *sm = &node->sm;

	if (!err)
		node_log_status(node, "proposing nodelist version %llu to match corosync.conf",
				(sm->config.nodes.version | 1) + 1);
	else if (err == -EPROTONOSUPPORT)
		log_wait_for(node, members_not_stored(sm, 0),
			     "to store the nodelist: check its disk and software version");
	else if (err == -EBUSY)
		log_wait_for(node, members_not_stored(sm, sm->config.nodes.version),
			     "to store the nodelist");
	else if (err == -ENOLINK && sm->config.two_node && cman_set_weight(sm->members) == 1)
		node_log_status(node, "nodelist change is waiting for the second node; %s",
				"if that node is permanently gone, see FILES in vcs-corosyncd(8)");
	else if (err == -ENOLINK)
		node_log_status(node, "nodelist change is waiting for more nodes to join: %s",
				"the members are not a majority of corosync's nodelist");
	else
		node_log_status(node, "cannot adopt corosync's nodelist: %s",
				"check the votes and two_node");
}

/* Called when all members have the same target. */
static void start_change(struct node *node)
{
	const struct cman_sm *sm = &node->sm;
	struct cman_nodelist next;
	int err;

	nodelist_next(&next, &sm->config.nodes, &node->sync.conf, removable_nodes(node));
	if (!nodelist_differs(&next, &sm->config)) {
		if (!log_wait_for(node, removed_nodes(sm) & sm->members,
				  "to leave: it was removed"))
			log_wait_for(node, removed_nodes(sm), "to be fenced: it was removed");
		return;
	}
	err = propose_nodelist(node, &next);
	/* If the votes of the new nodes are needed, add the nodes first and their votes later. */
	if (err == -ENOLINK && nodelist_lacks_nodes(&sm->config.nodes, &node->sync.conf)) {
		nodelist_add_nonvoting(&next, &sm->config.nodes);
		err = propose_nodelist(node, &next);
	}
	log_proposal_result(node, err);
}

/* Return true if corosync's nodelist is valid and the cluster has not fully adopted it. */
static bool needs_change(struct node *node)
{
	const struct cman_config *config = &node->sm.config;
	struct cman_nodelist next;
	char reason[CONFIG_ERROR_MAX];

	if (!conf_check(&node->sync.conf, reason))
		node_log_status(node, "keeping the current nodelist: %s", reason);
	else if (!nodelist_next(&next, &config->nodes, &node->sync.conf, node->sm.all))
		node_log_status(node,
				"keeping the current nodelist: a cluster can use at most %u node IDs %s",
				CMAN_NODES_MAX, "over its lifetime");
	else if (cman_is_joint(&config->nodes) || nodelist_differs(&next, config))
		return true;
	else if (node->last_status[0])
		node_log_status(node, "nodelist version %llu matches corosync.conf",
				config->nodes.version);
	return false;
}

static void try_change(struct node *node)
{
	const struct cman_sm *sm = &node->sm;

	if (!sm->quorate.is_quorate)
		node_log_status(node, "nodelist change is waiting for quorum");
	else if (cman_is_joint(&sm->config.nodes))
		log_wait_for(node, members_not_stored(sm, sm->config.nodes.version),
			     "to store the nodelist");
	else if (!node->save.done)
		log_wait_for(node, cman_self(sm), "to store the nodelist");
	else if (
		!log_wait_for(node, members_with_other_target(node),
			      "to load the same corosync.conf or to leave; check its disk space"))
		start_change(node);
}

/* Called on every heartbeat. */
void node_sync_nodelist(struct node *node)
{
	struct nodelist_sync *list = &node->sync;
	u64 now = node->sm.now;

	if (node->phase != NODE_ACTIVE)
		return;
	if (!list->known) {
		list->known = node->env.conf(node->env.arg, &list->conf);
		list->next_ms = now + PERIOD_MS;
	}
	if (!list->known || node->sm.role != CMAN_ROLE_MEMBER || node->closing ||
	    !needs_change(node))
		return;
	if (node->save.done || cman_is_joint(&node->sm.config.nodes))
		send_target(node);
	if (node->suspended || now < list->next_ms)
		return;
	list->next_ms = now + PERIOD_MS;
	try_change(node);
}
