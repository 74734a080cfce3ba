// SPDX-License-Identifier: GPL-2.0-only
/*
 * Tests when node 1 is in DIRECT_IO_GROUP, and when direct I/O is granted (safety.rst, D5). The
 * groups are simulated: a join takes effect only when the test calls complete_group_join().
 */
#include <errno.h>
#include <string.h>
#include "lib/direct_io.h"
#include "lib/dlm_group.h"
#include "lib/marker_group.h"
#include "vcs-guestd/guestd.h"
#include "test.h"

static struct node node;
static struct guest *const web = node.list.guests;
static struct direct_io_state groups;
static struct marker_group *claim;
static int query_error;

int __wrap_direct_io_query(const char *cluster, struct direct_io_state *state)
{
	*state = groups;
	return query_error;
}

int marker_group_start_join(struct marker_group *marker, const char *cluster)
{
	claim = marker;
	marker->handle = (struct vcs_listener *)marker;
	return 0;
}

bool marker_group_leave(struct marker_group *marker)
{
	marker->handle = NULL;
	marker->is_member = false;
	return true;
}

int marker_group_fd(const struct marker_group *marker)
{
	return marker->handle ? 0 : -1;
}

void marker_group_dispatch(struct marker_group *marker)
{
}

/* Runs the daemon's main loop once. Returns true if node 1 is then in the group, or joining it. */
static bool is_in_group_after_update(void)
{
	direct_io_group_update(&node, "alpha");
	return direct_io_group_fd() >= 0;
}

static void complete_group_join(void)
{
	assert_true(is_in_group_after_update());
	assert_false(node.self.direct_io_granted);
	claim->is_member = true;
}

static void assert_direct_io_denied(const char *reason)
{
	if (node.self.direct_io_granted)
		fail_msg("direct I/O was granted although it is unsafe");
	assert_non_null(strstr(node.direct_io_error, reason));
}

static void direct_io_is_granted_only_after_group_join(void **state)
{
	assert_true(is_in_group_after_update());
	complete_group_join();
	assert_true(is_in_group_after_update());
	assert_true(node.self.direct_io_granted);
}

static void direct_io_is_denied_after_mount_without_dlm_fix(void **state)
{
	complete_group_join();
	direct_io_add_group_member(&groups, DLM_HEALTH_GROUP, 3);
	direct_io_group_update(&node, "alpha");
	assert_direct_io_denied("{node 3} lacks the DLM fix: install vcs-dlm-dkms");
	/*
	 * Node 1 must leave DIRECT_IO_GROUP, because its membership would block mounts on other
	 * nodes.
	 */
	assert_false(is_in_group_after_update());
}

static void later_mount_attempt_does_not_revoke_direct_io(void **state)
{
	complete_group_join();
	assert_true(is_in_group_after_update());
	direct_io_add_group_member(&groups, DLM_HEALTH_GROUP, 3);
	assert_true(is_in_group_after_update());
	assert_true(node.self.direct_io_granted);
	assert_string_equal(node.direct_io_error, "");
}

/*
 * While vcs-dlmd reloads, its node is in the lockspace groups but not in DLM_FIX_GROUP. Other nodes
 * then cannot tell whether that node's DLM has the fix.
 */
static void direct_io_is_denied_if_dlm_fix_status_is_unknown(void **state)
{
	complete_group_join();
	query_error = -ENOMEM;
	direct_io_group_update(&node, "alpha");
	assert_direct_io_denied("cannot determine");
	query_error = 0;
	direct_io_add_group_member(&groups, DLM_GROUP_PREFIX "other", 4);
	assert_false(is_in_group_after_update());
	assert_direct_io_denied("{node 4}");
}

static void hot_plugged_direct_io_disk_makes_host_join_the_group(void **state)
{
	const struct local_status status = { .info = { DOMAIN_RUNNING, .direct_io = true } };

	*web = (struct guest){ .name = "web", .host = 1, .state = GUEST_RUNNING };
	assert_false(is_in_group_after_update());
	assert_int_equal(reconcile_guest(&node.list, web, &status, &node.self).msg, GMSG_UPDATE);
	web->direct_io = guest_uses_direct_io(web, &status);
	direct_io_add_group_member(&groups, DLM_GROUP_PREFIX "gfs", 3);
	complete_group_join();
	assert_true(is_in_group_after_update());
	assert_direct_io_denied("{node 3}");
}

/*
 * Updates the guest list entry of "web" from the domain state @info, advances the clock by half of
 * DIRECT_IO_WAIT_MS, and returns the job that the daemon would run next.
 */
static enum job_kind reconcile_web_guest(struct domain_info info)
{
	struct local_status status = { .info = info, .done = ~0U };

	status.info.state = DOMAIN_RUNNING;
	web->direct_io = guest_uses_direct_io(web, &status);
	web->paused = guest_is_paused_for_direct_io(&status);
	node.now_ms += DIRECT_IO_WAIT_MS / 2;
	direct_io_group_update(&node, "alpha");
	return reconcile_guest(&node.list, web, &status, &node.self).job;
}

static const struct domain_info direct = { .direct_io = true };
static const struct domain_info paused = { .direct_io = true, .paused = true,
					   .has_pause_mark = true };

static void safe_hot_plug_gets_direct_io_without_pausing_guest(void **state)
{
	web->state = GUEST_RUNNING;
	assert_int_equal(reconcile_web_guest((struct domain_info){ 0 }), JOB_NONE);
	assert_false(is_in_group_after_update());
	assert_int_equal(reconcile_web_guest(direct), JOB_NONE);
	complete_group_join();
	assert_int_equal(reconcile_web_guest(direct), JOB_NONE);
	assert_true(node.self.direct_io_granted);
}

static void guest_is_paused_while_direct_io_is_unsafe(void **state)
{
	/* The guest after "virsh resume". */
	const struct domain_info resumed = { .direct_io = true, .has_pause_mark = true };

	web->state = GUEST_RUNNING;
	direct_io_add_group_member(&groups, DLM_GROUP_PREFIX "gfs", 3);
	/*
	 * The guest is paused only after DIRECT_IO_WAIT_MS, because a reload of vcs-dlmd also makes
	 * direct I/O look unsafe briefly.
	 */
	assert_int_equal(reconcile_web_guest(direct), JOB_NONE);
	assert_int_equal(reconcile_web_guest(direct), JOB_NONE);
	assert_int_equal(reconcile_web_guest(direct), JOB_PAUSE);
	assert_int_equal(reconcile_web_guest(paused), JOB_NONE);
	assert_int_equal(reconcile_web_guest(resumed), JOB_PAUSE);
	direct_io_add_group_member(&groups, DLM_FIX_GROUP, 3);
	assert_int_equal(reconcile_web_guest(paused), JOB_NONE);
	complete_group_join();
	assert_int_equal(reconcile_web_guest(paused), JOB_RESUME);
}

static void guest_resumes_once_direct_io_disk_is_detached(void **state)
{
	struct domain_info paused_without_direct_io = { .paused = true, .has_pause_mark = true };

	web->state = GUEST_RUNNING;
	direct_io_add_group_member(&groups, DLM_GROUP_PREFIX "gfs", 3);
	assert_int_equal(reconcile_web_guest(paused_without_direct_io), JOB_RESUME);
}

static void guest_paused_by_admin_or_migrating_is_not_resumed(void **state)
{
	struct domain_info paused_by_admin = { .direct_io = true, .paused = true };

	web->state = GUEST_RUNNING;
	complete_group_join();
	assert_int_equal(reconcile_web_guest(paused_by_admin), JOB_NONE);
	web->state = GUEST_MIGRATING;
	web->peer = 2;
	assert_int_equal(reconcile_web_guest(paused), JOB_NONE);
}

static void host_stays_in_group_during_failover_until_guest_stops(void **state)
{
	*web = (struct guest){
		.name = "web", .host = 2, .state = GUEST_RUNNING, .want_running = true,
		.direct_io = true,
	};
	complete_group_join();
	guest_list_remove_host(&node.list, 2, MOVE_HOST_FAILED, 0);
	assert_true(is_in_group_after_update());
	/* The guest is assigned to node 1, but is not defined in libvirt there yet. */
	web->host = 1;
	web->state = GUEST_ASSIGNED;
	assert_true(guest_uses_direct_io(web, &(struct local_status){ 0 }));
	web->state = GUEST_STOPPED;
	web->want_running = false;
	assert_false(is_in_group_after_update());
	assert_false(node.self.direct_io_granted);
}

static void guest_starts_only_after_direct_io_is_granted(void **state)
{
	const struct local_status status = { .info = { DOMAIN_SHUT_DOWN, .direct_io = true } };

	web->reserved = true;
	assert_int_not_equal(reconcile_guest(&node.list, web, &status, &node.self).job, JOB_START);
	node.self.direct_io_granted = true;
	assert_int_equal(reconcile_guest(&node.list, web, &status, &node.self).job, JOB_START);
}

static void restarted_daemon_stays_in_group_until_guests_are_known(void **state)
{
	*web = (struct guest){ 0 };
	node.knows_all_guests = false;
	assert_true(direct_io_group_rejoin("alpha"));
	assert_false(is_in_group_after_update());
	direct_io_add_group_member(&groups, DIRECT_IO_GROUP, 1);
	assert_true(direct_io_group_rejoin("alpha"));
	if (!is_in_group_after_update())
		fail_msg("the claim was released while a guest may be using direct I/O");
	node.knows_all_guests = true;
	node.tag++;
	assert_true(is_in_group_after_update());
	node.delivered_tag++;
	*web = (struct guest){ .name = "web", .unchecked = host_bit(&node.list, 1) };
	assert_true(is_in_group_after_update());
	web->unchecked = 0;
	assert_false(is_in_group_after_update());
}

/*
 * Nodes 1 and 2 have the DLM fix and a lockspace. The guest "web" is about to start with direct
 * I/O.
 */
static int set_up(void **state)
{
	node = (struct node){ .self.nodeid = 1, .knows_all_guests = true, .list.nr_guests = 1 };
	*web = (struct guest){
		.name = "web", .host = 1, .state = GUEST_STOPPED, .want_running = true,
		.direct_io = true,
	};
	groups = (struct direct_io_state){ 0 };
	for (uint32_t nodeid = 1; nodeid <= 2; nodeid++) {
		guest_list_add_host(&node.list, nodeid);
		direct_io_add_group_member(&groups, DLM_GROUP_PREFIX "gfs", nodeid);
		direct_io_add_group_member(&groups, DLM_FIX_GROUP, nodeid);
	}
	/* Node 5 does not use the DLM. */
	direct_io_add_group_member(&groups, "other", 5);
	query_error = 0;
	return !direct_io_group_leave();
}

#define TEST(name)	cmocka_unit_test_setup(name, set_up)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(direct_io_is_granted_only_after_group_join),
		TEST(direct_io_is_denied_after_mount_without_dlm_fix),
		TEST(later_mount_attempt_does_not_revoke_direct_io),
		TEST(direct_io_is_denied_if_dlm_fix_status_is_unknown),
		TEST(hot_plugged_direct_io_disk_makes_host_join_the_group),
		TEST(safe_hot_plug_gets_direct_io_without_pausing_guest),
		TEST(guest_is_paused_while_direct_io_is_unsafe),
		TEST(guest_resumes_once_direct_io_disk_is_detached),
		TEST(guest_paused_by_admin_or_migrating_is_not_resumed),
		TEST(host_stays_in_group_during_failover_until_guest_stops),
		TEST(guest_starts_only_after_direct_io_is_granted),
		TEST(restarted_daemon_stays_in_group_until_guests_are_known),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
