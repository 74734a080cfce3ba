// SPDX-License-Identifier: GPL-2.0-only
/*
 * Tests that unregistering a fence method during an attempt waits for that attempt, and that no new
 * attempt starts.
 */
#include <linux/completion.h>
#include <linux/delay.h>
#include <linux/kthread.h>

#include "tests/kunit/fake.h"
#include "vcs/core/cluster.h"
#include "suite.h"

#define SHORT_MS 100

static struct vcs_cluster *cluster;
static struct vcs_fence_request *request;
static struct completion unregistered;

static int unregister_thread(void *data)
{
	vcs_unregister_fence_method(&fake_method);
	complete(&unregistered);
	return 0;
}

/* Start a fence attempt against node 2, then unregister the method from another thread. */
static int fence_method_test_init(struct kunit *test)
{
	int err = fake_provider_register();

	if (err)
		return err;
	KUNIT_ASSERT_EQ(test, 0, vcs_register_fence_method(&fake_method));
	cluster = fake_join_as_member(test, "fence=kunit,fence_timeout=5");
	fake_add_and_publish(test, 2);
	fake_fail_and_publish(test, 2);
	request = fake_method_await_request(test);
	init_completion(&unregistered);
	kthread_run(unregister_thread, NULL, "unregister");
	msleep(SHORT_MS);
	KUNIT_EXPECT_FALSE(test, completion_done(&unregistered));
	return 0;
}

static void unregister_waits_for_result_test(struct kunit *test)
{
	vcs_fence_done(request, VCS_FENCE_SUCCESS, "off");
	wait_for_completion(&unregistered);
	fake_await_fenced(test, cluster, 2, 1);
	KUNIT_EXPECT_EQ(test, fake.cancels, 0);
	fake_end_cluster(test, cluster);
}

/* The attempt times out and is not retried, because the method is gone. */
static void unregister_waits_for_timeout_test(struct kunit *test)
{
	wait_for_completion(&unregistered);
	KUNIT_EXPECT_EQ(test, fake.cancels, 1);
	KUNIT_EXPECT_TRUE(test, fake_fence_is_pending(cluster, 2, 1));
	msleep(20 * SHORT_MS);
	KUNIT_EXPECT_EQ(test, fake.cancels, 1);
	fake_end_cluster(test, cluster);
}

static void leave_cancels_fence_attempt_test(struct kunit *test)
{
	fake_end_cluster(test, cluster);
	wait_for_completion(&unregistered);
	KUNIT_EXPECT_EQ(test, fake.cancels, 1);
}

static struct kunit_case cases[] = {
	KUNIT_CASE(unregister_waits_for_result_test),
	KUNIT_CASE(unregister_waits_for_timeout_test),
	KUNIT_CASE(leave_cancels_fence_attempt_test),
	{}
};

VCS_TEST_SUITE(fence_method, cases, .init = fence_method_test_init, .exit = fake_exit);
