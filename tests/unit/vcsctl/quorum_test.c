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
static bool was_applied;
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
	return VCSCTL_OK;
}

bool __wrap_vcsctl_is_quorate(struct vcsctl *ctl, const char *cluster)
{
	return was_applied;
}

json_t *__wrap_vcsctl_dump(struct vcsctl *ctl, enum vcs_cmd cmd, const char *cluster)
{
	return json_pack("[{s:i, s:s}, {s:i, s:s}]", "nodeid", 2, "incarnation", "b",
			 "nodeid", 3, "incarnation", "c");
}

json_t *__wrap_vcsctl_incomplete_fences(struct vcsctl *ctl, const char *cluster, uint32_t nodeid)
{
	return json_array();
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

static int reset_cluster(void **state)
{
	cluster = (struct change){ .nodelist = { .self = 1, .nr = 3 } };
	for (uint32_t i = 0; i < 3; i++)
		cluster.nodelist.nodes[i] = (struct nodelist_entry){
			.nodeid = i + 1, .votes = 1, .state = VCS_NODELIST_ACTIVE,
		};
	was_applied = false;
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
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
