// SPDX-License-Identifier: GPL-2.0-only
/*
 * Tests allocation failures. The preallocated memory is enough for one view change. The next view
 * change waits for memory or is refused. A subscriber must be able to detect a lost event. Requires
 * CONFIG_FAILSLAB.
 */
#include <linux/completion.h>
#include <linux/delay.h>
#include <linux/kthread.h>
#include <linux/sched.h>
#include <linux/slab.h>

#include "tests/kunit/fake.h"
#include "tests/kunit/nl.h"
#include "vcs/core/cluster.h"
#include "vcs/core/admin_ops.h"
#include "suite.h"

#define FAIL_MS 200

static struct spy *spy, *other;

static int test_init(struct kunit *test)
{
	spy = test_alloc(test, 2 * sizeof(*spy));
	other = spy + 1;
	return fake_provider_register();
}

#if IS_ENABLED(CONFIG_FAILSLAB)

static DECLARE_COMPLETION(failures_stopped);

static int stop_alloc_failures_after_delay(void *data)
{
	struct task_struct *task = data;

	msleep(FAIL_MS);
	WRITE_ONCE(task->make_it_fail, 0);
	complete(&failures_stopped);
	return 0;
}

static void publish_waits_for_memory_test(struct kunit *test)
{
	struct vcs_cluster *cluster = fake_join_as_member(test, NULL);
	unsigned long begin;
	int err;

	spy_join(test, cluster, spy, "a", VCS_LEVEL_OBSERVER);
	spy_expect(test, spy, "view 1;");
	fake_set_failslab(test, 100);

	fake_add_node(2);
	current->make_it_fail = 1;
	KUNIT_EXPECT_NULL(test, kmalloc(32, GFP_KERNEL));
	/* This view must use the preallocated memory, because all allocations in this task fail. */
	err = fake_publish_view();
	current->make_it_fail = 0;
	KUNIT_EXPECT_EQ(test, err, 0);
	KUNIT_EXPECT_EQ(test, 0, fake_set_quorate(true));
	spy_expect(test, spy, "view 2;");

	spy_init(other, "b", VCS_LEVEL_OBSERVER);
	current->make_it_fail = 1;
	err = vcs_register_listener(&other->listener);
	current->make_it_fail = 0;
	KUNIT_EXPECT_EQ(test, err, -ENOMEM);
	KUNIT_EXPECT_NULL(test, other->listener.state);

	fake_remove_node(2, VCS_LEAVE_CLEAN);
	kthread_run(stop_alloc_failures_after_delay, current, "rich_again");
	current->make_it_fail = 1;
	begin = jiffies;
	err = fake_publish_view();
	wait_for_completion(&failures_stopped);
	KUNIT_EXPECT_EQ(test, err, 0);
	KUNIT_EXPECT_GE(test, jiffies_to_msecs(jiffies - begin), FAIL_MS / 2);
	KUNIT_EXPECT_EQ(test, 0, fake_set_quorate(true));
	spy_expect(test, spy, "view 3;");

	fake_set_failslab(test, 0);
	vcs_unregister_listener(&spy->listener);
	fake_end_cluster(test, cluster);
}

/* vcs_try_publish_view() fails immediately, and the caller may retry the same view. */
static void try_publish_returns_enomem_test(struct kunit *test)
{
	struct vcs_cluster *cluster = fake_join_as_member(test, NULL);
	const char *reason = "";
	int err[2];

	spy_join(test, cluster, spy, "a", VCS_LEVEL_OBSERVER);
	spy_expect(test, spy, "view 1;");
	fake_set_failslab(test, 100);
	fake_add_node(2);
	current->make_it_fail = 1;
	err[0] = fake_try_publish(&reason);
	fake_add_node(3);
	err[1] = fake_try_publish(&reason);
	current->make_it_fail = 0;
	KUNIT_EXPECT_EQ(test, err[0], 0);
	KUNIT_EXPECT_EQ(test, err[1], -ENOMEM);
	KUNIT_EXPECT_STREQ(test, reason,
			   "out of memory; publish the same view again");
	KUNIT_EXPECT_TRUE(test, vcs_cluster_is_member(cluster, 2));
	KUNIT_EXPECT_FALSE(test, vcs_cluster_is_member(cluster, 3));
	KUNIT_EXPECT_EQ(test, 0, fake_set_quorate(true));
	spy_expect(test, spy, "view 2;");

	KUNIT_EXPECT_EQ(test, 0, fake_try_publish(&reason));
	KUNIT_EXPECT_TRUE(test, vcs_cluster_is_member(cluster, 3));
	KUNIT_EXPECT_EQ(test, 0, fake_set_quorate(true));
	spy_expect(test, spy, "view 3;");
	fake_set_failslab(test, 0);
	vcs_unregister_listener(&spy->listener);
	fake_end_cluster(test, cluster);
}

/*
 * Delivery is retried until memory is available. The failed attempts must neither lose the message
 * nor make the successful attempt look like a duplicate.
 */
static void delivery_waits_for_memory_test(struct kunit *test)
{
	struct vcs_cluster *cluster = fake_join_as_member(test, NULL);
	unsigned long begin;

	spy_join(test, cluster, spy, "a", VCS_LEVEL_LOCK);
	spy_expect(test, spy, "start 1.1* +1;finish 1.1;");
	fake_set_failslab(test, 100);
	fake.hold_msgs = true;
	KUNIT_EXPECT_EQ(test, 0, vcs_listener_send(&spy->listener, VCS_NO_RECOVERY, "once", 4));
	spy_expect(test, spy, "");

	/* Run the work function in this task, whose allocations fail. */
	fake.hold_msgs = false;
	kthread_run(stop_alloc_failures_after_delay, current, "rich_again");
	current->make_it_fail = 1;
	begin = jiffies;
	fake.deliver.func(&fake.deliver);
	KUNIT_EXPECT_GE(test, jiffies_to_msecs(jiffies - begin), FAIL_MS / 2);
	wait_for_completion(&failures_stopped);
	spy_expect(test, spy, "1:once;");

	fake_set_failslab(test, 0);
	vcs_unregister_listener(&spy->listener);
	fake_end_cluster(test, cluster);
}

/* A lost event leaves a gap in the sequence numbers, which tells the subscriber to resync. */
static void lost_event_leaves_seq_gap_test(struct kunit *test)
{
	struct vcs_cluster *cluster = fake_join_as_member(test, NULL);
	struct delayed_work *dwork = &cluster->notify.work;
	u64 seq = 0, now, lost = 0;
	struct nl nl;

	nl_open(test, &nl);
	nl_subscribe(test, &nl, nl.events, true);
	fake_set_failslab(test, 100);
	vcs_report_suspect(cluster, 1, true, "one");
	fake_await_events(cluster);
	/* Run the work function in this task, whose allocations fail. */
	vcs_report_suspect(cluster, 1, false, "two");
	KUNIT_ASSERT_TRUE(test, cancel_delayed_work_sync(dwork));
	current->make_it_fail = 1;
	dwork->work.func(&dwork->work);
	current->make_it_fail = 0;
	vcs_report_suspect(cluster, 1, true, "three");
	fake_await_events(cluster);
	while (nl_recv_multicast(&nl) == VCS_CMD_EVENT) {
		now = nla_get_u64(nl.attrs[VCS_A_EVENT_SEQ]);
		if (seq)
			lost += now - seq - 1;
		seq = now;
	}
	/* Two events are lost: the suspect event and the event for its cluster log entry. */
	KUNIT_EXPECT_EQ(test, lost, 2);
	fake_set_failslab(test, 0);
	nl_close(&nl);
	fake_end_cluster(test, cluster);
}

/* If a notification is lost, the fence daemon gets ENOBUFS and must dump all requests. */
static void lost_fence_event_reports_enobufs_test(struct kunit *test)
{
	struct nl nl;

	nl_open(test, &nl);
	nl_subscribe(test, &nl, nl.fence, true);
	fake_set_failslab(test, 100);
	current->make_it_fail = 1;
	vcs_notify_fence_ready(&init_net, "a", 1, 2);
	current->make_it_fail = 0;
	fake_set_failslab(test, 0);
	vcs_notify_fence_ready(&init_net, "a", 3, 4);
	KUNIT_EXPECT_EQ(test, -ENOBUFS, nl_recv_multicast(&nl));
	KUNIT_EXPECT_EQ(test, VCS_CMD_FENCE_READY, nl_recv_multicast(&nl));
	KUNIT_EXPECT_EQ(test, 3, nla_get_u64(nl.attrs[VCS_A_REQUEST]));
	KUNIT_EXPECT_EQ(test, -EAGAIN, nl_recv_multicast(&nl));
	nl_close(&nl);
}

#else

static void delivery_waits_for_memory_test(struct kunit *test)
{
	kunit_skip(test, "requires CONFIG_FAILSLAB");
}

static void lost_fence_event_reports_enobufs_test(struct kunit *test)
{
	kunit_skip(test, "requires CONFIG_FAILSLAB");
}

static void try_publish_returns_enomem_test(struct kunit *test)
{
	kunit_skip(test, "requires CONFIG_FAILSLAB");
}

static void lost_event_leaves_seq_gap_test(struct kunit *test)
{
	kunit_skip(test, "requires CONFIG_FAILSLAB");
}

static void publish_waits_for_memory_test(struct kunit *test)
{
	kunit_skip(test, "requires CONFIG_FAILSLAB");
}

#endif

static struct kunit_case cases[] = {
	KUNIT_CASE(publish_waits_for_memory_test),
	KUNIT_CASE(try_publish_returns_enomem_test),
	KUNIT_CASE(delivery_waits_for_memory_test),
	KUNIT_CASE(lost_event_leaves_seq_gap_test),
	KUNIT_CASE(lost_fence_event_reports_enobufs_test),
	{}
};

VCS_TEST_SUITE(memory, cases, .init = test_init, .exit = fake_exit);
