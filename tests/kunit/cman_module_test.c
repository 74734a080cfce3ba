// SPDX-License-Identifier: GPL-2.0-only
/*
 * Tests the loaded vcs_cman module. Join errors and the release of resources are tested with a
 * single node. Keys, replay protection and fencing are tested with two nodes on loopback.
 */
#include <linux/delay.h>
#include <linux/in.h>
#include <linux/net.h>
#include <linux/slab.h>

#include "cman_plugin/proto/wire.h"
#include "cman_plugin/engine.h"
#include "vcs/core/cluster.h"
#include "vcs/membership/leave.h"
#include "suite.h"

#define TIMEOUT_MS	10000
#define OPTIONS		"nodeid=1,auth=none,port=45441,join_wait=0,peers=1@127.0.0.1"

static struct vcs_cluster *join_cluster(struct kunit *test, const char *name, const char *options)
{
	KUNIT_ASSERT_EQ(test, vcs_join_cluster(&init_net, name, "cman", options, NULL), 0);
	return vcs_cluster_get(&init_net, name);
}

static void await_state(struct kunit *test, struct vcs_cluster *cluster,
			enum vcs_cluster_state state)
{
	int ms;

	for (ms = 0; ms < TIMEOUT_MS; ms++) {
		if (READ_ONCE(cluster->state) == state)
			return;
		usleep_range(900, 1100);
	}
	KUNIT_FAIL(test, "cluster state is %d, expected %d: %s", cluster->state, state,
		   cluster->state_reason);
}

static void await_cluster_removal(struct kunit *test, const char *name)
{
	struct vcs_cluster *cluster;
	int ms;

	for (ms = 0; ms < TIMEOUT_MS; ms++) {
		cluster = vcs_cluster_get(&init_net, name);
		if (!cluster)
			return;
		vcs_cluster_put(cluster);
		usleep_range(900, 1100);
	}
	KUNIT_FAIL(test, "cluster %s still exists", name);
}

static void leave_cluster(struct kunit *test, struct vcs_cluster *cluster)
{
	KUNIT_EXPECT_EQ(test, vcs_cluster_leave(cluster, false), 0);
	await_state(test, cluster, VCS_CLUSTER_LEFT);
	vcs_cluster_put(cluster);
}

static void expect_join_error(struct kunit *test, const char *name,
			      const char *options, int err, const char *reason)
{
	struct vcs_cluster *cluster = join_cluster(test, name, options);

	KUNIT_ASSERT_NOT_NULL(test, cluster);
	await_cluster_removal(test, name);
	await_state(test, cluster, VCS_CLUSTER_LEFT);
	KUNIT_EXPECT_EQ(test, cluster->error, err);
	KUNIT_EXPECT_NOT_NULL(test, strstr(cluster->state_reason, reason));
	vcs_cluster_put(cluster);
}

static void single_node_forms_cluster_and_leaves_test(struct kunit *test)
{
	struct vcs_cluster *cluster = join_cluster(test, "one", OPTIONS);

	KUNIT_ASSERT_NOT_NULL(test, cluster);
	await_state(test, cluster, VCS_CLUSTER_MEMBER);
	leave_cluster(test, cluster);
}

/* Leave while the node is still looking for its peer. */
static void leave_while_joining_succeeds_test(struct kunit *test)
{
	struct vcs_cluster *cluster =
		join_cluster(test, "two", OPTIONS "+2@127.0.0.2");

	KUNIT_ASSERT_NOT_NULL(test, cluster);
	await_state(test, cluster, VCS_CLUSTER_JOINING);
	leave_cluster(test, cluster);
}

/* Simulate a namespace exit on init_net, while the timer runs and packets are in flight. */
static void netns_exit_leaves_cluster_and_frees_port_test(struct kunit *test)
{
	struct vcs_cluster *cluster = join_cluster(test, "one", OPTIONS);
	struct vcs_net *vn = vcs_net(&init_net);

	KUNIT_ASSERT_NOT_NULL(test, cluster);
	await_state(test, cluster, VCS_CLUSTER_MEMBER);
	vcs_clusters_net_pre_exit(vn);
	vcs_clusters_net_exit(vn);
	KUNIT_EXPECT_EQ(test, cluster->state, VCS_CLUSTER_LEFT);
	vcs_cluster_put(cluster);
	mutex_lock(&vn->lock);
	vn->dead = false;
	mutex_unlock(&vn->lock);
	/* The port is free again. */
	cluster = join_cluster(test, "one", OPTIONS);
	KUNIT_ASSERT_NOT_NULL(test, cluster);
	await_state(test, cluster, VCS_CLUSTER_MEMBER);
	leave_cluster(test, cluster);
}

static void port_in_use_fails_join_test(struct kunit *test)
{
	struct vcs_cluster *cluster = join_cluster(test, "one", OPTIONS);

	KUNIT_ASSERT_NOT_NULL(test, cluster);
	await_state(test, cluster, VCS_CLUSTER_MEMBER);
	expect_join_error(test, "two", OPTIONS, -EADDRINUSE,
			  "UDP port 45441 is in use; choose another port with port=");
	leave_cluster(test, cluster);
}

/* An unauthenticated packet from a node's address does not prove that the node is running. */
static void forged_packet_does_not_block_confirm_off_test(struct kunit *test)
{
	struct sockaddr_in dead = {
		.sin_family = AF_INET, .sin_port = htons(45441),
		.sin_addr.s_addr = htonl(INADDR_LOOPBACK + 1),
	}, local = dead;
	char packet[128] = "cman\xff";
	struct kvec vec = { packet, sizeof(packet) };
	struct msghdr msg = { .msg_name = &local, .msg_namelen = sizeof(local) };
	struct vcs_cluster *cluster = join_cluster(test, "one", OPTIONS
		"+2@127.0.0.2,bind=127.0.0.1,wait_for_all=1");
	struct socket *sock;
	int ms;

	local.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
	KUNIT_ASSERT_NOT_NULL(test, cluster);
	await_state(test, cluster, VCS_CLUSTER_JOINING);
	KUNIT_ASSERT_EQ(test, 0, sock_create_kern(&init_net, AF_INET, SOCK_DGRAM,
						  IPPROTO_UDP, &sock));
	KUNIT_EXPECT_EQ(test, 0, kernel_bind(sock, (struct sockaddr *)&dead, sizeof(dead)));
	for (ms = 0; ms < TIMEOUT_MS &&
	     !strstr(cluster->state_reason, "packets from 127.0.0.2"); ms++) {
		kernel_sendmsg(sock, &msg, &vec, 1, sizeof(packet));
		usleep_range(900, 1100);
	}
	KUNIT_EXPECT_STREQ(test, cluster->state_reason,
			   "missing: {node 2}; packets from 127.0.0.2 use a different protocol version; run the same vcs_cman on all nodes");
	mutex_lock(&cluster->lock);
	KUNIT_EXPECT_EQ(test, 0, cluster->provider->ops->confirm_off(cluster, 2));
	mutex_unlock(&cluster->lock);
	sock_release(sock);
	leave_cluster(test, cluster);
}

/* The error message must name the bind= option, not port=. */
static void nonlocal_bind_address_fails_join_test(struct kunit *test)
{
	expect_join_error(test, "one", OPTIONS ",bind=192.0.2.77", -EADDRNOTAVAIL, "bind=");
}

static void unknown_option_fails_join_test(struct kunit *test)
{
	expect_join_error(test, "one", OPTIONS ",color=red", -EINVAL, "color=red");
}

static void missing_key_fails_join_test(struct kunit *test)
{
	expect_join_error(test, "one", "nodeid=1,port=45441,peers=1@127.0.0.1", -ENOKEY, "no key");
}

#define EXPECT_EVENTUALLY(test, condition) do {				\
	int ms;								\
									\
	for (ms = 0; ms < TIMEOUT_MS && !(condition); ms++)		\
		usleep_range(900, 1100);				\
	KUNIT_EXPECT_LT_MSG(test, ms, TIMEOUT_MS, "%s", #condition);	\
} while (0)

#define PAIR "heartbeat=20,two_node=1,port=45441,peers=1@127.0.0.1+2@127.0.0.2"

static const u8 key_a[VCS_KEY_LEN] = { 1 }, key_b[VCS_KEY_LEN] = { 2 };
static struct vcs_cluster *pair[2];

/*
 * Start two nodes of one cluster. Cluster names must be unique within a network namespace, so the
 * second node joins under another name and is then given the first node's name digest.
 */
static void start_two_nodes(struct kunit *test, struct cman_engine **node, const u8 *second_key)
{
	static const char * const names[] = { "one", "two" };
	static const char * const options[] = {
		PAIR ",nodeid=1,bind=127.0.0.1", PAIR ",nodeid=2,bind=127.0.0.2",
	};
	int i;

	for (i = 0; i < 2; i++) {
		KUNIT_ASSERT_EQ(test, 0, vcs_join_cluster(&init_net, names[i], "cman", options[i],
							  i ? second_key : key_a));
		pair[i] = vcs_cluster_get(&init_net, names[i]);
		EXPECT_EVENTUALLY(test, vcs_provider_data(pair[i]));
		node[i] = vcs_provider_data(pair[i]);
		KUNIT_ASSERT_NOT_NULL(test, node[i]);
	}
	WRITE_ONCE(node[1]->digest, node[0]->digest);
	for (i = 0; i < 2 && second_key == key_a; i++)
		EXPECT_EVENTUALLY(test, READ_ONCE(pair[i]->quorate));
}

static void stop_two_nodes(struct kunit *test)
{
	leave_cluster(test, pair[1]);
	leave_cluster(test, pair[0]);
}

static long dropped_packet_count(struct cman_engine *engine, enum cman_drop reason)
{
	return atomic_long_read(&engine->stats.dropped[reason]);
}

static void packet_with_wrong_key_is_dropped_test(struct kunit *test)
{
	struct cman_engine *node[2];

	start_two_nodes(test, node, key_b);
	EXPECT_EVENTUALLY(test, dropped_packet_count(node[0], CMAN_DROP_AUTH) > 20);
	KUNIT_EXPECT_EQ(test, atomic_long_read(&node[0]->stats.received), 0);
	stop_two_nodes(test);
}

static typeof(cman_engine_receive) *engine_receive;

static u8 recorded[CMAN_PACKET_MAX];
static size_t recorded_len;

static void receive_and_replay_packet(struct cman_transport *transport, const union cman_addr *from,
				      const union cman_addr *to, u8 *data, size_t len)
{
	u8 *copy = kmemdup(data, len, GFP_ATOMIC);

	memcpy(recorded, data, len);
	recorded_len = len;
	engine_receive(transport, from, to, data, len);
	if (copy)
		engine_receive(transport, from, to, copy, len);
	kfree(copy);
}

static void replayed_packet_is_dropped_test(struct kunit *test)
{
	union cman_addr addr = { .in.sin_family = AF_INET };
	struct cman_engine *node[2];

	start_two_nodes(test, node, key_a);
	engine_receive = node[0]->transport.receive;
	WRITE_ONCE(node[0]->transport.receive, receive_and_replay_packet);
	EXPECT_EVENTUALLY(test, dropped_packet_count(node[0], CMAN_DROP_REPLAY) > 20);
	WRITE_ONCE(node[0]->transport.receive, engine_receive);
	stop_two_nodes(test);

	/* A later incarnation of the receiver must reject the replayed packet too. */
	start_two_nodes(test, node, key_a);
	local_bh_disable();
	engine_receive(&node[0]->transport, &addr, &addr, recorded, recorded_len);
	local_bh_enable();
	KUNIT_EXPECT_EQ(test, node[0]->sm->detect.peers[1].other.incarnation, 0);
	stop_two_nodes(test);
}

/* Removal notices are not encrypted, but a forged notice is ignored (safety.rst, T3). */
static void forged_removal_notice_is_ignored_test(struct kunit *test)
{
	union cman_addr addr = { .in.sin_family = AF_INET };
	struct cman_engine *node[2];
	u8 packet[CMAN_REMOVAL_NOTICE_LEN];

	start_two_nodes(test, node, key_a);
	cman_removal_notice_encode(&(struct cman_removal_notice){ .version = 2, .proof = 1 },
				   packet);
	local_bh_disable();
	node[0]->transport.receive(&node[0]->transport, &addr, &addr, packet, sizeof(packet));
	local_bh_enable();
	KUNIT_EXPECT_EQ(test, node[0]->sm->role, CMAN_ROLE_MEMBER);
	stop_two_nodes(test);
}

/*
 * Report on both nodes that the nodelist is stored, as vcsctl does. Returns true if both have
 * stored @version.
 */
static bool report_nodelists_stored(struct cman_engine **node, u64 version)
{
	int i;

	for (i = 0; i < 2; i++)
		pair[i]->provider->nodelist_ops->stored(pair[i], READ_ONCE(node[i]->store_version));
	return node[0]->sm->reconfig.stored > version && node[1]->sm->reconfig.stored > version;
}

static void key_rotation_replaces_key_on_both_nodes_test(struct kunit *test)
{
	struct vcs_nodelist *nodelist = test_alloc(test, sizeof(*nodelist));
	const struct vcs_nodelist_ops *ops;
	struct cman_engine *node[2];
	int nr_keys;

	start_two_nodes(test, node, key_a);
	ops = pair[0]->provider->nodelist_ops;
	/*
	 * By default, reboot_fences is off and no nodelist is marked as stored (safety.rst, S5 and
	 * T2).
	 */
	KUNIT_EXPECT_FALSE(test, node[0]->sm->config.reboot_fences);
	KUNIT_EXPECT_EQ(test, node[0]->sm->reconfig.stored, 0);
	/* Reporting a future nodelist version as stored is refused (safety.rst, T2). */
	KUNIT_EXPECT_EQ(test, ops->stored(pair[0], 1), -ESTALE);
	EXPECT_EVENTUALLY(test, report_nodelists_stored(node, 0));
	for (nr_keys = 2; nr_keys; nr_keys--) {
		ops->get(pair[0], nodelist);
		nodelist->nr_keys = nr_keys;
		EXPECT_EVENTUALLY(test, !ops->set(pair[0], nodelist, false));
		EXPECT_EVENTUALLY(test,
				  report_nodelists_stored(node, nodelist->config_version + 2));
	}
	KUNIT_EXPECT_EQ(test, node[1]->keys.nr, 1);
	KUNIT_EXPECT_NE(test, 0, memcmp(node[1]->keys.key, key_a, VCS_KEY_LEN));
	KUNIT_EXPECT_NOT_NULL(test, memchr_inv(node[1]->keys.key, 0, VCS_KEY_LEN));
	KUNIT_EXPECT_EQ(test, 0, memcmp(node[1]->keys.key, node[0]->keys.key, VCS_KEY_LEN));
	stop_two_nodes(test);
}

/*
 * An evicted node does not leave cleanly (safety.rst, G6 and S3). The peer removes that node from
 * the view only after a fence has returned VCS_FENCE_SUCCESS.
 */
static void evicted_peer_needs_fence_test(struct kunit *test)
{
	static const enum vcs_fence_result results[] = {
		VCS_FENCE_UNKNOWN, VCS_FENCE_FAILED, VCS_FENCE_SUCCESS,
	};
	struct cman_engine *node[2];
	u64 *cookie;
	int i;

	start_two_nodes(test, node, key_a);
	cookie = &node[0]->sm->recover.fences[1].cookie;
	vcs_report_evicted(pair[1], VCS_LEAVE_FAILED, NULL);
	for (i = 0; i < ARRAY_SIZE(results); i++) {
		EXPECT_EVENTUALLY(test, READ_ONCE(*cookie));
		KUNIT_EXPECT_EQ(test, node[0]->sm->members, 3);
		pair[0]->provider->ops->fenced(pair[0], *cookie, results[i]);
	}
	EXPECT_EVENTUALLY(test, READ_ONCE(node[0]->sm->members) == 1);
	await_cluster_removal(test, "two");
	vcs_cluster_put(pair[1]);
	leave_cluster(test, pair[0]);
}

static struct kunit_case cman_module_cases[] = {
	KUNIT_CASE(single_node_forms_cluster_and_leaves_test),
	KUNIT_CASE(leave_while_joining_succeeds_test),
	KUNIT_CASE(netns_exit_leaves_cluster_and_frees_port_test),
	KUNIT_CASE(port_in_use_fails_join_test),
	KUNIT_CASE(forged_packet_does_not_block_confirm_off_test),
	KUNIT_CASE(nonlocal_bind_address_fails_join_test),
	KUNIT_CASE(unknown_option_fails_join_test),
	KUNIT_CASE(missing_key_fails_join_test),
	KUNIT_CASE(packet_with_wrong_key_is_dropped_test),
	KUNIT_CASE(replayed_packet_is_dropped_test),
	KUNIT_CASE(forged_removal_notice_is_ignored_test),
	KUNIT_CASE(key_rotation_replaces_key_on_both_nodes_test),
	KUNIT_CASE(evicted_peer_needs_fence_test),
	{ }
};

VCS_TEST_SUITE(cman_module, cman_module_cases);
