// SPDX-License-Identifier: GPL-2.0-only
/* A node waits for a lockspace only if other nodes are recovering from that node's departure. */
#include <errno.h>
#include "vcs-dlmd/rejoin_check.h"
#include "fake_kernel.h"
#include "test.h"

#define LOCAL	3

struct entry {
	const char *group;
	uint32_t nodeid;
	enum vcs_group_phase phase;
};

static const struct entry *entries;
static char ls_name[DLM_NAME_MAX + 1];

static void respond(void)
{
	struct nl_msg *msg;

	if (fake_sent_cmd() == VCS_CMD_GET_CLUSTER) {
		msg = fake_msg(VCS_CMD_GET_CLUSTER, true);
		nla_put_u32(msg, VCS_A_LOCAL_NODE, LOCAL);
		fake_push(msg);
	}
	for (; fake_sent_cmd() == VCS_CMD_GET_GROUP && entries->group; entries++) {
		msg = fake_msg(VCS_CMD_GET_GROUP, true);
		nla_put_string(msg, VCS_A_LISTENER, entries->group);
		nla_put_u32(msg, VCS_A_NODEID, entries->nodeid);
		nla_put_u32(msg, VCS_A_GROUP_PHASE, entries->phase);
		fake_push(msg);
	}
	fake_push_done();
}

static int check(const struct entry *list)
{
	entries = list;
	fake_reset();
	fake_set_responder(respond);
	return rejoin_check("lab", ls_name);
}

static void test_recovery_from_the_local_node_is_awaited(void **state)
{
	for (int phase = VCS_GROUP_LEFT; phase <= VCS_GROUP_WITHDRAWN; phase++) {
		const struct entry list[] = {
			{ "dlm:data", LOCAL, phase },
			{ "dlm:data", 1, VCS_GROUP_STOPPED },
			{ "dlm:logs", 1, VCS_GROUP_RUNNING },
			{ 0 }
		};

		assert_int_equal(check(list), -EBUSY);
		assert_string_equal(ls_name, "data");
		assert_int_equal(rejoin_check_get_awaited_node(), 1);
	}
}

static void test_other_recoveries_are_not_awaited(void **state)
{
	static const struct entry list[] = {
		{ "dlm:unmounted", 1, VCS_GROUP_STOPPED },
		{ "dlm:unmounted", 2, VCS_GROUP_LEFT },
		{ "dlm:abandoned", LOCAL, VCS_GROUP_FAILED },
		{ "dlm:abandoned", 1, VCS_GROUP_FAILED },
		{ "dlm:running", 1, VCS_GROUP_RUNNING },
		{ "guests", 1, VCS_GROUP_STOPPED },
		{ "guests", LOCAL, VCS_GROUP_FAILED },
		{ 0 }
	};

	assert_int_equal(check(list), 0);
	assert_int_equal(rejoin_check_get_awaited_node(), 0);
}

int main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_recovery_from_the_local_node_is_awaited),
		cmocka_unit_test(test_other_recoveries_are_not_awaited),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
