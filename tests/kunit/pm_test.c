// SPDX-License-Identifier: GPL-2.0-only
/* Tests the notifiers for reboot, suspend, and the restore or cloning of a VM. */
#include <linux/suspend.h>

#include "tests/kunit/fake.h"
#include "vcs/membership/leave.h"
#include "vcs/membership/pm.h"
#include "suite.h"

static struct spy *spy;

/* Calls of vcs_self_fence(), which would reboot or panic. */
static struct {
	unsigned int calls;
	enum vcs_on_eviction how;
} self_fence;

static void record_self_fence(enum vcs_on_eviction how, const char *cluster,
			      const char *reason)
{
	self_fence.calls++;
	self_fence.how = how;
}

static int call_notifier(struct notifier_block *nb, unsigned long action)
{
	typeof(vcs_self_fence) saved = vcs_self_fence;
	int ret;

	memset(&self_fence, 0, sizeof(self_fence));
	vcs_self_fence = record_self_fence;
	ret = nb->notifier_call(nb, action, NULL);
	vcs_self_fence = saved;
	return ret;
}

static struct vcs_cluster *join_with_listener(struct kunit *test,
					      const char *options)
{
	struct vcs_cluster *cluster;

	fake.nr_members = 0;
	fake.generation = 0;
	cluster = fake_join_as_member(test, options);
	spy_join(test, cluster, spy, "fs", VCS_LEVEL_FS);
	spy_expect(test, spy, "start 1.1* +1;finish 1.1;");
	return cluster;
}

static void unregister_and_end_cluster(struct kunit *test, struct vcs_cluster *cluster)
{
	vcs_unregister_listener(&spy->listener);
	fake_await_state(test, cluster, VCS_CLUSTER_LEFT);
	fake_end_cluster(test, cluster);
}

/*
 * On reboot, a node leaves cleanly only if it has no stateful listener. A stateful listener may
 * still do I/O, so the other members must treat the node as failed.
 */
static void reboot_leaves_cleanly_only_if_stateless_test(struct kunit *test)
{
	struct vcs_cluster *cluster = join_with_listener(test, NULL);

	call_notifier(&vcs_reboot_notifier, 0);
	KUNIT_EXPECT_EQ(test, cluster->state, VCS_CLUSTER_MEMBER);
	vcs_unregister_listener(&spy->listener);
	call_notifier(&vcs_reboot_notifier, 0);
	KUNIT_EXPECT_EQ(test, cluster->state, VCS_CLUSTER_LEFT);
	KUNIT_EXPECT_EQ(test, fake.how, VCS_LEAVE_HOW_CLEAN);
	fake_end_cluster(test, cluster);
}

static void stateful_listener_vetoes_suspend_test(struct kunit *test)
{
	struct vcs_cluster *cluster = join_with_listener(test, NULL);
	int refused = notifier_from_errno(-EBUSY);

	KUNIT_EXPECT_EQ(test, refused,
			call_notifier(&vcs_suspend_notifier, PM_SUSPEND_PREPARE));
	KUNIT_EXPECT_EQ(test, refused,
			call_notifier(&vcs_suspend_notifier, PM_RESTORE_PREPARE));
	KUNIT_EXPECT_NE(test, refused,
			call_notifier(&vcs_suspend_notifier, PM_POST_SUSPEND));
	vcs_unregister_listener(&spy->listener);
	KUNIT_EXPECT_NE(test, refused,
			call_notifier(&vcs_suspend_notifier, PM_SUSPEND_PREPARE));
	KUNIT_EXPECT_EQ(test, cluster->state, VCS_CLUSTER_MEMBER);
	fake_end_cluster(test, cluster);
}

/*
 * A restored VM evicts itself, and reboots unless on_eviction= selects another policy (safety.rst,
 * S6 and S7).
 */
static void vm_restore_self_fences_test(struct kunit *test)
{
	static const struct {
		const char *options;
		unsigned int calls;
		enum vcs_on_eviction how;
	} cases[] = {
		{ NULL, 1, VCS_ON_EVICTION_REBOOT },
		{ "on_eviction=stop", 0, 0 },
		{ "on_eviction=panic", 1, VCS_ON_EVICTION_PANIC },
	};
	struct vcs_cluster *cluster;
	u32 i;

	for (i = 0; i < ARRAY_SIZE(cases); i++) {
		cluster = join_with_listener(test, cases[i].options);
		call_notifier(&vcs_vmfork_notifier, 0);
		KUNIT_EXPECT_EQ(test, cluster->state, VCS_CLUSTER_EVICTED);
		KUNIT_EXPECT_EQ(test, self_fence.calls, cases[i].calls);
		KUNIT_EXPECT_EQ(test, self_fence.how, cases[i].how);
		spy_expect(test, spy, "evicted;");
		unregister_and_end_cluster(test, cluster);
		/* The leave must not be clean: the peers would attribute it to the original VM. */
		KUNIT_EXPECT_EQ(test, fake.how, VCS_LEAVE_HOW_FAIL);
	}
}

/*
 * A VM that is restored from a snapshot still has its old caches. The VM therefore reboots even if
 * its node was evicted before the snapshot was taken (safety.rst, S7).
 */
static void vm_restore_reboots_evicted_node_test(struct kunit *test)
{
	struct vcs_cluster *cluster = join_with_listener(test, NULL);

	vcs_report_evicted(cluster, VCS_LEAVE_REMOVED, NULL);
	spy_expect(test, spy, "evicted;");
	call_notifier(&vcs_vmfork_notifier, 0);
	KUNIT_EXPECT_EQ(test, self_fence.calls, 1);
	unregister_and_end_cluster(test, cluster);
}

/*
 * A node's join information lists its earlier incarnations on this kernel. A restored VM must not
 * list the incarnations from before the restore.
 */
static void vm_restore_forgets_incarnations_test(struct kunit *test)
{
	struct vcs_join_info info;
	u64 expected = 0;
	u32 i;

	for (i = 0; i < 3; i++) {
		struct vcs_cluster *cluster = fake_begin_join(test, NULL);

		KUNIT_EXPECT_EQ(test, 0, vcs_set_local_node(cluster, 3));
		vcs_cluster_join_info(cluster, &info);
		KUNIT_EXPECT_EQ(test, info.prev_incarnations[1], expected);
		expected = cluster->incarnation;
		if (i == 1) {
			call_notifier(&vcs_vmfork_notifier, 0);
			expected = 0;
		}
		fake_end_cluster(test, cluster);
	}
}

/* Without stateful listeners the node does not reboot. The next join uses a new load ID. */
static void vm_restore_does_not_reboot_stateless_node_test(struct kunit *test)
{
	struct vcs_cluster *cluster = fake_begin_join(test, NULL);
	struct vcs_join_info before, after;

	vcs_cluster_join_info(cluster, &before);
	call_notifier(&vcs_vmfork_notifier, 0);
	fake_await_state(test, cluster, VCS_CLUSTER_LEFT);
	fake_end_cluster(test, cluster);
	KUNIT_EXPECT_EQ(test, self_fence.calls, 0);

	fake.nr_members = 0;
	cluster = fake_join_as_member(test, NULL);
	vcs_cluster_join_info(cluster, &after);
	KUNIT_EXPECT_NE(test, before.load_id, after.load_id);
	KUNIT_EXPECT_NE(test, 0, after.load_id);
	fake_end_cluster(test, cluster);
}

static int test_init(struct kunit *test)
{
	spy = kunit_kzalloc(test, sizeof(*spy), GFP_KERNEL);
	return spy ? fake_provider_register() : -ENOMEM;
}

static struct kunit_case cases[] = {
	KUNIT_CASE(reboot_leaves_cleanly_only_if_stateless_test),
	KUNIT_CASE(stateful_listener_vetoes_suspend_test),
	KUNIT_CASE(vm_restore_self_fences_test),
	KUNIT_CASE(vm_restore_reboots_evicted_node_test),
	KUNIT_CASE(vm_restore_forgets_incarnations_test),
	KUNIT_CASE(vm_restore_does_not_reboot_stateless_node_test),
	{}
};

VCS_TEST_SUITE(pm, cases, .init = test_init, .exit = fake_exit);
