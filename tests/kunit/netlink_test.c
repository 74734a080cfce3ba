// SPDX-License-Identifier: GPL-2.0-only
/*
 * Tests the netlink commands that change state: their effect, the capabilities that they require,
 * and their extack messages.
 */
#include <linux/capability.h>
#include <linux/cred.h>
#include <linux/delay.h>

#include "tests/kunit/fake.h"
#include "tests/kunit/nl.h"
#include "vcs/core/cluster.h"
#include "suite.h"

static struct nl nl;

static int send_join(const char *provider, const char *options)
{
	nl_begin(&nl, VCS_CMD_JOIN, 0, FAKE_CLUSTER);
	if (provider)
		nla_put_string(nl.out, VCS_A_PROVIDER, provider);
	if (options)
		nla_put_string(nl.out, VCS_A_OPTIONS, options);
	return nl_call(&nl, NULL, NULL);
}

static int send_leave(bool force)
{
	nl_begin(&nl, VCS_CMD_LEAVE, 0, FAKE_CLUSTER);
	if (force)
		nla_put_flag(nl.out, VCS_A_FORCE);
	return nl_call(&nl, NULL, NULL);
}

static int send_node_cmd(int cmd, u32 nodeid)
{
	nl_begin(&nl, cmd, 0, FAKE_CLUSTER);
	nla_put_u32(nl.out, VCS_A_NODEID, nodeid);
	return nl_call(&nl, NULL, NULL);
}

static int send_incarnation_cmd(int cmd, u32 nodeid, u64 incarnation)
{
	nl_begin(&nl, cmd, 0, FAKE_CLUSTER);
	nla_put_u32(nl.out, VCS_A_NODEID, nodeid);
	nla_put(nl.out, VCS_A_INCARNATION, sizeof(incarnation), &incarnation);
	return nl_call(&nl, NULL, NULL);
}

static void expect_extack(struct kunit *test, const char *text)
{
	KUNIT_EXPECT_NOT_NULL_MSG(test, strstr(nl.extack, text), "%s", nl.extack);
}

static void end_cluster(struct kunit *test)
{
	struct vcs_cluster *cluster;

	cluster = vcs_cluster_get(&init_net, FAKE_CLUSTER);
	if (cluster)
		fake_end_cluster(test, cluster);
}

static void join_validates_and_passes_on_attrs_test(struct kunit *test)
{
	static const u8 key[VCS_KEY_LEN] = "a secret of thirty-two bytes...";

	KUNIT_EXPECT_EQ(test, -EINVAL, send_join(NULL, NULL));
	expect_extack(test, "PROVIDER is missing");
	KUNIT_EXPECT_EQ(test, -EINVAL, send_join(FAKE_PROVIDER, "x,callback_timeout=never"));
	expect_extack(test, "OPTIONS: 'callback_timeout=never' is not accepted");

	nl_begin(&nl, VCS_CMD_JOIN, 0, FAKE_CLUSTER);
	nla_put_string(nl.out, VCS_A_PROVIDER, FAKE_PROVIDER);
	nla_put_string(nl.out, VCS_A_OPTIONS, "x=1");
	nla_put(nl.out, VCS_A_KEY, sizeof(key), key);
	KUNIT_EXPECT_EQ(test, 0, nl_call(&nl, NULL, NULL));
	fake_await_join(test);
	KUNIT_EXPECT_STREQ(test, fake.options, "x=1");
	KUNIT_EXPECT_EQ(test, 0, memcmp(fake.key, key, sizeof(key)));
	KUNIT_EXPECT_EQ(test, -EEXIST, send_join(FAKE_PROVIDER, NULL));
	expect_extack(test, "CLUSTER: name already in use");
	end_cluster(test);
}

static void leave_errors_set_extack_test(struct kunit *test)
{
	struct spy *spy = test_alloc(test, sizeof(*spy));
	struct vcs_cluster *cluster;

	KUNIT_EXPECT_EQ(test, -ENOENT, send_leave(false));
	expect_extack(test, "CLUSTER: no such cluster in this network namespace");
	cluster = fake_join_as_member(test, NULL);
	spy_join(test, cluster, spy, "fs", VCS_LEVEL_FS);
	spy_expect(test, spy, "start 1.1* +1;finish 1.1;");
	KUNIT_EXPECT_EQ(test, -EBUSY, send_leave(false));
	expect_extack(test, "With FORCE");
	vcs_unregister_listener(&spy->listener);
	fake.hold_leave = &fake.unblock;
	KUNIT_EXPECT_EQ(test, 0, send_leave(true));
	KUNIT_EXPECT_EQ(test, -ESHUTDOWN, send_leave(true));
	expect_extack(test, "CLUSTER: leave already in progress");
	KUNIT_EXPECT_EQ(test, -ESHUTDOWN, send_node_cmd(VCS_CMD_FENCE, 1));
	expect_extack(test, "CLUSTER: this node is leaving; run the command on another member");
	complete(&fake.unblock);
	fake_end_cluster(test, cluster);
}

/* After a forced leave, local teardown completes only when the stateful listener unregisters. */
static void leave_while_evicted_returns_ebusy_test(struct kunit *test)
{
	struct spy *spy = test_alloc(test, sizeof(*spy));
	struct vcs_cluster *cluster = fake_join_as_member(test, NULL);

	spy_join(test, cluster, spy, "fs", VCS_LEVEL_FS);
	spy_expect(test, spy, "start 1.1* +1;finish 1.1;");
	KUNIT_EXPECT_EQ(test, 0, send_leave(true));
	KUNIT_EXPECT_EQ(test, -EBUSY, send_leave(true));
	expect_extack(test, "was evicted, but the cluster is still in use");
	KUNIT_EXPECT_EQ(test, -EBUSY, send_leave(false));
	expect_extack(test, "was evicted, but the cluster is still in use");
	vcs_unregister_listener(&spy->listener);
	fake_end_cluster(test, cluster);
}

#define NR_NODES	34	/* VCS_FENCE_REQUESTS_MAX + 1 targets, and this node */

/* No fence request is delivered, so the requests accumulate until the limit is reached. */
static void too_many_fence_requests_return_eagain_test(struct kunit *test)
{
	struct vcs_cluster *cluster = fake_join_as_member(test, "fence=manual");
	struct vcs_view_update update = {
		.uuid = fake.uuid,
		.generation = fake.generation + 1,
		.expected_votes = 1,
		.quorum = 1,
		.nr_members = NR_NODES,
	};
	struct vcs_member *members;
	u32 i;

	members = test_alloc(test, NR_NODES * sizeof(*members));
	members[0] = fake.members[0];
	for (i = 1; i < NR_NODES; i++)
		members[i] = (struct vcs_member) {
			.incarnation = 1000 + i,
			.joined_generation = update.generation,
			.nodeid = 1 + i,
		};
	update.members = members;
	fake.hold_msgs = true;
	KUNIT_ASSERT_EQ(test, 0, vcs_publish_view(cluster, &update, NULL));
	for (i = 1; i < NR_NODES - 1; i++)
		KUNIT_EXPECT_EQ(test, 0, send_node_cmd(VCS_CMD_FENCE, 1 + i));
	KUNIT_EXPECT_EQ(test, -EAGAIN, send_node_cmd(VCS_CMD_FENCE, NR_NODES));
	expect_extack(test, "NODEID: too many fence requests in progress");
	fake_end_cluster(test, cluster);
}

static void fence_commands_validate_target_test(struct kunit *test)
{
	struct vcs_cluster *cluster = fake_begin_join(test, "fence=manual");

	KUNIT_EXPECT_EQ(test, -ENOTCONN, send_node_cmd(VCS_CMD_FENCE, 2));
	expect_extack(test, "CLUSTER: this node is not a member");
	fake_add_node(1);
	fake_add_node(2);
	fake_publish_quorate(test);
	KUNIT_EXPECT_EQ(test, -ENOENT, send_node_cmd(VCS_CMD_FENCE, 3));
	expect_extack(test, "NODEID: no such member");
	KUNIT_EXPECT_EQ(test, -EINVAL, send_node_cmd(VCS_CMD_FENCE, 1));
	expect_extack(test, "NODEID: cannot fence the local node");
	KUNIT_EXPECT_EQ(test, -ENOENT, send_node_cmd(VCS_CMD_FENCE_CONFIRM, 2));
	expect_extack(test, "NODEID: no fence is pending for that node");
	fake_fail_and_publish(test, 2);
	KUNIT_EXPECT_TRUE(test, fake_fence_is_pending(cluster, 2, 1));
	KUNIT_EXPECT_EQ(test, 0, send_node_cmd(VCS_CMD_FENCE_CONFIRM, 2));
	fake_await_fenced(test, cluster, 2, 1);
	fake_end_cluster(test, cluster);
}

/* A command that has an INCARNATION attribute applies only to that incarnation. */
static void fence_commands_reject_wrong_incarnation_test(struct kunit *test)
{
	struct vcs_cluster *cluster = fake_begin_join(test, "fence=manual");

	fake_add_node(1);
	fake_add_node(2);
	fake_add_node(3);
	fake_publish_quorate(test);
	KUNIT_EXPECT_EQ(test, -ENOENT, send_incarnation_cmd(VCS_CMD_FENCE, 4, 1));
	expect_extack(test, "NODEID: no such member");
	KUNIT_EXPECT_EQ(test, -ESTALE, send_incarnation_cmd(VCS_CMD_FENCE, 3, 9));
	expect_extack(test, "INCARNATION: the current member has a different incarnation");
	KUNIT_EXPECT_EQ(test, 0, send_incarnation_cmd(VCS_CMD_FENCE, 3, 2));
	KUNIT_EXPECT_EQ(test, -ENOENT,
			send_incarnation_cmd(VCS_CMD_FENCE_CONFIRM, 2, 1));
	expect_extack(test, "NODEID: no fence is pending for that node");
	fake_fail_and_publish(test, 2);
	KUNIT_EXPECT_EQ(test, -ESTALE,
			send_incarnation_cmd(VCS_CMD_FENCE_CONFIRM, 2, 2));
	expect_extack(test, "INCARNATION: the pending fence is for a different incarnation");
	KUNIT_EXPECT_TRUE(test, fake_fence_is_pending(cluster, 2, 1));
	KUNIT_EXPECT_EQ(test, 0, send_incarnation_cmd(VCS_CMD_FENCE_CONFIRM, 2, 1));
	fake_await_fenced(test, cluster, 2, 1);
	fake_end_cluster(test, cluster);
}

static bool try_provider_fence(struct kunit *test, u64 incarnation)
{
	KUNIT_EXPECT_EQ(test, 0, vcs_provider_fence(fake.cluster, 2, incarnation, 1, 0));
	msleep(100);
	return READ_ONCE(fake.fence_result) == VCS_FENCE_SUCCESS;
}

/*
 * A manual fence confirmation is dropped when the confirmed node tries to join or becomes reachable
 * again (safety.rst, S3).
 */
static void confirmation_is_dropped_if_node_returns_test(struct kunit *test)
{
	struct vcs_cluster *cluster = fake_join_as_member(test, "fence=missing");

	fake_add_and_publish(test, 2);
	vcs_report_suspect(cluster, 2, true, "silent");
	for (u64 incarnation = 0; incarnation <= 1; incarnation++) {
		KUNIT_EXPECT_FALSE(test, try_provider_fence(test, incarnation));
		KUNIT_EXPECT_EQ(test, 0,
				send_incarnation_cmd(VCS_CMD_FENCE_CONFIRM, 2, incarnation));
		if (incarnation)
			vcs_report_suspect(cluster, 2, false, "heard");
		else
			vcs_may_join(cluster, 2, true);
		KUNIT_EXPECT_FALSE(test, try_provider_fence(test, incarnation));
	}
	fake_end_cluster(test, cluster);
}

/*
 * With on_eviction=stop, SELF_FENCE is refused, because an eviction would not reboot the node as
 * the client expects.
 */
static void self_fence_is_refused_with_on_eviction_stop_test(struct kunit *test)
{
	struct vcs_cluster *cluster = fake_join_as_member(test, "on_eviction=stop");

	nl_begin(&nl, VCS_CMD_LISTEN, 0, FAKE_CLUSTER);
	nla_put_string(nl.out, VCS_A_LISTENER, "guests");
	nla_put_flag(nl.out, VCS_A_SELF_FENCE);
	KUNIT_EXPECT_EQ(test, -EPERM, nl_call(&nl, NULL, NULL));
	expect_extack(test, "SELF_FENCE");
	fake_end_cluster(test, cluster);
}

/* UNFENCE_DONE for another incarnation does not unfence this one (reserve.rst, R1). */
static void unfence_done_for_old_incarnation_is_refused_test(struct kunit *test)
{
	struct vcs_cluster *cluster = fake_join_as_member(test, "unfence_agent=1");

	nl_begin(&nl, VCS_CMD_UNFENCE_DONE, 0, FAKE_CLUSTER);
	nla_put(nl.out, VCS_A_INCARNATION, sizeof(u64), &(u64){ ~cluster->incarnation });
	KUNIT_EXPECT_EQ(test, -ESTALE, nl_call(&nl, NULL, NULL));
	fake_end_cluster(test, cluster);
}

/* Sends @cmd without attributes. None are needed, because capabilities are checked first. */
static int send_bare_cmd(int cmd)
{
	nl_begin(&nl, cmd, 0, NULL);
	return nl_call(&nl, NULL, NULL);
}

/* Drops @cap until the caller calls revert_creds(@old) and put_cred(). */
static struct cred *drop_capability(struct kunit *test, int cap,
				    const struct cred **old)
{
	struct cred *cred = prepare_creds();

	KUNIT_ASSERT_NOT_NULL(test, cred);
	cap_lower(cred->cap_effective, cap);
	*old = override_creds(cred);
	return cred;
}

/*
 * Both the opener of the socket and the sender need the capability, because a socket can be passed
 * to a more privileged process.
 */
static void expect_error_without_capability(struct kunit *test, int cap, int cmd, int expected)
{
	const struct cred *old;
	struct cred *cred;
	int opener, err;

	for (opener = 0; opener < 2; opener++) {
		if (opener)
			nl_close(&nl);
		cred = drop_capability(test, cap, &old);
		if (opener) {
			nl_open(test, &nl);
			revert_creds(old);
		}
		err = cmd == VCS_CMD_JOIN ? send_join(FAKE_PROVIDER, "on_eviction=reboot") :
					    send_bare_cmd(cmd);
		if (!opener)
			revert_creds(old);
		put_cred(cred);
		KUNIT_EXPECT_EQ_MSG(test, err, expected, "command %d, capability %d dropped by %s",
				    cmd, cap, opener ? "opener" : "sender");
	}
	nl_close(&nl);
	nl_open(test, &nl);
}

static void commands_require_admin_capabilities_test(struct kunit *test)
{
	static const int privileged[] = {
		VCS_CMD_JOIN,	       VCS_CMD_LEAVE,	      VCS_CMD_FENCE,
		VCS_CMD_FENCE_CONFIRM, VCS_CMD_FENCE_ACCEPT,  VCS_CMD_FENCE_DONE,
		VCS_CMD_LISTEN,	       VCS_CMD_LISTENER_NEXT, VCS_CMD_LISTENER_OP,
		VCS_CMD_GET_NODELIST,  VCS_CMD_SET_NODELIST,  VCS_CMD_NODELIST_STORED,
		VCS_CMD_UNFENCE_DONE,
	};
	int i;

	for (i = 0; i < ARRAY_SIZE(privileged); i++) {
		expect_error_without_capability(test, CAP_NET_ADMIN, privileged[i], -EPERM);
		expect_error_without_capability(test, CAP_SYS_ADMIN, privileged[i], -EPERM);
	}
	expect_error_without_capability(test, CAP_SYS_BOOT, VCS_CMD_JOIN, -EINVAL);
	KUNIT_EXPECT_NULL(test, vcs_cluster_get(&init_net, FAKE_CLUSTER));
	KUNIT_EXPECT_EQ(test, 0, send_join(FAKE_PROVIDER, "on_eviction=reboot"));
	end_cluster(test);
}

static int test_init(struct kunit *test)
{
	nl_open(test, &nl);
	return fake_provider_register_with(VCS_FEATURE_AGREED_MSGS | VCS_FEATURE_PREQUORUM_FENCE);
}

static void test_exit(struct kunit *test)
{
	nl_close(&nl);
	fake_provider_unregister();
}

static struct kunit_case cases[] = {
	KUNIT_CASE(join_validates_and_passes_on_attrs_test),
	KUNIT_CASE(leave_errors_set_extack_test),
	KUNIT_CASE(leave_while_evicted_returns_ebusy_test),
	KUNIT_CASE(too_many_fence_requests_return_eagain_test),
	KUNIT_CASE(fence_commands_validate_target_test),
	KUNIT_CASE(fence_commands_reject_wrong_incarnation_test),
	KUNIT_CASE(confirmation_is_dropped_if_node_returns_test),
	KUNIT_CASE(self_fence_is_refused_with_on_eviction_stop_test),
	KUNIT_CASE(unfence_done_for_old_incarnation_is_refused_test),
	KUNIT_CASE(commands_require_admin_capabilities_test),
	{}
};

VCS_TEST_SUITE(netlink, cases, .init = test_init, .exit = test_exit);
