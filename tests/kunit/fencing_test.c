// SPDX-License-Identifier: GPL-2.0-only
/*
 * Tests fencing across several nodes: choice and replacement of the fence actor, failed attempts,
 * lost messages, state transfer to new members, and joins that must wait for a fence.
 */
#include <linux/delay.h>

#include "fencing_world.h"
#include "vcs/core/subsys.h"
#include "vcs/fence/job.h"
#include "vcs/msg/msg.h"
#include "vcs/msg/codec.h"
#include "suite.h"

static void only_one_member_runs_fence_agent_test(struct kunit *test)
{
	struct world *world = test->priv;

	form_view(world, N1 | N2 | N3 | N4);
	KUNIT_EXPECT_TRUE(test, fence_is_complete(world, 3));
	fail_node(world, 3);
	KUNIT_EXPECT_TRUE(test, fence_is_pending(world, 3));
	EXPECT_UNTIL(world, fence_is_complete(world, 3));
	KUNIT_EXPECT_EQ(test, world_node(world, 1)->attempts, 1);
	KUNIT_EXPECT_EQ(test, world_nr_attempts(world), 1);
	world_expect_same_fence_lists(world);
}

static void clean_leave_needs_no_fence_test(struct kunit *test)
{
	struct world *world = test->priv;

	form_view(world, N1 | N2 | N3);
	world_crash(world, 3);
	world_install_view(world, N1 | N2, VCS_LEAVE_CLEAN);
	EXPECT_UNTIL(world, world_is_synced(world));
	KUNIT_EXPECT_TRUE(test, fence_is_complete(world, 3));
	KUNIT_EXPECT_EQ(test, world_nr_attempts(world), 0);
}

/* Every leave reason other than a clean leave requires a fence. */
static void unclean_leave_needs_fence_test(struct kunit *test)
{
	struct world *world = test->priv;
	u32 reason, expected = 0;

	for (reason = VCS_LEAVE_FAILED; reason <= VCS_LEAVE_ABSENT; reason++) {
		world_node(world, 5)->cluster.incarnation = 1000 + reason;
		world_node(world, 5)->joined_generation = 0;
		form_view(world, N1 | N2 | N5);
		world_install_view(world, N1 | N2, reason);
		KUNIT_EXPECT_TRUE(test, world_fence_is_pending(world, 5, 1000 + reason));
		EXPECT_UNTIL(world, world_fence_is_complete(world, 5, 1000 + reason));
		expected++;
		KUNIT_EXPECT_EQ(test, world_nr_attempts(world), expected);
	}
}

/* The fence stays pending until an agent explicitly reports success. */
static void only_agent_success_completes_fence_test(struct kunit *test)
{
	static const enum agent agents[] = {
		AGENT_FAILS, AGENT_GARBAGE, AGENT_HANGS,
	};
	struct world *world = test->priv;
	u32 i, target = 5;

	form_view(world, N1 | N2 | N3 | N4 | N5);
	for (i = 0; i < ARRAY_SIZE(agents); i++, target--) {
		u32 attempts = world_nr_attempts(world);

		set_all_agents(world, agents[i]);
		fail_node(world, target);
		/* Wait for several attempts by more than one node. */
		EXPECT_UNTIL(world, world_nr_attempts(world) >= attempts + 3);
		KUNIT_EXPECT_TRUE_MSG(test, fence_is_pending(world, target), "agent behavior %d",
				      agents[i]);
		set_all_agents(world, AGENT_SUCCESS);
		EXPECT_UNTIL(world, fence_is_complete(world, target));
		world_expect_same_fence_lists(world);
	}
}

static void fence_stays_pending_without_agent_test(struct kunit *test)
{
	struct world *world = test->priv;

	form_view(world, N1 | N2 | N3);
	set_all_agents(world, AGENT_NONE);
	fail_node(world, 3);
	EXPECT_UNTIL(world, world_is_synced(world));
	/*
	 * The condition is never true, so this waits for the full 30 seconds. By then, every member
	 * has had a chance to start an attempt.
	 */
	world_run_until(world, false && world_is_synced(world));
	KUNIT_EXPECT_TRUE(test, fence_is_pending(world, 3));
	KUNIT_EXPECT_EQ(test, world_fence_actor(world, 3), 0);
	KUNIT_EXPECT_EQ(test, world_nr_attempts(world), 0);
}

/* A member without a fence agent is not chosen as the fence actor. */
static void member_without_agent_is_not_fence_actor_test(struct kunit *test)
{
	struct world *world = test->priv;

	form_view(world, N1 | N2 | N3);
	world_node(world, 1)->agent = AGENT_NONE;
	fail_node(world, 3);
	EXPECT_UNTIL(world, fence_is_complete(world, 3));
	KUNIT_EXPECT_EQ(test, world_node(world, 1)->attempts, 0);
	KUNIT_EXPECT_EQ(test, world_node(world, 2)->attempts, 1);
}

static void next_member_retries_failed_attempt_test(struct kunit *test)
{
	struct world *world = test->priv;

	form_view(world, N1 | N2 | N3);
	world_node(world, 1)->agent = AGENT_FAILS;
	fail_node(world, 3);
	EXPECT_UNTIL(world, fence_is_complete(world, 3));
	KUNIT_EXPECT_EQ(test, world_node(world, 1)->attempts, 1);
	KUNIT_EXPECT_EQ(test, world_node(world, 2)->attempts, 1);
}

static void dead_actor_is_replaced_test(struct kunit *test)
{
	struct world *world = test->priv;

	form_view(world, N1 | N2 | N3 | N4);
	make_agent_hang(world_node(world, 1));
	fail_node(world, 4);
	EXPECT_UNTIL(world, world_node(world, 1)->attempts);
	KUNIT_EXPECT_EQ(test, world_fence_actor(world, 4), 1);
	fail_node(world, 1);
	EXPECT_UNTIL(world, fence_is_complete(world, 4) && fence_is_complete(world, 1));
	KUNIT_EXPECT_EQ(test, world_node(world, 2)->attempts, 2);
	world_expect_same_fence_lists(world);
}

/* If the fence actor starts an attempt and never reports a result, the next member takes over. */
static void timed_out_actor_is_replaced_test(struct kunit *test)
{
	struct world *world = test->priv;
	struct world_node *node = world_node(world, 1);

	form_view(world, N1 | N2 | N3);
	node->agent = AGENT_HANGS;
	fail_node(world, 3);
	EXPECT_UNTIL(world, READ_ONCE(node->attempt));
	node->submit_blocked = true;
	EXPECT_UNTIL(world, fence_is_complete(world, 3));
	KUNIT_EXPECT_EQ(test, world_node(world, 2)->attempts, 1);
	KUNIT_EXPECT_EQ(test, 1, world_count_log(&node->cluster, "(reported by {node 2})"));
}

/* Node 3 fails, and node 1's attempt hangs. Returns once node 2 has begun its own attempt. */
static void begin_overlapping_attempts(struct kunit *test)
{
	struct world *world = test->priv;
	u64 start_ms;

	form_view(world, N1 | N2 | N3);
	make_agent_hang(world_node(world, 1));
	make_agent_hang(world_node(world, 2));
	fail_node(world, 3);
	start_ms = vcs_fence_now_ms();
	KUNIT_ASSERT_TRUE(test, world_run_until(world, READ_ONCE(world_node(world, 2)->attempt)));
	KUNIT_EXPECT_GE(test, vcs_fence_now_ms() - start_ms, 10000);
	KUNIT_EXPECT_LT(test, vcs_fence_now_ms() - start_ms, 11000);
	KUNIT_ASSERT_EQ(test, world_node(world, 1)->cancelled, 0);
}

static void next_member_overtakes_hung_attempt_test(struct kunit *test)
{
	struct world *world = test->priv;

	begin_overlapping_attempts(test);
	world_complete_attempt(world_node(world, 2), VCS_FENCE_SUCCESS);
	EXPECT_UNTIL(world, fence_is_complete(world, 3));
	EXPECT_UNTIL(world, world_node(world, 1)->cancelled == 1);
	world_expect_same_fence_lists(world);
}

static void overtaken_attempt_can_succeed_test(struct kunit *test)
{
	struct world *world = test->priv;

	begin_overlapping_attempts(test);
	world_complete_attempt(world_node(world, 1), VCS_FENCE_SUCCESS);
	EXPECT_UNTIL(world, fence_is_complete(world, 3));
	EXPECT_UNTIL(world, world_node(world, 2)->cancelled == 1);
}

static void overtaken_attempt_can_storage_fence_test(struct kunit *test)
{
	struct world *world = test->priv;
	struct vcs_fence_list *list = &world_node(world, 2)->cluster.fences->list;

	begin_overlapping_attempts(test);
	world_complete_attempt(world_node(world, 1), VCS_FENCE_STORAGE);
	EXPECT_UNTIL(world, vcs_fence_entry_is_storage_only(list->entries));
}

static void overtaken_attempt_is_cancelled_without_quorum_test(struct kunit *test)
{
	struct world *world = test->priv;

	begin_overlapping_attempts(test);
	world_set_quorate(world, false);
	EXPECT_UNTIL(world, world_node(world, 1)->cancelled == 1);
}

/* A slow device that admits one session refuses node 2, so only node 1's attempt can succeed. */
static void slow_attempt_is_not_restarted_test(struct kunit *test)
{
	struct world *world = test->priv;

	begin_overlapping_attempts(test);
	world_complete_attempt(world_node(world, 2), VCS_FENCE_FAILED);
	KUNIT_EXPECT_FALSE(test, world_run_until(world, world_nr_attempts(world) > 2));
	KUNIT_EXPECT_TRUE(test, join_is_blocked(world, 2, 3, true));
	KUNIT_ASSERT_EQ(test, world_node(world, 1)->cancelled, 0);
	world_complete_attempt(world_node(world, 1), VCS_FENCE_SUCCESS);
	EXPECT_UNTIL(world, fence_is_complete(world, 3));
}

/*
 * If the fence daemon of the fence actor exits, another member becomes the fence actor. That member
 * keeps the role even after the original fence actor's daemon has restarted.
 */
static void actor_without_daemon_is_replaced_test(struct kunit *test)
{
	struct world *world = test->priv;

	form_view(world, N1 | N2 | N3);
	world_node(world, 1)->agent = AGENT_HANGS;
	world_node(world, 2)->agent = AGENT_HANGS;
	world_node(world, 1)->cluster.options.fence_timeout_ms = 60000;
	world_node(world, 2)->cluster.options.fence_timeout_ms = 60000;
	fail_node(world, 3);
	EXPECT_UNTIL(world, READ_ONCE(world_node(world, 1)->attempt));
	world_node(world, 1)->agent = AGENT_NONE;
	EXPECT_UNTIL(world, READ_ONCE(world_node(world, 2)->attempt));
	EXPECT_UNTIL(world, world_node(world, 1)->cancelled == 1);
	world_node(world, 1)->agent = AGENT_SUCCESS;
	EXPECT_UNTIL(world, world_capable_nodes_agree(world));
	KUNIT_EXPECT_EQ(test, world_fence_actor(world, 3), 2);
	world_complete_attempt(world_node(world, 2), VCS_FENCE_SUCCESS);
	EXPECT_UNTIL(world, fence_is_complete(world, 3));
	KUNIT_EXPECT_EQ(test, world_nr_attempts(world), 2);
}

/*
 * A node's fence daemon exits, so the node announces that it cannot fence. The daemon restarts
 * before that message is delivered.
 */
static void node_can_fence_after_quick_daemon_restart_test(struct kunit *test)
{
	struct world *world = test->priv;
	struct world_node *node = world_node(world, 1);

	form_view(world, N1 | N2);
	node->agent = AGENT_NONE;
	wait_event_timeout(world->changed, !list_empty(&world->in_flight), 5 * HZ);
	KUNIT_EXPECT_FALSE(test, list_empty(&world->in_flight));
	node->agent = AGENT_SUCCESS;
	mutex_lock(&node->cluster.lock);
	vcs_subsys_notify_change_locked(&node->cluster);
	mutex_unlock(&node->cluster.lock);
	flush_workqueue(vcs_fence_wq);
	EXPECT_UNTIL(world, list_empty(&world->in_flight) && world_capable_nodes_agree(world));
}

/* A node that the view reports as fenced is not fenced again. */
static void node_fenced_by_provider_is_not_fenced_again_test(struct kunit *test)
{
	struct world *world = test->priv;

	set_all_agents(world, AGENT_NONE);
	form_view(world, N1 | N2 | N3 | N4);
	world_install_view(world, N1 | N2 | N3, VCS_LEAVE_FAILED);
	KUNIT_EXPECT_TRUE(test, fence_is_pending(world, 4));
	world->fenced = 4;
	world_install_view(world, N1 | N2, VCS_LEAVE_FAILED);
	KUNIT_EXPECT_TRUE(test, fence_is_complete(world, 4));
	KUNIT_EXPECT_TRUE(test, fence_is_pending(world, 3));
	world->fenced = 2;
	fail_node(world, 2);
	KUNIT_EXPECT_TRUE(test, fence_is_complete(world, 2));
	KUNIT_EXPECT_EQ(test, world_nr_attempts(world), 0);
}

/* A state transfer is needed only if the view has a new member. */
static void state_transfer_runs_only_for_new_member_test(struct kunit *test)
{
	struct world *world = test->priv;

	form_view(world, N1 | N2 | N3);
	fail_node(world, 3);
	KUNIT_EXPECT_TRUE(test, world_is_synced(world));
	world_install_view(world, N1 | N2 | N4, VCS_LEAVE_FAILED);
	KUNIT_EXPECT_FALSE(test, world_is_synced(world));
	EXPECT_UNTIL(world, world_is_synced(world));
}

/* The view changes twice while the fence result is in flight. */
static void lost_fence_result_is_resent_test(struct kunit *test)
{
	struct world *world = test->priv;
	u32 lost;

	form_view(world, N1 | N2 | N3);
	make_agent_hang(world_node(world, 1));
	fail_node(world, 3);
	EXPECT_UNTIL(world, READ_ONCE(world_node(world, 1)->attempt));
	world_complete_attempt(world_node(world, 1), VCS_FENCE_SUCCESS);
	wait_event_timeout(world->changed, !list_empty(&world->in_flight), 5 * HZ);
	lost = world->lost;
	world_install_view(world, N1 | N2 | N4, VCS_LEAVE_FAILED);
	KUNIT_EXPECT_EQ(test, world->lost, lost + 1);
	KUNIT_EXPECT_TRUE(test, fence_is_pending(world, 3));
	world_install_view(world, N1 | N2 | N4 | N5, VCS_LEAVE_FAILED);
	EXPECT_UNTIL(world, fence_is_complete(world, 3));
	/* The result was resent; the node was not fenced again. */
	KUNIT_EXPECT_EQ(test, world_nr_attempts(world), 1);
	world_expect_same_fence_lists(world);
}

static void new_member_gets_fence_list_test(struct kunit *test)
{
	struct world *world = test->priv;

	form_view(world, N2 | N3);
	make_agent_hang(world_node(world, 2));
	fail_node(world, 3);
	EXPECT_UNTIL(world, READ_ONCE(world_node(world, 2)->attempt));
	/* Node 1 has the lowest node ID, but only node 2 has the fence list. */
	world_install_view(world, N1 | N2, VCS_LEAVE_FAILED);
	KUNIT_EXPECT_TRUE(test, fence_is_pending(world, 3));
	EXPECT_UNTIL(world, world_is_synced(world));
	KUNIT_EXPECT_TRUE(test, fence_is_pending(world, 3));
	KUNIT_EXPECT_EQ(test, world_fence_actor(world, 3), 2);
	world_expect_same_fence_lists(world);
	/* The view change did not cancel the attempt. */
	KUNIT_EXPECT_EQ(test, world_node(world, 2)->cancelled, 0);
	world_complete_attempt(world_node(world, 2), VCS_FENCE_SUCCESS);
	EXPECT_UNTIL(world, fence_is_complete(world, 3));
	KUNIT_EXPECT_EQ(test, world_nr_attempts(world), 1);
}

/*
 * All members ignore a fence result that precedes SYNC_END, because a new member could not apply
 * the result yet.
 */
static void result_during_state_transfer_is_ignored_test(struct kunit *test)
{
	struct vcs_msg result = {
		.type = VCS_MSG_FENCE_RESULT, .nodeid = 3,
		.incarnation = WORLD_INCARNATION(3), .attempt = 1,
		.result = VCS_FENCE_SUCCESS, .method = "agent",
	};
	struct world *world = test->priv;
	struct vcs_cluster *actor = &world_node(world, 2)->cluster;
	u32 delivered;

	form_view(world, N1 | N2 | N3);
	world_node(world, 1)->agent = AGENT_NONE;
	world_node(world, 2)->agent = AGENT_HANGS;
	actor->options.fence_timeout_ms = 60000;
	fail_node(world, 3);
	EXPECT_UNTIL(world, READ_ONCE(world_node(world, 2)->attempt));
	KUNIT_EXPECT_EQ(test, world_fence_actor(world, 3), 2);

	world_node(world, 1)->submit_blocked = true;
	world_install_view(world, N1 | N2 | N4, VCS_LEAVE_FAILED);
	delivered = world->delivered;
	mutex_lock(&actor->lock);
	KUNIT_EXPECT_EQ(test, 0, vcs_outbox_queue_locked(actor, &result));
	mutex_unlock(&actor->lock);
	EXPECT_UNTIL(world, world->delivered == delivered + 1);
	KUNIT_EXPECT_FALSE(test, world_is_synced(world));
	world_node(world, 1)->submit_blocked = false;
	EXPECT_UNTIL(world, world_is_synced(world));
	KUNIT_EXPECT_TRUE(test, fence_is_pending(world, 3));
	world_expect_same_fence_lists(world);
	world_complete_attempt(world_node(world, 2), VCS_FENCE_SUCCESS);
	EXPECT_UNTIL(world, fence_is_complete(world, 3));
	world_expect_same_fence_lists(world);
}

/*
 * The member that sends the state fails during the transfer. The transfer restarts in the next
 * view.
 */
static void state_transfer_restarts_if_sender_fails_test(struct kunit *test)
{
	struct world *world = test->priv;

	set_all_agents(world, AGENT_NONE);
	form_view(world, N1 | N2 | N3);
	fail_node(world, 3);
	EXPECT_UNTIL(world, world_is_synced(world));
	world_node(world, 1)->submit_blocked = true;
	world_install_view(world, N1 | N2 | N4, VCS_LEAVE_FAILED);
	world_deliver(world);
	KUNIT_EXPECT_FALSE(test, world_is_synced(world));
	KUNIT_EXPECT_TRUE(test, fence_is_pending(world, 2));
	fail_node(world, 1);
	EXPECT_UNTIL(world, world_is_synced(world));
	KUNIT_EXPECT_TRUE(test, fence_is_pending(world, 3));
	KUNIT_EXPECT_TRUE(test, fence_is_pending(world, 1));
	world_expect_same_fence_lists(world);
}

static bool is_self_evicting(struct world *world, u32 nodeid)
{
	struct vcs_cluster *cluster = &world_node(world, nodeid)->cluster;
	bool self_evicts;

	mutex_lock(&cluster->lock);
	self_evicts = cluster->self_evict_reason;
	mutex_unlock(&cluster->lock);
	return self_evicts;
}

/* Every member that has the fence list fails before the list has been transferred. */
static void lost_fence_list_evicts_new_members_test(struct kunit *test)
{
	struct world *world = test->priv;

	set_all_agents(world, AGENT_NONE);
	form_view(world, N1 | N2);
	fail_node(world, 2);
	EXPECT_UNTIL(world, world_is_synced(world));
	world_node(world, 1)->submit_blocked = true;
	world_install_view(world, N1 | N3 | N4, VCS_LEAVE_FAILED);
	world_deliver(world);
	world_crash(world, 1);
	set_all_agents(world, AGENT_SUCCESS);
	world_install_view(world, N3 | N4, VCS_LEAVE_FAILED);
	EXPECT_UNTIL(world, is_self_evicting(world, 3) && is_self_evicting(world, 4));
	KUNIT_EXPECT_TRUE(test, fence_is_pending(world, 1));
	KUNIT_EXPECT_TRUE(test, fence_is_pending(world, 2));
	KUNIT_EXPECT_TRUE(test, fence_is_pending(world, 5));
}

/* Messages that the provider temporarily rejects are retried. */
static void messages_are_retried_if_provider_is_busy_test(struct kunit *test)
{
	struct world *world = test->priv;

	form_view(world, N1 | N2);
	world_node(world, 1)->submit_blocked = true;
	world_install_view(world, N1 | N2 | N3, VCS_LEAVE_CLEAN);
	world_deliver(world);
	KUNIT_EXPECT_FALSE(test, world_is_synced(world));
	world_node(world, 1)->submit_blocked = false;
	EXPECT_UNTIL(world, world_is_synced(world));
}

static void pending_fence_blocks_join_test(struct kunit *test)
{
	struct world *world = test->priv;

	set_all_agents(world, AGENT_NONE);
	form_view(world, N2 | N3);
	KUNIT_EXPECT_FALSE(test, join_is_blocked(world, 2, 3, false));
	world_install_view(world, N2, VCS_LEAVE_FAILED);
	/*
	 * The state transfer may be unable to complete without the joining node, so an existing
	 * member admits nodes without waiting for the transfer.
	 */
	world_node(world, 2)->submit_blocked = true;
	world_install_view(world, N1 | N2, VCS_LEAVE_FAILED);
	KUNIT_EXPECT_FALSE(test, world_is_synced(world));
	KUNIT_EXPECT_TRUE(test, join_is_blocked(world, 2, 3, false));
	KUNIT_EXPECT_FALSE(test, join_is_blocked(world, 2, 3, true));
	KUNIT_EXPECT_FALSE(test, join_is_blocked(world, 2, 4, false));
	/* A new member has no fence list yet, so that member blocks all joins. */
	KUNIT_EXPECT_TRUE(test, join_is_blocked(world, 1, 4, false));
	KUNIT_EXPECT_TRUE(test, join_is_blocked(world, 1, 4, true));
	world_node(world, 2)->submit_blocked = false;
	EXPECT_UNTIL(world, world_is_synced(world));
	KUNIT_EXPECT_FALSE(test, join_is_blocked(world, 1, 4, false));
	KUNIT_EXPECT_TRUE(test, join_is_blocked(world, 1, 3, false));

	make_agent_hang(world_node(world, 1));
	EXPECT_UNTIL(world, READ_ONCE(world_node(world, 1)->attempt));
	KUNIT_EXPECT_TRUE(test, join_is_blocked(world, 2, 3, true));
	world_complete_attempt(world_node(world, 1), VCS_FENCE_SUCCESS);
	EXPECT_UNTIL(world, !join_is_blocked(world, 2, 3, false));
	KUNIT_EXPECT_FALSE(test, join_is_blocked(world, 2, 3, true));
}

/*
 * If the sender's fence list overflowed, no member trusts the transferred state (safety.rst, G4).
 */
static void overflowed_fence_list_evicts_new_member_test(struct kunit *test)
{
	struct world *world = test->priv;

	form_view(world, N1 | N2);
	world_node(world, 1)->cluster.fences->list.overflow = true;
	world_install_view(world, N1 | N2 | N3, VCS_LEAVE_CLEAN);
	EXPECT_UNTIL(world, is_self_evicting(world, 3));
	KUNIT_EXPECT_TRUE(test, join_is_blocked(world, 2, 5, false));
}

/* A node that is still running evicts itself when it learns that it has been fenced. */
static void fenced_node_self_evicts_test(struct kunit *test)
{
	struct world *world = test->priv;

	form_view(world, N1 | N2);
	request_fence(&world_node(world, 1)->cluster, 2, WORLD_INCARNATION(2));
	EXPECT_UNTIL(world, is_self_evicting(world, 2));
}

/*
 * While any member is fencing a node, that node cannot join. Otherwise, the running attempt would
 * hit the node's new incarnation.
 */
static void any_fence_attempt_blocks_join_test(struct kunit *test)
{
	struct world *world = test->priv;
	u32 nodeid;

	form_view(world, N1 | N2 | N3 | N4);
	set_all_agents(world, AGENT_NONE);
	make_agent_hang(world_node(world, 2));
	world_install_view(world, N1 | N2 | N3, VCS_LEAVE_FAILED);
	EXPECT_UNTIL(world, READ_ONCE(world_node(world, 2)->attempt));
	for (nodeid = 1; nodeid <= 3; nodeid++)
		KUNIT_EXPECT_TRUE(test, join_is_blocked(world, nodeid, 4, true));

	/* The join stays blocked across a view change, including on a new member. */
	world_node(world, 1)->submit_blocked = true;
	world_install_view(world, N1 | N2 | N3 | N5, VCS_LEAVE_FAILED);
	for (nodeid = 1; nodeid <= 3; nodeid++)
		KUNIT_EXPECT_TRUE(test, join_is_blocked(world, nodeid, 4, true));
	KUNIT_EXPECT_TRUE(test, join_is_blocked(world, 5, 4, true));
	world_node(world, 1)->submit_blocked = false;
	EXPECT_UNTIL(world, world_is_synced(world));
	KUNIT_EXPECT_TRUE(test, join_is_blocked(world, 5, 4, true));
	KUNIT_EXPECT_EQ(test, world_node(world, 2)->cancelled, 0);

	/* Loss of quorum cancels the attempt, but the fence actor cannot notify the others. */
	world_set_quorate(world, false);
	EXPECT_UNTIL(world, world_node(world, 2)->cancelled == 1);
	KUNIT_EXPECT_FALSE(test, join_is_blocked(world, 1, 4, true));
	KUNIT_EXPECT_TRUE(test, join_is_blocked(world, 1, 4, false));
	EXPECT_UNTIL(world, !join_is_blocked(world, 2, 4, true));
	world_set_quorate(world, true);
	KUNIT_EXPECT_TRUE(test, join_is_blocked(world, 1, 4, true));
	EXPECT_UNTIL(world, READ_ONCE(world_node(world, 2)->attempt));
	KUNIT_EXPECT_TRUE(test, join_is_blocked(world, 2, 4, true));
	world_complete_attempt(world_node(world, 2), VCS_FENCE_SUCCESS);
	EXPECT_UNTIL(world, fence_is_complete(world, 4));
}

/* The fence actor blocks the target's join until the fence method has cancelled the attempt. */
static void local_fence_attempt_blocks_join_test(struct kunit *test)
{
	struct world *world = test->priv;
	struct world_node *node = world_node(world, 1);

	form_view(world, N1 | N2 | N3);
	make_agent_hang(node);
	world_install_view(world, N1 | N2, VCS_LEAVE_FAILED);
	EXPECT_UNTIL(world, READ_ONCE(node->attempt));
	mutex_lock(&node->cluster.lock);
	node->cluster.quorate = false;
	KUNIT_EXPECT_TRUE(test, vcs_node_is_being_fenced_locked(&node->cluster, 3));
	vcs_subsys_notify_change_locked(&node->cluster);
	mutex_unlock(&node->cluster.lock);
	EXPECT_UNTIL(world, !join_is_blocked(world, 1, 3, true));
	KUNIT_EXPECT_EQ(test, node->cancelled, 1);
}

/* An agent may need more time than the fence_timeout option allows. */
static void agent_can_extend_fence_timeout_test(struct kunit *test)
{
	struct world *world = test->priv;
	struct world_node *node = world_node(world, 1);
	struct vcs_fence_info info;

	form_view(world, N1 | N2 | N3);
	node->agent = AGENT_HANGS;
	node->cluster.options.fence_timeout_ms = 500;
	world_install_view(world, N1 | N2, VCS_LEAVE_FAILED);
	EXPECT_UNTIL(world, READ_ONCE(node->attempt));
	vcs_fence_extend_deadline(node->attempt, 60000);
	/* The timeout cannot be shortened. */
	vcs_fence_extend_deadline(node->attempt, 100);
	msleep(700);
	KUNIT_EXPECT_EQ(test, node->cancelled, 0);
	mutex_lock(&node->cluster.lock);
	KUNIT_EXPECT_EQ(test, 0, vcs_fence_get_info_locked(&node->cluster, 0, &info));
	mutex_unlock(&node->cluster.lock);
	KUNIT_EXPECT_GT(test, info.left_ms, 50000);
	KUNIT_EXPECT_LT(test, info.left_ms, 60000);
	world_complete_attempt(node, VCS_FENCE_SUCCESS);
	EXPECT_UNTIL(world, fence_is_complete(world, 3));
	KUNIT_EXPECT_EQ(test, node->cancelled, 0);
}

static void prequorum_fence_blocks_join_test(struct kunit *test)
{
	struct world *world = test->priv;
	struct world_node *node = world_node(world, 1);

	form_view(world, N1 | N2);
	make_agent_hang(node);
	KUNIT_EXPECT_EQ(test, 0, vcs_provider_fence(&node->cluster, 2, WORLD_INCARNATION(2), 1, 0));
	KUNIT_EXPECT_EQ(test, 0, vcs_provider_fence(&node->cluster, 3, 0, 2, 0));
	world_set_quorate(world, false);
	KUNIT_EXPECT_TRUE(test, join_is_blocked(world, 1, 2, true));
	KUNIT_EXPECT_TRUE(test, join_is_blocked(world, 1, 3, true));
	KUNIT_EXPECT_FALSE(test, join_is_blocked(world, 1, 4, true));
}

/* A FENCE_BEGIN is ignored if a view has already marked the target as fenced. */
static void fence_begin_msg_for_completed_fence_is_ignored_test(struct kunit *test)
{
	struct vcs_msg begin = {
		.type = VCS_MSG_FENCE_BEGIN, .nodeid = 3,
		.incarnation = WORLD_INCARNATION(3), .attempt = 1,
	};
	struct world *world = test->priv;
	struct world_node *node = world_node(world, 3);
	struct vcs_cluster *cluster = &world_node(world, 2)->cluster;
	u32 delivered;

	set_all_agents(world, AGENT_NONE);
	form_view(world, N1 | N2 | N3);
	world_install_view(world, N1 | N2, VCS_LEAVE_FAILED);
	EXPECT_UNTIL(world, world_is_synced(world));
	node->cluster.incarnation = 0x99;
	node->joined_generation = 0;
	node->prev_fenced = true;
	set_all_agents(world, AGENT_SUCCESS);
	form_view(world, N1 | N2 | N3);
	delivered = world->delivered;
	mutex_lock(&cluster->lock);
	KUNIT_EXPECT_EQ(test, 0, vcs_outbox_queue_locked(cluster, &begin));
	mutex_unlock(&cluster->lock);
	EXPECT_UNTIL(world, world->delivered > delivered);
	KUNIT_EXPECT_TRUE(test, fence_is_complete(world, 3));
	KUNIT_EXPECT_FALSE(test, join_is_blocked(world, 1, 3, true));
	/* Wait long enough for an attempt to start. */
	world_run_until(world, world_nr_attempts(world));
	KUNIT_EXPECT_EQ(test, world_nr_attempts(world), 0);
}

/*
 * If a node is fenced because it was absent at formation, that fence does not cover a later
 * incarnation of the node (safety.rst, S4).
 */
static void fence_of_absent_node_does_not_cover_later_incarnation_test(struct kunit *test)
{
	struct world *world = test->priv;
	struct world_node *node = world_node(world, 3);
	struct vcs_fence_request *first;

	set_all_agents(world, AGENT_NONE);
	make_agent_hang(world_node(world, 1));
	world_install_first_view(world, N1 | N2, N3, VCS_LEAVE_ABSENT);
	EXPECT_UNTIL(world, READ_ONCE(world_node(world, 1)->attempt));
	first = world_node(world, 1)->attempt;
	/* The provider admits the node despite the pending fence, and the node then fails. */
	node->joined_generation = 0;
	form_view(world, N1 | N2 | N3);
	world_install_view(world, N1 | N2, VCS_LEAVE_FAILED);
	EXPECT_UNTIL(world, world_is_synced(world));
	vcs_fence_done(first, VCS_FENCE_SUCCESS, "test result");
	EXPECT_UNTIL(world, world_fence_is_complete(world, 3, 0));
	KUNIT_EXPECT_TRUE(test, fence_is_pending(world, 3));
	world_expect_same_fence_lists(world);
}

/* A new member receives the results of earlier fences only through the state transfer. */
static void new_member_gets_earlier_fence_results_test(struct kunit *test)
{
	struct world *world = test->priv;
	struct world_node *node = world_node(world, 1);

	form_view(world, N1 | N2 | N3 | N5);
	set_all_agents(world, AGENT_NONE);
	make_agent_hang(node);
	world_install_view(world, N1 | N2 | N5, VCS_LEAVE_FAILED);
	EXPECT_UNTIL(world, READ_ONCE(node->attempt));
	world_complete_attempt(node, VCS_FENCE_SUCCESS);
	EXPECT_UNTIL(world, fence_is_complete(world, 3));
	world_install_view(world, N1 | N2, VCS_LEAVE_FAILED);
	EXPECT_UNTIL(world, READ_ONCE(node->attempt));
	node->agent = AGENT_NONE;
	world_complete_attempt(node, VCS_FENCE_FAILED);
	EXPECT_UNTIL(world, world_fence_actor(world, 5) == 0);
	/* One success and one failure were delivered before node 4 joined. */
	world_install_view(world, N1 | N2 | N4, VCS_LEAVE_FAILED);
	KUNIT_EXPECT_TRUE(test, fence_is_pending(world, 3));
	EXPECT_UNTIL(world, world_is_synced(world));
	KUNIT_EXPECT_TRUE(test, fence_is_complete(world, 3));
	KUNIT_EXPECT_TRUE(test, fence_is_pending(world, 5));
	world_expect_same_fence_lists(world);
}

static void node_absent_at_formation_is_fenced_test(struct kunit *test)
{
	struct world *world = test->priv;

	set_all_agents(world, AGENT_NONE);
	make_agent_hang(world_node(world, 1));
	world_install_first_view(world, N1 | N2, N3, VCS_LEAVE_ABSENT);
	EXPECT_UNTIL(world, READ_ONCE(world_node(world, 1)->attempt));
	KUNIT_EXPECT_TRUE(test, world_fence_is_pending(world, 3, 0));
	/* The pending fence applies to every earlier incarnation of the node. */
	KUNIT_EXPECT_TRUE(test, world_fence_is_pending(world, 3, 99));
	world_complete_attempt(world_node(world, 1), VCS_FENCE_SUCCESS);
	EXPECT_UNTIL(world, world_fence_is_complete(world, 3, 0));
	KUNIT_EXPECT_EQ(test, world_nr_attempts(world), 1);
}

/* A node that the administrator confirmed as powered off before formation is not fenced. */
static void node_confirmed_off_at_formation_is_not_fenced_test(struct kunit *test)
{
	struct world *world = test->priv;

	world_install_first_view(world, N1 | N2, N3, VCS_LEAVE_POWERED_OFF);
	EXPECT_UNTIL(world, world_is_synced(world));
	KUNIT_EXPECT_TRUE(test, world_fence_is_complete(world, 3, 0));
	KUNIT_EXPECT_EQ(test, world_nr_attempts(world), 0);
	world_expect_same_fence_lists(world);
}

/* A fence attempt is cancelled when its target rejoins with VCS_MEMBER_PREV_FENCED set. */
static void rejoin_cancels_fence_attempt_test(struct kunit *test)
{
	struct world *world = test->priv;
	struct world_node *node = world_node(world, 3);

	form_view(world, N1 | N2 | N3);
	make_agent_hang(world_node(world, 1));
	world_install_view(world, N1 | N2, VCS_LEAVE_FAILED);
	EXPECT_UNTIL(world, READ_ONCE(world_node(world, 1)->attempt));
	node->cluster.incarnation = 0x99;
	node->joined_generation = 0;
	node->prev_fenced = true;
	world_install_view(world, N1 | N2 | N3, VCS_LEAVE_FAILED);
	EXPECT_UNTIL(world, world_node(world, 1)->cancelled == 1);
	EXPECT_UNTIL(world, fence_is_complete(world, 3));
	KUNIT_EXPECT_EQ(test, world_nr_attempts(world), 1);
}

static void quorum_loss_cancels_fence_attempt_test(struct kunit *test)
{
	struct world *world = test->priv;

	form_view(world, N1 | N2 | N3);
	make_agent_hang(world_node(world, 1));
	fail_node(world, 3);
	EXPECT_UNTIL(world, READ_ONCE(world_node(world, 1)->attempt));
	world_set_quorate(world, false);
	EXPECT_UNTIL(world, world_node(world, 1)->cancelled == 1);
	KUNIT_EXPECT_TRUE(test, fence_is_pending(world, 3));
	KUNIT_EXPECT_EQ(test, world_nr_attempts(world), 1);
	set_all_agents(world, AGENT_SUCCESS);
	world_set_quorate(world, true);
	EXPECT_UNTIL(world, fence_is_complete(world, 3));
	KUNIT_EXPECT_EQ(test, world_nr_attempts(world), 2);
}

/* The fence timeout is suspended without quorum, because no member can fence then. */
static void no_fence_timeout_without_quorum_test(struct kunit *test)
{
	struct world *world = test->priv;
	struct world_node *node = world_node(world, 1);

	form_view(world, N1 | N2 | N3);
	node->agent = AGENT_HANGS;
	fail_node(world, 3);
	EXPECT_UNTIL(world, READ_ONCE(node->attempt));
	world_set_quorate(world, false);
	EXPECT_UNTIL(world, node->cancelled == 1);
	msleep(10000);
	node->cluster.options.fence_timeout_ms = 60000;
	world_set_quorate(world, true);
	EXPECT_UNTIL(world, READ_ONCE(node->attempt));
	world_complete_attempt(node, VCS_FENCE_SUCCESS);
	EXPECT_UNTIL(world, fence_is_complete(world, 3));
	KUNIT_EXPECT_EQ(test, 0, world_count_log(&node->cluster, "attempt timed out"));
	KUNIT_EXPECT_EQ(test, world_node(world, 2)->attempts, 0);
}

static struct kunit_case cases[] = {
	KUNIT_CASE(only_one_member_runs_fence_agent_test),
	KUNIT_CASE(clean_leave_needs_no_fence_test),
	KUNIT_CASE(unclean_leave_needs_fence_test),
	KUNIT_CASE(only_agent_success_completes_fence_test),
	KUNIT_CASE(fence_stays_pending_without_agent_test),
	KUNIT_CASE(member_without_agent_is_not_fence_actor_test),
	KUNIT_CASE(next_member_retries_failed_attempt_test),
	KUNIT_CASE(dead_actor_is_replaced_test),
	KUNIT_CASE(timed_out_actor_is_replaced_test),
	KUNIT_CASE(next_member_overtakes_hung_attempt_test),
	KUNIT_CASE(overtaken_attempt_can_succeed_test),
	KUNIT_CASE(overtaken_attempt_can_storage_fence_test),
	KUNIT_CASE(overtaken_attempt_is_cancelled_without_quorum_test),
	KUNIT_CASE(slow_attempt_is_not_restarted_test),
	KUNIT_CASE(actor_without_daemon_is_replaced_test),
	KUNIT_CASE(node_can_fence_after_quick_daemon_restart_test),
	KUNIT_CASE(node_fenced_by_provider_is_not_fenced_again_test),
	KUNIT_CASE(state_transfer_runs_only_for_new_member_test),
	KUNIT_CASE(lost_fence_result_is_resent_test),
	KUNIT_CASE(new_member_gets_fence_list_test),
	KUNIT_CASE(result_during_state_transfer_is_ignored_test),
	KUNIT_CASE(state_transfer_restarts_if_sender_fails_test),
	KUNIT_CASE(lost_fence_list_evicts_new_members_test),
	KUNIT_CASE(messages_are_retried_if_provider_is_busy_test),
	KUNIT_CASE(pending_fence_blocks_join_test),
	KUNIT_CASE(overflowed_fence_list_evicts_new_member_test),
	KUNIT_CASE(fenced_node_self_evicts_test),
	KUNIT_CASE(any_fence_attempt_blocks_join_test),
	KUNIT_CASE(local_fence_attempt_blocks_join_test),
	KUNIT_CASE(agent_can_extend_fence_timeout_test),
	KUNIT_CASE(prequorum_fence_blocks_join_test),
	KUNIT_CASE(fence_begin_msg_for_completed_fence_is_ignored_test),
	KUNIT_CASE(fence_of_absent_node_does_not_cover_later_incarnation_test),
	KUNIT_CASE(new_member_gets_earlier_fence_results_test),
	KUNIT_CASE(node_absent_at_formation_is_fenced_test),
	KUNIT_CASE(node_confirmed_off_at_formation_is_not_fenced_test),
	KUNIT_CASE(rejoin_cancels_fence_attempt_test),
	KUNIT_CASE(quorum_loss_cancels_fence_attempt_test),
	KUNIT_CASE(no_fence_timeout_without_quorum_test),
	{}
};

VCS_TEST_SUITE(fencing, cases, .init = world_init, .exit = world_exit);
