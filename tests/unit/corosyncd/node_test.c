// SPDX-License-Identifier: GPL-2.0-only
/* Tests membership, agreed messages and daemon restarts in a cluster of vcs-corosyncd nodes. */
#include "world.h"
#include "test.h"

static void assert_no_view_or_quorum_change(u32 n)
{
	assert_int_equal(sim_kernel(n)->nr_changes, 0);
	assert_int_equal(sim_kernel(n)->nr_views, 0);
	assert_true(sim_kernel(n)->quorate);
}

/* Asserts that all nodes have delivered the same @nr messages in the same order. */
static void assert_all_delivered_same_msgs(u32 nr)
{
	u32 n;

	for (n = 0; n < world.nr; n++) {
		assert_int_equal(sim_kernel(n)->nr_msgs, nr);
		assert_memory_equal(sim_kernel(n)->msgs, sim_kernel(0)->msgs, nr);
		assert_int_equal(sim_kernel(n)->nr_requests, 0);
	}
}

static void three_nodes_form_a_quorate_cluster(void **state)
{
	world_form_cluster(3, false);
	assert_int_equal(sim_kernel(0)->members[2].nodeid, 3);
	assert_int_equal(sim_kernel(0)->members[2].incarnation, 102);
	assert_int_equal(sim_kernel(0)->view.expected_votes, 3);
	assert_int_equal(sim_kernel(0)->view.quorum, 2);
	assert_int_equal(world.nodes[2]->sm.join_info.machine_id[0], 3);
	assert_int_equal(world.nodes[2]->sm.join_info.load_id, 1003);
	assert_memory_equal(sim_kernel(0)->view.uuid, sim_kernel(2)->view.uuid, VCS_UUID_LEN);
}

static void messages_are_totally_ordered(void **state)
{
	u32 i;

	world_form_cluster(3, false);
	for (i = 0; i < 30; i++)
		world_submit_msg(i % 3, 'a' + i);
	world_deliver_packets();
	world_run_heartbeats(3);
	assert_all_delivered_same_msgs(30);
}

/* One node submits more messages than the state machine accepts at a time. */
static void burst_of_messages_is_delivered(void **state)
{
	u32 i;

	world_form_cluster(3, false);
	for (i = 0; i < 30; i++)
		world_submit_msg(1, 'a' + i);
	world_deliver_packets();
	world_run_heartbeats(3);
	assert_all_delivered_same_msgs(30);
}

/* All SUBMIT requests that the daemon reads in one dispatch are sent in a single packet. */
static void queued_submits_are_sent_in_one_packet(void **state)
{
	u32 i, before;

	world_form_cluster(3, false);
	before = world.nr_sent;
	for (i = 0; i < 5; i++)
		world_queue_msg(1, 'a' + i);
	assert_int_equal(world.nr_sent, before);
	world_submit_msg(1, 'f');
	assert_int_equal(world.nr_sent, before + 1);
	/* No second packet is sent until the first has been delivered. */
	world_submit_msg(1, 'g');
	assert_int_equal(world.nr_sent, before + 1);
	world_deliver_packets();
	assert_all_delivered_same_msgs(7);
}

/* Messages that arrive together are decided together, and delivered in one call. */
static void concurrent_messages_are_delivered_in_batches(void **state)
{
	u32 n, i;

	world_form_cluster(3, false);
	for (n = 0; n < 3; n++) {
		for (i = 0; i < 5; i++)
			world_queue_msg(n, 'a' + 5 * n + i);
		sim_kernel(n)->nr_deliveries = 0;
	}
	world_deliver_packets();
	assert_all_delivered_same_msgs(15);
	/* The coordinator's messages form one batch, and those of the other nodes a second. */
	for (n = 0; n < 3; n++)
		assert_int_equal(sim_kernel(n)->nr_deliveries, 2);
}

static void single_node_delivers_messages(void **state)
{
	u32 i;

	world_form_cluster(1, false);
	for (i = 0; i < 20; i++)
		world_submit_msg(0, i);
	world_run_heartbeats(2);
	assert_all_delivered_same_msgs(20);
}

/*
 * The coordinator delays its own messages in order to batch them with the messages of other nodes.
 * If the other nodes send nothing during that delay, the coordinator sends its next message
 * immediately.
 */
static void coordinator_delays_own_messages_for_batching(void **state)
{
	u32 n, before, sent;

	world_form_cluster(3, false);
	for (n = 0; n < 3; n++)
		world_queue_msg(n, 'a' + n);
	world_deliver_packets();
	assert_all_delivered_same_msgs(3);
	before = sim_kernel(2)->nr_deliveries;
	sent = world.nr_sent;
	world_submit_msg(0, 'd');
	assert_int_equal(world.nr_sent, sent);
	assert_true(node_flush_messages(world.nodes[0]) > 0);
	world_submit_msg(1, 'e');
	world_submit_msg(2, 'f');
	world_deliver_packets();
	assert_all_delivered_same_msgs(6);
	assert_int_equal(sim_kernel(2)->nr_deliveries, before + 1);

	/* No other node submits a message while 'g' is delayed, so 'h' is then sent immediately. */
	sent = world.nr_sent;
	world_submit_msg(0, 'g');
	assert_int_equal(world.nr_sent, sent);
	world_deliver_packets();
	assert_all_delivered_same_msgs(7);
	sent = world.nr_sent;
	world_submit_msg(0, 'h');
	assert_true(world.nr_sent > sent);
	world_deliver_packets();
	assert_all_delivered_same_msgs(8);
}

static void daemon_restart_changes_neither_view_nor_quorum(void **state)
{
	u32 n;

	for (n = 0; n < 3; n++) {
		world_form_cluster(3, false);
		world_submit_msg(1, 'x');
		world_deliver_packets();
		world_start_daemon(n);
		/* The daemon is down for less than the grace period. */
		world_run_heartbeats(1);
		world_run_heartbeats(10);
		assert_int_equal(sim_kernel(n)->nr_resumes, 1);
		assert_int_equal(world.claimed[n], 2);
		assert_no_view_or_quorum_change(0);
		assert_no_view_or_quorum_change(1);
		assert_no_view_or_quorum_change(2);
		world_submit_msg(n, 'y');
		world_deliver_packets();
		world_run_heartbeats(3);
		assert_all_delivered_same_msgs(2);
	}
}

static void restart_of_all_daemons_changes_neither_view_nor_quorum(void **state)
{
	u32 n;

	world_form_cluster(3, false);
	world_submit_msg(1, 'x');
	world_deliver_packets();
	for (n = 0; n < 3; n++)
		world_start_daemon(n);
	world_run_heartbeats(10);
	for (n = 0; n < 3; n++)
		assert_no_view_or_quorum_change(n);
	world_submit_msg(2, 'y');
	world_deliver_packets();
	world_run_heartbeats(3);
	assert_all_delivered_same_msgs(2);
}

static void node_without_daemon_is_evicted_after_grace_period(void **state)
{
	struct node *node;

	world_form_cluster(3, false);
	node = world.nodes[2];
	world.nodes[2] = NULL;
	world_kill_daemon(2);
	/* The node is declared failed after 15 s: bridge deadline, grace period and a margin. */
	world_run_heartbeats(70);
	assert_no_view_or_quorum_change(0);
	world_run_heartbeats(10);
	assert_int_equal(sim_kernel(0)->view.generation, 2);
	assert_int_equal(sim_kernel(0)->view.nr_members, 2);
	assert_int_equal(sim_kernel(0)->departed[0].nodeid, 3);
	assert_int_equal(sim_kernel(0)->departed[0].reason, VCS_LEAVE_FAILED);
	/* The restarted daemon receives the eviction and immediately reports it to its kernel. */
	world.nodes[2] = node;
	world_start_daemon(2);
	world_run_heartbeats(5);
	assert_int_equal(sim_kernel(2)->evicted, VCS_LEAVE_FAILED + 1);
	assert_false(sim_kernel(2)->quorate);
	assert_int_equal(sim_kernel(2)->view.generation, 1);
}

/* No message is lost, regardless of the bridge command during which the daemon dies. */
static void daemon_crash_during_any_command_loses_no_message(void **state)
{
	static const char * const cmds[] = {
		"PING", "STORE", "DELIVER", "QUORATE", "RESUME", "VIEW",
	};
	u32 i, n, pass;

	for (i = 0; i < ARRAY_SIZE(cmds); i++) {
		for (n = 0; n < 3; n++) {
			world_form_cluster(3, false);
			for (pass = 0; pass < 4; pass++) {
				sim_kernel(n)->die_at = cmds[i];
				world_submit_msg(n, 'a' + pass);
				world_submit_msg((n + 1) % 3, 'A' + pass);
				world_deliver_packets();
				world_run_heartbeats(1);
				world_start_daemon(n);
				world_run_heartbeats(4);
			}
			world_run_heartbeats(5);
			assert_all_delivered_same_msgs(8);
			assert_int_equal(sim_kernel(n)->view.generation, 1);
			assert_true(sim_kernel(n)->quorate);
		}
	}
}

static void daemon_claims_bridge_again_after_enomem(void **state)
{
	static const char * const cmds[] = {
		"PING", "STORE", "DELIVER",
	};
	u32 i, n;

	for (i = 0; i < ARRAY_SIZE(cmds); i++) {
		for (n = 0; n < 3; n++) {
			world_form_cluster(3, false);
			sim_kernel(n)->fail_at = cmds[i];
			world_submit_msg(n, 'a');
			world_submit_msg((n + 1) % 3, 'A');
			world_deliver_packets();
			world_run_heartbeats(4);
			assert_all_delivered_same_msgs(2);
			assert_true(sim_kernel(n)->quorate);
			assert_int_equal(sim_kernel(n)->nr_resumes, 1);
			assert_no_view_or_quorum_change(n);
		}
	}
	/* A node that is quorate by itself resumes immediately. */
	world_form_cluster(1, false);
	sim_kernel(0)->fail_at = "DELIVER";
	world_submit_msg(0, 'a');
	world_run_heartbeats(4);
	assert_all_delivered_same_msgs(1);
	assert_int_equal(sim_kernel(0)->nr_resumes, 1);

	world_form_cluster(3, false);
	sim_kernel(1)->fail_at = "VIEW";
	world_isolate_node(2);
	world_run_heartbeats(6);
	assert_int_equal(sim_kernel(1)->nr_resumes, 1);
	assert_int_equal(sim_kernel(1)->view.generation, 2);
	assert_true(sim_kernel(1)->quorate);
}

/*
 * -ENOENT from a bridge command ends the incarnation only if the error refers to the cluster, which
 * means that the cluster no longer exists in the local kernel.
 */
static void node_stays_member_after_enoent_from_bridge_command(void **state)
{
	static const char * const cmds[] = { "SUSPECT", "DELIVER", "STORE" };
	u32 i;

	for (i = 0; i < ARRAY_SIZE(cmds); i++) {
		world_form_cluster(3, false);
		sim_kernel(1)->fail_at = cmds[i];
		sim_kernel(1)->fail_with = -ENOENT;
		world_submit_msg(1, 'a');
		world_isolate_node(2);
		world_run_heartbeats(1);
		assert_true(node_is_active(world.nodes[1]) ||
			    node_is_reconnecting_to_bridge(world.nodes[1]));
		world_run_heartbeats(8);
		assert_null(sim_kernel(1)->fail_at);
		assert_int_equal(sim_kernel(1)->view.generation, 2);
		assert_true(sim_kernel(1)->quorate);
	}
	sim_kernel(1)->fail_at = "PING";
	sim_kernel(1)->fail_with = -ENOPROTOOPT;
	world_run_heartbeats(1);
	assert_false(node_is_reconnecting_to_bridge(world.nodes[1]));
}

/* The daemon of the sender, or of another node, dies while it is delivering a batch. */
static void daemon_crash_during_batch_delivery_loses_no_message(void **state)
{
	u32 n, after, i;

	for (n = 0; n < 3; n++) {
		for (after = 0; after < 4; after++) {
			world_form_cluster(3, false);
			world.drop_type = CMAN_MSG_SUBMIT;
			for (i = 0; i < 4; i++)
				world_submit_msg(2, 'a' + i);
			world_deliver_packets();
			world.drop_type = 0;
			sim_kernel(n)->die_at = "DELIVER";
			sim_kernel(n)->die_after = after;
			world_run_heartbeats(2);
			assert_int_equal(sim_kernel(n)->nr_msgs, after);
			world_start_daemon(n);
			world_run_heartbeats(10);
			assert_all_delivered_same_msgs(4);
			assert_no_view_or_quorum_change(n);
		}
	}
}

static void restarted_daemon_publishes_view_interrupted_by_crash(void **state)
{
	world_form_cluster(3, false);
	sim_kernel(1)->die_at = "VIEW";
	world_isolate_node(2);
	world_run_heartbeats(5);
	assert_int_equal(sim_kernel(0)->view.generation, 2);
	assert_int_equal(sim_kernel(1)->view.generation, 1);
	/* The new daemon reports the view that was decided before its predecessor died. */
	world_start_daemon(1);
	world_run_heartbeats(30);
	assert_int_equal(sim_kernel(1)->view.generation, 2);
	assert_int_equal(sim_kernel(1)->view.nr_members, 2);
	assert_int_equal(sim_kernel(1)->nr_views, 1);
	assert_true(sim_kernel(1)->quorate);
	assert_int_equal(sim_kernel(1)->evicted, 0);
}

static void node_joins_despite_daemon_crash_during_first_view(void **state)
{
	world_create_nodes(3, false);
	sim_kernel(1)->die_at = "VIEW";
	world_run_heartbeats(30);
	assert_int_equal(sim_kernel(1)->view.generation, 0);
	assert_int_equal(sim_kernel(0)->view.generation, 1);
	world_start_daemon(1);
	world_run_heartbeats(10);
	assert_int_equal(sim_kernel(1)->view.generation, 1);
	assert_true(sim_kernel(1)->quorate);
}

/*
 * While the cluster is forming, a slow daemon loses ownership of the bridge before making a Paxos
 * promise. The daemon claims the bridge again, and the cluster must still form.
 */
static void cluster_forms_despite_loss_of_bridge_ownership(void **state)
{
	u32 beats, n;

	for (beats = 1; beats < 25; beats++) {
		world_create_nodes(3, false);
		world_run_heartbeats(beats);
		world_kill_daemon(0);
		world_run_heartbeats(50);
		for (n = 0; n < 3; n++) {
			assert_int_equal(sim_kernel(n)->view.generation, 1);
			assert_true(sim_kernel(n)->quorate);
		}
	}
}

/* If a node fails to store protocol state in the kernel, it must not send that state to peers. */
static void protocol_state_is_not_sent_if_store_command_fails(void **state)
{
	u32 sent;

	world_form_cluster(3, false);
	sim_kernel(1)->die_at = "STORE";
	sent = world.nr_sent;
	world_submit_msg(0, 'x');
	sent = world.nr_sent - sent;
	/* Node 2's STORE fails, so it cannot accept the message. Nodes 1 and 3 are a majority. */
	world_deliver_packets();
	assert_int_equal(world.nodes[1]->phase, NODE_UNCLAIMED);
	assert_string_equal(sim_kernel(1)->last_cmd, "STORE");
	assert_int_equal(sim_kernel(0)->nr_msgs, 1);
	assert_int_equal(sim_kernel(1)->nr_msgs, 0);
	assert_true(sent > 0);
}

static void lost_checkpoint_causes_eviction(void **state)
{
	struct vcs_bridge *k = sim_kernel(1);

	/* The stored state is missing, damaged, or does not match what the kernel has seen. */
	for (u32 i = 0; i < 2 * 8; i++) {
		u32 fault = i / 2;

		world_form_cluster(3, false);
		/* Cover both a view and a message as the last decision. */
		while ((i % 2 || fault >= 6) && k->position < 2) {
			world_submit_msg(1, 'x');
			world_deliver_packets();
		}
		k->stored_len = fault == 0 ? 0 : k->stored_len - (fault == 1);
		k->stored[0] += fault == 2;
		k->incarnation += fault == 3;
		k->view.uuid[0] += fault == 4;
		k->view.generation += fault == 5;
		k->position += fault == 6 ? 1 : fault == 7 ? -2 : 0;
		world_start_daemon(1);
		world_run_heartbeats(1);
		assert_int_equal(k->evicted, VCS_LEAVE_INCONSISTENT + 1);
	}
}

/*
 * The checkpoint is corrupted after the node has made a Paxos promise, but before the node's first
 * view.
 */
static void lost_checkpoint_while_forming_causes_eviction(void **state)
{
	u32 i;

	world_create_nodes(3, false);
	world.drop_type = CMAN_MSG_FORM_ACCEPTED;
	for (i = 0; i < 30 && !sim_kernel(1)->stored_len; i++)
		world_run_heartbeats(1);
	assert_int_not_equal(sim_kernel(1)->stored_len, 0);
	sim_kernel(1)->stored[0]++;
	world_start_daemon(1);
	world_run_heartbeats(1);
	assert_int_equal(sim_kernel(1)->evicted, VCS_LEAVE_INCONSISTENT + 1);
}

/* However the checkpoint is corrupted, the node either continues or is evicted. */
static void corrupt_checkpoint_neither_crashes_daemon_nor_changes_view(void **state)
{
	static u8 saved[VCS_USERBRIDGE_STATE_MAX];
	u64 generation;
	size_t len, i;

	world_form_cluster(3, false);
	world_submit_msg(1, 'x');
	world_deliver_packets();
	len = sim_kernel(1)->stored_len;
	memcpy(saved, sim_kernel(1)->stored, len);
	generation = sim_kernel(1)->view.generation;
	assert_true(len > 100);
	for (i = 0; i < 2 * len; i++) {
		memcpy(sim_kernel(1)->stored, saved, len);
		sim_kernel(1)->stored_len = i < len ? len : i - len;
		sim_kernel(1)->stored[i % len] ^= 1 << (i % 8);
		sim_kernel(1)->evicted = 0;
		world_start_daemon(1);
		world_run_heartbeats(1);
		assert_true(sim_kernel(1)->evicted ||
			    world.nodes[1]->phase == NODE_ACTIVE ||
			    world.nodes[1]->phase == NODE_UNCLAIMED);
		assert_int_equal(sim_kernel(1)->view.generation, generation);
	}
}

static void isolated_node_is_evicted(void **state)
{
	world_form_cluster(3, false);
	world_isolate_node(2);
	/* The minority loses quorum immediately. */
	assert_false(sim_kernel(2)->quorate);
	world_run_heartbeats(5);
	assert_int_equal(sim_kernel(0)->view.generation, 2);
	assert_int_equal(sim_kernel(1)->view.nr_members, 2);
	assert_true(sim_kernel(1)->quorate);
	assert_int_equal(sim_kernel(2)->view.generation, 1);
	/* The partition heals, and the node learns of its eviction. */
	memset(world.blocked, 0, sizeof(world.blocked));
	world_run_heartbeats(3);
	assert_int_equal(sim_kernel(2)->evicted, VCS_LEAVE_FAILED + 1);
}

/* The coordinator dies between ACCEPT and DECIDE. A value that only one peer accepted survives. */
static void accepted_paxos_value_survives_coordinator_failure(void **state)
{
	u32 n;

	world_form_cluster(3, false);
	/* The proposed value is the coordinator's leave. Only node 3 receives the ACCEPT. */
	world.blocked[0] = BIT_ULL(1);
	world.drop_type = CMAN_MSG_ACCEPTED;
	world_request_leave(0, VCS_UB_HOW_CLEAN);
	assert_int_equal(sim_kernel(2)->view.generation, 1);
	world_isolate_node(0);
	world.drop_type = 0;
	world_run_heartbeats(8);
	for (n = 1; n < 3; n++) {
		assert_int_equal(sim_kernel(n)->view.generation, 2);
		assert_int_equal(sim_kernel(n)->departed[0].nodeid, 1);
		assert_int_equal(sim_kernel(n)->departed[0].reason, VCS_LEAVE_CLEAN);
	}
}

static void messages_submitted_in_an_old_view_are_discarded(void **state)
{
	world_form_cluster(3, false);
	world.drop_type = CMAN_MSG_SUBMIT;
	world_submit_msg(1, 'x');
	world_deliver_packets();
	world_isolate_node(2);
	world_run_heartbeats(5);
	assert_int_equal(sim_kernel(1)->view.generation, 2);
	world.drop_type = 0;
	/* A late SUBMIT from the old view is discarded as well. */
	node_ops.submit(sim_kernel(1), 99, 1, "x", 2, world.nodes[1]);
	world_run_heartbeats(5);
	assert_int_equal(sim_kernel(1)->nr_msgs, 0);
	world_submit_msg(1, 'y');
	world_deliver_packets();
	world_run_heartbeats(2);
	assert_int_equal(sim_kernel(0)->nr_msgs, sim_kernel(1)->nr_msgs);
	assert_int_equal(sim_kernel(1)->nr_requests, 0);
	assert_int_equal(sim_kernel(1)->nr_msgs, 1);
	assert_int_equal(sim_kernel(1)->msgs[0], 'y');
}

static void two_node_view_change_waits_until_peer_is_fenced(void **state)
{
	world_form_cluster(2, true);
	world_isolate_node(1);
	world_run_heartbeats(3);
	assert_false(sim_kernel(0)->quorate);
	assert_int_equal(sim_kernel(0)->fence_nodeid, 2);
	assert_int_equal(sim_kernel(0)->fence_delay_ms, 0);
	/* Each node tries to fence the other; the node with the lower ID has no fence delay. */
	assert_int_equal(sim_kernel(1)->fence_nodeid, 1);
	assert_int_not_equal(sim_kernel(1)->fence_delay_ms, 0);
	assert_int_equal(sim_kernel(0)->view.generation, 1);
	/* An unknown fence result is treated as a failure. */
	world_deliver_fence_result(0, VCS_FENCE_UNKNOWN);
	assert_int_equal(sim_kernel(0)->nr_results, 1);
	world_run_heartbeats(60);
	assert_int_equal(sim_kernel(0)->view.generation, 1);
	assert_int_not_equal(sim_kernel(0)->fence_cookie, 0);
	/* A new daemon ignores the result of its predecessor's fence request. */
	world_start_daemon(0);
	world_run_heartbeats(1);
	world_deliver_fence_result(0, VCS_FENCE_SUCCESS);
	assert_int_equal(sim_kernel(0)->view.generation, 1);
	world_run_heartbeats(80);
	assert_int_not_equal(sim_kernel(0)->fence_cookie, 0);
	world_deliver_fence_result(0, VCS_FENCE_SUCCESS);
	world_run_heartbeats(2);
	assert_int_equal(sim_kernel(0)->view.generation, 2);
	assert_int_equal(sim_kernel(0)->view.nr_members, 1);
	assert_true(sim_kernel(0)->quorate);
}

/*
 * Whether a node may join depends on whether the kernel can fence, which depends on quorum. So when
 * corosync's quorum changes, the state machine must check the joining nodes again.
 */
static void node_quorum_requires_corosync_quorum(void **state)
{
	u64 seq;

	world_form_cluster(3, false);
	seq = world.nodes[0]->sm.quorate.seq;
	node_set_corosync_quorate(world.nodes[0], false);
	assert_int_not_equal(world.nodes[0]->sm.quorate.seq, seq);
	assert_false(sim_kernel(0)->quorate);
	world_run_heartbeats(3);
	assert_false(sim_kernel(0)->quorate);
	node_set_corosync_quorate(world.nodes[0], true);
	assert_true(sim_kernel(0)->quorate);
}

/*
 * In a two-node cluster, node 1 has no fence delay and would normally win the fence race. Here node
 * 1's corosync has failed, so node 1 must not fence the healthy node 2.
 */
static void node_with_failed_corosync_loses_the_fence_race(void **state)
{
	world_form_cluster(2, true);
	node_set_corosync_quorate(world.nodes[0], false);
	world_isolate_node(1);
	world_run_heartbeats(20);
	assert_int_equal(sim_kernel(0)->fence_nodeid, 0);
	assert_int_equal(sim_kernel(1)->fence_nodeid, 1);
	world_deliver_fence_result(1, VCS_FENCE_SUCCESS);
	world_run_heartbeats(2);
	assert_int_equal(sim_kernel(1)->view.generation, 2);
	assert_true(sim_kernel(1)->quorate);
	assert_int_equal(sim_kernel(0)->view.generation, 1);
}

/*
 * All nodes are partitioned from each other, and node 3 reconnects last. corosync stays inquorate
 * until all nodes are back, and node 3 must not be evicted during that time.
 */
static void temporary_isolation_of_all_nodes_evicts_none(void **state)
{
	u32 n;

	world_form_cluster(3, false);
	for (n = 0; n < 3; n++)
		node_set_corosync_quorate(world.nodes[n], false);
	for (n = 0; n < 3; n++)
		world_isolate_node(n);
	world_run_heartbeats(10);
	world.blocked[0] = BIT_ULL(2);
	world.blocked[1] = BIT_ULL(2);
	world_run_heartbeats(10);
	memset(world.blocked, 0, sizeof(world.blocked));
	for (n = 0; n < 3; n++)
		node_set_corosync_quorate(world.nodes[n], true);
	world_run_heartbeats(20);
	for (n = 0; n < 3; n++) {
		assert_int_equal(sim_kernel(n)->view.generation, 1);
		assert_int_equal(sim_kernel(n)->evicted, 0);
		assert_true(sim_kernel(n)->quorate);
	}
	/* A node that stays partitioned from a quorate majority is removed. */
	world_isolate_node(2);
	world_run_heartbeats(3);
	assert_int_equal(sim_kernel(0)->view.generation, 2);
}

/*
 * The daemon dies while it delivers message 'a'. The next daemon accepts message 'b' before
 * delivering 'a', and then dies too. Neither message may be lost.
 */
static void second_daemon_crash_before_resume_loses_no_message(void **state)
{
	world_form_cluster(3, false);
	sim_kernel(2)->die_at = "DELIVER";
	world_submit_msg(0, 'a');
	world_deliver_packets();
	assert_int_equal(sim_kernel(2)->nr_msgs, 0);
	world_start_daemon(2);
	node_tick(world.nodes[2], 0);
	world_submit_msg(0, 'b');
	world_deliver_packets();
	assert_true(sim_kernel(2)->suspended);
	world_start_daemon(2);
	world_run_heartbeats(10);
	assert_all_delivered_same_msgs(2);
	assert_no_view_or_quorum_change(2);
}

static void quorum_loss_reason_names_corosync_or_unreachable_nodes(void **state)
{
	world_form_cluster(3, false);
	node_set_corosync_quorate(world.nodes[0], false);
	assert_non_null(strstr(sim_kernel(0)->quorum_reason, "corosync"));
	world_isolate_node(1);
	world_isolate_node(2);
	world_run_heartbeats(3);
	assert_null(strstr(sim_kernel(0)->quorum_reason, "corosync"));
	assert_non_null(strstr(sim_kernel(0)->quorum_reason, "unreachable: {node 2,3}"));
}

static void join_waits_until_corosync_is_running(void **state)
{
	world_create_nodes(3, false);
	world.no_corosync = true;
	world_run_heartbeats(5);
	assert_int_equal(world.nodes[0]->phase, NODE_IDLE);
	assert_int_equal(sim_kernel(0)->join_error, 0);
	world.no_corosync = false;
	world_run_heartbeats(30);
	assert_int_equal(sim_kernel(0)->view.generation, 1);
}

/* The netlink socket overruns, and meanwhile the daemon loses ownership of the cluster. */
static void daemon_claims_bridge_again_after_netlink_overrun(void **state)
{
	world_form_cluster(3, false);
	sim_kernel(1)->die_at = "dispatch";
	node_dispatch_kernel_requests(world.nodes[1]);
	sim_kernel(1)->die_at = NULL;
	assert_int_equal(world.nodes[1]->phase, NODE_UNCLAIMED);
	assert_true(node_is_reconnecting_to_bridge(world.nodes[1]));
	world_run_heartbeats(5);
	assert_int_equal(sim_kernel(1)->nr_resumes, 1);
	assert_no_view_or_quorum_change(1);
}

static void two_node_option_is_refused_with_one_node(void **state)
{
	world_create_nodes(1, true);
	world_run_heartbeats(2);
	assert_int_equal(sim_kernel(0)->join_error, -EINVAL);
	assert_non_null(strstr(sim_kernel(0)->join_text, "two_node"));
}

/*
 * A node whose own corosync hangs or has only just recovered must not fence its peer, because the
 * peer may be healthy.
 */
static void node_with_stalled_corosync_does_not_fence(void **state)
{
	world_form_cluster(2, true);
	world.blocked[0] = BIT_ULL(0);
	world_run_heartbeats(6);
	world_isolate_node(1);
	world_run_heartbeats(20);
	assert_int_equal(sim_kernel(0)->fence_nodeid, 0);
	node_set_corosync_quorate(world.nodes[0], false);
	world.blocked[0] &= ~BIT_ULL(0);
	world_run_heartbeats(20);
	node_set_corosync_quorate(world.nodes[0], true);
	world_run_heartbeats(DEAD_THRESHOLD - 1);
	assert_int_equal(sim_kernel(0)->fence_nodeid, 0);
	world_run_heartbeats(20);
	assert_int_equal(sim_kernel(0)->fence_nodeid, 2);
}

/* If the kernel rejects the FENCE command, the peer is not treated as fenced (safety.rst, S3). */
static void peer_is_not_removed_if_fence_command_fails(void **state)
{
	world_form_cluster(2, true);
	sim_kernel(0)->fail_at = "FENCE";
	world_isolate_node(1);
	world_run_heartbeats(60);
	assert_null(sim_kernel(0)->fail_at);
	assert_int_equal(sim_kernel(0)->view.generation, 1);
}

/*
 * If the kernel of a joining node has no record of the failed incarnation, the node may be a clone.
 * The failed incarnation may still be running, so it must be fenced (safety.rst, S5).
 */
static void join_of_a_clone_does_not_mark_failed_node_as_fenced(void **state)
{
	/*
	 * In the second pass, the joining node is not a clone, but its previous incarnation still
	 * has a filesystem mounted. That incarnation must be fenced too.
	 */
	for (u32 mounted = 0; mounted < 2; mounted++) {
		world_form_cluster(3, false);
		world_isolate_node(2);
		world_run_heartbeats(30);
		assert_int_equal(sim_kernel(0)->view.nr_fenced, 0);
		world_request_rejoin(2, 302);
		sim_kernel(2)->mounted = mounted;
		if (!mounted)
			sim_kernel(2)->prev_incarnation = 0;
		world_start_daemon(2);
		memset(world.blocked, 0, sizeof(world.blocked));
		world_run_heartbeats(30);
		assert_int_equal(sim_kernel(0)->members[2].incarnation, 302);
		assert_int_equal(sim_kernel(0)->join_nodeid, 3);
		assert_false(sim_kernel(0)->join_prev_fenced);
		assert_false(sim_kernel(0)->members[2].prev_fenced);
	}
}

/*
 * The daemon ignores a JOIN request whose incarnation is older than the incarnation in the CLAIM
 * reply.
 */
static void join_request_of_an_old_incarnation_is_ignored(void **state)
{
	world_create_nodes(3, false);
	node_tick(world.nodes[0], 0);
	node_ops.join(sim_kernel(0), 1, sim_kernel(0)->incarnation - 1, "", world.nodes[0]);
	node_tick(world.nodes[0], 0);
	assert_int_equal(world.nodes[0]->phase, NODE_IDLE);
}

static void restarted_daemon_restores_the_cluster_options(void **state)
{
	struct cman_config before, *config;

	for (u32 i = 0; i < 3; i++) {
		world_form_cluster(2, i == 0);
		config = &world.nodes[0]->sm.config;
		config->wait_for_all = i == 1;
		config->reboot_fences = i == 2;
		config->hold_ms++;
		memcpy(&before, config, sizeof(before));
		world_submit_msg(0, 'x');
		world_start_daemon(0);
		world_run_heartbeats(1);
		assert_memory_equal(config, &before, sizeof(before));
	}
}

/*
 * After a new CLAIM, the node must remain inquorate if it cannot reach any other member, or if its
 * corosync is not quorate.
 */
static void resumed_node_without_majority_stays_inquorate(void **state)
{
	for (u32 isolated = 0; isolated < 2; isolated++) {
		world_form_cluster(3, false);
		sim_kernel(0)->fail_at = "PING";
		world_run_heartbeats(1);
		world.blocked[1] = isolated;
		world.blocked[2] = isolated;
		node_set_corosync_quorate(world.nodes[0], isolated);
		world_run_heartbeats(30);
		node_set_corosync_quorate(world.nodes[0], isolated);
		assert_false(sim_kernel(0)->suspended || sim_kernel(0)->quorate);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(three_nodes_form_a_quorate_cluster),
		cmocka_unit_test(messages_are_totally_ordered),
		cmocka_unit_test(burst_of_messages_is_delivered),
		cmocka_unit_test(queued_submits_are_sent_in_one_packet),
		cmocka_unit_test(concurrent_messages_are_delivered_in_batches),
		cmocka_unit_test(single_node_delivers_messages),
		cmocka_unit_test(coordinator_delays_own_messages_for_batching),
		cmocka_unit_test(daemon_restart_changes_neither_view_nor_quorum),
		cmocka_unit_test(restart_of_all_daemons_changes_neither_view_nor_quorum),
		cmocka_unit_test(node_without_daemon_is_evicted_after_grace_period),
		cmocka_unit_test(daemon_crash_during_any_command_loses_no_message),
		cmocka_unit_test(daemon_claims_bridge_again_after_enomem),
		cmocka_unit_test(node_stays_member_after_enoent_from_bridge_command),
		cmocka_unit_test(daemon_crash_during_batch_delivery_loses_no_message),
		cmocka_unit_test(restarted_daemon_publishes_view_interrupted_by_crash),
		cmocka_unit_test(node_joins_despite_daemon_crash_during_first_view),
		cmocka_unit_test(cluster_forms_despite_loss_of_bridge_ownership),
		cmocka_unit_test(protocol_state_is_not_sent_if_store_command_fails),
		cmocka_unit_test(lost_checkpoint_causes_eviction),
		cmocka_unit_test(lost_checkpoint_while_forming_causes_eviction),
		cmocka_unit_test(corrupt_checkpoint_neither_crashes_daemon_nor_changes_view),
		cmocka_unit_test(isolated_node_is_evicted),
		cmocka_unit_test(accepted_paxos_value_survives_coordinator_failure),
		cmocka_unit_test(messages_submitted_in_an_old_view_are_discarded),
		cmocka_unit_test(two_node_view_change_waits_until_peer_is_fenced),
		cmocka_unit_test(node_quorum_requires_corosync_quorum),
		cmocka_unit_test(node_with_failed_corosync_loses_the_fence_race),
		cmocka_unit_test(node_with_stalled_corosync_does_not_fence),
		cmocka_unit_test(peer_is_not_removed_if_fence_command_fails),
		cmocka_unit_test(join_of_a_clone_does_not_mark_failed_node_as_fenced),
		cmocka_unit_test(join_request_of_an_old_incarnation_is_ignored),
		cmocka_unit_test(restarted_daemon_restores_the_cluster_options),
		cmocka_unit_test(resumed_node_without_majority_stays_inquorate),
		cmocka_unit_test(temporary_isolation_of_all_nodes_evicts_none),
		cmocka_unit_test(second_daemon_crash_before_resume_loses_no_message),
		cmocka_unit_test(quorum_loss_reason_names_corosync_or_unreachable_nodes),
		cmocka_unit_test(join_waits_until_corosync_is_running),
		cmocka_unit_test(daemon_claims_bridge_again_after_netlink_overrun),
		cmocka_unit_test(two_node_option_is_refused_with_one_node),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
