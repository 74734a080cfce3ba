// SPDX-License-Identifier: GPL-2.0-only
/* Tests the client and watch APIs of libvcs, against the kernel that fake_kernel.c simulates. */
#include <errno.h>
#include <libvcs.h>
#include <linux/genetlink.h>
#include <netlink/genl/genl.h>
#include <stdio.h>
#include <string.h>
#include "fake_kernel.h"
#include "test.h"

static char received[1024];

static struct vcs_client *open_client(void)
{
	struct vcs_client *client;
	struct vcs_error e = { 0 };

	fake_reset();
	received[0] = '\0';
	vcs_client_open(&client, &e);
	assert_string_equal(e.text, "");
	return client;
}

static void record_message(const struct vcs_message *message, void *arg)
{
	size_t used = strlen(received);

	snprintf(received + used, sizeof(received) - used, "%s%d %s %d;", (char *)arg,
		 vcs_message_cmd(message),
		 vcs_message_string(message, VCS_A_CLUSTER),
		 (int)vcs_message_u64(message, VCS_A_EVENT_SEQ));
}

static void push_event(int seq)
{
	struct nl_msg *msg = fake_msg(VCS_CMD_EVENT, false);

	nla_put_string(msg, VCS_A_CLUSTER, "alpha");
	nla_put_u64(msg, VCS_A_EVENT_SEQ, seq);
	fake_push(msg);
}

static void open_fails_without_the_module(void **state)
{
	struct vcs_client *client;
	struct vcs_error e;

	fake_reset();
	fake_set_family(0);
	assert_int_equal(vcs_client_open(&client, &e), -ENOPROTOOPT);
	assert_null(client);
	assert_non_null(strstr(e.text, "modprobe vcs"));
	vcs_client_close(NULL);
}

static void assert_reply_attributes(const struct vcs_message *m, void *arg)
{
	const void *data;
	size_t len;

	*(int *)arg += 1;
	assert_true(vcs_message_has(m, VCS_A_STATE));
	assert_false(vcs_message_has(m, VCS_A_ERROR));
	assert_false(vcs_message_has(m, 4000));
	assert_int_equal(vcs_message_u32(m, VCS_A_STATE), 2);
	assert_int_equal(vcs_message_u64(m, VCS_A_GENERATION), 1ULL << 40);
	assert_string_equal(vcs_message_string(m, VCS_A_CLUSTER), "alpha");
	assert_true(vcs_message_bool(m, VCS_A_POWER_FENCE_REQUIRED));
	assert_true(vcs_message_bool(m, VCS_A_QUORATE));
	data = vcs_message_data(m, VCS_A_UUID, &len);
	assert_int_equal(len, 3);
	assert_memory_equal(data, "abc", 3);
	/* Attributes that are absent or have the wrong length. */
	assert_int_equal(vcs_message_u32(m, VCS_A_GENERATION), 0);
	assert_int_equal(vcs_message_u64(m, VCS_A_STATE), 0);
	assert_string_equal(vcs_message_string(m, VCS_A_UUID), "");
	assert_string_equal(vcs_message_string(m, VCS_A_TEXT), "");
	assert_false(vcs_message_bool(m, VCS_A_ERROR));
	assert_null(vcs_message_data(m, VCS_A_KEY, &len));
	assert_int_equal(len, 0);
}

static void reply_attributes_are_readable(void **state)
{
	struct vcs_client *client = open_client();
	struct nl_msg *msg = fake_msg(VCS_CMD_GET_CLUSTER, true);
	int calls = 0;

	nla_put_string(msg, VCS_A_CLUSTER, "alpha");
	nla_put_u32(msg, VCS_A_STATE, 2);
	nla_put_u64(msg, VCS_A_GENERATION, 1ULL << 40);
	nla_put_flag(msg, VCS_A_POWER_FENCE_REQUIRED);
	nla_put_u8(msg, VCS_A_QUORATE, 1);
	nla_put(msg, VCS_A_UUID, 3, "abc");
	fake_push(msg);
	fake_push_error(0, NULL, 0);
	vcs_client_begin(client, VCS_CMD_GET_CLUSTER);
	vcs_client_put_string(client, VCS_A_CLUSTER, "alpha");
	assert_int_equal(vcs_client_call(client, assert_reply_attributes, &calls), 0);
	assert_int_equal(calls, 1);
	assert_int_equal(fake_sent()->nlmsg_flags & NLM_F_DUMP, 0);
	vcs_client_close(client);
}

static void interrupted_dump_is_reported(void **state)
{
	struct vcs_client *client = open_client();
	struct nl_msg *msg;
	int i, interrupted;

	for (interrupted = 0; interrupted < 2; interrupted++) {
		received[0] = '\0';
		for (i = 1; i < 3; i++) {
			msg = fake_msg(VCS_CMD_GET_CLUSTER, true);
			nla_put_u64(msg, VCS_A_EVENT_SEQ, i);
			if (interrupted)
				nlmsg_hdr(msg)->nlmsg_flags |= NLM_F_DUMP_INTR;
			fake_push(msg);
		}
		fake_push_done();
		vcs_client_begin(client, VCS_CMD_GET_CLUSTER);
		assert_int_equal(vcs_client_dump(client, record_message, ""),
				 interrupted ? -EINTR : 0);
		assert_int_equal(fake_sent()->nlmsg_flags & NLM_F_DUMP, NLM_F_DUMP);
		assert_string_equal(received, "4  1;4  2;");
	}
	vcs_client_close(client);
}

static void error_names_the_rejected_attribute(void **state)
{
	struct vcs_client *client = open_client();

	fake_push_error(-EINVAL, "no such thing", NLMSG_HDRLEN + GENL_HDRLEN);
	vcs_client_begin(client, VCS_CMD_FENCE);
	vcs_client_put_u32(client, VCS_A_NODEID, 3);
	assert_int_equal(vcs_client_call(client, NULL, NULL), -EINVAL);
	assert_int_equal(vcs_client_error(client)->err, EINVAL);
	assert_string_equal(vcs_client_error(client)->attr, "NODEID");
	assert_string_equal(vcs_client_error(client)->text, "NODEID: no such thing");
	vcs_client_begin(client, VCS_CMD_JOIN);
	vcs_client_put_data(client, VCS_A_KEY, received, 70000);
	assert_int_equal(vcs_client_call(client, NULL, NULL), -EMSGSIZE);
	vcs_client_close(client);
}

/* The results of the calls that are made from inside an event callback. */
struct nested {
	struct vcs_client *client;
	int dispatch, ping;
};

static void make_nested_calls(const struct vcs_message *message, void *arg)
{
	struct nested *nested = arg;

	nested->dispatch = vcs_client_dispatch(nested->client, record_message, "");
	fake_push_error(0, NULL, 0);
	vcs_client_begin(nested->client, VCS_CMD_FENCE);
	nested->ping = vcs_client_call(nested->client, NULL, NULL);
}

static void events_and_overruns_are_reported(void **state)
{
	struct vcs_client *client = open_client();
	struct nested nested = { .client = client };

	assert_int_equal(vcs_client_fd(client), -1);
	assert_int_equal(vcs_client_dispatch(client, record_message, ""), -ENOTCONN);
	assert_int_equal(vcs_client_subscribe(client, "nonsense"), -ENOENT);
	assert_non_null(strstr(vcs_client_error(client)->text, "nonsense"));
	assert_int_equal(vcs_client_subscribe(client, VCS_GENL_GROUP_EVENTS), 0);
	assert_int_not_equal(vcs_client_fd(client), -1);

	push_event(1);
	push_event(2);
	assert_int_equal(vcs_client_dispatch(client, record_message, ""), 0);
	assert_string_equal(received, "14 alpha 1;14 alpha 2;");
	assert_int_equal(vcs_client_dispatch(client, record_message, ""), 0);

	received[0] = '\0';
	push_event(3);
	fake_push_errno(ENOBUFS);
	push_event(9);
	assert_int_equal(vcs_client_dispatch(client, record_message, "-"), -ENOBUFS);
	assert_string_equal(received, "-14 alpha 3;-14 alpha 9;");
	assert_int_equal(vcs_client_dispatch(client, record_message, ""), 0);

	push_event(10);
	assert_int_equal(vcs_client_dispatch(client, make_nested_calls, &nested), 0);
	assert_int_equal(nested.dispatch, -EDEADLK);
	assert_int_equal(nested.ping, 0);
	vcs_client_close(client);
}

static void fence_request_is_accepted_and_completed(void **state)
{
	struct vcs_client *client = open_client();
	struct nl_msg *msg = fake_msg(VCS_CMD_FENCE_ACCEPT, true);
	struct vcs_fence_request accepted;
	char text[2 * VCS_TEXT_MAX];

	nla_put_u64(msg, VCS_A_COOKIE, 77);
	nla_put_u64(msg, VCS_A_INCARNATION, 0xabc);
	nla_put_u32(msg, VCS_A_NODEID, 3);
	nla_put_u32(msg, VCS_A_TIMEOUT_MS, 5000);
	nla_put_u32(msg, VCS_A_DELAY_MS, 400);
	nla_put_flag(msg, VCS_A_POWER_FENCE_REQUIRED);
	nla_put_string(msg, VCS_A_REASON, "failed");
	fake_push(msg);
	fake_push_error(0, NULL, 0);
	assert_int_equal(vcs_client_fence_accept(client, "alpha", 5, &accepted), 0);
	assert_int_equal(fake_sent_cmd(), VCS_CMD_FENCE_ACCEPT);
	assert_int_equal(nla_get_u64(fake_sent_attr(VCS_A_REQUEST)), 5);
	assert_int_equal(accepted.request, 5);
	assert_int_equal(accepted.cookie, 77);
	assert_int_equal(accepted.incarnation, 0xabc);
	assert_int_equal(accepted.nodeid, 3);
	assert_int_equal(accepted.timeout_ms, 5000);
	assert_int_equal(accepted.delay_ms, 400);
	assert_true(accepted.need_power_off);
	assert_string_equal(accepted.cluster, "alpha");
	assert_string_equal(accepted.reason, "failed");

	memset(text, 'x', sizeof(text));
	text[sizeof(text) - 1] = '\0';
	fake_push_error(0, NULL, 0);
	assert_int_equal(vcs_client_fence_done(client, &accepted, VCS_FENCE_FAILED, text), 0);
	assert_int_equal(fake_sent_cmd(), VCS_CMD_FENCE_DONE);
	assert_int_equal(nla_get_u64(fake_sent_attr(VCS_A_COOKIE)), 77);
	assert_int_equal(nla_get_u32(fake_sent_attr(VCS_A_RESULT)), VCS_FENCE_FAILED);
	assert_int_equal(nla_len(fake_sent_attr(VCS_A_TEXT)), VCS_TEXT_MAX + 1);

	fake_push_error(-EBUSY, "somebody else has it", 0);
	assert_int_equal(vcs_client_fence_accept(client, "alpha", 6, &accepted), -EBUSY);
	/* No reply at all, and then a late error of an earlier request. */
	assert_int_equal(vcs_client_fence_accept(client, "alpha", 6, &accepted), -ENOBUFS);
	fake_push_error_of(2, -EBUSY, NULL, 0);
	fake_push_error(0, NULL, 0);
	assert_int_equal(vcs_client_fence_accept(client, "alpha", 6, &accepted), 0);
	vcs_client_close(client);
}

static void push_family_notification(int cmd, const char *name)
{
	struct nl_msg *msg = nlmsg_alloc();

	genlmsg_put(msg, 0, 0, GENL_ID_CTRL, 0, 0, cmd, 1);
	nla_put_string(msg, CTRL_ATTR_FAMILY_NAME, name);
	fake_push(msg);
}

static void watch_reports_module_load_and_unload(void **state)
{
	struct vcs_watch *watch;

	fake_reset();
	assert_int_equal(vcs_watch_open(&watch, "nlctrl", NULL), -EINVAL);
	assert_int_equal(vcs_watch_open(&watch, VCS_GENL_NAME, NULL), 0);
	assert_true(vcs_watch_present(watch));
	assert_int_equal(vcs_watch_dispatch(watch), 0);

	/* An unrelated family. */
	push_family_notification(CTRL_CMD_DELFAMILY, VCS_UB_GENL_NAME);
	assert_int_equal(vcs_watch_dispatch(watch), 0);
	/* The module is unloaded. */
	fake_set_family(0);
	push_family_notification(CTRL_CMD_DELFAMILY, VCS_GENL_NAME);
	assert_int_equal(vcs_watch_dispatch(watch), 1);
	assert_false(vcs_watch_present(watch));
	assert_int_equal(vcs_watch_dispatch(watch), 0);
	/* The module is loaded again. */
	fake_set_family(FAKE_FAMILY + 1);
	push_family_notification(CTRL_CMD_NEWFAMILY, VCS_GENL_NAME);
	assert_int_equal(vcs_watch_dispatch(watch), 1);
	assert_true(vcs_watch_present(watch));
	/* The module is reloaded and gets the same family ID. */
	push_family_notification(CTRL_CMD_DELFAMILY, VCS_GENL_NAME);
	push_family_notification(CTRL_CMD_NEWFAMILY, VCS_GENL_NAME);
	assert_int_equal(vcs_watch_dispatch(watch), 1);
	assert_true(vcs_watch_present(watch));
	/* The receive buffer overruns, and the module does not change meanwhile. */
	fake_push_errno(ENOBUFS);
	assert_int_equal(vcs_watch_dispatch(watch), 0);
	/* The receive buffer overruns, and the module is reloaded meanwhile. */
	fake_push_errno(ENOBUFS);
	fake_set_family(FAKE_FAMILY + 2);
	assert_int_equal(vcs_watch_dispatch(watch), 1);
	assert_int_equal(fake_nr_loads(), 0);
	vcs_watch_close(watch);
	vcs_watch_close(NULL);
}

static void each_attribute_has_a_name(void **state)
{
	unsigned int type;

	assert_null(vcs_attr_info(0));
	assert_null(vcs_attr_info(VCS_A_MAX + 1));
	for (type = VCS_A_PAD; type <= VCS_A_MAX; type++) {
		assert_non_null(vcs_attr_info(type));
		assert_non_null(vcs_attr_info(type)->name);
	}
	assert_string_equal(vcs_attr_info(VCS_A_LOG_SEQ)->key, "log_seq");
	assert_string_equal(vcs_enum_name(VCS_A_STATE, VCS_CLUSTER_SUSPENDED), "suspended");
	assert_string_equal(vcs_enum_name(VCS_A_STATE, 99), "unknown");
	assert_string_equal(vcs_enum_name(4000, 1), "unknown");
}

int main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(open_fails_without_the_module),
		cmocka_unit_test(reply_attributes_are_readable),
		cmocka_unit_test(interrupted_dump_is_reported),
		cmocka_unit_test(error_names_the_rejected_attribute),
		cmocka_unit_test(events_and_overruns_are_reported),
		cmocka_unit_test(fence_request_is_accepted_and_completed),
		cmocka_unit_test(watch_reports_module_load_and_unload),
		cmocka_unit_test(each_attribute_has_a_name),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
