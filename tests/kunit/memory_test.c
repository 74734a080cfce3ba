// SPDX-License-Identifier: GPL-2.0-only
/*
 * A view change with no memory to be had: the reserve covers one, the next
 * waits or is refused. And an event without memory. Needs a kernel that can
 * make allocations fail.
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

#define POOR_MS 200

static struct spy *spy, *other;

static int init(struct kunit *test)
{
	spy = test_alloc(test, 2 * sizeof(*spy));
	other = spy + 1;
	return fake_provider_register();
}

#if IS_ENABLED(CONFIG_FAILSLAB)

static DECLARE_COMPLETION(rich);

static int rich_again(void *data)
{
	struct task_struct *poor = data;

	msleep(POOR_MS);
	WRITE_ONCE(poor->make_it_fail, 0);
	complete(&rich);
	return 0;
}

static void no_memory_test(struct kunit *test)
{
	struct vcs_cluster *cluster = fake_member(test, NULL);
	unsigned long begin;
	int err;

	spy_join(test, cluster, spy, "a", VCS_LEVEL_OBSERVER);
	spy_expect(test, spy, "start 1.0 +1;finish 1.0;");
	fake_failslab(test, 100);

	fake_add(2);
	current->make_it_fail = 1;
	KUNIT_EXPECT_NULL(test, kmalloc(32, GFP_KERNEL));
	/* To wait for memory would be to wait for ever. */
	err = fake_publish();
	current->make_it_fail = 0;
	KUNIT_EXPECT_EQ(test, err, 0);
	KUNIT_EXPECT_EQ(test, 0, fake_quorate(true));
	spy_expect(test, spy, "stop;start 2.0 +2;finish 2.0;");

	spy_init(other, "b", VCS_LEVEL_OBSERVER);
	current->make_it_fail = 1;
	err = vcs_register_listener(cluster, &other->listener);
	current->make_it_fail = 0;
	KUNIT_EXPECT_EQ(test, err, -ENOMEM);
	KUNIT_EXPECT_NULL(test, other->listener.state);

	fake_remove(2, VCS_LEAVE_CLEAN);
	kthread_run(rich_again, current, "rich_again");
	current->make_it_fail = 1;
	begin = jiffies;
	err = fake_publish();
	wait_for_completion(&rich);
	KUNIT_EXPECT_EQ(test, err, 0);
	KUNIT_EXPECT_GE(test, jiffies_to_msecs(jiffies - begin), POOR_MS / 2);
	KUNIT_EXPECT_EQ(test, 0, fake_quorate(true));
	spy_expect(test, spy, "stop;start 3.0 -2;finish 3.0;");

	fake_failslab(test, 0);
	vcs_unregister_listener(&spy->listener);
	fake_end(test, cluster);
}

/* Who has somebody to tell is told at once, and may send the same again. */
static void told_test(struct kunit *test)
{
	struct vcs_cluster *cluster = fake_member(test, NULL);
	const char *why = "";
	int err[2];

	spy_join(test, cluster, spy, "a", VCS_LEVEL_OBSERVER);
	spy_expect(test, spy, "start 1.0 +1;finish 1.0;");
	fake_failslab(test, 100);
	fake_add(2);
	current->make_it_fail = 1;
	err[0] = fake_try_publish(&why);
	fake_add(3);
	err[1] = fake_try_publish(&why);
	current->make_it_fail = 0;
	KUNIT_EXPECT_EQ(test, err[0], 0);
	KUNIT_EXPECT_EQ(test, err[1], -ENOMEM);
	KUNIT_EXPECT_STREQ(test, why,
			   "out of memory; publish the same view again");
	KUNIT_EXPECT_TRUE(test, vcs_is_member(cluster, 2));
	KUNIT_EXPECT_FALSE(test, vcs_is_member(cluster, 3));
	KUNIT_EXPECT_EQ(test, 0, fake_quorate(true));
	spy_expect(test, spy, "stop;start 2.0 +2;finish 2.0;");

	KUNIT_EXPECT_EQ(test, 0, fake_try_publish(&why));
	KUNIT_EXPECT_TRUE(test, vcs_is_member(cluster, 3));
	KUNIT_EXPECT_EQ(test, 0, fake_quorate(true));
	spy_expect(test, spy, "stop;start 3.0 +3;finish 3.0;");
	fake_failslab(test, 0);
	vcs_unregister_listener(&spy->listener);
	fake_end(test, cluster);
}

/* An event that could not be made leaves a gap, so that who listens asks. */
static void event_test(struct kunit *test)
{
	struct vcs_cluster *cluster = fake_member(test, NULL);
	struct delayed_work *observer = &cluster->notify.work;
	u64 seq = 0, now, lost = 0;
	struct nl nl;

	nl_open(test, &nl);
	nl_subscribe(test, &nl, nl.events, true);
	fake_failslab(test, 100);
	vcs_report_suspect(cluster, 1, true, "one");
	fake_await_events(cluster);
	/* The work is done here, where allocations fail. */
	vcs_report_suspect(cluster, 1, false, "two");
	KUNIT_ASSERT_TRUE(test, cancel_delayed_work_sync(observer));
	current->make_it_fail = 1;
	observer->work.func(&observer->work);
	current->make_it_fail = 0;
	vcs_report_suspect(cluster, 1, true, "three");
	fake_await_events(cluster);
	while (nl_next(&nl) == VCS_CMD_EVENT) {
		now = nla_get_u64(nl.attrs[VCS_A_EVENT_SEQ]);
		if (seq)
			lost += now - seq - 1;
		seq = now;
	}
	/* The event, and the line of the decision log. */
	KUNIT_EXPECT_EQ(test, lost, 2);
	fake_failslab(test, 0);
	nl_close(&nl);
	fake_end(test, cluster);
}

/* A word to fence daemons that could not be made: they ask for all, then. */
static void daemons_test(struct kunit *test)
{
	struct nl nl;

	nl_open(test, &nl);
	nl_subscribe(test, &nl, nl.fence, true);
	fake_failslab(test, 100);
	current->make_it_fail = 1;
	vcs_event_fence_ready(&init_net, "a", 1, 2);
	current->make_it_fail = 0;
	fake_failslab(test, 0);
	vcs_event_fence_ready(&init_net, "a", 3, 4);
	KUNIT_EXPECT_EQ(test, -ENOBUFS, nl_next(&nl));
	KUNIT_EXPECT_EQ(test, VCS_CMD_FENCE_READY, nl_next(&nl));
	KUNIT_EXPECT_EQ(test, 3, nla_get_u64(nl.attrs[VCS_A_REQUEST]));
	KUNIT_EXPECT_EQ(test, -EAGAIN, nl_next(&nl));
	nl_close(&nl);
}

#else

static void daemons_test(struct kunit *test)
{
	kunit_skip(test, "allocations of this kernel cannot be made to fail");
}

static void told_test(struct kunit *test)
{
	kunit_skip(test, "allocations of this kernel cannot be made to fail");
}

static void event_test(struct kunit *test)
{
	kunit_skip(test, "allocations of this kernel cannot be made to fail");
}

static void no_memory_test(struct kunit *test)
{
	kunit_skip(test, "allocations of this kernel cannot be made to fail");
}

#endif

static struct kunit_case cases[] = {
	KUNIT_CASE(no_memory_test),
	KUNIT_CASE(told_test),
	KUNIT_CASE(event_test),
	KUNIT_CASE(daemons_test),
	{}
};

VCS_TEST_SUITE(memory, cases, .init = init, .exit = fake_exit);
