// SPDX-License-Identifier: GPL-2.0-only
/* Tests the derived fields in the JSON output of "vcsctl status". */
#include <errno.h>
#include <stdio.h>
#include "vcsctl/nodelist/nodelist.h"
#include "test.h"

static json_t *printed;

json_t *__wrap_vcsctl_get_cluster(struct vcsctl *ctl, const char *cluster, struct vcs_error *e)
{
	return json_pack("{s:s, s:s, s:b, s:s}", "cluster", cluster, "state", "member",
			 "quorate", true, "waiting_for", "journals");
}

json_t *__wrap_vcsctl_try_dump(struct vcsctl *ctl, enum vcs_cmd cmd, const char *cluster,
			       struct vcs_error *e)
{
	if (cmd == VCS_CMD_GET_GROUP)
		return json_pack("[{s:s, s:i}, {s:s, s:i}, {s:s, s:i}]",
				 "listener", "dlm:data", "nodeid", 3,
				 "listener", "dlm:data", "nodeid", 1,
				 "listener", "dlm:data", "nodeid", 2);
	if (cmd != VCS_CMD_GET_LISTENER)
		return json_array();
	return json_pack("[{s:s, s:s}, {s:s}, {s:s}]",
			 "listener", "dlm:data", "waiting_for", "journals",
			 "waiting_for", "disk:2", "waiting_for", "start:2");
}

int __wrap_nodelist_get(struct vcsctl *ctl, const char *cluster, struct nodelist *nodelist)
{
	memset(nodelist, 0, sizeof(*nodelist));
	return -EOPNOTSUPP;
}

void __wrap_vcsctl_print_json(const json_t *value)
{
	json_decref(printed);
	printed = json_deep_copy(value);
}

static void run_status(void)
{
	char **argv = (char *[]){ "status", "--json", "alpha", NULL };
	struct vcsctl ctl = { .cmd = &cmd_status };

	optind = 0;
	assert_int_equal(cmd_status.run(&ctl, 3, argv), VCSCTL_OK);
}

static void json_names_the_fault_that_blocks_recovery(void **state)
{
	run_status();
	assert_string_equal(vcs_json_str(printed, "waiting_for"), "disk:2");
}

/* The kernel lists the members of a group in the order of their slots. */
static void filesystem_members_are_sorted(void **state)
{
	const json_t *fs;
	char members[16] = "";

	run_status();
	fs = json_array_get(json_object_get(printed, "filesystems"), 0);
	json_dumpb(json_object_get(fs, "members"), members, sizeof(members) - 1, JSON_COMPACT);
	assert_string_equal(members, "[1,2,3]");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(json_names_the_fault_that_blocks_recovery),
		cmocka_unit_test(filesystem_members_are_sorted),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
