// SPDX-License-Identifier: GPL-2.0-only
/* A clean leave waits until the others know what this node alone knows. */
#include "tests/kunit/fake.h"
#include "vcs/membership/leave.h"
#include "vcs/core/cluster.h"
#include "suite.h"

static struct spy *spy;

static int init(struct kunit *test)
{
	spy = test_alloc(test, sizeof(*spy));
	return fake_provider_register();
}

/* Node 2 has joined, and what node 1 tells it is on its way. */
static struct vcs_cluster *let_in(struct kunit *test)
{
	struct vcs_cluster *cluster = fake_member(test, NULL);

	fake.hold_msgs = true;
	fake_step_add(test, 2);
	return cluster;
}

static struct vcs_cluster *wait_to_leave(struct kunit *test)
{
	struct vcs_cluster *cluster = let_in(test);

	KUNIT_EXPECT_EQ(test, 0, vcs_cluster_leave(cluster, false));
	KUNIT_ASSERT_FALSE(test, fake_left_within(100));
	KUNIT_EXPECT_EQ(test, cluster->state, VCS_CLUSTER_MEMBER);
	return cluster;
}

static void expect_left(struct kunit *test, struct vcs_cluster *cluster)
{
	fake_await_state(test, cluster, VCS_CLUSTER_LEFT);
	KUNIT_EXPECT_EQ(test, cluster->error, 0);
	KUNIT_EXPECT_EQ(test, fake.leaves, 1);
	KUNIT_EXPECT_EQ(test, fake.how, VCS_LEAVE_HOW_CLEAN);
	vcs_cluster_put(cluster);
}

static void told_test(struct kunit *test)
{
	struct vcs_cluster *cluster = wait_to_leave(test);

	/* It leaves already, as far as anybody can ask. */
	spy_init(spy, "late", VCS_LEVEL_FS);
	KUNIT_EXPECT_EQ(test, -ESHUTDOWN,
			vcs_register_listener(cluster, &spy->listener));
	KUNIT_EXPECT_EQ(test, 0, vcs_cluster_leave(cluster, false));
	KUNIT_EXPECT_EQ(test, -ESHUTDOWN, vcs_may_join(cluster, 3, false));
	/* What was sent in a view that is over is sent again in the next. */
	fake_step_add(test, 4);
	KUNIT_EXPECT_FALSE(test, fake_left_within(100));
	fake_release_msgs();
	expect_left(test, cluster);
}

/* Nobody can decide any more: the leave ends all the same. */
static void in_vain_test(struct kunit *test)
{
	expect_left(test, wait_to_leave(test));
}

static void forced_test(struct kunit *test)
{
	struct vcs_cluster *cluster = wait_to_leave(test);

	KUNIT_EXPECT_EQ(test, 0, vcs_cluster_leave(cluster, true));
	KUNIT_EXPECT_TRUE(test, fake_left_within(100));
	expect_left(test, cluster);
}

static void evicted_test(struct kunit *test)
{
	struct vcs_cluster *cluster = wait_to_leave(test);

	vcs_report_evicted(cluster, VCS_LEAVE_REMOVED, NULL);
	KUNIT_EXPECT_TRUE(test, fake_left_within(100));
	KUNIT_EXPECT_EQ(test, fake.how, VCS_LEAVE_HOW_FAIL);
	fake_await_state(test, cluster, VCS_CLUSTER_LEFT);
	vcs_cluster_put(cluster);
}

/* Who stays was told all in an earlier view: nothing to wait for. */
static void nobody_joined_test(struct kunit *test)
{
	struct vcs_cluster *cluster = let_in(test);

	fake_release_msgs();
	fake_expect_log(test, cluster, VCS_LOG_SYNC,
			"state transfer for generation 2 from node 1 is complete");
	fake.hold_msgs = true;
	fake_step(test);
	KUNIT_EXPECT_EQ(test, 0, vcs_cluster_leave(cluster, false));
	KUNIT_EXPECT_TRUE(test, fake_left_within(100));
	expect_left(test, cluster);
}

/* Its listener has left something behind, which the others have not heard. */
static struct vcs_cluster *wait_withdrawn(struct kunit *test)
{
	struct vcs_cluster *cluster = fake_member(test, NULL);

	spy_join(test, cluster, spy, "a", VCS_LEVEL_FS);
	spy_expect(test, spy, "start 1.1* +1;finish 1.1;");
	fake.hold_msgs = true;
	vcs_listener_withdraw(&spy->listener);
	KUNIT_EXPECT_EQ(test, -EBUSY, vcs_cluster_leave(cluster, false));
	vcs_unregister_listener(&spy->listener);
	KUNIT_EXPECT_EQ(test, 0, vcs_cluster_leave(cluster, false));
	KUNIT_EXPECT_FALSE(test, fake_left_within(100));
	return cluster;
}

static void withdrawn_test(struct kunit *test)
{
	struct vcs_cluster *cluster = wait_withdrawn(test);

	fake_release_msgs();
	expect_left(test, cluster);
}

/* Then they must see it fail: it is too late to tell them. */
static void withdrawn_in_vain_test(struct kunit *test)
{
	struct vcs_cluster *cluster = wait_withdrawn(test);

	fake_await_state(test, cluster, VCS_CLUSTER_LEFT);
	KUNIT_EXPECT_EQ(test, fake.how, VCS_LEAVE_HOW_FAIL);
	vcs_cluster_put(cluster);
}

static struct kunit_case cases[] = {
	KUNIT_CASE(told_test),
	KUNIT_CASE(in_vain_test),
	KUNIT_CASE(forced_test),
	KUNIT_CASE(evicted_test),
	KUNIT_CASE(nobody_joined_test),
	KUNIT_CASE(withdrawn_test),
	KUNIT_CASE(withdrawn_in_vain_test),
	{}
};

VCS_TEST_SUITE(leave, cases, .init = init, .exit = fake_exit);
