// SPDX-License-Identifier: GPL-2.0-only
/* Tests the bridge API of libvcs, against the kernel that fake_kernel.c simulates. */
#include <errno.h>
#include <libvcs.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "bridge_test.h"
#include "fake_kernel.h"
#include "test.h"

static const uint8_t uuid[VCS_UUID_LEN] = "a whole history";
static char calls_seen[4096];
static bool nested_dispatch;

/* The functions below count the allocations of all libraries. */
static unsigned int allocations;

void *malloc(size_t size)
{
	allocations++;
	return __libc_malloc(size);
}

void *calloc(size_t nr, size_t size)
{
	allocations++;
	return __libc_calloc(nr, size);
}

void *realloc(void *old, size_t size)
{
	allocations++;
	return __libc_realloc(old, size);
}

static __attribute__((format(printf, 1, 2))) void record_callback(const char *fmt, ...)
{
	size_t used = strlen(calls_seen);
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(calls_seen + used, sizeof(calls_seen) - used, fmt, ap);
	va_end(ap);
}

static void on_join(struct vcs_bridge *bridge, uint64_t seq,
		    uint64_t incarnation, const char *options, void *arg)
{
	if (nested_dispatch)
		assert_int_equal(vcs_bridge_dispatch(bridge), -EDEADLK);
	record_callback("%s join %d %llx %s;", (char *)arg, (int)seq,
			(unsigned long long)incarnation, options);
}

static void on_leave(struct vcs_bridge *bridge, uint64_t seq, enum vcs_ub_how how, void *arg)
{
	record_callback("leave %d %d;", (int)seq, how);
}

static void on_submit(struct vcs_bridge *bridge, uint64_t seq,
		      uint64_t generation, const void *data, size_t len,
		      void *arg)
{
	record_callback("submit %d %d %.*s;", (int)seq, (int)generation, (int)len,
			(const char *)data);
}

static void on_fenced(struct vcs_bridge *bridge, uint64_t seq,
		      const struct vcs_bridge_fenced *fenced, void *arg)
{
	record_callback("fenced %d %d %llx %d %d;", (int)seq, (int)fenced->nodeid,
			(unsigned long long)fenced->incarnation,
			(int)fenced->fence_cookie, fenced->result);
}

static const struct vcs_bridge_ops ops = {
	.size = sizeof(ops), .join = on_join, .leave = on_leave,
	.submit = on_submit, .fenced = on_fenced,
};

static struct vcs_bridge *open_bridge(void)
{
	struct vcs_bridge *bridge;
	struct vcs_error e = { 0 };

	fake_reset();
	calls_seen[0] = '\0';
	nested_dispatch = false;
	vcs_bridge_open(&bridge, "alpha", &ops, "my", &e);
	assert_string_equal(e.text, "");
	assert_non_null(bridge);
	return bridge;
}

static struct nl_msg *new_claim_reply(uint64_t cookie)
{
	struct nl_msg *msg = fake_msg(VCS_UB_CMD_CLAIM, true);

	nla_put_string(msg, VCS_UB_A_CLUSTER, "alpha");
	nla_put_u64(msg, VCS_UB_A_COOKIE, cookie);
	nla_put_u64(msg, VCS_UB_A_INCARNATION, 0xabc);
	nla_put_u32(msg, VCS_UB_A_GRACE_MS, 10000);
	return msg;
}

/* Returns a bridge handle that owns the cluster, after a successful CLAIM command. */
static struct vcs_bridge *open_and_claim(void)
{
	struct vcs_bridge *bridge = open_bridge();

	fake_push(new_claim_reply(FAKE_COOKIE));
	fake_push_error(0, NULL, 0);
	assert_int_equal(vcs_bridge_claim(bridge, 3000, NULL), 0);
	return bridge;
}

static struct nl_msg *new_request(int cmd, uint64_t seq)
{
	struct nl_msg *msg = fake_msg(cmd, false);

	nla_put_string(msg, VCS_UB_A_CLUSTER, "alpha");
	nla_put_u64(msg, VCS_UB_A_COOKIE, FAKE_COOKIE);
	nla_put_u64(msg, VCS_UB_A_SEQ, seq);
	return msg;
}

static void push_join_with_options(uint64_t seq, const char *options)
{
	struct nl_msg *msg = new_request(VCS_UB_CMD_JOIN, seq);

	nla_put_u64(msg, VCS_UB_A_INCARNATION, 0xabc);
	nla_put_string(msg, VCS_UB_A_OPTIONS, options);
	fake_push(msg);
}

static void push_join(uint64_t seq)
{
	push_join_with_options(seq, "nodeid=1,color=red");
}

static void push_leave(uint64_t seq)
{
	struct nl_msg *msg = new_request(VCS_UB_CMD_LEAVE, seq);

	nla_put_u32(msg, VCS_UB_A_HOW, VCS_UB_HOW_FAIL);
	fake_push(msg);
}

static void push_submit(uint64_t seq, uint64_t generation, const char *data)
{
	struct nl_msg *msg = new_request(VCS_UB_CMD_SUBMIT, seq);

	nla_put_u64(msg, VCS_UB_A_GENERATION, generation);
	nla_put(msg, VCS_UB_A_DATA, strlen(data), data);
	fake_push(msg);
}

static void push_fenced(uint64_t seq)
{
	struct nl_msg *msg = new_request(VCS_UB_CMD_FENCED, seq);

	nla_put_u32(msg, VCS_UB_A_NODEID, 3);
	nla_put_u64(msg, VCS_UB_A_INCARNATION, 0xdef);
	nla_put_u64(msg, VCS_UB_A_FENCE_COOKIE, 99);
	nla_put_u32(msg, VCS_UB_A_FENCE_RESULT, seq == 3 ? VCS_FENCE_SUCCESS : VCS_FENCE_FAILED);
	fake_push(msg);
}

static bool bridge_fd_is_readable(struct vcs_bridge *bridge)
{
	struct pollfd fd = { .fd = vcs_bridge_fd(bridge), .events = POLLIN };

	return poll(&fd, 1, 0) == 1;
}

static void assert_dispatched_calls(struct vcs_bridge *bridge, const char *expected)
{
	calls_seen[0] = '\0';
	assert_int_equal(vcs_bridge_dispatch(bridge), 0);
	assert_string_equal(calls_seen, expected);
}

static void open_fails_on_bad_arguments_or_no_module(void **state)
{
	struct vcs_bridge_ops partial = ops;
	struct vcs_bridge *bridge;
	struct vcs_error e;

	fake_reset();
	partial.submit = NULL;
	assert_int_equal(vcs_bridge_open(&bridge, "alpha", &partial, NULL, &e), -EINVAL);
	assert_null(bridge);
	/* A client that was built before the submit callback existed. */
	partial = ops;
	partial.size = offsetof(struct vcs_bridge_ops, submit);
	assert_int_equal(vcs_bridge_open(&bridge, "alpha", &partial, NULL, NULL), -EINVAL);
	assert_int_equal(vcs_bridge_open(&bridge,
					 "a234567890123456789012345678901x",
					 &ops, NULL, &e), -EINVAL);
	assert_non_null(strstr(e.text, "31 bytes"));
	fake_set_family(0);
	assert_int_equal(vcs_bridge_open(&bridge, "alpha", &ops, NULL, &e), -ENOPROTOOPT);
	assert_int_equal(e.err, ENOPROTOOPT);
	assert_non_null(strstr(e.text, "modprobe vcs_userbridge"));
	vcs_bridge_close(NULL);
}

static void put_member(struct nl_msg *msg, uint32_t nodeid, bool prev_fenced)
{
	struct nlattr *nest = nla_nest_start(msg, VCS_UB_A_MEMBER);

	nla_put_u32(msg, VCS_UB_NODE_A_NODEID, nodeid);
	nla_put_u64(msg, VCS_UB_NODE_A_INCARNATION, nodeid * 16);
	nla_put_u64(msg, VCS_UB_NODE_A_JOINED_GENERATION, 5);
	nla_put_u32(msg, VCS_UB_NODE_A_VOTES, 2);
	if (prev_fenced)
		nla_put_flag(msg, VCS_UB_NODE_A_PREV_FENCED);
	nla_nest_end(msg, nest);
}

static void claim_returns_the_kernel_snapshot(void **state)
{
	struct vcs_bridge *bridge = open_bridge();
	struct vcs_bridge_snapshot b;
	struct nl_msg *msg = new_claim_reply(FAKE_COOKIE);
	static const uint64_t prev_incarnations[] = { 0xab0, 0xab1 };

	nla_put_u64(msg, VCS_UB_A_LOAD_ID, 0x10ad);
	nla_put(msg, VCS_UB_A_PREV_INCARNATIONS, sizeof(prev_incarnations), prev_incarnations);
	nla_put(msg, VCS_UB_A_MACHINE_ID, 16, "machine machine");
	nla_put_flag(msg, VCS_UB_A_SUSPENDED);
	nla_put(msg, VCS_UB_A_STATE, 5, "state");
	nla_put(msg, VCS_UB_A_UUID, sizeof(uuid), uuid);
	nla_put_u64(msg, VCS_UB_A_GENERATION, 7);
	nla_put_u32(msg, VCS_UB_A_EXPECTED_VOTES, 4);
	nla_put_u32(msg, VCS_UB_A_QUORUM, 3);
	nla_put_u64(msg, VCS_UB_A_POSITION, 12);
	put_member(msg, 1, false);
	put_member(msg, 9, true);
	fake_push(msg);
	fake_push_error(0, NULL, 0);
	assert_int_equal(vcs_bridge_claim(bridge, 3000, &b), 0);
	assert_int_equal(fake_sent_cmd(), VCS_UB_CMD_CLAIM);
	assert_int_equal(nla_get_u32(fake_sent_attr(VCS_UB_A_DEADLINE_MS)), 3000);
	assert_string_equal(nla_get_string(fake_sent_attr(VCS_UB_A_CLUSTER)), "alpha");
	assert_null(fake_sent_attr(VCS_UB_A_COOKIE));

	assert_int_equal(b.incarnation, 0xabc);
	assert_int_equal(b.load_id, 0x10ad);
	assert_memory_equal(b.prev_incarnations, prev_incarnations, sizeof(prev_incarnations));
	assert_memory_equal(b.machine_id, "machine machine", 16);
	assert_int_equal(b.grace_ms, 10000);
	assert_true(b.suspended);
	assert_false(b.drained);
	assert_int_equal(b.state_len, 5);
	assert_memory_equal(b.state, "state", 5);
	assert_memory_equal(b.view.uuid, uuid, sizeof(uuid));
	assert_int_equal(b.view.generation, 7);
	assert_int_equal(b.view.expected_votes, 4);
	assert_int_equal(b.view.quorum, 3);
	assert_int_equal(b.position, 12);
	assert_int_equal(b.view.nr_members, 2);
	assert_int_equal(b.view.members[1].nodeid, 9);
	assert_int_equal(b.view.members[1].incarnation, 144);
	assert_int_equal(b.view.members[1].joined_generation, 5);
	assert_int_equal(b.view.members[1].votes, 2);
	assert_true(b.view.members[1].prev_fenced);
	assert_false(b.view.members[0].prev_fenced);

	fake_push_error(0, NULL, 0);
	assert_int_equal(vcs_bridge_ping(bridge), 0);
	assert_int_equal(nla_get_u64(fake_sent_attr(VCS_UB_A_COOKIE)), FAKE_COOKIE);
	vcs_bridge_close(bridge);
}

static void invalid_claim_snapshot_is_refused(void **state)
{
	struct vcs_bridge *bridge = open_bridge();
	struct nl_msg *msg = new_claim_reply(FAKE_COOKIE);

	nla_put(msg, VCS_UB_A_UUID, 3, uuid);
	fake_push(msg);
	fake_push_error(0, NULL, 0);
	assert_int_equal(vcs_bridge_claim(bridge, 3000, NULL), -EPROTO);
	/* An acknowledgment without a snapshot. */
	fake_push_error(0, NULL, 0);
	assert_int_equal(vcs_bridge_claim(bridge, 3000, NULL), -EPROTO);
	vcs_bridge_close(bridge);
}

/* The daemon must see all options in order to reject unknown ones. */
static void option_string_of_maximum_length_is_delivered(void **state)
{
	struct vcs_bridge *bridge = open_and_claim();
	char options[VCS_OPTIONS_MAX + 1];

	memset(options, 'a', VCS_OPTIONS_MAX);
	options[VCS_OPTIONS_MAX] = '\0';
	push_join_with_options(1, options);
	assert_int_equal(vcs_bridge_dispatch(bridge), 0);
	assert_int_equal(strncmp(calls_seen, "my join 1 abc aaaa", 18), 0);
	vcs_bridge_close(bridge);
}

static void requests_are_dispatched_in_order(void **state)
{
	struct vcs_bridge *bridge = open_and_claim();

	nested_dispatch = true;
	push_join(1);
	push_submit(2, 1, "first");
	push_fenced(3);
	push_leave(4);
	assert_dispatched_calls(bridge,
				"my join 1 abc nodeid=1,color=red;"
				"submit 2 1 first;fenced 3 3 def 99 1;leave 4 1;");
	push_fenced(5);
	assert_dispatched_calls(bridge, "fenced 5 3 def 99 2;");
	assert_dispatched_calls(bridge, "");
	vcs_bridge_close(bridge);
}

/* The callback must not run inside another libvcs call, and poll() must report the request. */
static void request_received_during_a_call_is_queued_for_dispatch(void **state)
{
	struct vcs_bridge *bridge = open_and_claim();

	assert_false(bridge_fd_is_readable(bridge));
	push_submit(1, 1, "early");
	fake_push_error(0, NULL, 0);
	assert_int_equal(vcs_bridge_ping(bridge), 0);
	assert_string_equal(calls_seen, "");
	assert_true(bridge_fd_is_readable(bridge));
	fake_push_error(0, NULL, 0);
	assert_int_equal(vcs_bridge_ping(bridge), 0);
	assert_true(bridge_fd_is_readable(bridge));
	push_submit(2, 1, "late");
	assert_dispatched_calls(bridge, "submit 1 1 early;submit 2 1 late;");
	assert_false(bridge_fd_is_readable(bridge));
	vcs_bridge_close(bridge);
}

static void new_view_discards_earlier_submit_requests(void **state)
{
	struct vcs_bridge_member self = { .nodeid = 1, .votes = 1 };
	struct vcs_bridge_view view = {
		.generation = 2, .nr_members = 1, .members = &self,
	};
	struct vcs_bridge *bridge = open_and_claim();

	push_submit(1, 1, "void");
	push_submit(2, 2, "new");
	fake_push_error(-EPROTO, "no", 0);
	assert_int_equal(vcs_bridge_publish_view(bridge, &view), -EPROTO);
	assert_dispatched_calls(bridge, "submit 1 1 void;submit 2 2 new;");
	push_submit(1, 1, "void");
	push_submit(2, 2, "new");
	fake_push_error(0, NULL, 0);
	assert_int_equal(vcs_bridge_publish_view(bridge, &view), 0);
	assert_dispatched_calls(bridge, "submit 2 2 new;");
	vcs_bridge_close(bridge);
}

static void foreign_and_stale_requests_are_dropped(void **state)
{
	struct vcs_bridge *bridge = open_and_claim();
	struct nl_msg *msg = fake_msg(VCS_UB_CMD_LEAVE, false);

	nla_put_u64(msg, VCS_UB_A_COOKIE, FAKE_COOKIE + 1);
	nla_put_u64(msg, VCS_UB_A_SEQ, 1);
	fake_push(msg);
	/* A request from a user-space process that impersonates the kernel. */
	fake_push_from(new_request(VCS_UB_CMD_LEAVE, 2), 4711);
	/* An unknown command. */
	fake_push(new_request(200, 3));
	assert_dispatched_calls(bridge, "");

	/* Requests that were queued before a new CLAIM are dropped. */
	push_leave(4);
	fake_push_error(0, NULL, 0);
	assert_int_equal(vcs_bridge_ping(bridge), 0);
	fake_push(new_claim_reply(FAKE_COOKIE + 7));
	fake_push_error(0, NULL, 0);
	assert_int_equal(vcs_bridge_claim(bridge, 3000, NULL), 0);
	assert_dispatched_calls(bridge, "");
	vcs_bridge_close(bridge);
}

static int attr_offset(const void *attr)
{
	return (const char *)attr - (const char *)fake_sent();
}

static void error_reports_extack_text_and_attribute_name(void **state)
{
	struct vcs_bridge_member self = { .nodeid = 1, .votes = 1 };
	struct vcs_bridge_view view = {
		.generation = 2, .nr_members = 1, .members = &self,
	};
	struct vcs_bridge *bridge = open_and_claim();
	const struct vcs_error *e = vcs_bridge_error(bridge);
	struct nlattr *member;

	fake_push_error(-EPROTO, "no", 0);
	vcs_bridge_publish_view(bridge, &view);
	assert_string_equal(e->attr, "");
	member = fake_sent_attr(VCS_UB_A_MEMBER);

	/* A repeated request has the same attribute offsets, so @member can be reused. */
	fake_push_error(-EINVAL, "MEMBER: attribute missing", attr_offset(member));
	assert_int_equal(vcs_bridge_publish_view(bridge, &view), -EINVAL);
	assert_int_equal(e->err, EINVAL);
	assert_string_equal(e->attr, "MEMBER");
	assert_string_equal(e->text, "MEMBER: attribute missing");

	fake_push_error(-ERANGE, "integer out of range  ",
			attr_offset(nla_find(nla_data(member), nla_len(member),
					     VCS_UB_NODE_A_VOTES)));
	assert_int_equal(vcs_bridge_publish_view(bridge, &view), -ERANGE);
	assert_string_equal(e->attr, "MEMBER.VOTES");
	assert_string_equal(e->text, "MEMBER.VOTES: integer out of range");

	/* An invalid offset, and then an error without an extack message. */
	fake_push_error(-EINVAL, "no", 100000);
	vcs_bridge_publish_view(bridge, &view);
	assert_string_equal(e->attr, "");
	fake_push_error(-EPERM, NULL, 0);
	assert_int_equal(vcs_bridge_ping(bridge), -EPERM);
	assert_non_null(strstr(e->text, "CAP_NET_ADMIN"));

	fake_push_error(0, NULL, 0);
	assert_int_equal(vcs_bridge_ping(bridge), 0);
	assert_int_equal(e->err, 0);
	vcs_bridge_close(bridge);
}

static void missing_cluster_and_missing_module_have_different_errors(void **state)
{
	struct vcs_bridge *bridge = open_and_claim();

	fake_push_error(-ENOENT, NULL, 0);
	assert_int_equal(vcs_bridge_ping(bridge), -ENOENT);
	/* An error with an extack message does not cause a new family lookup. */
	fake_set_family(0);
	fake_push_error(-ENOENT, "CLUSTER: no such cluster", 0);
	assert_int_equal(vcs_bridge_ping(bridge), -ENOENT);
	fake_set_family(FAKE_FAMILY);
	fake_push_error(-ENOENT, NULL, 0);
	fake_set_family(0);
	assert_int_equal(vcs_bridge_ping(bridge), -ENOPROTOOPT);
	assert_int_equal(vcs_bridge_claim(bridge, 3000, NULL), -ENOPROTOOPT);
	/* Only vcs_bridge_open() loads the module. */
	assert_int_equal(fake_nr_loads(), 1);
	/* After an unload or reload of the module, nothing is sent until the next CLAIM. */
	fake_reset();
	assert_int_equal(vcs_bridge_ping(bridge), -ENOPROTOOPT);
	assert_int_equal(fake_nr_sent(), 0);
	fake_push(new_claim_reply(FAKE_COOKIE));
	fake_push_error(0, NULL, 0);
	assert_int_equal(vcs_bridge_claim(bridge, 3000, NULL), 0);
	fake_push_error(-ENOENT, NULL, 0);
	fake_set_family(FAKE_FAMILY + 1);
	assert_int_equal(vcs_bridge_ping(bridge), -ENOPROTOOPT);
	fake_reset();
	assert_int_equal(vcs_bridge_ping(bridge), -ENOPROTOOPT);
	assert_int_equal(fake_nr_sent(), 0);
	fake_push(new_claim_reply(FAKE_COOKIE));
	fake_push_error(0, NULL, 0);
	assert_int_equal(vcs_bridge_claim(bridge, 3000, NULL), 0);
	vcs_bridge_close(bridge);
}

static void socket_overrun_loses_no_request(void **state)
{
	struct vcs_bridge *bridge = open_and_claim();
	unsigned int before = fake_nr_sent();

	push_submit(1, 1, "a");
	fake_push_errno(ENOBUFS);
	push_submit(2, 1, "b");
	fake_push_errno(EAGAIN);
	fake_push_error(0, NULL, 0);
	assert_dispatched_calls(bridge, "submit 1 1 a;submit 2 1 b;");
	assert_int_equal(fake_nr_sent(), before + 1);
	assert_int_equal(fake_sent_cmd(), VCS_UB_CMD_PING);

	fake_push_errno(ENOBUFS);
	assert_int_equal(vcs_bridge_ping(bridge), -ENOBUFS);
	assert_string_equal(vcs_bridge_error(bridge)->text, "the reply was lost");
	/* After an overrun, a reply that still arrives is matched to its request. */
	fake_push_errno(ENOBUFS);
	fake_push_error(0, NULL, 0);
	assert_int_equal(vcs_bridge_ping(bridge), 0);
	vcs_bridge_close(bridge);
}

static void queue_overflow_is_reported(void **state)
{
	struct vcs_bridge *bridge = open_and_claim();
	unsigned int i;

	for (i = 0; i < 200; i++)
		push_submit(i + 1, 1, "x");
	fake_push_error(0, NULL, 0);
	assert_int_equal(vcs_bridge_ping(bridge), 0);
	assert_true(bridge_fd_is_readable(bridge));
	assert_int_equal(vcs_bridge_dispatch(bridge), -EOVERFLOW);
	vcs_bridge_close(bridge);
}

/* A continuous stream of requests must not keep the daemon in vcs_bridge_dispatch(). */
static void dispatch_processes_a_limited_number_of_requests(void **state)
{
	struct vcs_bridge *bridge = open_and_claim();
	unsigned int i, calls = 0;

	for (i = 0; i < 300; i++)
		push_submit(i + 1, 1, "x");
	do {
		calls_seen[0] = '\0';
		assert_int_equal(vcs_bridge_dispatch(bridge), 0);
		calls++;
	} while (calls_seen[0]);
	assert_int_equal(calls, 4);
	vcs_bridge_close(bridge);
}

static void view_with_maximum_node_count_fits_in_one_message(void **state)
{
	static struct vcs_bridge_member members[VCS_BRIDGE_NODES_MAX * 2];
	static struct vcs_bridge_departed departed[VCS_BRIDGE_NODES_MAX];
	struct vcs_bridge_view view = {
		.generation = 2,
		.nr_members = VCS_BRIDGE_NODES_MAX, .members = members,
		.nr_departed = VCS_BRIDGE_NODES_MAX, .departed = departed,
	};
	struct vcs_bridge *bridge = open_and_claim();
	unsigned int i, before;

	for (i = 0; i < 2 * VCS_BRIDGE_NODES_MAX; i++)
		members[i].prev_fenced = true;
	fake_push_error(0, NULL, 0);
	assert_int_equal(vcs_bridge_publish_view(bridge, &view), 0);
	before = fake_nr_sent();
	view.nr_members = 2 * VCS_BRIDGE_NODES_MAX;
	assert_int_equal(vcs_bridge_publish_view(bridge, &view), -EMSGSIZE);
	assert_int_equal(fake_nr_sent(), before);
	vcs_bridge_close(bridge);
}

static void each_call_sends_its_command(void **state)
{
	struct vcs_bridge_msg msg = {
		.generation = 3, .position = 4, .from = 5, .data = "data",
		.len = 4,
	};
	struct vcs_bridge *bridge = open_and_claim();

	memcpy(msg.uuid, uuid, sizeof(uuid));
	fake_push_error(0, NULL, 0);
	assert_int_equal(vcs_bridge_deliver(bridge, &msg), 0);
	assert_int_equal(fake_sent_cmd(), VCS_UB_CMD_DELIVER);
	assert_null(fake_sent_attr(VCS_UB_A_SEQ));
	assert_int_equal(nla_get_u64(fake_sent_attr(VCS_UB_A_POSITION)), 4);
	assert_int_equal(nla_get_u32(fake_sent_attr(VCS_UB_A_FROM)), 5);
	assert_int_equal(nla_len(fake_sent_attr(VCS_UB_A_DATA)), 4);
	msg.seq = 6;
	fake_push_error(0, NULL, 0);
	assert_int_equal(vcs_bridge_deliver(bridge, &msg), 0);
	assert_int_equal(nla_get_u64(fake_sent_attr(VCS_UB_A_SEQ)), 6);

	fake_push_error(0, NULL, 0);
	assert_int_equal(vcs_bridge_resume(bridge, uuid, 3, true, "why"), 0);
	assert_int_equal(fake_sent_cmd(), VCS_UB_CMD_RESUME);
	assert_int_equal(nla_get_u8(fake_sent_attr(VCS_UB_A_QUORATE)), 1);
	assert_string_equal(nla_get_string(fake_sent_attr(VCS_UB_A_REASON)), "why");
	fake_push_error(0, NULL, 0);
	assert_int_equal(vcs_bridge_set_quorate(bridge, uuid, 3, false, NULL), 0);
	assert_int_equal(fake_sent_cmd(), VCS_UB_CMD_QUORATE);
	assert_int_equal(nla_get_u8(fake_sent_attr(VCS_UB_A_QUORATE)), 0);
	assert_null(fake_sent_attr(VCS_UB_A_REASON));

	fake_push_error(0, NULL, 0);
	assert_int_equal(vcs_bridge_join_failed(bridge, -ENOMEM, NULL), 0);
	assert_int_equal(fake_sent_cmd(), VCS_UB_CMD_JOIN_FAILED);
	assert_int_equal((int)nla_get_u32(fake_sent_attr(VCS_UB_A_ERROR)), -ENOMEM);
	fake_push_error(0, NULL, 0);
	assert_int_equal(vcs_bridge_may_join(bridge, 3, true), 0);
	assert_int_equal(fake_sent_cmd(), VCS_UB_CMD_MAY_JOIN);
	assert_non_null(fake_sent_attr(VCS_UB_A_PREV_FENCED));
	fake_push_error(0, NULL, 0);
	assert_int_equal(vcs_bridge_suspect(bridge, 3, true, NULL), 0);
	assert_int_equal(fake_sent_cmd(), VCS_UB_CMD_SUSPECT);
	assert_int_equal(nla_get_u8(fake_sent_attr(VCS_UB_A_SUSPECT)), 1);
	fake_push_error(0, NULL, 0);
	assert_int_equal(vcs_bridge_evicted(bridge, VCS_LEAVE_REMOVED, NULL), 0);
	assert_int_equal(fake_sent_cmd(), VCS_UB_CMD_EVICTED);
	fake_push_error(0, NULL, 0);
	assert_int_equal(vcs_bridge_fence(bridge, 3, 0xdef, 99, 0), 0);
	assert_int_equal(fake_sent_cmd(), VCS_UB_CMD_FENCE);
	assert_int_equal(nla_get_u64(fake_sent_attr(VCS_UB_A_FENCE_COOKIE)), 99);
	fake_push_error(0, NULL, 0);
	assert_int_equal(vcs_bridge_result(bridge, 8), 0);
	assert_int_equal(fake_sent_cmd(), VCS_UB_CMD_RESULT);
	fake_push_error(0, NULL, 0);
	assert_int_equal(vcs_bridge_store(bridge, "kept", 4), 0);
	assert_int_equal(fake_sent_cmd(), VCS_UB_CMD_STORE);
	assert_int_equal(nla_len(fake_sent_attr(VCS_UB_A_STATE)), 4);
	vcs_bridge_close(bridge);
}

/* Only the last message requests an acknowledgment; the others get a reply only on error. */
static void deliver_all_sends_messages_in_one_batch(void **state)
{
	struct vcs_bridge_msg msgs[3];
	struct vcs_bridge *bridge = open_and_claim();
	const struct nlmsghdr *nlh;
	unsigned int i, before;
	int left, offset;

	for (i = 0; i < ARRAY_SIZE(msgs); i++)
		msgs[i] = (struct vcs_bridge_msg){
			.generation = 3, .position = 4 + i, .from = 5,
			.data = "data", .len = 4,
		};
	before = fake_nr_sent();
	fake_push_error(0, NULL, 0);
	assert_int_equal(vcs_bridge_deliver_all(bridge, msgs, 3), 0);
	assert_int_equal(fake_nr_sent(), before + 1);
	nlh = fake_sent();
	left = 3 * nlh->nlmsg_len;
	for (i = 0; i < 3; i++, nlh = nlmsg_next((void *)nlh, &left)) {
		assert_true(nlmsg_ok(nlh, left));
		assert_int_equal(!(nlh->nlmsg_flags & NLM_F_ACK), i < 2);
		assert_int_equal(nla_get_u64(nlmsg_find_attr((void *)nlh,
							     GENL_HDRLEN,
							     VCS_UB_A_POSITION)),
				 4 + i);
	}

	offset = (char *)fake_sent_attr(VCS_UB_A_FROM) - (char *)fake_sent();
	fake_push_error_of(2, -EPROTO, "FROM: not a member", offset);
	fake_push_error(-EPROTO, "POSITION: a message was skipped", 0);
	assert_int_equal(vcs_bridge_deliver_all(bridge, msgs, 3), -EPROTO);
	assert_string_equal(vcs_bridge_error(bridge)->attr, "FROM");
	assert_string_equal(vcs_bridge_error(bridge)->text, "FROM: not a member");

	/* -EALREADY for one message must not hide the error of another. */
	fake_push_error_of(3, -EALREADY, "POSITION: delivered", 0);
	fake_push_error_of(2, -ENOMEM, NULL, 0);
	fake_push_error(-EPROTO, "POSITION: a message was skipped", 0);
	assert_int_equal(vcs_bridge_deliver_all(bridge, msgs, 3), -ENOMEM);

	/* An oversized message fails the whole batch, but does not affect later calls. */
	msgs[0].len = 1 << 17;
	assert_int_equal(vcs_bridge_deliver_all(bridge, msgs, 3), -EMSGSIZE);
	assert_int_equal(fake_nr_sent(), before + 3);
	fake_push_error(0, NULL, 0);
	assert_int_equal(vcs_bridge_ping(bridge), 0);
	assert_int_equal(fake_sent()->nlmsg_flags, NLM_F_REQUEST | NLM_F_ACK);
	vcs_bridge_close(bridge);
}

static void info_returns_the_bridge_state(void **state)
{
	struct vcs_bridge *bridge = open_bridge();
	struct nl_msg *msg = fake_msg(VCS_UB_CMD_GET, true);
	struct vcs_bridge_info info;

	nla_put_u32(msg, VCS_UB_A_OWNER, 123);
	nla_put_u64(msg, VCS_UB_A_GRACE_LEFT_MS, 4000);
	nla_put_u32(msg, VCS_UB_A_PENDING, 2);
	nla_put_flag(msg, VCS_UB_A_SUSPENDED);
	fake_push(msg);
	fake_push_error(0, NULL, 0);
	assert_int_equal(vcs_bridge_info(bridge, &info), 0);
	assert_null(fake_sent_attr(VCS_UB_A_COOKIE));
	assert_int_equal(info.owner, 123);
	assert_int_equal(info.grace_left_ms, 4000);
	assert_int_equal(info.pending, 2);
	assert_true(info.suspended);
	vcs_bridge_close(bridge);
}

/*
 * libvcs must not allocate memory after vcs_bridge_open(), so that a daemon that uses mlockall()
 * keeps running under memory pressure.
 */
static void no_memory_is_allocated_after_open(void **state)
{
	struct vcs_bridge_member self = { .nodeid = 1, .votes = 1 };
	struct vcs_bridge_view view = {
		.generation = 2, .nr_members = 1, .members = &self,
	};
	struct vcs_bridge_msg msg = {
		.generation = 2, .position = 1, .from = 1, .data = "x",
		.len = 1,
	};
	struct vcs_bridge *bridge = open_bridge();
	unsigned int before;

	fake_push(new_claim_reply(FAKE_COOKIE));
	fake_push_error(0, NULL, 0);
	push_join(1);
	fake_push_error(0, NULL, 0);
	fake_push_error(-ESTALE, "UUID: the kernel is in another", 40);
	push_submit(2, 2, "x");
	fake_push_errno(EAGAIN);
	fake_push_error(0, NULL, 0);

	before = allocations;
	assert_true(before);
	vcs_bridge_claim(bridge, 3000, NULL);
	vcs_bridge_publish_view(bridge, &view);
	vcs_bridge_set_quorate(bridge, uuid, 2, true, "because");
	vcs_bridge_dispatch(bridge);
	vcs_bridge_deliver(bridge, &msg);
	assert_int_equal(allocations, before);
	assert_string_equal(calls_seen, "my join 1 abc nodeid=1,color=red;submit 2 2 x;");
	vcs_bridge_close(bridge);
}

static struct nlattr *sent_nested_attr(int nest, int type)
{
	return nla_find(nla_data(fake_sent_attr(nest)), nla_len(fake_sent_attr(nest)), type);
}

static void reply_with_ack(void)
{
	fake_push_error(0, NULL, 0);
}

/*
 * libvcs must pass the fence flags, the quorum and the leave reasons to the kernel unchanged
 * (safety.rst, S2, S3 and G2). Otherwise, a recovery could start without a fence or without quorum.
 */
static void fence_and_quorum_fields_reach_the_kernel_unchanged(void **state)
{
	struct vcs_bridge_member member = { .nodeid = 1 };
	struct vcs_bridge_departed departed = { .incarnation = 9, .reason = VCS_LEAVE_FAILED };
	struct vcs_bridge_view view = {
		.expected_votes = 5, .quorum = 3, .nr_members = 1, .members = &member,
		.nr_departed = 1, .departed = &departed,
	};
	struct vcs_bridge *bridge = open_and_claim();

	fake_set_responder(reply_with_ack);
	assert_int_equal(vcs_bridge_publish_view(bridge, &view), 0);
	assert_int_equal(nla_get_u32(fake_sent_attr(VCS_UB_A_QUORUM)), 3);
	assert_null(sent_nested_attr(VCS_UB_A_MEMBER, VCS_UB_NODE_A_PREV_FENCED));
	assert_int_equal(nla_get_u32(sent_nested_attr(VCS_UB_A_DEPARTED, VCS_UB_NODE_A_REASON)),
			 VCS_LEAVE_FAILED);
	assert_int_equal(vcs_bridge_may_join(bridge, 3, false), 0);
	assert_null(fake_sent_attr(VCS_UB_A_PREV_FENCED));
	assert_int_equal(vcs_bridge_resume(bridge, uuid, 3, false, NULL), 0);
	assert_int_equal(nla_get_u8(fake_sent_attr(VCS_UB_A_QUORATE)), 0);
	assert_int_equal(vcs_bridge_fence(bridge, 3, 0xdef, 99, 400), 0);
	assert_int_equal(nla_get_u64(fake_sent_attr(VCS_UB_A_INCARNATION)), 0xdef);
	assert_int_equal(nla_get_u32(fake_sent_attr(VCS_UB_A_DELAY_MS)), 400);
	vcs_bridge_close(bridge);
}

int main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(open_fails_on_bad_arguments_or_no_module),
		cmocka_unit_test(claim_returns_the_kernel_snapshot),
		cmocka_unit_test(invalid_claim_snapshot_is_refused),
		cmocka_unit_test(requests_are_dispatched_in_order),
		cmocka_unit_test(option_string_of_maximum_length_is_delivered),
		cmocka_unit_test(request_received_during_a_call_is_queued_for_dispatch),
		cmocka_unit_test(new_view_discards_earlier_submit_requests),
		cmocka_unit_test(foreign_and_stale_requests_are_dropped),
		cmocka_unit_test(error_reports_extack_text_and_attribute_name),
		cmocka_unit_test(missing_cluster_and_missing_module_have_different_errors),
		cmocka_unit_test(socket_overrun_loses_no_request),
		cmocka_unit_test(queue_overflow_is_reported),
		cmocka_unit_test(dispatch_processes_a_limited_number_of_requests),
		cmocka_unit_test(view_with_maximum_node_count_fits_in_one_message),
		cmocka_unit_test(each_call_sends_its_command),
		cmocka_unit_test(deliver_all_sends_messages_in_one_batch),
		cmocka_unit_test(info_returns_the_bridge_state),
		cmocka_unit_test(no_memory_is_allocated_after_open),
		cmocka_unit_test(fence_and_quorum_fields_reach_the_kernel_unchanged),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
