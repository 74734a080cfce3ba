// SPDX-License-Identifier: GPL-2.0-only
/*
 * Tests the phases of a listener during a recovery: stop, waiting for quorum and fencing, start,
 * done and finish. The test simulates the other members of the group.
 */
#include <linux/delay.h>
#include <linux/slab.h>

#include "tests/kunit/fake.h"
#include "vcs/membership/leave.h"
#include "vcs/core/cluster.h"
#include "vcs/fence/priv.h"
#include "vcs/listener/listener.h"
#include "vcs/listener/recovery.h"
#include "suite.h"

/* A single-node cluster and three unregistered listeners. */
struct phase_fixture {
	struct vcs_cluster *cluster;
	struct spy a, b, c;
};

static struct phase_fixture *env;

static int phase_test_init(struct kunit *test)
{
	env = test_alloc(test, sizeof(*env));
	KUNIT_ASSERT_EQ(test, 0, fake_provider_register());
	KUNIT_ASSERT_EQ(test, 0, vcs_register_fence_method(&fake_method));
	env->cluster = fake_join_as_member(test, "fence=kunit");
	return 0;
}

static void phase_test_exit(struct kunit *test)
{
	/* After a failed assertion, a callback may still be blocked. */
	complete_all(&fake.unblock);
	vcs_unregister_listener(&env->a.listener);
	vcs_unregister_listener(&env->b.listener);
	vcs_unregister_listener(&env->c.listener);
	fake_end_cluster(test, env->cluster);
	vcs_unregister_fence_method(&fake_method);
	fake_provider_unregister();
}

static void add_spy(struct kunit *test, struct spy *spy, const char *name, enum vcs_level level)
{
	spy_join(test, env->cluster, spy, name, level);
}

/* Start listener "a", alone in its group. Node 2 is a cluster member but is in no group. */
static struct spy *start_spy_alone(struct kunit *test)
{
	fake_add_and_publish(test, 2);
	add_spy(test, &env->a, "a", VCS_LEVEL_LOCK);
	spy_expect(test, &env->a, "start 2.1* +1;finish 2.1;");
	return &env->a;
}

/* Like start_spy_alone(), but node 2 also joins the group. */
static struct spy *start_spy_with_peer(struct kunit *test)
{
	struct spy *a = start_spy_alone(test);

	fake_peer_join(2, "a", VCS_LEVEL_LOCK);
	fake_peer_report_step(2, "a", VCS_STEP_STOPPED);
	spy_expect(test, a, "stop;start 2.2 +2;");
	fake_peer_report_step(2, "a", VCS_STEP_DONE);
	spy_expect(test, a, "finish 2.2;");
	return a;
}

/*
 * No member starts before all have stopped, and none finishes before all are done (safety.rst, S1).
 */
static void start_and_finish_wait_for_all_members_test(struct kunit *test)
{
	struct spy *a = start_spy_alone(test);

	fake_add_and_publish(test, 3);
	fake_expect_waiting(test, "a", VCS_PHASE_RUNNING, "");
	/* A joining member is treated as already stopped. */
	fake_peer_join(2, "a", VCS_LEVEL_LOCK);
	spy_expect(test, a, "stop;start 3.1 +2;");
	fake_expect_waiting(test, "a", VCS_PHASE_DONE, "start:2");
	fake_peer_report_step(2, "a", VCS_STEP_DONE);
	spy_expect(test, a, "finish 3.1;");
	fake_peer_join(3, "a", VCS_LEVEL_LOCK);
	spy_expect(test, a, "stop;");
	fake_expect_waiting(test, "a", VCS_PHASE_BLOCKED, "stop:2");
	/* A "done" report from a member that has not reported "stopped" is ignored. */
	fake_peer_report_step(2, "a", VCS_STEP_DONE);
	spy_expect(test, a, "");
	fake_peer_report_step(2, "a", VCS_STEP_STOPPED);
	spy_expect(test, a, "start 3.2 +3;");
	fake_peer_report_step(2, "a", VCS_STEP_DONE);
	spy_expect(test, a, "");
	fake_expect_waiting(test, "a", VCS_PHASE_DONE, "start:3");
	fake_peer_report_step(3, "a", VCS_STEP_DONE);
	spy_expect(test, a, "finish 3.2;");
	fake_peer_leave(2, "a");
	spy_expect(test, a, "stop;");
	fake_peer_leave(3, "a");
	spy_expect(test, a, "start 3.4 -2 -3;finish 3.4;");
}

/* Joins and departures of nodes that are not in the group do not affect the group. */
static void changes_outside_group_are_ignored_test(struct kunit *test)
{
	struct spy *a = start_spy_alone(test), *b = &env->b;

	add_spy(test, b, "b", VCS_LEVEL_OBSERVER);
	spy_expect(test, b, "view 2;");
	fake_peer_join(2, "c", VCS_LEVEL_LOCK);
	fake_add_and_publish(test, 3);
	spy_expect(test, b, "view 3;");
	fake_remove_node(2, VCS_LEAVE_FAILED);
	fake_remove_node(3, VCS_LEAVE_CLEAN);
	fake_publish_quorate(test);
	spy_expect(test, b, "view 4;");
	spy_expect(test, a, "");
}

/* A node that joins during a recovery waits until that recovery has finished. */
static void join_waits_for_running_recovery_test(struct kunit *test)
{
	struct spy *a = start_spy_alone(test);

	fake_add_and_publish(test, 3);
	fake_peer_join(2, "a", VCS_LEVEL_LOCK);
	fake_peer_join(3, "a", VCS_LEVEL_LOCK);
	fake_peer_report_step(2, "a", VCS_STEP_STOPPED);
	spy_expect(test, a, "stop;start 3.1 +2;");
	fake_peer_report_step(2, "a", VCS_STEP_DONE);
	spy_expect(test, a, "finish 3.1;stop;");
	fake_peer_report_step(2, "a", VCS_STEP_STOPPED);
	fake_peer_report_step(3, "a", VCS_STEP_STOPPED);
	spy_expect(test, a, "start 3.2 +3;");
}

static void change_during_stop_causes_no_second_stop_test(struct kunit *test)
{
	struct spy *a = start_spy_alone(test);

	KUNIT_EXPECT_EQ(test, -ESTALE, vcs_listener_stopped(&a->listener));
	a->defer_stop = true;
	fake_peer_join(2, "a", VCS_LEVEL_LOCK);
	fake_peer_report_step(2, "a", VCS_STEP_STOPPED);
	spy_expect(test, a, "stop;");
	fake_expect_waiting(test, "a", VCS_PHASE_STOPPING, "stop");
	/* A change during stop() is reported in the next start(), without a second stop(). */
	fake_peer_leave(2, "a");
	spy_expect(test, a, "");
	KUNIT_EXPECT_EQ(test, 0, vcs_listener_stopped(&a->listener));
	KUNIT_EXPECT_EQ(test, -ESTALE, vcs_listener_stopped(&a->listener));
	spy_expect(test, a, "start 2.3 -2;finish 2.3;");
}

static void superseded_start_cannot_be_completed_test(struct kunit *test)
{
	struct spy *a = start_spy_alone(test);

	a->defer_start = true;
	fake_peer_join(2, "a", VCS_LEVEL_LOCK);
	fake_peer_report_step(2, "a", VCS_STEP_STOPPED);
	spy_expect(test, a, "stop;start 2.2 +2;");
	fake_expect_waiting(test, "a", VCS_PHASE_STARTING, "start");
	KUNIT_EXPECT_EQ(test, -ESTALE, spy_complete_start(a, FAKE_SEQ(2, 1)));
	fake_peer_leave(2, "a");
	spy_expect(test, a, "stop;start 2.3 -2;");
	KUNIT_EXPECT_EQ(test, -ESTALE, spy_complete_start(a, FAKE_SEQ(2, 2)));
	KUNIT_EXPECT_EQ(test, 0, spy_complete_start(a, FAKE_SEQ(2, 3)));
	KUNIT_EXPECT_EQ(test, -ESTALE, spy_complete_start(a, FAKE_SEQ(2, 3)));
	spy_expect(test, a, "finish 2.3;");
}

/*
 * If a recovery does not finish, the next recovery reports the same membership changes again, even
 * if some members had already reported "done" (safety.rst, G5).
 */
static void unfinished_change_is_reported_again_test(struct kunit *test)
{
	struct spy *a = start_spy_with_peer(test);

	fake_add_and_publish(test, 3);
	fake_peer_join(3, "a", VCS_LEVEL_LOCK);
	fake_peer_report_step(2, "a", VCS_STEP_STOPPED);
	fake_peer_report_step(3, "a", VCS_STEP_STOPPED);
	spy_expect(test, a, "stop;start 3.1 +3;");
	fake_peer_report_step(2, "a", VCS_STEP_DONE);
	fake_peer_report_step(3, "a", VCS_STEP_DONE);
	spy_expect(test, a, "finish 3.1;");
	a->defer_start = true;
	fake_peer_leave(3, "a");
	fake_peer_report_step(2, "a", VCS_STEP_STOPPED);
	spy_expect(test, a, "stop;start 3.2 -3;");
	fake_peer_report_step(2, "a", VCS_STEP_DONE);
	fake_peer_leave(2, "a");
	spy_expect(test, a, "stop;start 3.3 -2 -3;");
}

/* If a new recovery begins while start() is running, the result of that start() is ignored. */
static void result_of_interrupted_start_is_ignored_test(struct kunit *test)
{
	struct spy *a = &env->a;

	fake_add_and_publish(test, 2);
	fake_peer_join(2, "a", VCS_LEVEL_LOCK);
	fake_peer_report_step(2, "a", VCS_STEP_STOPPED);
	spy_init(a, "a", VCS_LEVEL_LOCK);
	a->hold_start = &fake.unblock;
	spy_register(test, env->cluster, a);
	spy_expect(test, a, "");
	fake_expect_waiting(test, "a", VCS_PHASE_BLOCKED, "recovery");
	fake_peer_report_step(2, "a", VCS_STEP_DONE);
	fake_peer_report_step(2, "a", VCS_STEP_STOPPED);
	wait_for_completion(&a->in_start);
	fake_peer_leave(2, "a");
	spy_expect(test, a, "start 2.2 +1;");
	fake_expect_waiting(test, "a", VCS_PHASE_STOPPING, "stop");
	a->hold_start = NULL;
	complete(&fake.unblock);
	spy_expect(test, a, "stop;start 2.3 +1 -2;finish 2.3;");
}

/* After a node failure, the group at the lower level finishes its recovery first. */
static void lower_level_group_recovers_first_test(struct kunit *test)
{
	struct vcs_fence_request *request;
	struct spy *a = start_spy_with_peer(test), *fs = &env->b, *c = &env->c;

	fake_peer_join(2, "fs", VCS_LEVEL_FS);
	fake_peer_report_step(2, "fs", VCS_STEP_STOPPED);
	fake_peer_report_step(2, "fs", VCS_STEP_DONE);
	add_spy(test, fs, "fs", VCS_LEVEL_FS);
	spy_expect(test, fs, "");
	fake_peer_report_step(2, "fs", VCS_STEP_STOPPED);
	spy_expect(test, fs, "start 2.4 +1;");
	fake_peer_report_step(2, "fs", VCS_STEP_DONE);
	spy_expect(test, fs, "finish 2.4;");
	add_spy(test, c, "c", VCS_LEVEL_USER);
	spy_expect(test, c, "start 2.5* +1;finish 2.5;");

	a->defer_start = true;
	fake_remove_node(2, VCS_LEAVE_FAILED);
	fake_publish_quorate(test);
	request = fake_method_await_request(test);
	vcs_fence_done(request, VCS_FENCE_SUCCESS, "off");
	spy_expect(test, a, "stop;start 3.1 !2;");
	spy_expect(test, fs, "stop;");
	fake_expect_waiting(test, "fs", VCS_PHASE_BLOCKED, "recovery:a");
	spy_expect(test, c, "");
	KUNIT_EXPECT_EQ(test, 0, spy_complete_start(a, FAKE_SEQ(3, 1)));
	spy_expect(test, a, "finish 3.1;");
	spy_expect(test, fs, "start 3.2 !2;finish 3.2;");
}

/* Node 1 is only in the lock-level group. Node 3 fails, and node 2 is slow to stop a filesystem. */
static void lower_level_waits_for_higher_level_to_stop_test(struct kunit *test)
{
	struct spy *a = start_spy_with_peer(test);

	fake_add_and_publish(test, 3);
	fake_peer_join(3, "a", VCS_LEVEL_LOCK);
	fake_peer_report_step(2, "a", VCS_STEP_STOPPED);
	spy_expect(test, a, "stop;start 3.1 +3;");
	fake_peer_report_step(2, "a", VCS_STEP_DONE);
	fake_peer_report_step(3, "a", VCS_STEP_DONE);
	spy_expect(test, a, "finish 3.1;");
	fake_peer_join(3, "fs", VCS_LEVEL_FS);
	fake_peer_report_step(3, "fs", VCS_STEP_DONE);
	fake_peer_join(2, "fs", VCS_LEVEL_FS);
	/* This group has not lost node 3, so its member never needs to stop. */
	fake_peer_join(2, "other", VCS_LEVEL_USER);

	fake_remove_node(3, VCS_LEAVE_FAILED);
	fake_publish_quorate(test);
	vcs_fence_done(fake_method_await_request(test), VCS_FENCE_SUCCESS, "off");
	fake_peer_report_step(2, "a", VCS_STEP_STOPPED);
	spy_expect(test, a, "stop;");
	fake_expect_waiting(test, "a", VCS_PHASE_BLOCKED, "stop:2");
	fake_peer_report_step(2, "fs", VCS_STEP_STOPPED);
	spy_expect(test, a, "start 4.1 !3;");
}

/* Loss of quorum stops no listener, but no listener starts without quorum. */
static void start_waits_for_quorum_test(struct kunit *test)
{
	struct spy *a = start_spy_alone(test), *b = &env->b;

	KUNIT_EXPECT_TRUE(test, vcs_cluster_is_quorate(env->cluster));
	KUNIT_EXPECT_EQ(test, 0, fake_set_quorate(false));
	KUNIT_EXPECT_FALSE(test, vcs_cluster_is_quorate(env->cluster));
	spy_expect(test, a, "");
	add_spy(test, b, "b", VCS_LEVEL_LOCK);
	spy_expect(test, b, "");
	fake_expect_waiting(test, "b", VCS_PHASE_BLOCKED, "quorum");
	KUNIT_EXPECT_EQ(test, 0, fake_set_quorate(true));
	spy_expect(test, b, "start 2.2* +1;finish 2.2;");
	/* Quorum that was reported for the previous view does not apply to the new view. */
	fake_add_node(3);
	KUNIT_EXPECT_EQ(test, 0, fake_publish_view());
	fake_expect_log(test, env->cluster, VCS_LOG_SYNC,
			"state transfer for generation 3 from {node 1} is complete");
	fake_peer_join(3, "a", VCS_LEVEL_LOCK);
	fake_peer_report_step(3, "a", VCS_STEP_STOPPED);
	spy_expect(test, a, "stop;");
	fake_expect_waiting(test, "a", VCS_PHASE_BLOCKED, "quorum");
	KUNIT_EXPECT_EQ(test, 0, fake_set_quorate(true));
	spy_expect(test, a, "start 3.1 +3;");
}

/* No listener starts until the failed member has been fenced (safety.rst, S2). */
static void start_waits_for_fence_test(struct kunit *test)
{
	struct vcs_fence_request *request;
	struct spy *a = start_spy_with_peer(test);

	fake_remove_node(2, VCS_LEAVE_FAILED);
	fake_publish_quorate(test);
	request = fake_method_await_request(test);
	KUNIT_EXPECT_EQ(test, request->nodeid, 2);
	spy_expect(test, a, "stop;");
	fake_expect_waiting(test, "a", VCS_PHASE_BLOCKED, "fence:2");
	/* Any fence result other than success keeps the listener blocked. */
	KUNIT_EXPECT_EQ(test, -EAGAIN, vcs_may_join(env->cluster, 2, true));
	vcs_fence_done(request, VCS_FENCE_FAILED, "no");
	spy_expect(test, a, "");
	KUNIT_EXPECT_EQ(test, -EAGAIN, vcs_may_join(env->cluster, 2, false));
	request = fake_method_await_request(test);
	vcs_fence_done(request, VCS_FENCE_UNKNOWN, "eh");
	request = fake_method_await_request(test);
	spy_expect(test, a, "");
	fake_expect_waiting(test, "a", VCS_PHASE_BLOCKED, "fence:2");
	vcs_fence_done(request, VCS_FENCE_SUCCESS, "off");
	spy_expect(test, a, "start 3.1 !2;finish 3.1;");
}

/* since_ms restarts when the reason for the listener's wait changes, even within a phase. */
static void new_wait_reason_resets_since_ms_test(struct kunit *test)
{
	struct spy *a = start_spy_with_peer(test);
	struct vcs_listener_info info;

	fake_remove_node(2, VCS_LEAVE_FAILED);
	fake_publish_quorate(test);
	fake_method_await_request(test);
	spy_expect(test, a, "stop;");
	fake_expect_waiting(test, "a", VCS_PHASE_BLOCKED, "fence:2");
	msleep(2 * MSEC_PER_SEC);
	KUNIT_EXPECT_EQ(test, 0, fake_set_quorate(false));
	spy_expect(test, a, "");
	fake_expect_waiting(test, "a", VCS_PHASE_BLOCKED, "quorum");
	mutex_lock(&env->cluster->lock);
	KUNIT_EXPECT_EQ(test, 0, vcs_listener_get_info_locked(env->cluster, 0, &info));
	mutex_unlock(&env->cluster->lock);
	KUNIT_EXPECT_LT(test, info.since_ms, 2 * MSEC_PER_SEC);
}

/*
 * If a view replaces a node's incarnation with a new one, the old incarnation counts as failed and
 * must be fenced (safety.rst, S2 and S5).
 */
static void replaced_incarnation_is_fenced_test(struct kunit *test)
{
	struct spy *a = start_spy_with_peer(test);

	fake_remove_node(2, VCS_LEAVE_REMOVED);
	fake_add_node(2);
	KUNIT_EXPECT_EQ(test, 0, fake_publish_view());
	spy_expect(test, a, "stop;");
	/* No fence begins before this view is quorate. */
	KUNIT_EXPECT_EQ(test, 0, vcs_may_join(env->cluster, 2, true));
	KUNIT_EXPECT_EQ(test, 0, fake_set_quorate(true));
	spy_expect(test, a, "");
	vcs_fence_done(fake_method_await_request(test), VCS_FENCE_SUCCESS, "off");
	spy_expect(test, a, "start 3.1 !2;finish 3.1;");
}

/*
 * A node is removed from the view while a request to fence it is in flight. The node may still be
 * running, so it must still be fenced (safety.rst, S3).
 */
static void node_removed_during_request_is_still_fenced_test(struct kunit *test)
{
	struct spy *a = start_spy_alone(test);

	fake.hold_msgs = true;
	KUNIT_EXPECT_EQ(test, 0, vcs_fence_node(&a->listener, 2, 1, "test"));
	fake_remove_node(2, VCS_LEAVE_REMOVED);
	fake_publish_quorate(test);
	fake_release_msgs();
	KUNIT_EXPECT_EQ(test, fake_method_await_request(test)->nodeid, 2);
}

/*
 * This group needs a power fence. After a storage fence, the group does not start, either before or
 * after the target is removed from the view (safety.rst, S4).
 */
static void storage_fence_does_not_replace_power_fence_test(struct kunit *test)
{
	struct spy *a = start_spy_with_peer(test);
	struct vcs_fence_request *request;

	KUNIT_EXPECT_EQ(test, 0, vcs_fence_node(&a->listener, 2, 1, "test"));
	request = fake_method_await_request(test);
	request->lease_ms = 600000;
	vcs_fence_done(request, VCS_FENCE_STORAGE, "cut");
	spy_expect(test, a, "");
	fake_remove_node(2, VCS_LEAVE_FAILED);
	fake_publish_quorate(test);
	request = fake_method_await_request(test);
	KUNIT_EXPECT_TRUE(test, request->need_power_off);
	KUNIT_EXPECT_EQ(test, request->lease_ms, 0);
	spy_expect(test, a, "stop;");
	vcs_fence_done(request, VCS_FENCE_SUCCESS, "off");
	spy_expect(test, a, "start 3.1 !2;finish 3.1;");
}

/* A fenced node counts as failed even if it is still in the view, and cannot rejoin the group. */
static void fenced_member_is_treated_as_failed_test(struct kunit *test)
{
	struct spy *a = start_spy_with_peer(test);

	KUNIT_EXPECT_EQ(test, 0, vcs_fence_node(&a->listener, 2, 1, "test"));
	spy_expect(test, a, "");
	vcs_fence_done(fake_method_await_request(test), VCS_FENCE_SUCCESS, "off");
	spy_expect(test, a, "stop;start 2.3 !2;finish 2.3;");
	fake_peer_join(2, "a", VCS_LEVEL_LOCK);
	spy_expect(test, a, "");
}

/*
 * After the fence list has overflowed, the pending fences are unknown, so no listener starts
 * (safety.rst, G4).
 */
static void fence_list_overflow_blocks_start_test(struct kunit *test)
{
	env->cluster->fences->list.overflow = true;
	add_spy(test, &env->a, "a", VCS_LEVEL_FS);
	spy_expect(test, &env->a, "");
}

/* A failed node that was not in any group needs no fence. */
static void stateless_node_needs_no_fence_test(struct kunit *test)
{
	struct spy *a = &env->a;

	fake_add_and_publish(test, 2);
	fake_remove_node(2, VCS_LEAVE_FAILED);
	fake_publish_quorate(test);
	add_spy(test, a, "a", VCS_LEVEL_FS);
	spy_expect(test, a, "start 3.1* +1;finish 3.1;");
	KUNIT_EXPECT_EQ(test, 0, vcs_may_join(env->cluster, 2, false));
}

/*
 * The first recovery of a new group waits for all pending fences, because any failed node may have
 * been a member of that group.
 */
static void first_start_waits_for_fences_test(struct kunit *test)
{
	struct vcs_fence_request *request;
	struct spy *a = &env->a;

	fake_add_and_publish(test, 2);
	fake_fail_and_publish(test, 2);
	request = fake_method_await_request(test);
	add_spy(test, a, "a", VCS_LEVEL_FS);
	spy_expect(test, a, "");
	fake_expect_waiting(test, "a", VCS_PHASE_BLOCKED, "fence:2");
	vcs_fence_done(request, VCS_FENCE_STORAGE, "cut");
	request = fake_method_await_request(test);
	spy_expect(test, a, "");
	vcs_fence_done(request, VCS_FENCE_SUCCESS, "off");
	spy_expect(test, a, "start 3.1* +1;finish 3.1;");
}

/*
 * A withdrawal is ignored during system shutdown, because an I/O error at that time does not prove
 * that the listener's I/O has ended.
 */
static void withdrawal_is_ignored_during_shutdown_test(struct kunit *test)
{
	const struct vcs_slot *slot = env->cluster->groups->groups[0].slots;
	struct spy *a = start_spy_with_peer(test);

	system_state = SYSTEM_RESTART;
	vcs_listener_withdraw(&a->listener);
	spy_expect(test, a, "");
	KUNIT_EXPECT_EQ(test, slot->nodeid, 1);
	KUNIT_EXPECT_EQ(test, slot->state, VCS_SLOT_MEMBER);
	system_state = SYSTEM_RUNNING;
}

/* A withdrawn listener's ended() is called once the other members have recovered its state. */
static void withdrawn_listener_ends_after_recovery_test(struct kunit *test)
{
	struct spy *a = start_spy_with_peer(test);

	vcs_listener_withdraw(&a->listener);
	spy_expect(test, a, "");
	fake_expect_waiting(test, "a", VCS_PHASE_WITHDRAWN, "");
	KUNIT_EXPECT_EQ(test, env->cluster->groups->groups->slots->state, VCS_SLOT_WITHDRAWN);
	fake_peer_report_step(2, "a", VCS_STEP_STOPPED);
	fake_peer_report_step(2, "a", VCS_STEP_DONE);
	spy_expect(test, a, "ended 0;");
	vcs_unregister_listener(&a->listener);
	add_spy(test, a, "a", VCS_LEVEL_LOCK);
	spy_expect(test, a, "");
	fake_peer_report_step(2, "a", VCS_STEP_STOPPED);
	spy_expect(test, a, "start 2.4 +1;");
}

static void rejoin_completes_fence_test(struct kunit *test)
{
	struct spy *a = start_spy_with_peer(test);

	fake_remove_node(2, VCS_LEAVE_FAILED);
	fake_publish_quorate(test);
	spy_expect(test, a, "stop;");
	fake_add_prev_fenced(2);
	fake_publish_quorate(test);
	spy_expect(test, a, "start 3.1 !2;finish 3.1;");

	/* VCS_MEMBER_PREV_FENCED applies only to a node's earlier incarnations (safety.rst, S4). */
	KUNIT_EXPECT_EQ(test, 0, vcs_fence_node(&a->listener, 2, 2, "test"));
	spy_expect(test, a, "");
	fake_publish_quorate(test);
	KUNIT_EXPECT_TRUE(test, fake_fence_is_pending(env->cluster, 2, 2));
}

static void start_waits_for_state_transfer_test(struct kunit *test)
{
	struct spy *a = start_spy_with_peer(test), *b = &env->b;

	add_spy(test, b, "b", VCS_LEVEL_OBSERVER);
	spy_expect(test, b, "view 2;");
	fake.hold_msgs = true;
	fake_remove_node(2, VCS_LEAVE_CLEAN);
	fake_add_node(3);
	fake_publish_quorate(test);
	spy_expect(test, a, "stop;");
	spy_expect(test, b, "view 3;");
	fake_expect_waiting(test, "a", VCS_PHASE_BLOCKED, "sync");
	fake_release_msgs();
	spy_expect(test, a, "start 3.1 -2;finish 3.1;");
}

/* Node 1 sends its state, rejoins, and receives that state as if from node 2 (safety.rst, G4). */
static void state_transfer_restores_groups_and_fences_test(struct kunit *test)
{
	struct vcs_group *sent = test_alloc(test, sizeof(*sent));
	struct spy *a;

	fake_add_node(3);
	a = start_spy_with_peer(test);
	fake_peer_join(3, "a", VCS_LEVEL_LOCK);
	KUNIT_EXPECT_EQ(test, 0, vcs_fence_node(&a->listener, 2, 2, "test"));
	vcs_fence_done(fake_method_await_request(test), VCS_FENCE_STORAGE, "cut");
	spy_expect(test, &env->a, "stop;");
	fake_remove_node(3, VCS_LEAVE_FAILED);
	fake_publish_quorate(test);
	fake_peer_send(2, "a", false, "held");
	fake.hold_msgs = true;
	fake_add_and_publish(test, 4);
	spy_expect(test, &env->a, "");
	*sent = env->cluster->groups->groups[0];
	vcs_unregister_listener(&a->listener);
	env->cluster = fake_rejoin_with_state(test, env->cluster, "fence=manual");
	KUNIT_EXPECT_EQ(test, 0, memcmp(sent, env->cluster->groups->groups, sizeof(*sent)));
	KUNIT_EXPECT_TRUE(test, fake_fence_is_pending(env->cluster, 2, 2));
	KUNIT_EXPECT_TRUE(test, fake_fence_is_pending(env->cluster, 3, 1));
}

static void lost_provider_blocks_start_test(struct kunit *test)
{
	struct spy *a = start_spy_alone(test), *b = &env->b;

	vcs_provider_lost(env->cluster, 0, "test");
	KUNIT_EXPECT_EQ(test, env->cluster->state, VCS_CLUSTER_SUSPENDED);
	KUNIT_EXPECT_FALSE(test, vcs_cluster_is_quorate(env->cluster));
	add_spy(test, b, "b", VCS_LEVEL_LOCK);
	spy_expect(test, b, "");
	fake_expect_waiting(test, "b", VCS_PHASE_BLOCKED, "provider");
	vcs_provider_resume(env->cluster);
	KUNIT_EXPECT_TRUE(test, vcs_cluster_is_quorate(env->cluster));
	spy_expect(test, b, "start 2.2* +1;finish 2.2;");

	/* Once the provider's grace period has expired, quorum is lost. No listener is stopped. */
	vcs_provider_lost(env->cluster, 0, "test");
	KUNIT_EXPECT_EQ(test, 0, fake_set_quorate(false));
	fake_expect_log(test, env->cluster, VCS_LOG_QUORUM,
			"the provider did not reconnect in time; the other members may continue without this node");
	KUNIT_EXPECT_EQ(test, 0, fake_set_quorate(true));
	KUNIT_EXPECT_FALSE(test, vcs_cluster_is_quorate(env->cluster));
	vcs_provider_resume(env->cluster);
	spy_expect(test, a, "");
	spy_expect(test, b, "");
}

static struct completion *stop_go;

/* Report "stopped" and then block, so that the next start() is ready but cannot be called. */
static void blocking_stop(struct vcs_listener *listener)
{
	vcs_listener_stopped(listener);
	wait_for_completion(stop_go);
}

static void begin_blocking_stop(struct kunit *test, struct completion *go)
{
	struct spy *a = start_spy_alone(test);

	a->ops.stop = blocking_stop;
	stop_go = go;
	fake_peer_join(2, "a", VCS_LEVEL_LOCK);
	fake_peer_report_step(2, "a", VCS_STEP_STOPPED);
	spy_expect(test, a, "");
	fake_expect_waiting(test, "a", VCS_PHASE_STARTING, "start");
}

/* Return a listener whose start() is blocked on @go. */
static struct spy *begin_blocking_start(struct kunit *test, struct completion *go)
{
	struct spy *a = start_spy_alone(test);

	a->hold_start = go;
	reinit_completion(&a->in_start);
	fake_peer_join(2, "a", VCS_LEVEL_LOCK);
	fake_peer_report_step(2, "a", VCS_STEP_STOPPED);
	wait_for_completion(&a->in_start);
	return a;
}

/* A listener cannot complete a stop before its stop() has been called (safety.rst, G1). */
static void stopped_before_stop_callback_is_refused_test(struct kunit *test)
{
	struct spy *a = begin_blocking_start(test, &fake.unblock);

	vcs_listener_resync(&a->listener);
	KUNIT_EXPECT_EQ(test, -ESTALE, vcs_listener_stopped(&a->listener));
	complete_all(&fake.unblock);
	vcs_unregister_listener(&a->listener);
}

static void withdraw_and_block(struct vcs_listener *listener)
{
	vcs_listener_withdraw(listener);
	wait_for_completion(stop_go);
}

/*
 * The other members are not told of a withdrawal while a callback runs. The callback may still
 * start I/O, so those members must not recover yet.
 */
static void withdrawal_waits_for_running_callback_test(struct kunit *test)
{
	const struct vcs_slot *slot = env->cluster->groups->groups[0].slots;
	struct spy *a = start_spy_alone(test);

	a->ops.stop = withdraw_and_block;
	stop_go = &fake.unblock;
	fake_peer_join(2, "a", VCS_LEVEL_LOCK);
	spy_expect(test, a, "");
	fake_expect_waiting(test, "a", VCS_PHASE_WITHDRAWN, "");
	KUNIT_EXPECT_EQ(test, slot->nodeid, 1);
	KUNIT_EXPECT_EQ(test, slot->state, VCS_SLOT_MEMBER);
	complete_all(&fake.unblock);
	vcs_unregister_listener(&a->listener);
}

/* A queued start() is cancelled if its preconditions no longer hold (safety.rst, G2). */
static void expect_start_cancelled(struct kunit *test, struct completion *go, const char *wait_cond)
{
	complete_all(go);
	spy_expect(test, &env->a, "");
	fake_expect_waiting(test, "a", VCS_PHASE_BLOCKED, wait_cond);
}

static void lost_provider_cancels_queued_start_test(struct kunit *test)
{
	begin_blocking_stop(test, &fake.unblock);
	vcs_provider_lost(env->cluster, 0, "test");
	expect_start_cancelled(test, &fake.unblock, "provider");
	vcs_provider_resume(env->cluster);
	spy_expect(test, &env->a, "start 2.2 +2;");
}

static void quorum_loss_cancels_queued_start_test(struct kunit *test)
{
	begin_blocking_stop(test, &fake.unblock);
	KUNIT_EXPECT_EQ(test, 0, fake_set_quorate(false));
	expect_start_cancelled(test, &fake.unblock, "quorum");
}

static void new_view_cancels_queued_start_test(struct kunit *test)
{
	begin_blocking_stop(test, &fake.unblock);
	KUNIT_EXPECT_EQ(test, 0, fake_publish_view());
	expect_start_cancelled(test, &fake.unblock, "quorum");
}

static void leave_cancels_queued_start_test(struct kunit *test)
{
	struct spy *a = &env->a;

	begin_blocking_stop(test, &fake.unblock);
	KUNIT_EXPECT_EQ(test, 0, vcs_cluster_leave(env->cluster, true));
	complete_all(&fake.unblock);
	spy_expect(test, a, "evicted;");
}

static void slow_start_does_not_evict_node_test(struct kunit *test)
{
	struct vcs_listener_info info;
	struct spy *a = &env->a;

	spy_init(a, "a", VCS_LEVEL_LOCK);
	a->defer_start = true;
	spy_register(test, env->cluster, a);
	spy_expect(test, a, "start 1.1* +1;");
	msleep(31 * MSEC_PER_SEC);
	mutex_lock(&env->cluster->lock);
	KUNIT_EXPECT_EQ(test, 0, vcs_listener_get_info_locked(env->cluster, 0, &info));
	mutex_unlock(&env->cluster->lock);
	KUNIT_EXPECT_GT(test, info.since_ms, 30 * MSEC_PER_SEC);
	KUNIT_EXPECT_EQ(test, env->cluster->state, VCS_CLUSTER_MEMBER);
	KUNIT_EXPECT_EQ(test, 0, spy_complete_start(a, FAKE_SEQ(1, 1)));
	spy_expect(test, a, "finish 1.1;");
}

static struct kunit_case cases[] = {
	KUNIT_CASE(start_and_finish_wait_for_all_members_test),
	KUNIT_CASE(changes_outside_group_are_ignored_test),
	KUNIT_CASE(join_waits_for_running_recovery_test),
	KUNIT_CASE(change_during_stop_causes_no_second_stop_test),
	KUNIT_CASE(superseded_start_cannot_be_completed_test),
	KUNIT_CASE(unfinished_change_is_reported_again_test),
	KUNIT_CASE(result_of_interrupted_start_is_ignored_test),
	KUNIT_CASE(lower_level_group_recovers_first_test),
	KUNIT_CASE(lower_level_waits_for_higher_level_to_stop_test),
	KUNIT_CASE(start_waits_for_quorum_test),
	KUNIT_CASE(start_waits_for_fence_test),
	KUNIT_CASE(new_wait_reason_resets_since_ms_test),
	KUNIT_CASE(replaced_incarnation_is_fenced_test),
	KUNIT_CASE(node_removed_during_request_is_still_fenced_test),
	KUNIT_CASE(storage_fence_does_not_replace_power_fence_test),
	KUNIT_CASE(fenced_member_is_treated_as_failed_test),
	KUNIT_CASE(fence_list_overflow_blocks_start_test),
	KUNIT_CASE(stateless_node_needs_no_fence_test),
	KUNIT_CASE(first_start_waits_for_fences_test),
	KUNIT_CASE(withdrawal_is_ignored_during_shutdown_test),
	KUNIT_CASE(withdrawn_listener_ends_after_recovery_test),
	KUNIT_CASE(rejoin_completes_fence_test),
	KUNIT_CASE(start_waits_for_state_transfer_test),
	KUNIT_CASE(state_transfer_restores_groups_and_fences_test),
	KUNIT_CASE(lost_provider_blocks_start_test),
	KUNIT_CASE(stopped_before_stop_callback_is_refused_test),
	KUNIT_CASE(withdrawal_waits_for_running_callback_test),
	KUNIT_CASE(lost_provider_cancels_queued_start_test),
	KUNIT_CASE(quorum_loss_cancels_queued_start_test),
	KUNIT_CASE(new_view_cancels_queued_start_test),
	KUNIT_CASE(leave_cancels_queued_start_test),
	KUNIT_CASE(slow_start_does_not_evict_node_test),
	{}
};

VCS_TEST_SUITE(phase, cases, .init = phase_test_init, .exit = phase_test_exit);
