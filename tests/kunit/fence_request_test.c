// SPDX-License-Identifier: GPL-2.0-only
/* Tests fence requests and the manual confirmation of a fence. */
#include "fencing_world.h"
#include "vcs/fence/request.h"
#include "suite.h"

static void repeated_request_fences_only_once_test(struct kunit *test)
{
	struct world *world = test->priv;
	struct vcs_cluster *cluster = &world_node(world, 2)->cluster;
	u64 incarnation = WORLD_INCARNATION(3);

	KUNIT_EXPECT_EQ(test, -ENOTCONN, request_fence(cluster, 3, incarnation));
	form_view(world, N1 | N2 | N3);
	KUNIT_EXPECT_EQ(test, -ENOENT, request_fence(cluster, 3, incarnation + 1));
	KUNIT_EXPECT_EQ(test, -ENOENT, request_fence(cluster, 4, 1));
	KUNIT_EXPECT_EQ(test, -EINVAL, request_fence(cluster, 2, WORLD_INCARNATION(2)));

	KUNIT_EXPECT_EQ(test, 0, request_fence(cluster, 3, incarnation));
	KUNIT_EXPECT_EQ(test, 0, request_fence(cluster, 3, incarnation));
	/* The view change drops the request, so the request must be resent. */
	wait_event_timeout(world->changed, !list_empty(&world->in_flight), 5 * HZ);
	world_install_view(world, N1 | N2 | N3 | N4, VCS_LEAVE_CLEAN);
	EXPECT_UNTIL(world, world_nr_attempts(world) == 1);
	KUNIT_EXPECT_EQ(test, world_node(world, 1)->last_target, 3);
	EXPECT_UNTIL(world, fence_is_complete(world, 3));
	KUNIT_EXPECT_EQ(test, 0, request_fence(cluster, 3, incarnation));
	world_crash(world, 3);
	world_install_view(world, N1 | N2 | N4, VCS_LEAVE_REMOVED);
	EXPECT_UNTIL(world, world_is_synced(world));
	KUNIT_EXPECT_TRUE(test, fence_is_complete(world, 3));
	KUNIT_EXPECT_EQ(test, world_nr_attempts(world), 1);
}

static void confirm_completes_fence_test(struct kunit *test)
{
	struct world *world = test->priv;
	struct vcs_cluster *cluster = &world_node(world, 2)->cluster;

	set_all_agents(world, AGENT_NONE);
	form_view(world, N1 | N2 | N3);
	KUNIT_EXPECT_EQ(test, -ENOENT, confirm_fence(cluster, 3, NULL));

	fail_node(world, 3);
	EXPECT_UNTIL(world, world_is_synced(world));
	KUNIT_EXPECT_EQ(test, 0, confirm_fence(cluster, 3, NULL));
	KUNIT_EXPECT_TRUE(test, fence_is_pending(world, 3));
	EXPECT_UNTIL(world, fence_is_complete(world, 3));
	KUNIT_EXPECT_EQ(test, world_nr_attempts(world), 0);
	world_expect_same_fence_lists(world);
}

/*
 * A manual confirmation is logged when it is queued, and again if a fence agent completes the fence
 * before the confirmation takes effect.
 */
static void queued_confirmation_is_logged_test(struct kunit *test)
{
	struct world *world = test->priv;
	struct vcs_cluster *cluster = &world_node(world, 2)->cluster;
	int i;

	set_all_agents(world, AGENT_NONE);
	form_view(world, N1 | N2 | N3);
	fail_node(world, 3);
	EXPECT_UNTIL(world, world_is_synced(world));
	world_set_quorate(world, false);
	world_node(world, 2)->submit_blocked = true;
	for (i = 0; i < 2; i++) {
		KUNIT_EXPECT_EQ(test, 0, confirm_fence(cluster, 3, NULL));
		KUNIT_EXPECT_EQ(test, 1,
				world_count_log(cluster,
						"takes effect when the cluster is quorate"));
	}
	world_node(world, 1)->agent = AGENT_SUCCESS;
	world_set_quorate(world, true);
	EXPECT_UNTIL(world, fence_is_complete(world, 3));
	EXPECT_UNTIL(world, world_count_log(cluster, "already fenced by method agent"));
}

static void fence_confirm_fails_on_evicted_node_test(struct kunit *test)
{
	struct world *world = test->priv;
	struct vcs_cluster *cluster = &world_node(world, 2)->cluster;
	int err;

	set_all_agents(world, AGENT_NONE);
	form_view(world, N1 | N2 | N3);
	fail_node(world, 3);
	EXPECT_UNTIL(world, world_is_synced(world));
	world_crash(world, 2);
	mutex_lock(&cluster->lock);
	cluster->provider_calls_closed = true;
	cluster->leaving = true;
	cluster->state = VCS_CLUSTER_EVICTED;
	err = vcs_fence_confirm_locked(cluster, 3, NULL);
	mutex_unlock(&cluster->lock);
	KUNIT_EXPECT_EQ(test, -ENOTCONN, err);
}

/* If the provider does not support agreed messages, the members cannot agree on a fence. */
static void fence_request_needs_agreed_messages_test(struct kunit *test)
{
	static const struct vcs_provider plain = { .name = "plain" };
	struct world *world = test->priv;
	struct vcs_cluster *cluster = &world_node(world, 1)->cluster;

	cluster->provider = (struct vcs_provider *)&plain;
	world_install_view(world, N1 | N2, VCS_LEAVE_CLEAN);
	world_install_view(world, N1, VCS_LEAVE_FAILED);
	KUNIT_EXPECT_TRUE(test, world_is_synced(world));
	KUNIT_EXPECT_EQ(test, -EOPNOTSUPP, request_fence(cluster, 2, WORLD_INCARNATION(2)));
	KUNIT_EXPECT_EQ(test, -EOPNOTSUPP,
			vcs_provider_fence(cluster, 2, WORLD_INCARNATION(2), 1, 0));
}

static struct kunit_case cases[] = {
	KUNIT_CASE(repeated_request_fences_only_once_test),
	KUNIT_CASE(confirm_completes_fence_test),
	KUNIT_CASE(queued_confirmation_is_logged_test),
	KUNIT_CASE(fence_confirm_fails_on_evicted_node_test),
	KUNIT_CASE(fence_request_needs_agreed_messages_test),
	{}
};

VCS_TEST_SUITE(fence_request, cases, .init = world_init, .exit = world_exit);
