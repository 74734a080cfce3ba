// SPDX-License-Identifier: GPL-2.0-only
/*
 * Tests the consumer API in <linux/vcs.h>: failed callbacks, rejected listeners, quorum changes,
 * fence requests, registration, slots and host names.
 */
#include <linux/delay.h>
#include <linux/net.h>
#include <linux/netlink.h>
#include <linux/slab.h>
#include <linux/utsname.h>
#include <net/sock.h>

#include "tests/kunit/fake.h"
#include "vcs/core/cluster.h"
#include "vcs/listener/user.h"
#include "vcs/membership/leave.h"
#include "vcs/msg/codec.h"
#include "vcs/msg/msg.h"
#include "suite.h"

#define MAX_WAIT_MS		5000
/* With these options, the node is evicted if a listener is stuck for longer than TIMEOUT_MS. */
#define EVICT_ON_TIMEOUT	"callback_timeout=2,timeout_policy=evict"
#define TIMEOUT_MS		2000

static struct vcs_cluster *cluster;
static struct spy *a, *b;
static struct completion callback_done;

static int consumer_test_init(struct kunit *test)
{
	cluster = NULL;
	a = test_alloc(test, 2 * sizeof(*a));
	b = a + 1;
	spy_init(a, "a", VCS_LEVEL_FS);
	spy_init(b, "b", VCS_LEVEL_OBSERVER);
	init_completion(&callback_done);
	KUNIT_ASSERT_EQ(test, 0, vcs_register_fence_method(&fake_method));
	return fake_provider_register();
}

static void consumer_test_exit(struct kunit *test)
{
	complete_all(&fake.unblock);
	vcs_unregister_listener(&a->listener);
	vcs_unregister_listener(&b->listener);
	if (cluster)
		fake_end_cluster(test, cluster);
	fake_provider_unregister();
	vcs_unregister_fence_method(&fake_method);
}

static void register_spy(struct kunit *test, struct spy *spy)
{
	KUNIT_ASSERT_EQ(test, 0, vcs_register_listener(&spy->listener));
}

static void await_callback_done(struct kunit *test)
{
	KUNIT_ASSERT_NE(test, 0, wait_for_completion_timeout(&callback_done,
							     msecs_to_jiffies(MAX_WAIT_MS)));
}

/* Form a cluster of nodes 1 to 4, in generation 2. Node N has incarnation N - 1. */
static void form_cluster(struct kunit *test, const char *options)
{
	cluster = fake_join_as_member(test, options);
	fake_add_node(2);
	fake_add_node(3);
	fake_add_and_publish(test, 4);
}

/* Nodes 2 to 4 report @step for group "a". The core ignores nodes that are not in the group. */
static void peers_report_step(enum vcs_slot_step step)
{
	u32 nodeid;

	for (nodeid = 2; nodeid <= 4; nodeid++)
		fake_peer_report_step(nodeid, "a", step);
}

static void peers_complete_recovery(void)
{
	peers_report_step(VCS_STEP_STOPPED);
	peers_report_step(VCS_STEP_DONE);
}

/* Start group "a" on nodes 1 and 2. */
static void form_group(struct kunit *test, const char *options)
{
	form_cluster(test, options);
	register_spy(test, a);
	spy_expect(test, a, "start 2.1* +1;finish 2.1;");
	fake_peer_join(2, "a", VCS_LEVEL_FS);
	spy_expect(test, a, "stop;start 2.2 +2;");
	peers_report_step(VCS_STEP_DONE);
	spy_expect(test, a, "finish 2.2;");
}

/* Start group "a" on node 2, and then let the local listener join the group in recovery 2.2. */
static void join_running_group(struct kunit *test)
{
	form_cluster(test, NULL);
	fake_peer_join(2, "a", VCS_LEVEL_FS);
	peers_complete_recovery();
	register_spy(test, a);
	spy_expect(test, a, "");
	peers_report_step(VCS_STEP_STOPPED);
	spy_expect(test, a, "start 2.2 +1;");
}

static struct vcs_group *first_group(void)
{
	return cluster->groups->groups;
}

static void expect_node_failed(struct kunit *test, const char *reason)
{
	KUNIT_EXPECT_EQ(test, cluster->state, VCS_CLUSTER_EVICTED);
	KUNIT_EXPECT_STREQ(test, cluster->state_reason, reason);
	KUNIT_EXPECT_TRUE(test, fake_left_within(MAX_WAIT_MS));
	KUNIT_EXPECT_EQ(test, fake.how, VCS_LEAVE_HOW_FAIL);
}

/* Failed and incomplete callbacks */

static void failed_first_start_withdraws_listener_test(struct kunit *test)
{
	a->start_error = -ENOMEM;
	join_running_group(test);
	KUNIT_EXPECT_EQ(test, first_group()->slots[1].state, VCS_SLOT_WITHDRAWN);
	peers_complete_recovery();
	spy_expect(test, a, SPY_ENDED(ENOMEM));
	KUNIT_EXPECT_EQ(test, first_group()->finished_seq, FAKE_SEQ(2, 3));
	KUNIT_EXPECT_EQ(test, cluster->state, VCS_CLUSTER_MEMBER);
}

static void first_start_error_is_not_reported_as_eviction_test(struct kunit *test)
{
	cluster = fake_join_as_member(test, NULL);
	a->start_error = -ECONNABORTED;
	register_spy(test, a);
	spy_expect(test, a, "start 1.1* +1;" SPY_ENDED(EIO));
}

/*
 * A listener whose start fails after an earlier successful start may still be using shared
 * resources, so the other members must fence this node (safety.rst, G8).
 */
static void failed_later_start_evicts_node_test(struct kunit *test)
{
	form_group(test, NULL);
	a->start_error = -ENOMEM;
	fake_peer_join(3, "a", VCS_LEVEL_FS);
	peers_report_step(VCS_STEP_STOPPED);
	spy_expect(test, a, "stop;start 2.3 +3;evicted;");
	KUNIT_EXPECT_EQ(test, first_group()->slots[0].state, VCS_SLOT_MEMBER);
	expect_node_failed(test, "a listener failed to recover");
}

/*
 * A failed start evicts the node even if the only earlier successful start was rejected as stale.
 * The consumer may have resumed work, because it need not check vcs_listener_done()'s result.
 */
static void failed_start_after_stale_success_evicts_test(struct kunit *test)
{
	a->defer_start = true;
	join_running_group(test);
	fake_peer_leave(2, "a");
	spy_expect(test, a, "stop;start 2.3 +1 -2;");
	KUNIT_EXPECT_EQ(test, -ESTALE, spy_complete_start(a, FAKE_SEQ(2, 2)));
	KUNIT_EXPECT_EQ(test, 0, vcs_listener_done(&a->listener, a->change->id, -EIO));
	spy_expect(test, a, "evicted;");
}

static work_func_t leave_work_fn;

static void blocked_leave_work(struct work_struct *work)
{
	wait_for_completion(&fake.unblock);
	leave_work_fn(work);
}

/*
 * After a failed start, the node must not leave cleanly, even if the consumer unregisters and a
 * leave is requested before the eviction has been carried out (safety.rst, G6).
 */
static void failed_later_start_never_leaves_cleanly_test(struct kunit *test)
{
	form_group(test, NULL);
	leave_work_fn = cluster->leave_work.func;
	cluster->leave_work.func = blocked_leave_work;
	a->defer_start = true;
	fake_peer_join(3, "a", VCS_LEVEL_FS);
	peers_report_step(VCS_STEP_STOPPED);
	spy_expect(test, a, "stop;start 2.3 +3;");
	KUNIT_EXPECT_EQ(test, 0, vcs_listener_done(&a->listener, a->change->id, -EIO));
	KUNIT_EXPECT_EQ(test, -ESTALE, spy_complete_start(a, a->seq));
	vcs_unregister_listener(&a->listener);
	spy_expect(test, a, "");
	KUNIT_EXPECT_EQ(test, first_group()->slots[0].state, VCS_SLOT_MEMBER);
	KUNIT_EXPECT_EQ(test, 0, vcs_cluster_leave(cluster, false));
	complete_all(&fake.unblock);
	fake_await_state(test, cluster, VCS_CLUSTER_LEFT);
	KUNIT_EXPECT_EQ(test, fake.how, VCS_LEAVE_HOW_FAIL);
}

/* If a stop exceeds the callback timeout, the core logs this and keeps waiting (safety.rst, G1). */
static void stop_timeout_is_logged_and_recovery_waits_test(struct kunit *test)
{
	form_group(test, "callback_timeout=2,timeout_policy=report");
	a->defer_stop = true;
	fake_peer_leave(2, "a");
	fake_expect_log(test, cluster, VCS_LOG_TIMEOUT,
			"listener a has been stopping for more than 2 s");
	spy_expect(test, a, "stop;");
	fake_expect_waiting(test, "a", VCS_PHASE_STOPPING, "stop");
	KUNIT_EXPECT_EQ(test, first_group()->slots[0].step, VCS_STEP_NONE);
	KUNIT_EXPECT_EQ(test, 0, vcs_listener_stopped(&a->listener));
	spy_expect(test, a, "start 2.3 -2;finish 2.3;");
}

static void waiting_for_text_appears_in_listener_info_test(struct kunit *test)
{
	a->defer_start = true;
	join_running_group(test);
	vcs_listener_set_waiting_for(&a->listener, "journal:2");
	fake_expect_waiting(test, "a", VCS_PHASE_STARTING, "journal:2");
	/* The group's waiting_for text takes precedence over the consumer's text. */
	KUNIT_EXPECT_EQ(test, 0, spy_complete_start(a, a->seq));
	spy_expect(test, a, "");
	fake_expect_waiting(test, "a", VCS_PHASE_DONE, "start:2");
	peers_report_step(VCS_STEP_DONE);
	spy_expect(test, a, "finish 2.2;");
	fake_expect_waiting(test, "a", VCS_PHASE_RUNNING, "journal:2");
	vcs_listener_set_waiting_for(&a->listener, NULL);
	fake_expect_waiting(test, "a", VCS_PHASE_RUNNING, "");
}

/* Listeners that the group rejects */

/*
 * A rejected listener is still registered, but must not time out, delay a leave, or have ended()
 * called a second time.
 */
static void expect_rejected_listener_is_inactive(struct kunit *test)
{
	KUNIT_EXPECT_EQ(test, -ENOTCONN, vcs_listener_send(&a->listener, VCS_NO_RECOVERY, "x", 1));
	msleep(2 * TIMEOUT_MS);
	KUNIT_EXPECT_EQ(test, 0, vcs_cluster_leave(cluster, false));
	fake_await_state(test, cluster, VCS_CLUSTER_LEFT);
	KUNIT_EXPECT_EQ(test, fake.how, VCS_LEAVE_HOW_CLEAN);
	spy_expect(test, a, "");
}

static void full_group_rejects_listener_test(struct kunit *test)
{
	u32 i;

	form_cluster(test, EVICT_ON_TIMEOUT);
	fake_peer_join(2, "a", VCS_LEVEL_FS);
	/* The fake provider has too few nodes to fill a group, so fill the slots directly. */
	mutex_lock(&cluster->lock);
	for (i = 1; i < VCS_GROUP_MEMBERS_MAX; i++)
		first_group()->slots[i] = (struct vcs_slot) {
			.nodeid = 100 + i,
			.state = VCS_SLOT_JOINING,
		};
	mutex_unlock(&cluster->lock);
	register_spy(test, a);
	spy_expect(test, a, SPY_ENDED(ENOSPC));
	fake_expect_log(test, cluster, VCS_LOG_LISTENER,
			"listener a rejected: there are too many groups, or its group is full");
	expect_rejected_listener_is_inactive(test);
}

/* Another node creates the group while the local request to join is in flight. */
static void group_of_different_level_rejects_listener_test(struct kunit *test)
{
	form_cluster(test, EVICT_ON_TIMEOUT);
	spy_expect(test, a, "");
	fake.hold_msgs = true;
	register_spy(test, a);
	spy_expect(test, a, "");
	fake_peer_join(2, "a", VCS_LEVEL_LOCK);
	fake_release_msgs();
	spy_expect(test, a, SPY_ENDED(EINVAL));
	expect_rejected_listener_is_inactive(test);
}

static void listener_with_duplicate_name_is_rejected_test(struct kunit *test)
{
	spy_init(b, "a", VCS_LEVEL_FS);
	register_spy(test, b);
	register_spy(test, a);
	cluster = fake_join_as_member(test, EVICT_ON_TIMEOUT);
	spy_expect(test, a, SPY_ENDED(EEXIST));
	spy_expect(test, b, "start 1.1* +1;finish 1.1;");
	vcs_unregister_listener(&b->listener);
	expect_rejected_listener_is_inactive(test);
}

static void self_fence_listener_needs_reboot_permission_test(struct kunit *test)
{
	a->listener.self_fence = true;
	register_spy(test, a);
	cluster = fake_join_as_member(test, EVICT_ON_TIMEOUT ",on_eviction=stop");
	spy_expect(test, a, SPY_ENDED(EPERM));
	vcs_unregister_listener(&a->listener);

	cluster->options.on_eviction = VCS_ON_EVICTION_DEFAULT;
	cluster->may_reboot = false;
	register_spy(test, a);
	spy_expect(test, a, SPY_ENDED(EPERM));
	expect_rejected_listener_is_inactive(test);
}

static void observer_only_provider_rejects_group_listener_test(struct kunit *test)
{
	fake_provider_unregister();
	KUNIT_ASSERT_EQ(test, 0, fake_provider_register_with(0));
	register_spy(test, a);
	cluster = fake_join_as_member(test, EVICT_ON_TIMEOUT);
	spy_expect(test, a, SPY_ENDED(EOPNOTSUPP));
	register_spy(test, b);
	spy_expect(test, b, "view 1;");
	KUNIT_EXPECT_EQ(test, -EOPNOTSUPP, vcs_fence_node(&b->listener, 2, 1, NULL));
	expect_rejected_listener_is_inactive(test);
	spy_expect(test, b, "evicted;");
}

/* Quorum */

static void expect_quorum_reports(struct kunit *test, struct spy *spy)
{
	KUNIT_EXPECT_EQ(test, 0, fake_set_quorate(false));
	KUNIT_EXPECT_FALSE(test, vcs_is_quorate(&spy->listener));
	spy_expect(test, spy, "view 1 inquorate;");
	KUNIT_EXPECT_EQ(test, 0, fake_set_quorate(true));
	KUNIT_EXPECT_TRUE(test, vcs_is_quorate(&spy->listener));
	spy_expect(test, spy, "view 1;");
	vcs_provider_lost(cluster, 0, "test");
	spy_expect(test, spy, "view 1 inquorate;");
	vcs_provider_resume(cluster);
	spy_expect(test, spy, "view 1;");
	fake_add_and_publish(test, 2);
	spy_expect(test, spy, "view 2;");
}

static void quorum_changes_reach_group_member_test(struct kunit *test)
{
	cluster = fake_join_as_member(test, NULL);
	a->ops.cluster_changed = spy_cluster_changed;
	register_spy(test, a);
	spy_expect(test, a, "view 1;start 1.1* +1;finish 1.1;");
	expect_quorum_reports(test, a);
}

static void quorum_changes_reach_observer_test(struct kunit *test)
{
	cluster = fake_join_as_member(test, NULL);
	register_spy(test, b);
	spy_expect(test, b, "view 1;");
	expect_quorum_reports(test, b);
	KUNIT_EXPECT_EQ(test, -EINVAL, vcs_listener_send(&b->listener, VCS_NO_RECOVERY, "x", 1));
}

static int copy_client_call(const struct vcs_user_call *call, void *copy)
{
	*(struct vcs_user_call *)copy = *call;
	return 0;
}

/* Acknowledge @call, then fetch callbacks into @call until cluster_changed arrives. */
static void expect_client_quorum(struct kunit *test, u64 cookie, struct vcs_user_call *call,
				 bool quorate)
{
	int ms;

	for (ms = 0; ms < MAX_WAIT_MS; ms++) {
		vcs_user_next_callback(cookie, call->number, copy_client_call, call);
		if (call->call == VCS_LISTENER_CB_CLUSTER_CHANGED)
			break;
		usleep_range(900, 1100);
	}
	KUNIT_EXPECT_EQ(test, call->call, VCS_LISTENER_CB_CLUSTER_CHANGED);
	KUNIT_EXPECT_EQ(test, call->quorate, quorate);
}

static void quorum_changes_reach_user_space_client_test(struct kunit *test)
{
	const struct vcs_user_options options = {
		.level = VCS_LEVEL_USER,
		.notify_changes = true,
		.timeout_ms = 10 * MAX_WAIT_MS,
	};
	struct vcs_user_last_start *last_start = test_alloc(test, sizeof(*last_start));
	struct vcs_user_call call = { .number = 0 };
	struct socket *sock;
	u64 cookie = 0;

	cluster = fake_join_as_member(test, NULL);
	KUNIT_ASSERT_EQ(test, 0,
			sock_create_kern(&init_net, PF_NETLINK, SOCK_RAW, NETLINK_GENERIC, &sock));
	/* Port 1 is unused, so notifications are dropped. */
	KUNIT_EXPECT_EQ(test, 0,
			vcs_user_attach_to_listener(cluster, "a", &options, sock->sk, 1, &cookie,
						    last_start));
	expect_client_quorum(test, cookie, &call, true);
	/* The client acknowledges the first quorum report only after the second is queued. */
	register_spy(test, b);
	spy_expect(test, b, "view 1;");
	KUNIT_EXPECT_EQ(test, 0, fake_set_quorate(false));
	spy_expect(test, b, "view 1 inquorate;");
	expect_client_quorum(test, cookie, &call, false);
	KUNIT_EXPECT_EQ(test, 0, fake_set_quorate(true));
	expect_client_quorum(test, cookie, &call, true);
	KUNIT_EXPECT_EQ(test, 0, vcs_user_leave(cookie));
	sock_release(sock);
}

/* Fence requests */

static void fenced_node_is_reported_in_start_test(struct kunit *test)
{
	struct vcs_fence_request *request;

	form_group(test, "fence=kunit");
	KUNIT_EXPECT_EQ(test, -ESTALE, vcs_fence_node(&a->listener, 2, 99, NULL));
	KUNIT_EXPECT_EQ(test, -ESTALE, vcs_fence_node(&a->listener, 0, 1, NULL));
	KUNIT_EXPECT_EQ(test, 0, vcs_fence_node(&a->listener, 2, 1, NULL));
	request = fake_method_await_request(test);
	spy_expect(test, a, "");
	vcs_fence_done(request, VCS_FENCE_SUCCESS, "off");
	spy_expect(test, a, "stop;start 2.3 !2;finish 2.3;");
}

static void fence_request_is_asynchronous_test(struct kunit *test)
{
	struct vcs_fence_request *request;

	form_group(test, "fence=kunit");
	fake.hold_msgs = true;
	KUNIT_EXPECT_EQ(test, 0, vcs_fence_node(&a->listener, 2, 1, "test"));
	vcs_unregister_listener(&a->listener);
	/* The fence request stays pending after the listener has unregistered. */
	fake_release_msgs();
	request = fake_method_await_request(test);
	KUNIT_EXPECT_TRUE(test, fake_fence_is_pending(cluster, 2, 1));
	vcs_fence_done(request, VCS_FENCE_SUCCESS, "off");
	fake_await_fenced(test, cluster, 2, 1);
}

static void fencing_local_node_evicts_it_test(struct kunit *test)
{
	form_group(test, NULL);
	KUNIT_EXPECT_EQ(test, -ESTALE,
			vcs_fence_node(&a->listener, 1, ~cluster->incarnation, "test"));
	spy_expect(test, a, "");
	KUNIT_EXPECT_EQ(test, 0, vcs_fence_node(&a->listener, 1, cluster->incarnation, "test"));
	spy_expect(test, a, "evicted;");
	expect_node_failed(test, "a listener requested this node's eviction");
	KUNIT_EXPECT_EQ(test, -ENOTCONN, vcs_fence_node(&a->listener, 2, 1, "test"));
}

/* Recovery IDs */

typedef int done_fn(struct vcs_listener *, struct vcs_recovery_id, int);
typedef int send_fn(struct vcs_listener *, struct vcs_recovery_id, const void *, size_t);

/* A recovery ID is a structure, so code that passes a generation instead does not compile. */
static_assert(__same_type(vcs_listener_done, done_fn));
static_assert(__same_type(vcs_listener_send, send_fn));
static_assert(!__same_type(((struct vcs_view *)NULL)->generation, struct vcs_recovery_id));

static void expect_recovery_id_refused(struct kunit *test, u64 seq)
{
	struct vcs_recovery_id id = { seq };

	KUNIT_EXPECT_EQ(test, -ESTALE, vcs_listener_send(&a->listener, id, "x", 1));
	KUNIT_EXPECT_EQ(test, -ESTALE, vcs_listener_done(&a->listener, id, -EIO));
	KUNIT_EXPECT_EQ(test, -ESTALE, vcs_listener_done(&a->listener, id, 0));
}

static void generation_or_stale_recovery_id_is_refused_test(struct kunit *test)
{
	form_group(test, NULL);
	a->defer_start = true;
	fake_peer_leave(2, "a");
	spy_expect(test, a, "stop;start 2.3 -2;");
	expect_recovery_id_refused(test, fake.generation);
	expect_recovery_id_refused(test, FAKE_SEQ(2, 2));
	spy_expect(test, a, "");
	KUNIT_EXPECT_EQ(test, 0, vcs_listener_done(&a->listener, a->change->id, 0));
	expect_recovery_id_refused(test, a->seq);
	spy_expect(test, a, "finish 2.3;");
}

/* Registration and unregistration */

static void listener_can_register_before_cluster_exists_test(struct kunit *test)
{
	b->listener.cluster = "other";
	register_spy(test, a);
	register_spy(test, b);
	KUNIT_EXPECT_NULL(test, vcs_view_get(&a->listener));
	KUNIT_EXPECT_FALSE(test, vcs_is_quorate(&a->listener));
	KUNIT_EXPECT_EQ(test, -ENOTCONN, vcs_listener_send(&a->listener, VCS_NO_RECOVERY, "x", 1));
	KUNIT_EXPECT_EQ(test, -ENOTCONN, vcs_fence_node(&a->listener, 2, 1, NULL));
	KUNIT_EXPECT_EQ(test, -ESTALE, vcs_listener_stopped(&a->listener));
	KUNIT_EXPECT_EQ(test, -ESTALE, vcs_listener_done(&a->listener, VCS_NO_RECOVERY, -EIO));
	vcs_listener_set_waiting_for(&a->listener, "cluster");
	cluster = fake_join_as_member(test, NULL);
	spy_expect(test, a, "start 1.1* +1;finish 1.1;");
	spy_expect(test, b, "");
}

static void view_is_available_right_after_registration_test(struct kunit *test)
{
	const struct vcs_view *view;

	cluster = fake_join_as_member(test, NULL);
	register_spy(test, a);
	view = vcs_view_get(&a->listener);
	KUNIT_ASSERT_NOT_NULL(test, view);
	KUNIT_EXPECT_EQ(test, view->local_nodeid, 1);
	vcs_view_put(view);
}

static void registration_survives_failed_join_test(struct kunit *test)
{
	cluster = fake_begin_join(test, NULL);
	register_spy(test, a);
	vcs_join_failed(cluster, -ETIMEDOUT, "test");
	fake_await_state(test, cluster, VCS_CLUSTER_LEFT);
	spy_expect(test, a, "");
	fake_end_cluster(test, cluster);
	cluster = fake_join_as_member(test, NULL);
	spy_expect(test, a, "start 1.1* +1;finish 1.1;");
}

static void reregister_in_ended(struct vcs_listener *listener, int error)
{
	vcs_unregister_listener(listener);
	if (!vcs_register_listener(listener))
		complete(&callback_done);
}

static void registration_from_ended_waits_for_next_cluster_test(struct kunit *test)
{
	a->ops.ended = reregister_in_ended;
	register_spy(test, a);
	cluster = fake_join_as_member(test, NULL);
	spy_expect(test, a, "start 1.1* +1;finish 1.1;");
	vcs_report_evicted(cluster, VCS_LEAVE_REMOVED, NULL);
	await_callback_done(test);
	fake_end_cluster(test, cluster);
	fake.nr_members = 0;
	cluster = fake_join_as_member(test, NULL);
	spy_expect(test, a, "start 2.1* +1;finish 2.1;");
}

static void listener_can_unregister_before_cluster_exists_test(struct kunit *test)
{
	register_spy(test, a);
	vcs_unregister_listener(&a->listener);
	KUNIT_EXPECT_NULL(test, a->listener.state);
	cluster = fake_join_as_member(test, NULL);
	spy_expect(test, a, "");
	KUNIT_EXPECT_FALSE(test, vcs_has_stateful_listeners(cluster));
}

static void listener_can_withdraw_before_cluster_exists_test(struct kunit *test)
{
	register_spy(test, a);
	vcs_listener_withdraw(&a->listener);
	cluster = fake_join_as_member(test, NULL);
	spy_expect(test, a, "");
	KUNIT_EXPECT_FALSE(test, vcs_has_stateful_listeners(cluster));
}

static void free_listener_in_start(struct vcs_listener *listener, const struct vcs_change *change)
{
	vcs_listener_done(listener, change->id, 0);
	vcs_unregister_listener(listener);
	kfree(listener);
	complete(&callback_done);
}

/* KASAN detects any later access to the listener. */
static void callback_may_unregister_and_free_listener_test(struct kunit *test)
{
	struct vcs_listener *listener = kmemdup(&a->listener, sizeof(*listener), GFP_KERNEL);

	KUNIT_ASSERT_NOT_NULL(test, listener);
	a->ops.start = free_listener_in_start;
	cluster = fake_join_as_member(test, NULL);
	KUNIT_ASSERT_EQ(test, 0, vcs_register_listener(listener));
	await_callback_done(test);
	KUNIT_EXPECT_FALSE(test, vcs_has_stateful_listeners(cluster));
	spy_expect(test, a, "");
	KUNIT_EXPECT_STREQ(test, first_group()->name, "");
}

static void withdrawal_calls_ended_exactly_once_test(struct kunit *test)
{
	form_group(test, NULL);
	vcs_listener_withdraw(&a->listener);
	KUNIT_EXPECT_EQ(test, -ENOTCONN, vcs_listener_send(&a->listener, VCS_NO_RECOVERY, "x", 1));
	spy_expect(test, a, "");
	peers_complete_recovery();
	spy_expect(test, a, "ended 0;");
	vcs_listener_withdraw(&a->listener);
	fake_add_and_publish(test, 5);
	spy_expect(test, a, "");
	vcs_report_evicted(cluster, VCS_LEAVE_REMOVED, NULL);
	spy_expect(test, a, "");
}

/*
 * A listener does not send a join request while an earlier listener of the same name is still
 * leaving the group. Otherwise, the group would ignore the request, and the core would retry
 * forever.
 */
static void group_join_waits_for_old_listener_to_leave_test(struct kunit *test)
{
	cluster = fake_join_as_member(test, NULL);
	register_spy(test, a);
	spy_expect(test, a, "start 1.1* +1;finish 1.1;");
	fake.hold_msgs = true;
	vcs_unregister_listener(&a->listener);
	register_spy(test, a);
	spy_expect(test, a, "");
	/* The only queued message is the earlier listener's leave. */
	KUNIT_EXPECT_EQ(test, 1, fake_nr_queued_msgs());
	fake_release_msgs();
	spy_expect(test, a, "start 1.2* +1;finish 1.2;");
}

static void no_join_request_while_local_fence_is_pending_test(struct kunit *test)
{
	struct vcs_msg request = { .type = VCS_MSG_FENCE_REQUEST, .nodeid = 1 };

	form_cluster(test, NULL);
	spy_expect(test, a, "");
	request.incarnation = cluster->incarnation;
	mutex_lock(&cluster->lock);
	vcs_msg_dispatch_locked(cluster, 2, &request);
	mutex_unlock(&cluster->lock);
	spy_expect(test, a, "");
	fake.hold_msgs = true;
	register_spy(test, a);
	spy_expect(test, a, "");
	KUNIT_EXPECT_EQ(test, 0, fake_nr_queued_msgs());
	fake_expect_waiting(test, "a", VCS_PHASE_BLOCKED, "group");
}

/* Slots and host names. In these tests, the listener defers each start. */

static void append_slots(char *text, size_t size, const char *prefix,
			 const struct vcs_group_member *members, u32 nr)
{
	size_t len = strlen(text);
	u32 i;

	for (i = 0; i < nr; i++)
		len += scnprintf(text + len, size - len, "%s%s%u:%u", len ? " " : "", prefix,
				 members[i].nodeid, members[i].slot);
}

/* In @slots, "2:1" means that node 2 has slot 1. "-" marks a member that left, "!" a failed one. */
static void expect_start(struct kunit *test, const char *trace, const char *slots)
{
	char text[64] = "";

	peers_report_step(VCS_STEP_STOPPED);
	spy_expect(test, a, trace);
	KUNIT_ASSERT_NOT_NULL(test, a->change);
	append_slots(text, sizeof(text), "", a->change->members, a->change->nr_members);
	append_slots(text, sizeof(text), "-", a->change->left, a->change->nr_left);
	append_slots(text, sizeof(text), "!", a->change->failed, a->change->nr_failed);
	KUNIT_EXPECT_STREQ(test, text, slots);
}

static void finish_recovery(struct kunit *test, const char *trace)
{
	KUNIT_EXPECT_EQ(test, 0, spy_complete_start(a, a->seq));
	peers_report_step(VCS_STEP_DONE);
	spy_expect(test, a, trace);
}

/* Start group "a" on nodes 1 to 3, and begin the recovery in which node 2 leaves. */
static void vacate_middle_slot(struct kunit *test)
{
	form_group(test, NULL);
	a->defer_start = true;
	fake_peer_join(3, "a", VCS_LEVEL_FS);
	expect_start(test, "stop;start 2.3 +3;", "1:0 2:1 3:2");
	finish_recovery(test, "finish 2.3;");
	fake_peer_leave(2, "a");
	expect_start(test, "stop;start 2.4 -2;", "1:0 3:2 -2:1");
}

static void slots_are_stable_and_lowest_free_is_used_test(struct kunit *test)
{
	vacate_middle_slot(test);
	finish_recovery(test, "finish 2.4;");
	fake_peer_join(4, "a", VCS_LEVEL_FS);
	expect_start(test, "stop;start 2.5 +4;", "1:0 3:2 4:1");
}

static void joiner_takes_freed_group_slot_test(struct kunit *test)
{
	vacate_middle_slot(test);
	fake_peer_join(4, "a", VCS_LEVEL_FS);
	KUNIT_EXPECT_EQ(test, first_group()->slots[3].nodeid, 4);
	finish_recovery(test, "finish 2.4;stop;");
	expect_start(test, "start 2.5 +4;", "1:0 3:2 4:1");
}

/*
 * All members of a group depart, and a listener joins before their state is recovered. The new
 * member must not get a departed member's slot (safety.rst, G9).
 */
static void slot_is_not_reused_before_recovery_finishes_test(struct kunit *test)
{
	vacate_middle_slot(test);
	vcs_listener_withdraw(&a->listener);
	vcs_unregister_listener(&a->listener);
	a->change = NULL;
	register_spy(test, a);
	spy_expect(test, a, "");
	fake_peer_leave(3, "a");
	expect_start(test, "start 2.6 +1 -2 -3 !1;", "1:3 -2:1 -3:2 !1:0");
	KUNIT_EXPECT_TRUE(test, a->change->failed[0].withdrawn);
	KUNIT_EXPECT_EQ(test, a->change->local->slot, 3);
}

static void slots_survive_state_transfer_test(struct kunit *test)
{
	vacate_middle_slot(test);
	vcs_unregister_listener(&a->listener);
	a->change = NULL;
	spy_expect(test, a, "");
	peers_complete_recovery();
	fake.hold_msgs = true;
	fake_add_and_publish(test, 5);
	spy_expect(test, a, "");
	cluster = fake_rejoin_with_state(test, cluster, NULL);
	register_spy(test, a);
	spy_expect(test, a, "");
	expect_start(test, "start 3.1 +1;", "1:0 3:2");
}

static void members_have_host_names_test(struct kunit *test)
{
	char local[VCS_NAME_MAX + 1];

	strscpy(local, init_utsname()->nodename, sizeof(local));
	local[strcspn(local, ".")] = '\0';
	vacate_middle_slot(test);
	KUNIT_EXPECT_STREQ(test, a->change->local->hostname, local);
	KUNIT_EXPECT_STREQ(test, a->change->members[1].hostname, "node3");
	KUNIT_EXPECT_STREQ(test, a->change->left[0].hostname, "node2");
}

static struct kunit_case cases[] = {
	KUNIT_CASE(failed_first_start_withdraws_listener_test),
	KUNIT_CASE(first_start_error_is_not_reported_as_eviction_test),
	KUNIT_CASE(failed_later_start_evicts_node_test),
	KUNIT_CASE(failed_start_after_stale_success_evicts_test),
	KUNIT_CASE(failed_later_start_never_leaves_cleanly_test),
	KUNIT_CASE(stop_timeout_is_logged_and_recovery_waits_test),
	KUNIT_CASE(waiting_for_text_appears_in_listener_info_test),
	KUNIT_CASE(full_group_rejects_listener_test),
	KUNIT_CASE(group_of_different_level_rejects_listener_test),
	KUNIT_CASE(listener_with_duplicate_name_is_rejected_test),
	KUNIT_CASE(self_fence_listener_needs_reboot_permission_test),
	KUNIT_CASE(observer_only_provider_rejects_group_listener_test),
	KUNIT_CASE(quorum_changes_reach_group_member_test),
	KUNIT_CASE(quorum_changes_reach_observer_test),
	KUNIT_CASE(quorum_changes_reach_user_space_client_test),
	KUNIT_CASE(fenced_node_is_reported_in_start_test),
	KUNIT_CASE(fence_request_is_asynchronous_test),
	KUNIT_CASE(fencing_local_node_evicts_it_test),
	KUNIT_CASE(generation_or_stale_recovery_id_is_refused_test),
	KUNIT_CASE(listener_can_register_before_cluster_exists_test),
	KUNIT_CASE(view_is_available_right_after_registration_test),
	KUNIT_CASE(registration_survives_failed_join_test),
	KUNIT_CASE(registration_from_ended_waits_for_next_cluster_test),
	KUNIT_CASE(listener_can_unregister_before_cluster_exists_test),
	KUNIT_CASE(listener_can_withdraw_before_cluster_exists_test),
	KUNIT_CASE(callback_may_unregister_and_free_listener_test),
	KUNIT_CASE(withdrawal_calls_ended_exactly_once_test),
	KUNIT_CASE(group_join_waits_for_old_listener_to_leave_test),
	KUNIT_CASE(no_join_request_while_local_fence_is_pending_test),
	KUNIT_CASE(slots_are_stable_and_lowest_free_is_used_test),
	KUNIT_CASE(joiner_takes_freed_group_slot_test),
	KUNIT_CASE(slot_is_not_reused_before_recovery_finishes_test),
	KUNIT_CASE(slots_survive_state_transfer_test),
	KUNIT_CASE(members_have_host_names_test),
	{}
};

VCS_TEST_SUITE(consumer, cases, .init = consumer_test_init, .exit = consumer_test_exit);
