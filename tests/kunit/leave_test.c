// SPDX-License-Identifier: GPL-2.0-only
/*
 * Tests that a clean leave waits until the other members have received the state that only this
 * node has.
 */
#include "tests/kunit/fake.h"
#include "vcs/listener/attach.h"
#include "vcs/membership/leave.h"
#include "vcs/core/cluster.h"
#include "suite.h"

static struct spy *spy;

static int test_init(struct kunit *test)
{
	spy = test_alloc(test, sizeof(*spy));
	return fake_provider_register();
}

/* Node 2 has joined, and the state transfer from node 1 is not delivered yet. */
static struct vcs_cluster *add_unsynced_node(struct kunit *test)
{
	struct vcs_cluster *cluster = fake_join_as_member(test, NULL);

	fake.hold_msgs = true;
	fake_add_and_publish(test, 2);
	return cluster;
}

static struct vcs_cluster *begin_delayed_leave(struct kunit *test)
{
	struct vcs_cluster *cluster = add_unsynced_node(test);

	KUNIT_EXPECT_EQ(test, 0, vcs_cluster_leave(cluster, false));
	KUNIT_ASSERT_FALSE(test, fake_left_within(100));
	KUNIT_EXPECT_EQ(test, cluster->state, VCS_CLUSTER_MEMBER);
	return cluster;
}

static void expect_clean_leave(struct kunit *test, struct vcs_cluster *cluster)
{
	fake_await_state(test, cluster, VCS_CLUSTER_LEFT);
	KUNIT_EXPECT_EQ(test, cluster->error, 0);
	KUNIT_EXPECT_EQ(test, fake.leaves, 1);
	KUNIT_EXPECT_EQ(test, fake.how, VCS_LEAVE_HOW_CLEAN);
	vcs_cluster_put(cluster);
}

static void leave_waits_for_state_transfer_test(struct kunit *test)
{
	struct vcs_cluster *cluster = begin_delayed_leave(test);

	/* While the leave is waiting, new listeners and new members are already refused. */
	spy_init(spy, "late", VCS_LEVEL_FS);
	KUNIT_EXPECT_EQ(test, -ESHUTDOWN,
			vcs_listener_register_and_attach(cluster, &spy->listener));
	spy_register(test, cluster, spy);
	KUNIT_EXPECT_FALSE(test, vcs_has_stateful_listeners(cluster));
	vcs_unregister_listener(&spy->listener);
	KUNIT_EXPECT_EQ(test, 0, vcs_cluster_leave(cluster, false));
	KUNIT_EXPECT_EQ(test, -ESHUTDOWN, vcs_may_join(cluster, 3, false));
	/* Messages of a superseded view are sent again in the next view. */
	fake_add_and_publish(test, 4);
	KUNIT_EXPECT_FALSE(test, fake_left_within(100));
	fake_release_msgs();
	expect_clean_leave(test, cluster);
}

/* The leave completes even if the state transfer is never delivered. */
static void leave_completes_after_transfer_timeout_test(struct kunit *test)
{
	expect_clean_leave(test, begin_delayed_leave(test));
}

static void forced_leave_does_not_wait_for_transfer_test(struct kunit *test)
{
	struct vcs_cluster *cluster = begin_delayed_leave(test);

	KUNIT_EXPECT_EQ(test, 0, vcs_cluster_leave(cluster, true));
	KUNIT_EXPECT_TRUE(test, fake_left_within(100));
	expect_clean_leave(test, cluster);
}

static void eviction_aborts_pending_leave_test(struct kunit *test)
{
	struct vcs_cluster *cluster = begin_delayed_leave(test);

	vcs_report_evicted(cluster, VCS_LEAVE_REMOVED, NULL);
	KUNIT_EXPECT_TRUE(test, fake_left_within(100));
	KUNIT_EXPECT_EQ(test, fake.how, VCS_LEAVE_HOW_FAIL);
	fake_await_state(test, cluster, VCS_CLUSTER_LEFT);
	vcs_cluster_put(cluster);
}

/* The leave does not wait, because the other member received the state in an earlier view. */
static void leave_is_immediate_if_all_have_state_test(struct kunit *test)
{
	struct vcs_cluster *cluster = add_unsynced_node(test);

	fake_release_msgs();
	fake_expect_log(test, cluster, VCS_LOG_SYNC,
			"state transfer for generation 2 from {node 1} is complete");
	fake.hold_msgs = true;
	fake_publish_quorate(test);
	KUNIT_EXPECT_EQ(test, 0, vcs_cluster_leave(cluster, false));
	KUNIT_EXPECT_TRUE(test, fake_left_within(100));
	expect_clean_leave(test, cluster);
}

/* A listener has withdrawn, and the message that reports this is not delivered yet. */
static struct vcs_cluster *withdraw_and_begin_leave(struct kunit *test)
{
	struct vcs_cluster *cluster = fake_join_as_member(test, NULL);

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

static void leave_waits_for_withdraw_test(struct kunit *test)
{
	struct vcs_cluster *cluster = withdraw_and_begin_leave(test);

	fake_release_msgs();
	expect_clean_leave(test, cluster);
}

/* If the withdrawal is never delivered, the node must leave as failed, not cleanly. */
static void undelivered_withdrawal_makes_leave_unclean_test(struct kunit *test)
{
	struct vcs_cluster *cluster = withdraw_and_begin_leave(test);

	fake_await_state(test, cluster, VCS_CLUSTER_LEFT);
	KUNIT_EXPECT_EQ(test, fake.how, VCS_LEAVE_HOW_FAIL);
	vcs_cluster_put(cluster);
}

static struct kunit_case cases[] = {
	KUNIT_CASE(leave_waits_for_state_transfer_test),
	KUNIT_CASE(leave_completes_after_transfer_timeout_test),
	KUNIT_CASE(forced_leave_does_not_wait_for_transfer_test),
	KUNIT_CASE(eviction_aborts_pending_leave_test),
	KUNIT_CASE(leave_is_immediate_if_all_have_state_test),
	KUNIT_CASE(leave_waits_for_withdraw_test),
	KUNIT_CASE(undelivered_withdrawal_makes_leave_unclean_test),
	{}
};

VCS_TEST_SUITE(leave, cases, .init = test_init, .exit = fake_exit);
