// SPDX-License-Identifier: GPL-2.0-only
/*
 * Tests netlink events as a subscriber receives them: their attributes, their order, and gapless
 * sequence numbers.
 */
#include <linux/delay.h>

#include "tests/kunit/fake.h"
#include "tests/kunit/nl.h"
#include "vcs/core/cluster.h"
#include "vcs/fence/upcall.h"
#include "suite.h"

#define TIMEOUT_MS 2000

static struct nl nl;
static u64 last_seq;	/* 0: no event received yet */

static u32 get_u32(enum vcs_attr attr)
{
	return nl.attrs[attr] ? nla_get_u32(nl.attrs[attr]) : 0xdeadbeef;
}

static u64 get_u64(enum vcs_attr attr)
{
	return nl.attrs[attr] ? nla_get_u64(nl.attrs[attr]) : 0xdeadbeef;
}

static const char *get_string(enum vcs_attr attr)
{
	return nl.attrs[attr] ? nla_data(nl.attrs[attr]) : "(none)";
}

static void check_common_attrs(struct kunit *test)
{
	u64 seq = get_u64(VCS_A_EVENT_SEQ);

	if (last_seq)
		KUNIT_EXPECT_EQ(test, seq, last_seq + 1);
	last_seq = seq;
	KUNIT_EXPECT_STREQ(test, get_string(VCS_A_CLUSTER), FAKE_CLUSTER);
	KUNIT_EXPECT_LE(test, get_u64(VCS_A_TIME_NS), ktime_get_real_ns());
}

/* Skips to the next event of type @kind. */
static void await_event(struct kunit *test, enum vcs_event_kind kind)
{
	int ms, cmd;

	for (ms = 0; ms < TIMEOUT_MS;) {
		cmd = nl_recv_multicast(&nl);
		if (cmd < 0) {
			usleep_range(900, 1100);
			ms++;
			continue;
		}
		KUNIT_ASSERT_EQ(test, cmd, VCS_CMD_EVENT);
		check_common_attrs(test);
		if (get_u32(VCS_A_EVENT) == kind)
			return;
	}
	KUNIT_FAIL(test, "no event of kind %d", kind);
	memset(nl.attrs, 0, sizeof(nl.attrs));
}

static void cluster_state_changes_send_events_test(struct kunit *test)
{
	struct vcs_cluster *cluster = fake_join_as_member(test, NULL);
	int ms;

	await_event(test, VCS_EVENT_CLUSTER_STATE);
	KUNIT_EXPECT_EQ(test, get_u32(VCS_A_STATE), VCS_CLUSTER_JOINING);
	await_event(test, VCS_EVENT_CLUSTER_STATE);
	KUNIT_EXPECT_EQ(test, get_u32(VCS_A_STATE), VCS_CLUSTER_MEMBER);
	KUNIT_EXPECT_EQ(test, get_u32(VCS_A_ERROR), 0);
	KUNIT_EXPECT_STREQ(test, get_string(VCS_A_REASON), "");
	vcs_report_evicted(cluster, VCS_LEAVE_REMOVED, NULL);
	await_event(test, VCS_EVENT_CLUSTER_STATE);
	KUNIT_EXPECT_EQ(test, get_u32(VCS_A_STATE), VCS_CLUSTER_LEAVING);
	KUNIT_EXPECT_EQ(test, (s32)get_u32(VCS_A_ERROR), -ECANCELED);
	KUNIT_EXPECT_STREQ(test, get_string(VCS_A_REASON),
			   "evicted by the cluster: removed after a link failure or nodelist change");
	await_event(test, VCS_EVENT_CLUSTER_STATE);
	KUNIT_EXPECT_EQ(test, get_u32(VCS_A_STATE), VCS_CLUSTER_LEFT);
	/* No event is sent after this node's teardown of the cluster is complete. */
	for (ms = 0; ms < TIMEOUT_MS && vcs_cluster_net(cluster); ms++)
		usleep_range(900, 1100);
	vcs_log(cluster, VCS_LOG_PROVIDER, 0, 0, "too late");
	fake_await_events(cluster);
	while (nl_recv_multicast(&nl) >= 0)
		KUNIT_EXPECT_STRNEQ(test, get_string(VCS_A_TEXT), "too late");
	fake_end_cluster(test, cluster);
}

static void expect_node_event(struct kunit *test, enum vcs_event_kind kind, u32 nodeid,
			      u64 incarnation)
{
	await_event(test, kind);
	KUNIT_EXPECT_EQ(test, get_u32(VCS_A_NODEID), nodeid);
	KUNIT_EXPECT_EQ(test, get_u64(VCS_A_INCARNATION), incarnation);
}

static void view_and_quorum_changes_send_events_test(struct kunit *test)
{
	struct vcs_cluster *cluster = fake_join_as_member(test, NULL);

	expect_node_event(test, VCS_EVENT_NODE_JOINED, 1,
			  vcs_cluster_incarnation(cluster));
	await_event(test, VCS_EVENT_QUORUM);
	KUNIT_EXPECT_EQ(test, nla_get_u8(nl.attrs[VCS_A_QUORATE]), 1);
	KUNIT_EXPECT_STREQ(test, get_string(VCS_A_QUORUM_REASON), "test");
	fake_add_node(2);
	fake_add_node(3);
	fake_publish_quorate(test);
	expect_node_event(test, VCS_EVENT_NODE_JOINED, 2, 1);
	expect_node_event(test, VCS_EVENT_NODE_JOINED, 3, 2);
	await_event(test, VCS_EVENT_VIEW);
	KUNIT_EXPECT_EQ(test, get_u64(VCS_A_GENERATION), 2);
	KUNIT_EXPECT_EQ(test, get_u32(VCS_A_NR_MEMBERS), 3);
	KUNIT_EXPECT_EQ(test, 0, memcmp(nla_data(nl.attrs[VCS_A_UUID]),
					&fake.uuid, VCS_UUID_LEN));
	vcs_report_suspect(cluster, 3, true, "silent");
	await_event(test, VCS_EVENT_SUSPECT);
	KUNIT_EXPECT_EQ(test, get_u32(VCS_A_NODEID), 3);
	KUNIT_EXPECT_EQ(test, get_u32(VCS_A_NODE_STATE), VCS_NODE_SUSPECT);
	KUNIT_EXPECT_STREQ(test, get_string(VCS_A_TEXT), "silent");
	fake_remove_node(2, VCS_LEAVE_CLEAN);
	fake_fail_and_publish(test, 3);
	expect_node_event(test, VCS_EVENT_NODE_LEFT, 2, 1);
	KUNIT_EXPECT_STREQ(test, get_string(VCS_A_REASON), "clean");
	expect_node_event(test, VCS_EVENT_NODE_FAILED, 3, 2);
	KUNIT_EXPECT_STREQ(test, get_string(VCS_A_REASON), "failed");
	KUNIT_EXPECT_EQ(test, 0, fake_set_quorate(false));
	await_event(test, VCS_EVENT_QUORUM);
	KUNIT_EXPECT_EQ(test, nla_get_u8(nl.attrs[VCS_A_QUORATE]), 0);
	fake_end_cluster(test, cluster);
}

static void fence_state_changes_send_events_test(struct kunit *test)
{
	struct vcs_cluster *cluster;

	KUNIT_ASSERT_EQ(test, 0, vcs_register_fence_method(&fake_method));
	cluster = fake_join_as_member(test, "fence=kunit");
	fake_method_await_capable(test, cluster);
	fake_add_and_publish(test, 2);
	fake_fail_and_publish(test, 2);
	expect_node_event(test, VCS_EVENT_FENCE, 2, 1);
	KUNIT_EXPECT_EQ(test, get_u32(VCS_A_FENCE_STATE), VCS_FENCE_PENDING);
	KUNIT_EXPECT_EQ(test, get_u32(VCS_A_ACTOR), 1);
	vcs_fence_done(fake_method_await_request(test), VCS_FENCE_SUCCESS, "off");
	expect_node_event(test, VCS_EVENT_FENCE, 2, 1);
	KUNIT_EXPECT_EQ(test, get_u32(VCS_A_FENCE_STATE), VCS_FENCE_CLAIMED);
	KUNIT_EXPECT_EQ(test, get_u32(VCS_A_ACTOR), 1);
	expect_node_event(test, VCS_EVENT_FENCE, 2, 1);
	KUNIT_EXPECT_EQ(test, get_u32(VCS_A_FENCE_STATE), VCS_FENCE_FENCED);
	fake_end_cluster(test, cluster);
	vcs_unregister_fence_method(&fake_method);
}

static int await_multicast(void)
{
	int ms, cmd = -EAGAIN;

	for (ms = 0; ms < TIMEOUT_MS && cmd < 0; ms++) {
		cmd = nl_recv_multicast(&nl);
		usleep_range(900, 1100);
	}
	return cmd;
}

static void parse_fence_accept_reply(struct nl *reply, void *data)
{
	struct vcs_fence_ticket *ticket = data;

	ticket->need_power_off = nla_get_flag(reply->attrs[VCS_A_POWER_FENCE_REQUIRED]);
	ticket->delay_ms = get_u32(VCS_A_DELAY_MS);
}

/* Waits for the netlink notification of a fence request for node 2, and accepts the request. */
static struct vcs_fence_ticket accept_fence_request(struct kunit *test)
{
	struct vcs_fence_ticket ticket = {};

	KUNIT_ASSERT_EQ(test, await_multicast(), VCS_CMD_FENCE_READY);
	KUNIT_EXPECT_STREQ(test, get_string(VCS_A_CLUSTER), FAKE_CLUSTER);
	KUNIT_EXPECT_EQ(test, get_u32(VCS_A_NODEID), 2);
	ticket.id = get_u64(VCS_A_REQUEST);
	nl_begin(&nl, VCS_CMD_FENCE_ACCEPT, 0, FAKE_CLUSTER);
	nla_put(nl.out, VCS_A_REQUEST, sizeof(ticket.id), &ticket.id);
	KUNIT_EXPECT_EQ(test, 0, nl_call(&nl, parse_fence_accept_reply, &ticket));
	return ticket;
}

/* Fence requests go to the multicast group of the fence daemons, and events do not. */
static void fence_requests_use_own_multicast_group_test(struct kunit *test)
{
	struct vcs_fence_ticket ticket;
	struct vcs_cluster *cluster;

	nl_subscribe(test, &nl, nl.events, false);
	nl_subscribe(test, &nl, nl.fence, true);
	cluster = fake_join_as_member(test, "fence=upcall");
	fake_add_and_publish(test, 2);
	fake_fail_and_publish(test, 2);
	ticket = accept_fence_request(test);
	KUNIT_EXPECT_FALSE(test, ticket.need_power_off);
	/* Leaving the cluster cancels the fence request. */
	fake_end_cluster(test, cluster);
	KUNIT_ASSERT_EQ(test, await_multicast(), VCS_CMD_FENCE_CANCELLED);
	KUNIT_EXPECT_STREQ(test, get_string(VCS_A_CLUSTER), FAKE_CLUSTER);
	KUNIT_EXPECT_EQ(test, get_u64(VCS_A_REQUEST), ticket.id);
	KUNIT_EXPECT_EQ(test, get_u32(VCS_A_NODEID), 2);
}

/*
 * The reply to FENCE_ACCEPT states that a power fence is required, and gives the remaining fence
 * delay (safety.rst, S4).
 */
static void prequorum_request_has_power_flag_and_delay_test(struct kunit *test)
{
	struct vcs_fence_ticket ticket;
	struct vcs_cluster *cluster;

	nl_subscribe(test, &nl, nl.events, false);
	nl_subscribe(test, &nl, nl.fence, true);
	cluster = fake_join_as_member(test, "fence=upcall");
	KUNIT_EXPECT_EQ(test, 0, vcs_provider_fence(cluster, 2, 0, 1, 9000));
	ticket = accept_fence_request(test);
	KUNIT_EXPECT_TRUE(test, ticket.need_power_off);
	KUNIT_EXPECT_TRUE(test, ticket.delay_ms > 5000 && ticket.delay_ms <= 9000);
	fake_end_cluster(test, cluster);
}

static void listener_phase_changes_send_events_test(struct kunit *test)
{
	struct vcs_cluster *cluster = fake_join_as_member(test, NULL);
	struct spy *spy = test_alloc(test, sizeof(*spy));

	spy_join(test, cluster, spy, "gfs", VCS_LEVEL_FS);
	do {
		await_event(test, VCS_EVENT_LISTENER);
		KUNIT_EXPECT_STREQ(test, get_string(VCS_A_LISTENER), "gfs");
		KUNIT_EXPECT_EQ(test, get_u32(VCS_A_LEVEL), VCS_LEVEL_FS);
	} while (get_u32(VCS_A_PHASE) < VCS_PHASE_RUNNING);
	KUNIT_EXPECT_EQ(test, get_u32(VCS_A_PHASE), VCS_PHASE_RUNNING);
	KUNIT_EXPECT_EQ(test, get_u64(VCS_A_RECOVERY_SEQ), FAKE_SEQ(1, 1));
	KUNIT_EXPECT_STREQ(test, get_string(VCS_A_WAITING_FOR), "");
	vcs_unregister_listener(&spy->listener);
	fake_end_cluster(test, cluster);
}

/* Each log entry is sent once, in order. */
static void log_entries_are_sent_once_in_order_test(struct kunit *test)
{
	struct vcs_cluster *cluster = fake_join_as_member(test, NULL);
	u64 seq = 0;

	vcs_log(cluster, VCS_LOG_PROVIDER, 7, 77, "one");
	vcs_log(cluster, VCS_LOG_PROVIDER, 8, 88, "two");
	do {
		await_event(test, VCS_EVENT_LOG);
		KUNIT_EXPECT_EQ(test, get_u64(VCS_A_LOG_SEQ), ++seq);
	} while (nl.attrs[VCS_A_EVENT] &&
		 get_u32(VCS_A_LOG_CODE) != VCS_LOG_PROVIDER);
	KUNIT_EXPECT_EQ(test, get_u32(VCS_A_NODEID), 7);
	KUNIT_EXPECT_EQ(test, get_u64(VCS_A_INCARNATION), 77);
	KUNIT_EXPECT_EQ(test, get_u64(VCS_A_GENERATION), 1);
	KUNIT_EXPECT_STREQ(test, get_string(VCS_A_TEXT), "one");
	await_event(test, VCS_EVENT_LOG);
	KUNIT_EXPECT_EQ(test, get_u64(VCS_A_LOG_SEQ), ++seq);
	KUNIT_EXPECT_STREQ(test, get_string(VCS_A_TEXT), "two");
	fake_end_cluster(test, cluster);
}

/* Events do not consume sequence numbers while there is no subscriber. */
static void unsubscribed_period_leaves_no_seq_gap_test(struct kunit *test)
{
	struct vcs_cluster *cluster = fake_join_as_member(test, NULL);

	await_event(test, VCS_EVENT_QUORUM);
	fake_await_events(cluster);
	while (nl_recv_multicast(&nl) >= 0)
		check_common_attrs(test);
	nl_subscribe(test, &nl, nl.events, false);
	KUNIT_EXPECT_EQ(test, 0, fake_set_quorate(false));
	fake_await_events(cluster);
	nl_subscribe(test, &nl, nl.events, true);
	KUNIT_EXPECT_EQ(test, 0, fake_set_quorate(true));
	await_event(test, VCS_EVENT_QUORUM);
	KUNIT_EXPECT_EQ(test, nla_get_u8(nl.attrs[VCS_A_QUORATE]), 1);
	fake_end_cluster(test, cluster);
}

/* Log entries that are overwritten before they are sent leave a gap in the event sequence. */
static void log_overrun_leaves_seq_gap_test(struct kunit *test)
{
	struct vcs_cluster *cluster = fake_join_as_member(test, NULL);
	int i;

	await_event(test, VCS_EVENT_QUORUM);
	fake_await_events(cluster);
	while (nl_recv_multicast(&nl) >= 0)
		check_common_attrs(test);
	/* The notify work runs after a delay, so this loop overruns the unread log. */
	mutex_lock(&cluster->lock);
	for (i = 0; i < VCS_LOG_ENTRIES + 9; i++)
		vcs_log(cluster, VCS_LOG_REFUSED, 0, 0, "%d", i);
	mutex_unlock(&cluster->lock);
	fake_await_events(cluster);
	KUNIT_ASSERT_EQ(test, await_multicast(), VCS_CMD_EVENT);
	KUNIT_ASSERT_EQ(test, await_multicast(), VCS_CMD_EVENT);
	KUNIT_EXPECT_EQ(test, get_u64(VCS_A_EVENT_SEQ), last_seq + 3);
	fake_end_cluster(test, cluster);
}

static int test_init(struct kunit *test)
{
	last_seq = 0;
	nl_open(test, &nl);
	nl_subscribe(test, &nl, nl.events, true);
	return fake_provider_register_with(VCS_FEATURE_AGREED_MSGS | VCS_FEATURE_PREQUORUM_FENCE);
}

static void test_exit(struct kunit *test)
{
	nl_close(&nl);
	fake_provider_unregister();
}

static struct kunit_case cases[] = {
	KUNIT_CASE(cluster_state_changes_send_events_test),
	KUNIT_CASE(view_and_quorum_changes_send_events_test),
	KUNIT_CASE(fence_state_changes_send_events_test),
	KUNIT_CASE(fence_requests_use_own_multicast_group_test),
	KUNIT_CASE(prequorum_request_has_power_flag_and_delay_test),
	KUNIT_CASE(listener_phase_changes_send_events_test),
	KUNIT_CASE(log_entries_are_sent_once_in_order_test),
	KUNIT_CASE(unsubscribed_period_leaves_no_seq_gap_test),
	KUNIT_CASE(log_overrun_leaves_seq_gap_test),
	{}
};

VCS_TEST_SUITE(event, cases, .init = test_init, .exit = test_exit);
