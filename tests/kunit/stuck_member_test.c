// SPDX-License-Identifier: GPL-2.0-only
/*
 * Tests a recovery that waits for other members: no timeout ends the wait (safety.rst, G3), and a
 * member that does not stop is fenced only if the rest keeps its quorum.
 */
#include <linux/delay.h>

#include "tests/kunit/fake.h"
#include "vcs/core/cluster.h"
#include "suite.h"

#define TIMEOUT_MS	2000
#define LONG_WAIT_MS	(50 * TIMEOUT_MS)
#define NR_MEMBERS	4

static struct vcs_cluster *cluster;
static struct spy *spy;

static void peers_report_step(enum vcs_slot_step step)
{
	for (u32 nodeid = 2; nodeid <= NR_MEMBERS; nodeid++)
		fake_peer_report_step(nodeid, "a", step);
}

/* Nodes 1 to 4 form a group. Node N has incarnation N - 1. */
static void form_group(struct kunit *test, const char *options)
{
	cluster = fake_join_as_member(test, options);
	fake_add_node(2);
	fake_add_node(3);
	fake_add_and_publish(test, 4);
	spy_join(test, cluster, spy, "a", VCS_LEVEL_FS);
	spy_expect(test, spy, "start 2.1* +1;finish 2.1;");
	fake_peer_join(2, "a", VCS_LEVEL_FS);
	fake_peer_join(3, "a", VCS_LEVEL_FS);
	fake_peer_join(4, "a", VCS_LEVEL_FS);
	spy_expect(test, spy, "stop;start 2.2 +2;");
	peers_report_step(VCS_STEP_DONE);
	peers_report_step(VCS_STEP_STOPPED);
	spy_expect(test, spy, "finish 2.2;stop;start 2.3 +3 +4;");
	peers_report_step(VCS_STEP_DONE);
	spy_expect(test, spy, "finish 2.3;");
}

static void expect_endless_wait(struct kunit *test, const char *reason)
{
	msleep(LONG_WAIT_MS);
	/* A new view makes the core reconsider the wait. */
	fake_publish_quorate(test);
	spy_expect(test, spy, "stop;");
	fake_expect_waiting(test, "a", VCS_PHASE_BLOCKED, reason);
}

static void wait_for_a_stop_never_times_out_test(struct kunit *test)
{
	form_group(test, "callback_timeout=2,timeout_policy=report");
	fake_peer_leave(4, "a");
	fake_peer_report_step(2, "a", VCS_STEP_STOPPED);
	expect_endless_wait(test, "stop:3");
	KUNIT_EXPECT_FALSE(test, fake_fence_is_pending(cluster, 3, 2));
}

static void wait_for_a_fence_never_times_out_test(struct kunit *test)
{
	form_group(test, "callback_timeout=2,timeout_policy=fence");
	fake_remove_node(4, VCS_LEAVE_FAILED);
	fake_publish_quorate(test);
	peers_report_step(VCS_STEP_STOPPED);
	expect_endless_wait(test, "fence:4");
}

/* Node 4 leaves the group. Node 2 then does not stop, and three votes would remain without it. */
static void block_recovery(struct kunit *test, u32 expected_votes, u32 tie_breaker)
{
	fake.expected_votes = expected_votes;
	fake.tie_breaker = tie_breaker;
	form_group(test, "callback_timeout=2,timeout_policy=fence");
	fake_peer_leave(4, "a");
	fake_peer_report_step(3, "a", VCS_STEP_STOPPED);
}

static bool stuck_member_is_fenced(void)
{
	msleep(3 * TIMEOUT_MS);
	return fake_fence_is_pending(cluster, 2, 1);
}

static void majority_fences_test(struct kunit *test)
{
	block_recovery(test, 5, 0);
	KUNIT_EXPECT_TRUE(test, stuck_member_is_fenced());
}

static void half_with_the_tie_breaker_fences_test(struct kunit *test)
{
	block_recovery(test, 6, 3);
	KUNIT_EXPECT_TRUE(test, stuck_member_is_fenced());
}

static void half_does_not_fence_the_tie_breaker_test(struct kunit *test)
{
	block_recovery(test, 6, 2);
	KUNIT_EXPECT_FALSE(test, stuck_member_is_fenced());
}

static void minority_with_the_tie_breaker_does_not_fence_test(struct kunit *test)
{
	block_recovery(test, 7, 3);
	KUNIT_EXPECT_FALSE(test, stuck_member_is_fenced());
}

static void member_with_a_pending_fence_has_no_vote_test(struct kunit *test)
{
	block_recovery(test, 5, 0);
	KUNIT_EXPECT_EQ(test, 0, vcs_fence_node(&spy->listener, 4, 3, "test"));
	KUNIT_EXPECT_FALSE(test, stuck_member_is_fenced());
}

static void member_with_an_undelivered_fence_request_has_no_vote_test(struct kunit *test)
{
	block_recovery(test, 5, 0);
	spy_expect(test, spy, "stop;");
	fake.hold_msgs = true;
	KUNIT_EXPECT_EQ(test, 0, vcs_fence_node(&spy->listener, 4, 3, "test"));
	msleep(3 * TIMEOUT_MS);
	fake_release_msgs();
	KUNIT_EXPECT_FALSE(test, stuck_member_is_fenced());
}

static int stuck_member_init(struct kunit *test)
{
	spy = test_alloc(test, sizeof(*spy));
	return fake_provider_register();
}

static void stuck_member_exit(struct kunit *test)
{
	vcs_unregister_listener(&spy->listener);
	fake_end_cluster(test, cluster);
	fake_provider_unregister();
}

static struct kunit_case cases[] = {
	KUNIT_CASE(wait_for_a_stop_never_times_out_test),
	KUNIT_CASE(wait_for_a_fence_never_times_out_test),
	KUNIT_CASE(majority_fences_test),
	KUNIT_CASE(half_with_the_tie_breaker_fences_test),
	KUNIT_CASE(half_does_not_fence_the_tie_breaker_test),
	KUNIT_CASE(minority_with_the_tie_breaker_does_not_fence_test),
	KUNIT_CASE(member_with_a_pending_fence_has_no_vote_test),
	KUNIT_CASE(member_with_an_undelivered_fence_request_has_no_vote_test),
	{}
};

VCS_TEST_SUITE(stuck_member, cases, .init = stuck_member_init, .exit = stuck_member_exit);
