// SPDX-License-Identifier: GPL-2.0-only
/* Tests forced nodelists and forced quorum. See also tests/model/sim. */
#include "../../cman_plugin/proto/reconfig.h"
#include "reconfig_world.h"
#include "suite.h"

/*
 * Only the nodes that a forced change removes are considered powered off. Node 4 was removed by an
 * earlier change, so node 4 must still be fenced.
 */
static void forced_change_marks_only_its_removed_nodes_as_off_test(struct kunit *test)
{
	struct sm_world *w = create_reconfig_world(test, 4);
	const struct cman_state *state = &w->nodes[0].sm->state;

	commit_node_state(w, BIT(3), CMAN_NODE_REMOVED);
	partition_nodes(w, BIT(0));
	reboot_node(w, 0);
	KUNIT_EXPECT_EQ(test, set_node_state(w, 0, BIT(1) | BIT(2), CMAN_NODE_REMOVED, true),
			-EBUSY);
	run_ticks(w, WAIT_TICKS);
	KUNIT_ASSERT_EQ(test, set_node_state(w, 0, BIT(1) | BIT(2), CMAN_NODE_REMOVED, true), 0);
	run_ticks(w, WAIT_TICKS);
	KUNIT_ASSERT_EQ(test, state->nr_departed, 3);
	KUNIT_EXPECT_EQ(test, state->departed[1].reason, VCS_LEAVE_POWERED_OFF);
	KUNIT_EXPECT_EQ(test, state->departed[2].reason, VCS_LEAVE_ABSENT);
}

/* With two_node, the remaining member stays quorate while it forces the removal of its peer. */
static void two_node_stays_quorate_during_forced_removal_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create_formed(test, 2, true);
	struct cman_event leave = { .type = CMAN_EV_LEAVE };
	const struct cman_sm *sm = w->nodes[0].sm;

	run_ticks(w, WAIT_TICKS);
	KUNIT_EXPECT_EQ(test, set_node_state(w, 0, BIT(1), CMAN_NODE_REMOVED, true), -EISCONN);
	sm_send_event(w, 1, &leave);
	run_ticks(w, 2);
	w->nodes[1].off = true;
	run_ticks(w, WAIT_TICKS);
	KUNIT_EXPECT_EQ(test, set_node_state(w, 0, BIT(1), CMAN_NODE_REMOVED, false), -ENOLINK);
	KUNIT_ASSERT_EQ(test, set_node_state(w, 0, BIT(1), CMAN_NODE_REMOVED, true), 0);
	KUNIT_EXPECT_TRUE(test, sm->quorate.is_quorate);
	run_ticks(w, 2);
	KUNIT_EXPECT_EQ(test, sm->state.nodes.version, nodelist_version(w, 0));
	commit_node_state(w, BIT(1), CMAN_NODE_TOMBSTONE);
}

static void quorate_cluster_ignores_forced_nodelist_test(struct kunit *test)
{
	struct sm_world *w = create_reconfig_world(test, 3);

	partition_nodes(w, BIT(0));
	reboot_node(w, 0);
	run_ticks(w, WAIT_TICKS);
	KUNIT_ASSERT_EQ(test, set_node_state(w, 0, BIT(1) | BIT(2), CMAN_NODE_REMOVED, true), 0);
	partition_nodes(w, 0);
	run_ticks(w, 5);
	KUNIT_EXPECT_EQ(test, nodelist_version(w, 1), 0);
	KUNIT_EXPECT_TRUE(test, sm_status_of(&w->nodes[1]).quorate);
	KUNIT_EXPECT_TRUE(test, sm_has_logged(&w->nodes[1], CMAN_LOG_FORCE_IGNORED));
}

static int set_votes(struct sm_world *w, u64 set, u32 votes, bool force)
{
	struct cman_nodelist *nodes = edit_nodelist(w, 0, 0, CMAN_NODE_ACTIVE);
	u32 i;

	for (i = 0; i < nodes->nr; i++)
		if (set & BIT(i))
			nodes->node[i].votes = votes;
	return set_nodelist(w, 0, nodes, force);
}

/* Nodes 2 and 3 fail, and node 1 forces quorum by setting their votes to 0. */
static void fail_peers_and_force_quorum(struct sm_world *w)
{
	struct kunit *test = w->test;

	w->nodes[1].off = true;
	w->nodes[2].off = true;
	run_ticks(w, 2 * WAIT_TICKS);
	KUNIT_ASSERT_EQ(test, set_votes(w, BIT(1), 0, true), -ENOLINK);
	KUNIT_ASSERT_EQ(test, set_votes(w, BIT(1) | BIT(2), 0, true), 0);
	run_ticks(w, WAIT_TICKS);
	KUNIT_ASSERT_TRUE(test, sm_status_of(&w->nodes[0]).quorate);
	/* Nodes 2 and 3 are removed without a grace period, although the outage was long. */
	KUNIT_ASSERT_EQ(test, sm_status_of(&w->nodes[0]).members, BIT(0));
}

static struct sm_world *create_forced_quorum_world(struct kunit *test)
{
	struct sm_world *w = create_reconfig_world(test, 3);

	fail_peers_and_force_quorum(w);
	return w;
}

/* Forcing quorum records the old votes in the nodelist. The nodelist must still fit in a packet. */
static void forced_quorum_keeps_nodelist_within_size_limit_test(struct kunit *test)
{
	struct sm_world *w = create_reconfig_world(test, 3);
	struct cman_nodelist *nodes = edit_nodelist(w, 0, 0, CMAN_NODE_ACTIVE);
	struct cman_sm *sm = w->nodes[0].sm;

	w->nodes[1].off = true;
	w->nodes[2].off = true;
	run_ticks(w, 2 * WAIT_TICKS);
	nodes->node[1].votes = 0;
	nodes->node[2].votes = 0;
	for (; nodes->nr < CMAN_NODES_MAX; nodes->nr++)
		nodes->node[nodes->nr] = (struct cman_node){
			.nodeid = nodes->nr + 1, .notice.version = 1, .state = CMAN_NODE_TOMBSTONE,
		};
	nodes->user_data_len = VCS_USER_DATA_MAX;
	while (set_nodelist(w, 0, nodes, true) == -E2BIG)
		KUNIT_ASSERT_GT(test, nodes->user_data_len--, 256);
	KUNIT_ASSERT_TRUE(test, sm->config.nodes.forced);
	/* The limit already reserves space for the longer version number. */
	*nodes = sm->config.nodes;
	nodes->version = 2;
	KUNIT_EXPECT_TRUE(test, cman_nodelist_is_within_size_limit(sm, nodes));
}

/*
 * Node 4 cannot be added until nodes 2 and 3 have stored the forced nodelist (safety.rst, T5).
 * Otherwise, nodes 2 and 3 could use their old nodelist to form a cluster, and would not fence node
 * 4.
 */
static void outdated_nodes_block_adding_a_node_test(struct kunit *test)
{
	struct sm_world *w = create_forced_quorum_world(test);
	struct cman_nodelist *nodes = edit_nodelist(w, 0, BIT(3), CMAN_NODE_ACTIVE);

	nodes->node[3].votes = 0;
	KUNIT_EXPECT_EQ(test, set_nodelist(w, 0, nodes, false), -EHOSTDOWN);
	reboot_node(w, 1);
	run_ticks(w, WAIT_TICKS);
	KUNIT_EXPECT_EQ(test, set_nodelist(w, 0, nodes, false), -EHOSTDOWN);
	reboot_node(w, 2);
	run_ticks(w, WAIT_TICKS);
	KUNIT_EXPECT_EQ(test, set_nodelist(w, 0, nodes, false), 0);
	run_ticks(w, WAIT_TICKS);
	KUNIT_EXPECT_EQ(test, cman_nodes_with_outdated_nodelist(&w->nodes[0].sm->config.nodes), 0);
}

/* A rejoined node counts as outdated until it has stored the current nodelist (safety.rst, T5). */
static void node_is_outdated_until_nodelist_is_stored_test(struct kunit *test)
{
	struct cman_event stored = { .type = CMAN_EV_STORED, .stored.version = 0 };
	struct sm_world *w = create_forced_quorum_world(test);
	struct cman_nodelist *nodes = edit_nodelist(w, 0, BIT(3), CMAN_NODE_ACTIVE);
	u32 n;

	nodes->node[3].votes = 0;
	for (n = 1; n < 3; n++) {
		reboot_node(w, n);
		sm_send_event(w, n, &stored);
	}
	sm_run_ticks(w, WAIT_TICKS);
	KUNIT_ASSERT_EQ(test, sm_status_of(&w->nodes[0]).members, 7);
	KUNIT_EXPECT_EQ(test, set_nodelist(w, 0, nodes, false), -EHOSTDOWN);
}

/*
 * Quorum cannot be forced while node 4 is being added, because nodes 2 and 3 failed before they
 * stored the nodelist that contains node 4 (safety.rst, T5).
 */
static void forced_quorum_is_refused_while_adding_node_test(struct kunit *test)
{
	struct sm_world *w = create_reconfig_world(test, 3);

	KUNIT_ASSERT_EQ(test, set_node_state(w, 0, BIT(3), CMAN_NODE_ACTIVE, false), 0);
	sm_run_ticks(w, WAIT_TICKS);
	KUNIT_ASSERT_EQ(test, nodelist_version(w, 0), 1);
	w->nodes[1].off = true;
	w->nodes[2].off = true;
	run_ticks(w, 2 * WAIT_TICKS);
	KUNIT_EXPECT_EQ(test, set_votes(w, 0xe, 0, true), -EHOSTDOWN);
	KUNIT_EXPECT_EQ(test, set_node_state(w, 0, 0xe, CMAN_NODE_REMOVED, true), 0);
	run_ticks(w, WAIT_TICKS);
	KUNIT_EXPECT_TRUE(test, sm_status_of(&w->nodes[0]).quorate);
}

/*
 * Node 1 forces quorum and then reboots. It must wait for all nodes before it forms a cluster: the
 * other nodes may have formed their own cluster and caused the reboot by fencing node 1.
 */
static void formation_after_forced_quorum_waits_for_all_test(struct kunit *test)
{
	struct sm_world *w = create_forced_quorum_world(test);

	/* An unrelated nodelist change does not end the wait for all nodes. */
	commit_node_state(w, BIT(0), CMAN_NODE_ACTIVE);
	reboot_node(w, 0);
	run_ticks(w, 3 * WAIT_TICKS);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[0]).role, CMAN_ROLE_DISCOVERING);
	KUNIT_EXPECT_EQ(test, w->nodes[0].sm->bootstrap.reported.reason, CMAN_FORM_ALL);
}

static void forced_removal_of_live_node_is_refused_test(struct kunit *test)
{
	struct sm_world *w = create_reconfig_world(test, 5);

	partition_nodes(w, BIT(0) | BIT(1));
	run_ticks(w, 2 * WAIT_TICKS);
	KUNIT_EXPECT_EQ(test, set_node_state(w, 0, 0x1e, CMAN_NODE_REMOVED, true), -EADDRINUSE);
	KUNIT_EXPECT_EQ(test, nodelist_version(w, 0), 0);
}

/*
 * Node 4 was added while node 1 was isolated, so node 4 is missing from node 1's nodelist. Node 1
 * refuses a forced change while it receives heartbeats from node 4.
 */
static void expect_unknown_node_blocks_forced_change(struct kunit *test, enum cman_role role)
{
	struct sm_world *w = create_reconfig_world(test, 3);
	struct cman_msg msg = { .type = CMAN_MSG_HELLO, .role = role, .version = 2 };

	partition_nodes(w, BIT(0));
	reboot_node(w, 0);
	run_ticks(w, WAIT_TICKS);
	msg.options = w->nodes[0].sm->options;
	sm_inject(w, 3, 0, &msg);
	KUNIT_EXPECT_EQ(test, set_node_state(w, 0, BIT(1) | BIT(2), CMAN_NODE_REMOVED, true),
			-EADDRINUSE);
	/* The administrator has powered off node 4. */
	run_ticks(w, WAIT_TICKS);
	KUNIT_EXPECT_EQ(test, set_node_state(w, 0, BIT(1) | BIT(2), CMAN_NODE_REMOVED, true), 0);
	run_ticks(w, WAIT_TICKS);
	KUNIT_EXPECT_TRUE(test, sm_status_of(&w->nodes[0]).quorate);
}

static void live_unknown_node_blocks_forced_change_test(struct kunit *test)
{
	expect_unknown_node_blocks_forced_change(test, CMAN_ROLE_DISCOVERING);
	expect_unknown_node_blocks_forced_change(test, CMAN_ROLE_MEMBER);
}

/*
 * A node that belongs to another cluster and is not in the local nodelist blocks formation, even
 * after that node has gone silent (safety.rst, P9).
 */
static void silent_unknown_member_blocks_formation_test(struct kunit *test)
{
	struct sm_world *w = create_reconfig_world(test, 3);
	struct cman_msg msg = { .type = CMAN_MSG_HELLO, .role = CMAN_ROLE_MEMBER };

	partition_nodes(w, BIT(2));
	reboot_node(w, 2);
	msg.options = w->nodes[2].sm->options;
	sm_inject(w, 3, 2, &msg);
	run_ticks(w, WAIT_TICKS);
	commit_node_state(w, BIT(2), CMAN_NODE_ACTIVE);
	reboot_node(w, 0);
	reboot_node(w, 1);
	partition_nodes(w, 0);
	run_ticks(w, 2 * WAIT_TICKS);
	KUNIT_EXPECT_EQ(test, nodelist_version(w, 2), 2);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[2]).role, CMAN_ROLE_DISCOVERING);
	KUNIT_EXPECT_EQ(test, w->nodes[2].sm->bootstrap.reported.reason, CMAN_FORM_UNKNOWN_NODE);
}

/* Node 2 cannot force a change yet: node 1 has reported a decision that node 2 has not learned. */
static void forced_change_needs_latest_decision_test(struct kunit *test)
{
	struct sm_world *w = create_reconfig_world(test, 5);

	partition_nodes(w, 3);
	run_ticks(w, 2 * WAIT_TICKS);
	w->nodes[1].sm->detect.peers[0].member.slot++;
	KUNIT_EXPECT_EQ(test, set_node_state(w, 1, 0x1c, CMAN_NODE_REMOVED, true), -EBUSY);
}

/* A decision made by the powered-off nodes is dropped if it arrives after the forced change. */
static void decision_after_forced_removal_is_dropped_test(struct kunit *test)
{
	struct sm_world *w = create_reconfig_world(test, 5);
	struct cman_agreed_msg agreed = { .nodeid = 3,
					  .seq = 1,
					  .data = (const u8 *)"x",
					  .len = 1 };
	struct cman_sm *sm = w->nodes[1].sm;
	u8 value[32];
	struct cman_msg msg = {
		.type = CMAN_MSG_DECIDE,
		.uuid = sm->state.uuid,
		.generation = 1,
		.slot = sm->paxos.slot + 1,
		.value = value,
		.value_len = cman_batch_start(value),
	};

	cman_batch_add(value, &msg.value_len, sizeof(value), &agreed);
	partition_nodes(w, 3);
	run_ticks(w, 2 * WAIT_TICKS);
	KUNIT_ASSERT_EQ(test, set_node_state(w, 1, 0x1c, CMAN_NODE_REMOVED, true), 0);
	sm_inject(w, 2, 1, &msg);
	KUNIT_EXPECT_EQ(test, w->actions.drop, CMAN_DROP_STALE);
	run_ticks(w, WAIT_TICKS);
	KUNIT_EXPECT_TRUE(test, sm_status_of(&w->nodes[0]).quorate);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[0]).members, 3);
}

/*
 * Node 2 accepts a view that lists node 4, either as a member (@as_member) or as fenced. A forced
 * nodelist then turns node 4 into a tombstone.
 */
static struct sm_world *accept_view_then_force_nodelist(struct kunit *test, bool as_member)
{
	struct sm_world *w = create_reconfig_world(test, 4);
	struct cman_sm *sm = w->nodes[1].sm;
	struct cman_msg msg = { .type = CMAN_MSG_ACCEPT, .uuid = sm->state.uuid };
	u8 *value = test_alloc(test, CMAN_VALUE_MAX);
	struct cman_nodelist *nodes;

	w->nodes[3].off = true;
	run_ticks(w, WAIT_TICKS);
	commit_node_state(w, BIT(3), CMAN_NODE_REMOVED);
	partition_nodes(w, BIT(1));
	sm->next = sm->state;
	sm->next.generation++;
	sm->next.fenced = as_member ? 0 : BIT(3);
	if (as_member) {
		sm->next.members[3] = sm->next.members[2];
		sm->next.members[3].nodeid = 4;
		sm->next.members[3].incarnation += 100;
		sm->next.nr_members = 4;
	}
	msg.generation = sm->state.generation;
	msg.slot = sm->paxos.slot + 1;
	msg.ballot = w->nodes[0].sm->paxos.leader.ballot;
	msg.value = value;
	msg.value_len = cman_view_encode(&sm->next, value, CMAN_VALUE_MAX);
	sm_inject(w, 0, 1, &msg);
	KUNIT_ASSERT_EQ(test, w->actions.drop, CMAN_DROP_NONE);
	run_ticks(w, 2 * WAIT_TICKS);
	nodes = edit_nodelist(w, 1, BIT(0) | BIT(2), CMAN_NODE_REMOVED);
	nodes->node[3].state = CMAN_NODE_TOMBSTONE;
	KUNIT_ASSERT_EQ(test, set_nodelist(w, 1, nodes, true), 0);
	run_ticks(w, WAIT_TICKS);
	return w;
}

static void accepted_view_with_deleted_member_evicts_node_test(struct kunit *test)
{
	struct sm_node *node = &accept_view_then_force_nodelist(test, true)->nodes[1];
	const struct sm_seen *evicted = sm_require_action(test, node, CMAN_ACT_EVICTED, 0);

	KUNIT_EXPECT_EQ(test, evicted->action.evicted.reason, VCS_LEAVE_INCONSISTENT);
	KUNIT_EXPECT_EQ(test, node->sm->state.nr_members, 3);
}

static void accepted_view_may_list_deleted_node_as_fenced_test(struct kunit *test)
{
	struct sm_world *w = accept_view_then_force_nodelist(test, false);
	struct sm_node *node = &w->nodes[1];

	run_ticks(w, 3 * WAIT_TICKS);
	KUNIT_EXPECT_NULL(test, sm_find_action(node, CMAN_ACT_EVICTED, 0));
	KUNIT_EXPECT_TRUE(test, sm_status_of(node).quorate);
	KUNIT_EXPECT_EQ(test, sm_status_of(node).members, BIT(1));
}

/*
 * After two power failures, nodes 1 and 2 have stored different joint nodelists with the same
 * version, and node 3 is lost. The nodes form a cluster only after a forced change.
 */
static void conflicting_joint_nodelists_block_formation_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create(test, 3, false);
	struct cman_nodelist *nodes = &w->config.nodes;
	u32 n;

	nodes->version = 1;
	for (n = 0; n < 3; n++)
		nodes->node[n].old_votes = 1;
	for (n = 0; n < 2; n++) {
		nodes->node[2].addr[0].port = n;
		sm_start_node(w, n, 0);
	}
	run_ticks(w, 3 * WAIT_TICKS);
	for (n = 0; n < 2; n++) {
		KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[n]).role, CMAN_ROLE_DISCOVERING);
		KUNIT_EXPECT_EQ(test, w->nodes[n].sm->bootstrap.reported.reason, CMAN_FORM_TIE);
	}
	KUNIT_ASSERT_EQ(test, set_node_state(w, 0, BIT(2), CMAN_NODE_REMOVED, true), 0);
	run_ticks(w, 2 * WAIT_TICKS);
	KUNIT_EXPECT_TRUE(test, sm_status_of(&w->nodes[1]).quorate);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[1]).members, 3);
}

/*
 * Nodes 1 and 2 each forced a nodelist while the other was unreachable. The two nodelists have the
 * same version, and neither node may form a cluster once it sees the other node.
 */
static void conflicting_forced_nodelists_block_formation_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create(test, 3, false);
	u32 n;

	partition_nodes(w, BIT(0));
	for (n = 0; n < 2; n++)
		sm_start_node(w, n, 0);
	run_ticks(w, WAIT_TICKS);
	for (n = 0; n < 2; n++)
		KUNIT_ASSERT_EQ(test,
				set_node_state(w, n, 7 & ~BIT(n), CMAN_NODE_REMOVED, true), 0);
	sm_flush_packets(w);
	partition_nodes(w, 0);
	for (n = 0; n < 2; n++)
		reboot_node(w, n);
	run_ticks(w, 3 * WAIT_TICKS);
	for (n = 0; n < 2; n++)
		KUNIT_EXPECT_EQ(test, w->nodes[n].sm->bootstrap.reported.reason,
				CMAN_FORM_UNKNOWN_NODE);
}

/* A late decision is also dropped if the forced change only sets the missing nodes' votes to 0. */
static void decision_after_forced_quorum_is_dropped_test(struct kunit *test)
{
	struct cman_agreed_msg agreed = { .nodeid = 3, .seq = 1, .data = (u8 *)"x", .len = 1 };
	struct sm_world *w = create_reconfig_world(test, 5);
	struct cman_sm *sm = w->nodes[1].sm;
	u8 value[32];
	struct cman_msg msg = {
		.type = CMAN_MSG_DECIDE, .uuid = sm->state.uuid, .generation = 1,
		.slot = sm->paxos.slot + 1, .value = value, .value_len = cman_batch_start(value),
	};
	u32 i;

	cman_batch_add(value, &msg.value_len, sizeof(value), &agreed);
	for (i = 2; i < 5; i++)
		w->nodes[i].off = true;
	run_ticks(w, 2 * WAIT_TICKS);
	KUNIT_ASSERT_EQ(test, set_votes(w, BIT(2) | BIT(3) | BIT(4), 0, true), 0);
	/* Node 1 decides a view for the same slot, but node 2 does not learn the decision yet. */
	w->drop_type = CMAN_MSG_DECIDE;
	for (i = 0; i < 3 * WAIT_TICKS && w->nodes[0].sm->paxos.slot < msg.slot; i++)
		run_ticks(w, 1);
	KUNIT_ASSERT_EQ(test, w->nodes[0].sm->paxos.slot, msg.slot);
	KUNIT_EXPECT_EQ(test, sm_inject(w, 2, 1, &msg), CMAN_DROP_STALE);
	w->drop_type = 0;
	run_ticks(w, WAIT_TICKS);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[1]).members, BIT(0) | BIT(1));
}

/*
 * While node 1 is down, nodes 2 and 3 use their outdated nodelist to form a cluster, and add node
 * 4. They must then refuse node 1's forced nodelist, which lacks node 4 (safety.rst, T5).
 * Otherwise, they would form the next cluster without fencing node 4.
 */
static void add_node_and_expect_forced_nodelist_refused(struct sm_world *w)
{
	struct kunit *test = w->test;
	struct cman_nodelist *nodes;
	u32 i;

	w->nodes[0].off = true;
	reboot_node(w, 1);
	reboot_node(w, 2);
	run_ticks(w, 3 * WAIT_TICKS);
	nodes = edit_nodelist(w, 1, BIT(3), CMAN_NODE_ACTIVE);
	nodes->node[3].votes = 0;
	nodes->node[3].notice = w->nodes[1].sm->config.nodes.node[3].notice;
	KUNIT_ASSERT_EQ(test, set_nodelist(w, 1, nodes, false), 0);
	run_ticks(w, WAIT_TICKS);
	w->config.nodes = w->nodes[1].sm->config.nodes;
	sm_start_node(w, 3, 0);
	run_ticks(w, WAIT_TICKS);
	KUNIT_ASSERT_EQ(test, sm_status_of(&w->nodes[3]).members, BIT(1) | BIT(2) | BIT(3));

	partition_nodes(w, BIT(3));
	for (i = 0; i < 3; i++)
		reboot_node(w, i);
	run_ticks(w, 3 * WAIT_TICKS);
	KUNIT_EXPECT_FALSE(test, sm_status_of(&w->nodes[0]).quorate);
	KUNIT_EXPECT_TRUE(test, w->nodes[1].sm->all & BIT(3));
	KUNIT_EXPECT_TRUE(test, sm_has_logged(&w->nodes[1], CMAN_LOG_FORCE_INCOMPLETE));
}

static void forced_nodelist_without_added_node_is_refused_test(struct kunit *test)
{
	add_node_and_expect_forced_nodelist_refused(create_forced_quorum_world(test));
}

/* Remove the powered-off node @n, and replace its entry with a tombstone and a removal notice. */
static void delete_node(struct sm_world *w, u32 n)
{
	struct cman_nodelist *nodes;

	commit_node_state(w, BIT(n), CMAN_NODE_REMOVED);
	nodes = edit_nodelist(w, 0, BIT(n), CMAN_NODE_TOMBSTONE);
	nodes->node[n].notice.version = nodes->version;
	KUNIT_ASSERT_EQ(w->test, set_nodelist(w, 0, nodes, false), 0);
	run_ticks(w, WAIT_TICKS);
	KUNIT_ASSERT_FALSE(w->test, w->nodes[0].sm->all & BIT(n));
}

/* Node 4 is deleted and added again, but the forced nodelist still lists node 4 as a tombstone. */
static void forced_nodelist_without_readded_node_is_refused_test(struct kunit *test)
{
	struct sm_world *w = create_reconfig_world(test, 4);

	w->nodes[3].off = true;
	run_ticks(w, WAIT_TICKS);
	delete_node(w, 3);
	fail_peers_and_force_quorum(w);
	add_node_and_expect_forced_nodelist_refused(w);
}

/* Quorum is forced, and then node 3 is deleted. Node 2 can still rejoin with its old nodelist. */
static void outdated_node_rejoins_after_a_deletion_test(struct kunit *test)
{
	struct sm_world *w = create_forced_quorum_world(test);

	delete_node(w, 2);
	reboot_node(w, 1);
	run_ticks(w, 3 * WAIT_TICKS);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[1]).members, BIT(0) | BIT(1));
}

/* Node 2 can rejoin although it failed during a deletion, after storing the joint nodelist. */
static void outdated_node_with_joint_nodelist_rejoins_test(struct kunit *test)
{
	struct sm_world *w = create_reconfig_world(test, 4);
	u32 i;

	w->nodes[3].off = true;
	run_ticks(w, WAIT_TICKS);
	delete_node(w, 3);
	fail_peers_and_force_quorum(w);
	w->config.nodes = w->nodes[1].sm->config.nodes;
	w->config.nodes.version--;
	for (i = 0; i < 3; i++)
		w->config.nodes.node[i].old_votes = 1;
	w->config.nodes.node[3].old_state = CMAN_NODE_REMOVED;
	sm_start_node(w, 1, 0);
	run_ticks(w, 3 * WAIT_TICKS);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[1]).members, BIT(0) | BIT(1));
}

/*
 * Node 2 refuses a forced nodelist that lacks a change made while node 1 was down (safety.rst, T5).
 */
static void forced_nodelist_missing_a_change_is_refused_test(struct kunit *test)
{
	struct sm_world *w = create_reconfig_world(test, 3);
	struct cman_nodelist *nodes;

	w->nodes[0].off = true;
	run_ticks(w, 2 * WAIT_TICKS);
	nodes = edit_nodelist(w, 1, 0, CMAN_NODE_ACTIVE);
	nodes->user_data_len = 1;
	KUNIT_ASSERT_EQ(test, set_nodelist(w, 1, nodes, false), 0);
	run_ticks(w, WAIT_TICKS);
	KUNIT_ASSERT_EQ(test, nodelist_version(w, 1), 2);
	reboot_node(w, 0);
	w->nodes[1].off = true;
	w->nodes[2].off = true;
	run_ticks(w, 2 * WAIT_TICKS);
	KUNIT_ASSERT_EQ(test, set_votes(w, BIT(1) | BIT(2), 0, true), 0);
	reboot_node(w, 1);
	run_ticks(w, 3 * WAIT_TICKS);
	KUNIT_EXPECT_EQ(test, nodelist_version(w, 1), 2);
	KUNIT_EXPECT_TRUE(test, sm_has_logged(&w->nodes[1], CMAN_LOG_FORCE_INCOMPLETE));
}

/*
 * Nodes 2 and 3 form their own cluster, change its nodelist, and then lose quorum. Node 2 must keep
 * that change when node 1 returns with its forced nodelist (safety.rst, T5).
 */
static void inquorate_member_refuses_stale_forced_nodelist_test(struct kunit *test)
{
	struct sm_world *w = create_forced_quorum_world(test);
	struct cman_nodelist *nodes;

	w->nodes[0].off = true;
	reboot_node(w, 1);
	reboot_node(w, 2);
	run_ticks(w, 3 * WAIT_TICKS);
	nodes = edit_nodelist(w, 1, 0, CMAN_NODE_ACTIVE);
	nodes->user_data_len = 1;
	KUNIT_ASSERT_EQ(test, set_nodelist(w, 1, nodes, false), 0);
	run_ticks(w, WAIT_TICKS);
	w->nodes[2].off = true;
	run_ticks(w, 2 * WAIT_TICKS);
	reboot_node(w, 0);
	run_ticks(w, 3 * WAIT_TICKS);
	KUNIT_EXPECT_EQ(test, nodelist_version(w, 1), 2);
}

/*
 * Node 1 misses a change, and cannot receive packets when quorum is forced on it. Node 2 has seen
 * node 1 with the old nodelist, and so rules out a second cluster. It must still keep the change.
 */
static void member_that_predates_forced_quorum_keeps_its_change_test(struct kunit *test)
{
	struct sm_world *w = create_reconfig_world(test, 3);
	struct cman_nodelist *nodes;

	w->nodes[0].off = true;
	run_ticks(w, 2 * WAIT_TICKS);
	nodes = edit_nodelist(w, 1, 0, CMAN_NODE_ACTIVE);
	nodes->user_data_len = 1;
	KUNIT_ASSERT_EQ(test, set_nodelist(w, 1, nodes, false), 0);
	run_ticks(w, WAIT_TICKS);
	w->nodes[2].off = true;
	w->cut[1] = BIT(0);
	reboot_node(w, 0);
	run_ticks(w, 2 * WAIT_TICKS);
	KUNIT_ASSERT_EQ(test, set_votes(w, BIT(1) | BIT(2), 0, true), 0);
	w->cut[1] = 0;
	run_ticks(w, WAIT_TICKS);
	KUNIT_EXPECT_EQ(test, nodelist_version(w, 1), 2);
}

/*
 * Both sides have forced quorum. The forced nodelist with the higher version is based on the older
 * nodelist.
 */
static void forced_nodelist_with_newer_base_is_kept_test(struct kunit *test)
{
	struct sm_world *w = create_forced_quorum_world(test);
	struct cman_nodelist *own = &w->nodes[1].sm->config.nodes;

	*own = w->nodes[0].sm->config.nodes;
	own->base_version = 2;
	own->version += 2;
	commit_node_state(w, BIT(0), CMAN_NODE_ACTIVE);
	commit_node_state(w, BIT(0), CMAN_NODE_ACTIVE);
	reboot_node(w, 1);
	run_ticks(w, WAIT_TICKS);
	KUNIT_EXPECT_EQ(test, own->base_version, 2);
}

static struct kunit_case cman_force_cases[] = {
	KUNIT_CASE(forced_change_marks_only_its_removed_nodes_as_off_test),
	KUNIT_CASE(two_node_stays_quorate_during_forced_removal_test),
	KUNIT_CASE(quorate_cluster_ignores_forced_nodelist_test),
	KUNIT_CASE(forced_quorum_keeps_nodelist_within_size_limit_test),
	KUNIT_CASE(outdated_nodes_block_adding_a_node_test),
	KUNIT_CASE(node_is_outdated_until_nodelist_is_stored_test),
	KUNIT_CASE(forced_quorum_is_refused_while_adding_node_test),
	KUNIT_CASE(formation_after_forced_quorum_waits_for_all_test),
	KUNIT_CASE(forced_removal_of_live_node_is_refused_test),
	KUNIT_CASE(live_unknown_node_blocks_forced_change_test),
	KUNIT_CASE(silent_unknown_member_blocks_formation_test),
	KUNIT_CASE(forced_change_needs_latest_decision_test),
	KUNIT_CASE(decision_after_forced_removal_is_dropped_test),
	KUNIT_CASE(accepted_view_with_deleted_member_evicts_node_test),
	KUNIT_CASE(accepted_view_may_list_deleted_node_as_fenced_test),
	KUNIT_CASE(conflicting_joint_nodelists_block_formation_test),
	KUNIT_CASE(conflicting_forced_nodelists_block_formation_test),
	KUNIT_CASE(decision_after_forced_quorum_is_dropped_test),
	KUNIT_CASE(forced_nodelist_without_added_node_is_refused_test),
	KUNIT_CASE(forced_nodelist_without_readded_node_is_refused_test),
	KUNIT_CASE(outdated_node_rejoins_after_a_deletion_test),
	KUNIT_CASE(outdated_node_with_joint_nodelist_rejoins_test),
	KUNIT_CASE(forced_nodelist_missing_a_change_is_refused_test),
	KUNIT_CASE(inquorate_member_refuses_stale_forced_nodelist_test),
	KUNIT_CASE(member_that_predates_forced_quorum_keeps_its_change_test),
	KUNIT_CASE(forced_nodelist_with_newer_base_is_kept_test),
	{}
};

VCS_TEST_SUITE(cman_force, cman_force_cases);
