// SPDX-License-Identifier: GPL-2.0-only
/* Tests the findings of "vcsctl check". */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>
#include "world.h"

static const char mtu_error[] =
	"FAIL  node 2    127.0.0.2 is reachable, but not with packets of the local MTU, 65535";

static void check_reports_ping_mtu_and_clock_of_other_nodes(void **state)
{
	(void)state;
	write_conf("[node 2]\naddress = 127.0.0.2\n");
	write_key();
	node_2 = (struct icmp_probe){ .replied = true, .clock_offset_ms = 3600000 };
	path_mtu = 65535;
	assert_int_equal(vcsctl(&cmd_check, conf_path, ""), VCSCTL_ERROR);
	assert_output("OK    node 2    127.0.0.2 is reachable, MTU 65535");
	assert_output("FAIL  clock     the clock of node 2 is 1 h 0 min ahead of the local clock");
	assert_output("the local clock; synchronize both with chrony");
	node_2.clock_offset_ms = -1999;
	path_mtu = 1500;
	assert_int_equal(vcsctl(&cmd_check, conf_path, ""), VCSCTL_ERROR);
	assert_output(mtu_error);
	assert_null(strstr(output, "clock of node 2"));
	node_2.replied = false;
	vcsctl(&cmd_check, conf_path, "");
	assert_output("WARN  node 2    127.0.0.2 does not respond to ping");
	/* The network works, but node 2 sends no heartbeats. */
	node_2.replied = true;
	path_mtu = 65535;
	world.member[2] = 0;
	assert_int_equal(vcsctl(&cmd_check, conf_path, ""), VCSCTL_ERROR);
	assert_output("no heartbeats received; run \"systemctl start vcs@alpha\" on that node\n");
	/*
	 * The cluster log shows a refused join of node 2. That node no longer listens on its
	 * cluster port, so the refusal is reported as a past event.
	 */
	world.refused_node = 2;
	vcsctl(&cmd_check, conf_path, "");
	assert_output("is not a member: was refused ");
	assert_output(" ago; cause at that time: its table differs; run \"systemctl start");
	world.refused_node_joined = true;
	vcsctl(&cmd_check, conf_path, "");
	assert_null(strstr(output, "its table differs"));
	remove_conf();
}

static void check_severity_depends_on_unfence_state(void **state)
{
	static const char *const lines[] = {
		[VCS_UNFENCE_PENDING] = "FAIL  fencing   reserve: not unfenced: any text",
		[VCS_UNFENCE_COMPLETE] = "OK    fencing   reserve: unfenced: any text",
		[VCS_UNFENCE_DEGRADED] = "WARN  fencing   reserve: unfenced: any text",
		[VCS_UNFENCE_NO_STORAGE] = "FAIL  fencing   reserve: unfenced: any text",
	};

	(void)state;
	write_conf("");
	world.unfence_text = "any text";
	for (size_t i = 0; i < ARRAY_SIZE(lines); i++) {
		world.unfence_state = i;
		vcsctl(&cmd_check, conf_path, "");
		assert_output(lines[i]);
	}
	world.agent_unfence_pending = true;
	vcsctl(&cmd_check, conf_path, "");
	assert_output("FAIL  fencing   agent: not unfenced");
	remove_conf();
}

static void check_detects_fenced_node_that_is_still_running(void **state)
{
	(void)state;
	write_conf("[node 3]\naddress = 127.0.0.2\n");
	node_2.replied = true;
	path_mtu = 65535;
	world.pending[3] = 0xabc;
	vcsctl(&cmd_check, conf_path, "");
	assert_null(strstr(output, "ANOTHER HOST"));
	assert_output("PDU; the node is still running and has not been fenced yet; if fencing");
	assert_null(strstr(output, "then run \"vcsctl fence confirm"));
	world.quorate = false;
	vcsctl(&cmd_check, conf_path, "");
	assert_output("correct the problems reported below for node 3");
	assert_null(strstr(output, "node remove"));
	world.fence_succeeded = true;
	vcsctl(&cmd_check, conf_path, "");
	assert_output("ANOTHER HOST");
	/* The successful fence in the log was for an earlier incarnation. */
	world.pending[3] = 0xabd;
	vcsctl(&cmd_check, conf_path, "");
	assert_null(strstr(output, "ANOTHER HOST"));
	remove_conf();
}

static void storage_fenced_node_is_not_reported_as_blocking_recovery(void **state)
{
	(void)state;
	write_conf("");
	world.pending[3] = 0xabc;
	world.storage_fenced = true;
	vcsctl(&cmd_check, conf_path, "");
	assert_output("WARN  node 3    is storage-fenced");
	assert_null(strstr(output, "recovery is blocked"));
	remove_conf();
}

static bool conf_mtime_triggers_warning(time_t changed_s)
{
	const struct timespec times[2] = { { changed_s, 0 }, { changed_s, 0 } };

	assert_int_equal(utimensat(AT_FDCWD, conf_path, times, 0), 0);
	vcsctl(&cmd_check, conf_path, "");
	return strstr(output, "alpha.conf was modified");
}

static void check_reports_cluster_state(void **state)
{
	const char *remedy =
		"make sure that the node is powered off, then run \"vcsctl fence confirm alpha 3\"";

	(void)state;
	write_conf("");
	write_key();
	vcsctl(&cmd_check, conf_path, "");
	assert_output("WARN  state     member, quorate, but the cluster would lose quorum if");
	assert_null(strstr(output, "FAIL  node 3"));

	world.joined_s = time(NULL) + 60;
	vcsctl(&cmd_check, conf_path, "");
	assert_null(strstr(output, "was modified"));
	world.joined_s = time(NULL) - 60;
	vcsctl(&cmd_check, conf_path, "");
	assert_output("alpha.conf was modified after this node joined");
	/*
	 * vcsctl ignores an mtime of alpha.conf that is in the future or before the last boot,
	 * because such an mtime shows that the system clock is or was wrong.
	 */
	assert_false(conf_mtime_triggers_warning(time(NULL) + 3600));
	world.joined_s = 1000;
	assert_false(conf_mtime_triggers_warning(2000));
	world.joined_s = 0;
	world.pending[3] = 0xabc;
	assert_int_equal(vcsctl(&cmd_check, conf_path, ""), VCSCTL_ERROR);
	assert_output("FAIL  node 3    recovery is blocked by a fence");
	assert_output("has been pending for 2 min");
	assert_output("PDU; make sure that");
	assert_output(remedy);
	assert_output("can take a minute");
	assert_null(strstr(output, "then run: "));
	world.pending[3] = 0;
	world.waiting_for = "stop:2";
	assert_int_equal(vcsctl(&cmd_check, conf_path, ""), VCSCTL_ERROR);
	assert_output("FAIL  minigfs   waiting for stop:2, for 2 min 5 s; recovery cannot start");
	assert_output("; run \"vcsctl status\" on node 2");
	world.waiting_for = "frozen:2";
	assert_int_equal(vcsctl(&cmd_check, conf_path, ""), VCSCTL_ERROR);
	assert_output("waiting for frozen:2, for 2 min 5 s; node 2 has frozen");
	world.waiting_for = NULL;
	world.quorate = false;
	assert_int_equal(vcsctl(&cmd_check, conf_path, ""), VCSCTL_ERROR);
	assert_output("FAIL  state     NOT quorate, filesystems are blocked: 1 vote is heard of;");
	assert_output("if they are powered off, see \"vcsctl quorum force -h\"");
	world.joining = true;
	assert_int_equal(vcsctl(&cmd_check, conf_path, ""), VCSCTL_ERROR);
	assert_output("FAIL  state     joining: 1 vote is heard of");
	remove_conf();
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(check_reports_cluster_state, world_setup),
		cmocka_unit_test_setup(check_reports_ping_mtu_and_clock_of_other_nodes,
				       world_setup),
		cmocka_unit_test_setup(check_severity_depends_on_unfence_state, world_setup),
		cmocka_unit_test_setup(check_detects_fenced_node_that_is_still_running,
				       world_setup),
		cmocka_unit_test_setup(storage_fenced_node_is_not_reported_as_blocking_recovery,
				       world_setup),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
