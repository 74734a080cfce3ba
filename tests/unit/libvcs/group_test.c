// SPDX-License-Identifier: GPL-2.0-only
/* The group API of libvcs: the callbacks from the kernel, and the operations sent in reply. */
#include <errno.h>
#include <libvcs.h>
#include <stdio.h>
#include <string.h>
#include "fake_kernel.h"
#include "test.h"

static char trace[1024];
static const enum vcs_listener_cb *pending;	/* terminated by VCS_LISTENER_CB_NONE */
static uint64_t callback_seq;			/* of the last callback */
static int op_error;				/* the result of each operation */
static int stop_result, start_result;
static const struct vcs_group_options *options;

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
	nla_nest_end(msg, nest);
}

static void push_next_callback(void)
{
	struct nl_msg *msg = fake_msg(VCS_CMD_LISTENER_NEXT, true);

	trace_add("next %d;", (int)nla_get_u64(fake_sent_attr(VCS_A_CALLBACK_SEQ)));
	nla_put_u32(msg, VCS_A_CALLBACK, *pending);
	nla_put_u64(msg, VCS_A_CALLBACK_SEQ, ++callback_seq);
	if (*pending == VCS_LISTENER_CB_START || *pending == VCS_LISTENER_CB_FINISH)
		nla_put_u64(msg, VCS_A_RECOVERY_SEQ, 7);
	if (*pending == VCS_LISTENER_CB_START) {
		nla_put_u32(msg, VCS_A_LOCAL_NODE, 1);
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
		fake_push_error(0, NULL, 0);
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

static int on_stop(struct vcs_group *group, void *arg)
{
	trace_add("%sstop;", (char *)arg);
	return stop_result;
}

static int on_start(struct vcs_group *group, const struct vcs_group_change *change, void *arg)
{
	assert_int_equal(change->nr_members, 2);
	assert_int_equal(change->nr_left, 1);
	assert_int_equal(change->nr_failed, 2);
	assert_true(!change->failed[0].withdrawn && change->failed[1].withdrawn);
	assert_int_equal(change->failed[0].incarnation, 104);
	assert_int_equal(change->members[1].joined_seq, 202);
	assert_false(change->first);
	assert_false(change->members[0].joined);
	trace_add("%sstart %d: %u, new %u, left %u, failed %u;", (char *)arg,
		  (int)change->recovery_seq, change->members[0].nodeid,
		  change->members[1].joined ? change->members[1].nodeid : 0,
		  change->left[0].nodeid, change->failed[0].nodeid);
	return start_result;
}

static void on_finish(struct vcs_group *group, uint64_t seq, void *arg)
{
	/* A callback must not dispatch recursively. */
	assert_int_equal(vcs_group_dispatch(group), -EDEADLK);
	trace_add("%sfinish %d;", (char *)arg, (int)seq);
}

static void on_message(struct vcs_group *group, uint32_t from, const void *data,
		       size_t len, void *arg)
{
	trace_add("%s%u sends %.*s;", (char *)arg, from, (int)len, (const char *)data);
}

static void on_evicted(struct vcs_group *group, void *arg)
{
	trace_add("%sevicted;", (char *)arg);
	assert_int_equal(vcs_group_leave(group), 0);
}

static struct vcs_group *open_group(const enum vcs_listener_cb *calls)
{
	static const struct vcs_group_ops ops = {
		.size = sizeof(ops), .stop = on_stop, .start = on_start,
		.finish = on_finish, .message = on_message,
		.evicted = on_evicted,
	};
	struct vcs_error e = { 0 };
	struct vcs_group *group;

	fake_reset();
	fake_set_responder(reply_to_request);
	pending = calls;
	trace[0] = '\0';
	callback_seq = 0;
	op_error = 0;
	stop_result = 0;
	start_result = 0;
	vcs_group_open(&group, "alpha", "g", options, &ops, ">", &e);
	assert_string_equal(e.text, "");
	return group;
}

static void each_callback_is_acknowledged(void **state)
{
	static const enum vcs_listener_cb calls[] = {
		VCS_LISTENER_CB_STOP, VCS_LISTENER_CB_START, VCS_LISTENER_CB_FINISH,
		VCS_LISTENER_CB_MESSAGE, VCS_LISTENER_CB_NONE,
	};
	struct vcs_group *group = open_group(calls);

	assert_int_equal(vcs_group_last_change(group)->recovery_seq, 5);
	assert_int_equal(vcs_group_last_change(group)->nr_members, 1);
	assert_int_equal(vcs_group_dispatch(group), 0);
	assert_string_equal(trace,
			    "next 0;>stop;stopped 0;"
			    "next 1;>start 7: 1, new 2, left 3, failed 4;done 7;"
			    "next 2;>finish 7;next 3;>2 sends words;next 4;");
	vcs_group_close(group);
}

static void callbacks_may_complete_later(void **state)
{
	static const enum vcs_listener_cb calls[] = {
		VCS_LISTENER_CB_STOP, VCS_LISTENER_CB_START, VCS_LISTENER_CB_NONE,
	};
	struct vcs_group *group = open_group(calls);

	stop_result = -EINPROGRESS;
	start_result = -EINPROGRESS;
	assert_int_equal(vcs_group_dispatch(group), 0);
	assert_null(strstr(trace, "stopped"));
	assert_null(strstr(trace, "done"));
	trace[0] = '\0';
	assert_int_equal(vcs_group_stopped(group), 0);
	assert_int_equal(vcs_group_send(group, 7, "x", 1), 0);
	assert_int_equal(vcs_group_done(group, 7), 0);
	assert_int_equal(vcs_group_send(group, 0, "x", 1), 0);
	assert_int_equal(vcs_group_send(group, 0, trace, VCS_GROUP_MESSAGE_MAX + 1), -EMSGSIZE);
	assert_string_equal(trace, "stopped 0;send 7;done 7;send 0;");
	vcs_group_close(group);
}

/* A newer recovery has superseded the reply, which is not an error of the client. */
static void stale_reply_is_not_an_error(void **state)
{
	static const enum vcs_listener_cb calls[] = {
		VCS_LISTENER_CB_START, VCS_LISTENER_CB_FINISH, VCS_LISTENER_CB_NONE,
	};
	struct vcs_group *group = open_group(calls);

	op_error = -ESTALE;
	assert_int_equal(vcs_group_dispatch(group), 0);
	assert_non_null(strstr(trace, "finish"));
	assert_int_equal(vcs_group_done(group, 7), -ESTALE);
	vcs_group_close(group);
}

static void no_callback_follows_eviction(void **state)
{
	static const enum vcs_listener_cb calls[] = {
		VCS_LISTENER_CB_EVICTED, VCS_LISTENER_CB_STOP, VCS_LISTENER_CB_NONE,
	};
	struct vcs_group *group = open_group(calls);

	assert_int_equal(vcs_group_dispatch(group), 0);
	assert_string_equal(trace, "next 0;>evicted;leave 0;");
	vcs_group_close(group);
}

static void wait_cause_reaches_the_kernel(void **state)
{
	static const enum vcs_listener_cb calls[] = { VCS_LISTENER_CB_NONE };
	struct vcs_group *group = open_group(calls);

	assert_int_equal(vcs_group_set_waiting_for(group, "tcp:2"), 0);
	assert_int_equal(vcs_group_set_waiting_for(group, NULL), 0);
	assert_string_equal(trace, "waiting for \"tcp:2\";waiting for \"\";");
	vcs_group_close(group);
}

/* S4, S7, G6: these flags determine how the node is fenced and whether it reboots itself. */
static void options_reach_the_kernel(void **state)
{
	for (unsigned int set = 0; set < 8; set++) {
		const struct vcs_group_options given = {
			.size = sizeof(given), .storage_fence_ok = set & 1, .self_fence = set & 2,
			.start_clean = set & 4,
		};
		struct vcs_group *group;

		options = &given;
		group = open_group(NULL);
		options = NULL;
		assert_int_equal(!!fake_sent_attr(VCS_A_STORAGE_FENCE_OK), given.storage_fence_ok);
		assert_int_equal(!!fake_sent_attr(VCS_A_SELF_FENCE), given.self_fence);
		assert_int_equal(!!fake_sent_attr(VCS_A_DIRTY), given.start_clean);
		assert_int_equal(vcs_group_set_dirty(group, given.start_clean), 0);
		assert_int_equal(nla_get_u8(fake_sent_attr(VCS_A_DIRTY)), given.start_clean);
		assert_int_equal(vcs_group_withdraw(group), 0);
		assert_string_equal(trace, "set dirty 0;withdraw 0;");
		vcs_group_close(group);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_callback_is_acknowledged),
		cmocka_unit_test(callbacks_may_complete_later),
		cmocka_unit_test(stale_reply_is_not_an_error),
		cmocka_unit_test(no_callback_follows_eviction),
		cmocka_unit_test(wait_cause_reaches_the_kernel),
		cmocka_unit_test(options_reach_the_kernel),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
