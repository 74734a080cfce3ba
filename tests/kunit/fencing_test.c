// SPDX-License-Identifier: GPL-2.0-only
/*
 * Fencing among several nodes: one acts, an unknown result opens nothing, a
 * dead actor is replaced, lost records are sent again, joiners know what the
 * others know.
 */
#include <linux/delay.h>

#include "fencing_world.h"
#include "vcs/core/subsys.h"
#include "vcs/fence/job.h"
#include "vcs/msg/msg.h"
#include "vcs/msg/codec.h"
#include "suite.h"

static void one_acts_test(struct kunit *test)
{
	struct world *world = test->priv;

	form(world, N1 | N2 | N3 | N4);
	KUNIT_EXPECT_TRUE(test, settled(world, 3));
	fail_node(world, 3);
	KUNIT_EXPECT_TRUE(test, closed(world, 3));
	EXPECT_UNTIL(world, settled(world, 3));
	KUNIT_EXPECT_EQ(test, world_node(world, 1)->begun, 1);
	KUNIT_EXPECT_EQ(test, world_begun(world), 1);
	world_expect_same(world);
}

static void clean_leave_test(struct kunit *test)
{
	struct world *world = test->priv;

	form(world, N1 | N2 | N3);
	world_crash(world, 3);
	world_view(world, N1 | N2, VCS_LEAVE_CLEAN);
	EXPECT_UNTIL(world, world_synced(world));
	KUNIT_EXPECT_TRUE(test, settled(world, 3));
	KUNIT_EXPECT_EQ(test, world_begun(world), 0);
}

/* Every reason but a clean leave. */
static void reasons_test(struct kunit *test)
{
	struct world *world = test->priv;
	u32 reason, expected = 0;

	for (reason = VCS_LEAVE_FAILED; reason <= VCS_LEAVE_ABSENT; reason++) {
		world_node(world, 5)->cluster.incarnation = 1000 + reason;
		world_node(world, 5)->joined_generation = 0;
		form(world, N1 | N2 | N5);
		world_view(world, N1 | N2, reason);
		KUNIT_EXPECT_TRUE(test, world_closed(world, 5, 1000 + reason));
		EXPECT_UNTIL(world, world_settled(world, 5, 1000 + reason));
		expected++;
		KUNIT_EXPECT_EQ(test, world_begun(world), expected);
	}
}

/* Whatever is not an explicit success leaves the gate closed, for ever. */
static void unknown_test(struct kunit *test)
{
	static const enum agent agents[] = {
		AGENT_FAILS, AGENT_GARBAGE, AGENT_HANGS,
	};
	struct world *world = test->priv;
	u32 i, target = 5;

	form(world, N1 | N2 | N3 | N4 | N5);
	for (i = 0; i < ARRAY_SIZE(agents); i++, target--) {
		u32 begun = world_begun(world);

		all_agents(world, agents[i]);
		fail_node(world, target);
		/* More than one node tries, and more than once. */
		EXPECT_UNTIL(world, world_begun(world) >= begun + 3);
		KUNIT_EXPECT_TRUE_MSG(test, closed(world, target), "agent %d",
				      agents[i]);
		all_agents(world, AGENT_SUCCESS);
		EXPECT_UNTIL(world, settled(world, target));
		world_expect_same(world);
	}
}

static void no_agent_test(struct kunit *test)
{
	struct world *world = test->priv;

	form(world, N1 | N2 | N3);
	all_agents(world, AGENT_NONE);
	fail_node(world, 3);
	EXPECT_UNTIL(world, world_synced(world));
	/* Longer than it takes the last in line to claim. */
	world_until(world, false && world_synced(world));
	KUNIT_EXPECT_TRUE(test, closed(world, 3));
	KUNIT_EXPECT_EQ(test, world_actor(world, 3), 0);
	KUNIT_EXPECT_EQ(test, world_begun(world), 0);
}

/* A node without an agent leaves it to the next in line. */
static void agent_elsewhere_test(struct kunit *test)
{
	struct world *world = test->priv;

	form(world, N1 | N2 | N3);
	world_node(world, 1)->agent = AGENT_NONE;
	fail_node(world, 3);
	EXPECT_UNTIL(world, settled(world, 3));
	KUNIT_EXPECT_EQ(test, world_node(world, 1)->begun, 0);
	KUNIT_EXPECT_EQ(test, world_node(world, 2)->begun, 1);
}

static void failed_actor_test(struct kunit *test)
{
	struct world *world = test->priv;

	form(world, N1 | N2 | N3);
	world_node(world, 1)->agent = AGENT_FAILS;
	fail_node(world, 3);
	EXPECT_UNTIL(world, settled(world, 3));
	KUNIT_EXPECT_EQ(test, world_node(world, 1)->begun, 1);
	KUNIT_EXPECT_EQ(test, world_node(world, 2)->begun, 1);
}

static void dead_actor_test(struct kunit *test)
{
	struct world *world = test->priv;

	form(world, N1 | N2 | N3 | N4);
	hang_agent(world_node(world, 1));
	fail_node(world, 4);
	EXPECT_UNTIL(world, world_node(world, 1)->begun);
	KUNIT_EXPECT_EQ(test, world_actor(world, 4), 1);
	fail_node(world, 1);
	EXPECT_UNTIL(world, settled(world, 4) && settled(world, 1));
	KUNIT_EXPECT_EQ(test, world_node(world, 2)->begun, 2);
	world_expect_same(world);
}

/* An actor that begins and is not heard of again does not keep the others waiting. */
static void overdue_test(struct kunit *test)
{
	struct world *world = test->priv;
	struct world_node *node = world_node(world, 1);

	form(world, N1 | N2 | N3);
	node->agent = AGENT_HANGS;
	fail_node(world, 3);
	EXPECT_UNTIL(world, READ_ONCE(node->attempt));
	node->refuses_records = true;
	EXPECT_UNTIL(world, settled(world, 3));
	KUNIT_EXPECT_EQ(test, world_node(world, 2)->begun, 1);
	KUNIT_EXPECT_EQ(test, 1, world_logged(&node->cluster,
					      "timed out (reported by node 2)"));
}

/* Its daemon goes, and comes back: others have taken over, and go on. */
static void unable_test(struct kunit *test)
{
	struct world *world = test->priv;

	form(world, N1 | N2 | N3);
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
	EXPECT_UNTIL(world, world_said_able(world));
	KUNIT_EXPECT_EQ(test, world_actor(world, 3), 2);
	world_answer(world_node(world, 2), VCS_FENCE_SUCCESS);
	EXPECT_UNTIL(world, settled(world, 3));
	KUNIT_EXPECT_EQ(test, world_begun(world), 2);
}

/* Its daemon is gone for a moment, and back before the others are told. */
static void able_again_test(struct kunit *test)
{
	struct world *world = test->priv;
	struct world_node *node = world_node(world, 1);

	form(world, N1 | N2);
	node->agent = AGENT_NONE;
	wait_event_timeout(world->changed, !list_empty(&world->wire), 5 * HZ);
	KUNIT_EXPECT_FALSE(test, list_empty(&world->wire));
	node->agent = AGENT_SUCCESS;
	mutex_lock(&node->cluster.lock);
	vcs_changed_locked(&node->cluster);
	mutex_unlock(&node->cluster.lock);
	flush_workqueue(vcs_fence_wq);
	EXPECT_UNTIL(world, list_empty(&world->wire) && world_said_able(world));
}

/* The view itself says who was fenced for it: nobody does it again, or waits. */
static void fenced_for_view_test(struct kunit *test)
{
	struct world *world = test->priv;

	all_agents(world, AGENT_NONE);
	form(world, N1 | N2 | N3 | N4);
	world_view(world, N1 | N2 | N3, VCS_LEAVE_FAILED);
	KUNIT_EXPECT_TRUE(test, closed(world, 4));
	world->fenced = 4;
	world_view(world, N1 | N2, VCS_LEAVE_FAILED);
	KUNIT_EXPECT_TRUE(test, settled(world, 4));
	KUNIT_EXPECT_TRUE(test, closed(world, 3));
	world->fenced = 2;
	fail_node(world, 2);
	KUNIT_EXPECT_TRUE(test, settled(world, 2));
	KUNIT_EXPECT_EQ(test, world_begun(world), 0);
}

/* Who knows all needs no transfer: the view tells what has changed. */
static void no_transfer_test(struct kunit *test)
{
	struct world *world = test->priv;

	form(world, N1 | N2 | N3);
	fail_node(world, 3);
	KUNIT_EXPECT_TRUE(test, world_synced(world));
	world_view(world, N1 | N2 | N4, VCS_LEAVE_FAILED);
	KUNIT_EXPECT_FALSE(test, world_synced(world));
	EXPECT_UNTIL(world, world_synced(world));
}

/* The view changes while the result is on the wire, twice. */
static void lost_result_test(struct kunit *test)
{
	struct world *world = test->priv;
	u32 lost;

	form(world, N1 | N2 | N3);
	hang_agent(world_node(world, 1));
	fail_node(world, 3);
	EXPECT_UNTIL(world, READ_ONCE(world_node(world, 1)->attempt));
	world_answer(world_node(world, 1), VCS_FENCE_SUCCESS);
	wait_event_timeout(world->changed, !list_empty(&world->wire), 5 * HZ);
	lost = world->lost;
	world_view(world, N1 | N2 | N4, VCS_LEAVE_FAILED);
	KUNIT_EXPECT_EQ(test, world->lost, lost + 1);
	KUNIT_EXPECT_TRUE(test, closed(world, 3));
	world_view(world, N1 | N2 | N4 | N5, VCS_LEAVE_FAILED);
	EXPECT_UNTIL(world, settled(world, 3));
	/* Sent again, not done again. */
	KUNIT_EXPECT_EQ(test, world_begun(world), 1);
	world_expect_same(world);
}

static void joiner_test(struct kunit *test)
{
	struct world *world = test->priv;

	form(world, N2 | N3);
	hang_agent(world_node(world, 2));
	fail_node(world, 3);
	EXPECT_UNTIL(world, READ_ONCE(world_node(world, 2)->attempt));
	/* Node 1 has the lowest id, but node 2 knows. */
	world_view(world, N1 | N2, VCS_LEAVE_FAILED);
	KUNIT_EXPECT_TRUE(test, closed(world, 3));
	EXPECT_UNTIL(world, world_synced(world));
	KUNIT_EXPECT_TRUE(test, closed(world, 3));
	KUNIT_EXPECT_EQ(test, world_actor(world, 3), 2);
	world_expect_same(world);
	/* The attempt went on. */
	KUNIT_EXPECT_EQ(test, world_node(world, 2)->cancelled, 0);
	world_answer(world_node(world, 2), VCS_FENCE_SUCCESS);
	EXPECT_UNTIL(world, settled(world, 3));
	KUNIT_EXPECT_EQ(test, world_begun(world), 1);
}

/* Before the SYNC_END a joiner could not judge it, so it is void for all. */
static void early_record_test(struct kunit *test)
{
	struct vcs_msg result = {
		.type = VCS_MSG_FENCE_RESULT, .nodeid = 3,
		.incarnation = WORLD_INCARNATION(3), .attempt = 1,
		.result = VCS_FENCE_SUCCESS, .method = "agent",
	};
	struct world *world = test->priv;
	struct vcs_cluster *actor = &world_node(world, 2)->cluster;
	u32 delivered;

	form(world, N1 | N2 | N3);
	world_node(world, 1)->agent = AGENT_NONE;
	world_node(world, 2)->agent = AGENT_HANGS;
	actor->options.fence_timeout_ms = 60000;
	fail_node(world, 3);
	EXPECT_UNTIL(world, READ_ONCE(world_node(world, 2)->attempt));
	KUNIT_EXPECT_EQ(test, world_actor(world, 3), 2);

	world_node(world, 1)->refuses_records = true;
	world_view(world, N1 | N2 | N4, VCS_LEAVE_FAILED);
	delivered = world->delivered;
	mutex_lock(&actor->lock);
	KUNIT_EXPECT_EQ(test, 0, vcs_outbox_send_locked(actor, &result));
	mutex_unlock(&actor->lock);
	EXPECT_UNTIL(world, world->delivered == delivered + 1);
	KUNIT_EXPECT_FALSE(test, world_synced(world));
	world_node(world, 1)->refuses_records = false;
	EXPECT_UNTIL(world, world_synced(world));
	KUNIT_EXPECT_TRUE(test, closed(world, 3));
	world_expect_same(world);
	world_answer(world_node(world, 2), VCS_FENCE_SUCCESS);
	EXPECT_UNTIL(world, settled(world, 3));
	world_expect_same(world);
}

/* The sender of the state dies before its end; the next view starts over. */
static void sender_dies_test(struct kunit *test)
{
	struct world *world = test->priv;

	all_agents(world, AGENT_NONE);
	form(world, N1 | N2 | N3);
	fail_node(world, 3);
	EXPECT_UNTIL(world, world_synced(world));
	world_node(world, 1)->refuses_records = true;
	world_view(world, N1 | N2 | N4, VCS_LEAVE_FAILED);
	world_pump(world);
	KUNIT_EXPECT_FALSE(test, world_synced(world));
	KUNIT_EXPECT_TRUE(test, closed(world, 2));
	fail_node(world, 1);
	EXPECT_UNTIL(world, world_synced(world));
	KUNIT_EXPECT_TRUE(test, closed(world, 3));
	KUNIT_EXPECT_TRUE(test, closed(world, 1));
	world_expect_same(world);
}

static bool gives_up(struct world *world, u32 nodeid)
{
	struct vcs_cluster *cluster = &world_node(world, nodeid)->cluster;
	bool gives_up;

	mutex_lock(&cluster->lock);
	gives_up = cluster->self_evict_reason;
	mutex_unlock(&cluster->lock);
	return gives_up;
}

/* Those who knew what is pending die before they could tell. */
static void nobody_knows_test(struct kunit *test)
{
	struct world *world = test->priv;

	all_agents(world, AGENT_NONE);
	form(world, N1 | N2);
	fail_node(world, 2);
	EXPECT_UNTIL(world, world_synced(world));
	world_node(world, 1)->refuses_records = true;
	world_view(world, N1 | N3 | N4, VCS_LEAVE_FAILED);
	world_pump(world);
	world_crash(world, 1);
	all_agents(world, AGENT_SUCCESS);
	world_view(world, N3 | N4, VCS_LEAVE_FAILED);
	EXPECT_UNTIL(world, gives_up(world, 3) && gives_up(world, 4));
	KUNIT_EXPECT_TRUE(test, closed(world, 1));
	KUNIT_EXPECT_TRUE(test, closed(world, 2));
	KUNIT_EXPECT_TRUE(test, closed(world, 5));
}

/* The outbox is refused for a while; nothing is forgotten. */
static void busy_provider_test(struct kunit *test)
{
	struct world *world = test->priv;

	form(world, N1 | N2);
	world_node(world, 1)->refuses_records = true;
	world_view(world, N1 | N2 | N3, VCS_LEAVE_CLEAN);
	world_pump(world);
	KUNIT_EXPECT_FALSE(test, world_synced(world));
	world_node(world, 1)->refuses_records = false;
	EXPECT_UNTIL(world, world_synced(world));
}

static void held_join_test(struct kunit *test)
{
	struct world *world = test->priv;

	all_agents(world, AGENT_NONE);
	form(world, N2 | N3);
	KUNIT_EXPECT_FALSE(test, held(world, 2, 3, false));
	world_view(world, N2, VCS_LEAVE_FAILED);
	/* The SYNC_END of the view may need who wants to join. */
	world_node(world, 2)->refuses_records = true;
	world_view(world, N1 | N2, VCS_LEAVE_FAILED);
	KUNIT_EXPECT_FALSE(test, world_synced(world));
	KUNIT_EXPECT_TRUE(test, held(world, 2, 3, false));
	KUNIT_EXPECT_FALSE(test, held(world, 2, 3, true));
	KUNIT_EXPECT_FALSE(test, held(world, 2, 4, false));
	/* Who has just joined cannot know, not even of an attempt. */
	KUNIT_EXPECT_TRUE(test, held(world, 1, 4, false));
	KUNIT_EXPECT_TRUE(test, held(world, 1, 4, true));
	world_node(world, 2)->refuses_records = false;
	EXPECT_UNTIL(world, world_synced(world));
	KUNIT_EXPECT_FALSE(test, held(world, 1, 4, false));
	KUNIT_EXPECT_TRUE(test, held(world, 1, 3, false));

	hang_agent(world_node(world, 1));
	EXPECT_UNTIL(world, READ_ONCE(world_node(world, 1)->attempt));
	KUNIT_EXPECT_TRUE(test, held(world, 2, 3, true));
	world_answer(world_node(world, 1), VCS_FENCE_SUCCESS);
	EXPECT_UNTIL(world, !held(world, 2, 3, false));
	KUNIT_EXPECT_FALSE(test, held(world, 2, 3, true));
}

/* G4: if the sender's table has overflowed, no member trusts the transferred state. */
static void overflow_transfer_test(struct kunit *test)
{
	struct world *world = test->priv;

	form(world, N1 | N2);
	world_node(world, 1)->cluster.fences->list.overflow = true;
	world_view(world, N1 | N2 | N3, VCS_LEAVE_CLEAN);
	EXPECT_UNTIL(world, gives_up(world, 3));
	KUNIT_EXPECT_TRUE(test, held(world, 2, 5, false));
}

/* Its own fence evicts a node that still runs. */
static void fenced_node_gives_up_test(struct kunit *test)
{
	struct world *world = test->priv;

	form(world, N1 | N2);
	vcs_fence_node(&world_node(world, 1)->cluster, 2, WORLD_INCARNATION(2), "test");
	EXPECT_UNTIL(world, gives_up(world, 2));
}

/* Whoever is at it, its attempt would hit the incarnation that comes back. */
static void held_by_actor_test(struct kunit *test)
{
	struct world *world = test->priv;
	u32 nodeid;

	form(world, N1 | N2 | N3 | N4);
	all_agents(world, AGENT_NONE);
	hang_agent(world_node(world, 2));
	world_view(world, N1 | N2 | N3, VCS_LEAVE_FAILED);
	EXPECT_UNTIL(world, READ_ONCE(world_node(world, 2)->attempt));
	for (nodeid = 1; nodeid <= 3; nodeid++)
		KUNIT_EXPECT_TRUE(test, held(world, nodeid, 4, true));

	/* It goes on across a view, also for who has just joined. */
	world_node(world, 1)->refuses_records = true;
	world_view(world, N1 | N2 | N3 | N5, VCS_LEAVE_FAILED);
	for (nodeid = 1; nodeid <= 3; nodeid++)
		KUNIT_EXPECT_TRUE(test, held(world, nodeid, 4, true));
	KUNIT_EXPECT_TRUE(test, held(world, 5, 4, true));
	world_node(world, 1)->refuses_records = false;
	EXPECT_UNTIL(world, world_synced(world));
	KUNIT_EXPECT_TRUE(test, held(world, 5, 4, true));
	KUNIT_EXPECT_EQ(test, world_node(world, 2)->cancelled, 0);

	/* Without quorum nobody acts, and no record can end the turn. */
	world_quorate(world, false);
	EXPECT_UNTIL(world, world_node(world, 2)->cancelled == 1);
	KUNIT_EXPECT_FALSE(test, held(world, 1, 4, true));
	KUNIT_EXPECT_TRUE(test, held(world, 1, 4, false));
	EXPECT_UNTIL(world, !held(world, 2, 4, true));
	world_quorate(world, true);
	KUNIT_EXPECT_TRUE(test, held(world, 1, 4, true));
	EXPECT_UNTIL(world, READ_ONCE(world_node(world, 2)->attempt));
	KUNIT_EXPECT_TRUE(test, held(world, 2, 4, true));
	world_answer(world_node(world, 2), VCS_FENCE_SUCCESS);
	EXPECT_UNTIL(world, settled(world, 4));
}

/* The owner of an attempt holds the join until the method has it back. */
static void held_by_attempt_test(struct kunit *test)
{
	struct world *world = test->priv;
	struct world_node *node = world_node(world, 1);

	form(world, N1 | N2 | N3);
	hang_agent(node);
	world_view(world, N1 | N2, VCS_LEAVE_FAILED);
	EXPECT_UNTIL(world, READ_ONCE(node->attempt));
	mutex_lock(&node->cluster.lock);
	node->cluster.quorate = false;
	KUNIT_EXPECT_TRUE(test, vcs_fence_active_locked(&node->cluster, 3));
	vcs_changed_locked(&node->cluster);
	mutex_unlock(&node->cluster.lock);
	EXPECT_UNTIL(world, !held(world, 1, 3, true));
	KUNIT_EXPECT_EQ(test, node->cancelled, 1);
}

/* An agent may need longer than fence_timeout= gives. */
static void more_time_test(struct kunit *test)
{
	struct world *world = test->priv;
	struct world_node *node = world_node(world, 1);
	struct vcs_fence_info info;

	form(world, N1 | N2 | N3);
	node->agent = AGENT_HANGS;
	node->cluster.options.fence_timeout_ms = 500;
	world_view(world, N1 | N2, VCS_LEAVE_FAILED);
	EXPECT_UNTIL(world, READ_ONCE(node->attempt));
	vcs_fence_extend(node->attempt, 60000);
	/* What is shorter takes nothing away. */
	vcs_fence_extend(node->attempt, 100);
	msleep(700);
	KUNIT_EXPECT_EQ(test, node->cancelled, 0);
	mutex_lock(&node->cluster.lock);
	KUNIT_EXPECT_EQ(test, 0,
			vcs_fence_info_locked(&node->cluster, 0, &info));
	mutex_unlock(&node->cluster.lock);
	KUNIT_EXPECT_GT(test, info.left_ms, 50000);
	KUNIT_EXPECT_LT(test, info.left_ms, 60000);
	world_answer(node, VCS_FENCE_SUCCESS);
	EXPECT_UNTIL(world, settled(world, 3));
	KUNIT_EXPECT_EQ(test, node->cancelled, 0);
}

static void held_by_removal_test(struct kunit *test)
{
	struct world *world = test->priv;
	struct world_node *node = world_node(world, 1);

	form(world, N1 | N2);
	hang_agent(node);
	KUNIT_EXPECT_EQ(test, 0, vcs_provider_fence(&node->cluster, 2,
						    WORLD_INCARNATION(2), 1, 0));
	KUNIT_EXPECT_EQ(test, 0, vcs_provider_fence(&node->cluster, 3, 0, 2, 0));
	world_quorate(world, false);
	KUNIT_EXPECT_TRUE(test, held(world, 1, 2, true));
	KUNIT_EXPECT_TRUE(test, held(world, 1, 3, true));
	KUNIT_EXPECT_FALSE(test, held(world, 1, 4, true));
}

/* Who begins behind the view that settles it finds nothing left to be done. */
static void late_begin_test(struct kunit *test)
{
	struct vcs_msg begin = {
		.type = VCS_MSG_FENCE_BEGIN, .nodeid = 3,
		.incarnation = WORLD_INCARNATION(3), .attempt = 1,
	};
	struct world *world = test->priv;
	struct world_node *node = world_node(world, 3);
	struct vcs_cluster *cluster = &world_node(world, 2)->cluster;
	u32 delivered;

	all_agents(world, AGENT_NONE);
	form(world, N1 | N2 | N3);
	world_view(world, N1 | N2, VCS_LEAVE_FAILED);
	EXPECT_UNTIL(world, world_synced(world));
	node->cluster.incarnation = 0x99;
	node->joined_generation = 0;
	node->settled = true;
	all_agents(world, AGENT_SUCCESS);
	form(world, N1 | N2 | N3);
	delivered = world->delivered;
	mutex_lock(&cluster->lock);
	KUNIT_EXPECT_EQ(test, 0, vcs_outbox_send_locked(cluster, &begin));
	mutex_unlock(&cluster->lock);
	EXPECT_UNTIL(world, world->delivered > delivered);
	KUNIT_EXPECT_TRUE(test, settled(world, 3));
	KUNIT_EXPECT_FALSE(test, held(world, 1, 3, true));
	/* Longer than it takes to act. */
	world_until(world, world_begun(world));
	KUNIT_EXPECT_EQ(test, world_begun(world), 0);
}

/* (S) Success for every incarnation before the formation is for no later one. */
static void absent_later_test(struct kunit *test)
{
	struct world *world = test->priv;
	struct world_node *node = world_node(world, 3);
	struct vcs_fence_request *first;

	all_agents(world, AGENT_NONE);
	hang_agent(world_node(world, 1));
	world_absent(world, N1 | N2, N3, VCS_LEAVE_ABSENT);
	EXPECT_UNTIL(world, READ_ONCE(world_node(world, 1)->attempt));
	first = world_node(world, 1)->attempt;
	/* The provider let it in all the same, and it failed. */
	node->joined_generation = 0;
	form(world, N1 | N2 | N3);
	world_view(world, N1 | N2, VCS_LEAVE_FAILED);
	EXPECT_UNTIL(world, world_synced(world));
	vcs_fence_done(first, VCS_FENCE_SUCCESS, "the test says so");
	EXPECT_UNTIL(world, world_settled(world, 3, 0));
	KUNIT_EXPECT_TRUE(test, closed(world, 3));
	world_expect_same(world);
}

/* What was said before a joiner's first view reaches it as state, or not. */
static void before_joiner_test(struct kunit *test)
{
	struct world *world = test->priv;
	struct world_node *node = world_node(world, 1);

	form(world, N1 | N2 | N3 | N5);
	all_agents(world, AGENT_NONE);
	hang_agent(node);
	world_view(world, N1 | N2 | N5, VCS_LEAVE_FAILED);
	EXPECT_UNTIL(world, READ_ONCE(node->attempt));
	world_answer(node, VCS_FENCE_SUCCESS);
	EXPECT_UNTIL(world, settled(world, 3));
	world_view(world, N1 | N2, VCS_LEAVE_FAILED);
	EXPECT_UNTIL(world, READ_ONCE(node->attempt));
	node->agent = AGENT_NONE;
	world_answer(node, VCS_FENCE_FAILED);
	EXPECT_UNTIL(world, world_actor(world, 5) == 0);
	/* One success and one failure were delivered; node 4 heard neither. */
	world_view(world, N1 | N2 | N4, VCS_LEAVE_FAILED);
	KUNIT_EXPECT_TRUE(test, closed(world, 3));
	EXPECT_UNTIL(world, world_synced(world));
	KUNIT_EXPECT_TRUE(test, settled(world, 3));
	KUNIT_EXPECT_TRUE(test, closed(world, 5));
	world_expect_same(world);
}

static void formation_test(struct kunit *test)
{
	struct world *world = test->priv;

	all_agents(world, AGENT_NONE);
	hang_agent(world_node(world, 1));
	world_absent(world, N1 | N2, N3, VCS_LEAVE_ABSENT);
	EXPECT_UNTIL(world, READ_ONCE(world_node(world, 1)->attempt));
	KUNIT_EXPECT_TRUE(test, world_closed(world, 3, 0));
	/* Any earlier incarnation of it. */
	KUNIT_EXPECT_TRUE(test, world_closed(world, 3, 99));
	world_answer(world_node(world, 1), VCS_FENCE_SUCCESS);
	EXPECT_UNTIL(world, world_settled(world, 3, 0));
	KUNIT_EXPECT_EQ(test, world_begun(world), 1);
}

/* An administrator stated it before there was a cluster: nobody fences it. */
static void is_off_test(struct kunit *test)
{
	struct world *world = test->priv;

	world_absent(world, N1 | N2, N3, VCS_LEAVE_POWERED_OFF);
	EXPECT_UNTIL(world, world_synced(world));
	KUNIT_EXPECT_TRUE(test, world_settled(world, 3, 0));
	KUNIT_EXPECT_EQ(test, world_begun(world), 0);
	world_expect_same(world);
}

/* It comes back, proven harmless: nobody hits the new incarnation. */
static void superseded_test(struct kunit *test)
{
	struct world *world = test->priv;
	struct world_node *node = world_node(world, 3);

	form(world, N1 | N2 | N3);
	hang_agent(world_node(world, 1));
	world_view(world, N1 | N2, VCS_LEAVE_FAILED);
	EXPECT_UNTIL(world, READ_ONCE(world_node(world, 1)->attempt));
	node->cluster.incarnation = 0x99;
	node->joined_generation = 0;
	node->settled = true;
	world_view(world, N1 | N2 | N3, VCS_LEAVE_FAILED);
	EXPECT_UNTIL(world, world_node(world, 1)->cancelled == 1);
	EXPECT_UNTIL(world, settled(world, 3));
	KUNIT_EXPECT_EQ(test, world_begun(world), 1);
}

static void inquorate_test(struct kunit *test)
{
	struct world *world = test->priv;

	form(world, N1 | N2 | N3);
	hang_agent(world_node(world, 1));
	fail_node(world, 3);
	EXPECT_UNTIL(world, READ_ONCE(world_node(world, 1)->attempt));
	world_quorate(world, false);
	EXPECT_UNTIL(world, world_node(world, 1)->cancelled == 1);
	KUNIT_EXPECT_TRUE(test, closed(world, 3));
	KUNIT_EXPECT_EQ(test, world_begun(world), 1);
	all_agents(world, AGENT_SUCCESS);
	world_quorate(world, true);
	EXPECT_UNTIL(world, settled(world, 3));
	KUNIT_EXPECT_EQ(test, world_begun(world), 2);
}

/* Nobody can act without quorum, so nobody is late. */
static void inquorate_long_test(struct kunit *test)
{
	struct world *world = test->priv;
	struct world_node *node = world_node(world, 1);

	form(world, N1 | N2 | N3);
	node->agent = AGENT_HANGS;
	fail_node(world, 3);
	EXPECT_UNTIL(world, READ_ONCE(node->attempt));
	world_quorate(world, false);
	EXPECT_UNTIL(world, node->cancelled == 1);
	msleep(10000);
	node->cluster.options.fence_timeout_ms = 60000;
	world_quorate(world, true);
	EXPECT_UNTIL(world, READ_ONCE(node->attempt));
	world_answer(node, VCS_FENCE_SUCCESS);
	EXPECT_UNTIL(world, settled(world, 3));
	KUNIT_EXPECT_EQ(test, 0, world_logged(&node->cluster, "attempt timed out"));
	KUNIT_EXPECT_EQ(test, world_node(world, 2)->begun, 0);
}

static struct kunit_case cases[] = {
	KUNIT_CASE(one_acts_test),
	KUNIT_CASE(clean_leave_test),
	KUNIT_CASE(reasons_test),
	KUNIT_CASE(unknown_test),
	KUNIT_CASE(no_agent_test),
	KUNIT_CASE(agent_elsewhere_test),
	KUNIT_CASE(failed_actor_test),
	KUNIT_CASE(dead_actor_test),
	KUNIT_CASE(overdue_test),
	KUNIT_CASE(unable_test),
	KUNIT_CASE(able_again_test),
	KUNIT_CASE(fenced_for_view_test),
	KUNIT_CASE(no_transfer_test),
	KUNIT_CASE(lost_result_test),
	KUNIT_CASE(joiner_test),
	KUNIT_CASE(early_record_test),
	KUNIT_CASE(sender_dies_test),
	KUNIT_CASE(nobody_knows_test),
	KUNIT_CASE(busy_provider_test),
	KUNIT_CASE(held_join_test),
	KUNIT_CASE(overflow_transfer_test),
	KUNIT_CASE(fenced_node_gives_up_test),
	KUNIT_CASE(held_by_actor_test),
	KUNIT_CASE(held_by_attempt_test),
	KUNIT_CASE(more_time_test),
	KUNIT_CASE(held_by_removal_test),
	KUNIT_CASE(late_begin_test),
	KUNIT_CASE(absent_later_test),
	KUNIT_CASE(before_joiner_test),
	KUNIT_CASE(formation_test),
	KUNIT_CASE(is_off_test),
	KUNIT_CASE(superseded_test),
	KUNIT_CASE(inquorate_test),
	KUNIT_CASE(inquorate_long_test),
	{}
};

VCS_TEST_SUITE(fencing, cases, .init = world_init, .exit = world_exit);
