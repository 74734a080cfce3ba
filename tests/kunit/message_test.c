// SPDX-License-Identifier: GPL-2.0-only
/* Tests group messages, and their ordering relative to the group's recoveries. */
#include <linux/delay.h>

#include "tests/kunit/fake.h"
#include "vcs/core/cluster.h"
#include "vcs/listener/message.h"
#include "vcs/listener/recovery.h"
#include "vcs/msg/codec.h"
#include "vcs/msg/order.h"
#include "suite.h"

static struct vcs_cluster *cluster;
static struct spy *a;

/* Set up a running group of the local node and node 2. */
static int message_test_init(struct kunit *test)
{
	a = test_alloc(test, sizeof(*a));
	KUNIT_ASSERT_EQ(test, 0, fake_provider_register());
	cluster = fake_join_as_member(test, NULL);
	fake_add_and_publish(test, 2);
	spy_join(test, cluster, a, "a", VCS_LEVEL_LOCK);
	spy_expect(test, a, "start 2.1* +1;finish 2.1;");
	fake_peer_join(2, "a", VCS_LEVEL_LOCK);
	fake_peer_report_step(2, "a", VCS_STEP_STOPPED);
	spy_expect(test, a, "stop;start 2.2 +2;");
	fake_peer_report_step(2, "a", VCS_STEP_DONE);
	spy_expect(test, a, "finish 2.2;");
	return 0;
}

static void message_test_exit(struct kunit *test)
{
	vcs_unregister_listener(&a->listener);
	fake_end_cluster(test, cluster);
	fake_provider_unregister();
}

static int send_in_recovery(u64 seq, const char *text)
{
	return vcs_listener_send(&a->listener, (struct vcs_recovery_id){ seq }, text, strlen(text));
}

static int send_text(const char *text)
{
	return send_in_recovery(0, text);
}

static void group_messages_are_delivered_in_order_test(struct kunit *test)
{
	static const char long_text[VCS_GROUP_MESSAGE_MAX + 1];

	KUNIT_EXPECT_EQ(test, 0, send_text("one"));
	spy_expect(test, a, "1:one;");
	fake_peer_send(2, "a", false, "two");
	KUNIT_EXPECT_EQ(test, 0, send_text("three"));
	spy_expect(test, a, "2:two;1:three;");
	KUNIT_EXPECT_EQ(test, -EINVAL, send_text(""));
	KUNIT_EXPECT_EQ(test, -EINVAL,
			vcs_listener_send(&a->listener, VCS_NO_RECOVERY, long_text,
					  sizeof(long_text)));
	/* A message from a node outside the group is dropped. */
	fake_add_and_publish(test, 3);
	fake_peer_send(3, "a", false, "four");
	spy_expect(test, a, "");
}

/* During a recovery, only that recovery's messages are delivered. They all precede finish(). */
static void recovery_defers_ordinary_messages_test(struct kunit *test)
{
	a->defer_start = true;
	fake_peer_leave(2, "a");
	spy_expect(test, a, "stop;start 2.3 -2;");
	fake_peer_join(2, "a", VCS_LEVEL_LOCK);
	KUNIT_EXPECT_EQ(test, -ESTALE, send_in_recovery(FAKE_SEQ(2, 2), "late"));
	KUNIT_EXPECT_EQ(test, 0, send_in_recovery(FAKE_SEQ(2, 3), "state"));
	spy_expect(test, a, "1:state;");
	a->hold_messages = true;
	KUNIT_EXPECT_EQ(test, 0, send_in_recovery(FAKE_SEQ(2, 3), "more"));
	KUNIT_EXPECT_EQ(test, 0, send_in_recovery(FAKE_SEQ(2, 3), "most"));
	KUNIT_EXPECT_EQ(test, 0, spy_complete_start(a, FAKE_SEQ(2, 3)));
	KUNIT_EXPECT_EQ(test, 0, send_text("later"));
	spy_expect(test, a, "1:more;");
	a->hold_messages = false;
	vcs_listener_release_message(&a->listener);
	/*
	 * The pending join of node 2 starts recovery 2.4 immediately, so the message "later" is
	 * held until that recovery has finished.
	 */
	spy_expect(test, a, "1:most;finish 2.3;stop;start 2.4 +2;");
	fake_peer_send(2, "a", false, "held");
	fake_peer_send(2, "a", true, "mine");
	spy_expect(test, a, "2:mine;");
	KUNIT_EXPECT_EQ(test, 0, spy_complete_start(a, FAKE_SEQ(2, 4)));
	fake_peer_report_step(2, "a", VCS_STEP_DONE);
	spy_expect(test, a, "finish 2.4;2:held;1:later;");
}

/* A member stops for a recovery only after it has read all earlier messages. */
static void stop_waits_for_unread_messages_test(struct kunit *test)
{
	a->hold_messages = true;
	fake_peer_send(2, "a", false, "one");
	fake_peer_send(2, "a", false, "two");
	fake_peer_leave(2, "a");
	spy_expect(test, a, "2:one;");
	vcs_listener_release_message(&a->listener);
	spy_expect(test, a, "2:two;");
	vcs_listener_release_message(&a->listener);
	spy_expect(test, a, "stop;start 2.3 -2;finish 2.3;");
}

/* All members drop the messages of a recovery that has been superseded. */
static void messages_of_superseded_recovery_are_dropped_test(struct kunit *test)
{
	a->defer_start = true;
	fake_add_and_publish(test, 3);
	fake_peer_join(3, "a", VCS_LEVEL_LOCK);
	fake_peer_report_step(2, "a", VCS_STEP_STOPPED);
	fake_peer_report_step(3, "a", VCS_STEP_STOPPED);
	spy_expect(test, a, "stop;start 3.1 +3;");
	fake.hold_msgs = true;
	KUNIT_EXPECT_EQ(test, 0, send_in_recovery(FAKE_SEQ(3, 1), "void"));
	fake_peer_leave(3, "a");
	spy_expect(test, a, "stop;");
	fake_release_msgs();
	fake_peer_report_step(2, "a", VCS_STEP_STOPPED);
	spy_expect(test, a, "start 3.2 -3;");
}

/* A message that waits for a recovery to finish is dropped if its sender leaves meanwhile. */
static void deferred_message_of_departed_sender_is_dropped_test(struct kunit *test)
{
	a->defer_start = true;
	fake_add_and_publish(test, 3);
	fake_peer_join(3, "a", VCS_LEVEL_LOCK);
	fake_peer_report_step(2, "a", VCS_STEP_STOPPED);
	spy_expect(test, a, "stop;start 3.1 +3;");
	fake_peer_send(2, "a", false, "dead");
	fake_peer_send(3, "a", false, "alive");
	a->defer_start = false;
	fake_peer_leave(2, "a");
	fake_peer_report_step(3, "a", VCS_STEP_STOPPED);
	spy_expect(test, a, "stop;start 3.2 +3 -2;");
	fake_peer_report_step(3, "a", VCS_STEP_DONE);
	spy_expect(test, a, "finish 3.2;3:alive;");
}

/*
 * Nodes 1 and 2 leave and rejoin during one recovery, so the change lists them both as departed and
 * as members. Node 2 starts first, and its message waits for the local start().
 */
static void message_of_rejoined_sender_waits_for_start_test(struct kunit *test)
{
	a->defer_start = true;
	fake_add_and_publish(test, 3);
	fake_peer_join(3, "a", VCS_LEVEL_LOCK);
	spy_expect(test, a, "stop;");
	fake_peer_leave(2, "a");
	vcs_unregister_listener(&a->listener);
	spy_register(test, cluster, a);
	fake_peer_join(2, "a", VCS_LEVEL_LOCK);
	spy_expect(test, a, "");
	KUNIT_EXPECT_EQ(test, 0, fake_set_quorate(false));
	fake_peer_leave(3, "a");
	fake_peer_send(2, "a", true, "state");
	spy_expect(test, a, "");
	KUNIT_EXPECT_EQ(test, 0, fake_set_quorate(true));
	spy_expect(test, a, "start 3.4 +1 +2 -1 -2 -3;2:state;");
}

/* Messages that are lost in a view change are resent, and delivered exactly once. */
static void lost_messages_are_resent_test(struct kunit *test)
{
	char expected[4 * VCS_IN_FLIGHT_MAX + 1] = "";
	int i;

	fake.hold_msgs = true;
	for (i = 0; i < VCS_IN_FLIGHT_MAX; i++) {
		KUNIT_EXPECT_EQ(test, 0, send_text("x"));
		memcpy(expected + 4 * i, "1:x;", 4);
	}
	KUNIT_EXPECT_EQ(test, -EAGAIN, send_text("x"));
	spy_expect(test, a, "");
	fake_add_and_publish(test, 3);
	fake_release_msgs();
	spy_expect(test, a, expected);
	KUNIT_EXPECT_EQ(test, 0, send_text("y"));
	spy_expect(test, a, "1:y;");
}

/*
 * The core drops a message that was sent in one view and delivered in a later view, because the
 * sender resends the message in the new view.
 */
static void message_from_previous_view_is_dropped_test(struct kunit *test)
{
	fake.hold_msgs = true;
	KUNIT_EXPECT_EQ(test, 0, send_text("once"));
	spy_expect(test, a, "");
	fake_add_and_publish(test, 3);
	fake_release_msgs();
	spy_expect(test, a, "1:once;");
}

static void expect_eviction(struct kunit *test, const char *reason)
{
	fake_await_state(test, cluster, VCS_CLUSTER_EVICTED);
	KUNIT_EXPECT_STREQ(test, cluster->state_reason, reason);
}

/* Deliver a message from node 2 that carries @stamp. The message is malformed if @capable > 1. */
static int deliver_stamped_msg(struct vcs_order_stamp stamp, u8 capable)
{
	u8 data[4 + sizeof(stamp)] = {
		VCS_MSG_FENCE_CAPABLE, VCS_FORMAT_FIRST, VCS_FORMAT_FIRST, capable,
	};

	if (!stamp.generation)
		stamp.generation = cpu_to_le32(fake.generation);
	if (!stamp.digest) /* make the stamp too old for a digest comparison */
		stamp.position = cpu_to_le32(-VCS_ORDER_DIGESTS);
	memcpy(data + 4, &stamp, sizeof(stamp));
	return vcs_deliver_msg(cluster, &fake.uuid, fake.generation, 2, data, sizeof(data));
}

/* A node that receives an agreed message twice evicts itself (safety.rst, G7). */
static void duplicate_message_evicts_node_test(struct kunit *test)
{
	fake.deliver_twice = true;
	KUNIT_EXPECT_EQ(test, 0, send_text("once"));
	expect_eviction(test, "provider " FAKE_PROVIDER " delivered a message twice");
}

static void sequence_gap_evicts_node_test(struct kunit *test)
{
	deliver_stamped_msg((struct vcs_order_stamp){ .seq = cpu_to_le32(1) }, 0);
	expect_eviction(test, "provider " FAKE_PROVIDER " lost or reordered a message");
}

static void message_from_future_view_evicts_node_test(struct kunit *test)
{
	struct vcs_order_stamp stamp = { .generation = cpu_to_le32(fake.generation + 1) };

	deliver_stamped_msg(stamp, 0);
	expect_eviction(test, "provider " FAKE_PROVIDER " delivered a message from a future view");
}

static void message_rejected_as_too_large_evicts_the_node_test(struct kunit *test)
{
	fake.submit_error = -EMSGSIZE;
	KUNIT_EXPECT_EQ(test, 0, send_text("small"));
	expect_eviction(test, "provider " FAKE_PROVIDER " rejected a message as too large");
}

static void malformed_message_causes_no_gap_test(struct kunit *test)
{
	KUNIT_EXPECT_EQ(test, -EPROTO, deliver_stamped_msg((struct vcs_order_stamp){}, 2));
	KUNIT_EXPECT_EQ(test, 0,
			deliver_stamped_msg((struct vcs_order_stamp){ .seq = cpu_to_le32(1) }, 0));
	KUNIT_EXPECT_EQ(test, 0, send_text("alive"));
	spy_expect(test, a, "1:alive;");
}

/*
 * A node that detects a different message order tries to report the divergence to the other members
 * before it evicts itself. In the meantime, the node ignores all messages.
 */
static void different_delivery_order_evicts_node_test(struct kunit *test)
{
	fake.hold_msgs = true;
	KUNIT_EXPECT_EQ(test, 0, send_text("ignored"));
	deliver_stamped_msg((struct vcs_order_stamp){ .digest = cpu_to_le32(1) }, 0);
	spy_expect(test, a, "");
	fake_release_msgs();
	spy_expect(test, a, "evicted;");
	expect_eviction(test, "provider " FAKE_PROVIDER
			" delivered messages in a different order on two members");
}

static void divergence_evicts_even_if_the_report_is_lost_test(struct kunit *test)
{
	fake.hold_msgs = true;
	KUNIT_EXPECT_EQ(test, 0, vcs_may_join(cluster, 3, false));
	deliver_stamped_msg((struct vcs_order_stamp){ .history = cpu_to_le32(1) }, 0);
	KUNIT_EXPECT_EQ(test, -EAGAIN, vcs_may_join(cluster, 3, false));
	spy_expect(test, a, "");
	KUNIT_EXPECT_EQ(test, 1, fake_nr_queued_msgs());

	/* The node reports the divergence again in a new view, and does not transfer its state. */
	fake_add_and_publish(test, 3);
	spy_expect(test, a, "");
	KUNIT_EXPECT_EQ(test, 2, fake_nr_queued_msgs());
	expect_eviction(test, "provider " FAKE_PROVIDER
			" delivered different messages on two members before a view change");
}

/* A "done" report that is resent in the next view must not overtake earlier messages. */
static void done_report_does_not_overtake_messages_test(struct kunit *test)
{
	a->defer_start = true;
	fake_peer_leave(2, "a");
	spy_expect(test, a, "stop;start 2.3 -2;");
	fake.hold_msgs = true;
	KUNIT_EXPECT_EQ(test, 0, send_in_recovery(FAKE_SEQ(2, 3), "state"));
	KUNIT_EXPECT_EQ(test, 0, spy_complete_start(a, FAKE_SEQ(2, 3)));
	spy_expect(test, a, "");
	fake_remove_node(2, VCS_LEAVE_CLEAN);
	fake_publish_quorate(test);
	fake_release_msgs();
	spy_expect(test, a, "1:state;finish 2.3;");
}

/*
 * After a resync, the listener restarts and gets the same deferred messages as the other members.
 */
static void resync_preserves_deferred_messages_test(struct kunit *test)
{
	a->defer_start = true;
	fake_add_and_publish(test, 3);
	fake_peer_send(2, "a", false, "before");
	fake_peer_join(3, "a", VCS_LEVEL_LOCK);
	fake_peer_report_step(2, "a", VCS_STEP_STOPPED);
	spy_expect(test, a, "2:before;stop;start 3.1 +3;");
	fake_peer_send(2, "a", false, "held");
	/* Delay the resync message, so that the other members do not know of the resync yet. */
	fake.hold_msgs = true;
	vcs_listener_resync(&a->listener);
	fake_peer_send(3, "a", false, "held, too");
	fake_peer_send(3, "a", true, "void");
	fake_release_msgs();
	spy_expect(test, a, "stop;");
	a->defer_start = false;
	fake_peer_report_step(2, "a", VCS_STEP_STOPPED);
	fake_peer_report_step(3, "a", VCS_STEP_STOPPED);
	spy_expect(test, a, "start 3.2 +1 +3;");
	fake_peer_report_step(2, "a", VCS_STEP_DONE);
	fake_peer_report_step(3, "a", VCS_STEP_DONE);
	spy_expect(test, a, "finish 3.2;2:held;3:held, too;");
}

/* A member that does not read its messages throttles the senders, so memory use is bounded. */
static void slow_reader_throttles_senders_test(struct kunit *test)
{
	const struct vcs_group *group = &cluster->groups->groups[0];
	int i, ms;

	a->hold_messages = true;
	for (i = 0; i < VCS_GROUP_UNREAD_MAX; i++)
		fake_peer_send(2, "a", false, "x");
	KUNIT_EXPECT_EQ(test, 0, send_text("mine"));
	fake_peer_report_read(2, "a", VCS_GROUP_UNREAD_MAX);
	spy_expect(test, a, "2:x;");
	KUNIT_EXPECT_TRUE(test, group->messages == VCS_GROUP_UNREAD_MAX);
	a->hold_messages = false;
	vcs_listener_release_message(&a->listener);
	for (ms = 0; ms < 5000 && group->messages == VCS_GROUP_UNREAD_MAX; ms++)
		usleep_range(900, 1100);
	KUNIT_EXPECT_TRUE(test, group->messages == VCS_GROUP_UNREAD_MAX + 1);
}

static struct kunit_case cases[] = {
	KUNIT_CASE(group_messages_are_delivered_in_order_test),
	KUNIT_CASE(recovery_defers_ordinary_messages_test),
	KUNIT_CASE(stop_waits_for_unread_messages_test),
	KUNIT_CASE(messages_of_superseded_recovery_are_dropped_test),
	KUNIT_CASE(deferred_message_of_departed_sender_is_dropped_test),
	KUNIT_CASE(message_of_rejoined_sender_waits_for_start_test),
	KUNIT_CASE(lost_messages_are_resent_test),
	KUNIT_CASE(message_from_previous_view_is_dropped_test),
	KUNIT_CASE(duplicate_message_evicts_node_test),
	KUNIT_CASE(sequence_gap_evicts_node_test),
	KUNIT_CASE(message_from_future_view_evicts_node_test),
	KUNIT_CASE(message_rejected_as_too_large_evicts_the_node_test),
	KUNIT_CASE(malformed_message_causes_no_gap_test),
	KUNIT_CASE(different_delivery_order_evicts_node_test),
	KUNIT_CASE(divergence_evicts_even_if_the_report_is_lost_test),
	KUNIT_CASE(done_report_does_not_overtake_messages_test),
	KUNIT_CASE(resync_preserves_deferred_messages_test),
	KUNIT_CASE(slow_reader_throttles_senders_test),
	{}
};

VCS_TEST_SUITE(message, cases, .init = message_test_init, .exit = message_test_exit);
