// SPDX-License-Identifier: GPL-2.0-only
/* Listeners: who may register, how they let go, what eviction does to them. */
#include <linux/cred.h>
#include <linux/delay.h>
#include <linux/kthread.h>
#include <linux/slab.h>

#include "tests/kunit/fake.h"
#include "vcs/core/cluster.h"
#include "vcs/membership/leave.h"
#include "suite.h"

static struct spy *spy, *other;

static int init(struct kunit *test)
{
	spy = test_alloc(test, 2 * sizeof(*spy));
	other = spy + 1;
	return fake_provider_register();
}

static int try(struct vcs_cluster *cluster, const char *name,
	       enum vcs_level level)
{
	spy_init(spy, name, level);
	return vcs_register_listener(cluster, &spy->listener);
}

static void refused_test(struct kunit *test)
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
	struct vcs_cluster *cluster = fake_member(test, NULL);
	unsigned int i;

	memset(too_long, 'a', sizeof(too_long) - 1);
	for (i = 0; i < ARRAY_SIZE(bad); i++)
		KUNIT_EXPECT_EQ_MSG(test, -EINVAL,
				    try(cluster, bad[i].name, bad[i].level),
				    "%u", i);
	spy_init(spy, "a", VCS_LEVEL_FS);
	spy->ops.evicted = NULL;
	KUNIT_EXPECT_EQ(test, -EINVAL,
			vcs_register_listener(cluster, &spy->listener));
	spy_init(spy, "a", VCS_LEVEL_FS);
	spy->ops.stop = NULL;
	KUNIT_EXPECT_EQ(test, -EINVAL,
			vcs_register_listener(cluster, &spy->listener));
	spy_join(test, cluster, other, "a", VCS_LEVEL_FS);
	KUNIT_EXPECT_EQ(test, -EEXIST, try(cluster, "a", VCS_LEVEL_LOCK));
	vcs_unregister_listener(&other->listener);
	/* The other members of its group are on another level. */
	fake_step_add(test, 2);
	fake_peer_join(2, "dlm:b", VCS_LEVEL_LOCK);
	KUNIT_EXPECT_EQ(test, -EINVAL, try(cluster, "dlm:b", VCS_LEVEL_FS));
	fake_end(test, cluster);
}

/* It waits until this node is a member. */
static void early_test(struct kunit *test)
{
	struct vcs_cluster *cluster = fake_joining(test, NULL);
	struct vcs_join_info attest;

	KUNIT_EXPECT_EQ(test, 0, try(cluster, "a", VCS_LEVEL_FS));
	spy_expect(test, spy, "");
	/* It has done nothing that this node could not vouch for. */
	vcs_cluster_join_info(cluster, &attest);
	KUNIT_EXPECT_TRUE(test, attest.drained);
	fake_step_add(test, 1);
	spy_expect(test, spy, "start 1.1* +1;finish 1.1;");
	vcs_unregister_listener(&spy->listener);
	KUNIT_EXPECT_EQ(test, 0, vcs_cluster_leave(cluster, false));
	KUNIT_EXPECT_EQ(test, -ESHUTDOWN, try(cluster, "a", VCS_LEVEL_FS));
	fake_end(test, cluster);
}

/* Nothing could be agreed on. */
static void no_records_test(struct kunit *test)
{
	struct vcs_cluster *cluster;

	fake_provider_unregister();
	KUNIT_ASSERT_EQ(test, 0, fake_provider_register_with(0));
	cluster = fake_member(test, NULL);
	KUNIT_EXPECT_EQ(test, -EOPNOTSUPP, try(cluster, "a", VCS_LEVEL_FS));
	KUNIT_EXPECT_EQ(test, 0, try(cluster, "a", VCS_LEVEL_OBSERVER));
	spy_expect(test, spy, "start 1.0 +1;finish 1.0;");
	vcs_unregister_listener(&spy->listener);
	fake_end(test, cluster);
}

static void unregister_test(struct kunit *test)
{
	struct vcs_cluster *cluster = fake_member(test, NULL);

	KUNIT_ASSERT_EQ(test, 0, try(cluster, "a", VCS_LEVEL_FS));
	spy_expect(test, spy, "start 1.1* +1;finish 1.1;");
	vcs_unregister_listener(&spy->listener);
	KUNIT_EXPECT_NULL(test, spy->listener.state);
	fake_step_add(test, 2);
	spy_expect(test, spy, "release;");
	KUNIT_ASSERT_EQ(test, 0, try(cluster, "a", VCS_LEVEL_FS));
	spy_expect(test, spy, "start 2.1* +1;finish 2.1;");
	vcs_unregister_listener(&spy->listener);
	spy_expect(test, spy, "release;");
	fake_end(test, cluster);
}

static int unregister_thread(void *data)
{
	struct completion *done = data;

	vcs_unregister_listener(&spy->listener);
	complete(done);
	return 0;
}

/* From outside it waits for the callback in flight. */
static void unregister_waits_test(struct kunit *test)
{
	struct vcs_cluster *cluster = fake_member(test, NULL);
	static DECLARE_COMPLETION(done);

	spy_init(spy, "a", VCS_LEVEL_FS);
	spy->hold_start = &fake.unblock;
	spy_register(test, cluster, spy);
	wait_for_completion(&spy->in_start);
	kthread_run(unregister_thread, &done, "unregister");
	spy_expect(test, spy, "start 1.1* +1;");
	KUNIT_EXPECT_FALSE(test, completion_done(&done));
	/* The group must not recover while the callback can still do I/O. */
	fake_step(test);
	spy_expect(test, spy, "");
	KUNIT_EXPECT_EQ(test, cluster->groups->groups->slots->state, VCS_SLOT_MEMBER);
	complete(&fake.unblock);
	wait_for_completion(&done);
	spy_expect(test, spy, "release;");
	fake_end(test, cluster);
}

/* The module is pinned while a callback runs, and no longer. */
static void owner_test(struct kunit *test)
{
	struct vcs_cluster *cluster = fake_member(test, NULL);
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
	fake_end(test, cluster);
}

/* Evicted while a callback runs: it is let end, and evicted() comes next. */
static void evicted_in_flight_test(struct kunit *test)
{
	struct vcs_cluster *cluster = fake_member(test, NULL);

	spy_init(spy, "a", VCS_LEVEL_FS);
	spy->hold_start = &fake.unblock;
	spy->unregister_in_evicted = true;
	spy_register(test, cluster, spy);
	wait_for_completion(&spy->in_start);
	vcs_report_evicted(cluster, VCS_LEAVE_REMOVED, NULL);
	spy_expect(test, spy, "start 1.1* +1;");
	KUNIT_EXPECT_EQ(test, cluster->state, VCS_CLUSTER_EVICTED);
	KUNIT_EXPECT_EQ(test, -EBUSY, vcs_cluster_leave(cluster, true));
	complete(&fake.unblock);
	fake_await_state(test, cluster, VCS_CLUSTER_LEFT);
	spy_expect(test, spy, "evicted;release;");
	fake_end(test, cluster);
}

/* From inside it does not, and release follows once. */
static void unregister_inside_test(struct kunit *test)
{
	struct vcs_cluster *cluster = fake_member(test, NULL);

	KUNIT_ASSERT_EQ(test, 0, try(cluster, "a", VCS_LEVEL_FS));
	spy_expect(test, spy, "start 1.1* +1;finish 1.1;");
	spy->unregister_in_stop = true;
	fake_step_add(test, 2);
	fake_peer_join(2, "a", VCS_LEVEL_FS);
	spy_expect(test, spy, "stop;release;");
	KUNIT_EXPECT_NULL(test, spy->listener.state);
	fake_end(test, cluster);
}

/* A stateful listener keeps the cluster; forced, it is evicted first. */
static void veto_test(struct kunit *test)
{
	struct vcs_cluster *cluster = fake_member(test, NULL);

	spy_init(spy, "a", VCS_LEVEL_FS);
	spy->start_ret = -EINPROGRESS;
	spy_register(test, cluster, spy);
	spy_expect(test, spy, "start 1.1* +1;");
	KUNIT_EXPECT_EQ(test, -EAGAIN, vcs_cluster_leave(cluster, false));
	KUNIT_EXPECT_EQ(test, 0,
			vcs_listener_done(&spy->listener, FAKE_SEQ(1, 1)));
	spy_expect(test, spy, "finish 1.1;");
	KUNIT_EXPECT_EQ(test, -EBUSY, vcs_cluster_leave(cluster, false));
	KUNIT_EXPECT_EQ(test, cluster->state, VCS_CLUSTER_MEMBER);

	spy_join(test, cluster, other, "b", VCS_LEVEL_OBSERVER);
	spy_expect(test, other, "start 1.0 +1;finish 1.0;");
	KUNIT_EXPECT_EQ(test, 0, vcs_cluster_leave(cluster, true));
	spy_expect(test, spy, "evicted;");
	spy_expect(test, other, "gone;");
	KUNIT_EXPECT_EQ(test, cluster->state, VCS_CLUSTER_EVICTED);
	KUNIT_EXPECT_EQ(test, fake.leaves, 1);
	KUNIT_EXPECT_EQ(test, fake.how, VCS_LEAVE_HOW_FAIL);
	KUNIT_EXPECT_EQ(test, -EBUSY,
			vcs_join_cluster(&init_net, FAKE_CLUSTER,
					 FAKE_PROVIDER, NULL, NULL));
	KUNIT_EXPECT_EQ(test, -ESTALE,
			vcs_listener_done(&spy->listener, FAKE_SEQ(1, 1)));
	vcs_unregister_listener(&spy->listener);
	fake_await_state(test, cluster, VCS_CLUSTER_LEFT);
	spy_expect(test, spy, "release;");
	vcs_unregister_listener(&other->listener);
	spy_expect(test, other, "release;");
	fake_end(test, cluster);

	memset(&fake.members, 0, sizeof(fake.members));
	fake.nr_members = 0;
	cluster = fake_member(test, NULL);
	KUNIT_EXPECT_EQ(test, fake.leaves, 1);
	fake_end(test, cluster);
	KUNIT_EXPECT_EQ(test, fake.leaves, 2);
	KUNIT_EXPECT_EQ(test, fake.how, VCS_LEAVE_HOW_CLEAN);
}

static void evicted_test(struct kunit *test)
{
	struct vcs_cluster *cluster = fake_member(test, NULL);
	struct vcs_join_info attest;

	KUNIT_ASSERT_EQ(test, 0, try(cluster, "a", VCS_LEVEL_FS));
	spy_expect(test, spy, "start 1.1* +1;finish 1.1;");
	vcs_cluster_join_info(cluster, &attest);
	KUNIT_EXPECT_FALSE(test, attest.drained);
	KUNIT_EXPECT_NE(test, attest.load_id, 0);
	vcs_report_evicted(cluster, VCS_LEAVE_REMOVED, NULL);
	KUNIT_EXPECT_FALSE(test, vcs_is_quorate(cluster));
	spy_expect(test, spy, "evicted;");
	KUNIT_EXPECT_EQ(test, cluster->state, VCS_CLUSTER_EVICTED);
	KUNIT_EXPECT_EQ(test, cluster->error, -ECANCELED);
	vcs_cluster_join_info(cluster, &attest);
	KUNIT_EXPECT_FALSE(test, attest.drained);
	vcs_unregister_listener(&spy->listener);
	fake_await_state(test, cluster, VCS_CLUSTER_LEFT);
	vcs_cluster_join_info(cluster, &attest);
	KUNIT_EXPECT_TRUE(test, attest.drained);
	KUNIT_EXPECT_EQ(test, fake.how, VCS_LEAVE_HOW_FAIL);
	fake_end(test, cluster);
}

/*
 * Two incarnations of one node on one machine, as they are in two network namespaces:
 * here the second cluster is given the name of the first.
 */
static void two_incarnations_test(struct kunit *test)
{
	struct vcs_cluster *cluster = fake_member(test, NULL), *twin;
	struct vcs_join_info attest;

	KUNIT_ASSERT_EQ(test, 0, vcs_join_cluster(&init_net, "other",
						  FAKE_PROVIDER, NULL, NULL));
	twin = vcs_cluster_get(&init_net, "other");
	KUNIT_ASSERT_NOT_NULL(test, twin);
	strscpy(twin->name, cluster->name, sizeof(twin->name));
	KUNIT_EXPECT_EQ(test, 0, vcs_set_local_node(cluster, 3));

	KUNIT_EXPECT_EQ(test, 0, vcs_set_local_node(twin, 4));
	KUNIT_ASSERT_EQ(test, 0, try(cluster, "a", VCS_LEVEL_FS));
	KUNIT_EXPECT_EQ(test, 0, vcs_set_local_node(twin, 4));
	KUNIT_EXPECT_EQ(test, -EBUSY, vcs_set_local_node(twin, 3));
	KUNIT_EXPECT_EQ(test, -EBUSY, vcs_set_local_node(twin, 0));
	vcs_cluster_join_info(twin, &attest);
	KUNIT_EXPECT_FALSE(test, attest.drained);

	vcs_unregister_listener(&spy->listener);
	fake_await_drained(test, cluster);
	KUNIT_EXPECT_EQ(test, 0, vcs_set_local_node(twin, 3));
	vcs_cluster_join_info(twin, &attest);
	KUNIT_EXPECT_TRUE(test, attest.drained);
	KUNIT_EXPECT_EQ(test, -ESHUTDOWN,
			try(cluster, "a", VCS_LEVEL_FS));

	strscpy(twin->name, "other", sizeof(twin->name));
	fake_end(test, twin);
	fake_end(test, cluster);
}

/* It lets go from inside evicted(): the cluster is over without more. */
static void evicted_inside_test(struct kunit *test)
{
	struct vcs_cluster *cluster = fake_member(test, NULL);

	KUNIT_ASSERT_EQ(test, 0, try(cluster, "a", VCS_LEVEL_FS));
	spy_expect(test, spy, "start 1.1* +1;finish 1.1;");
	spy->unregister_in_evicted = true;
	vcs_report_evicted(cluster, VCS_LEAVE_REMOVED, NULL);
	fake_await_state(test, cluster, VCS_CLUSTER_LEFT);
	spy_expect(test, spy, "evicted;release;");
	fake_end(test, cluster);
}

/* The provider made a view of it, and then its join fails after all. */
static void join_fails_late_test(struct kunit *test)
{
	struct vcs_cluster *cluster;

	fake.hold_join = &fake.unblock;
	fake.join_error = -EIO;
	cluster = fake_member(test, NULL);
	KUNIT_ASSERT_EQ(test, 0, try(cluster, "a", VCS_LEVEL_FS));
	spy_expect(test, spy, "start 1.1* +1;finish 1.1;");
	complete(&fake.unblock);
	spy_expect(test, spy, "evicted;");
	KUNIT_EXPECT_EQ(test, cluster->state, VCS_CLUSTER_EVICTED);
	KUNIT_EXPECT_EQ(test, cluster->error, -EIO);
	vcs_unregister_listener(&spy->listener);
	fake_await_state(test, cluster, VCS_CLUSTER_LEFT);
	KUNIT_EXPECT_EQ(test, fake.leaves, 0);
	fake_end(test, cluster);
}

/* What would have become of the machine. */
static enum vcs_on_eviction ended_by;
static unsigned int ends;

static void note_end(enum vcs_on_eviction policy, const char *cluster,
		     const char *why)
{
	ended_by = policy;
	ends++;
}

static void note_ends(struct kunit *test, bool note)
{
	static typeof(vcs_self_fence) saved;

	if (note) {
		saved = vcs_self_fence;
		vcs_self_fence = note_end;
		ends = 0;
	} else {
		vcs_self_fence = saved;
	}
}

/* A cluster of this node, with a stateful listener that runs. */
static struct vcs_cluster *stateful_member(struct kunit *test,
					   const char *options)
{
	struct vcs_cluster *cluster;

	fake.nr_members = 0;
	cluster = fake_member(test, options);
	KUNIT_ASSERT_EQ(test, 0, try(cluster, "a", VCS_LEVEL_FS));
	spy_expect(test, spy, fake.generation == 1 ?
		   "start 1.1* +1;finish 1.1;" : "start 2.1* +1;finish 2.1;");
	return cluster;
}

static void let_go(struct kunit *test, struct vcs_cluster *cluster)
{
	spy_expect(test, spy, "evicted;");
	vcs_unregister_listener(&spy->listener);
	fake_await_state(test, cluster, VCS_CLUSTER_LEFT);
	fake_end(test, cluster);
}

static void policy_test(struct kunit *test)
{
	static const struct {
		const char *options;
		unsigned int ends;
		enum vcs_on_eviction by;
	} policies[] = {
		{ "on_eviction=stop", 0, VCS_ON_EVICTION_STOP },
		{ "on_eviction=reboot", 1, VCS_ON_EVICTION_REBOOT },
		{ "on_eviction=panic", 1, VCS_ON_EVICTION_PANIC },
	};
	struct vcs_cluster *cluster;
	unsigned int i;

	for (i = 0; i < ARRAY_SIZE(policies); i++) {
		note_ends(test, true);
		fake.generation = 0;
		cluster = stateful_member(test, policies[i].options);
		vcs_report_evicted(cluster, VCS_LEAVE_FAILED, NULL);
		note_ends(test, false);
		KUNIT_EXPECT_EQ_MSG(test, ends, policies[i].ends, "%u", i);
		if (ends)
			KUNIT_EXPECT_EQ(test, ended_by, policies[i].by);
		let_go(test, cluster);
	}
}

/* A listener that cannot stop what it serves restarts an evicted machine, or is refused. */
static void cannot_stop_test(struct kunit *test)
{
	struct vcs_cluster *cluster;

	note_ends(test, true);
	fake.nr_members = 0;
	spy_init(spy, "a", VCS_LEVEL_FS);
	spy->listener.self_fence = true;
	cluster = fake_member(test, NULL);
	spy_register(test, cluster, spy);
	spy_expect(test, spy, "start 1.1* +1;finish 1.1;");
	vcs_report_evicted(cluster, VCS_LEAVE_FAILED, NULL);
	KUNIT_EXPECT_EQ(test, ends, 1);
	KUNIT_EXPECT_EQ(test, ended_by, VCS_ON_EVICTION_REBOOT);
	let_go(test, cluster);

	fake.generation = 0;
	fake.nr_members = 0;
	cluster = fake_member(test, "on_eviction=stop");
	KUNIT_EXPECT_EQ(test, -EPERM,
			vcs_register_listener(cluster, &spy->listener));
	cluster->options.on_eviction = VCS_ON_EVICTION_DEFAULT;
	cluster->may_reboot = false;
	KUNIT_EXPECT_EQ(test, -EPERM, vcs_register_listener(cluster, &spy->listener));
	fake_end(test, cluster);
	note_ends(test, false);
}

/* The machine goes on where nobody's I/O is at stake, or it was asked for. */
static void policy_spared_test(struct kunit *test)
{
	struct vcs_cluster *cluster;

	note_ends(test, true);
	cluster = fake_member(test, "on_eviction=panic");
	vcs_report_evicted(cluster, VCS_LEAVE_FAILED, NULL);
	fake_await_state(test, cluster, VCS_CLUSTER_LEFT);
	fake_end(test, cluster);

	fake.generation = 0;
	cluster = stateful_member(test, "on_eviction=panic");
	KUNIT_EXPECT_EQ(test, 0, vcs_cluster_leave(cluster, true));
	let_go(test, cluster);
	note_ends(test, false);
	KUNIT_EXPECT_EQ(test, ends, 0);
}

/* Only who may reset the machine, and in the initial network namespace. */
static void policy_right_test(struct kunit *test)
{
	struct net *other_net = test_alloc(test, sizeof(*other_net));
	const struct cred *old;
	struct cred *poor;

	KUNIT_EXPECT_TRUE(test, vcs_may_reboot(&init_net, true));
	KUNIT_EXPECT_FALSE(test, vcs_may_reboot(other_net, true));
	KUNIT_EXPECT_FALSE(test, vcs_may_reboot(&init_net, false));
	poor = prepare_creds();
	KUNIT_ASSERT_NOT_NULL(test, poor);
	cap_lower(poor->cap_effective, CAP_SYS_BOOT);
	old = override_creds(poor);
	KUNIT_EXPECT_EQ(test, -EINVAL,
			vcs_join_cluster(&init_net, FAKE_CLUSTER, FAKE_PROVIDER,
					 "on_eviction=reboot", NULL));
	revert_creds(old);
	put_cred(poor);
	KUNIT_EXPECT_NULL(test, vcs_cluster_get(&init_net, FAKE_CLUSTER));
}

static void overdue_evict_test(struct kunit *test)
{
	struct vcs_cluster *cluster =
		fake_member(test, "callback_timeout=2,timeout_policy=evict,on_eviction=reboot");

	note_ends(test, true);
	KUNIT_ASSERT_EQ(test, 0, try(cluster, "a", VCS_LEVEL_FS));
	spy_expect(test, spy, "start 1.1* +1;finish 1.1;");
	spy->stop_ret = -EINPROGRESS;
	spy->unregister_in_evicted = true;
	fake_step_add(test, 2);
	fake_peer_join(2, "a", VCS_LEVEL_FS);
	spy_expect(test, spy, "stop;");
	fake_await_state(test, cluster, VCS_CLUSTER_LEFT);
	spy_expect(test, spy, "evicted;release;");
	note_ends(test, false);
	KUNIT_EXPECT_EQ(test, ends, 1);
	fake_end(test, cluster);
}

/* An observer delays nobody, and a start in progress may wait for another node. */
static void overdue_innocent_test(struct kunit *test)
{
	struct vcs_cluster *cluster =
		fake_member(test, "callback_timeout=2,timeout_policy=evict");

	spy_init(spy, "a", VCS_LEVEL_OBSERVER);
	spy->start_ret = -EINPROGRESS;
	spy_register(test, cluster, spy);
	spy_expect(test, spy, "start 1.0 +1;");
	fake_expect_log(test, cluster, VCS_LOG_TIMEOUT,
			"listener a has been starting for more than 2 s");
	spy_init(other, "b", VCS_LEVEL_FS);
	other->start_ret = -EINPROGRESS;
	spy_register(test, cluster, other);
	spy_expect(test, other, "start 1.1* +1;");
	fake_expect_log(test, cluster, VCS_LOG_TIMEOUT,
			"listener b has been starting for more than 2 s");
	KUNIT_EXPECT_EQ(test, cluster->state, VCS_CLUSTER_MEMBER);
	vcs_unregister_listener(&other->listener);
	vcs_unregister_listener(&spy->listener);
	fake_end(test, cluster);
}

/* Node 3 joins the group of nodes 1 and 2, and node 2 does not stop for that. */
static struct vcs_cluster *kept_waiting(struct kunit *test)
{
	struct vcs_cluster *cluster =
		fake_member(test, "callback_timeout=2,timeout_policy=fence");

	KUNIT_ASSERT_EQ(test, 0, try(cluster, "a", VCS_LEVEL_FS));
	spy_expect(test, spy, "start 1.1* +1;finish 1.1;");
	fake_add(2);
	fake_add(3);
	fake_step(test);
	fake_peer_join(2, "a", VCS_LEVEL_FS);
	spy_expect(test, spy, "stop;start 2.1 +2;");
	fake_peer_step(2, "a", VCS_STEP_DONE);
	spy_expect(test, spy, "finish 2.1;");
	fake_peer_join(3, "a", VCS_LEVEL_FS);
	spy_expect(test, spy, "stop;");
	return cluster;
}

/* The others have to stop for each round anew: one that has just been told to is not late. */
static void overdue_others_test(struct kunit *test)
{
	struct vcs_cluster *cluster = kept_waiting(test);
	ktime_t begun;

	msleep(1500);
	begun = ktime_get();
	fake_peer_leave(3, "a");
	fake_expect_log(test, cluster, VCS_LOG_FENCE_REQUEST,
			"fence required: blocking the recovery of a");
	KUNIT_EXPECT_GE(test, ktime_ms_delta(ktime_get(), begun), 2000LL);
	vcs_unregister_listener(&spy->listener);
	fake_end(test, cluster);
}

/* Without quorum nobody can say that it has stopped. */
static void overdue_without_quorum_test(struct kunit *test)
{
	struct vcs_cluster *cluster = kept_waiting(test);
	ktime_t back;

	KUNIT_ASSERT_EQ(test, 0, fake_quorate(false));
	msleep(2500);
	back = ktime_get();
	KUNIT_ASSERT_EQ(test, 0, fake_quorate(true));
	fake_expect_log(test, cluster, VCS_LOG_FENCE_REQUEST,
			"fence required: blocking the recovery of a");
	KUNIT_EXPECT_GE(test, ktime_ms_delta(ktime_get(), back), 2000LL);
	vcs_unregister_listener(&spy->listener);
	fake_end(test, cluster);
}

/* One member after the other keeps the group waiting. */
static void overdue_each_test(struct kunit *test)
{
	struct vcs_cluster *cluster = kept_waiting(test);

	fake_expect_log(test, cluster, VCS_LOG_FENCE_REQUEST,
			"fence required: blocking the recovery of a");
	fake_step_fail(test, 2);
	fake_expect_log(test, cluster, VCS_LOG_FENCE_REQUEST,
			"fence required: blocking the recovery of a");
	vcs_unregister_listener(&spy->listener);
	fake_end(test, cluster);
}

/* Waiting inside a callback for what may need that callback. */
static int wait_answer;

static int waiting_stop(struct vcs_listener *listener)
{
	wait_answer = vcs_fence_wait(fake.cluster, 2, 0);
	return 0;
}

static void wait_inside_test(struct kunit *test)
{
	struct vcs_cluster *cluster = fake_member(test, NULL);

	spy_init(spy, "a", VCS_LEVEL_OBSERVER);
	spy->ops.stop = waiting_stop;
	spy_register(test, cluster, spy);
	spy_expect(test, spy, "start 1.0 +1;finish 1.0;");
	wait_answer = 0;
	fake_step_add(test, 2);
	spy_expect(test, spy, "start 2.0 +2;finish 2.0;");
	KUNIT_EXPECT_EQ(test, wait_answer, -EDEADLK);
	vcs_unregister_listener(&spy->listener);
	fake_end(test, cluster);
}

static struct kunit_case cases[] = {
	KUNIT_CASE(refused_test),
	KUNIT_CASE(early_test),
	KUNIT_CASE(no_records_test),
	KUNIT_CASE(unregister_test),
	KUNIT_CASE(unregister_waits_test),
	KUNIT_CASE(owner_test),
	KUNIT_CASE(evicted_in_flight_test),
	KUNIT_CASE(unregister_inside_test),
	KUNIT_CASE(veto_test),
	KUNIT_CASE(evicted_test),
	KUNIT_CASE(two_incarnations_test),
	KUNIT_CASE(evicted_inside_test),
	KUNIT_CASE(join_fails_late_test),
	KUNIT_CASE(policy_test),
	KUNIT_CASE(cannot_stop_test),
	KUNIT_CASE(policy_spared_test),
	KUNIT_CASE(policy_right_test),
	KUNIT_CASE(overdue_evict_test),
	KUNIT_CASE(overdue_innocent_test),
	KUNIT_CASE(overdue_others_test),
	KUNIT_CASE(overdue_without_quorum_test),
	KUNIT_CASE(overdue_each_test),
	KUNIT_CASE(wait_inside_test),
	{}
};

VCS_TEST_SUITE(listener, cases, .init = init, .exit = fake_exit);
