// SPDX-License-Identifier: GPL-2.0-only
/*
 * The table follows corosync's nodelist. A member whose nodelist is not the table tells the others
 * with each heartbeat: its wish. It asks for a change only while all members have the same wish,
 * so nodes with different nodelists cannot turn the table back and forth.
 */
#include <stdarg.h>
#include "../../cman_plugin/proto/members.h"
#include "node_int.h"

/* A wish holds for so long, and so old is a nodelist before it is used: a reload has many steps. */
#define PERIOD_MS	1000

void node_waits(struct node *node, const char *fmt, ...)
{
	char text[sizeof(node->waits)];
	va_list args;

	va_start(args, fmt);
	vsnprintf(text, sizeof(text), fmt, args);
	va_end(args);
	if (!strcmp(text, node->waits))
		return;
	node->grace_mismatch_logged = false;
	scnprintf(node->waits, sizeof(node->waits), "%s", text);
	node_log(node, "%s", text);
}

/* True: there are such nodes, and the log says so. */
static bool waits_for(struct node *node, cman_set nodes, const char *what)
{
	char set[128];

	if (!nodes)
		return false;
	cman_set_text(&node->sm.config, nodes, set, sizeof(set));
	node_waits(node, "the table of nodes waits for node %s %s", set, what);
	return true;
}

void node_reloaded(struct node *node)
{
	node->list.known = false;
	/* A change that waits for a disk may need every member. So each tries its disk first. */
	node->disk.done = false;
}

static void send_wish(struct node *node)
{
	u8 buf[9] = { FRAME_WISH };

	put_unaligned_le64(table_wish(&node->list.facts), buf + 1);
	node->env.send(node->env.arg, node, node->sm.all, buf, sizeof(buf));
}

void node_hear_wish(struct node *node, u32 nodeid, const struct frame *frame)
{
	u32 index = cman_index(&node->sm.config.nodes, nodeid);
	u64 now = node->env.now_ms(node->env.arg), digest;
	struct node_list *list = &node->list;

	if (frame->len != 9)
		return;
	digest = get_unaligned_le64(frame->data + 1);
	if (list->refuse_ms && !node->sm.reconfig.stored && digest == table_wish(&list->facts)) {
		list->refuse_ms = now + 2 * PERIOD_MS;
		node_waits(node, "waits to be added to the table of nodes; see a member's log");
	}
	if (index == CMAN_NO_INDEX ||
	    cman_member_incarnation(&node->sm, nodeid) != frame->incarnation)
		return;
	list->wishes[index].digest = digest;
	list->wishes[index].until_ms = now + PERIOD_MS;
}

/* The other members that do not want this node's nodelist. */
static cman_set others_differ(const struct node *node)
{
	u64 digest = table_wish(&node->list.facts);
	cman_set set = 0;
	u32 i;

	cman_for_each(i, node->sm.members & ~cman_self(&node->sm))
		if (node->list.wishes[i].digest != digest ||
		    node->sm.now >= node->list.wishes[i].until_ms)
			set |= cman_bit(i);
	return set;
}

/* The members that have not stored table @number, or a later one. */
static cman_set not_stored(const struct cman_sm *sm, u64 number)
{
	cman_set set = 0;
	u32 i;

	cman_for_each(i, sm->members)
		if ((i == sm->self ? sm->reconfig.stored :
				     sm->detect.peers[i].member.stored) <= number)
			set |= cman_bit(i);
	return set;
}

static cman_set removed(const struct cman_sm *sm)
{
	return sm->all & ~cman_eligible_nodes(&sm->config.nodes);
}

/* T3: the kernel would let them in, so no fence of them is pending. */
static cman_set may_go(struct node *node)
{
	const struct cman_sm *sm = &node->sm;
	cman_set set = 0;
	u32 i;

	cman_for_each(i, removed(sm) & ~sm->members)
		if (!vcs_bridge_may_join(node->bridge, cman_nodeid(sm, i), false))
			set |= cman_bit(i);
	return set;
}

static int ask(struct node *node, const struct cman_nodelist *next)
{
	struct cman_event event = { .type = CMAN_EV_RECONFIG, .reconfig.nodes = next };

	return node_step(node, &event);
}

static void say_answer(struct node *node, int err)
{
	const struct cman_sm *sm = &node->sm;

	if (!err)
		node_waits(node, "asks for table %llu of nodes, to follow corosync's nodelist",
			   (sm->config.nodes.version | 1) + 1);
	else if (err == -EPROTONOSUPPORT)
		waits_for(node, not_stored(sm, 0), "to store it: check its disk and version");
	else if (err == -EBUSY)
		waits_for(node, not_stored(sm, sm->config.nodes.version), "to store it");
	else if (err == -ENOLINK && sm->config.two_node && cman_set_weight(sm->members) == 1)
		node_waits(node, "the table of nodes waits for the other of the two; %s",
			   "if it is gone for good, see FILES in vcs-corosyncd(8)");
	else if (err == -ENOLINK)
		node_waits(node, "the table of nodes waits for more nodes to join: %s",
			   "the members are no majority of corosync's nodelist");
	else
		node_waits(node, "corosync's nodelist cannot be the table of nodes: %s",
			   "check the votes, and two_node");
}

/* All members want the nodelist. */
static void change(struct node *node)
{
	const struct cman_sm *sm = &node->sm;
	struct cman_nodelist next;
	int err;

	table_next(&next, &sm->config.nodes, &node->list.facts, may_go(node));
	if (!table_differs(&next, &sm->config)) {
		if (!waits_for(node, removed(sm) & sm->members, "to leave: it was removed"))
			waits_for(node, removed(sm), "to be fenced: it was removed");
		return;
	}
	err = ask(node, &next);
	/* If the votes of the new nodes are needed, they join first, and get them then. */
	if (err == -ENOLINK && table_lacks_any(&sm->config.nodes, &node->list.facts)) {
		table_without_votes(&next, &sm->config.nodes);
		err = ask(node, &next);
	}
	say_answer(node, err);
}

/* Is the nodelist usable, and another one than the plain table? */
static bool has_wish(struct node *node)
{
	const struct cman_config *config = &node->sm.config;
	struct cman_nodelist next;
	char why[TABLE_WHY_MAX];

	if (!table_check(&node->list.facts, why))
		node_waits(node, "the table of nodes stays as it is: %s", why);
	else if (!table_next(&next, &config->nodes, &node->list.facts, node->sm.all))
		node_waits(node, "the table of nodes stays as it is: a cluster has %u nodeids %s",
			   CMAN_NODES_MAX, "in all its life");
	else if (cman_is_joint(&config->nodes) || table_differs(&next, config))
		return true;
	else if (node->waits[0])
		node_waits(node, "table %llu of nodes is corosync's nodelist",
			   config->nodes.version);
	return false;
}

static void look(struct node *node)
{
	const struct cman_sm *sm = &node->sm;

	if (!sm->quorate.is_quorate)
		node_waits(node, "the table of nodes waits for quorum");
	else if (cman_is_joint(&sm->config.nodes))
		waits_for(node, not_stored(sm, sm->config.nodes.version), "to store it");
	else if (!node->disk.done)
		waits_for(node, cman_self(sm), "to store it");
	else if (!waits_for(node, others_differ(node),
			    "to load this node's nodelist, or to leave; is its disk full?"))
		change(node);
}

/* Each heartbeat. */
void node_follow(struct node *node)
{
	struct node_list *list = &node->list;
	u64 now = node->sm.now;

	if (node->phase != NODE_ON)
		return;
	if (!list->known) {
		list->known = node->env.facts(node->env.arg, &list->facts);
		list->next_ms = now + PERIOD_MS;
	}
	if (!list->known || node->sm.role != CMAN_ROLE_MEMBER || node->closing || !has_wish(node))
		return;
	if (node->disk.done || cman_is_joint(&node->sm.config.nodes))
		send_wish(node);
	if (node->frozen || now < list->next_ms)
		return;
	list->next_ms = now + PERIOD_MS;
	look(node);
}
