// SPDX-License-Identifier: GPL-2.0-only
/* Tests the userbridge's state machine: ownership, deadline, grace period, views and requests. */
#include <linux/slab.h>

#include "userbridge_plugin/state.h"
#include "suite.h"

#define GRACE	10000
#define OWNER	0x11
#define OTHER	0x22
#define COOKIE	0xc0

static const struct vcs_uuid uuid = { .id = "history" };
static struct ub_state *state;
static struct ub_error error;

static int state_init(struct kunit *test)
{
	state = test_alloc(test, sizeof(*state));
	ub_state_init(state, GRACE);
	memset(&error, 0, sizeof(error));
	return ub_queue_request(state, VCS_UB_CMD_JOIN, 0);
}

static int claim_ownership_at(u64 owner, u64 now)
{
	return ub_claim_ownership(state, owner, COOKIE, 1000, now, &error);
}

static void publish_view(u64 generation, bool accepted)
{
	ub_view_publish_begin(state, generation);
	ub_view_publish_end(state, &uuid, accepted);
}

/* Mark all requests as sent. Return their number, and the last sequence number in @seq. */
static u32 mark_all_sent(u64 *seq)
{
	struct ub_request *request;
	u32 nr = 0;

	while ((request = ub_next_unsent_request(state))) {
		request->sent = true;
		if (seq)
			*seq = request->seq;
		nr++;
	}
	return nr;
}

static void only_one_daemon_can_own_cluster_test(struct kunit *test)
{
	KUNIT_EXPECT_EQ(test, claim_ownership_at(OWNER, 0), 0);
	KUNIT_EXPECT_EQ(test, claim_ownership_at(OTHER, 1), -EBUSY);
	KUNIT_EXPECT_EQ(test, claim_ownership_at(OWNER, 1), -EBUSY);
	KUNIT_EXPECT_EQ(test, ub_check_and_touch_owner(state, OTHER, COOKIE, 2, &error), -EPERM);
	KUNIT_EXPECT_EQ(test, ub_check_and_touch_owner(state, OWNER, 1, 2, &error), -EPERM);
	KUNIT_EXPECT_EQ(test, ub_check_and_touch_owner(state, OWNER, COOKIE, 2, &error), 0);
	/* Before the first view, losing the owner does not suspend the cluster. */
	KUNIT_EXPECT_FALSE(test, ub_drop_owner(state, 3));
	KUNIT_EXPECT_EQ(test, ub_check_and_touch_owner(state, OWNER, COOKIE, 4, &error), -EPERM);
	KUNIT_EXPECT_EQ(test, claim_ownership_at(OTHER, 4), 0);
}

static void only_owner_commands_extend_deadline_test(struct kunit *test)
{
	claim_ownership_at(OWNER, 100);
	KUNIT_EXPECT_EQ(test, ub_next_deadline(state), 1100);
	KUNIT_EXPECT_EQ(test, ub_expire_deadlines(state, 1099), 0);
	/* Commands from a non-owner do not extend the deadline. */
	ub_check_and_touch_owner(state, OTHER, COOKIE, 1000, &error);
	ub_check_and_touch_owner(state, OWNER, 1, 1000, &error);
	KUNIT_EXPECT_EQ(test, ub_expire_deadlines(state, 1100), UB_STALLED);
	ub_check_and_touch_owner(state, OWNER, COOKIE, 1050, &error);
	KUNIT_EXPECT_EQ(test, ub_expire_deadlines(state, 1100), 0);
	KUNIT_EXPECT_EQ(test, ub_next_deadline(state), 2050);
}

static void grace_period_expires_without_resume_test(struct kunit *test)
{
	claim_ownership_at(OWNER, 0);
	publish_view(1, true);
	KUNIT_EXPECT_TRUE(test, ub_drop_owner(state, 500));
	KUNIT_EXPECT_EQ(test, ub_grace_left_ms(state, 500), GRACE);
	KUNIT_EXPECT_EQ(test, ub_next_deadline(state), 500 + GRACE);
	/* A daemon that sends CLAIM and exits without RESUME does not extend the grace period. */
	claim_ownership_at(OTHER, 5000);
	KUNIT_EXPECT_EQ(test, ub_check_not_leaving_or_suspended(state, &error), -EAGAIN);
	KUNIT_EXPECT_FALSE(test, ub_drop_owner(state, 5500));
	KUNIT_EXPECT_EQ(test, ub_expire_deadlines(state, 499 + GRACE), 0);
	KUNIT_EXPECT_EQ(test, ub_expire_deadlines(state, 500 + GRACE), UB_GRACE_OVER);
	KUNIT_EXPECT_EQ(test, ub_expire_deadlines(state, 501 + GRACE), 0);
	KUNIT_EXPECT_EQ(test, ub_next_deadline(state), U64_MAX);
	KUNIT_EXPECT_EQ(test, ub_grace_left_ms(state, 501 + GRACE), 0);
}

/* The grace period starts at the missed deadline, even if the stall is noticed later. */
static void grace_period_starts_at_missed_deadline_test(struct kunit *test)
{
	claim_ownership_at(OWNER, 0);
	publish_view(1, true);
	KUNIT_EXPECT_TRUE(test, ub_drop_owner(state, 5000));
	KUNIT_EXPECT_EQ(test, ub_grace_left_ms(state, 5000), GRACE - 4000);
	KUNIT_EXPECT_EQ(test, ub_next_deadline(state), 1000 + GRACE);
	KUNIT_EXPECT_EQ(test, ub_expire_deadlines(state, 1000 + GRACE), UB_GRACE_OVER);
}

static void resume_needs_matching_uuid_and_generation_test(struct kunit *test)
{
	const struct vcs_uuid other = { .id = "another" };

	claim_ownership_at(OWNER, 0);
	publish_view(7, true);
	KUNIT_EXPECT_EQ(test, ub_validate_resume_cmd(state, &uuid, 7, &error), -EINVAL);
	ub_drop_owner(state, 1);
	claim_ownership_at(OTHER, 2);
	KUNIT_EXPECT_EQ(test, ub_validate_resume_cmd(state, &other, 7, &error), -ESTALE);
	KUNIT_EXPECT_EQ(test, error.attr, VCS_UB_A_UUID);
	KUNIT_EXPECT_EQ(test, ub_validate_resume_cmd(state, &uuid, 8, &error), -ESTALE);
	KUNIT_EXPECT_EQ(test, error.attr, VCS_UB_A_GENERATION);
	KUNIT_EXPECT_EQ(test, ub_validate_resume_cmd(state, &uuid, 7, &error), 0);
	ub_expire_deadlines(state, 1 + GRACE);
	ub_clear_suspended(state);
	KUNIT_EXPECT_EQ(test, ub_check_not_leaving_or_suspended(state, &error), 0);
	/* The next loss of the owner starts a new grace period. */
	KUNIT_EXPECT_TRUE(test, ub_drop_owner(state, 900));
	KUNIT_EXPECT_EQ(test, ub_grace_left_ms(state, 900), GRACE);
}

static void requests_are_resent_to_new_owner_test(struct kunit *test)
{
	u64 first = 0, again = 0;

	KUNIT_EXPECT_EQ(test, mark_all_sent(NULL), 0);
	claim_ownership_at(OWNER, 0);
	KUNIT_EXPECT_EQ(test, mark_all_sent(&first), 1);
	KUNIT_EXPECT_EQ(test, mark_all_sent(NULL), 0);
	ub_drop_owner(state, 1);
	claim_ownership_at(OTHER, 2);
	KUNIT_EXPECT_EQ(test, mark_all_sent(&again), 1);
	KUNIT_EXPECT_EQ(test, first, again);
	publish_view(1, true);
	ub_drop_owner(state, 3);
	claim_ownership_at(OWNER, 4);
	KUNIT_EXPECT_EQ(test, mark_all_sent(NULL), 0);
}

static void submit_queue_is_bounded_test(struct kunit *test)
{
	u64 seq;
	int i;

	KUNIT_EXPECT_EQ(test, ub_queue_submit_request(state, "x", 1), -ENOTCONN);
	claim_ownership_at(OWNER, 0);
	publish_view(1, true);
	KUNIT_EXPECT_EQ(test, ub_queue_submit_request(state, "x", 0), -EMSGSIZE);
	KUNIT_EXPECT_EQ(test, ub_queue_submit_request(state, "x", VCS_USERBRIDGE_DATA_MAX + 1),
			-EMSGSIZE);
	for (i = 0; i < UB_SUBMITS_MAX; i++)
		KUNIT_EXPECT_EQ(test, ub_queue_submit_request(state, "x", 1), 0);
	KUNIT_EXPECT_FALSE(test, ub_try_unblock_submit(state));
	KUNIT_EXPECT_EQ(test, ub_queue_submit_request(state, "x", 1), -EAGAIN);
	seq = state->last_seq - UB_SUBMITS_MAX + 1;
	for (i = 0; i < UB_SUBMITS_MAX / 2; i++) {
		KUNIT_EXPECT_FALSE(test, ub_try_unblock_submit(state));
		KUNIT_EXPECT_EQ(test, ub_check_msg_matches_submit(state, seq, "x", 1, &error), 0);
		ub_record_delivery(state, seq++);
	}
	KUNIT_EXPECT_TRUE(test, ub_try_unblock_submit(state));
	KUNIT_EXPECT_FALSE(test, ub_try_unblock_submit(state));
	KUNIT_EXPECT_EQ(test, state->position, UB_SUBMITS_MAX / 2);
}

static void local_message_must_match_oldest_submit_test(struct kunit *test)
{
	u64 seq;

	claim_ownership_at(OWNER, 0);
	publish_view(1, true);
	ub_queue_submit_request(state, "ab", 2);
	ub_queue_submit_request(state, "cd", 2);
	mark_all_sent(&seq);
	KUNIT_EXPECT_EQ(test, ub_check_msg_matches_submit(state, 0, "ab", 2, &error), -ENOENT);
	KUNIT_EXPECT_EQ(test, ub_check_msg_matches_submit(state, seq + 1, "ab", 2, &error),
			-ENOENT);
	KUNIT_EXPECT_EQ(test, ub_check_msg_matches_submit(state, seq, "cd", 2, &error), -EPROTO);
	KUNIT_EXPECT_EQ(test, error.attr, VCS_UB_A_SEQ);
	KUNIT_EXPECT_EQ(test, ub_check_msg_matches_submit(state, seq - 1, "ax", 2, &error),
			-EPROTO);
	KUNIT_EXPECT_EQ(test, error.attr, VCS_UB_A_DATA);
	KUNIT_EXPECT_EQ(test, ub_check_msg_matches_submit(state, seq - 1, "ab", 2, &error), 0);
	ub_record_delivery(state, seq - 1);
	KUNIT_EXPECT_EQ(test, ub_check_msg_matches_submit(state, seq - 1, "ab", 2, &error),
			-ESTALE);
	KUNIT_EXPECT_EQ(test, ub_check_msg_matches_submit(state, seq, "cd", 2, &error), 0);
}

static void delivery_positions_must_be_consecutive_test(struct kunit *test)
{
	KUNIT_EXPECT_EQ(test, ub_check_delivery_order(state, 0, 1, &error), -ESTALE);
	claim_ownership_at(OWNER, 0);
	publish_view(5, true);
	KUNIT_EXPECT_EQ(test, ub_check_delivery_order(state, 4, 1, &error), -ESTALE);
	KUNIT_EXPECT_EQ(test, ub_check_delivery_order(state, 6, 1, &error), -ESTALE);
	KUNIT_EXPECT_EQ(test, ub_check_delivery_order(state, 5, 0, &error), -EALREADY);
	KUNIT_EXPECT_EQ(test, ub_check_delivery_order(state, 5, 2, &error), -EPROTO);
	KUNIT_EXPECT_EQ(test, ub_check_delivery_order(state, 5, 1, &error), 0);
	ub_record_delivery(state, 0);
	KUNIT_EXPECT_EQ(test, ub_check_delivery_order(state, 5, 1, &error), -EALREADY);
	publish_view(6, true);
	KUNIT_EXPECT_EQ(test, ub_check_delivery_order(state, 6, 1, &error), 0);
}

/* A message that is submitted while a view is being published belongs to that view. */
static void submit_during_publish_belongs_to_new_view_test(struct kunit *test)
{
	u64 old, new;

	claim_ownership_at(OWNER, 0);
	publish_view(1, true);
	ub_queue_submit_request(state, "old", 3);
	old = state->last_seq;
	ub_view_publish_begin(state, 2);
	ub_queue_submit_request(state, "new", 3);
	new = state->last_seq;
	/* No request is sent while the view may still be rejected. */
	KUNIT_EXPECT_EQ(test, mark_all_sent(NULL), 0);
	ub_view_publish_end(state, &uuid, false);
	KUNIT_EXPECT_EQ(test, state->generation, 1);
	KUNIT_EXPECT_EQ(test, ub_request_find(state, old)->generation, 1);
	KUNIT_EXPECT_EQ(test, ub_request_find(state, new)->generation, 1);

	ub_view_publish_begin(state, 2);
	ub_queue_submit_request(state, "newer", 5);
	ub_view_publish_end(state, &uuid, true);
	KUNIT_EXPECT_NULL(test, ub_request_find(state, old));
	KUNIT_EXPECT_NULL(test, ub_request_find(state, new));
	KUNIT_EXPECT_EQ(test, ub_check_msg_matches_submit(state, new, "new", 3, &error), -ESTALE);
	KUNIT_ASSERT_NOT_NULL(test, ub_request_find(state, state->last_seq));
	KUNIT_EXPECT_EQ(test, ub_request_find(state, state->last_seq)->generation, 2);
}

static void fence_result_is_queued_until_acked_test(struct kunit *test)
{
	enum vcs_ub_cmd cmd;
	u64 seq;
	int i;

	claim_ownership_at(OWNER, 0);
	publish_view(1, true);
	for (i = 1; i <= UB_FENCES_MAX; i++)
		KUNIT_EXPECT_EQ(test, ub_alloc_fence_result_request(state, 3, 0x3a, i, &error), 0);
	KUNIT_EXPECT_EQ(test, ub_alloc_fence_result_request(state, 3, 0x3a, 99, &error), -EAGAIN);
	KUNIT_EXPECT_EQ(test, ub_alloc_fence_result_request(state, 3, 0x3a, 1, &error), -EALREADY);
	/* Nothing is sent before the fence has a result, and only the first result is used. */
	KUNIT_EXPECT_EQ(test, mark_all_sent(NULL), 0);
	KUNIT_EXPECT_FALSE(test, ub_queue_fence_result(state, 99, VCS_FENCE_SUCCESS));
	KUNIT_EXPECT_TRUE(test, ub_queue_fence_result(state, 5, VCS_FENCE_SUCCESS));
	KUNIT_EXPECT_FALSE(test, ub_queue_fence_result(state, 5, VCS_FENCE_FAILED));
	seq = ub_next_unsent_request(state)->seq;
	KUNIT_EXPECT_EQ(test, ub_request_complete(state, seq, &cmd, &error), -ENOENT);
	KUNIT_EXPECT_EQ(test, mark_all_sent(&seq), 1);
	KUNIT_EXPECT_EQ(test, ub_request_find(state, seq)->value, VCS_FENCE_SUCCESS);
	/* The result is resent to the next owner. */
	ub_drop_owner(state, 1);
	claim_ownership_at(OTHER, 2);
	KUNIT_EXPECT_EQ(test, mark_all_sent(&seq), 1);
	KUNIT_EXPECT_EQ(test, ub_request_complete(state, seq, &cmd, &error), 0);
	KUNIT_EXPECT_EQ(test, cmd, VCS_UB_CMD_FENCED);
	KUNIT_EXPECT_EQ(test, ub_request_complete(state, seq, &cmd, &error), -ESTALE);
	ub_free_fence_result_request(state, 6);
	KUNIT_EXPECT_EQ(test, ub_alloc_fence_result_request(state, 3, 0x3a, 6, &error), 0);
}

static void result_for_wrong_request_is_rejected_test(struct kunit *test)
{
	enum vcs_ub_cmd cmd;
	u64 seq;

	claim_ownership_at(OWNER, 0);
	mark_all_sent(&seq);
	KUNIT_EXPECT_EQ(test, ub_request_complete(state, seq, &cmd, &error), -EINVAL);
	KUNIT_EXPECT_EQ(test, ub_request_complete(state, 0, &cmd, &error), -ENOENT);
	KUNIT_EXPECT_EQ(test, ub_request_complete(state, seq + 1, &cmd, &error), -ENOENT);
	publish_view(1, true);
	KUNIT_EXPECT_EQ(test, ub_request_complete(state, seq, &cmd, &error), -ESTALE);
	ub_queue_submit_request(state, "x", 1);
	mark_all_sent(&seq);
	KUNIT_EXPECT_EQ(test, ub_request_complete(state, seq, &cmd, &error), -EINVAL);
	ub_queue_request(state, VCS_UB_CMD_LEAVE, VCS_UB_HOW_CLEAN);
	KUNIT_EXPECT_EQ(test, ub_queue_request(state, VCS_UB_CMD_LEAVE, 0), -EALREADY);
	mark_all_sent(&seq);
	KUNIT_EXPECT_EQ(test, ub_request_complete(state, seq, &cmd, &error), 0);
	KUNIT_EXPECT_EQ(test, cmd, VCS_UB_CMD_LEAVE);
}

static struct kunit_case state_cases[] = {
	KUNIT_CASE(only_one_daemon_can_own_cluster_test),
	KUNIT_CASE(only_owner_commands_extend_deadline_test),
	KUNIT_CASE(grace_period_expires_without_resume_test),
	KUNIT_CASE(grace_period_starts_at_missed_deadline_test),
	KUNIT_CASE(resume_needs_matching_uuid_and_generation_test),
	KUNIT_CASE(requests_are_resent_to_new_owner_test),
	KUNIT_CASE(submit_queue_is_bounded_test),
	KUNIT_CASE(local_message_must_match_oldest_submit_test),
	KUNIT_CASE(delivery_positions_must_be_consecutive_test),
	KUNIT_CASE(submit_during_publish_belongs_to_new_view_test),
	KUNIT_CASE(fence_result_is_queued_until_acked_test),
	KUNIT_CASE(result_for_wrong_request_is_rejected_test),
	{}
};

VCS_TEST_SUITE(ub_state, state_cases, .init = state_init);
