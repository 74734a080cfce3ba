// SPDX-License-Identifier: GPL-2.0-only
/* A test cluster of cman state machines: packet delivery, virtual time and recorded actions. */
#include <linux/slab.h>

#include "../../cman_plugin/proto/invariants.h"
#include "sm_world.h"

static void sm_record_action(struct sm_node *node, const struct cman_action *action)
{
	struct sm_seen *seen = &node->seen[node->nr_seen++ % SM_ACTIONS_MAX];
	u32 i;

	memset(seen, 0, sizeof(*seen));
	seen->type = action->type;
	seen->action = *action;
	if (action->type == CMAN_ACT_DELIVER)
		seen->byte = action->agreed.data[0];
	if (action->type != CMAN_ACT_VIEW)
		return;
	seen->generation = action->view->generation;
	seen->nr_members = action->view->nr_members;
	seen->nr_departed = action->view->nr_departed;
	if (seen->nr_departed)
		seen->first_reason = action->view->departed[0].reason;
	for (i = 0; i < seen->nr_members; i++)
		seen->flags |= action->view->members[i].flags;
	for (i = 0; i < action->view->nr_fenced; i++)
		seen->fenced |= BIT_ULL(action->view->fenced[i]);
}

static void sm_queue_packet(struct sm_world *w, u32 from, const struct cman_action *action)
{
	struct sm_packet *packet = &w->wire[w->nr_wire++];

	KUNIT_ASSERT_LE(w->test, w->nr_wire, SM_PACKETS_MAX);
	packet->from = from;
	packet->dst = action->send.dst & ~w->cut[from];
	packet->len = action->send.len;
	/* KUnit frees the packets that are still in flight when the test ends. */
	packet->data = kunit_kzalloc(w->test, packet->len, GFP_KERNEL);
	KUNIT_ASSERT_NOT_NULL(w->test, packet->data);
	memcpy(packet->data, action->send.data, packet->len);
}

void sm_send_event(struct sm_world *w, u32 n, struct cman_event *event)
{
	struct sm_node *node = &w->nodes[n];
	struct cman_event admit = { .type = CMAN_EV_ADMIT };
	u32 i;

	event->now_ms = w->now;
	event->random = ++w->random * 0x9e3779b97f4a7c15ULL;
	event->busy = node->busy;
	cman_sm_step(node->sm, event, &w->actions);
	KUNIT_EXPECT_FALSE(w->test, w->actions.overflow);
	KUNIT_EXPECT_NULL(w->test, cman_check_invariants(node->sm));
	for (i = 0; i < w->actions.nr; i++) {
		const struct cman_action *action = &w->actions.list[i];

		if (action->type == CMAN_ACT_SEND)
			sm_queue_packet(w, n, action);
		else
			sm_record_action(node, action);
		if (action->type == CMAN_ACT_QUERY_ADMIT)
			admit.admit.cookie = action->query_admit.cookie;
	}
	if (!admit.admit.cookie)
		return;
	admit.admit.granted = !node->deny_joins;
	sm_send_event(w, n, &admit);
}

enum cman_drop sm_inject_as(struct sm_world *w, u32 from, u64 incarnation, u32 to,
			    const struct cman_msg *msg)
{
	struct cman_event event = { .type = CMAN_EV_PACKET };
	u8 *buf = kunit_kzalloc(w->test, CMAN_MSG_MAX, GFP_KERNEL);

	KUNIT_ASSERT_NOT_NULL(w->test, buf);
	event.packet.nodeid = from + 1;
	event.packet.incarnation = incarnation;
	event.packet.data = buf;
	event.packet.len = cman_msg_encode(msg, buf, CMAN_MSG_MAX);
	KUNIT_ASSERT_NE(w->test, event.packet.len, 0);
	sm_send_event(w, to, &event);
	return w->actions.drop;
}

enum cman_drop sm_inject(struct sm_world *w, u32 from, u32 to, const struct cman_msg *msg)
{
	return sm_inject_as(w, from, w->nodes[from].incarnation, to, msg);
}

/* A clone has the same nodelist index as its original. */
static u32 sm_nodelist_index(const struct sm_world *w, u32 n)
{
	return n == SM_CLONE ? w->cloned : n;
}

static void sm_deliver_packet(struct sm_world *w, const struct sm_packet *packet)
{
	struct cman_event event = { .type = CMAN_EV_PACKET };
	u32 n;

	if (packet->data[0] == w->drop_type)
		return;
	for (n = 0; n <= SM_CLONE; n++) {
		if (!(packet->dst & BIT_ULL(sm_nodelist_index(w, n))) || w->nodes[n].off)
			continue;
		event.packet.nodeid = sm_nodelist_index(w, packet->from) + 1;
		event.packet.incarnation = w->nodes[packet->from].incarnation;
		event.packet.data = packet->data;
		event.packet.len = packet->len;
		sm_send_event(w, n, &event);
	}
}

/* Deliver packets until none is in flight. */
void sm_flush_packets(struct sm_world *w)
{
	u32 i;

	for (i = 0; w->nr_wire && i < 1000; i++) {
		struct sm_packet packet = w->wire[0];

		w->nr_wire--;
		memmove(w->wire, w->wire + 1, w->nr_wire * sizeof(packet));
		sm_deliver_packet(w, &packet);
		kunit_kfree(w->test, packet.data);
	}
	KUNIT_EXPECT_EQ(w->test, w->nr_wire, 0);
}

void sm_run_ticks(struct sm_world *w, u32 nr)
{
	struct cman_event event = { .type = CMAN_EV_TICK };
	u32 n;

	while (nr--) {
		w->now += w->config.heartbeat_ms;
		for (n = 0; n <= SM_CLONE; n++) {
			struct sm_node *node = &w->nodes[n];

			event.tick.late_ms = node->late_ms;
			event.tick.progress_age_ms = node->progress_age_ms;
			if (!node->off)
				sm_send_event(w, n, &event);
			sm_flush_packets(w);
		}
	}
}

/* Start a new incarnation of node @n. If @load_id is 0, the node reports no machine ID either. */
void sm_start_node(struct sm_world *w, u32 n, u64 load_id)
{
	struct vcs_join_info info = { .load_id = load_id, .drained = 1 };
	struct vcs_uuid uuid = { .id = { n + 1 } };
	struct sm_node *node = &w->nodes[n];

	w->config.nodeid = sm_nodelist_index(w, n) + 1;
	node->off = false;
	node->prev_incarnations[0] = load_id == node->load_id ? node->prev_incarnations[1] : 0;
	node->prev_incarnations[1] = load_id == node->load_id ? node->incarnation : 0;
	node->load_id = load_id;
	memcpy(info.prev_incarnations, node->prev_incarnations, sizeof(info.prev_incarnations));
	node->incarnation = ++w->random + 1000;
	node->nr_seen = 0;
	if (load_id)
		info.machine_id[0] = w->same_machine_id ? 1 : sm_nodelist_index(w, n) + 1;
	cman_sm_init(node->sm, &w->config, node->incarnation, &info, &uuid, w->now);
}

void sm_start_nodes(struct sm_world *w, u32 nr, u64 load_id)
{
	for (u32 n = 0; n < nr; n++)
		sm_start_node(w, n, load_id + n);
}

void sm_crash_node(struct sm_world *w, u32 n, u32 ticks)
{
	w->nodes[n].off = true;
	sm_run_ticks(w, ticks);
}

void sm_start_clone(struct sm_world *w, u32 n, u64 load_id)
{
	w->cloned = n;
	sm_start_node(w, SM_CLONE, load_id);
}

struct sm_world *sm_world_create(struct kunit *test, u32 nr, bool two_node)
{
	struct sm_world *w = kunit_kzalloc(test, sizeof(*w), GFP_KERNEL);
	u32 n;

	KUNIT_ASSERT_NOT_NULL(test, w);
	w->test = test;
	w->now = 1000;
	w->config.nodes.nr = nr;
	w->config.heartbeat_ms = 100;
	w->config.dead_threshold = 10;
	w->config.stall_ms = 1000;
	w->config.fence_delay_ms = 500;
	w->config.formation_wait_ms = 2000;
	w->config.join_wait_ms = 2000;
	w->config.two_node = two_node;
	for (n = 0; n < nr; n++) {
		w->config.nodes.node[n].nodeid = n + 1;
		w->config.nodes.node[n].votes = 1;
	}
	for (n = 0; n <= SM_CLONE; n++) {
		w->nodes[n].sm = kunit_kzalloc(test, sizeof(struct cman_sm), GFP_KERNEL);
		KUNIT_ASSERT_NOT_NULL(test, w->nodes[n].sm);
		w->nodes[n].off = true;
	}
	w->config.nodeid = 1;
	KUNIT_EXPECT_NULL(test, cman_config_check(&w->config));
	return w;
}

/* Returns a cluster in which all @nr nodes are quorate members. */
struct sm_world *sm_world_create_formed(struct kunit *test, u32 nr, bool two_node)
{
	struct sm_world *w = sm_world_create(test, nr, two_node);
	struct cman_status status;
	u32 n;

	sm_start_nodes(w, nr, 100);
	sm_run_ticks(w, 30);
	for (n = 0; n < nr; n++) {
		cman_sm_status(w->nodes[n].sm, &status);
		KUNIT_ASSERT_EQ(test, status.role, CMAN_ROLE_MEMBER);
		KUNIT_ASSERT_TRUE(test, status.quorate);
		KUNIT_ASSERT_EQ(test, status.generation, 1);
		KUNIT_ASSERT_EQ(test, status.members, BIT_ULL(nr) - 1);
		w->nodes[n].nr_seen = 0;
	}
	return w;
}

/* Returns the @nth recorded action of @type, counted from 0, or NULL. */
const struct sm_seen *sm_find_action(const struct sm_node *node, enum cman_action_type type,
				     u32 nth)
{
	u32 i;

	for (i = 0; i < node->nr_seen && i < SM_ACTIONS_MAX; i++)
		if (node->seen[i].type == type && !nth--)
			return &node->seen[i];
	return NULL;
}

bool sm_has_logged(const struct sm_node *node, enum cman_log_code code)
{
	u32 i;

	for (i = 0; i < node->nr_seen && i < SM_ACTIONS_MAX; i++)
		if (node->seen[i].type == CMAN_ACT_LOG && node->seen[i].action.log.code == code)
			return true;
	return false;
}

struct cman_status sm_status_of(const struct sm_node *node)
{
	struct cman_status status;

	cman_sm_status(node->sm, &status);
	return status;
}

void sm_submit(struct sm_world *w, u32 n, u8 byte, int result)
{
	struct cman_event event = {
		.type = CMAN_EV_SUBMIT,
		.submit = { .data = &byte, .len = 1 },
	};

	sm_send_event(w, n, &event);
	KUNIT_EXPECT_EQ(w->test, w->actions.result, result);
}
