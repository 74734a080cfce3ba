// SPDX-License-Identifier: GPL-2.0-only
/* What clusters do when the machine stops, sleeps, or is not the one it was. */
#include <linux/suspend.h>

#include "tests/kunit/fake.h"
#include "vcs/membership/leave.h"
#include "vcs/membership/pm.h"
#include "suite.h"

static struct spy *spy;

/* What would have become of the machine. */
static struct {
	unsigned int times;
	enum vcs_on_eviction how;
} end;

static void note_end(enum vcs_on_eviction how, const char *cluster,
		     const char *why)
{
	end.times++;
	end.how = how;
}

static int tell(struct notifier_block *nb, unsigned long action)
{
	typeof(vcs_self_fence) saved = vcs_self_fence;
	int ret;

	memset(&end, 0, sizeof(end));
	vcs_self_fence = note_end;
	ret = nb->notifier_call(nb, action, NULL);
	vcs_self_fence = saved;
	return ret;
}

static struct vcs_cluster *stateful_member(struct kunit *test,
					   const char *options)
{
	struct vcs_cluster *cluster;

	fake.nr_members = 0;
	fake.generation = 0;
	cluster = fake_member(test, options);
	spy_join(test, cluster, spy, "fs", VCS_LEVEL_FS);
	spy_expect(test, spy, "start 1.1* +1;finish 1.1;");
	return cluster;
}

static void let_go(struct kunit *test, struct vcs_cluster *cluster)
{
	vcs_unregister_listener(&spy->listener);
	fake_await_state(test, cluster, VCS_CLUSTER_LEFT);
	fake_end(test, cluster);
}

/* With its I/O under way the others have to see this node fail. */
static void reboot_test(struct kunit *test)
{
	struct vcs_cluster *cluster = stateful_member(test, NULL);

	tell(&vcs_reboot_notifier, 0);
	KUNIT_EXPECT_EQ(test, cluster->state, VCS_CLUSTER_MEMBER);
	vcs_unregister_listener(&spy->listener);
	tell(&vcs_reboot_notifier, 0);
	KUNIT_EXPECT_EQ(test, cluster->state, VCS_CLUSTER_LEFT);
	KUNIT_EXPECT_EQ(test, fake.how, VCS_LEAVE_HOW_CLEAN);
	fake_end(test, cluster);
}

static void suspend_test(struct kunit *test)
{
	struct vcs_cluster *cluster = stateful_member(test, NULL);
	int refused = notifier_from_errno(-EBUSY);

	KUNIT_EXPECT_EQ(test, refused,
			tell(&vcs_suspend_notifier, PM_SUSPEND_PREPARE));
	KUNIT_EXPECT_EQ(test, refused,
			tell(&vcs_suspend_notifier, PM_RESTORE_PREPARE));
	KUNIT_EXPECT_NE(test, refused,
			tell(&vcs_suspend_notifier, PM_POST_SUSPEND));
	vcs_unregister_listener(&spy->listener);
	KUNIT_EXPECT_NE(test, refused,
			tell(&vcs_suspend_notifier, PM_SUSPEND_PREPARE));
	KUNIT_EXPECT_EQ(test, cluster->state, VCS_CLUSTER_MEMBER);
	fake_end(test, cluster);
}

/* S6 and S7: it gives itself up, and restarts unless it must not. */
static void continued_test(struct kunit *test)
{
	static const struct {
		const char *options;
		unsigned int times;
		enum vcs_on_eviction how;
	} cases[] = {
		{ NULL, 1, VCS_ON_EVICTION_REBOOT },
		{ "on_eviction=stop", 0, 0 },
		{ "on_eviction=panic", 1, VCS_ON_EVICTION_PANIC },
	};
	struct vcs_cluster *cluster;
	u32 i;

	for (i = 0; i < ARRAY_SIZE(cases); i++) {
		cluster = stateful_member(test, cases[i].options);
		tell(&vcs_vmfork_notifier, 0);
		KUNIT_EXPECT_EQ(test, cluster->state, VCS_CLUSTER_EVICTED);
		KUNIT_EXPECT_EQ(test, end.times, cases[i].times);
		KUNIT_EXPECT_EQ(test, end.how, cases[i].how);
		spy_expect(test, spy, "evicted;");
		let_go(test, cluster);
		/* A goodbye would be taken for that of the one it was. */
		KUNIT_EXPECT_EQ(test, fake.how, VCS_LEAVE_HOW_FAIL);
	}
}

/* It was evicted before it was saved, and has its caches still (S7). */
static void evicted_continued_test(struct kunit *test)
{
	struct vcs_cluster *cluster = stateful_member(test, NULL);

	vcs_report_evicted(cluster, VCS_LEAVE_REMOVED, NULL);
	spy_expect(test, spy, "evicted;");
	tell(&vcs_vmfork_notifier, 0);
	KUNIT_EXPECT_EQ(test, end.times, 1);
	let_go(test, cluster);
}

/* A node vouches for what it did on this kernel, and a copy does not know of that. */
static void earlier_test(struct kunit *test)
{
	struct vcs_join_info attest;
	u64 expected = 0;
	u32 i;

	for (i = 0; i < 3; i++) {
		struct vcs_cluster *cluster = fake_joining(test, NULL);

		KUNIT_EXPECT_EQ(test, 0, vcs_set_local_node(cluster, 3));
		vcs_cluster_join_info(cluster, &attest);
		KUNIT_EXPECT_EQ(test, attest.prev_incarnations[1], expected);
		expected = cluster->incarnation;
		if (i == 1) {
			tell(&vcs_vmfork_notifier, 0);
			expected = 0;
		}
		fake_end(test, cluster);
	}
}

/* Where nobody's I/O is at stake the machine goes on, and a join begins anew. */
static void continued_idle_test(struct kunit *test)
{
	struct vcs_cluster *cluster = fake_joining(test, NULL);
	struct vcs_join_info before, after;

	vcs_cluster_join_info(cluster, &before);
	tell(&vcs_vmfork_notifier, 0);
	fake_await_state(test, cluster, VCS_CLUSTER_LEFT);
	fake_end(test, cluster);
	KUNIT_EXPECT_EQ(test, end.times, 0);

	fake.nr_members = 0;
	cluster = fake_member(test, NULL);
	vcs_cluster_join_info(cluster, &after);
	KUNIT_EXPECT_NE(test, before.load_id, after.load_id);
	KUNIT_EXPECT_NE(test, 0, after.load_id);
	fake_end(test, cluster);
}

static int init(struct kunit *test)
{
	spy = kunit_kzalloc(test, sizeof(*spy), GFP_KERNEL);
	return spy ? fake_provider_register() : -ENOMEM;
}

static struct kunit_case cases[] = {
	KUNIT_CASE(reboot_test),
	KUNIT_CASE(suspend_test),
	KUNIT_CASE(continued_test),
	KUNIT_CASE(evicted_continued_test),
	KUNIT_CASE(earlier_test),
	KUNIT_CASE(continued_idle_test),
	{}
};

VCS_TEST_SUITE(pm, cases, .init = init, .exit = fake_exit);
