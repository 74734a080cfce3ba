// SPDX-License-Identifier: GPL-2.0-only
/*
 * Tests which nodes may join after quorum has been forced (safety.rst, T5). See also
 * tests/model/sim/forced_quorum.c.
 */
#include "../../cman_plugin/proto/reconfig.h"
#include "reconfig_world.h"
#include "suite.h"

/* In a five-node cluster, nodes 2 to 4 fail. If @reboot is set, node 5 reboots too. */
static struct sm_world *fail_three_of_five_nodes(struct kunit *test, bool reboot)
{
	struct sm_world *w = create_reconfig_world(test, 5);
	u32 i;

	for (i = 1; i < 4; i++)
		w->nodes[i].off = true;
	if (reboot)
		reboot_node(w, 4);
	run_ticks(w, 2 * WAIT_TICKS);
	return w;
}

/* Node 1 gets two votes, so that it is quorate without node 5. */
static int force_quorum_on_node_1(struct sm_world *w)
{
	struct cman_nodelist *nodes = edit_nodelist(w, 0, 0, CMAN_NODE_ACTIVE);
	u32 i;

	nodes->node[0].votes = 2;
	for (i = 1; i < 4; i++)
		nodes->node[i].votes = 0;
	return set_nodelist(w, 0, nodes, true);
}

static struct sm_world *force_quorum_with_two_survivors(struct kunit *test, bool reboot)
{
	struct sm_world *w = fail_three_of_five_nodes(test, reboot);

	KUNIT_ASSERT_EQ(test, force_quorum_on_node_1(w), 0);
	run_ticks(w, 3 * WAIT_TICKS);
	KUNIT_ASSERT_TRUE(test, sm_status_of(&w->nodes[4]).quorate);
	return w;
}

/*
 * After a reboot, node 5 waits for the missing nodes: they may have formed their own cluster and
 * fenced node 5 (safety.rst, T5).
 */
static void rebooted_node_waits_for_missing_majority_test(struct kunit *test)
{
	struct sm_world *w = force_quorum_with_two_survivors(test, false);
	const struct cman_wait_status *wait;

	/* Change the nodelist again. It must keep the votes from before quorum was forced. */
	commit_node_state(w, BIT(4), CMAN_NODE_ACTIVE);
	reboot_node(w, 4);
	run_ticks(w, 3 * WAIT_TICKS);
	wait = &w->nodes[4].sm->bootstrap.reported;
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[4]).role, CMAN_ROLE_DISCOVERING);
	KUNIT_EXPECT_EQ(test, wait->reason, CMAN_FORM_OUTDATED);
	KUNIT_EXPECT_EQ(test, wait->missing, BIT(1) | BIT(2) | BIT(3));

	/* Node 2 returns. The two nodes that are still missing have no majority. */
	reboot_node(w, 1);
	run_ticks(w, 3 * WAIT_TICKS);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[4]).members, BIT(0) | BIT(1) | BIT(4));
}

/* Node 5 restarts with the old nodelist. It adopts the forced nodelist again and waits to join. */
static void rebooted_node_with_the_old_nodelist_waits_test(struct kunit *test)
{
	struct sm_world *w = force_quorum_with_two_survivors(test, false);

	w->config.nodes = w->nodes[1].sm->config.nodes;
	sm_start_node(w, 4, 0);
	run_ticks(w, 3 * WAIT_TICKS);
	KUNIT_EXPECT_EQ(test, nodelist_version(w, 4), nodelist_version(w, 0));
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[4]).role, CMAN_ROLE_DISCOVERING);
}

/*
 * If quorum was forced during a nodelist change, it is unknown which votes the outdated nodes use.
 * Even a single outdated node is therefore assumed to have a majority.
 */
static void majority_is_assumed_if_quorum_was_forced_mid_change_test(struct kunit *test)
{
	struct sm_world *w = force_quorum_with_two_survivors(test, false);
	struct cman_nodelist *nodes = edit_nodelist(w, 0, 0, CMAN_NODE_ACTIVE);

	KUNIT_EXPECT_FALSE(test, cman_had_majority_before_forced_quorum(nodes, BIT(1)));
	nodes->base_version++;
	KUNIT_EXPECT_TRUE(test, cman_had_majority_before_forced_quorum(nodes, BIT(1)));
}

/* Any one of the missing nodes might hold a majority in a nodelist that node 5 has never seen. */
static void rebooted_node_joins_once_all_are_confirmed_off_test(struct kunit *test)
{
	struct sm_world *w = force_quorum_with_two_survivors(test, false);
	struct cman_event off = { .type = CMAN_EV_CONFIRM_OFF };
	u32 nodeid;

	reboot_node(w, 4);
	run_ticks(w, WAIT_TICKS);
	for (nodeid = 2; nodeid <= 4; nodeid++) {
		KUNIT_EXPECT_FALSE(test, sm_status_of(&w->nodes[4]).quorate);
		off.powered_off.nodeid = nodeid;
		sm_send_event(w, 4, &off);
		run_ticks(w, 3 * WAIT_TICKS);
	}
	KUNIT_EXPECT_TRUE(test, sm_status_of(&w->nodes[4]).quorate);

	/* Node 5 is a member now, so no cancelled confirmation is logged when node 2 returns. */
	reboot_node(w, 1);
	run_ticks(w, WAIT_TICKS);
	KUNIT_EXPECT_FALSE(test, sm_has_logged(&w->nodes[4], CMAN_LOG_CONFIRMATION_CANCELLED));
}

static void booting_peer_cancels_the_confirmation_of_another_node_test(struct kunit *test)
{
	struct sm_world *w = force_quorum_with_two_survivors(test, false);
	struct cman_event off = { .type = CMAN_EV_CONFIRM_OFF, .powered_off.nodeid = 4 };

	reboot_node(w, 4);
	run_ticks(w, WAIT_TICKS);
	sm_send_event(w, 4, &off);
	run_ticks(w, WAIT_TICKS);
	KUNIT_EXPECT_EQ(test, w->nodes[4].sm->bootstrap.powered_off, BIT(3));

	reboot_node(w, 0);
	run_ticks(w, WAIT_TICKS);
	KUNIT_EXPECT_EQ(test, w->nodes[4].sm->bootstrap.powered_off, 0);
	KUNIT_EXPECT_TRUE(test, sm_has_logged(&w->nodes[4], CMAN_LOG_CONFIRMATION_CANCELLED));
}

static void rebooted_node_joins_once_all_are_removed_test(struct kunit *test)
{
	struct sm_world *w = force_quorum_with_two_survivors(test, false);
	u32 i;

	reboot_node(w, 4);
	for (i = 1; i < 4; i++) {
		run_ticks(w, 3 * WAIT_TICKS);
		KUNIT_EXPECT_FALSE(test, sm_status_of(&w->nodes[4]).quorate);
		commit_node_state(w, BIT(i), CMAN_NODE_REMOVED);
		commit_node_state(w, BIT(i), CMAN_NODE_TOMBSTONE);
	}
	run_ticks(w, 3 * WAIT_TICKS);
	KUNIT_EXPECT_TRUE(test, sm_status_of(&w->nodes[4]).quorate);
}

/* Node 5 rebooted before the administrator forced quorum, so it joins without waiting. */
static void node_rebooted_before_forced_quorum_joins_test(struct kunit *test)
{
	force_quorum_with_two_survivors(test, true);
}

static void half_with_the_tie_breaker_had_a_majority_test(struct kunit *test)
{
	struct cman_nodelist *nodes = test_alloc(test, sizeof(*nodes));
	u32 i;

	for (i = 0; i < 4; i++) {
		cman_nodelist_add(nodes, i + 1, i >= 2);
		nodes->node[i].base_votes = 1;
	}
	KUNIT_EXPECT_TRUE(test, cman_had_majority_before_forced_quorum(nodes, BIT(0) | BIT(1)));
	KUNIT_EXPECT_FALSE(test, cman_had_majority_before_forced_quorum(nodes, BIT(1) | BIT(2)));
}

static void report_stored_version(struct sm_world *w, u32 n, u64 version)
{
	struct cman_event stored = { .type = CMAN_EV_STORED, .stored.version = version };

	sm_send_event(w, n, &stored);
}

/* Node 2 uses another nodelist, so it counts as missing whichever version it has stored. */
static void live_node_with_another_nodelist_blocks_a_join_test(struct kunit *test)
{
	struct sm_world *w = force_quorum_with_two_survivors(test, false);

	w->drop_type = CMAN_MSG_NODELIST;
	reboot_node(w, 1);
	report_stored_version(w, 1, nodelist_version(w, 0));
	reboot_node(w, 4);
	run_ticks(w, 3 * WAIT_TICKS);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[4]).role, CMAN_ROLE_DISCOVERING);
}

/* Until node 2 has stored the nodelist, a reboot would let it vote in a second cluster again. */
static void returned_node_blocks_a_join_until_it_stores_the_nodelist_test(struct kunit *test)
{
	struct sm_world *w = force_quorum_with_two_survivors(test, false);

	/* The change makes node 2 adopt a nodelist that is not itself forced. */
	commit_node_state(w, BIT(4), CMAN_NODE_ACTIVE);
	reboot_node(w, 1);
	reboot_node(w, 4);
	report_stored_version(w, 1, 0);
	report_stored_version(w, 4, nodelist_version(w, 4));
	/* Keep node 2 from joining, because a member stores the nodelist anyway. */
	w->drop_type = CMAN_MSG_JOIN;
	sm_run_ticks(w, 3 * WAIT_TICKS);
	KUNIT_ASSERT_EQ(test, nodelist_version(w, 1), nodelist_version(w, 0));
	KUNIT_EXPECT_NOT_NULL(test, sm_find_action(&w->nodes[1], CMAN_ACT_STORE_NODELIST, 0));
	KUNIT_EXPECT_EQ(test, w->nodes[4].sm->bootstrap.reported.reason, CMAN_FORM_OUTDATED);

	w->drop_type = 0;
	run_ticks(w, 3 * WAIT_TICKS);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[4]).members, BIT(0) | BIT(1) | BIT(4));
}

/*
 * If no remaining node had stored the forced nodelist, they could all advertise the old nodelist
 * again after rebooting.
 */
static void forced_nodelist_is_sent_only_after_it_is_stored_test(struct kunit *test)
{
	struct sm_world *w = fail_three_of_five_nodes(test, true);

	KUNIT_ASSERT_EQ(test, force_quorum_on_node_1(w), 0);
	sm_run_ticks(w, WAIT_TICKS);
	KUNIT_EXPECT_EQ(test, nodelist_version(w, 4), 0);
	run_ticks(w, 3 * WAIT_TICKS);
	KUNIT_EXPECT_TRUE(test, sm_status_of(&w->nodes[4]).quorate);
}

/*
 * A heartbeat from an outdated node does not show that node 5 was running when quorum was forced.
 */
static void heartbeat_of_an_outdated_node_does_not_unblock_a_join_test(struct kunit *test)
{
	struct sm_world *w = force_quorum_with_two_survivors(test, false);

	partition_nodes(w, BIT(1) | BIT(4));
	reboot_node(w, 1);
	sm_start_node(w, 4, 0);
	run_ticks(w, 5);
	w->nodes[1].off = true;
	run_ticks(w, WAIT_TICKS);
	partition_nodes(w, 0);
	run_ticks(w, 3 * WAIT_TICKS);
	KUNIT_EXPECT_EQ(test, nodelist_version(w, 4), nodelist_version(w, 0));
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[4]).role, CMAN_ROLE_DISCOVERING);
}

/* A node that is already sending JOINs must not answer a challenge once it is blocked. */
static void blocked_node_ignores_a_challenge_test(struct kunit *test)
{
	struct sm_world *w = force_quorum_with_two_survivors(test, false);
	struct cman_msg msg = { .type = CMAN_MSG_CHALLENGE, .nonce = 1 };

	reboot_node(w, 4);
	run_ticks(w, 2);
	w->nodes[4].sm->role = CMAN_ROLE_JOINING;
	msg.incarnation = w->nodes[4].incarnation;
	KUNIT_EXPECT_EQ(test, sm_inject(w, 0, 4, &msg), CMAN_DROP_STATE);
	KUNIT_EXPECT_EQ(test, w->nodes[4].sm->join.bound, 0);
}

/* Node 5 was running when quorum was forced, but then formed a cluster with the missing nodes. */
static void remaining_node_in_a_second_cluster_keeps_its_nodelist_test(struct kunit *test)
{
	struct sm_world *w = fail_three_of_five_nodes(test, true);
	u32 n;

	KUNIT_ASSERT_EQ(test, force_quorum_on_node_1(w), 0);
	partition_nodes(w, BIT(0));
	for (n = 1; n < 3; n++)
		reboot_node(w, n);
	run_ticks(w, 3 * WAIT_TICKS);
	KUNIT_ASSERT_EQ(test, sm_status_of(&w->nodes[4]).members, BIT(1) | BIT(2) | BIT(4));

	partition_nodes(w, BIT(0) | BIT(4));
	run_ticks(w, WAIT_TICKS / 2);
	KUNIT_EXPECT_EQ(test, nodelist_version(w, 4), 0);
	KUNIT_EXPECT_TRUE(test, sm_has_logged(&w->nodes[4], CMAN_LOG_FORCE_SECOND_CLUSTER));
}

/* The only remaining node has no peer whose heartbeat could show that it has not rebooted. */
static void only_remaining_node_is_not_exempt_from_waiting_test(struct kunit *test)
{
	struct sm_world *w = create_reconfig_world(test, 3);
	struct cman_nodelist *forced = edit_nodelist(w, 0, 0, CMAN_NODE_ACTIVE);

	forced->node[1].outdated = true;
	KUNIT_EXPECT_TRUE(test, cman_self_predates_forced_quorum(w->nodes[0].sm, forced));
	forced->node[2].outdated = true;
	KUNIT_EXPECT_FALSE(test, cman_self_predates_forced_quorum(w->nodes[0].sm, forced));
}

static struct kunit_case cman_rejoin_cases[] = {
	KUNIT_CASE(rebooted_node_waits_for_missing_majority_test),
	KUNIT_CASE(rebooted_node_with_the_old_nodelist_waits_test),
	KUNIT_CASE(majority_is_assumed_if_quorum_was_forced_mid_change_test),
	KUNIT_CASE(rebooted_node_joins_once_all_are_confirmed_off_test),
	KUNIT_CASE(booting_peer_cancels_the_confirmation_of_another_node_test),
	KUNIT_CASE(rebooted_node_joins_once_all_are_removed_test),
	KUNIT_CASE(node_rebooted_before_forced_quorum_joins_test),
	KUNIT_CASE(half_with_the_tie_breaker_had_a_majority_test),
	KUNIT_CASE(live_node_with_another_nodelist_blocks_a_join_test),
	KUNIT_CASE(returned_node_blocks_a_join_until_it_stores_the_nodelist_test),
	KUNIT_CASE(forced_nodelist_is_sent_only_after_it_is_stored_test),
	KUNIT_CASE(heartbeat_of_an_outdated_node_does_not_unblock_a_join_test),
	KUNIT_CASE(blocked_node_ignores_a_challenge_test),
	KUNIT_CASE(remaining_node_in_a_second_cluster_keeps_its_nodelist_test),
	KUNIT_CASE(only_remaining_node_is_not_exempt_from_waiting_test),
	{}
};

VCS_TEST_SUITE(cman_rejoin, cman_rejoin_cases);
