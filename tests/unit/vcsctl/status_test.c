// SPDX-License-Identifier: GPL-2.0-only
/* The cause of a stall in the JSON output of "vcsctl status". */
#include <errno.h>
#include <stdio.h>
#include "vcsctl/nodelist/nodelist.h"
#include "test.h"

static char printed_cause[32];

json_t *__wrap_vcsctl_get_cluster(struct vcsctl *ctl, const char *cluster, struct vcs_error *e)
{
	return json_pack("{s:s, s:s, s:b, s:s}", "cluster", cluster, "state", "member",
			 "quorate", true, "waiting_for", "journals");
}

json_t *__wrap_vcsctl_try_dump(struct vcsctl *ctl, enum vcs_cmd cmd, const char *cluster,
			       struct vcs_error *e)
{
	if (cmd != VCS_CMD_GET_LISTENER)
		return json_array();
	return json_pack("[{s:s}, {s:s}, {s:s}]", "waiting_for", "journals",
			 "waiting_for", "disk:2", "waiting_for", "start:2");
}

int __wrap_nodelist_get(struct vcsctl *ctl, const char *cluster, struct nodelist *nodelist)
{
	memset(nodelist, 0, sizeof(*nodelist));
	return -EOPNOTSUPP;
}

void __wrap_vcsctl_print_json(const json_t *value)
{
	snprintf(printed_cause, sizeof(printed_cause), "%s", vcs_json_str(value, "waiting_for"));
}

static void json_names_the_fault_that_blocks_recovery(void **state)
{
	char **argv = (char *[]){ "status", "--json", "alpha", NULL };
	struct vcsctl ctl = { .cmd = &cmd_status };

	assert_int_equal(cmd_status.run(&ctl, 3, argv), VCSCTL_OK);
	assert_string_equal(printed_cause, "disk:2");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(json_names_the_fault_that_blocks_recovery),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
