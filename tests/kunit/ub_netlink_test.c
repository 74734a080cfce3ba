// SPDX-License-Identifier: GPL-2.0-only
/* Tests the netlink commands of the userbridge, with valid and invalid input. */
#include <linux/delay.h>

#include "tests/kunit/ub_world.h"
#include "vcs/membership/leave.h"
#include "suite.h"

static void second_daemon_cannot_claim_cluster_test(struct kunit *test)
{
	daemon_await_claim(test, &one, 60000);
	KUNIT_EXPECT_EQ(test, daemon_claim(&two, 60000), -EBUSY);
	KUNIT_EXPECT_STREQ(test, two.extack,
			   "CLUSTER: already owned by a daemon; wait until its socket is closed");
	/* The owner's cookie is not valid on another socket. */
	two.cookie = one.cookie;
	KUNIT_EXPECT_EQ(test, daemon_send_cmd(&two, VCS_UB_CMD_PING), -EPERM);
	KUNIT_EXPECT_EQ(test, daemon_send_cmd(&one, VCS_UB_CMD_PING), 0);
	one.cookie++;
	KUNIT_EXPECT_EQ(test, daemon_send_cmd(&one, VCS_UB_CMD_PING), -EPERM);
}

/* Commands need CAP_SYS_ADMIN, because the daemon can declare a node fenced. */
static void commands_require_cap_sys_admin_test(struct kunit *test)
{
	struct cred *unprivileged = prepare_creds();
	const struct cred *old;
	int cmd, err;

	KUNIT_ASSERT_NOT_NULL(test, unprivileged);
	daemon_await_claim(test, &one, 60000);
	cap_lower(unprivileged->cap_effective, CAP_SYS_ADMIN);
	old = override_creds(unprivileged);
	for (cmd = VCS_UB_CMD_CLAIM; cmd < VCS_UB_CMD_GET; cmd++) {
		err = daemon_send_cmd(&one, cmd);
		KUNIT_EXPECT_EQ_MSG(test, err, -EPERM, "command %d", cmd);
	}
	KUNIT_EXPECT_EQ(test, daemon_send_cmd(&one, VCS_UB_CMD_GET), 0);
	revert_creds(old);
	put_cred(unprivileged);
	KUNIT_EXPECT_EQ(test, daemon_send_cmd(&one, VCS_UB_CMD_PING), 0);
}

static void expect_view_unchanged(struct kunit *test, u64 generation, u32 members)
{
	const struct vcs_view *now = vcs_cluster_view_get(bridged);

	KUNIT_ASSERT_NOT_NULL(test, now);
	KUNIT_EXPECT_EQ(test, now->generation, generation);
	KUNIT_EXPECT_EQ(test, now->nr_members, members);
	KUNIT_EXPECT_TRUE(test, vcs_cluster_is_quorate(bridged));
	vcs_view_put(now);
}

static void invalid_views_are_rejected_test(struct kunit *test)
{
	struct nlattr *nest;
	u32 i;

	world_become_member(test, 60000);
	KUNIT_EXPECT_EQ(test, daemon_send_view(&one, 1, 0), -ESTALE);
	KUNIT_EXPECT_STREQ(test, one.extack, "stale generation");
	KUNIT_EXPECT_EQ(test, daemon_send_view(&one, 3, 3), -EPROTO);
	KUNIT_EXPECT_STREQ(test, one.extack,
			   "generation skipped: each view must increment it by 1");
	daemon_begin_view(&one, 2);
	daemon_put_member(2, NEXT_INCARNATION, 2);
	KUNIT_EXPECT_EQ(test, daemon_send(&one), -EPROTO);
	KUNIT_EXPECT_STREQ(test, one.extack, "local node missing from the member list");
	daemon_begin_view(&one, 2);
	daemon_put_member(1, world_incarnation(), 1);
	daemon_put_member(2, NEXT_INCARNATION, 2);
	daemon_put_member(2, NEXT_INCARNATION + 1, 2);
	KUNIT_EXPECT_EQ(test, daemon_send(&one), -EINVAL);
	daemon_begin_cmd(&one, VCS_UB_CMD_VIEW);
	nla_put(daemon_out, VCS_UB_A_UUID, VCS_UUID_LEN, "a different one.");
	daemon_put_u64(VCS_UB_A_GENERATION, 2);
	nla_put_u32(daemon_out, VCS_UB_A_EXPECTED_VOTES, 2);
	nla_put_u32(daemon_out, VCS_UB_A_QUORUM, 1);
	daemon_put_member(1, world_incarnation(), 1);
	KUNIT_EXPECT_EQ(test, daemon_send(&one), -EPROTO);
	KUNIT_EXPECT_STREQ(test, one.extack, "cluster UUID changed");
	daemon_begin_view(&one, 2);
	daemon_put_member(1, world_incarnation(), 1);
	daemon_put_member(2, NEXT_INCARNATION, 2);
	nla_put_u32(daemon_out, VCS_UB_A_FENCED, 2);
	KUNIT_EXPECT_EQ(test, daemon_send(&one), -EINVAL);
	KUNIT_EXPECT_STREQ(test, one.extack, "a node in the fenced list is also a member");
	/* A member without a node ID, then too many members. */
	daemon_begin_view(&one, 2);
	nla_nest_end(daemon_out, nla_nest_start(daemon_out, VCS_UB_A_MEMBER));
	KUNIT_EXPECT_EQ(test, daemon_send(&one), -EINVAL);
	daemon_begin_view(&one, 2);
	for (i = 0; i <= VCS_MEMBERS_MAX; i++)
		nla_nest_end(daemon_out, nla_nest_start(daemon_out, VCS_UB_A_MEMBER));
	KUNIT_EXPECT_EQ(test, daemon_send(&one), -EINVAL);
	KUNIT_EXPECT_STREQ(test, one.extack,
			   "MEMBER, DEPARTED, FENCED: too many attributes; a view has at most 1024 of each");
	daemon_begin_view(&one, 2);
	nest = nla_nest_start(daemon_out, VCS_UB_A_MEMBER);
	nla_put(daemon_out, VCS_UB_NODE_A_ADDRESS, 5, "12345");
	nla_nest_end(daemon_out, nest);
	KUNIT_EXPECT_EQ(test, daemon_send(&one), -EINVAL);
	KUNIT_EXPECT_STREQ(test, one.extack, "ADDRESS must be 4 or 16 bytes, in network order");
	/* A malformed nest, an attribute of another command, and missing attributes. */
	daemon_begin_view(&one, 2);
	nla_put_u32(daemon_out, VCS_UB_A_MEMBER, 1);
	KUNIT_EXPECT_EQ(test, daemon_send(&one), -EINVAL);
	daemon_begin_cmd(&one, VCS_UB_CMD_PING);
	daemon_put_u64(VCS_UB_A_GENERATION, 1);
	KUNIT_EXPECT_EQ(test, daemon_send(&one), -EINVAL);
	KUNIT_EXPECT_EQ(test, daemon_send_cmd(&one, VCS_UB_CMD_QUORATE), -EINVAL);
	KUNIT_EXPECT_EQ(test, daemon_send_quorate(&one, VCS_UB_CMD_QUORATE, 2, true), -ESTALE);
	expect_view_unchanged(test, 1, 1);
	KUNIT_EXPECT_EQ(test, daemon_send_view(&one, 2, 2), 0);
}

static void invalid_deliveries_are_rejected_test(struct kunit *test)
{
	struct daemon *d = &one;
	u8 first;

	world_become_member(test, 60000);
	KUNIT_EXPECT_EQ(test, daemon_deliver(d, 1, 1), -EALREADY);
	KUNIT_EXPECT_EQ(test, daemon_deliver(d, 1, 2), -ESTALE);
	KUNIT_EXPECT_EQ(test, daemon_deliver(d, 1, 3), -EPROTO);
	KUNIT_EXPECT_EQ(test, daemon_deliver(d, 2, 1), -ESTALE);
	d->seq += 100;
	KUNIT_EXPECT_EQ(test, daemon_deliver(d, 1, 2), -ENOENT);
	KUNIT_EXPECT_EQ(test, daemon_send_view(d, 2, 0), 0);
	KUNIT_EXPECT_EQ(test, world_submit(1), 0);
	daemon_await_request(test, d, VCS_UB_CMD_SUBMIT);
	first = d->data[0];
	d->data[0] ^= 1;
	KUNIT_EXPECT_EQ(test, daemon_deliver(d, 2, 1), -EPROTO);
	d->data[0] = first;
	KUNIT_EXPECT_EQ(test, daemon_deliver(d, 2, 1), 0);
	daemon_begin_cmd(d, VCS_UB_CMD_RESULT);
	daemon_put_u64(VCS_UB_A_SEQ, d->seq);
	KUNIT_EXPECT_EQ(test, daemon_send(d), -ESTALE);
	daemon_begin_cmd(d, VCS_UB_CMD_RESULT);
	daemon_put_u64(VCS_UB_A_SEQ, d->seq + 100);
	KUNIT_EXPECT_EQ(test, daemon_send(d), -ENOENT);
}

static void join_failed_is_rejected_once_member_test(struct kunit *test)
{
	world_become_member(test, 60000);
	daemon_begin_cmd(&one, VCS_UB_CMD_JOIN_FAILED);
	nla_put_s32(daemon_out, VCS_UB_A_ERROR, -EHOSTUNREACH);
	KUNIT_EXPECT_EQ(test, daemon_send(&one), -EINVAL);
	expect_view_unchanged(test, 1, 1);
}

static void evicted_command_ends_cluster_test(struct kunit *test)
{
	world_become_member(test, 60000);
	daemon_begin_cmd(&one, VCS_UB_CMD_EVICTED);
	nla_put_u32(daemon_out, VCS_UB_A_LEAVE_REASON, VCS_LEAVE_REMOVED);
	KUNIT_EXPECT_EQ(test, daemon_send(&one), 0);
	fake_await_state(test, bridged, VCS_CLUSTER_LEFT);
	KUNIT_EXPECT_EQ(test, bridged->error, -ECANCELED);
}

static int request_fence(u64 incarnation, u64 cookie)
{
	daemon_begin_cmd(&one, VCS_UB_CMD_FENCE);
	nla_put_u32(daemon_out, VCS_UB_A_NODEID, 2);
	daemon_put_u64(VCS_UB_A_INCARNATION, incarnation);
	daemon_put_u64(VCS_UB_A_FENCE_COOKIE, cookie);
	nla_put_u32(daemon_out, VCS_UB_A_DELAY_MS, 9000);
	return daemon_send(&one);
}

static void fence_result_is_returned_to_daemon_test(struct kunit *test)
{
	world_become_member(test, 60000);
	KUNIT_EXPECT_EQ(test, daemon_send_view(&one, 2, 2), 0);
	KUNIT_EXPECT_EQ(test, request_fence(NEXT_INCARNATION + 1, 7), -ENOENT);
	fake_method.handles_delay = true;
	KUNIT_EXPECT_EQ(test, request_fence(NEXT_INCARNATION, 7), 0);
	KUNIT_EXPECT_GT(test, fake_method_await_request(test)->delay_ms, 5000);
	fake_method.handles_delay = false;
	/* A request with incarnation 0 fences all incarnations of the member. */
	KUNIT_EXPECT_EQ(test, request_fence(0, 8), 0);

	/* The result reaches the daemon with the cookie of its request (safety.rst, S3). */
	bridged->provider->ops->fenced(bridged, 8, VCS_FENCE_FAILED);
	daemon_await_request(test, &one, VCS_UB_CMD_FENCED);
	KUNIT_EXPECT_EQ(test, one.attrs[VCS_UB_A_FENCE_COOKIE], 8);
	KUNIT_EXPECT_EQ(test, one.attrs[VCS_UB_A_FENCE_RESULT], VCS_FENCE_FAILED);
}

static int send_may_join(u32 nodeid, bool prev_fenced)
{
	daemon_begin_cmd(&one, VCS_UB_CMD_MAY_JOIN);
	nla_put_u32(daemon_out, VCS_UB_A_NODEID, nodeid);
	if (prev_fenced)
		nla_put_flag(daemon_out, VCS_UB_A_PREV_FENCED);
	return daemon_send(&one);
}

/*
 * A new incarnation of a member is not allowed to join unless the daemon reports that the previous
 * incarnation counts as fenced (safety.rst, S5).
 */
static void may_join_refuses_unfenced_member_test(struct kunit *test)
{
	world_become_member(test, 60000);
	KUNIT_EXPECT_EQ(test, send_may_join(2, false), 0);
	KUNIT_EXPECT_EQ(test, daemon_send_view(&one, 2, 2), 0);
	KUNIT_EXPECT_EQ(test, send_may_join(2, false), -EBUSY);
	KUNIT_EXPECT_EQ(test, send_may_join(2, true), 0);
}

/* CLAIM returns the join information. The daemon may not act on the cluster until RESUME. */
static void claim_returns_join_info_and_requires_resume_test(struct kunit *test)
{
	struct vcs_join_info info;

	world_become_member(test, 60000);
	bridged->local.may_do_io = true;
	KUNIT_EXPECT_EQ(test, daemon_claim(&one, 60000), 0);
	vcs_cluster_join_info(bridged, &info);
	bridged->local.may_do_io = false;
	KUNIT_EXPECT_FALSE(test, info.drained || one.attrs[VCS_UB_A_DRAINED]);
	KUNIT_EXPECT_EQ(test, one.attrs[VCS_UB_A_LOAD_ID], info.load_id);
	KUNIT_EXPECT_EQ(test, one.attrs[VCS_UB_A_PREV_INCARNATIONS], info.prev_incarnations[0]);
	KUNIT_EXPECT_EQ(test, one.attrs[VCS_UB_A_GRACE_MS], 2000);
	KUNIT_EXPECT_EQ(test, one.attrs[VCS_UB_A_POSITION], 1);

	KUNIT_EXPECT_EQ(test, request_fence(0, 7), -EAGAIN);
	KUNIT_EXPECT_EQ(test, send_may_join(2, true), -EAGAIN);
	KUNIT_EXPECT_EQ(test, daemon_send_quorate(&one, VCS_UB_CMD_QUORATE, 1, true), -EAGAIN);
	KUNIT_EXPECT_EQ(test, daemon_send_quorate(&one, VCS_UB_CMD_RESUME, 1, false), 0);
	KUNIT_EXPECT_FALSE(test, vcs_cluster_is_quorate(bridged));
}

/* The daemon's flags, reasons and quorum reach the core unchanged (safety.rst, S2, S5 and G2). */
static void view_reaches_core_unchanged_test(struct kunit *test)
{
	const struct vcs_view *view;
	struct nlattr *nest;

	world_become_member(test, 60000);
	KUNIT_EXPECT_EQ(test, daemon_send_quorate(&one, VCS_UB_CMD_QUORATE, 1, false), 0);
	KUNIT_EXPECT_FALSE(test, vcs_cluster_is_quorate(bridged));
	KUNIT_ASSERT_EQ(test, daemon_send_view(&one, 2, 2), 0);
	view = vcs_cluster_view_get(bridged);
	KUNIT_EXPECT_EQ(test, view->members[1].flags, 0);
	vcs_view_put(view);

	daemon_begin_view(&one, 3);
	daemon_put_member(1, world_incarnation(), 1);
	nest = nla_nest_start(daemon_out, VCS_UB_A_DEPARTED);
	nla_put_u32(daemon_out, VCS_UB_NODE_A_NODEID, 2);
	daemon_put_u64(VCS_UB_NODE_A_INCARNATION, NEXT_INCARNATION);
	nla_put_u32(daemon_out, VCS_UB_NODE_A_REASON, VCS_LEAVE_FAILED);
	nla_nest_end(daemon_out, nest);
	KUNIT_EXPECT_EQ(test, daemon_send(&one), 0);
	KUNIT_EXPECT_EQ(test, bridged->departed[0].reason, (u32)VCS_LEAVE_FAILED);
}

/*
 * An unacknowledged leave is reported as an error. The other members will fence the node, so the
 * node must keep its reservation keys.
 */
static void unacked_leave_reports_timeout_test(struct kunit *test)
{
	world_become_member(test, 60000);
	KUNIT_EXPECT_EQ(test, daemon_send_view(&one, 2, 2), 0);
	daemon_await_request(test, &one, VCS_UB_CMD_SUBMIT);
	KUNIT_EXPECT_EQ(test, daemon_deliver(&one, 2, 1), 0);
	KUNIT_EXPECT_EQ(test, vcs_cluster_leave(bridged, false), 0);
	fake_await_state(test, bridged, VCS_CLUSTER_LEFT);
	KUNIT_EXPECT_EQ(test, bridged->error, -ETIMEDOUT);
}

/* A leave completes in bounded time even if the daemon does not reply. */
static void leave_times_out_if_daemon_is_silent_test(struct kunit *test)
{
	u64 start;

	world_become_member(test, 60000);
	start = ktime_get_ns();
	KUNIT_EXPECT_EQ(test, vcs_cluster_leave(bridged, false), 0);
	daemon_await_request(test, &one, VCS_UB_CMD_LEAVE);
	KUNIT_EXPECT_EQ(test, daemon_send_quorate(&one, VCS_UB_CMD_QUORATE, 1, true), -ESHUTDOWN);
	/* The error must not be -EALREADY or -ESTALE, because both indicate a daemon bug. */
	KUNIT_EXPECT_EQ(test, daemon_deliver(&one, 1, 2), -ESHUTDOWN);
	fake_await_state(test, bridged, VCS_CLUSTER_LEFT);
	KUNIT_EXPECT_LE(test, ktime_get_ns() - start, 2 * NSEC_PER_SEC);
	KUNIT_EXPECT_EQ(test, daemon_send_cmd(&one, VCS_UB_CMD_PING), -ENOENT);
}

static void acked_leave_completes_promptly_test(struct kunit *test)
{
	u64 start;

	world_become_member(test, 60000);
	start = ktime_get_ns();
	KUNIT_EXPECT_EQ(test, vcs_cluster_leave(bridged, false), 0);
	daemon_await_request(test, &one, VCS_UB_CMD_LEAVE);
	daemon_begin_cmd(&one, VCS_UB_CMD_RESULT);
	daemon_put_u64(VCS_UB_A_SEQ, one.seq);
	KUNIT_EXPECT_EQ(test, daemon_send(&one), 0);
	fake_await_state(test, bridged, VCS_CLUSTER_LEFT);
	KUNIT_EXPECT_LE(test, ktime_get_ns() - start, NSEC_PER_SEC);
}

/* A daemon that sends CLAIM during a leave receives the LEAVE request again. */
static void leave_request_is_resent_after_claim_test(struct kunit *test)
{
	world_become_member(test, 60000);
	KUNIT_EXPECT_EQ(test, daemon_send_view(&one, 2, 2), 0);
	daemon_await_request(test, &one, VCS_UB_CMD_SUBMIT);
	KUNIT_EXPECT_EQ(test, daemon_deliver(&one, 2, 1), 0);
	KUNIT_EXPECT_EQ(test, vcs_cluster_leave(bridged, false), 0);
	daemon_await_request(test, &one, VCS_UB_CMD_LEAVE);
	KUNIT_EXPECT_EQ(test, daemon_claim(&one, 60000), 0);
	daemon_await_request(test, &one, VCS_UB_CMD_LEAVE);
	KUNIT_EXPECT_EQ(test, READ_ONCE(bridged->state), VCS_CLUSTER_LEAVING);
	daemon_begin_cmd(&one, VCS_UB_CMD_RESULT);
	daemon_put_u64(VCS_UB_A_SEQ, one.seq);
	KUNIT_EXPECT_EQ(test, daemon_send(&one), 0);
	fake_await_state(test, bridged, VCS_CLUSTER_LEFT);
	KUNIT_EXPECT_EQ(test, bridged->error, 0);
}

static void dump_lists_all_bridged_clusters_test(struct kunit *test)
{
	struct vcs_cluster *first = bridged;
	int ms;

	daemon_await_claim(test, &one, 60000);
	KUNIT_EXPECT_EQ(test, daemon_count_clusters(&two), 1);
	KUNIT_EXPECT_EQ(test, two.owner, daemon_port(test, &one));
	KUNIT_EXPECT_EQ(test, two.pending, 1);
	KUNIT_ASSERT_EQ(test, 0, vcs_join_cluster(&init_net, "second", "userbridge", NULL, NULL));
	bridged = vcs_cluster_get(&init_net, "second");
	KUNIT_ASSERT_NOT_NULL(test, bridged);
	/* The bridge appears once the provider's join() has returned. */
	for (ms = 0; ms < MAX_WAIT_MS && daemon_count_clusters(&two) != 2; ms++)
		usleep_range(900, 1100);
	KUNIT_EXPECT_EQ(test, two.nr_dumped, 2);
	fake_end_cluster(test, bridged);
	bridged = first;
	KUNIT_EXPECT_EQ(test, daemon_count_clusters(&two), 1);
}

static void suspect_command_marks_only_members_test(struct kunit *test)
{
	world_become_member(test, 60000);
	daemon_begin_cmd(&one, VCS_UB_CMD_SUSPECT);
	nla_put_u32(daemon_out, VCS_UB_A_NODEID, 2);
	nla_put_u8(daemon_out, VCS_UB_A_SUSPECT, 1);
	KUNIT_EXPECT_EQ(test, daemon_send(&one), -ENOENT);
	KUNIT_EXPECT_EQ(test, daemon_send_view(&one, 2, 2), 0);
	daemon_begin_cmd(&one, VCS_UB_CMD_SUSPECT);
	nla_put_u32(daemon_out, VCS_UB_A_NODEID, 2);
	nla_put_u8(daemon_out, VCS_UB_A_SUSPECT, 1);
	KUNIT_EXPECT_EQ(test, daemon_send(&one), 0);
	KUNIT_EXPECT_TRUE(test, test_bit(1, bridged->suspects));
}

static void join_failed_command_sets_cluster_error_test(struct kunit *test)
{
	daemon_await_claim(test, &one, 60000);
	daemon_begin_cmd(&one, VCS_UB_CMD_JOIN_FAILED);
	nla_put_s32(daemon_out, VCS_UB_A_ERROR, 5);
	KUNIT_EXPECT_EQ(test, daemon_send(&one), -ERANGE);
	daemon_begin_cmd(&one, VCS_UB_CMD_JOIN_FAILED);
	nla_put_s32(daemon_out, VCS_UB_A_ERROR, -EHOSTUNREACH);
	nla_put_string(daemon_out, VCS_UB_A_REASON, "no peer is reachable");
	KUNIT_EXPECT_EQ(test, daemon_send(&one), 0);
	daemon_close(&one);
	fake_await_state(test, bridged, VCS_CLUSTER_LEFT);
	KUNIT_EXPECT_EQ(test, bridged->error, -EHOSTUNREACH);
}

static struct kunit_case netlink_cases[] = {
	KUNIT_CASE(second_daemon_cannot_claim_cluster_test),
	KUNIT_CASE(commands_require_cap_sys_admin_test),
	KUNIT_CASE(invalid_views_are_rejected_test),
	KUNIT_CASE(invalid_deliveries_are_rejected_test),
	KUNIT_CASE(join_failed_is_rejected_once_member_test),
	KUNIT_CASE(evicted_command_ends_cluster_test),
	KUNIT_CASE(fence_result_is_returned_to_daemon_test),
	KUNIT_CASE(may_join_refuses_unfenced_member_test),
	KUNIT_CASE(claim_returns_join_info_and_requires_resume_test),
	KUNIT_CASE(view_reaches_core_unchanged_test),
	KUNIT_CASE(unacked_leave_reports_timeout_test),
	KUNIT_CASE(leave_times_out_if_daemon_is_silent_test),
	KUNIT_CASE(acked_leave_completes_promptly_test),
	KUNIT_CASE(leave_request_is_resent_after_claim_test),
	KUNIT_CASE(join_failed_command_sets_cluster_error_test),
	KUNIT_CASE(dump_lists_all_bridged_clusters_test),
	KUNIT_CASE(suspect_command_marks_only_members_test),
	{}
};

VCS_TEST_SUITE(ub_netlink, netlink_cases, .init = world_init, .exit = world_exit);
MODULE_SOFTDEP("pre: vcs_userbridge");
