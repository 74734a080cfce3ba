// SPDX-License-Identifier: GPL-2.0-only
/*
 * Tests when a new node is admitted to the health group of vcs-dlmd. A node must join that group
 * before mounting. The test acts as the other member of the group.
 */
#include "vcs-dlmd/health_group.c"
#include "test.h"

enum { LOCAL_NODE = 1, PEER_NODE, THIRD_NODE };
enum { LOCAL, PEER };

static struct health_report sent;
static struct group_member core_member;
static int send_error, walk_error;
static bool peer_is_listed;
static unsigned int nr_resets;
static char cause[32];
static const char *logged;

bool __wrap_comms_reset_node(uint32_t nodeid, uint64_t incarnation, bool (*listed)(uint64_t))
{
	assert_int_equal(nodeid, PEER_NODE);
	nr_resets += !peer_is_listed;
	return !peer_is_listed;
}

int __wrap_group_members_walk(const char *name, group_member_fn fn, void *arg)
{
	if (!walk_error)
		fn(&core_member, arg);
	return walk_error;
}

void __wrap_log_kmsg_error(const char *fmt, ...)
{
	logged = fmt;
}

int __wrap_vcs_listener_send(struct vcs_listener *l, struct vcs_recovery_id id, const void *data,
			     size_t len)
{
	if (!send_error)
		memcpy(&sent, data, len);
	return send_error;
}

int __wrap_vcs_listener_done(struct vcs_listener *l, struct vcs_recovery_id id, int error)
{
	return 0;
}

int __wrap_vcs_listener_set_waiting_for(struct vcs_listener *l, const char *text)
{
	snprintf(cause, sizeof(cause), "%s", text);
	return 0;
}

void __wrap_links_test_tcp_connect(struct link *all, size_t nr, size_t own, uint64_t targets)
{
	all[PEER].reach = REACH_ALL;
}

void __wrap_links_probe(struct link *all, size_t nr, size_t own,
			struct reference_nodes *ref_nodes, bool thorough)
{
	all[PEER].reach = REACH_ALL;
}

static void receive_peer_health_report(struct health_report report)
{
	report.recovery_seq = recovery.seq;
	on_health_group_message(NULL, PEER_NODE, &report, sizeof(report), NULL);
}

/* Run a recovery in which the peer sends @report. */
static void run_recovery(struct health_report report)
{
	static const struct vcs_group_member members[] = {
		{ .incarnation = 10, .nodeid = LOCAL_NODE },
		{ .incarnation = 20, .nodeid = PEER_NODE },
	};
	const struct vcs_change change = {
		.id.seq = recovery.seq + 1, .members = members, .local = members, .nr_members = 2,
	};

	on_health_group_start(NULL, &change, NULL);
	advance_recovery();
	on_health_group_message(NULL, LOCAL_NODE, &sent, sizeof(sent), NULL);
	receive_peer_health_report(report);
	advance_recovery();
	on_health_group_finish(NULL, NULL);
}

static void recover_and_finish_peer_reset(void)
{
	run_recovery((struct health_report){ .admitted = true, .resets_pending = BIT(LOCAL) });
	receive_peer_health_report((struct health_report){ .admitted = true });
}

static void recover_with_peer_reset_pending(void)
{
	join_status = 0;
	peer_is_listed = true;
	run_recovery((struct health_report){ .resets_pending = BIT(LOCAL) });
}

static void assert_admission_waits_for(const char *expected)
{
	assert_int_equal(health_group_admission_status(), -EAGAIN);
	finished_ms = now_ms() - BRIEF_STALL_MS;
	publish_stall_cause();
	assert_string_equal(cause, expected);
}

static int setup(void **state)
{
	core_member = (struct group_member){ "dlm:data", PEER_NODE, VCS_LEVEL_LOCK };
	join_status = -EAGAIN;
	send_error = 0;
	walk_error = 0;
	peer_is_listed = false;
	nr_resets = 0;
	logged = NULL;
	return 0;
}

static void test_new_node_waits_for_dlm_connection_reset(void **state)
{
	run_recovery((struct health_report){ .admitted = true, .resets_pending = BIT(LOCAL) });
	assert_true(try_admit_local_node());
	assert_admission_waits_for("departure:2");
	receive_peer_health_report((struct health_report){ .admitted = true });
	assert_true(try_admit_local_node());
	assert_int_equal(health_group_admission_status(), 0);
	assert_int_equal(nr_resets, 0);
}

static void test_new_node_waits_for_reset_by_first_member(void **state)
{
	recover_and_finish_peer_reset();
	group.local = 1;
	group.reports[0].resets_pending = BIT(group.local);
	assert_true(try_admit_local_node());
	assert_int_equal(health_group_admission_status(), -EAGAIN);
}

static void test_new_node_waits_for_member_whose_dlmd_is_down(void **state)
{
	recover_and_finish_peer_reset();
	core_member.nodeid = THIRD_NODE;
	assert_false(try_admit_local_node());
	assert_admission_waits_for("daemon:3");
}

static void test_new_node_ignores_nodes_that_do_not_use_dlmd(void **state)
{
	static const struct group_member others[] = {
		{ "dlm:data", THIRD_NODE, VCS_LEVEL_FS },	/* vcs_dlm */
		{ "fenced", THIRD_NODE, VCS_LEVEL_LOCK },
	};

	for (size_t i = 0; i < ARRAY_SIZE(others); i++) {
		setup(state);
		recover_and_finish_peer_reset();
		core_member = others[i];
		assert_true(try_admit_local_node());
		assert_int_equal(health_group_admission_status(), 0);
	}
}

static void test_group_query_error_fails_mount_unless_eintr(void **state)
{
	recover_and_finish_peer_reset();
	walk_error = -EINTR;
	assert_false(try_admit_local_node());
	assert_int_equal(health_group_admission_status(), -EAGAIN);
	walk_error = -EPERM;
	assert_true(try_admit_local_node());
	assert_int_equal(health_group_admission_status(), -EPERM);
	assert_non_null(strstr(logged, "cannot list the groups"));
}

static void test_postponed_connection_reset_runs_exactly_once(void **state)
{
	recover_with_peer_reset_pending();
	assert_false(retry_pending_conn_resets());
	assert_true(sent.resets_pending & BIT(PEER));

	peer_is_listed = false;
	send_error = -ENOMEM;
	assert_false(retry_pending_conn_resets());
	send_error = 0;
	assert_true(retry_pending_conn_resets());
	assert_int_equal(sent.recovery_seq, recovery.seq);
	assert_int_equal(sent.resets_pending, 0);
	assert_int_equal(nr_resets, 1);
}

static void test_connection_is_reset_before_recovery_finishes(void **state)
{
	join_status = 0;
	run_recovery((struct health_report){ .resets_pending = BIT(LOCAL) });
	assert_int_equal(nr_resets, 1);
}

static enum stall report_no_stall(void)
{
	return STALL_NONE;
}

static bool peer_is_in_a_lockspace(uint64_t incarnation)
{
	return peer_is_listed;
}

static void test_health_check_keeps_reporting_a_pending_reset(void **state)
{
	health_check_init(NULL, peer_is_in_a_lockspace, report_no_stall);
	recover_with_peer_reset_pending();
	run_health_check();
	assert_true(sent.resets_pending & BIT(PEER));
}

/*
 * A recovery cancels pending resets. Afterwards, the same bit of resets_pending may refer to a
 * different node, whose DLM connection is in use and must not be reset.
 */
static void test_next_recovery_cancels_pending_connection_reset(void **state)
{
	recover_with_peer_reset_pending();
	peer_is_listed = false;
	run_recovery((struct health_report){ .admitted = true });
	assert_true(retry_pending_conn_resets());
	assert_int_equal(nr_resets, 0);
}

static void test_node_unreachable_from_a_member_is_not_admitted(void **state)
{
	run_recovery((struct health_report){ .admitted = true, .broken = BIT(LOCAL) });
	assert_true(try_admit_local_node());
	assert_int_equal(health_group_admission_status(), -EHOSTUNREACH);
}

static void test_daemon_reload_does_not_admit_a_waiting_node(void **state)
{
	struct handover h;

	assert_true(handover_open_save(&h));
	health_group_save_or_restore(&h);
	rewind(h.file);
	h.saving = false;
	health_group_save_or_restore(&h);
	fclose(h.file);
	assert_int_equal(health_group_admission_status(), -EAGAIN);
}

static void test_recovery_does_not_hide_or_delay_a_stall_report(void **state)
{
	local_report.stall = STALL_DISK;
	recover_and_finish_peer_reset();
	assert_int_equal(group.reports[LOCAL].stall, STALL_DISK);
	local_report.stall = STALL_NONE;
	next_check_ms = now_ms() + 100;
	assert_in_range(poll_timeout_ms(), 0, 100);
}

int main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(test_new_node_waits_for_dlm_connection_reset, setup),
		cmocka_unit_test_setup(test_new_node_waits_for_reset_by_first_member, setup),
		cmocka_unit_test_setup(test_new_node_waits_for_member_whose_dlmd_is_down, setup),
		cmocka_unit_test_setup(test_new_node_ignores_nodes_that_do_not_use_dlmd, setup),
		cmocka_unit_test_setup(test_group_query_error_fails_mount_unless_eintr, setup),
		cmocka_unit_test_setup(test_postponed_connection_reset_runs_exactly_once, setup),
		cmocka_unit_test_setup(test_connection_is_reset_before_recovery_finishes, setup),
		cmocka_unit_test_setup(test_health_check_keeps_reporting_a_pending_reset, setup),
		cmocka_unit_test_setup(test_next_recovery_cancels_pending_connection_reset, setup),
		cmocka_unit_test_setup(test_node_unreachable_from_a_member_is_not_admitted, setup),
		cmocka_unit_test_setup(test_daemon_reload_does_not_admit_a_waiting_node, setup),
		cmocka_unit_test_setup(test_recovery_does_not_hide_or_delay_a_stall_report, setup),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
