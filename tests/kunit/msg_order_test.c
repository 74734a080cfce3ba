// SPDX-License-Identifier: GPL-2.0-only
/* Tests the rules that verify the order of agreed messages (safety.rst, G7). */
#include "vcs/msg/order.h"
#include "suite.h"

enum { A, B, C, NR_NODES };

#define GENERATION	7

struct message {
	u32 sender;
	struct vcs_order_stamp stamp;
};

static struct vcs_order *nodes;
static struct vcs_view *view;

static void install_view(u32 generation)
{
	int i;

	view->generation = generation;
	for (i = 0; i < NR_NODES; i++)
		vcs_order_apply_view(&nodes[i], view);
}

static int test_init(struct kunit *test)
{
	nodes = test_alloc(test, NR_NODES * sizeof(*nodes));
	view = test_alloc(test, struct_size(view, members, 1));
	view->nr_members = 1;
	view->members[0].joined_generation = GENERATION;
	install_view(GENERATION);
	return 0;
}

static struct message send_from(u32 sender)
{
	return (struct message){ sender, vcs_order_stamp_next_msg(&nodes[sender]) };
}

static enum vcs_order_verdict deliver_to(u32 node, struct message message)
{
	enum vcs_order_verdict verdict;

	verdict = vcs_order_check_msg(&nodes[node], message.sender, &message.stamp);
	if (verdict == VCS_ORDER_NEXT)
		vcs_order_record_delivery(&nodes[node], message.sender, &message.stamp, "", 0);
	return verdict;
}

static void deliver_to_all(struct kunit *test, struct message message)
{
	int i;

	for (i = 0; i < NR_NODES; i++)
		KUNIT_ASSERT_EQ(test, deliver_to(i, message), VCS_ORDER_NEXT);
}

/* B sees two concurrent messages in a different order than A and C do. */
static void deliver_in_different_orders(struct kunit *test)
{
	struct message a = send_from(A), c = send_from(C);
	int i;

	for (i = 0; i < NR_NODES; i++) {
		KUNIT_ASSERT_EQ(test, deliver_to(i, i == B ? c : a), VCS_ORDER_NEXT);
		KUNIT_ASSERT_EQ(test, deliver_to(i, i == B ? a : c), VCS_ORDER_NEXT);
	}
}

static void duplicate_is_detected_test(struct kunit *test)
{
	struct message first = send_from(A), second = send_from(A);

	deliver_to_all(test, first);
	KUNIT_EXPECT_EQ(test, deliver_to(B, first), VCS_ORDER_DUPLICATE);
	deliver_to_all(test, second);
	KUNIT_EXPECT_EQ(test, deliver_to(C, first), VCS_ORDER_DUPLICATE);
}

static void sequence_gap_is_detected_test(struct kunit *test)
{
	send_from(A);
	KUNIT_EXPECT_EQ(test, deliver_to(B, send_from(A)), VCS_ORDER_GAP);
}

static void reply_before_request_is_divergence_test(struct kunit *test)
{
	KUNIT_ASSERT_EQ(test, deliver_to(B, send_from(A)), VCS_ORDER_NEXT);
	KUNIT_EXPECT_EQ(test, deliver_to(C, send_from(B)), VCS_ORDER_DIVERGED);
}

/*
 * A difference in delivery order is detected even if the message that reveals it is delayed behind
 * other messages.
 */
static void different_order_is_divergence_test(struct kunit *test)
{
	struct message next, earlier = send_from(B);

	deliver_in_different_orders(test);
	next = send_from(A);
	deliver_to_all(test, earlier);
	KUNIT_EXPECT_EQ(test, deliver_to(B, next), VCS_ORDER_DIVERGED);
	KUNIT_EXPECT_EQ(test, deliver_to(C, next), VCS_ORDER_NEXT);
}

static void different_contents_are_divergence_test(struct kunit *test)
{
	struct message message = send_from(A);

	vcs_order_record_delivery(&nodes[B], A, &message.stamp, "fence node 1", 12);
	vcs_order_record_delivery(&nodes[C], A, &message.stamp, "fence node 2", 12);
	KUNIT_EXPECT_EQ(test, deliver_to(C, send_from(B)), VCS_ORDER_DIVERGED);
}

static void message_from_other_view_is_stale_or_early_test(struct kunit *test)
{
	struct message old = send_from(A);

	for (view->generation++; view->generation <= GENERATION + 2; view->generation++) {
		vcs_order_apply_view(&nodes[A], view);
		KUNIT_EXPECT_EQ(test, deliver_to(A, old), VCS_ORDER_STALE);
		KUNIT_EXPECT_EQ(test, deliver_to(B, send_from(A)), VCS_ORDER_EARLY);
	}
}

static void divergence_is_detected_after_view_changes_test(struct kunit *test)
{
	struct message next;

	deliver_in_different_orders(test);
	install_view(GENERATION + 1);
	install_view(GENERATION + 2);
	next = send_from(A);
	KUNIT_EXPECT_EQ(test, deliver_to(B, next), VCS_ORDER_HISTORY_DIVERGED);
	KUNIT_EXPECT_EQ(test, deliver_to(C, next), VCS_ORDER_NEXT);
}

static void new_member_adopts_history_digest_test(struct kunit *test)
{
	deliver_to_all(test, send_from(A));
	memset(&nodes[C], 0, sizeof(*nodes));
	install_view(GENERATION + 1);
	install_view(GENERATION + 2);
	deliver_to_all(test, send_from(C));
	deliver_to_all(test, send_from(A));
	install_view(GENERATION + 3);
	deliver_to_all(test, send_from(C));

	/* Only A delivers the last message of a view. */
	KUNIT_ASSERT_EQ(test, deliver_to(A, send_from(B)), VCS_ORDER_NEXT);
	install_view(GENERATION + 4);
	KUNIT_EXPECT_EQ(test, deliver_to(C, send_from(A)), VCS_ORDER_HISTORY_DIVERGED);
}

static void delayed_message_is_accepted_test(struct kunit *test)
{
	struct message delayed;
	int delay, i;

	for (delay = VCS_ORDER_DIGESTS - 1; delay <= VCS_ORDER_DIGESTS + 1; delay++) {
		delayed = send_from(A);
		for (i = 0; i < delay; i++)
			deliver_to_all(test, send_from(B));
		deliver_to_all(test, delayed);
	}
}

static void divergence_is_detected_beyond_digest_window_test(struct kunit *test)
{
	struct vcs_order_stamp stamp = {};
	int i, node;

	deliver_in_different_orders(test);
	for (i = 0; i < 2 * VCS_ORDER_DIGESTS; i++)
		for (node = A; node <= B; node++)
			vcs_order_record_delivery(&nodes[node], C, &stamp, "", 0);
	KUNIT_EXPECT_EQ(test, deliver_to(B, send_from(A)), VCS_ORDER_DIVERGED);
}

static void counters_wrap_around_test(struct kunit *test)
{
	struct message from_a, from_b;
	int i;

	nodes[A].sent = U32_MAX - 1;
	for (i = 0; i < NR_NODES; i++) {
		nodes[i].delivered[A] = U32_MAX - 1;
		nodes[i].position = U32_MAX - 2;
	}
	for (i = 0; i < 4; i++) {
		from_a = send_from(A);
		from_b = send_from(B);
		deliver_to_all(test, from_a);
		deliver_to_all(test, from_b);
		KUNIT_EXPECT_EQ(test, deliver_to(C, from_a), VCS_ORDER_DUPLICATE);
	}
}

static struct kunit_case cases[] = {
	KUNIT_CASE(duplicate_is_detected_test),
	KUNIT_CASE(sequence_gap_is_detected_test),
	KUNIT_CASE(reply_before_request_is_divergence_test),
	KUNIT_CASE(different_order_is_divergence_test),
	KUNIT_CASE(different_contents_are_divergence_test),
	KUNIT_CASE(message_from_other_view_is_stale_or_early_test),
	KUNIT_CASE(divergence_is_detected_after_view_changes_test),
	KUNIT_CASE(new_member_adopts_history_digest_test),
	KUNIT_CASE(delayed_message_is_accepted_test),
	KUNIT_CASE(divergence_is_detected_beyond_digest_window_test),
	KUNIT_CASE(counters_wrap_around_test),
	{}
};

VCS_TEST_SUITE(msg_order, cases, .init = test_init);
