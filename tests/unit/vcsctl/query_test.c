// SPDX-License-Identifier: GPL-2.0-only
/* Tests the output of "vcsctl status", "node list" and "log" for what the kernel reports. */
#include <stdio.h>
#include <string.h>
#include <unistd.h>
#include "lib/sys/file.h"
#include "world.h"

static void status_shows_wait_cause_and_duration(void **state)
{
	(void)state;
	world.quorate = false;
	assert_int_equal(vcsctl(&cmd_status, "alpha", ""), VCSCTL_INQUORATE);
	assert_output("quorum       not reached: 1 vote is heard of");
	assert_output("waiting for  quorum, for 2 min 5 s");
	world.quorate = true;
	world.waiting_for = "tcp:2";
	assert_int_equal(vcsctl(&cmd_status, "alpha", ""), VCSCTL_OK);
	assert_output("waiting for  tcp:2, for 2 min 5 s; node 2 does not respond");
	world.waiting_for = "journals";
	assert_int_equal(vcsctl(&cmd_status, "alpha", ""), VCSCTL_OK);
	assert_output("waiting for  journals, for 2 min 5 s; GFS2 is checking");
	assert_output("next step    wait. If all remaining nodes have GFS2");
}

/* After an eviction, the kernel still reports the node's last view. vcsctl must not show it. */
static void node_list_shows_no_view_after_eviction(void **state)
{
	(void)state;
	assert_int_equal(vcsctl(&cmd_node_list, "alpha", ""), VCSCTL_OK);
	assert_output("this node");
	world.evicted = true;
	assert_int_equal(vcsctl(&cmd_node_list, "alpha", ""), VCSCTL_OK);
	assert_output("alpha has no current membership view (state: evicted)");
}

static void node_list_marks_witnesses(void **state)
{
	static const char fence_conf[] = "[node 2]\nwitness = 1\n";
	char path[64];
	json_t *nodes;

	write_conf("[node 2]\naddress = 192.0.2.2\n");
	snprintf(path, sizeof(path), "%s/fence.conf", conf_dir);
	assert_true(file_write_synced(path, 0600, fence_conf, strlen(fence_conf)));
	assert_int_equal(vcsctl(&cmd_node_list, "alpha", ""), VCSCTL_OK);
	assert_output("  this node\n");
	assert_output("  witness\n");
	assert_int_equal(vcsctl(&cmd_node_list, "alpha --json", ""), VCSCTL_OK);
	nodes = json_loads(output, 0, NULL);
	assert_false(vcs_json_true(json_array_get(nodes, 0), "witness"));
	assert_true(vcs_json_true(json_array_get(nodes, 1), "witness"));
	json_decref(nodes);
	unlink(path);
	remove_conf();
}

static void status_shows_remaining_grace_period(void **state)
{
	(void)state;
	assert_int_equal(vcsctl(&cmd_status, "alpha", ""), VCSCTL_OK);
	assert_null(strstr(output, "grace"));
	world.grace_left_ms = 7300;
	assert_int_equal(vcsctl(&cmd_status, "alpha", ""), VCSCTL_INQUORATE);
	assert_output("alpha: suspended\n");
	assert_output("grace        7 s left until services that need quorum are stopped");
}

static void log_filters_by_node(void **state)
{
	(void)state;
	assert_int_equal(vcsctl(&cmd_log, "alpha -n 9", ""), VCSCTL_UNKNOWN);
	assert_output("unknown node 9");
	assert_int_equal(vcsctl(&cmd_log, "alpha -n 2", ""), VCSCTL_OK);
	assert_output("no log entries for node ");
	assert_int_equal(vcsctl(&cmd_log, "alpha -n 3", ""), VCSCTL_OK);
	assert_output("no route to the PDU");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(log_filters_by_node, world_setup),
		cmocka_unit_test_setup(status_shows_wait_cause_and_duration, world_setup),
		cmocka_unit_test_setup(node_list_shows_no_view_after_eviction, world_setup),
		cmocka_unit_test_setup(status_shows_remaining_grace_period, world_setup),
		cmocka_unit_test_setup(node_list_marks_witnesses, world_setup),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
