// SPDX-License-Identifier: GPL-2.0-only
/*
 * Tests the commands that fence a node or confirm a fence: their prompts, and how they find the
 * node.
 */
#include <errno.h>
#include <string.h>
#include "world.h"

static void confirm_shows_the_pending_fence(void **state)
{
	(void)state;
	world.pending[3] = 0xabc;
	assert_int_equal(vcsctl(&cmd_fence_confirm, "alpha 3", " 3 \t\n"), VCSCTL_OK);
	assert_int_equal(confirmed, 1);
	assert_int_equal(incarnation, 0xabc);
	assert_output("0000000000000abc");
	assert_output("2 min 5 s ago");
	assert_output("attempts: 4");
	assert_output("no route to the PDU");
	assert_output("LOST OR CORRUPTED");
	assert_output("alpha: node 3 is confirmed as fenced");
}

static void confirm_warning_differs_for_storage_fenced_node(void **state)
{
	(void)state;
	world.pending[3] = 0xabc;
	assert_int_equal(vcsctl(&cmd_fence_confirm, "alpha 3", ""), VCSCTL_ERROR);
	assert_null(strstr(output, "rebooted"));
	assert_output("to power it off with its fence device");
	world.storage_fenced = true;
	assert_int_equal(vcsctl(&cmd_fence_confirm, "alpha 3", ""), VCSCTL_ERROR);
	assert_null(strstr(output, "to power it off"));
	assert_output("been rebooted or powered off; vcsctl does not check this");
}

static void confirm_without_quorum_reports_delayed_effect(void **state)
{
	(void)state;
	world.pending[3] = 0xabc;
	world.quorate = false;
	assert_int_equal(vcsctl(&cmd_fence_confirm, "alpha 3 -y", ""), VCSCTL_OK);
	assert_int_equal(confirmed, 1);
	assert_int_equal(incarnation, 0xabc);
	assert_output("accepted for node 3; it takes effect when the cluster is quorate");
	assert_null(strstr(output, "is confirmed"));
}

static void confirm_requires_a_pending_fence(void **state)
{
	(void)state;
	world.pending[3] = 0xabc;
	assert_int_equal(vcsctl(&cmd_fence_confirm, "alpha 2", "2\n"), VCSCTL_UNKNOWN);
	assert_output("node 2 is a member and has no pending fence");
	assert_null(strstr(output, "Type the node ID"));
	assert_int_equal(vcsctl(&cmd_fence_confirm, "alpha 9", "9\n"), VCSCTL_UNKNOWN);
	assert_output("node 9 is not a member and has no pending fence");
	assert_int_equal(confirmed, 0);
}

static void confirm_while_joining_marks_node_as_powered_off(void **state)
{
	(void)state;
	world.joining = true;
	assert_int_equal(vcsctl(&cmd_fence_confirm, "alpha 3", "2\n"), VCSCTL_ERROR);
	assert_int_equal(confirmed, 0);
	assert_int_equal(vcsctl(&cmd_fence_confirm, "alpha 3", "3\n"), VCSCTL_OK);
	assert_int_equal(confirmed, 1);
	assert_int_equal(incarnation, 0);
	assert_output("The cluster may form without node 3");
	assert_output("LOST OR CORRUPTED");
	assert_output("alpha: node 3 is marked as powered off");
}

static void confirm_rejects_wrong_answer_to_prompt(void **state)
{
	(void)state;
	world.pending[3] = 0xabc;
	assert_int_equal(vcsctl(&cmd_fence_confirm, "alpha 3", "2\n"), VCSCTL_ERROR);
	assert_output("not confirmed as fenced, because you typed \"2\" instead of 3");
	assert_int_equal(vcsctl(&cmd_fence_confirm, "alpha 3", ""), VCSCTL_ERROR);
	assert_output("end of file on standard input; the node was not confirmed as fenced");
	assert_int_equal(confirmed, 0);
}

static void fail_node_3_again(void)
{
	world.pending[3] = 0xdef;
}

static void complete_fence_of_node_3(void)
{
	world.pending[3] = 0;
}

static void confirm_fails_if_fence_changes_during_prompt(void **state)
{
	(void)state;
	world.pending[3] = 0xabc;
	on_second_dump = fail_node_3_again;
	assert_int_equal(vcsctl(&cmd_fence_confirm, "alpha 3", "3\n"), VCSCTL_ERROR);
	assert_output("node 3 has restarted in the meantime");
	on_second_dump = complete_fence_of_node_3;
	assert_int_equal(vcsctl(&cmd_fence_confirm, "alpha 3", "3\n"), VCSCTL_UNKNOWN);
	assert_output("not confirmed: node 3 no longer has a pending fence");
	assert_int_equal(confirmed, 0);
}

static void fence_prompts_for_node_id(void **state)
{
	(void)state;
	world.member[3] = 0x13;
	assert_int_equal(vcsctl(&cmd_fence_node, "alpha 2", "2\n"), VCSCTL_OK);
	assert_int_equal(fenced, 1);
	assert_int_equal(incarnation, 0x12);
	assert_output("0000000000000012");
	assert_null(strstr(output, "QUORUM"));
	assert_int_equal(vcsctl(&cmd_fence_node, "alpha 2", "y\n"), VCSCTL_ERROR);
	assert_int_equal(fenced, 0);
	assert_output("cancelled: the node was not fenced, because you typed \"y\" instead of 2");
	assert_int_equal(vcsctl(&cmd_fence_node, "alpha 2 --yes", ""), VCSCTL_OK);
	assert_int_equal(fenced, 1);
	assert_int_equal(incarnation, 0);
	assert_null(strstr(output, "Type the node ID"));
}

static void fence_list_shows_pending_fences(void **state)
{
	(void)state;
	world.pending[3] = 0xabc;
	assert_int_equal(vcsctl(&cmd_fence_list, "alpha", ""), VCSCTL_OK);
	assert_output("ID  NAME  STATE");
	assert_output(" 3  -     pending  ");
}

static void fence_warns_of_quorum_loss(void **state)
{
	(void)state;
	assert_int_equal(vcsctl(&cmd_fence_node, "alpha 2", "\n"), VCSCTL_ERROR);
	assert_output("QUORUM WILL BE LOST: votes remaining: 1, needed: 2");
}

static void rejoin_node_2(void)
{
	world.member[2] = 0x22;
}

static void fence_is_cancelled_if_node_rejoins_during_prompt(void **state)
{
	(void)state;
	on_second_dump = rejoin_node_2;
	assert_int_equal(vcsctl(&cmd_fence_node, "alpha 2", "2\n"), VCSCTL_ERROR);
	assert_int_equal(fenced, 0);
	assert_output("has rejoined in the meantime");
}

/*
 * The node rejoins after vcsctl's last check of the incarnation, so the kernel refuses the fence.
 */
static void kernel_refusal_of_stale_incarnation_is_reported(void **state)
{
	const char *error =
		"vcsctl: node 2: another incarnation of this node is the member; vcsctl node list";

	(void)state;
	world.fence_err = -ESTALE;
	world.err_text =
		"INCARNATION: another incarnation of this node is the member; GET_NODE lists it";
	assert_int_equal(vcsctl(&cmd_fence_node, "alpha 2", "2\n"), VCSCTL_ERROR);
	assert_output(error);
}

static void fence_refuses_non_member_and_local_node(void **state)
{
	(void)state;
	world.pending[3] = 0xabc;
	assert_int_equal(vcsctl(&cmd_fence_node, "alpha 3", "3\n"), VCSCTL_UNKNOWN);
	assert_output("node 3 is no longer a member, and its fence is already pending");
	assert_int_equal(vcsctl(&cmd_fence_node, "alpha 9", "9\n"), VCSCTL_UNKNOWN);
	assert_output("is not a member");
	assert_int_equal(vcsctl(&cmd_fence_node, "alpha 1", "1\n"), VCSCTL_ERROR);
	assert_output("node 1 is the local node");
	assert_int_equal(fenced, 0);

	world.fence_err = -EINVAL;
	assert_int_equal(vcsctl(&cmd_fence_node, "alpha 1 --yes", ""), VCSCTL_ERROR);
	assert_output("node 1 is the local node");
	assert_null(strstr(output, "Invalid argument"));
}

static void confirm_is_refused_for_a_running_node(void **state)
{
	(void)state;
	node_is_running = true;
	world.pending[3] = 0xabc;
	assert_int_equal(vcsctl(&cmd_fence_confirm, "alpha 3", "3\n"), VCSCTL_ERROR);
	assert_int_equal(confirmed, 0);
	assert_int_equal(vcsctl(&cmd_fence_confirm, "alpha 3 --yes", ""), VCSCTL_ERROR);
	assert_int_equal(confirmed, 0);
	world.joining = true;
	assert_int_equal(vcsctl(&cmd_fence_confirm, "alpha 3 --yes", ""), VCSCTL_ERROR);
	assert_int_equal(confirmed, 0);
}

#define NAMED_NODES \
	"[node 2]\nname = db.example.org\naddress = 192.0.2.2\n" \
	"[node 3]\nname = web.example.org\naddress = 2001:db8::3\n" \
	"[node 4]\nname = web.example.com\naddress = 192.0.2.4\n" \
	"[node 5]\nname = 6\naddress = 192.0.2.4\nport = 5441\n"

static void node_can_be_given_by_name_address_or_id(void **state)
{
	static const char *const args[] = {
		"alpha 2", "alpha db", "alpha DB.example.org", "alpha 192.0.2.2",
	};

	(void)state;
	write_conf(NAMED_NODES);
	for (size_t i = 0; i < ARRAY_SIZE(args); i++) {
		assert_int_equal(vcsctl(&cmd_fence_node, args[i], i % 2 ? "2\n" : "db\n"),
				 VCSCTL_OK);
		assert_int_equal(incarnation, 0x12);
		assert_output("alpha: db.example.org (ID 2) is a member");
		assert_output("requested fencing of db.example.org;");
	}
	assert_int_equal(vcsctl(&cmd_fence_node, "alpha db", "web\n"), VCSCTL_ERROR);
	assert_output("you typed \"web\" instead of db.example.org or 2");
	assert_int_equal(vcsctl(&cmd_fence_node, "alpha db", "\n"), VCSCTL_ERROR);
	assert_int_equal(fenced, 0);
	world.joining = true;
	assert_int_equal(vcsctl(&cmd_fence_confirm, "alpha 2001:DB8:0::3", "3\n"), VCSCTL_OK);
	assert_output("alpha: web.example.org is marked as powered off");
	remove_conf();
}

static void unknown_or_ambiguous_node_is_not_fenced(void **state)
{
	static const struct {
		const char *args, *error;
		int code;
	} cases[] = {
		{ "alpha web -y", "could mean ID 3 or ID 4", VCSCTL_USAGE },
		{ "alpha 192.0.2.4 -y", "could mean ID 4 or ID 5", VCSCTL_USAGE },
		{ "alpha 6 -y", "could mean ID 6 or ID 5", VCSCTL_USAGE },
		{ "alpha d -y", "alpha has no node \"d\"", VCSCTL_UNKNOWN },
		{ "alpha db.example.com -y", "has no node", VCSCTL_UNKNOWN },
		{ "alpha 192.0.2.9 -y", "has no node", VCSCTL_UNKNOWN },
		{ "alpha 0 -y", "has no node", VCSCTL_UNKNOWN },
	};

	(void)state;
	write_conf(NAMED_NODES);
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		assert_int_equal(vcsctl(&cmd_fence_node, cases[i].args, ""), cases[i].code);
		assert_output(cases[i].error);
		assert_int_equal(fenced, 0);
	}
	remove_conf();
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(confirm_shows_the_pending_fence, world_setup),
		cmocka_unit_test_setup(confirm_warning_differs_for_storage_fenced_node,
				       world_setup),
		cmocka_unit_test_setup(confirm_without_quorum_reports_delayed_effect, world_setup),
		cmocka_unit_test_setup(confirm_requires_a_pending_fence, world_setup),
		cmocka_unit_test_setup(confirm_while_joining_marks_node_as_powered_off,
				       world_setup),
		cmocka_unit_test_setup(confirm_rejects_wrong_answer_to_prompt, world_setup),
		cmocka_unit_test_setup(confirm_fails_if_fence_changes_during_prompt, world_setup),
		cmocka_unit_test_setup(fence_prompts_for_node_id, world_setup),
		cmocka_unit_test_setup(node_can_be_given_by_name_address_or_id, world_setup),
		cmocka_unit_test_setup(unknown_or_ambiguous_node_is_not_fenced, world_setup),
		cmocka_unit_test_setup(fence_list_shows_pending_fences, world_setup),
		cmocka_unit_test_setup(fence_warns_of_quorum_loss, world_setup),
		cmocka_unit_test_setup(fence_is_cancelled_if_node_rejoins_during_prompt,
				       world_setup),
		cmocka_unit_test_setup(kernel_refusal_of_stale_incarnation_is_reported,
				       world_setup),
		cmocka_unit_test_setup(fence_refuses_non_member_and_local_node, world_setup),
		cmocka_unit_test_setup(confirm_is_refused_for_a_running_node, world_setup),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
