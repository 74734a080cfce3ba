// SPDX-License-Identifier: GPL-2.0-only
/*
 * Listeners that are led through the rounds of their group: stop, gates, start, done, finish.
 * The group's other members are played by the test.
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

/* What a test has: a cluster with this node alone, and room for listeners. */
struct bench {
	struct vcs_cluster *cluster;
	struct spy a, b, c;
};

static struct bench *bench;

static int init(struct kunit *test)
{
	bench = test_alloc(test, sizeof(*bench));
	KUNIT_ASSERT_EQ(test, 0, fake_provider_register());
	KUNIT_ASSERT_EQ(test, 0, vcs_register_fence_method(&fake_method));
	bench->cluster = fake_member(test, "fence=kunit");
	return 0;
}

static void leave(struct spy *spy)
{
	if (spy->listener.state)
		vcs_unregister_listener(&spy->listener);
}

static void exit(struct kunit *test)
{
	/* After a failed assertion, a callback may still be blocked. */
	complete_all(&fake.unblock);
	leave(&bench->a);
	leave(&bench->b);
	leave(&bench->c);
	fake_end(test, bench->cluster);
	vcs_unregister_fence_method(&fake_method);
	fake_provider_unregister();
}

static void add_spy(struct kunit *test, struct spy *spy, const char *name,
		    enum vcs_level level)
{
	spy_join(test, bench->cluster, spy, name, level);
}

/* Which listener waits for what; "" when it waits for nothing. */
static void expect_waiting(struct kunit *test, const char *name,
			   enum vcs_phase phase, const char *what)
{
	struct vcs_listener_info info;
	u32 i;

	mutex_lock(&bench->cluster->lock);
	for (i = 0; !vcs_listener_info_locked(bench->cluster, i, &info); i++)
		if (!strcmp(info.name, name))
			break;
	mutex_unlock(&bench->cluster->lock);
	KUNIT_EXPECT_STREQ(test, info.name, name);
	KUNIT_EXPECT_EQ_MSG(test, info.phase, phase, "%s", name);
	KUNIT_EXPECT_STREQ_MSG(test, info.waiting_for, what, "%s", name);
}

/* A listener "a" that runs, alone in its group, and node 2, which is in no group. */
static struct spy *running_spy(struct kunit *test)
{
	fake_step_add(test, 2);
	add_spy(test, &bench->a, "a", VCS_LEVEL_LOCK);
	spy_expect(test, &bench->a, "start 2.1* +1;finish 2.1;");
	return &bench->a;
}

/* The same with a listener of node 2 in the group. */
static struct spy *spy_with_peer(struct kunit *test)
{
	struct spy *a = running_spy(test);

	fake_peer_join(2, "a", VCS_LEVEL_LOCK);
	fake_peer_step(2, "a", VCS_STEP_STOPPED);
	spy_expect(test, a, "stop;start 2.2 +2;");
	fake_peer_step(2, "a", VCS_STEP_DONE);
	spy_expect(test, a, "finish 2.2;");
	return a;
}

/* S1: none starts before all have stopped, and none finishes before all are done. */
static void round_test(struct kunit *test)
{
	struct spy *a = running_spy(test);

	fake_step_add(test, 3);
	expect_waiting(test, "a", VCS_PHASE_RUNNING, "");
	/* Who comes in has stopped. */
	fake_peer_join(2, "a", VCS_LEVEL_LOCK);
	spy_expect(test, a, "stop;start 3.1 +2;");
	expect_waiting(test, "a", VCS_PHASE_DONE, "start:2");
	fake_peer_step(2, "a", VCS_STEP_DONE);
	spy_expect(test, a, "finish 3.1;");
	fake_peer_join(3, "a", VCS_LEVEL_LOCK);
	spy_expect(test, a, "stop;");
	expect_waiting(test, "a", VCS_PHASE_BLOCKED, "stop:2");
	/* It cannot be done before it has stopped. */
	fake_peer_step(2, "a", VCS_STEP_DONE);
	spy_expect(test, a, "");
	fake_peer_step(2, "a", VCS_STEP_STOPPED);
	spy_expect(test, a, "start 3.2 +3;");
	fake_peer_step(2, "a", VCS_STEP_DONE);
	spy_expect(test, a, "");
	expect_waiting(test, "a", VCS_PHASE_DONE, "start:3");
	fake_peer_step(3, "a", VCS_STEP_DONE);
	spy_expect(test, a, "finish 3.2;");
	fake_peer_leave(2, "a");
	spy_expect(test, a, "stop;");
	fake_peer_leave(3, "a");
	spy_expect(test, a, "start 3.4 -2 -3;finish 3.4;");
}

/* Nodes that are not in the group are none of its business. */
static void others_test(struct kunit *test)
{
	struct spy *a = running_spy(test), *b = &bench->b;

	add_spy(test, b, "b", VCS_LEVEL_OBSERVER);
	spy_expect(test, b, "start 2.0 +1 +2;finish 2.0;");
	fake_peer_join(2, "c", VCS_LEVEL_LOCK);
	fake_step_add(test, 3);
	spy_expect(test, b, "stop;start 3.0 +3;finish 3.0;");
	fake_remove(2, VCS_LEAVE_FAILED);
	fake_remove(3, VCS_LEAVE_CLEAN);
	fake_step(test);
	spy_expect(test, b, "stop;start 4.0 -3 !2;finish 4.0;");
	spy_expect(test, a, "");
}

/* Who comes while a round is under way waits for its end. */
static void late_test(struct kunit *test)
{
	struct spy *a = running_spy(test);

	fake_step_add(test, 3);
	fake_peer_join(2, "a", VCS_LEVEL_LOCK);
	fake_peer_join(3, "a", VCS_LEVEL_LOCK);
	fake_peer_step(2, "a", VCS_STEP_STOPPED);
	spy_expect(test, a, "stop;start 3.1 +2;");
	fake_peer_step(2, "a", VCS_STEP_DONE);
	spy_expect(test, a, "finish 3.1;stop;");
	fake_peer_step(2, "a", VCS_STEP_STOPPED);
	fake_peer_step(3, "a", VCS_STEP_STOPPED);
	spy_expect(test, a, "start 3.2 +3;");
}

static void slow_stop_test(struct kunit *test)
{
	struct spy *a = running_spy(test);

	KUNIT_EXPECT_EQ(test, -EINVAL, vcs_listener_stopped(&a->listener));
	a->stop_ret = -EINPROGRESS;
	fake_peer_join(2, "a", VCS_LEVEL_LOCK);
	fake_peer_step(2, "a", VCS_STEP_STOPPED);
	spy_expect(test, a, "stop;");
	expect_waiting(test, "a", VCS_PHASE_STOPPING, "stop");
	/* What comes while it stops is told later; there is no second stop. */
	fake_peer_leave(2, "a");
	spy_expect(test, a, "");
	KUNIT_EXPECT_EQ(test, 0, vcs_listener_stopped(&a->listener));
	KUNIT_EXPECT_EQ(test, -EINVAL, vcs_listener_stopped(&a->listener));
	spy_expect(test, a, "start 2.3 -2;finish 2.3;");
}

static void overtaken_start_test(struct kunit *test)
{
	struct spy *a = running_spy(test);

	a->start_ret = -EINPROGRESS;
	fake_peer_join(2, "a", VCS_LEVEL_LOCK);
	fake_peer_step(2, "a", VCS_STEP_STOPPED);
	spy_expect(test, a, "stop;start 2.2 +2;");
	expect_waiting(test, "a", VCS_PHASE_STARTING, "start");
	KUNIT_EXPECT_EQ(test, -ESTALE,
			vcs_listener_done(&a->listener, FAKE_SEQ(2, 1)));
	fake_peer_leave(2, "a");
	spy_expect(test, a, "stop;start 2.3 -2;");
	KUNIT_EXPECT_EQ(test, -ESTALE,
			vcs_listener_done(&a->listener, FAKE_SEQ(2, 2)));
	KUNIT_EXPECT_EQ(test, 0,
			vcs_listener_done(&a->listener, FAKE_SEQ(2, 3)));
	KUNIT_EXPECT_EQ(test, -ESTALE,
			vcs_listener_done(&a->listener, FAKE_SEQ(2, 3)));
	spy_expect(test, a, "finish 2.3;");
}

/* G5: a round that does not finish is told again, though some were done with it. */
static void repeated_test(struct kunit *test)
{
	struct spy *a = spy_with_peer(test);

	fake_step_add(test, 3);
	fake_peer_join(3, "a", VCS_LEVEL_LOCK);
	fake_peer_step(2, "a", VCS_STEP_STOPPED);
	fake_peer_step(3, "a", VCS_STEP_STOPPED);
	spy_expect(test, a, "stop;start 3.1 +3;");
	fake_peer_step(2, "a", VCS_STEP_DONE);
	fake_peer_step(3, "a", VCS_STEP_DONE);
	spy_expect(test, a, "finish 3.1;");
	a->start_ret = -EINPROGRESS;
	fake_peer_leave(3, "a");
	fake_peer_step(2, "a", VCS_STEP_STOPPED);
	spy_expect(test, a, "stop;start 3.2 -3;");
	fake_peer_step(2, "a", VCS_STEP_DONE);
	fake_peer_leave(2, "a");
	spy_expect(test, a, "stop;start 3.3 -2 -3;");
}

/* A round while start() itself runs: its answer, late, means nothing. */
static void blocked_start_test(struct kunit *test)
{
	struct spy *a = &bench->a;

	fake_step_add(test, 2);
	fake_peer_join(2, "a", VCS_LEVEL_LOCK);
	fake_peer_step(2, "a", VCS_STEP_STOPPED);
	spy_init(a, "a", VCS_LEVEL_LOCK);
	a->hold_start = &fake.unblock;
	spy_register(test, bench->cluster, a);
	spy_expect(test, a, "");
	expect_waiting(test, "a", VCS_PHASE_BLOCKED, "recovery");
	fake_peer_step(2, "a", VCS_STEP_DONE);
	fake_peer_step(2, "a", VCS_STEP_STOPPED);
	wait_for_completion(&a->in_start);
	fake_peer_leave(2, "a");
	spy_expect(test, a, "start 2.2 +1;");
	expect_waiting(test, "a", VCS_PHASE_STOPPING, "stop");
	a->hold_start = NULL;
	complete(&fake.unblock);
	spy_expect(test, a, "stop;start 2.3 +1 -2;finish 2.3;");
}

static void start_error_test(struct kunit *test)
{
	struct spy *a = running_spy(test);

	a->start_ret = -EIO;
	a->stop_ret = -EIO;	/* taken as 0 */
	fake_peer_join(2, "a", VCS_LEVEL_LOCK);
	fake_peer_step(2, "a", VCS_STEP_STOPPED);
	spy_expect(test, a, "stop;start 2.2 +2;");
	expect_waiting(test, "a", VCS_PHASE_STARTING, "start");
	a->start_ret = 0;
	fake_peer_leave(2, "a");
	spy_expect(test, a, "stop;start 2.3 -2;finish 2.3;");
}

/* What the loss of one node began, the lower level ends first. */
static void levels_test(struct kunit *test)
{
	struct vcs_fence_request *request;
	struct spy *a = spy_with_peer(test), *fs = &bench->b, *c = &bench->c;

	fake_peer_join(2, "fs", VCS_LEVEL_FS);
	fake_peer_step(2, "fs", VCS_STEP_STOPPED);
	fake_peer_step(2, "fs", VCS_STEP_DONE);
	add_spy(test, fs, "fs", VCS_LEVEL_FS);
	spy_expect(test, fs, "");
	fake_peer_step(2, "fs", VCS_STEP_STOPPED);
	spy_expect(test, fs, "start 2.4 +1;");
	fake_peer_step(2, "fs", VCS_STEP_DONE);
	spy_expect(test, fs, "finish 2.4;");
	add_spy(test, c, "c", VCS_LEVEL_USER);
	spy_expect(test, c, "start 2.5* +1;finish 2.5;");

	a->start_ret = -EINPROGRESS;
	fake_remove(2, VCS_LEAVE_FAILED);
	fake_step(test);
	request = fake_method_await(test);
	vcs_fence_done(request, VCS_FENCE_SUCCESS, "off");
	spy_expect(test, a, "stop;start 3.1 !2;");
	spy_expect(test, fs, "stop;");
	expect_waiting(test, "fs", VCS_PHASE_BLOCKED, "recovery:a");
	spy_expect(test, c, "");
	KUNIT_EXPECT_EQ(test, 0,
			vcs_listener_done(&a->listener, FAKE_SEQ(3, 1)));
	spy_expect(test, a, "finish 3.1;");
	spy_expect(test, fs, "start 3.2 !2;finish 3.2;");
}

/* Its loss stops nobody; without it nothing starts. */
static void quorum_test(struct kunit *test)
{
	struct spy *a = running_spy(test), *b = &bench->b;

	KUNIT_EXPECT_TRUE(test, vcs_is_quorate(bench->cluster));
	KUNIT_EXPECT_EQ(test, 0, fake_quorate(false));
	KUNIT_EXPECT_FALSE(test, vcs_is_quorate(bench->cluster));
	spy_expect(test, a, "");
	add_spy(test, b, "b", VCS_LEVEL_LOCK);
	spy_expect(test, b, "");
	expect_waiting(test, "b", VCS_PHASE_BLOCKED, "quorum");
	KUNIT_EXPECT_EQ(test, 0, fake_quorate(true));
	spy_expect(test, b, "start 2.2* +1;finish 2.2;");
	/* What was said of the view before opens nothing. */
	fake_add(3);
	KUNIT_EXPECT_EQ(test, 0, fake_publish());
	fake_expect_log(test, bench->cluster, VCS_LOG_SYNC,
			"state transfer for generation 3 from node 1 is complete");
	fake_peer_join(3, "a", VCS_LEVEL_LOCK);
	fake_peer_step(3, "a", VCS_STEP_STOPPED);
	spy_expect(test, a, "stop;");
	expect_waiting(test, "a", VCS_PHASE_BLOCKED, "quorum");
	KUNIT_EXPECT_EQ(test, 0, fake_quorate(true));
	spy_expect(test, a, "start 3.1 +3;");
}

/* S2: a member that has failed may write until it is fenced. */
static void fence_test(struct kunit *test)
{
	struct vcs_fence_request *request;
	struct spy *a = spy_with_peer(test);

	fake_remove(2, VCS_LEAVE_FAILED);
	fake_step(test);
	request = fake_method_await(test);
	KUNIT_EXPECT_EQ(test, request->nodeid, 2);
	spy_expect(test, a, "stop;");
	expect_waiting(test, "a", VCS_PHASE_BLOCKED, "fence:2");
	/* Anything but a success leaves it closed. */
	KUNIT_EXPECT_EQ(test, -EAGAIN, vcs_may_join(bench->cluster, 2, true));
	vcs_fence_done(request, VCS_FENCE_FAILED, "no");
	spy_expect(test, a, "");
	KUNIT_EXPECT_EQ(test, -EAGAIN, vcs_may_join(bench->cluster, 2, false));
	request = fake_method_await(test);
	vcs_fence_done(request, VCS_FENCE_UNKNOWN, "eh");
	request = fake_method_await(test);
	spy_expect(test, a, "");
	expect_waiting(test, "a", VCS_PHASE_BLOCKED, "fence:2");
	vcs_fence_done(request, VCS_FENCE_SUCCESS, "off");
	spy_expect(test, a, "start 3.1 !2;finish 3.1;");
}

/* S2, S5: a new incarnation in the same view neither hides the failure nor proves a fence. */
static void replaced_incarnation_test(struct kunit *test)
{
	struct spy *a = spy_with_peer(test);

	fake_remove(2, VCS_LEAVE_REMOVED);
	fake_add(2);
	KUNIT_EXPECT_EQ(test, 0, fake_publish());
	spy_expect(test, a, "stop;");
	/* No fence begins before this view is quorate. */
	KUNIT_EXPECT_EQ(test, 0, vcs_may_join(bench->cluster, 2, true));
	KUNIT_EXPECT_EQ(test, 0, fake_quorate(true));
	spy_expect(test, a, "");
	vcs_fence_done(fake_method_await(test), VCS_FENCE_SUCCESS, "off");
	spy_expect(test, a, "start 3.1 !2;finish 3.1;");
}

/* S3: a node that is removed while a request to fence it is in flight may still run. */
static void removed_during_request_test(struct kunit *test)
{
	fake_step_add(test, 2);
	fake.hold_msgs = true;
	KUNIT_EXPECT_EQ(test, 0, vcs_fence_node(bench->cluster, 2, 1, "test"));
	fake_remove(2, VCS_LEAVE_REMOVED);
	fake_step(test);
	KUNIT_EXPECT_FALSE(test, vcs_is_fenced(bench->cluster, 2, 1));
}

/* S4: a storage fence is not enough for this group, before or after the node leaves the view. */
static void storage_fence_test(struct kunit *test)
{
	struct spy *a = spy_with_peer(test);
	struct vcs_fence_request *request;

	KUNIT_EXPECT_EQ(test, 0, vcs_fence_node(bench->cluster, 2, 1, "test"));
	request = fake_method_await(test);
	request->lease_ms = 600000;
	vcs_fence_done(request, VCS_FENCE_STORAGE, "cut");
	spy_expect(test, a, "");
	fake_remove(2, VCS_LEAVE_FAILED);
	fake_step(test);
	request = fake_method_await(test);
	KUNIT_EXPECT_TRUE(test, request->need_power_off);
	KUNIT_EXPECT_EQ(test, request->lease_ms, 0);
	spy_expect(test, a, "stop;");
	vcs_fence_done(request, VCS_FENCE_SUCCESS, "off");
	spy_expect(test, a, "start 3.1 !2;finish 3.1;");
}

/* A fenced node that is still in the view counts as failed, and cannot return to the group. */
static void fenced_member_test(struct kunit *test)
{
	struct spy *a = spy_with_peer(test);

	KUNIT_EXPECT_EQ(test, 0, vcs_fence_node(bench->cluster, 2, 1, "test"));
	spy_expect(test, a, "");
	vcs_fence_done(fake_method_await(test), VCS_FENCE_SUCCESS, "off");
	spy_expect(test, a, "stop;start 2.3 !2;finish 2.3;");
	fake_peer_join(2, "a", VCS_LEVEL_LOCK);
	spy_expect(test, a, "");
}

/* G4: after an overflow, the pending fences are unknown. */
static void fence_overflow_test(struct kunit *test)
{
	bench->cluster->fences->list.overflow = true;
	add_spy(test, &bench->a, "a", VCS_LEVEL_FS);
	spy_expect(test, &bench->a, "");
}

/* A node that was in no group has left nothing behind. */
static void idle_test(struct kunit *test)
{
	struct spy *a = &bench->a;

	fake_step_add(test, 2);
	fake_remove(2, VCS_LEAVE_FAILED);
	fake_step(test);
	add_spy(test, a, "a", VCS_LEVEL_FS);
	spy_expect(test, a, "start 3.1* +1;finish 3.1;");
	KUNIT_EXPECT_EQ(test, 0, vcs_may_join(bench->cluster, 2, false));
}

/* Nobody knows who was in a group before: its first round waits for every fence. */
static void fence_before_test(struct kunit *test)
{
	struct vcs_fence_request *request;
	struct spy *a = &bench->a;

	fake_step_add(test, 2);
	fake_step_fail(test, 2);
	request = fake_method_await(test);
	add_spy(test, a, "a", VCS_LEVEL_FS);
	spy_expect(test, a, "");
	expect_waiting(test, "a", VCS_PHASE_BLOCKED, "fence:2");
	vcs_fence_done(request, VCS_FENCE_STORAGE, "cut");
	request = fake_method_await(test);
	spy_expect(test, a, "");
	vcs_fence_done(request, VCS_FENCE_SUCCESS, "off");
	spy_expect(test, a, "start 3.1* +1;finish 3.1;");
}

/* When the disks go down with the machine, no error says that nothing is on its way. */
static void going_down_test(struct kunit *test)
{
	const struct vcs_slot *place = bench->cluster->groups->groups[0].slots;
	struct spy *a = spy_with_peer(test);

	system_state = SYSTEM_RESTART;
	vcs_listener_withdraw(&a->listener);
	spy_expect(test, a, "");
	KUNIT_EXPECT_EQ(test, place->nodeid, 1);
	KUNIT_EXPECT_EQ(test, place->state, VCS_SLOT_MEMBER);
	system_state = SYSTEM_RUNNING;
}

/* The others recover what it left; it is told when they have. */
static void withdraw_test(struct kunit *test)
{
	struct spy *a = spy_with_peer(test);

	vcs_listener_withdraw(&a->listener);
	spy_expect(test, a, "");
	expect_waiting(test, "a", VCS_PHASE_WITHDRAWN, "");
	KUNIT_EXPECT_EQ(test, bench->cluster->groups->groups->slots->state, VCS_SLOT_WITHDRAWN);
	fake_peer_step(2, "a", VCS_STEP_STOPPED);
	fake_peer_step(2, "a", VCS_STEP_DONE);
	spy_expect(test, a, "finish 0.0;");
	vcs_unregister_listener(&a->listener);
	add_spy(test, a, "a", VCS_LEVEL_LOCK);
	spy_expect(test, a, "");
	fake_peer_step(2, "a", VCS_STEP_STOPPED);
	spy_expect(test, a, "start 2.4 +1;");
}

static void settled_by_return_test(struct kunit *test)
{
	struct spy *a = spy_with_peer(test);

	fake_remove(2, VCS_LEAVE_FAILED);
	fake_step(test);
	spy_expect(test, a, "stop;");
	fake_add_prev_fenced(2);
	fake_step(test);
	spy_expect(test, a, "start 3.1 !2;finish 3.1;");

	/* S4: the flag says nothing about the incarnation that carries it. */
	KUNIT_EXPECT_EQ(test, 0, vcs_fence_node(bench->cluster, 2, 2, "test"));
	spy_expect(test, a, "");
	fake_step(test);
	KUNIT_EXPECT_FALSE(test, vcs_is_fenced(bench->cluster, 2, 2));
}

static void sync_test(struct kunit *test)
{
	struct spy *a = spy_with_peer(test), *b = &bench->b;

	add_spy(test, b, "b", VCS_LEVEL_OBSERVER);
	spy_expect(test, b, "start 2.0 +1 +2;finish 2.0;");
	fake.hold_msgs = true;
	fake_remove(2, VCS_LEAVE_CLEAN);
	fake_add(3);
	fake_step(test);
	spy_expect(test, a, "stop;");
	spy_expect(test, b, "stop;start 3.0 +3 -2;finish 3.0;");
	expect_waiting(test, "a", VCS_PHASE_BLOCKED, "sync");
	fake_release_msgs();
	spy_expect(test, a, "start 3.1 -2;finish 3.1;");
}

/* G4: node 1 sends its state, restarts, and receives the same records as if from node 2. */
static void state_transfer_test(struct kunit *test)
{
	struct vcs_group *sent = test_alloc(test, sizeof(*sent));
	struct list_head records;

	fake_add(3);
	spy_with_peer(test);
	fake_peer_join(3, "a", VCS_LEVEL_LOCK);
	KUNIT_EXPECT_EQ(test, 0, vcs_fence_node(bench->cluster, 2, 2, "test"));
	vcs_fence_done(fake_method_await(test), VCS_FENCE_STORAGE, "cut");
	spy_expect(test, &bench->a, "stop;");
	fake_remove(3, VCS_LEAVE_FAILED);
	fake_step(test);
	fake_peer_send(2, "a", false, "held");
	fake.hold_msgs = true;
	fake_step_add(test, 4);
	spy_expect(test, &bench->a, "");
	*sent = bench->cluster->groups->groups[0];
	list_replace_init(&fake.msgs, &records);
	leave(&bench->a);
	fake_end(test, bench->cluster);

	bench->cluster = fake_joining(test, "fence=manual");
	fake.members[0].incarnation = bench->cluster->incarnation;
	fake.members[0].joined_generation = fake.generation--;
	fake.sender = 2;
	list_replace_init(&records, &fake.msgs);
	fake_step(test);
	fake_release_msgs();
	flush_work(&fake.deliver);
	KUNIT_EXPECT_EQ(test, 0, memcmp(sent, bench->cluster->groups->groups, sizeof(*sent)));
	KUNIT_EXPECT_FALSE(test, vcs_is_fenced(bench->cluster, 2, 2));
	KUNIT_EXPECT_FALSE(test, vcs_is_fenced(bench->cluster, 3, 1));
}

static void freeze_test(struct kunit *test)
{
	struct spy *a = running_spy(test), *b = &bench->b;

	vcs_provider_lost(bench->cluster, 0, "test");
	KUNIT_EXPECT_EQ(test, bench->cluster->state, VCS_CLUSTER_SUSPENDED);
	KUNIT_EXPECT_FALSE(test, vcs_is_quorate(bench->cluster));
	add_spy(test, b, "b", VCS_LEVEL_LOCK);
	spy_expect(test, b, "");
	expect_waiting(test, "b", VCS_PHASE_BLOCKED, "provider");
	vcs_provider_recovered(bench->cluster);
	KUNIT_EXPECT_TRUE(test, vcs_is_quorate(bench->cluster));
	spy_expect(test, b, "start 2.2* +1;finish 2.2;");

	/* Not back in time: the others may fence this node, and what runs goes on. */
	vcs_provider_lost(bench->cluster, 0, "test");
	KUNIT_EXPECT_EQ(test, 0, fake_quorate(false));
	fake_expect_log(test, bench->cluster, VCS_LOG_QUORUM,
			"the provider did not reconnect in time; the other members may continue without this node");
	KUNIT_EXPECT_EQ(test, 0, fake_quorate(true));
	KUNIT_EXPECT_FALSE(test, vcs_is_quorate(bench->cluster));
	vcs_provider_recovered(bench->cluster);
	spy_expect(test, a, "");
	spy_expect(test, b, "");
}

static struct completion *stop_go;

/* Stopped before it returns: the next start is granted, but cannot begin. */
static int early_stop(struct vcs_listener *listener)
{
	vcs_listener_stopped(listener);
	wait_for_completion(stop_go);
	return -EINPROGRESS;
}

static void begin_early_stop(struct kunit *test, struct completion *go)
{
	struct spy *a = running_spy(test);

	a->ops.stop = early_stop;
	stop_go = go;
	fake_peer_join(2, "a", VCS_LEVEL_LOCK);
	fake_peer_step(2, "a", VCS_STEP_STOPPED);
	spy_expect(test, a, "");
	expect_waiting(test, "a", VCS_PHASE_STARTING, "start");
}

/* Its start() has not returned, and waits for @go. */
static struct spy *begin_held_start(struct kunit *test, struct completion *go)
{
	struct spy *a = running_spy(test);

	a->hold_start = go;
	reinit_completion(&a->in_start);
	fake_peer_join(2, "a", VCS_LEVEL_LOCK);
	fake_peer_step(2, "a", VCS_STEP_STOPPED);
	wait_for_completion(&a->in_start);
	return a;
}

/* G1: a listener cannot have completed a stop that it was not told yet. */
static void stopped_too_early_test(struct kunit *test)
{
	struct spy *a = begin_held_start(test, &fake.unblock);

	vcs_listener_resync(&a->listener);
	KUNIT_EXPECT_EQ(test, -EINVAL, vcs_listener_stopped(&a->listener));
	complete_all(&fake.unblock);
	vcs_unregister_listener(&a->listener);
}

static int withdraw_and_wait(struct vcs_listener *listener)
{
	vcs_listener_withdraw(listener);
	wait_for_completion(stop_go);
	return 0;
}

/* A callback under way may still begin I/O: the others must not recover yet. */
static void withdraw_inside_test(struct kunit *test)
{
	const struct vcs_slot *place = bench->cluster->groups->groups[0].slots;
	struct spy *a = running_spy(test);

	a->ops.stop = withdraw_and_wait;
	stop_go = &fake.unblock;
	fake_peer_join(2, "a", VCS_LEVEL_LOCK);
	spy_expect(test, a, "");
	expect_waiting(test, "a", VCS_PHASE_WITHDRAWN, "");
	KUNIT_EXPECT_EQ(test, place->nodeid, 1);
	KUNIT_EXPECT_EQ(test, place->state, VCS_SLOT_MEMBER);
	complete_all(&fake.unblock);
	vcs_unregister_listener(&a->listener);
}

/* G2: a start that was granted but has not begun is revoked when a gate closes. */
static void expect_start_revoked(struct kunit *test, struct completion *go, const char *gate)
{
	complete_all(go);
	spy_expect(test, &bench->a, "");
	expect_waiting(test, "a", VCS_PHASE_BLOCKED, gate);
}

static void freeze_granted_test(struct kunit *test)
{
	begin_early_stop(test, &fake.unblock);
	vcs_provider_lost(bench->cluster, 0, "test");
	expect_start_revoked(test, &fake.unblock, "provider");
	vcs_provider_recovered(bench->cluster);
	spy_expect(test, &bench->a, "start 2.2 +2;");
}

static void quorum_loss_revokes_start_test(struct kunit *test)
{
	begin_early_stop(test, &fake.unblock);
	KUNIT_EXPECT_EQ(test, 0, fake_quorate(false));
	expect_start_revoked(test, &fake.unblock, "quorum");
}

static void new_view_revokes_start_test(struct kunit *test)
{
	begin_early_stop(test, &fake.unblock);
	KUNIT_EXPECT_EQ(test, 0, fake_publish());
	expect_start_revoked(test, &fake.unblock, "quorum");
}

/* Nor when the cluster is being left. */
static void leave_granted_test(struct kunit *test)
{
	struct spy *a = &bench->a;

	begin_early_stop(test, &fake.unblock);
	KUNIT_EXPECT_EQ(test, 0, vcs_cluster_leave(bench->cluster, true));
	complete_all(&fake.unblock);
	spy_expect(test, a, "evicted;");
}

static void overdue_test(struct kunit *test)
{
	struct vcs_listener_info info;
	struct spy *a = &bench->a;

	spy_init(a, "a", VCS_LEVEL_LOCK);
	a->start_ret = -EINPROGRESS;
	spy_register(test, bench->cluster, a);
	spy_expect(test, a, "start 1.1* +1;");
	msleep(31 * MSEC_PER_SEC);
	mutex_lock(&bench->cluster->lock);
	KUNIT_EXPECT_EQ(test, 0,
			vcs_listener_info_locked(bench->cluster, 0, &info));
	mutex_unlock(&bench->cluster->lock);
	KUNIT_EXPECT_GT(test, info.since_ms, 30 * MSEC_PER_SEC);
	KUNIT_EXPECT_EQ(test, bench->cluster->state, VCS_CLUSTER_MEMBER);
	KUNIT_EXPECT_EQ(test, 0,
			vcs_listener_done(&a->listener, FAKE_SEQ(1, 1)));
	spy_expect(test, a, "finish 1.1;");
}

static struct kunit_case cases[] = {
	KUNIT_CASE(round_test),
	KUNIT_CASE(others_test),
	KUNIT_CASE(late_test),
	KUNIT_CASE(slow_stop_test),
	KUNIT_CASE(overtaken_start_test),
	KUNIT_CASE(repeated_test),
	KUNIT_CASE(blocked_start_test),
	KUNIT_CASE(start_error_test),
	KUNIT_CASE(levels_test),
	KUNIT_CASE(quorum_test),
	KUNIT_CASE(fence_test),
	KUNIT_CASE(replaced_incarnation_test),
	KUNIT_CASE(removed_during_request_test),
	KUNIT_CASE(storage_fence_test),
	KUNIT_CASE(fenced_member_test),
	KUNIT_CASE(fence_overflow_test),
	KUNIT_CASE(idle_test),
	KUNIT_CASE(fence_before_test),
	KUNIT_CASE(going_down_test),
	KUNIT_CASE(withdraw_test),
	KUNIT_CASE(settled_by_return_test),
	KUNIT_CASE(sync_test),
	KUNIT_CASE(state_transfer_test),
	KUNIT_CASE(freeze_test),
	KUNIT_CASE(stopped_too_early_test),
	KUNIT_CASE(withdraw_inside_test),
	KUNIT_CASE(freeze_granted_test),
	KUNIT_CASE(quorum_loss_revokes_start_test),
	KUNIT_CASE(new_view_revokes_start_test),
	KUNIT_CASE(leave_granted_test),
	KUNIT_CASE(overdue_test),
	{}
};

VCS_TEST_SUITE(phase, cases, .init = init, .exit = exit);
