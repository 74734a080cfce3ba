// SPDX-License-Identifier: GPL-2.0-only
/* Tests listeners: registration, unregistration, eviction and callback timeouts. */
#include <linux/cred.h>
#include <linux/delay.h>
#include <linux/kthread.h>
#include <linux/slab.h>

#include "tests/kunit/fake.h"
#include "vcs/core/cluster.h"
#include "vcs/listener/attach.h"
#include "vcs/membership/leave.h"
#include "suite.h"

static struct spy *spy, *other;

static int listener_test_init(struct kunit *test)
{
	spy = test_alloc(test, 2 * sizeof(*spy));
	other = spy + 1;
	return fake_provider_register();
}

/*
 * Register a listener as the netlink interface does. If the core can reject the listener
 * immediately, the error is returned and is not passed to ended().
 */
static int try_register(struct vcs_cluster *cluster, const char *name, enum vcs_level level)
{
	spy_init(spy, name, level);
	return vcs_listener_register_and_attach(cluster, &spy->listener);
}

static void expect_registration_invalid(struct kunit *test, const char *what)
{
	KUNIT_EXPECT_EQ_MSG(test, -EINVAL, vcs_register_listener(&spy->listener), "%s", what);
	vcs_unregister_listener(&spy->listener);
	spy_init(spy, "a", VCS_LEVEL_FS);
}

static void invalid_listener_is_rejected_test(struct kunit *test)
{
	static char too_long[VCS_LISTENER_NAME_MAX + 2];
	static const struct {
		const char *name;
		enum vcs_level level;
	} bad[] = {
		{ "", VCS_LEVEL_FS },
		{ "a/b", VCS_LEVEL_FS },
		{ ".", VCS_LEVEL_FS },
		{ too_long, VCS_LEVEL_FS },
		{ "a", VCS_LEVEL_OBSERVER + 1 },
	};
	unsigned int i;

	memset(too_long, 'a', sizeof(too_long) - 1);
	for (i = 0; i < ARRAY_SIZE(bad); i++) {
		spy_init(spy, bad[i].name, bad[i].level);
		expect_registration_invalid(test, bad[i].name);
	}
	spy->ops.ended = NULL;
	expect_registration_invalid(test, "no ended()");
	spy->ops.stop = NULL;
	expect_registration_invalid(test, "no stop()");
	spy->ops.start = NULL;
	expect_registration_invalid(test, "no start()");
	spy->listener.level = VCS_LEVEL_OBSERVER;
	expect_registration_invalid(test, "an observer with start()");
	spy->listener.net = NULL;
	expect_registration_invalid(test, "no namespace");
	spy->listener.cluster = "a/b";
	expect_registration_invalid(test, "invalid cluster name");
	KUNIT_EXPECT_EQ(test, 0, vcs_register_listener(&spy->listener));
	KUNIT_EXPECT_EQ(test, -EBUSY, vcs_register_listener(&spy->listener));
	vcs_unregister_listener(&spy->listener);
}

static void conflicting_name_or_level_is_rejected_test(struct kunit *test)
{
	struct vcs_cluster *cluster = fake_join_as_member(test, NULL);

	spy_join(test, cluster, other, "a", VCS_LEVEL_FS);
	KUNIT_EXPECT_EQ(test, -EEXIST, try_register(cluster, "a", VCS_LEVEL_LOCK));
	KUNIT_EXPECT_NULL(test, spy->listener.state);
	vcs_unregister_listener(&other->listener);
	/* Registration fails if the group's other members use a different listener level. */
	fake_add_and_publish(test, 2);
	fake_peer_join(2, "dlm:b", VCS_LEVEL_LOCK);
	KUNIT_EXPECT_EQ(test, -EINVAL, try_register(cluster, "dlm:b", VCS_LEVEL_FS));
	fake_end_cluster(test, cluster);
}

/* A listener that registers during the join starts once the node is a member. */
static void listener_starts_once_join_completes_test(struct kunit *test)
{
	struct vcs_cluster *cluster = fake_begin_join(test, NULL);
	struct vcs_join_info info;

	KUNIT_EXPECT_EQ(test, 0, try_register(cluster, "a", VCS_LEVEL_FS));
	spy_expect(test, spy, "");
	/* The listener has not started, so it cannot have done any I/O. */
	vcs_cluster_join_info(cluster, &info);
	KUNIT_EXPECT_TRUE(test, info.drained);
	fake_add_and_publish(test, 1);
	spy_expect(test, spy, "start 1.1* +1;finish 1.1;");
	vcs_unregister_listener(&spy->listener);
	KUNIT_EXPECT_EQ(test, 0, vcs_cluster_leave(cluster, false));
	KUNIT_EXPECT_EQ(test, -ESHUTDOWN, try_register(cluster, "a", VCS_LEVEL_FS));
	fake_end_cluster(test, cluster);
}

static void unregistered_listener_gets_no_callbacks_test(struct kunit *test)
{
	struct vcs_cluster *cluster = fake_join_as_member(test, NULL);

	spy_join(test, cluster, spy, "a", VCS_LEVEL_FS);
	spy_expect(test, spy, "start 1.1* +1;finish 1.1;");
	vcs_unregister_listener(&spy->listener);
	KUNIT_EXPECT_NULL(test, spy->listener.state);
	fake_add_and_publish(test, 2);
	spy_expect(test, spy, "");
	spy_join(test, cluster, spy, "a", VCS_LEVEL_FS);
	spy_expect(test, spy, "start 2.1* +1;finish 2.1;");
	vcs_unregister_listener(&spy->listener);
	spy_expect(test, spy, "");
	fake_end_cluster(test, cluster);
}

static int unregister_thread(void *data)
{
	struct completion *done = data;

	vcs_unregister_listener(&spy->listener);
	complete(done);
	return 0;
}

/* Unregistering from another task waits for the running callback. */
static void unregister_waits_for_running_callback_test(struct kunit *test)
{
	struct vcs_cluster *cluster = fake_join_as_member(test, NULL);
	static DECLARE_COMPLETION(done);

	spy_init(spy, "a", VCS_LEVEL_FS);
	spy->hold_start = &fake.unblock;
	spy_register(test, cluster, spy);
	wait_for_completion(&spy->in_start);
	kthread_run(unregister_thread, &done, "unregister");
	spy_expect(test, spy, "start 1.1* +1;");
	KUNIT_EXPECT_FALSE(test, completion_done(&done));
	/* The group must not recover while the callback can still do I/O. */
	fake_publish_quorate(test);
	spy_expect(test, spy, "");
	KUNIT_EXPECT_EQ(test, cluster->groups->groups->slots->state, VCS_SLOT_MEMBER);
	complete(&fake.unblock);
	wait_for_completion(&done);
	spy_expect(test, spy, "");
	fake_end_cluster(test, cluster);
}

/* The listener's module is pinned only while a callback runs. */
static void callback_pins_module_test(struct kunit *test)
{
	struct vcs_cluster *cluster = fake_join_as_member(test, NULL);
	int before = module_refcount(THIS_MODULE);

	spy_init(spy, "a", VCS_LEVEL_FS);
	spy->hold_start = &fake.unblock;
	spy_register(test, cluster, spy);
	wait_for_completion(&spy->in_start);
	KUNIT_EXPECT_EQ(test, module_refcount(THIS_MODULE), before + 1);
	complete(&fake.unblock);
	spy_expect(test, spy, "start 1.1* +1;finish 1.1;");
	KUNIT_EXPECT_EQ(test, module_refcount(THIS_MODULE), before);
	vcs_unregister_listener(&spy->listener);
	fake_end_cluster(test, cluster);
}

/* On eviction, the running callback finishes first and ended() is called next. */
static void ended_is_called_after_running_callback_test(struct kunit *test)
{
	struct vcs_cluster *cluster = fake_join_as_member(test, NULL);

	spy_init(spy, "a", VCS_LEVEL_FS);
	spy->hold_start = &fake.unblock;
	spy->unregister_in_ended = true;
	spy_register(test, cluster, spy);
	wait_for_completion(&spy->in_start);
	vcs_report_evicted(cluster, VCS_LEAVE_REMOVED, NULL);
	spy_expect(test, spy, "start 1.1* +1;");
	KUNIT_EXPECT_EQ(test, cluster->state, VCS_CLUSTER_EVICTED);
	KUNIT_EXPECT_EQ(test, -EBUSY, vcs_cluster_leave(cluster, true));
	complete(&fake.unblock);
	fake_await_state(test, cluster, VCS_CLUSTER_LEFT);
	spy_expect(test, spy, "evicted;");
	fake_end_cluster(test, cluster);
}

/* Unregistering from within a callback does not wait for that callback. */
static void unregister_in_callback_does_not_deadlock_test(struct kunit *test)
{
	struct vcs_cluster *cluster = fake_join_as_member(test, NULL);

	spy_join(test, cluster, spy, "a", VCS_LEVEL_FS);
	spy_expect(test, spy, "start 1.1* +1;finish 1.1;");
	spy->unregister_in_stop = true;
	fake_add_and_publish(test, 2);
	fake_peer_join(2, "a", VCS_LEVEL_FS);
	spy_expect(test, spy, "stop;");
	KUNIT_EXPECT_NULL(test, spy->listener.state);
	fake_end_cluster(test, cluster);
}

/* A stateful listener prevents a clean leave. A forced leave evicts the listener. */
static void listener_blocks_leave_test(struct kunit *test)
{
	struct vcs_cluster *cluster = fake_join_as_member(test, NULL);

	spy_init(spy, "a", VCS_LEVEL_FS);
	spy->defer_start = true;
	spy_register(test, cluster, spy);
	spy_expect(test, spy, "start 1.1* +1;");
	KUNIT_EXPECT_EQ(test, -EAGAIN, vcs_cluster_leave(cluster, false));
	KUNIT_EXPECT_EQ(test, 0, spy_complete_start(spy, FAKE_SEQ(1, 1)));
	spy_expect(test, spy, "finish 1.1;");
	KUNIT_EXPECT_EQ(test, -EBUSY, vcs_cluster_leave(cluster, false));
	KUNIT_EXPECT_EQ(test, cluster->state, VCS_CLUSTER_MEMBER);

	spy_join(test, cluster, other, "b", VCS_LEVEL_OBSERVER);
	spy_expect(test, other, "view 1;");
	KUNIT_EXPECT_EQ(test, 0, vcs_cluster_leave(cluster, true));
	spy_expect(test, spy, "evicted;");
	spy_expect(test, other, "evicted;");
	KUNIT_EXPECT_EQ(test, cluster->state, VCS_CLUSTER_EVICTED);
	KUNIT_EXPECT_EQ(test, fake.leaves, 1);
	KUNIT_EXPECT_EQ(test, fake.how, VCS_LEAVE_HOW_FAIL);
	KUNIT_EXPECT_EQ(test, -EBUSY,
			vcs_join_cluster(&init_net, FAKE_CLUSTER,
					 FAKE_PROVIDER, NULL, NULL));
	KUNIT_EXPECT_EQ(test, -ESTALE, spy_complete_start(spy, FAKE_SEQ(1, 1)));
	vcs_unregister_listener(&spy->listener);
	fake_await_state(test, cluster, VCS_CLUSTER_LEFT);
	spy_expect(test, other, "");
	vcs_unregister_listener(&other->listener);
	fake_end_cluster(test, cluster);

	memset(&fake.members, 0, sizeof(fake.members));
	fake.nr_members = 0;
	cluster = fake_join_as_member(test, NULL);
	KUNIT_EXPECT_EQ(test, fake.leaves, 1);
	fake_end_cluster(test, cluster);
	KUNIT_EXPECT_EQ(test, fake.leaves, 2);
	KUNIT_EXPECT_EQ(test, fake.how, VCS_LEAVE_HOW_CLEAN);
}

static void evicted_node_reports_no_listeners_after_unregister_test(struct kunit *test)
{
	struct vcs_cluster *cluster = fake_join_as_member(test, NULL);
	struct vcs_join_info info;

	spy_join(test, cluster, spy, "a", VCS_LEVEL_FS);
	spy_expect(test, spy, "start 1.1* +1;finish 1.1;");
	vcs_cluster_join_info(cluster, &info);
	KUNIT_EXPECT_FALSE(test, info.drained);
	KUNIT_EXPECT_NE(test, info.load_id, 0);
	vcs_report_evicted(cluster, VCS_LEAVE_REMOVED, NULL);
	KUNIT_EXPECT_FALSE(test, vcs_cluster_is_quorate(cluster));
	spy_expect(test, spy, "evicted;");
	KUNIT_EXPECT_EQ(test, cluster->state, VCS_CLUSTER_EVICTED);
	KUNIT_EXPECT_EQ(test, cluster->error, -ECANCELED);
	vcs_cluster_join_info(cluster, &info);
	KUNIT_EXPECT_FALSE(test, info.drained);
	vcs_unregister_listener(&spy->listener);
	fake_await_state(test, cluster, VCS_CLUSTER_LEFT);
	vcs_cluster_join_info(cluster, &info);
	KUNIT_EXPECT_TRUE(test, info.drained);
	KUNIT_EXPECT_EQ(test, fake.how, VCS_LEAVE_HOW_FAIL);
	fake_end_cluster(test, cluster);
}

/*
 * Two incarnations of one node run on the same host, which is possible with two network namespaces.
 * The test simulates that setup by giving the second cluster the name of the first.
 */
static void only_one_incarnation_may_have_listeners_test(struct kunit *test)
{
	struct vcs_cluster *cluster = fake_join_as_member(test, NULL), *duplicate;
	struct vcs_join_info info;

	KUNIT_ASSERT_EQ(test, 0, vcs_join_cluster(&init_net, "other", FAKE_PROVIDER, NULL, NULL));
	duplicate = vcs_cluster_get(&init_net, "other");
	KUNIT_ASSERT_NOT_NULL(test, duplicate);
	strscpy(duplicate->name, cluster->name, sizeof(duplicate->name));
	KUNIT_EXPECT_EQ(test, 0, vcs_set_local_node(cluster, 3));

	KUNIT_EXPECT_EQ(test, 0, vcs_set_local_node(duplicate, 4));
	spy_join(test, cluster, spy, "a", VCS_LEVEL_FS);
	KUNIT_EXPECT_EQ(test, 0, vcs_set_local_node(duplicate, 4));
	KUNIT_EXPECT_EQ(test, -EBUSY, vcs_set_local_node(duplicate, 3));
	KUNIT_EXPECT_EQ(test, -EBUSY, vcs_set_local_node(duplicate, 0));
	vcs_cluster_join_info(duplicate, &info);
	KUNIT_EXPECT_FALSE(test, info.drained);

	vcs_unregister_listener(&spy->listener);
	fake_await_no_stateful_listeners(test, cluster);
	KUNIT_EXPECT_EQ(test, 0, vcs_set_local_node(duplicate, 3));
	vcs_cluster_join_info(duplicate, &info);
	KUNIT_EXPECT_TRUE(test, info.drained);
	spy_join(test, cluster, spy, "a", VCS_LEVEL_FS);
	spy_expect(test, spy, SPY_ENDED(ESHUTDOWN));
	vcs_unregister_listener(&spy->listener);

	strscpy(duplicate->name, "other", sizeof(duplicate->name));
	fake_end_cluster(test, duplicate);
	fake_end_cluster(test, cluster);
}

/* After an eviction, the leave completes if the listener unregisters from within ended(). */
static void unregister_in_ended_completes_leave_test(struct kunit *test)
{
	struct vcs_cluster *cluster = fake_join_as_member(test, NULL);

	spy_join(test, cluster, spy, "a", VCS_LEVEL_FS);
	spy_expect(test, spy, "start 1.1* +1;finish 1.1;");
	spy->unregister_in_ended = true;
	vcs_report_evicted(cluster, VCS_LEAVE_REMOVED, NULL);
	fake_await_state(test, cluster, VCS_CLUSTER_LEFT);
	spy_expect(test, spy, "evicted;");
	fake_end_cluster(test, cluster);
}

/* The provider publishes a view, and then its join() fails. */
static void join_failure_after_first_view_evicts_listener_test(struct kunit *test)
{
	struct vcs_cluster *cluster;

	fake.hold_join = &fake.unblock;
	fake.join_error = -EIO;
	cluster = fake_join_as_member(test, NULL);
	spy_join(test, cluster, spy, "a", VCS_LEVEL_FS);
	spy_expect(test, spy, "start 1.1* +1;finish 1.1;");
	complete(&fake.unblock);
	spy_expect(test, spy, "evicted;");
	KUNIT_EXPECT_EQ(test, cluster->state, VCS_CLUSTER_EVICTED);
	KUNIT_EXPECT_EQ(test, cluster->error, -EIO);
	vcs_unregister_listener(&spy->listener);
	fake_await_state(test, cluster, VCS_CLUSTER_LEFT);
	KUNIT_EXPECT_EQ(test, fake.leaves, 0);
	fake_end_cluster(test, cluster);
}

/* Record self-fencing instead of rebooting the test kernel. */
static enum vcs_on_eviction last_policy;
static unsigned int self_fences;

static void record_self_fence(enum vcs_on_eviction policy, const char *cluster, const char *reason)
{
	last_policy = policy;
	self_fences++;
}

static void mock_self_fence(struct kunit *test, bool enable)
{
	static typeof(vcs_self_fence) saved;

	if (enable) {
		saved = vcs_self_fence;
		vcs_self_fence = record_self_fence;
		self_fences = 0;
	} else {
		vcs_self_fence = saved;
	}
}

/* Join a cluster and start a stateful listener. */
static struct vcs_cluster *join_with_listener(struct kunit *test, const char *options)
{
	struct vcs_cluster *cluster;

	fake.nr_members = 0;
	cluster = fake_join_as_member(test, options);
	spy_join(test, cluster, spy, "a", VCS_LEVEL_FS);
	spy_expect(test, spy, fake.generation == 1 ?
		   "start 1.1* +1;finish 1.1;" : "start 2.1* +1;finish 2.1;");
	return cluster;
}

static void expect_eviction_and_clean_up(struct kunit *test, struct vcs_cluster *cluster)
{
	spy_expect(test, spy, "evicted;");
	vcs_unregister_listener(&spy->listener);
	fake_await_state(test, cluster, VCS_CLUSTER_LEFT);
	fake_end_cluster(test, cluster);
}

static void eviction_follows_on_eviction_option_test(struct kunit *test)
{
	static const struct {
		const char *options;
		unsigned int self_fences;
		enum vcs_on_eviction policy;
	} policies[] = {
		{ "on_eviction=stop", 0, VCS_ON_EVICTION_STOP },
		{ "on_eviction=reboot", 1, VCS_ON_EVICTION_REBOOT },
		{ "on_eviction=panic", 1, VCS_ON_EVICTION_PANIC },
	};
	struct vcs_cluster *cluster;
	unsigned int i;

	for (i = 0; i < ARRAY_SIZE(policies); i++) {
		mock_self_fence(test, true);
		fake.generation = 0;
		cluster = join_with_listener(test, policies[i].options);
		vcs_report_evicted(cluster, VCS_LEAVE_FAILED, NULL);
		mock_self_fence(test, false);
		KUNIT_EXPECT_EQ_MSG(test, self_fences, policies[i].self_fences, "policies[%u]", i);
		if (self_fences)
			KUNIT_EXPECT_EQ(test, last_policy, policies[i].policy);
		expect_eviction_and_clean_up(test, cluster);
	}
}

/* An evicted node reboots if one of its listeners has self_fence set. */
static void self_fence_listener_reboots_evicted_node_test(struct kunit *test)
{
	struct vcs_cluster *cluster;

	mock_self_fence(test, true);
	fake.nr_members = 0;
	spy_init(spy, "a", VCS_LEVEL_FS);
	spy->listener.self_fence = true;
	cluster = fake_join_as_member(test, NULL);
	spy_register(test, cluster, spy);
	spy_expect(test, spy, "start 1.1* +1;finish 1.1;");
	vcs_report_evicted(cluster, VCS_LEAVE_FAILED, NULL);
	KUNIT_EXPECT_EQ(test, self_fences, 1);
	KUNIT_EXPECT_EQ(test, last_policy, VCS_ON_EVICTION_REBOOT);
	expect_eviction_and_clean_up(test, cluster);
	mock_self_fence(test, false);
}

/* The node does not self-fence without a stateful listener, or after a forced leave. */
static void no_self_fence_without_stateful_listener_or_after_forced_leave_test(struct kunit *test)
{
	struct vcs_cluster *cluster;

	mock_self_fence(test, true);
	cluster = fake_join_as_member(test, "on_eviction=panic");
	vcs_report_evicted(cluster, VCS_LEAVE_FAILED, NULL);
	fake_await_state(test, cluster, VCS_CLUSTER_LEFT);
	fake_end_cluster(test, cluster);

	fake.generation = 0;
	cluster = join_with_listener(test, "on_eviction=panic");
	KUNIT_EXPECT_EQ(test, 0, vcs_cluster_leave(cluster, true));
	expect_eviction_and_clean_up(test, cluster);
	mock_self_fence(test, false);
	KUNIT_EXPECT_EQ(test, self_fences, 0);
}

/* Self-fencing requires CAP_SYS_BOOT and the initial network namespace. */
static void self_fence_needs_cap_sys_boot_and_init_net_test(struct kunit *test)
{
	struct net *other_net = test_alloc(test, sizeof(*other_net));
	const struct cred *old;
	struct cred *unprivileged;

	KUNIT_EXPECT_TRUE(test, vcs_caller_may_reboot_host(&init_net, true));
	KUNIT_EXPECT_FALSE(test, vcs_caller_may_reboot_host(other_net, true));
	KUNIT_EXPECT_FALSE(test, vcs_caller_may_reboot_host(&init_net, false));
	unprivileged = prepare_creds();
	KUNIT_ASSERT_NOT_NULL(test, unprivileged);
	cap_lower(unprivileged->cap_effective, CAP_SYS_BOOT);
	old = override_creds(unprivileged);
	KUNIT_EXPECT_EQ(test, -EINVAL,
			vcs_join_cluster(&init_net, FAKE_CLUSTER, FAKE_PROVIDER,
					 "on_eviction=reboot", NULL));
	revert_creds(old);
	put_cred(unprivileged);
	KUNIT_EXPECT_NULL(test, vcs_cluster_get(&init_net, FAKE_CLUSTER));
}

static void stop_timeout_evicts_node_test(struct kunit *test)
{
	struct vcs_cluster *cluster =
		fake_join_as_member(test,
				    "callback_timeout=2,timeout_policy=evict,on_eviction=reboot");

	mock_self_fence(test, true);
	spy_join(test, cluster, spy, "a", VCS_LEVEL_FS);
	spy_expect(test, spy, "start 1.1* +1;finish 1.1;");
	spy->defer_stop = true;
	spy->unregister_in_ended = true;
	fake_add_and_publish(test, 2);
	fake_peer_join(2, "a", VCS_LEVEL_FS);
	spy_expect(test, spy, "stop;");
	fake_await_state(test, cluster, VCS_CLUSTER_LEFT);
	spy_expect(test, spy, "evicted;");
	mock_self_fence(test, false);
	KUNIT_EXPECT_EQ(test, self_fences, 1);
	fake_end_cluster(test, cluster);
}

/* A timeout of start() is only logged, because start() may be waiting for another node. */
static void start_timeout_is_only_logged_test(struct kunit *test)
{
	struct vcs_cluster *cluster =
		fake_join_as_member(test, "callback_timeout=2,timeout_policy=evict");

	spy_init(other, "b", VCS_LEVEL_FS);
	other->defer_start = true;
	spy_register(test, cluster, other);
	spy_expect(test, other, "start 1.1* +1;");
	fake_expect_log(test, cluster, VCS_LOG_TIMEOUT,
			"listener b has been starting for more than 2 s");
	KUNIT_EXPECT_EQ(test, cluster->state, VCS_CLUSTER_MEMBER);
	vcs_unregister_listener(&other->listener);
	fake_end_cluster(test, cluster);
}

/* Node 3 joins the group of nodes 1 and 2, and node 2 never reports "stopped". */
static struct vcs_cluster *begin_recovery_with_stuck_peer(struct kunit *test)
{
	struct vcs_cluster *cluster =
		fake_join_as_member(test, "callback_timeout=2,timeout_policy=fence");

	spy_join(test, cluster, spy, "a", VCS_LEVEL_FS);
	spy_expect(test, spy, "start 1.1* +1;finish 1.1;");
	fake_add_node(2);
	fake_add_node(3);
	fake_publish_quorate(test);
	fake_peer_join(2, "a", VCS_LEVEL_FS);
	spy_expect(test, spy, "stop;start 2.1 +2;");
	fake_peer_report_step(2, "a", VCS_STEP_DONE);
	spy_expect(test, spy, "finish 2.1;");
	fake_peer_join(3, "a", VCS_LEVEL_FS);
	spy_expect(test, spy, "stop;");
	return cluster;
}

/* The timeout for the other members' stop() restarts with each recovery. */
static void stop_timeout_restarts_per_recovery_test(struct kunit *test)
{
	struct vcs_cluster *cluster = begin_recovery_with_stuck_peer(test);
	ktime_t start;

	msleep(1500);
	start = ktime_get();
	fake_peer_leave(3, "a");
	fake_expect_log(test, cluster, VCS_LOG_FENCE_REQUEST,
			"fence required: the target is blocking the recovery of group a");
	KUNIT_EXPECT_GE(test, ktime_ms_delta(ktime_get(), start), 2000LL);
	vcs_unregister_listener(&spy->listener);
	fake_end_cluster(test, cluster);
}

/* The timeout is suspended without quorum, because members cannot report "stopped" then. */
static void stop_timeout_is_suspended_without_quorum_test(struct kunit *test)
{
	struct vcs_cluster *cluster = begin_recovery_with_stuck_peer(test);
	ktime_t start;

	KUNIT_ASSERT_EQ(test, 0, fake_set_quorate(false));
	msleep(2500);
	start = ktime_get();
	KUNIT_ASSERT_EQ(test, 0, fake_set_quorate(true));
	fake_expect_log(test, cluster, VCS_LOG_FENCE_REQUEST,
			"fence required: the target is blocking the recovery of group a");
	KUNIT_EXPECT_GE(test, ktime_ms_delta(ktime_get(), start), 2000LL);
	vcs_unregister_listener(&spy->listener);
	fake_end_cluster(test, cluster);
}

/* Two members block the recovery one after the other, and both are fenced. */
static void timeout_fences_each_blocking_member_test(struct kunit *test)
{
	struct vcs_cluster *cluster = begin_recovery_with_stuck_peer(test);

	fake_expect_log(test, cluster, VCS_LOG_FENCE_REQUEST,
			"fence required: the target is blocking the recovery of group a");
	fake_fail_and_publish(test, 2);
	fake_expect_log(test, cluster, VCS_LOG_FENCE_REQUEST,
			"fence required: the target is blocking the recovery of group a");
	vcs_unregister_listener(&spy->listener);
	fake_end_cluster(test, cluster);
}

static struct kunit_case cases[] = {
	KUNIT_CASE(invalid_listener_is_rejected_test),
	KUNIT_CASE(conflicting_name_or_level_is_rejected_test),
	KUNIT_CASE(listener_starts_once_join_completes_test),
	KUNIT_CASE(unregistered_listener_gets_no_callbacks_test),
	KUNIT_CASE(unregister_waits_for_running_callback_test),
	KUNIT_CASE(callback_pins_module_test),
	KUNIT_CASE(ended_is_called_after_running_callback_test),
	KUNIT_CASE(unregister_in_callback_does_not_deadlock_test),
	KUNIT_CASE(listener_blocks_leave_test),
	KUNIT_CASE(evicted_node_reports_no_listeners_after_unregister_test),
	KUNIT_CASE(only_one_incarnation_may_have_listeners_test),
	KUNIT_CASE(unregister_in_ended_completes_leave_test),
	KUNIT_CASE(join_failure_after_first_view_evicts_listener_test),
	KUNIT_CASE(eviction_follows_on_eviction_option_test),
	KUNIT_CASE(self_fence_listener_reboots_evicted_node_test),
	KUNIT_CASE(no_self_fence_without_stateful_listener_or_after_forced_leave_test),
	KUNIT_CASE(self_fence_needs_cap_sys_boot_and_init_net_test),
	KUNIT_CASE(stop_timeout_evicts_node_test),
	KUNIT_CASE(start_timeout_is_only_logged_test),
	KUNIT_CASE(stop_timeout_restarts_per_recovery_test),
	KUNIT_CASE(stop_timeout_is_suspended_without_quorum_test),
	KUNIT_CASE(timeout_fences_each_blocking_member_test),
	{}
};

VCS_TEST_SUITE(listener, cases, .init = listener_test_init, .exit = fake_exit);
