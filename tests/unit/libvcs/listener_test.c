// SPDX-License-Identifier: GPL-2.0-only
/*
 * Tests the listener API of libvcs: the callbacks from the kernel, and the operations sent in
 * reply.
 */
#include <errno.h>
#include <libvcs.h>
#include <stdio.h>
#include <string.h>
#include "fake_kernel.h"
#include "test.h"

static char trace[1024];
static const enum vcs_listener_cb *pending;	/* callbacks to send; ends with CB_NONE */
static uint64_t callback_seq;			/* sequence number of the last callback */
static int op_error;				/* the result of each operation */
static int listen_error;
static int ended_error;				/* VCS_A_ERROR for ENDED; 1: omit the attribute */
static uint32_t local_nodeid;
static bool complete_later;
static const struct vcs_listener_options *options;

static const char *const op_names[] = {
	[VCS_LISTENER_OP_STOPPED] = "stopped", [VCS_LISTENER_OP_DONE] = "done",
	[VCS_LISTENER_OP_SEND] = "send", [VCS_LISTENER_OP_LEAVE] = "leave",
	[VCS_LISTENER_OP_SET_WAITING_FOR] = "waiting for",
	[VCS_LISTENER_OP_SET_DIRTY] = "set dirty", [VCS_LISTENER_OP_WITHDRAW] = "withdraw",
};

#define trace_add(...)							\
	snprintf(trace + strlen(trace), sizeof(trace) - strlen(trace),	\
		 __VA_ARGS__)

static void put_member(struct nl_msg *msg, uint32_t nodeid, uint32_t phase)
{
	struct nlattr *nest = nla_nest_start(msg, VCS_A_MEMBER);

	nla_put_u32(msg, VCS_A_NODEID, nodeid);
	nla_put_u64(msg, VCS_A_INCARNATION, 100 + nodeid);
	nla_put_u64(msg, VCS_A_RECOVERY_SEQ, 200 + nodeid);
	nla_put_u32(msg, VCS_A_GROUP_PHASE, phase);
	nla_put_u32(msg, VCS_A_SLOT, 10 - nodeid);
	if (nodeid == 2)
		nla_put_string(msg, VCS_A_HOSTNAME, "two");
	nla_nest_end(msg, nest);
}

static void push_next_callback(void)
{
	struct nl_msg *msg = fake_msg(VCS_CMD_LISTENER_NEXT, true);

	trace_add("next %d;", (int)nla_get_u64(fake_sent_attr(VCS_A_CALLBACK_SEQ)));
	nla_put_u32(msg, VCS_A_CALLBACK, *pending);
	nla_put_u64(msg, VCS_A_CALLBACK_SEQ, ++callback_seq);
	if (*pending == VCS_LISTENER_CB_CLUSTER_CHANGED)
		nla_put_u8(msg, VCS_A_QUORATE, callback_seq % 2);
	if (*pending == VCS_LISTENER_CB_ENDED && ended_error != 1)
		nla_put_s32(msg, VCS_A_ERROR, ended_error);
	if (*pending == VCS_LISTENER_CB_START) {
		nla_put_u64(msg, VCS_A_RECOVERY_SEQ, 7);
		nla_put_u32(msg, VCS_A_LOCAL_NODE, local_nodeid);
		put_member(msg, 1, VCS_GROUP_RUNNING);
		put_member(msg, 2, VCS_GROUP_JOINING);
		put_member(msg, 3, VCS_GROUP_LEFT);
		put_member(msg, 4, VCS_GROUP_FAILED);
		put_member(msg, 5, VCS_GROUP_WITHDRAWN);
	}
	if (*pending == VCS_LISTENER_CB_MESSAGE) {
		nla_put_u32(msg, VCS_A_NODEID, 2);
		nla_put(msg, VCS_A_DATA, 5, "words");
	}
	if (*pending != VCS_LISTENER_CB_NONE)
		pending++;
	fake_push(msg);
	fake_push_error(0, NULL, 0);
}

static void reply_to_request(void)
{
	struct nlattr *seq = fake_sent_attr(VCS_A_RECOVERY_SEQ);
	struct nlattr *waiting_for = fake_sent_attr(VCS_A_WAITING_FOR);
	struct nl_msg *msg;

	assert_true(fake_sent_cmd() == VCS_CMD_LISTEN ||
		    nla_get_u64(fake_sent_attr(VCS_A_COOKIE)) == FAKE_COOKIE);
	switch (fake_sent_cmd()) {
	case VCS_CMD_LISTEN:
		msg = fake_msg(VCS_CMD_LISTEN, true);
		nla_put_u64(msg, VCS_A_COOKIE, FAKE_COOKIE);
		nla_put_u64(msg, VCS_A_RECOVERY_SEQ, 5);
		put_member(msg, 1, VCS_GROUP_RUNNING);
		fake_push(msg);
		fake_push_error(listen_error, NULL, 0);
		break;
	case VCS_CMD_LISTENER_NEXT:
		push_next_callback();
		break;
	default:
		trace_add("%s ", op_names[nla_get_u32(fake_sent_attr(VCS_A_OP))]);
		if (waiting_for)
			trace_add("\"%s\";", nla_get_string(waiting_for));
		else
			trace_add("%d;", seq ? (int)nla_get_u64(seq) : 0);
		fake_push_error(op_error, NULL, 0);
	}
}

static void on_stop(struct vcs_listener *listener, void *arg)
{
	trace_add("%sstop;", (char *)arg);
	if (!complete_later)
		vcs_listener_stopped(listener);
}

static void on_start(struct vcs_listener *listener, const struct vcs_change *change, void *arg)
{
	assert_int_equal(change->nr_members, 2);
	assert_int_equal(change->nr_left, 1);
	assert_int_equal(change->nr_failed, 2);
	assert_true(!change->failed[0].withdrawn && change->failed[1].withdrawn);
	assert_int_equal(change->failed[0].incarnation, 104);
	assert_int_equal(change->failed[0].slot, 6);
	assert_ptr_equal(change->local, &change->members[1]);
	assert_int_equal(change->local->joined_seq, 202);
	assert_int_equal(change->local->slot, 8);
	assert_string_equal(change->local->hostname, "two");
	assert_string_equal(change->members[0].hostname, "");
	assert_false(change->first);
	assert_false(change->members[0].joined);
	trace_add("%sstart %d: %u, new %u, left %u, failed %u;", (char *)arg,
		  (int)change->id.seq, change->members[0].nodeid,
		  change->members[1].joined ? change->members[1].nodeid : 0,
		  change->left[0].nodeid, change->failed[0].nodeid);
	if (!complete_later)
		vcs_listener_done(listener, change->id, 0);
}

static void on_finish(struct vcs_listener *listener, void *arg)
{
	/* A callback must not dispatch recursively. */
	assert_int_equal(vcs_listener_dispatch(listener), -EDEADLK);
	trace_add("%sfinish;", (char *)arg);
}

static void on_message(struct vcs_listener *listener, uint32_t from, const void *data,
		       size_t len, void *arg)
{
	trace_add("%s%u sends %.*s;", (char *)arg, from, (int)len, (const char *)data);
}

static void on_cluster_changed(struct vcs_listener *listener, bool quorate, void *arg)
{
	trace_add("%squorate %d;", (char *)arg, quorate);
}

static void on_ended(struct vcs_listener *listener, int error, void *arg)
{
	assert_int_equal(vcs_listener_error(listener)->err, -error);
	trace_add("%sended %d: %s;", (char *)arg, error, vcs_listener_error(listener)->text);
	assert_int_equal(vcs_unregister_listener(listener), 0);
}

static struct vcs_listener_ops ops = {
	.size = sizeof(ops), .stop = on_stop, .start = on_start, .finish = on_finish,
	.message = on_message, .ended = on_ended,
};

static struct vcs_listener *register_listener(const enum vcs_listener_cb *calls)
{
	struct vcs_error e = { 0 };
	struct vcs_listener *listener;

	fake_reset();
	fake_set_responder(reply_to_request);
	pending = calls;
	trace[0] = '\0';
	callback_seq = 0;
	op_error = 0;
	listen_error = 0;
	local_nodeid = 2;
	complete_later = false;
	vcs_register_listener(&listener, "alpha", "g", options, &ops, ">", &e);
	assert_string_equal(e.text, "");
	return listener;
}

static void each_callback_is_acknowledged(void **state)
{
	static const enum vcs_listener_cb calls[] = {
		VCS_LISTENER_CB_STOP, VCS_LISTENER_CB_START, VCS_LISTENER_CB_FINISH,
		VCS_LISTENER_CB_MESSAGE, VCS_LISTENER_CB_NONE,
	};
	struct vcs_listener *listener = register_listener(calls);

	assert_int_equal(vcs_listener_dispatch(listener), 0);
	assert_string_equal(trace,
			    "next 0;>stop;stopped 0;"
			    "next 1;>start 7: 1, new 2, left 3, failed 4;done 7;"
			    "next 2;>finish;next 3;>2 sends words;next 4;");
	vcs_listener_close(listener);
}

static void last_change_is_still_available_after_stop_callback(void **state)
{
	static const enum vcs_listener_cb calls[] = { VCS_LISTENER_CB_STOP, VCS_LISTENER_CB_NONE };
	struct vcs_listener *listener = register_listener(calls);

	assert_int_equal(vcs_listener_dispatch(listener), 0);
	assert_int_equal(vcs_listener_last_change(listener)->id.seq, 5);
	assert_int_equal(vcs_listener_last_change(listener)->nr_members, 1);
	vcs_listener_close(listener);
}

static void stop_and_start_may_complete_after_callback_returns(void **state)
{
	static const enum vcs_listener_cb calls[] = {
		VCS_LISTENER_CB_STOP, VCS_LISTENER_CB_START, VCS_LISTENER_CB_NONE,
	};
	struct vcs_listener *listener = register_listener(calls);
	const struct vcs_recovery_id id = { 7 };

	complete_later = true;
	assert_int_equal(vcs_listener_dispatch(listener), 0);
	assert_null(strstr(trace, "stopped"));
	assert_null(strstr(trace, "done"));
	trace[0] = '\0';
	assert_int_equal(vcs_listener_stopped(listener), 0);
	assert_int_equal(vcs_listener_send(listener, id, "x", 1), 0);
	assert_int_equal(vcs_listener_done(listener, id, 0), 0);
	assert_null(fake_sent_attr(VCS_A_ERROR));
	assert_int_equal(vcs_listener_send(listener, VCS_NO_RECOVERY, "x", 1), 0);
	assert_string_equal(trace, "stopped 0;send 7;done 7;send 0;");
	vcs_listener_close(listener);
}

static void start_error_is_sent_to_the_kernel(void **state)
{
	struct vcs_listener *listener = register_listener(NULL);

	assert_int_equal(vcs_listener_done(listener, (struct vcs_recovery_id){ 7 }, -EIO), 0);
	assert_int_equal(nla_get_s32(fake_sent_attr(VCS_A_ERROR)), -EIO);
	vcs_listener_close(listener);
}

/*
 * The client completes a recovery that a newer recovery has superseded. The kernel returns -ESTALE,
 * but vcs_listener_dispatch() must not fail.
 */
static void completing_a_superseded_recovery_does_not_fail_dispatch(void **state)
{
	static const enum vcs_listener_cb calls[] = {
		VCS_LISTENER_CB_START, VCS_LISTENER_CB_FINISH, VCS_LISTENER_CB_NONE,
	};
	struct vcs_listener *listener = register_listener(calls);

	op_error = -ESTALE;
	assert_int_equal(vcs_listener_dispatch(listener), 0);
	assert_non_null(strstr(trace, "failed 4;done 7;next 1;>finish"));
	assert_int_equal(vcs_listener_done(listener, (struct vcs_recovery_id){ 7 }, 0), -ESTALE);
	vcs_listener_close(listener);
}

/*
 * The client's callbacks ignore the result of vcs_listener_stopped() and vcs_listener_done().
 * Unless libvcs retries a failed call, the group waits for this member forever.
 */
static void failed_stopped_or_done_call_is_reported_and_retried(void **state)
{
	static const struct {
		enum vcs_listener_cb calls[2];
		const char *retry;
	} cases[] = {
		{ { VCS_LISTENER_CB_STOP }, "stopped 0;next 1;" },
		{ { VCS_LISTENER_CB_START }, "done 7;next 1;" },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct vcs_listener *listener = register_listener(cases[i].calls);

		op_error = -ENOMEM;
		assert_int_equal(vcs_listener_dispatch(listener), -ENOMEM);
		assert_int_equal(vcs_listener_dispatch(listener), -ENOMEM);
		assert_int_equal(vcs_listener_error(listener)->err, ENOMEM);
		op_error = 0;
		trace[0] = '\0';
		assert_int_equal(vcs_listener_dispatch(listener), 0);
		assert_string_equal(trace, cases[i].retry);
		vcs_listener_close(listener);
	}
}

static void error_codes_match_the_in_kernel_api(void **state)
{
	struct vcs_listener *listener = register_listener(NULL);
	struct vcs_error e;

	op_error = -EINVAL;
	assert_int_equal(vcs_listener_stopped(listener), -ESTALE);
	op_error = 0;
	assert_int_equal(vcs_listener_send(listener, VCS_NO_RECOVERY, trace, 0), -EINVAL);
	assert_int_equal(vcs_listener_send(listener, VCS_NO_RECOVERY, trace,
					   VCS_GROUP_MESSAGE_MAX + 1), -EINVAL);
	vcs_listener_close(listener);
	listen_error = -EBUSY;
	assert_int_equal(vcs_register_listener(&listener, "alpha", "g", NULL, &ops, NULL, &e),
			 -EEXIST);
	assert_int_equal(e.err, EEXIST);
}

static void start_callback_without_local_member_is_a_protocol_error(void **state)
{
	static const enum vcs_listener_cb calls[] = { VCS_LISTENER_CB_START, VCS_LISTENER_CB_NONE };
	struct vcs_listener *listener = register_listener(calls);

	local_nodeid = 3;
	assert_int_equal(vcs_listener_dispatch(listener), -EPROTO);
	vcs_listener_close(listener);
}

static void ended_callback_comes_last_and_reports_the_error(void **state)
{
	static const enum vcs_listener_cb calls[] = {
		VCS_LISTENER_CB_START, VCS_LISTENER_CB_ENDED, VCS_LISTENER_CB_STOP,
		VCS_LISTENER_CB_NONE,
	};
	static const struct {
		bool has_started;
		int sent, reported;
		const char *text;
	} cases[] = {
		{ true, 0, 0, "the listener has withdrawn" },
		{ true, -ECONNABORTED, -ECONNABORTED, "this node is no longer a member" },
		{ true, 1, -ECONNABORTED, "this node is no longer a member" },
		{ true, -ENOSPC, -ENOSPC, "the listener failed to recover" },
		{ false, -ENOSPC, -ENOSPC, "the group is full" },
		{ false, -EINVAL, -EINVAL, "the group has a different level" },
	};
	char expected[128];

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct vcs_listener *listener = register_listener(calls + !cases[i].has_started);

		ended_error = cases[i].sent;
		assert_int_equal(vcs_listener_dispatch(listener), 0);
		snprintf(expected, sizeof(expected), ">ended %d: %s", cases[i].reported,
			 cases[i].text);
		assert_non_null(strstr(trace, expected));
		assert_string_equal(strchr(strstr(trace, expected), ';'), ";leave 0;");
		vcs_listener_close(listener);
	}
}

static void change_notifications_are_requested_only_if_callback_is_set(void **state)
{
	static const enum vcs_listener_cb calls[] = {
		VCS_LISTENER_CB_CLUSTER_CHANGED, VCS_LISTENER_CB_CLUSTER_CHANGED,
		VCS_LISTENER_CB_NONE,
	};
	struct vcs_listener *listener = register_listener(calls);

	assert_null(fake_sent_attr(VCS_A_NOTIFY_CHANGES));
	vcs_listener_close(listener);

	ops.cluster_changed = on_cluster_changed;
	listener = register_listener(calls);
	ops.cluster_changed = NULL;
	assert_non_null(fake_sent_attr(VCS_A_NOTIFY_CHANGES));
	assert_int_equal(vcs_listener_dispatch(listener), 0);
	assert_string_equal(trace, "next 0;>quorate 1;next 1;>quorate 0;next 2;");
	vcs_listener_close(listener);
}

static void waiting_for_text_is_sent_to_the_kernel(void **state)
{
	struct vcs_listener *listener = register_listener(NULL);

	assert_int_equal(vcs_listener_set_waiting_for(listener, "tcp:2"), 0);
	assert_int_equal(vcs_listener_set_waiting_for(listener, NULL), 0);
	assert_string_equal(trace, "waiting for \"tcp:2\";waiting for \"\";");
	vcs_listener_close(listener);
}

/*
 * These flags determine how the node is fenced and whether it reboots itself (safety.rst, S4, S7
 * and G6).
 */
static void listener_options_are_sent_to_the_kernel(void **state)
{
	for (unsigned int set = 0; set < 8; set++) {
		const struct vcs_listener_options given = {
			.size = sizeof(given), .storage_fence_ok = set & 1, .self_fence = set & 2,
			.start_clean = set & 4,
		};
		struct vcs_listener *listener;

		options = &given;
		listener = register_listener(NULL);
		options = NULL;
		assert_int_equal(!!fake_sent_attr(VCS_A_STORAGE_FENCE_OK), given.storage_fence_ok);
		assert_int_equal(!!fake_sent_attr(VCS_A_SELF_FENCE), given.self_fence);
		assert_int_equal(!!fake_sent_attr(VCS_A_DIRTY), given.start_clean);
		assert_int_equal(vcs_listener_set_dirty(listener, given.start_clean), 0);
		assert_int_equal(nla_get_u8(fake_sent_attr(VCS_A_DIRTY)), given.start_clean);
		assert_int_equal(vcs_listener_withdraw(listener), 0);
		assert_string_equal(trace, "set dirty 0;withdraw 0;");
		vcs_listener_close(listener);
	}
}

/* A view of the fake kernel. Its members are the nodes 1 to @nr_members. */
struct fake_view {
	uint8_t uuid;
	uint64_t generation;
	uint32_t nr_members;
};

static struct fake_view current_view, next_view;
static unsigned int nr_queries;
static unsigned int switch_at;		/* the query that first sees next_view; 0 for none */
static unsigned int fail_at;		/* the query that fails after its reply; 0 for none */
static bool view_keeps_changing;
static bool cluster_quorate;

static void push_cluster_status(void)
{
	struct nl_msg *msg = fake_msg(VCS_CMD_GET_CLUSTER, true);
	uint8_t uuid[VCS_UUID_LEN] = { [VCS_UUID_LEN - 1] = current_view.uuid };

	nla_put_u8(msg, VCS_A_QUORATE, cluster_quorate);
	nla_put_u32(msg, VCS_A_LOCAL_NODE, 2);
	if (current_view.nr_members) {
		nla_put(msg, VCS_A_UUID, sizeof(uuid), uuid);
		nla_put_u64(msg, VCS_A_GENERATION, current_view.generation);
		nla_put_u32(msg, VCS_A_EXPECTED_VOTES, 9);
		nla_put_u32(msg, VCS_A_QUORUM, 5);
		nla_put_u32(msg, VCS_A_NR_MEMBERS, current_view.nr_members);
	}
	fake_push(msg);
}

/* Each view has different incarnations, so the test can detect a mixture of two views. */
static uint64_t fake_incarnation(const struct fake_view *view, uint32_t nodeid)
{
	return 1000 * view->uuid + 10 * view->generation + nodeid;
}

static void push_nodes(void)
{
	static const uint8_t address[] = { 10, 0, 0, 1 };

	assert_int_equal(fake_sent()->nlmsg_flags & NLM_F_DUMP, NLM_F_DUMP);
	for (uint32_t nodeid = 1; nodeid <= current_view.nr_members; nodeid++) {
		struct nl_msg *msg = fake_msg(VCS_CMD_GET_NODE, true);

		nla_put_u32(msg, VCS_A_NODEID, nodeid);
		nla_put_u64(msg, VCS_A_INCARNATION, fake_incarnation(&current_view, nodeid));
		nla_put_u32(msg, VCS_A_VOTES, nodeid + 1);
		nla_put_u64(msg, VCS_A_JOINED_GENERATION, nodeid + 2);
		nla_put_u32(msg, VCS_A_NODE_STATE, nodeid > 2 ? VCS_NODE_SUSPECT : VCS_NODE_MEMBER);
		nla_put(msg, VCS_A_ADDRESS, sizeof(address), address);
		fake_push(msg);
	}
}

static void reply_to_query(void)
{
	assert_string_equal(nla_get_string(fake_sent_attr(VCS_A_CLUSTER)), "alpha");
	if (++nr_queries == switch_at)
		current_view = next_view;
	current_view.generation += view_keeps_changing;
	if (fake_sent_cmd() == VCS_CMD_GET_CLUSTER)
		push_cluster_status();
	else
		push_nodes();
	if (nr_queries == fail_at)
		fake_push_error(-ENOENT, "no such cluster", 0);
	else if (fake_sent_cmd() == VCS_CMD_GET_NODE)
		fake_push_done();
	else
		fake_push_error(0, NULL, 0);
}

static struct vcs_listener *register_view_listener(void)
{
	struct vcs_listener *listener = register_listener(NULL);

	fake_set_responder(reply_to_query);
	current_view = (struct fake_view){ 1, 7, 3 };
	nr_queries = 0;
	switch_at = 0;
	fail_at = 0;
	view_keeps_changing = false;
	cluster_quorate = true;
	return listener;
}

static void assert_view_equal(const struct vcs_view *view, const struct fake_view *expected)
{
	const struct vcs_member *member;
	uint32_t nodeid = 0;

	assert_non_null(view);
	assert_int_equal(view->uuid[VCS_UUID_LEN - 1], expected->uuid);
	assert_int_equal(view->generation, expected->generation);
	vcs_view_for_each(member, view) {
		assert_int_equal(member->nodeid, ++nodeid);
		assert_int_equal(member->incarnation, fake_incarnation(expected, nodeid));
	}
	assert_int_equal(nodeid, expected->nr_members);
}

static void view_has_all_members_and_outlives_the_listener(void **state)
{
	struct vcs_listener *listener = register_view_listener();
	const struct vcs_view *view = vcs_view_get(listener);

	vcs_listener_close(listener);
	assert_view_equal(view, &current_view);
	assert_int_equal(view->expected_votes, 9);
	assert_int_equal(view->quorum, 5);
	assert_int_equal(view->local_nodeid, 2);
	assert_int_equal(view->members[2].votes, 4);
	assert_int_equal(view->members[2].joined_generation, 5);
	assert_int_equal(view->members[2].addr.ss_family, AF_INET);
	assert_ptr_equal(vcs_view_member(view, 3), &view->members[2]);
	assert_null(vcs_view_member(view, 4));
	vcs_view_put(view);
	vcs_view_put(NULL);
}

static void get_view_retries_if_view_changes_during_query(void **state)
{
	static const struct fake_view changes[] = {
		{ 1, 8, 3 }, { 1, 8, 2 }, { 1, 8, 40 }, { 2, 7, 3 },
	};

	for (size_t i = 0; i < 2 * ARRAY_SIZE(changes); i++) {
		struct vcs_listener *listener = register_view_listener();
		const struct vcs_view *view;

		next_view = changes[i / 2];
		switch_at = 2 + i % 2;	/* before or after the dump */
		view = vcs_view_get(listener);
		assert_view_equal(view, &next_view);
		assert_int_equal(vcs_listener_error(listener)->err, 0);
		vcs_view_put(view);
		vcs_listener_close(listener);
	}
}

static void assert_get_view_fails(struct vcs_listener *listener, int err)
{
	assert_null(vcs_view_get(listener));
	assert_int_equal(vcs_listener_error(listener)->err, err);
	vcs_listener_close(listener);
}

static void get_view_failure_reports_errno(void **state)
{
	struct vcs_listener *listener = register_view_listener();

	current_view.nr_members = 0;
	assert_get_view_fails(listener, ENOTCONN);

	listener = register_view_listener();
	view_keeps_changing = true;
	assert_get_view_fails(listener, EAGAIN);

	listener = register_view_listener();
	next_view = (struct fake_view){ 1, 7, 2 };
	switch_at = 2;
	assert_get_view_fails(listener, EPROTO);

	for (unsigned int query = 1; query <= 3; query++) {
		listener = register_view_listener();
		fail_at = query;
		assert_get_view_fails(listener, ENOTCONN);
	}
}

static void is_quorate_returns_false_if_query_fails(void **state)
{
	struct vcs_listener *listener = register_view_listener();

	fail_at = 2;
	assert_true(vcs_is_quorate(listener));
	assert_false(vcs_is_quorate(listener));
	assert_int_equal(vcs_listener_error(listener)->err, ENOTCONN);
	cluster_quorate = false;
	assert_false(vcs_is_quorate(listener));
	assert_int_equal(vcs_listener_error(listener)->err, 0);
	vcs_listener_close(listener);
}

static void fence_reason_is_defaulted_sanitized_and_truncated(void **state)
{
	struct vcs_listener *listener = register_listener(NULL);
	char reason[2 * VCS_REASON_MAX] = "";

	fake_set_responder(NULL);
	fake_push_error(0, NULL, 0);
	assert_int_equal(vcs_fence_node(listener, 3, 103, NULL), 0);
	assert_int_equal(fake_sent_cmd(), VCS_CMD_FENCE);
	assert_string_equal(nla_get_string(fake_sent_attr(VCS_A_CLUSTER)), "alpha");
	assert_int_equal(nla_get_u32(fake_sent_attr(VCS_A_NODEID)), 3);
	assert_int_equal(nla_get_u64(fake_sent_attr(VCS_A_INCARNATION)), 103);
	assert_string_equal(nla_get_string(fake_sent_attr(VCS_A_REASON)), "no reason given");

	memset(reason, 'x', sizeof(reason) - 1);
	reason[1] = '\n';
	fake_push_error(0, NULL, 0);
	assert_int_equal(vcs_fence_node(listener, 3, 103, reason), 0);
	reason[1] = ' ';
	reason[VCS_REASON_MAX] = '\0';
	assert_string_equal(nla_get_string(fake_sent_attr(VCS_A_REASON)), reason);
	vcs_listener_close(listener);
}

static enum vcs_attr rejected_attr;

static void reply_with_fence_error(void)
{
	fake_push_error(op_error, "rejected",
			(char *)fake_sent_attr(rejected_attr) - (const char *)fake_sent());
}

static void fence_error_codes_match_the_in_kernel_api(void **state)
{
	static const struct {
		enum vcs_attr attr;
		int sent, reported;
	} cases[] = {
		{ VCS_A_NODEID, -ENOENT, -ESTALE },
		{ VCS_A_INCARNATION, -ESTALE, -ESTALE },
		{ VCS_A_CLUSTER, -ENOENT, -ENOTCONN },
		{ VCS_A_CLUSTER, -ESHUTDOWN, -ENOTCONN },
		{ VCS_A_NODEID, -EAGAIN, -EAGAIN },
	};
	struct vcs_listener *listener = register_listener(NULL);

	fake_set_responder(reply_with_fence_error);
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		rejected_attr = cases[i].attr;
		op_error = cases[i].sent;
		assert_int_equal(vcs_fence_node(listener, 3, 103, "test"), cases[i].reported);
		assert_int_equal(vcs_listener_error(listener)->err, -cases[i].reported);
	}
	vcs_listener_close(listener);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_callback_is_acknowledged),
		cmocka_unit_test(last_change_is_still_available_after_stop_callback),
		cmocka_unit_test(stop_and_start_may_complete_after_callback_returns),
		cmocka_unit_test(start_error_is_sent_to_the_kernel),
		cmocka_unit_test(completing_a_superseded_recovery_does_not_fail_dispatch),
		cmocka_unit_test(failed_stopped_or_done_call_is_reported_and_retried),
		cmocka_unit_test(error_codes_match_the_in_kernel_api),
		cmocka_unit_test(start_callback_without_local_member_is_a_protocol_error),
		cmocka_unit_test(ended_callback_comes_last_and_reports_the_error),
		cmocka_unit_test(change_notifications_are_requested_only_if_callback_is_set),
		cmocka_unit_test(waiting_for_text_is_sent_to_the_kernel),
		cmocka_unit_test(listener_options_are_sent_to_the_kernel),
		cmocka_unit_test(view_has_all_members_and_outlives_the_listener),
		cmocka_unit_test(get_view_retries_if_view_changes_during_query),
		cmocka_unit_test(get_view_failure_reports_errno),
		cmocka_unit_test(is_quorate_returns_false_if_query_fails),
		cmocka_unit_test(fence_reason_is_defaulted_sanitized_and_truncated),
		cmocka_unit_test(fence_error_codes_match_the_in_kernel_api),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
