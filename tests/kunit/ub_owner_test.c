// SPDX-License-Identifier: GPL-2.0-only
/* Tests userbridge daemons that exit, stall or stop reading, and takeover by a new daemon. */
#include <linux/delay.h>
#include <linux/netlink.h>
#include <net/sock.h>

#include "tests/kunit/ub_world.h"
#include "userbridge_plugin/bridge.h"
#include "userbridge_plugin/state.h"
#include "vcs/membership/leave.h"
#include "suite.h"

static void join_request_is_resent_to_next_daemon_test(struct kunit *test)
{
	u64 seq;

	daemon_await_claim(test, &one, 60000);
	seq = one.seq;
	daemon_close(&one);
	KUNIT_EXPECT_EQ(test, daemon_claim(&two, 60000), 0);
	daemon_await_request(test, &two, VCS_UB_CMD_JOIN);
	KUNIT_EXPECT_EQ(test, two.seq, seq);
	KUNIT_EXPECT_EQ(test, two.generation, 0);
	KUNIT_EXPECT_EQ(test, daemon_send_view(&two, 1, 0), 0);
	KUNIT_EXPECT_EQ(test, READ_ONCE(bridged->state), VCS_CLUSTER_MEMBER);
}

/* If a new daemon resumes within the grace period, listeners see only a brief loss of quorum. */
static void resume_within_grace_period_restores_quorum_test(struct kunit *test)
{
	struct spy spy;

	world_become_member(test, 60000);
	spy_join(test, bridged, &spy, "fs", VCS_LEVEL_OBSERVER);
	spy_expect(test, &spy, "view 1;");
	daemon_begin_cmd(&one, VCS_UB_CMD_STORE);
	nla_put(daemon_out, VCS_UB_A_STATE, 5, "state");
	KUNIT_EXPECT_EQ(test, daemon_send(&one), 0);
	daemon_close(&one);
	fake_await_state(test, bridged, VCS_CLUSTER_SUSPENDED);
	KUNIT_EXPECT_FALSE(test, vcs_cluster_is_quorate(bridged));
	spy_expect(test, &spy, "view 1 inquorate;");

	KUNIT_EXPECT_EQ(test, daemon_claim(&two, 60000), 0);
	KUNIT_EXPECT_TRUE(test, two.suspended);
	KUNIT_EXPECT_EQ(test, two.generation, 1);
	KUNIT_EXPECT_EQ(test, two.state_len, 5);
	KUNIT_EXPECT_EQ(test, daemon_send_view(&two, 2, 2), -EAGAIN);
	KUNIT_EXPECT_EQ(test, daemon_send_quorate(&two, VCS_UB_CMD_RESUME, 2, true), -ESTALE);
	KUNIT_EXPECT_FALSE(test, vcs_cluster_is_quorate(bridged));
	KUNIT_EXPECT_EQ(test, daemon_send_quorate(&two, VCS_UB_CMD_RESUME, 1, true), 0);
	KUNIT_EXPECT_TRUE(test, vcs_cluster_is_quorate(bridged));
	spy_expect(test, &spy, "view 1;");
	vcs_unregister_listener(&spy.listener);
}

static void resume_after_grace_period_restores_quorum_test(struct kunit *test)
{
	struct spy spy;

	world_become_member(test, 60000);
	spy_join(test, bridged, &spy, "fs", VCS_LEVEL_OBSERVER);
	spy_expect(test, &spy, "view 1;");
	daemon_close(&one);
	fake_await_state(test, bridged, VCS_CLUSTER_SUSPENDED);
	msleep(1000);
	spy_expect(test, &spy, "view 1 inquorate;");
	msleep(1500);
	/* The grace period has expired, so the other members are free to fence this node. */
	spy_expect(test, &spy, "");
	KUNIT_EXPECT_EQ(test, daemon_claim(&two, 60000), 0);
	KUNIT_EXPECT_EQ(test, daemon_send_quorate(&two, VCS_UB_CMD_RESUME, 1, true), 0);
	spy_expect(test, &spy, "view 1;");
	vcs_unregister_listener(&spy.listener);
}

static void stalled_daemon_loses_ownership_test(struct kunit *test)
{
	world_become_member(test, 200);
	msleep(100);
	KUNIT_EXPECT_EQ(test, daemon_send_cmd(&one, VCS_UB_CMD_PING), 0);
	msleep(150);
	KUNIT_EXPECT_EQ(test, READ_ONCE(bridged->state), VCS_CLUSTER_MEMBER);
	fake_await_state(test, bridged, VCS_CLUSTER_SUSPENDED);
	/* The stalled daemon has lost ownership, so its commands are rejected. */
	KUNIT_EXPECT_EQ(test, daemon_send_quorate(&one, VCS_UB_CMD_QUORATE, 1, true), -EPERM);
	KUNIT_EXPECT_EQ(test, daemon_claim(&two, 60000), 0);
	KUNIT_EXPECT_EQ(test, daemon_send_quorate(&two, VCS_UB_CMD_RESUME, 1, true), 0);
	KUNIT_EXPECT_EQ(test, daemon_send_cmd(&one, VCS_UB_CMD_PING), -EPERM);
	/* Closing the old socket does not affect the new owner. */
	daemon_close(&one);
	KUNIT_EXPECT_EQ(test, daemon_send_cmd(&two, VCS_UB_CMD_PING), 0);
	KUNIT_EXPECT_TRUE(test, vcs_cluster_is_quorate(bridged));
}

/* A pending SUBMIT is resent to the next daemon with the same sequence number. */
static void submit_is_resent_to_next_daemon_test(struct kunit *test)
{
	u64 seq;

	world_become_member(test, 60000);
	KUNIT_EXPECT_EQ(test, daemon_send_view(&one, 2, 0), 0);
	KUNIT_EXPECT_EQ(test, world_submit(1), 0);
	daemon_await_request(test, &one, VCS_UB_CMD_SUBMIT);
	seq = one.seq;
	daemon_close(&one);
	KUNIT_EXPECT_EQ(test, daemon_claim(&two, 60000), 0);
	KUNIT_EXPECT_EQ(test, two.nr_members, 1);
	daemon_await_request(test, &two, VCS_UB_CMD_SUBMIT);
	KUNIT_EXPECT_EQ(test, two.seq, seq);
	KUNIT_EXPECT_EQ(test, daemon_deliver(&two, 2, 1), -EAGAIN);
	KUNIT_EXPECT_EQ(test, daemon_send_quorate(&two, VCS_UB_CMD_RESUME, 2, true), 0);
	KUNIT_EXPECT_EQ(test, daemon_deliver(&two, 2, 1), 0);
}

/*
 * State for the test in which a new socket reuses the owner's port ID before the userbridge has
 * learned that the owner's socket was closed.
 */
static struct port_race {
	struct kunit *test;
	u32 portid;
	bool triggered;
} race;

static int reuse_released_port(struct notifier_block *nb, unsigned long event, void *data)
{
	const struct netlink_notify *notify = data;
	struct kunit *test = race.test;

	if (event != NETLINK_URELEASE || notify->portid != race.portid ||
	    race.triggered)
		return NOTIFY_DONE;
	race.triggered = true;
	daemon_open_at_port(test, &two, race.portid);
	KUNIT_EXPECT_EQ(test, daemon_claim(&two, 60000), -EBUSY);
	two.cookie = one.cookie;
	KUNIT_EXPECT_EQ(test, daemon_send_cmd(&two, VCS_UB_CMD_PING), -EPERM);
	KUNIT_EXPECT_EQ(test, world_submit(1), 0);
	daemon_drain(&two);
	KUNIT_EXPECT_EQ(test, two.nr_requests, 0);
	return NOTIFY_DONE;
}

/* Runs before the bridge's notifier. */
static struct notifier_block race_notifier = {
	.notifier_call = reuse_released_port,
	.priority = 1,
};

static void reused_port_id_does_not_inherit_ownership_test(struct kunit *test)
{
	world_become_member(test, 60000);
	daemon_close(&two);
	race = (struct port_race){ test, daemon_port(test, &one) };
	netlink_register_notifier(&race_notifier);
	daemon_close(&one);
	netlink_unregister_notifier(&race_notifier);
	KUNIT_EXPECT_TRUE(test, race.triggered);
	KUNIT_EXPECT_EQ(test, daemon_send_cmd(&two, VCS_UB_CMD_PING), -EPERM);
	KUNIT_EXPECT_FALSE(test, vcs_cluster_is_quorate(bridged));
	KUNIT_EXPECT_EQ(test, daemon_claim(&two, 60000), 0);
	KUNIT_EXPECT_NE(test, two.cookie, one.cookie);
	daemon_await_request(test, &two, VCS_UB_CMD_SUBMIT);
	KUNIT_EXPECT_EQ(test, daemon_send_quorate(&two, VCS_UB_CMD_RESUME, 1, true), 0);
	KUNIT_EXPECT_TRUE(test, vcs_cluster_is_quorate(bridged));
}

/* Each request arrives once and in order, however small the daemon's receive buffer is. */
static void full_receive_buffer_loses_no_requests_test(struct kunit *test)
{
	u64 seq;
	u8 i;

	world_become_member(test, 60000);
	seq = one.seq;
	one.nr_requests = 0;
	one.sock->sk->sk_rcvbuf = 4096;
	for (i = 0; i < 32; i++)
		KUNIT_EXPECT_EQ(test, world_submit(i), 0);
	KUNIT_EXPECT_EQ(test, world_submit(i), -EAGAIN);
	daemon_drain(&one);
	KUNIT_EXPECT_GT(test, one.overruns, 0);
	KUNIT_EXPECT_LT(test, one.nr_requests, 32);
	/* The reply to a PING may not fit into the buffer, so ignore the result. */
	for (i = 0; i < 32 && one.nr_requests < 32; i++) {
		daemon_send_cmd(&one, VCS_UB_CMD_PING);
		daemon_drain(&one);
	}
	KUNIT_EXPECT_EQ(test, one.nr_requests, 32);
	KUNIT_EXPECT_EQ(test, one.seq, seq + 32);
	KUNIT_EXPECT_FALSE(test, one.out_of_order);
	for (i = 0; i < 32; i++) {
		one.seq = seq + 1 + i;
		one.data[1] = i;
		KUNIT_EXPECT_EQ(test, daemon_deliver(&one, 1, 2 + i), 0);
	}
	KUNIT_EXPECT_EQ(test, world_submit(i), 0);
}

#if IS_ENABLED(CONFIG_FAILSLAB)

/* If memory is short, a request is sent later and the caller does not block. */
static void request_is_retried_after_enomem_test(struct kunit *test)
{
	struct ub_bridge *bridge;
	u64 start;

	world_become_member(test, 60000);
	bridge = vcs_provider_data(bridged);
	one.nr_requests = 0;
	fake_set_failslab(test, 100);
	/* Block the periodic work, which would retry the send. */
	mutex_lock(&bridge->cmd_lock);
	start = ktime_get_ns();
	current->make_it_fail = 1;
	KUNIT_EXPECT_EQ(test, world_submit(1), 0);
	current->make_it_fail = 0;
	KUNIT_EXPECT_LE(test, ktime_get_ns() - start, NSEC_PER_SEC);
	daemon_drain(&one);
	KUNIT_EXPECT_EQ(test, one.nr_requests, 0);
	mutex_unlock(&bridge->cmd_lock);
	fake_set_failslab(test, 0);
	daemon_await_request(test, &one, VCS_UB_CMD_SUBMIT);
	KUNIT_EXPECT_EQ(test, one.nr_requests, 1);
	KUNIT_EXPECT_EQ(test, daemon_deliver(&one, 1, 2), 0);
}

#else

static void request_is_retried_after_enomem_test(struct kunit *test)
{
	kunit_skip(test, "requires CONFIG_FAILSLAB");
}

#endif

/* A second CLAIM invalidates the old cookie, and pending requests are resent. */
static void repeated_claim_replaces_cookie_test(struct kunit *test)
{
	u64 cookie;

	world_become_member(test, 60000);
	KUNIT_EXPECT_EQ(test, world_submit(1), 0);
	daemon_await_request(test, &one, VCS_UB_CMD_SUBMIT);
	cookie = one.cookie;
	one.nr_requests = 0;
	KUNIT_EXPECT_EQ(test, daemon_claim(&one, 60000), 0);
	KUNIT_EXPECT_NE(test, one.cookie, cookie);
	KUNIT_EXPECT_TRUE(test, one.suspended);
	KUNIT_EXPECT_FALSE(test, vcs_cluster_is_quorate(bridged));
	KUNIT_EXPECT_EQ(test, daemon_claim(&two, 60000), -EBUSY);
	daemon_await_request(test, &one, VCS_UB_CMD_SUBMIT);
	KUNIT_EXPECT_EQ(test, daemon_deliver(&one, 1, 1), -EAGAIN);
	KUNIT_EXPECT_EQ(test, daemon_send_quorate(&one, VCS_UB_CMD_RESUME, 1, true), 0);
	KUNIT_EXPECT_TRUE(test, vcs_cluster_is_quorate(bridged));
	/* A rejected CLAIM leaves the current owner in place. */
	KUNIT_EXPECT_EQ(test, daemon_claim(&one, 1), -ERANGE);
	KUNIT_EXPECT_EQ(test, daemon_send_cmd(&one, VCS_UB_CMD_PING), 0);
	KUNIT_EXPECT_TRUE(test, vcs_cluster_is_quorate(bridged));
}

/* A flood of invalid and unauthorized commands leaves the state unchanged. */
static void invalid_command_flood_changes_nothing_test(struct kunit *test)
{
	u32 i, wrong = 0;

	world_become_member(test, 60000);
	for (i = 0; i < 2000; i++) {
		wrong += daemon_send_view(&one, 1, 0) != -ESTALE;
		wrong += daemon_claim(&two, 60000) != -EBUSY;
		wrong += daemon_send_cmd(&two, VCS_UB_CMD_PING) != -EPERM;
		wrong += daemon_send_cmd(&one, VCS_UB_CMD_PING) != 0;
	}
	KUNIT_EXPECT_EQ(test, wrong, 0);
	KUNIT_EXPECT_EQ(test, daemon_send_get(&two), 0);
	KUNIT_EXPECT_EQ(test, two.owner, daemon_port(test, &one));
	KUNIT_EXPECT_EQ(test, two.generation, 1);
	KUNIT_EXPECT_EQ(test, two.pending, 0);
	KUNIT_EXPECT_TRUE(test, vcs_cluster_is_quorate(bridged));
}

static void get_reports_remaining_grace_period_test(struct kunit *test)
{
	u64 left;

	world_become_member(test, 60000);
	daemon_close(&one);
	fake_await_state(test, bridged, VCS_CLUSTER_SUSPENDED);
	KUNIT_EXPECT_EQ(test, daemon_send_get(&two), 0);
	KUNIT_EXPECT_TRUE(test, two.suspended);
	KUNIT_EXPECT_EQ(test, two.owner, 0);
	left = two.grace_left_ms;
	KUNIT_EXPECT_LE(test, left, 2000);
	KUNIT_EXPECT_GT(test, left, 1000);
	msleep(500);
	KUNIT_EXPECT_EQ(test, daemon_send_get(&two), 0);
	KUNIT_EXPECT_LE(test, two.grace_left_ms, left - 500);
	KUNIT_EXPECT_GT(test, two.grace_left_ms, 0);
	msleep(2000);
	KUNIT_EXPECT_EQ(test, daemon_send_get(&two), 0);
	KUNIT_EXPECT_TRUE(test, two.suspended);
	KUNIT_EXPECT_EQ(test, two.grace_left_ms, 0);
}

/* When the namespace is destroyed, its daemon receives a LEAVE request. */
static void netns_exit_sends_leave_request_test(struct kunit *test)
{
	struct vcs_net *vn = vcs_net(&init_net);
	u64 start;

	world_become_member(test, 60000);
	start = ktime_get_ns();
	vcs_clusters_net_pre_exit(vn);
	KUNIT_EXPECT_EQ(test, daemon_send_view(&one, 2, 2), -ESHUTDOWN);
	KUNIT_EXPECT_STREQ(test, one.extack, "this node is leaving the cluster");
	daemon_await_request(test, &one, VCS_UB_CMD_LEAVE);
	vcs_clusters_net_exit(vn);
	mutex_lock(&vn->lock);
	vn->dead = false;
	mutex_unlock(&vn->lock);
	KUNIT_EXPECT_LE(test, ktime_get_ns() - start, 2 * NSEC_PER_SEC);
	KUNIT_EXPECT_EQ(test, bridged->state, VCS_CLUSTER_LEFT);
	KUNIT_EXPECT_EQ(test, daemon_send_cmd(&one, VCS_UB_CMD_PING), -ENOENT);
	KUNIT_EXPECT_EQ(test, daemon_claim(&two, 60000), -ENOENT);
}

/* The cluster holds a reference to the userbridge module, but the daemon does not. */
static void only_cluster_pins_userbridge_module_test(struct kunit *test)
{
	struct module *owner;

	world_become_member(test, 60000);
	owner = bridged->provider->owner;
	KUNIT_EXPECT_GT(test, module_refcount(owner), 0);
	daemon_close(&two);
	KUNIT_EXPECT_EQ(test, vcs_cluster_leave(bridged, false), 0);
	fake_await_state(test, bridged, VCS_CLUSTER_LEFT);
	KUNIT_EXPECT_EQ(test, module_refcount(owner), 0);
	KUNIT_EXPECT_EQ(test, daemon_send_cmd(&one, VCS_UB_CMD_PING), -ENOENT);
}

static struct kunit_case owner_cases[] = {
	KUNIT_CASE(join_request_is_resent_to_next_daemon_test),
	KUNIT_CASE(resume_within_grace_period_restores_quorum_test),
	KUNIT_CASE(resume_after_grace_period_restores_quorum_test),
	KUNIT_CASE(stalled_daemon_loses_ownership_test),
	KUNIT_CASE(submit_is_resent_to_next_daemon_test),
	KUNIT_CASE(reused_port_id_does_not_inherit_ownership_test),
	KUNIT_CASE(full_receive_buffer_loses_no_requests_test),
	KUNIT_CASE(request_is_retried_after_enomem_test),
	KUNIT_CASE(repeated_claim_replaces_cookie_test),
	KUNIT_CASE(invalid_command_flood_changes_nothing_test),
	KUNIT_CASE(get_reports_remaining_grace_period_test),
	KUNIT_CASE(netns_exit_sends_leave_request_test),
	KUNIT_CASE(only_cluster_pins_userbridge_module_test),
	{}
};

VCS_TEST_SUITE(ub_owner, owner_cases, .init = world_init, .exit = world_exit);
MODULE_SOFTDEP("pre: vcs_userbridge");
