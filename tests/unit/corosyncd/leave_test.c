// SPDX-License-Identifier: GPL-2.0-only
/* Tests nodes that leave through vcs-corosyncd, and new incarnations that rejoin. */
#include "world.h"
#include "test.h"

static void clean_leave_is_acknowledged(void **state)
{
	u64 seq;

	world_form_cluster(3, false);
	seq = world_request_leave(1, VCS_UB_HOW_CLEAN);
	world_run_heartbeats(5);
	assert_int_equal(sim_kernel(0)->view.nr_members, 2);
	assert_int_equal(sim_kernel(0)->departed[0].reason, VCS_LEAVE_CLEAN);
	assert_int_equal(sim_kernel(1)->nr_results, 1);
	assert_int_equal(sim_kernel(1)->results[0], seq);
	assert_false(node_is_active(world.nodes[1]));
	sim_kernel(1)->no_cluster = true;
	world_run_heartbeats(1);
	assert_int_equal(world.nodes[1]->phase, NODE_UNCLAIMED);
	assert_false(node_is_reconnecting_to_bridge(world.nodes[1]));
}

/* The view changes after the kernel has begun to leave, but before the kernel sends LEAVE. */
static void clean_leave_completes_despite_concurrent_view_change(void **state)
{
	u32 own;

	for (own = 0; own < 2; own++) {
		world_form_cluster(3, false);
		/*
		 * In the second pass, node 2 submits a message. Node 2's kernel begins to leave and
		 * drops the request before the message is delivered.
		 */
		if (own)
			world_queue_msg(1, 'a');
		sim_kernel(1)->leaving = true;
		sim_kernel(1)->nr_requests = 0;
		world_deliver_packets();
		world_request_leave(2, VCS_UB_HOW_CLEAN);
		world_run_heartbeats(5);
		assert_int_equal(sim_kernel(0)->view.generation, 2);
		assert_int_equal(sim_kernel(1)->view.generation, 1);
		world_submit_msg(0, 'b');
		world_deliver_packets();
		assert_int_equal(sim_kernel(0)->nr_msgs, own + 1);
		/*
		 * The daemon must not claim the bridge again: a new CLAIM would abort the pending
		 * LEAVE.
		 */
		assert_int_equal(sim_kernel(1)->nr_resumes, 0);
		world_request_leave(1, VCS_UB_HOW_CLEAN);
		world_run_heartbeats(5);
		assert_int_equal(sim_kernel(1)->nr_results, 1);
		assert_int_equal(sim_kernel(1)->evicted, 0);
		assert_int_equal(sim_kernel(0)->view.generation, 3);
		assert_int_equal(sim_kernel(0)->departed[0].reason, VCS_LEAVE_CLEAN);
	}
}

/* The daemon acknowledges a leave to the kernel only if the other nodes have received the leave. */
static void leave_is_not_acknowledged_unless_peers_received_it(void **state)
{
	world_form_cluster(3, false);
	sim_kernel(1)->fail_at = "PING";
	node_tick(world.nodes[1], 0);
	assert_true(node_is_reconnecting_to_bridge(world.nodes[1]));
	world_request_leave(1, VCS_UB_HOW_CLEAN);
	assert_int_equal(sim_kernel(1)->nr_results, 0);

	/* The leave of a node that has already been evicted is not acknowledged either. */
	world_form_cluster(3, false);
	world_isolate_node(1);
	world_run_heartbeats(5);
	memset(world.blocked, 0, sizeof(world.blocked));
	world_run_heartbeats(3);
	assert_int_equal(sim_kernel(1)->evicted, VCS_LEAVE_FAILED + 1);
	world_request_leave(1, VCS_UB_HOW_CLEAN);
	assert_int_equal(sim_kernel(1)->nr_results, 0);
}

static void peers_treat_forced_leave_as_node_failure(void **state)
{
	u64 seq;

	world_form_cluster(3, false);
	seq = world_request_leave(1, VCS_UB_HOW_FAIL);
	assert_int_equal(sim_kernel(1)->results[0], seq);
	assert_false(node_is_active(world.nodes[1]));
	/* The daemon then leaves the CPG group, which the other nodes notice. */
	node_report_peers_lost(world.nodes[0], BIT_ULL(1));
	node_report_peers_lost(world.nodes[2], BIT_ULL(1));
	world_run_heartbeats(5);
	assert_int_equal(sim_kernel(0)->view.nr_members, 2);
	assert_int_equal(sim_kernel(0)->departed[0].reason, VCS_LEAVE_FAILED);
}

/* After a forced leave, the node's kernel rejoins before the daemon has noticed the leave. */
static void rejoin_after_forced_leave_makes_daemon_release_bridge(void **state)
{
	world_form_cluster(3, false);
	world_request_leave(1, VCS_UB_HOW_FAIL);
	world_request_rejoin(1, 201);
	world_run_heartbeats(1);
	assert_int_equal(world.nodes[1]->phase, NODE_UNCLAIMED);
	assert_false(node_is_reconnecting_to_bridge(world.nodes[1]));
}

static void node_rejoins_after_clean_leave(void **state)
{
	world_form_cluster(3, false);
	world_request_leave(1, VCS_UB_HOW_CLEAN);
	world_run_heartbeats(5);
	world_request_rejoin(1, 201);
	sim_kernel(0)->block_join = true;
	world_run_heartbeats(20);
	assert_int_equal(sim_kernel(0)->view.nr_members, 2);
	sim_kernel(0)->block_join = false;
	world_run_heartbeats(20);
	assert_int_equal(sim_kernel(0)->view.nr_members, 3);
	assert_int_equal(sim_kernel(1)->view.generation, sim_kernel(0)->view.generation);
	assert_true(sim_kernel(1)->quorate);
	world_submit_msg(1, 'z');
	world_deliver_packets();
	world_run_heartbeats(2);
	assert_int_equal(sim_kernel(1)->nr_msgs, 1);
}

/* Node 1's kernel has begun to leave and rejects MAY_JOIN, but has not sent LEAVE yet. */
static void leaving_member_does_not_admit_a_joining_node(void **state)
{
	world_form_cluster(3, false);
	world_request_leave(1, VCS_UB_HOW_CLEAN);
	world_run_heartbeats(5);
	world_request_rejoin(1, 201);
	sim_kernel(0)->fail_at = "MAY_JOIN";
	sim_kernel(0)->fail_with = -ESHUTDOWN;
	sim_kernel(0)->block_join = true;
	world_run_heartbeats(20);
	assert_int_equal(sim_kernel(0)->view.nr_members, 2);
	sim_kernel(0)->block_join = false;
	world_run_heartbeats(20);
	assert_int_equal(sim_kernel(0)->view.nr_members, 3);
}

/*
 * A node rejoins before its old incarnation has been removed from the view. The old incarnation
 * must still be treated as failed.
 */
static void fast_rejoin_marks_old_incarnation_as_failed(void **state)
{
	u32 n;

	world_form_cluster(3, false);
	world_request_rejoin(2, 302);
	sim_kernel(0)->block_join = true;
	world_start_daemon(2);
	world_run_heartbeats(3);
	for (n = 0; n < 2; n++)
		node_report_peers_lost(world.nodes[n], BIT_ULL(2));
	world_run_heartbeats(5);
	assert_int_equal(sim_kernel(0)->view.generation, 2);
	assert_int_equal(sim_kernel(0)->view.nr_members, 2);
	sim_kernel(0)->block_join = false;
	world_run_heartbeats(20);
	assert_int_equal(sim_kernel(0)->view.nr_members, 3);
	assert_int_equal(sim_kernel(2)->members[2].incarnation, 302);
	assert_true(sim_kernel(2)->quorate);
	/* The new incarnation is monitored like any other member. */
	world_isolate_node(2);
	world_run_heartbeats(5);
	assert_int_equal(sim_kernel(0)->view.nr_members, 2);
}

static void join_with_different_grace_period_is_refused(void **state)
{
	world_form_cluster(3, false);
	world_request_leave(1, VCS_UB_HOW_CLEAN);
	world_run_heartbeats(5);
	world_request_rejoin(1, 201);
	sim_kernel(1)->grace_ms = 2 * WORLD_GRACE_MS;
	world_run_heartbeats(15);
	assert_int_equal(sim_kernel(1)->join_error, -EINVAL);
	assert_non_null(strstr(sim_kernel(1)->join_text, "grace= differs"));
	assert_int_equal(sim_kernel(0)->view.nr_members, 2);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(clean_leave_is_acknowledged),
		cmocka_unit_test(clean_leave_completes_despite_concurrent_view_change),
		cmocka_unit_test(leave_is_not_acknowledged_unless_peers_received_it),
		cmocka_unit_test(peers_treat_forced_leave_as_node_failure),
		cmocka_unit_test(rejoin_after_forced_leave_makes_daemon_release_bridge),
		cmocka_unit_test(node_rejoins_after_clean_leave),
		cmocka_unit_test(leaving_member_does_not_admit_a_joining_node),
		cmocka_unit_test(fast_rejoin_marks_old_incarnation_as_failed),
		cmocka_unit_test(join_with_different_grace_period_is_refused),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
