// SPDX-License-Identifier: GPL-2.0-only
/* Tests which nodes "vcsctl quorum force" verifies and confirms as off, on node 1 of three. */
#include <getopt.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "vcsctl/fence/override.h"
#include "vcsctl/nodelist/nodelist.h"
#include "test.h"

extern const struct vcsctl_cmd cmd_quorum_force;

static struct change cluster;
static bool was_applied, was_quorate;
/* Whether nodes 2 and 3 have left the view, and whether their fences are then still pending. */
static bool nodes_left_view, fences_are_pending;
static int verify_result;
static size_t nr_verified, nr_confirmed, nr_incarnations;

void __wrap_nodelist_change_begin(struct change *change, struct vcsctl *ctl, char **argv)
{
	*change = cluster;
	change->ctl = ctl;
}

uint32_t __wrap_resolve_node_or_exit(struct change *change, const char *name)
{
	return atoi(name);
}

int __wrap_nodelist_change_apply(struct change *change, change_edit_fn edit, void *arg)
{
	assert_int_equal(change->force, !was_quorate);
	was_applied = true;
	return edit(change, &change->nodelist, arg);
}

int __wrap_nodelist_change_end(struct change *change, int ret)
{
	return ret;
}

const char *__wrap_get_node_label(const struct change *change, uint32_t nodeid)
{
	return "node";
}

const char *__wrap_node_name(struct vcsctl *ctl, const char *cluster, uint32_t nodeid)
{
	return NULL;
}

int __wrap_override_verify_and_fence(struct vcsctl *ctl, const char *cluster,
				     const uint32_t *nodeids, size_t nr)
{
	assert_false(was_applied);
	nr_verified = nr;
	return verify_result;
}

bool __wrap_vcsctl_is_quorate(struct vcsctl *ctl, const char *cluster)
{
	return was_quorate || was_applied;
}

static json_t *missing_incarnations(void)
{
	return json_pack("[{s:i, s:s}, {s:i, s:s}]", "nodeid", 2, "incarnation", "b",
			 "nodeid", 3, "incarnation", "c");
}

json_t *__wrap_vcsctl_dump(struct vcsctl *ctl, enum vcs_cmd cmd, const char *cluster)
{
	if (nodes_left_view)
		return json_pack("[{s:i, s:s}]", "nodeid", 1, "incarnation", "a");
	return missing_incarnations();
}

json_t *__wrap_vcsctl_incomplete_fences(struct vcsctl *ctl, const char *cluster, uint32_t nodeid)
{
	return fences_are_pending ? missing_incarnations() : json_array();
}

json_t *__wrap_vcsctl_get_member(struct vcsctl *ctl, const char *cluster, uint32_t nodeid)
{
	return NULL;
}

void __wrap_vcsctl_begin_request(struct vcsctl *ctl, enum vcs_cmd cmd)
{
	assert_int_equal(cmd, VCS_CMD_FENCE_CONFIRM);
}

void __wrap_vcsctl_put_string(struct vcsctl *ctl, int attr, const char *value)
{
}

void __wrap_vcs_client_put_u32(struct vcs_client *client, int attr, uint32_t value)
{
}

void __wrap_vcsctl_put_incarnation(struct vcsctl *ctl, const json_t *entry)
{
	nr_incarnations++;
}

int __wrap_vcs_client_call(struct vcs_client *client, vcs_message_fn fn, void *arg)
{
	nr_confirmed++;
	return 0;
}

/* Forces quorum without node 2, and also without node 3 if @both is set. */
static int force_quorum(bool both)
{
	char command[] = "force", yes[] = "--yes", second[] = "2", third[] = "3";
	char *argv[5] = { command, yes, second, both ? third : NULL };
	struct vcsctl ctl = { .cmd = &cmd_quorum_force };

	optind = 0;
	return cmd_quorum_force.run(&ctl, both ? 4 : 3, argv);
}

static void every_named_node_is_verified_to_be_off(void **state)
{
	assert_int_equal(force_quorum(true), VCSCTL_OK);
	assert_int_equal(nr_verified, 2);
}

/*
 * A node can boot again after it was verified to be off. The confirmation must not apply to that
 * new incarnation.
 */
static void fence_confirmations_name_the_verified_incarnations(void **state)
{
	assert_int_equal(force_quorum(true), VCSCTL_OK);
	assert_int_equal(nr_confirmed, 2);
	assert_int_equal(nr_incarnations, 2);
}

static void force_is_refused_if_missing_voteless_node_is_not_named(void **state)
{
	cluster.nodelist.nodes[2].votes = 0;
	assert_int_equal(force_quorum(false), VCSCTL_ERROR);
	assert_false(was_applied);
}

static void force_is_refused_with_reservation_fencing(void **state)
{
	cluster.conf.disks = (char[]){ "wwn-0x1" };
	assert_int_equal(force_quorum(true), VCSCTL_ERROR);
	assert_false(was_applied);
}

static void rejoin_advice_omits_node_that_is_being_removed(void **state)
{
	FILE *real_stdout = stdout, *real_stderr = stderr;
	char output[1024] = "";
	int ret;

	cluster.nodelist.nodes[2].state = VCS_NODELIST_REMOVED;
	stdout = fmemopen(output, sizeof(output), "w");
	stderr = stdout;
	ret = force_quorum(true);
	fclose(stdout);
	stdout = real_stdout;
	stderr = real_stderr;
	assert_int_equal(ret, VCSCTL_OK);
	assert_non_null(strstr(output, "from that host before it boots"));
	assert_non_null(strstr(output, " 2 votes=1"));
	assert_null(strstr(output, " 3 votes=1"));
}

/* Simulates a command that was interrupted after the cluster had become quorate. */
static void simulate_interrupted_quorum_force(void)
{
	for (size_t i = 1; i < 3; i++) {
		cluster.nodelist.nodes[i].votes = 0;
		cluster.nodelist.nodes[i].outdated = true;
	}
	was_quorate = true;
	nodes_left_view = true;
	fences_are_pending = true;
}

static void repeated_quorum_force_verifies_nodes_and_confirms_pending_fences(void **state)
{
	simulate_interrupted_quorum_force();
	verify_result = VCSCTL_ERROR;
	assert_int_equal(force_quorum(true), VCSCTL_ERROR);
	assert_int_equal(nr_verified, 2);
	assert_int_equal(nr_confirmed, 0);
	verify_result = VCSCTL_OK;
	assert_int_equal(force_quorum(true), VCSCTL_OK);
	assert_int_equal(nr_confirmed, 2);
	assert_int_equal(nr_incarnations, 2);
}

static void repeated_quorum_force_does_not_power_off_fenced_nodes(void **state)
{
	simulate_interrupted_quorum_force();
	fences_are_pending = false;
	assert_int_equal(force_quorum(true), VCSCTL_OK);
	assert_true(was_applied);
	assert_int_equal(nr_verified, 0);
	assert_int_equal(nr_confirmed, 0);
}

static void quorum_force_is_refused_if_quorate_and_a_node_was_not_forced_out(void **state)
{
	simulate_interrupted_quorum_force();
	cluster.nodelist.nodes[2].outdated = false;
	assert_int_equal(force_quorum(true), VCSCTL_ERROR);
	simulate_interrupted_quorum_force();
	cluster.nodelist.nodes[2].votes = 1;
	assert_int_equal(force_quorum(true), VCSCTL_ERROR);
	assert_int_equal(nr_verified, 0);
	assert_false(was_applied);
}

static int reset_cluster(void **state)
{
	cluster = (struct change){ .nodelist = { .self = 1, .nr = 3 } };
	for (uint32_t i = 0; i < 3; i++)
		cluster.nodelist.nodes[i] = (struct nodelist_entry){
			.nodeid = i + 1, .votes = 1, .state = VCS_NODELIST_ACTIVE,
		};
	was_applied = false;
	was_quorate = false;
	nodes_left_view = false;
	fences_are_pending = false;
	verify_result = VCSCTL_OK;
	nr_verified = 0;
	nr_confirmed = 0;
	nr_incarnations = 0;
	return 0;
}

#define TEST(name) cmocka_unit_test_setup(name, reset_cluster)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(every_named_node_is_verified_to_be_off),
		TEST(fence_confirmations_name_the_verified_incarnations),
		TEST(force_is_refused_if_missing_voteless_node_is_not_named),
		TEST(force_is_refused_with_reservation_fencing),
		TEST(rejoin_advice_omits_node_that_is_being_removed),
		TEST(repeated_quorum_force_verifies_nodes_and_confirms_pending_fences),
		TEST(repeated_quorum_force_does_not_power_off_fenced_nodes),
		TEST(quorum_force_is_refused_if_quorate_and_a_node_was_not_forced_out),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
