// SPDX-License-Identifier: GPL-2.0-only
/* A method that has to be armed: when it is told so, what waits for it, and its lease. */
#include <linux/delay.h>

#include "tests/kunit/fake.h"
#include "vcs/membership/leave.h"
#include "vcs/core/cluster.h"
#include "vcs/msg/codec.h"
#include "vcs/msg/msg.h"
#include "suite.h"

#define SETTLE_MS	100
#define NOT_DISARMED	(-1)

static struct vcs_unfence *arming;
static struct vcs_fence_method method;
static struct spy *spy;
static int disarmed;

static void arm(struct vcs_unfence *given)
{
	WRITE_ONCE(arming, given);
}

static void disarm(struct vcs_unfence *given, enum vcs_unfence_end how)
{
	WRITE_ONCE(disarmed, how);
}

static int init(struct kunit *test)
{
	spy = test_alloc(test, sizeof(*spy));
	spy_init(spy, "a", VCS_LEVEL_FS);
	arming = NULL;
	disarmed = NOT_DISARMED;
	method = fake_method;
	method.unfence = arm;
	method.unfence_end = disarm;
	KUNIT_ASSERT_EQ(test, 0, vcs_register_fence_method(&method));
	return fake_provider_register();
}

static void exit(struct kunit *test)
{
	fake_provider_unregister();
	vcs_unregister_fence_method(&method);
}

static struct vcs_cluster *armed_member(struct kunit *test)
{
	struct vcs_cluster *cluster = fake_member(test, "fence=kunit,disks=a+b");

	msleep(SETTLE_MS);
	KUNIT_ASSERT_NOT_NULL(test, arming);
	vcs_unfence_report(arming, VCS_UNFENCE_COMPLETE, "");
	return cluster;
}

/* R1 */
static void gate_test(struct kunit *test)
{
	struct vcs_cluster *cluster = fake_joining(test, "disks=a+b,fence=manual+kunit");

	spy_register(test, cluster, spy);
	msleep(SETTLE_MS);
	KUNIT_EXPECT_NULL(test, arming);
	fake_add(1);
	KUNIT_EXPECT_EQ(test, 0, fake_publish());
	msleep(SETTLE_MS);
	KUNIT_EXPECT_NULL(test, arming);
	KUNIT_EXPECT_EQ(test, 0, fake_quorate(true));
	spy_expect(test, spy, "");
	KUNIT_ASSERT_NOT_NULL(test, arming);
	KUNIT_EXPECT_STREQ(test, arming->disks, "a+b");
	vcs_unfence_report(arming, VCS_UNFENCE_PENDING, "b is missing");
	fake_expect_log(test, cluster, VCS_LOG_REFUSED, "kunit: unfencing pending: b is missing");
	spy_expect(test, spy, "");
	vcs_unfence_report(arming, VCS_UNFENCE_COMPLETE, "");
	spy_expect(test, spy, "start 1.1* +1;finish 1.1;");
	vcs_cluster_leave(cluster, true);
	vcs_unregister_listener(&spy->listener);
	fake_end(test, cluster);
	KUNIT_EXPECT_EQ(test, disarmed, VCS_UNFENCE_END_FAILED);
}

static void expect_closed(struct kunit *test, const char *options)
{
	struct vcs_cluster *cluster = fake_member(test, options);

	spy_register(test, cluster, spy);
	spy_expect(test, spy, "");
	vcs_unregister_listener(&spy->listener);
	fake_end(test, cluster);
}

static void missing_method_test(struct kunit *test)
{
	expect_closed(test, "disks=a,fence=missing");
}

static void agent_test(struct kunit *test)
{
	expect_closed(test, "unfence_agent=1");
}

static void left_test(struct kunit *test)
{
	fake_end(test, armed_member(test));
	KUNIT_EXPECT_EQ(test, disarmed, VCS_UNFENCE_END_LEFT);
}

/* The other members will see this node fail, and rely on its lease. */
static void unacknowledged_leave_test(struct kunit *test)
{
	struct vcs_cluster *cluster = armed_member(test);

	fake_step_add(test, 2);
	fake.hold_leave = &fake.unblock;
	vcs_cluster_leave(cluster, true);
	vcs_leave_unacked(cluster);
	complete(&fake.unblock);
	fake_end(test, cluster);
	KUNIT_EXPECT_EQ(test, disarmed, VCS_UNFENCE_END_KEEP);
}

static void cut_node_2(struct kunit *test, u32 lease_ms)
{
	struct vcs_fence_request *request;

	fake_step_add(test, 2);
	fake_step_fail(test, 2);
	request = fake_method_await(test);
	request->lease_ms = lease_ms;
	vcs_fence_done(request, VCS_FENCE_STORAGE, "cut");
	msleep(SETTLE_MS);
}

static void others_run_test(struct kunit *test)
{
	struct vcs_cluster *cluster = armed_member(test);

	cut_node_2(test, 0);
	fake_end(test, cluster);
	KUNIT_EXPECT_EQ(test, disarmed, VCS_UNFENCE_END_KEEP);
}

static void off_test(struct kunit *test)
{
	struct vcs_cluster *cluster = armed_member(test);

	cut_node_2(test, 2000);
	msleep(1000);
	KUNIT_EXPECT_FALSE(test, vcs_is_fenced(cluster, 2, 1));
	KUNIT_EXPECT_EQ(test, 0, vcs_fence_wait(cluster, 2, 1));
	fake_end(test, cluster);
	KUNIT_EXPECT_EQ(test, disarmed, VCS_UNFENCE_END_LEFT);
}

/* R6: the node can renew its lease until the storage fence is done, however long that takes. */
static void slow_cut_test(struct kunit *test)
{
	struct vcs_cluster *cluster = armed_member(test);
	struct vcs_fence_request *request;

	fake_step_add(test, 2);
	fake_step_fail(test, 2);
	request = fake_method_await(test);
	msleep(2500);
	request->lease_ms = 2000;
	vcs_fence_done(request, VCS_FENCE_STORAGE, "cut");
	msleep(1000);
	KUNIT_EXPECT_FALSE(test, vcs_is_fenced(cluster, 2, 1));
	KUNIT_EXPECT_EQ(test, 0, vcs_fence_wait(cluster, 2, 1));
	fake_end(test, cluster);
}

/* A node that is absent when the cluster forms may still be using the storage. */
static void absent_node_test(struct kunit *test)
{
	struct vcs_cluster *cluster = fake_joining(test, "fence=manual");

	fake_add(1);
	fake.departed[0] = (struct vcs_departed) { .nodeid = 2, .reason = VCS_LEAVE_ABSENT };
	fake.nr_departed = 1;
	fake_step(test);
	KUNIT_EXPECT_FALSE(test, vcs_is_fenced(cluster, 2, 0));
	fake_end(test, cluster);
}

/* R6. It counts from the question, however late the answer comes. */
static void vouch_test(struct kunit *test)
{
	struct vcs_cluster *cluster = armed_member(test);
	u64 asked_ms;

	msleep(1000);
	fake.hold_msgs = true;
	asked_ms = ktime_to_ms(ktime_get_boottime());
	KUNIT_EXPECT_EQ(test, vcs_fence_renew_lease(arming, 500), 0);
	msleep(2000);
	KUNIT_EXPECT_EQ(test, vcs_fence_renew_lease(arming, 0), 0);
	fake_release_msgs();
	msleep(SETTLE_MS);
	KUNIT_EXPECT_LT(test, vcs_fence_renew_lease(arming, 0) - asked_ms, 1000);
	fake_end(test, cluster);
}

static void fenced_test(struct kunit *test)
{
	struct vcs_cluster *cluster = armed_member(test);
	const struct vcs_msg request = {
		.type = VCS_MSG_FENCE_REQUEST, .nodeid = 1, .incarnation = cluster->incarnation,
	};

	mutex_lock(&cluster->lock);
	vcs_msg_dispatch_locked(cluster, 1, &request);
	mutex_unlock(&cluster->lock);
	vcs_fence_renew_lease(arming, 500);
	msleep(SETTLE_MS);
	KUNIT_EXPECT_EQ(test, vcs_fence_renew_lease(arming, 0), 0);
	fake_end(test, cluster);
}

/* R6: without a lease, no amount of time turns a cut into "off". */
static void cut_without_lease_test(struct kunit *test)
{
	struct vcs_cluster *cluster = armed_member(test);

	cut_node_2(test, 0);
	msleep(20000);
	KUNIT_EXPECT_FALSE(test, vcs_is_fenced(cluster, 2, 1));
	fake_end(test, cluster);
}

/* R6: a record of an earlier incarnation does not vouch for this one. */
static void other_incarnation_test(struct kunit *test)
{
	struct vcs_cluster *cluster = armed_member(test);
	const struct vcs_msg alive = {
		.type = VCS_MSG_FENCE_ALIVE, .incarnation = ~cluster->incarnation, .order = 1,
	};

	mutex_lock(&cluster->lock);
	vcs_msg_dispatch_locked(cluster, 1, &alive);
	mutex_unlock(&cluster->lock);
	KUNIT_EXPECT_EQ(test, vcs_fence_renew_lease(arming, 0), 0);
	fake_end(test, cluster);
}

/* R6, R7: what the method learns about the cluster. */
static void method_inputs_test(struct kunit *test)
{
	struct vcs_cluster *cluster = fake_member(test, "fence=kunit,disks=a,on_eviction=stop");

	msleep(SETTLE_MS);
	KUNIT_EXPECT_TRUE(test, arming && !arming->may_reboot);
	KUNIT_EXPECT_TRUE(test, vcs_cluster_has_node(cluster, 1));
	KUNIT_EXPECT_FALSE(test, vcs_cluster_has_node(cluster, 2));
	fake_end(test, cluster);
}

/* R6: the method must know if the caller of the join had no right to reboot. */
static void unprivileged_join_test(struct kunit *test)
{
	struct vcs_cluster *cluster = fake_joining(test, "fence=kunit,disks=a,on_eviction=reboot");

	cluster->may_reboot = false;
	fake_step_add(test, 1);
	msleep(SETTLE_MS);
	KUNIT_EXPECT_TRUE(test, arming && !arming->may_reboot);
	fake_end(test, cluster);
}

static struct kunit_case cases[] = {
	KUNIT_CASE(gate_test),
	KUNIT_CASE(missing_method_test),
	KUNIT_CASE(agent_test),
	KUNIT_CASE(left_test),
	KUNIT_CASE(unacknowledged_leave_test),
	KUNIT_CASE(others_run_test),
	KUNIT_CASE(off_test),
	KUNIT_CASE(slow_cut_test),
	KUNIT_CASE(absent_node_test),
	KUNIT_CASE(vouch_test),
	KUNIT_CASE(fenced_test),
	KUNIT_CASE(cut_without_lease_test),
	KUNIT_CASE(other_incarnation_test),
	KUNIT_CASE(method_inputs_test),
	KUNIT_CASE(unprivileged_join_test),
	{}
};

VCS_TEST_SUITE(fence_arm, cases, .init = init, .exit = exit);
