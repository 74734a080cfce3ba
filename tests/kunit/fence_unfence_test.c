// SPDX-License-Identifier: GPL-2.0-only
/* Tests unfencing: when a method's unfence() is called, what waits for unfencing, and the lease. */
#include <linux/delay.h>

#include "tests/kunit/fake.h"
#include "vcs/membership/leave.h"
#include "vcs/core/cluster.h"
#include "vcs/fence/priv.h"
#include "vcs/msg/codec.h"
#include "vcs/msg/msg.h"
#include "suite.h"

#define WAIT_MS		100
#define NOT_ENDED	(-1)

static struct vcs_unfence *unfence;
static struct vcs_fence_method method;
static struct spy *spy;
static int unfence_end;

static void method_unfence(struct vcs_unfence *ctx)
{
	WRITE_ONCE(unfence, ctx);
}

static void method_unfence_end(struct vcs_unfence *ctx, enum vcs_unfence_end how)
{
	WRITE_ONCE(unfence_end, how);
}

static int unfence_test_init(struct kunit *test)
{
	spy = test_alloc(test, sizeof(*spy));
	spy_init(spy, "a", VCS_LEVEL_FS);
	unfence = NULL;
	unfence_end = NOT_ENDED;
	method = fake_method;
	method.unfence = method_unfence;
	method.unfence_end = method_unfence_end;
	KUNIT_ASSERT_EQ(test, 0, vcs_register_fence_method(&method));
	return fake_provider_register();
}

static void unfence_test_exit(struct kunit *test)
{
	fake_provider_unregister();
	vcs_unregister_fence_method(&method);
}

static struct vcs_cluster *join_and_unfence(struct kunit *test)
{
	struct vcs_cluster *cluster = fake_join_as_member(test, "fence=kunit,disks=a+b");

	msleep(WAIT_MS);
	KUNIT_ASSERT_NOT_NULL(test, unfence);
	vcs_unfence_report(unfence, VCS_UNFENCE_COMPLETE, "");
	return cluster;
}

/* Unfencing starts once the node is a quorate member; listeners wait for it (reserve.rst, R1). */
static void start_waits_for_unfence_test(struct kunit *test)
{
	struct vcs_cluster *cluster = fake_begin_join(test, "disks=a+b,fence=manual+kunit");

	spy_register(test, cluster, spy);
	msleep(WAIT_MS);
	KUNIT_EXPECT_NULL(test, unfence);
	fake_add_node(1);
	KUNIT_EXPECT_EQ(test, 0, fake_publish_view());
	msleep(WAIT_MS);
	KUNIT_EXPECT_NULL(test, unfence);
	KUNIT_EXPECT_EQ(test, 0, fake_set_quorate(true));
	spy_expect(test, spy, "");
	KUNIT_ASSERT_NOT_NULL(test, unfence);
	KUNIT_EXPECT_STREQ(test, unfence->disks, "a+b");
	vcs_unfence_report(unfence, VCS_UNFENCE_PENDING, "b is missing");
	fake_expect_log(test, cluster, VCS_LOG_REFUSED, "kunit: unfencing pending: b is missing");
	spy_expect(test, spy, "");
	vcs_unfence_report(unfence, VCS_UNFENCE_COMPLETE, "");
	spy_expect(test, spy, "start 1.1* +1;finish 1.1;");
	vcs_cluster_leave(cluster, true);
	vcs_unregister_listener(&spy->listener);
	fake_end_cluster(test, cluster);
	KUNIT_EXPECT_EQ(test, unfence_end, VCS_UNFENCE_END_FAILED);
}

static void expect_start_blocked(struct kunit *test, const char *options)
{
	struct vcs_cluster *cluster = fake_join_as_member(test, options);

	spy_register(test, cluster, spy);
	spy_expect(test, spy, "");
	vcs_unregister_listener(&spy->listener);
	fake_end_cluster(test, cluster);
}

static void missing_fence_method_blocks_start_test(struct kunit *test)
{
	expect_start_blocked(test, "disks=a,fence=missing");
}

static void pending_agent_unfence_blocks_start_test(struct kunit *test)
{
	expect_start_blocked(test, "unfence_agent=1");
}

static void clean_leave_gives_up_storage_access_test(struct kunit *test)
{
	fake_end_cluster(test, join_and_unfence(test));
	KUNIT_EXPECT_EQ(test, unfence_end, VCS_UNFENCE_END_LEFT);
}

/*
 * After an unacknowledged leave, the node keeps its storage access and its lease. The other members
 * will treat the node as failed, and wait for that lease to expire.
 */
static void unacked_leave_keeps_storage_access_test(struct kunit *test)
{
	struct vcs_cluster *cluster = join_and_unfence(test);

	fake_add_and_publish(test, 2);
	fake.hold_leave = &fake.unblock;
	vcs_cluster_leave(cluster, true);
	vcs_report_unacked_leave(cluster);
	complete(&fake.unblock);
	fake_end_cluster(test, cluster);
	KUNIT_EXPECT_EQ(test, unfence_end, VCS_UNFENCE_END_KEEP);
}

static void storage_fence_node_2(struct kunit *test, u32 lease_ms)
{
	struct vcs_fence_request *request;

	fake_add_and_publish(test, 2);
	fake_fail_and_publish(test, 2);
	request = fake_method_await_request(test);
	request->lease_ms = lease_ms;
	vcs_fence_done(request, VCS_FENCE_STORAGE, "cut");
	msleep(WAIT_MS);
}

static void leave_keeps_registration_if_peer_is_storage_fenced_test(struct kunit *test)
{
	struct vcs_cluster *cluster = join_and_unfence(test);

	storage_fence_node_2(test, 0);
	fake_end_cluster(test, cluster);
	KUNIT_EXPECT_EQ(test, unfence_end, VCS_UNFENCE_END_KEEP);
}

static void lease_expiry_completes_fence_test(struct kunit *test)
{
	struct vcs_cluster *cluster = join_and_unfence(test);

	storage_fence_node_2(test, 2000);
	msleep(1000);
	KUNIT_EXPECT_TRUE(test, fake_fence_is_pending(cluster, 2, 1));
	fake_await_fenced(test, cluster, 2, 1);
	fake_end_cluster(test, cluster);
	KUNIT_EXPECT_EQ(test, unfence_end, VCS_UNFENCE_END_LEFT);
}

/*
 * The wait for the lease to expire starts when the storage fence completes, because the target can
 * renew its lease until then (reserve.rst, R6).
 */
static void lease_wait_starts_when_storage_fence_completes_test(struct kunit *test)
{
	struct vcs_cluster *cluster = join_and_unfence(test);
	struct vcs_fence_request *request;

	fake_add_and_publish(test, 2);
	fake_fail_and_publish(test, 2);
	request = fake_method_await_request(test);
	msleep(2500);
	request->lease_ms = 2000;
	vcs_fence_done(request, VCS_FENCE_STORAGE, "cut");
	msleep(1000);
	KUNIT_EXPECT_TRUE(test, fake_fence_is_pending(cluster, 2, 1));
	fake_await_fenced(test, cluster, 2, 1);
	fake_end_cluster(test, cluster);
}

/* A node that was absent at formation must be fenced, because it may still use the storage. */
static void absent_node_needs_fence_test(struct kunit *test)
{
	struct vcs_cluster *cluster = fake_begin_join(test, "fence=manual");

	fake_add_node(1);
	fake.departed[0] = (struct vcs_departed) { .nodeid = 2, .reason = VCS_LEAVE_ABSENT };
	fake.nr_departed = 1;
	fake_publish_quorate(test);
	KUNIT_EXPECT_TRUE(test, fake_fence_is_pending(cluster, 2, 0));
	fake_end_cluster(test, cluster);
}

/* A renewed lease runs from the time of the request, not of the reply (reserve.rst, R6). */
static void renewed_lease_starts_at_request_time_test(struct kunit *test)
{
	struct vcs_cluster *cluster = join_and_unfence(test);
	u64 request_ms;

	msleep(1000);
	fake.hold_msgs = true;
	request_ms = ktime_to_ms(ktime_get_boottime());
	KUNIT_EXPECT_EQ(test, vcs_fence_renew_lease(unfence, 500), 0);
	msleep(2000);
	KUNIT_EXPECT_EQ(test, vcs_fence_renew_lease(unfence, 0), 0);
	fake_release_msgs();
	msleep(WAIT_MS);
	KUNIT_EXPECT_LT(test, vcs_fence_renew_lease(unfence, 0) - request_ms, 1000);
	fake_end_cluster(test, cluster);
}

/*
 * vcs_fence_confirm_membership() does not report a storage fault (reserve.rst, R5). The fault is
 * reported only when a lease renewal is requested for an unresponsive disk.
 */
static void membership_check_does_not_report_disk_fault_test(struct kunit *test)
{
	struct vcs_cluster *cluster = join_and_unfence(test);
	u64 request_ms;

	msleep(1000);
	request_ms = ktime_to_ms(ktime_get_boottime());
	KUNIT_EXPECT_EQ(test, vcs_fence_confirm_membership(unfence), 0);
	msleep(2000);
	KUNIT_EXPECT_LT(test, vcs_fence_confirm_membership(unfence) - request_ms, 1000);
	KUNIT_EXPECT_FALSE(test, cluster->fences->unfencing.disk_unresponsive);
	fake_end_cluster(test, cluster);
}

/*
 * Without quorum, a delivered message neither confirms membership nor renews the lease
 * (reserve.rst, R5 and R6). The provider may deliver messages in a minority partition while the
 * majority fences this node.
 */
static void inquorate_node_cannot_renew_lease_test(struct kunit *test)
{
	struct vcs_cluster *cluster = join_and_unfence(test);

	KUNIT_EXPECT_EQ(test, 0, fake_set_quorate(false));
	msleep(WAIT_MS);
	vcs_fence_confirm_membership(unfence);
	vcs_fence_renew_lease(unfence, 500);
	msleep(WAIT_MS);
	KUNIT_EXPECT_EQ(test, vcs_fence_renew_lease(unfence, 0), 0);
	fake_end_cluster(test, cluster);
}

static void fence_target_cannot_renew_lease_test(struct kunit *test)
{
	struct vcs_cluster *cluster = join_and_unfence(test);
	const struct vcs_msg request = {
		.type = VCS_MSG_FENCE_REQUEST, .nodeid = 1, .incarnation = cluster->incarnation,
	};

	mutex_lock(&cluster->lock);
	vcs_msg_dispatch_locked(cluster, 1, &request);
	mutex_unlock(&cluster->lock);
	vcs_fence_renew_lease(unfence, 500);
	msleep(WAIT_MS);
	KUNIT_EXPECT_EQ(test, vcs_fence_renew_lease(unfence, 0), 0);
	fake_end_cluster(test, cluster);
}

/* Without a lease, a storage-fenced node is never considered powered off (reserve.rst, R6). */
static void storage_fence_without_lease_stays_pending_test(struct kunit *test)
{
	struct vcs_cluster *cluster = join_and_unfence(test);

	storage_fence_node_2(test, 0);
	msleep(20000);
	KUNIT_EXPECT_TRUE(test, fake_fence_is_pending(cluster, 2, 1));
	fake_end_cluster(test, cluster);
}

/* A message from an earlier incarnation does not renew the current lease (reserve.rst, R6). */
static void old_incarnation_cannot_renew_lease_test(struct kunit *test)
{
	struct vcs_cluster *cluster = join_and_unfence(test);
	const struct vcs_msg alive = {
		.type = VCS_MSG_FENCE_ALIVE, .incarnation = ~cluster->incarnation, .order = 1,
	};

	mutex_lock(&cluster->lock);
	vcs_msg_dispatch_locked(cluster, 1, &alive);
	mutex_unlock(&cluster->lock);
	KUNIT_EXPECT_EQ(test, vcs_fence_renew_lease(unfence, 0), 0);
	fake_end_cluster(test, cluster);
}

/* With on_eviction=stop, the fence method is told not to reboot the node (reserve.rst, R6). */
static void on_eviction_stop_forbids_reboot_test(struct kunit *test)
{
	struct vcs_cluster *cluster =
		fake_join_as_member(test, "fence=kunit,disks=a,on_eviction=stop");

	msleep(WAIT_MS);
	KUNIT_EXPECT_TRUE(test, unfence && !unfence->may_reboot);
	fake_end_cluster(test, cluster);
}

/*
 * The method must not reboot the node if the joining process lacked permission to reboot
 * (reserve.rst, R6).
 */
static void unprivileged_join_forbids_reboot_test(struct kunit *test)
{
	struct vcs_cluster *cluster =
		fake_begin_join(test, "fence=kunit,disks=a,on_eviction=reboot");

	cluster->may_reboot = false;
	fake_add_and_publish(test, 1);
	msleep(WAIT_MS);
	KUNIT_EXPECT_TRUE(test, unfence && !unfence->may_reboot);
	fake_end_cluster(test, cluster);
}

static struct kunit_case cases[] = {
	KUNIT_CASE(start_waits_for_unfence_test),
	KUNIT_CASE(missing_fence_method_blocks_start_test),
	KUNIT_CASE(pending_agent_unfence_blocks_start_test),
	KUNIT_CASE(clean_leave_gives_up_storage_access_test),
	KUNIT_CASE(unacked_leave_keeps_storage_access_test),
	KUNIT_CASE(leave_keeps_registration_if_peer_is_storage_fenced_test),
	KUNIT_CASE(lease_expiry_completes_fence_test),
	KUNIT_CASE(lease_wait_starts_when_storage_fence_completes_test),
	KUNIT_CASE(absent_node_needs_fence_test),
	KUNIT_CASE(renewed_lease_starts_at_request_time_test),
	KUNIT_CASE(membership_check_does_not_report_disk_fault_test),
	KUNIT_CASE(inquorate_node_cannot_renew_lease_test),
	KUNIT_CASE(fence_target_cannot_renew_lease_test),
	KUNIT_CASE(storage_fence_without_lease_stays_pending_test),
	KUNIT_CASE(old_incarnation_cannot_renew_lease_test),
	KUNIT_CASE(on_eviction_stop_forbids_reboot_test),
	KUNIT_CASE(unprivileged_join_forbids_reboot_test),
	{}
};

VCS_TEST_SUITE(fence_unfence, cases, .init = unfence_test_init, .exit = unfence_test_exit);
