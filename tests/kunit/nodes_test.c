// SPDX-License-Identifier: GPL-2.0-only
/*
 * Tests what a consumer learns about other nodes (the configured nodes, their links and their
 * fences), the versions of groups, and calls that race with unregistration.
 */
#include <linux/delay.h>
#include <linux/in.h>
#include <linux/slab.h>

#include "tests/kunit/fake.h"
#include "vcs/core/cluster.h"
#include "vcs/msg/codec.h"
#include "vcs/msg/msg.h"
#include "vcs/msg/order.h"
#include "suite.h"

static struct vcs_cluster *cluster;
static struct spy *a, *observer;
static struct vcs_node *nodes, *node;
static atomic_t changes;

static void count_change(struct vcs_listener *listener)
{
	atomic_inc(&changes);
}

static void expect_changed(struct kunit *test, bool changed)
{
	msleep(50);
	KUNIT_EXPECT_EQ(test, atomic_read(&changes) > 0, changed);
	atomic_set(&changes, 0);
}

/* Nodes 1 to 3 are members in generation 2. Node N > 1 has incarnation N - 1. */
static int nodes_test_init(struct kunit *test)
{
	cluster = NULL;
	a = test_alloc(test, 2 * sizeof(*a));
	observer = a + 1;
	nodes = test_alloc(test, 4 * sizeof(*nodes));
	node = nodes + 3;
	spy_init(a, "a", VCS_LEVEL_FS);
	spy_init(observer, "observer", VCS_LEVEL_OBSERVER);
	observer->ops.nodes_changed = count_change;
	KUNIT_ASSERT_EQ(test, 0, vcs_register_fence_method(&fake_method));
	KUNIT_ASSERT_EQ(test, 0, fake_provider_register());
	cluster = fake_join_as_member(test, "fence=kunit");
	fake_add_node(2);
	fake_add_node(3);
	fake.members[1].addr.ss_family = AF_INET6;
	fake_publish_quorate(test);
	spy_register(test, cluster, observer);
	expect_changed(test, true);
	return 0;
}

static void nodes_test_exit(struct kunit *test)
{
	complete_all(&fake.unblock);
	vcs_unregister_listener(&a->listener);
	vcs_unregister_listener(&observer->listener);
	if (cluster)
		fake_end_cluster(test, cluster);
	fake_provider_unregister();
	vcs_unregister_fence_method(&fake_method);
}

static struct sockaddr_in *link_addr(struct vcs_node *of, u32 link)
{
	return (struct sockaddr_in *)&of->links[link].addr;
}

static void expect_nodeids(struct kunit *test, const char *expected)
{
	char text[16] = "";
	u32 len = 0;

	node->nodeid = 0;
	while (len < sizeof(text) - 1 &&
	       !vcs_get_next_node(&observer->listener, node->nodeid, node))
		text[len++] = '0' + node->nodeid;
	KUNIT_EXPECT_STREQ(test, text, expected);
}

static void members_are_listed_without_a_report_test(struct kunit *test)
{
	expect_nodeids(test, "123");
	KUNIT_EXPECT_EQ(test, 0, vcs_get_node(&observer->listener, 2, node));
	KUNIT_EXPECT_EQ(test, node->votes, 1);
	KUNIT_EXPECT_EQ(test, node->links[0].addr.ss_family, AF_INET6);
	KUNIT_EXPECT_EQ(test, node->links[0].state, VCS_LINK_UNKNOWN);
	KUNIT_EXPECT_EQ(test, node->links[1].addr.ss_family, AF_UNSPEC);
	KUNIT_EXPECT_EQ(test, -ENOENT, vcs_get_node(&observer->listener, 0, node));
	KUNIT_EXPECT_EQ(test, -ENOTCONN, vcs_get_node(&a->listener, 2, node));
	fake_add_and_publish(test, 5);
	expect_changed(test, true);
	KUNIT_EXPECT_EQ(test, -ENOENT, vcs_get_node(&observer->listener, 4, node));
}

static void reported_nodes_are_merged_with_members_test(struct kunit *test)
{
	nodes[0].nodeid = 7;
	nodes[1].nodeid = 2;
	nodes[2].nodeid = 5;
	link_addr(&nodes[1], 1)->sin_family = AF_INET;
	link_addr(&nodes[1], 1)->sin_port = htons(6809);
	KUNIT_EXPECT_EQ(test, 0, vcs_report_nodes(cluster, nodes, 3));
	expect_changed(test, true);
	expect_nodeids(test, "12357");
	KUNIT_EXPECT_EQ(test, 0, vcs_report_nodes(cluster, nodes, 3));
	expect_changed(test, false);

	nodes[1].links[1].state = VCS_LINK_DOWN;
	KUNIT_EXPECT_EQ(test, 0, vcs_report_nodes(cluster, nodes, 3));
	expect_changed(test, true);
	link_addr(&nodes[1], 1)->sin_addr.s_addr = htonl(9);
	KUNIT_EXPECT_EQ(test, 0, vcs_report_nodes(cluster, nodes, 3));
	expect_changed(test, true);
	KUNIT_EXPECT_EQ(test, 0, vcs_get_node(&observer->listener, 2, node));
	KUNIT_EXPECT_EQ(test, node->links[0].addr.ss_family, AF_INET6);
	KUNIT_EXPECT_EQ(test, node->links[1].state, VCS_LINK_DOWN);
	KUNIT_EXPECT_EQ(test, ntohl(link_addr(node, 1)->sin_addr.s_addr), 9);
	KUNIT_EXPECT_EQ(test, ntohs(link_addr(node, 1)->sin_port), 0);

	KUNIT_EXPECT_EQ(test, 0, vcs_report_nodes(cluster, nodes, 2));
	expect_changed(test, true);
	expect_nodeids(test, "1237");
}

static void malformed_report_changes_nothing_test(struct kunit *test)
{
	KUNIT_EXPECT_EQ(test, -EINVAL, vcs_report_nodes(cluster, nodes, 1));
	nodes[0].nodeid = 7;
	nodes[1].nodeid = 7;
	KUNIT_EXPECT_EQ(test, -EINVAL, vcs_report_nodes(cluster, nodes, 2));
	nodes[0].links[3].state = VCS_LINK_DOWN + 1;
	KUNIT_EXPECT_EQ(test, -EINVAL, vcs_report_nodes(cluster, nodes, 1));
	nodes[0].links[3] = (struct vcs_link){ .addr.ss_family = AF_UNIX };
	KUNIT_EXPECT_EQ(test, -EINVAL, vcs_report_nodes(cluster, nodes, 1));
	expect_changed(test, false);
	expect_nodeids(test, "123");
}

static int fence_peer(u32 nodeid, u64 incarnation)
{
	return vcs_ensure_fenced(&observer->listener, nodeid, incarnation, "test");
}

static void failed_peer_outside_all_groups_is_fenced_test(struct kunit *test)
{
	fake_method_await_capable(test, cluster);
	fake_remove_node(2, VCS_LEAVE_FAILED);
	fake_remove_node(3, VCS_LEAVE_CLEAN);
	fake_publish_quorate(test);
	expect_changed(test, true);
	KUNIT_EXPECT_EQ(test, -EINVAL, fence_peer(1, cluster->incarnation));
	KUNIT_EXPECT_EQ(test, -ESTALE, fence_peer(3, 2));
	KUNIT_EXPECT_EQ(test, -ESTALE, fence_peer(3, 1));
	KUNIT_EXPECT_EQ(test, -ESTALE, fence_peer(2, 0));
	KUNIT_EXPECT_EQ(test, -EINPROGRESS, fence_peer(2, 1));
	vcs_fence_done(fake_method_await_request(test), VCS_FENCE_FAILED, "no");
	expect_changed(test, false);
	KUNIT_EXPECT_EQ(test, -EINPROGRESS, fence_peer(2, 1));
	vcs_fence_done(fake_method_await_request(test), VCS_FENCE_SUCCESS, "off");
	expect_changed(test, true);
	KUNIT_EXPECT_EQ(test, 0, fence_peer(2, 1));
}

static void storage_fence_of_peer_counts_only_if_accepted_test(struct kunit *test)
{
	a->listener.storage_fence_ok = true;
	spy_register(test, cluster, a);
	fake_method_await_capable(test, cluster);
	KUNIT_EXPECT_EQ(test, -EINPROGRESS, vcs_ensure_fenced(&a->listener, 2, 1, NULL));
	vcs_fence_done(fake_method_await_request(test), VCS_FENCE_STORAGE, "preempted");
	expect_changed(test, true);
	KUNIT_EXPECT_EQ(test, 0, vcs_ensure_fenced(&a->listener, 2, 1, NULL));
	KUNIT_EXPECT_EQ(test, -EINPROGRESS, fence_peer(2, 1));
	vcs_fence_done(fake_method_await_request(test), VCS_FENCE_SUCCESS, "off");
	expect_changed(test, true);
	KUNIT_EXPECT_EQ(test, 0, fence_peer(2, 1));
}

/* Deliver the first message of @nodeid in this view, from a core that supports @max_format. */
static void peer_shows_format(struct kunit *test, u32 nodeid, u8 max_format)
{
	struct vcs_order_stamp stamp = {
		.generation = cpu_to_le32(fake.generation),
		.position = cpu_to_le32(-VCS_ORDER_DIGESTS), /* too old to compare the digest */
	};
	u8 data[3 + sizeof(stamp)] = { VCS_MSG_GROUP_LEAVE, VCS_FORMAT_FIRST, max_format };

	memcpy(data + 3, &stamp, sizeof(stamp));
	KUNIT_EXPECT_EQ(test, 0, vcs_deliver_msg(cluster, &fake.uuid, fake.generation, nodeid, data,
						 sizeof(data)));
}

static void create_group_with_version(struct kunit *test)
{
	a->listener.version = 7;
	spy_register(test, cluster, a);
	peer_shows_format(test, 2, VCS_FORMAT_VERSIONS);
	peer_shows_format(test, 3, VCS_FORMAT_VERSIONS);
	spy_expect(test, a, "start 2.1* +1;finish 2.1;");
}

static void version_waits_for_older_core_to_leave_test(struct kunit *test)
{
	a->listener.version = 7;
	spy_register(test, cluster, a);
	peer_shows_format(test, 2, VCS_FORMAT_VERSIONS);
	peer_shows_format(test, 3, VCS_FORMAT_VERSIONS - 1);
	spy_expect(test, a, "");
	fake_expect_waiting(test, "a", VCS_PHASE_BLOCKED, "upgrade:3");
	fake_remove_node(3, VCS_LEAVE_CLEAN);
	fake_publish_quorate(test);
	spy_expect(test, a, "");
	peer_shows_format(test, 2, VCS_FORMAT_VERSIONS);
	spy_expect(test, a, "start 3.1* +1;finish 3.1;");
}

static void joiner_of_other_version_does_not_disturb_members_test(struct kunit *test)
{
	create_group_with_version(test);
	fake_peer_join(2, "a", VCS_LEVEL_FS);
	spy_expect(test, a, "");
	KUNIT_EXPECT_EQ(test, cluster->groups->groups->slots[1].state, VCS_SLOT_FREE);
}

static void expect_version_rejected(struct kunit *test)
{
	spy_expect(test, a, SPY_ENDED(EPROTO));
	fake_expect_log(test, cluster, VCS_LOG_LISTENER,
			"listener a rejected: it has version 7, but its group has version 0; run the same release on all nodes");
}

static void listener_of_other_version_is_rejected_test(struct kunit *test)
{
	a->listener.version = 7;
	spy_register(test, cluster, a);
	spy_expect(test, a, "");
	/* Node 2 creates the group after the local listener has registered. */
	fake_peer_join(2, "a", VCS_LEVEL_FS);
	peer_shows_format(test, 2, VCS_FORMAT_VERSIONS);
	peer_shows_format(test, 3, VCS_FORMAT_VERSIONS);
	expect_version_rejected(test);
	vcs_unregister_listener(&a->listener);
	spy_register(test, cluster, a);
	expect_version_rejected(test);
}

static void state_transfer_evicts_only_older_cores_test(struct kunit *test)
{
	struct vcs_msg *msg = test_alloc(test, sizeof(*msg));

	create_group_with_version(test);
	fake.hold_msgs = true;
	vcs_unregister_listener(&a->listener);
	vcs_unregister_listener(&observer->listener);
	msleep(50);
	fake_add_and_publish(test, 4);
	msleep(50);
	KUNIT_ASSERT_TRUE(test, fake_find_queued_msg(VCS_MSG_DIVERGED, msg));
	KUNIT_EXPECT_EQ(test, msg->format, VCS_FORMAT_FIRST);
	KUNIT_EXPECT_STREQ(test, msg->reason, VCS_REASON_TOO_OLD);
	cluster = fake_rejoin_with_state(test, cluster, NULL);
	msleep(50);
	KUNIT_EXPECT_EQ(test, cluster->state, VCS_CLUSTER_MEMBER);
	KUNIT_EXPECT_EQ(test, cluster->groups->groups->version, 7);
}

static void unregister_and_block(struct vcs_listener *listener, int error)
{
	vcs_unregister_listener(listener);
	complete(&a->in_start);
	wait_for_completion(&fake.unblock);
}

static void calls_fail_after_ended_has_unregistered_test(struct kunit *test)
{
	struct vcs_listener *listener = &a->listener;

	a->ops.ended = unregister_and_block;
	spy_register(test, cluster, a);
	spy_expect(test, a, "start 2.1* +1;finish 2.1;");
	reinit_completion(&a->in_start);
	vcs_report_evicted(cluster, VCS_LEAVE_FAILED, NULL);
	wait_for_completion(&a->in_start);
	KUNIT_EXPECT_FALSE(test, vcs_is_quorate(listener));
	KUNIT_EXPECT_NULL(test, vcs_view_get(listener));
	KUNIT_EXPECT_EQ(test, -ENOTCONN, vcs_get_node(listener, 1, node));
	KUNIT_EXPECT_EQ(test, -ENOTCONN, vcs_listener_send(listener, VCS_NO_RECOVERY, "x", 1));
	KUNIT_EXPECT_EQ(test, -ESTALE, vcs_listener_stopped(listener));
	vcs_listener_withdraw(listener);
	vcs_unregister_listener(listener);
	complete_all(&fake.unblock);
	msleep(50);
}

static struct kunit_case cases[] = {
	KUNIT_CASE(members_are_listed_without_a_report_test),
	KUNIT_CASE(reported_nodes_are_merged_with_members_test),
	KUNIT_CASE(malformed_report_changes_nothing_test),
	KUNIT_CASE(failed_peer_outside_all_groups_is_fenced_test),
	KUNIT_CASE(storage_fence_of_peer_counts_only_if_accepted_test),
	KUNIT_CASE(version_waits_for_older_core_to_leave_test),
	KUNIT_CASE(joiner_of_other_version_does_not_disturb_members_test),
	KUNIT_CASE(listener_of_other_version_is_rejected_test),
	KUNIT_CASE(state_transfer_evicts_only_older_cores_test),
	KUNIT_CASE(calls_fail_after_ended_has_unregistered_test),
	{}
};

VCS_TEST_SUITE(nodes, cases, .init = nodes_test_init, .exit = nodes_test_exit);
