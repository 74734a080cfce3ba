// SPDX-License-Identifier: GPL-2.0-only
/* Tests that direct_io_query() ignores members that have departed (safety.rst, D5). */
#include "lib/direct_io.h"
#include "lib/dlm_group.h"
#include "fake_kernel.h"
#include "test.h"

enum { CLAIMANT = 1, UNFIXED_NODE };

static enum vcs_group_phase phase;

static void push_member(const char *group, uint32_t nodeid)
{
	struct nl_msg *msg = fake_msg(fake_sent_cmd(), true);

	nla_put_string(msg, VCS_A_LISTENER, group);
	nla_put_u32(msg, VCS_A_NODEID, nodeid);
	nla_put_u32(msg, VCS_A_GROUP_PHASE, phase);
	fake_push(msg);
}

static void reply_with_members(void)
{
	push_member(DIRECT_IO_GROUP, CLAIMANT);
	push_member(DLM_HEALTH_GROUP, UNFIXED_NODE);
	fake_push_done();
}

static void assert_members_are_counted(bool expected)
{
	struct direct_io_state state;

	fake_reset();
	fake_set_responder(reply_with_members);
	assert_int_equal(direct_io_query("alpha", &state), 0);
	assert_int_equal(state.claimant, expected ? CLAIMANT : 0);
	assert_int_equal(direct_io_next_node_without_fix(&state, IN_HEALTH_GROUP, 0),
			 expected ? UNFIXED_NODE : 0);
}

static void query_includes_members_of_a_recovering_group(void **state)
{
	for (phase = VCS_GROUP_JOINING; phase <= VCS_GROUP_RUNNING; phase++)
		assert_members_are_counted(true);
}

static void query_ignores_departed_members(void **state)
{
	for (phase = VCS_GROUP_LEFT; phase <= VCS_GROUP_WITHDRAWN; phase++)
		assert_members_are_counted(false);
}

int main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(query_includes_members_of_a_recovering_group),
		cmocka_unit_test(query_ignores_departed_members),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
