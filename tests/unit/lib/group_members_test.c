// SPDX-License-Identifier: GPL-2.0-only
/* Tests that group_members_walk() reports all members except those that have departed. */
#include "lib/cluster/group_members.h"
#include "fake_kernel.h"
#include "test.h"

static enum vcs_group_phase phase;

static void reply_with_member(void)
{
	struct nl_msg *msg = fake_msg(fake_sent_cmd(), true);

	nla_put_string(msg, VCS_A_LISTENER, "dlm");
	nla_put_u32(msg, VCS_A_NODEID, 2);
	nla_put_u32(msg, VCS_A_GROUP_PHASE, phase);
	fake_push(msg);
	fake_push_done();
}

static void note_member(const struct group_member *member, void *nodeid)
{
	assert_string_equal(member->group, "dlm");
	*(uint32_t *)nodeid = member->nodeid;
}

static void assert_members_are_counted(bool expected)
{
	uint32_t nodeid = 0;

	fake_reset();
	fake_set_responder(reply_with_member);
	assert_int_equal(group_members_walk("alpha", note_member, &nodeid), 0);
	assert_int_equal(nodeid, expected ? 2 : 0);
}

static void walk_includes_members_of_a_recovering_group(void **state)
{
	for (phase = VCS_GROUP_JOINING; phase <= VCS_GROUP_RUNNING; phase++)
		assert_members_are_counted(true);
}

static void walk_ignores_departed_members(void **state)
{
	for (phase = VCS_GROUP_LEFT; phase <= VCS_GROUP_WITHDRAWN; phase++)
		assert_members_are_counted(false);
}

int main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(walk_includes_members_of_a_recovering_group),
		cmocka_unit_test(walk_ignores_departed_members),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
