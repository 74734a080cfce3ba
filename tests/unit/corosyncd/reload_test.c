// SPDX-License-Identifier: GPL-2.0-only
/* Tests changes to corosync's nodelist, and the file in which vcs-corosyncd stores the nodelist. */
#include <errno.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>
#include "vcs-corosyncd/nodelist_file.h"
#include "world.h"
#include "test.h"

/* Enough heartbeats for any nodelist change to complete. */
#define CHANGE_HEARTBEATS	40

static struct world_host *sim_host(u32 n)
{
	return &world.hosts[n];
}

static u64 active_nodelist_version(u32 n)
{
	return world.nodes[n]->sm.config.nodes.version;
}

static u64 stored_nodelist_version(u32 n)
{
	struct cman_config config = { .two_node = true };

	assert_true(nodelist_decode(&config, sim_host(n)->file, sim_host(n)->len, WORLD_GRACE_MS));
	/* The stored nodelist overrides the two_node setting in corosync.conf. */
	assert_false(config.two_node);
	return config.nodes.version;
}

static void assert_logged(u32 n, const char *text)
{
	if (!strstr(sim_host(n)->log, text))
		fail_msg("node %u has not logged \"%s\":\n%s", n + 1, text, sim_host(n)->log);
}

/*
 * Makes the nodes in @on reload a corosync.conf that lists the nodes in @nodelist. Both are
 * bitmaps: 0x7 means nodes 1 to 3.
 */
static void reload_corosync_conf(u64 on, u64 nodelist)
{
	u32 n;

	cman_for_each(n, on) {
		sim_host(n)->nodelist = nodelist;
		if (world.nodes[n])
			node_on_conf_reload(world.nodes[n]);
	}
}

static void power_off_node(u32 n)
{
	free(world.nodes[n]);
	world.nodes[n] = NULL;
}

static void power_on_node(u32 n)
{
	u32 other;

	world.nr = max_t(u32, world.nr, n + 1);
	world.blocked[n] = 0;
	for (other = 0; other < world.nr; other++)
		world.blocked[other] &= ~BIT_ULL(n);
	world_request_rejoin(n, world.now + n);
	world_start_daemon(n);
}

static void leave_and_power_off(u32 n)
{
	world_request_leave(n, VCS_UB_HOW_CLEAN);
	world_run_heartbeats(10);
	power_off_node(n);
}

static void assert_quorate(u64 members, u32 expected_votes)
{
	u32 n;

	cman_for_each(n, members) {
		assert_int_equal(sim_kernel(n)->evicted, 0);
		assert_int_equal(sim_kernel(n)->view.nr_members, cman_set_weight(members));
		assert_int_equal(sim_kernel(n)->view.expected_votes, expected_votes);
		assert_true(sim_kernel(n)->quorate);
	}
}

static void form_cluster_and_add_fourth_node(void)
{
	world_form_cluster(3, false);
	reload_corosync_conf(0xf, 0xf);
	world_run_heartbeats(CHANGE_HEARTBEATS);
	power_on_node(3);
	world_run_heartbeats(CHANGE_HEARTBEATS);
	assert_quorate(0xf, 4);
}

static void node_is_added_and_removed(void **state)
{
	form_cluster_and_add_fourth_node();
	assert_int_equal(stored_nodelist_version(3), 2);
	assert_logged(0, "nodelist version 2 matches corosync.conf");
	leave_and_power_off(3);
	reload_corosync_conf(0x7, 0x7);
	world_run_heartbeats(CHANGE_HEARTBEATS);
	assert_quorate(0x7, 3);
	assert_int_equal(world.nodes[0]->sm.all, 0x7);
	assert_int_equal(stored_nodelist_version(0), 6);

	/*
	 * The removed node detects its removal, does not disturb the cluster, and can be added
	 * again.
	 */
	power_on_node(3);
	world_run_heartbeats(CHANGE_HEARTBEATS);
	assert_quorate(0x7, 3);
	assert_logged(3, "this node was removed");
	assert_int_equal(stored_nodelist_version(3), 6);
	reload_corosync_conf(0x7, 0xf);
	world_run_heartbeats(2 * CHANGE_HEARTBEATS);
	assert_quorate(0xf, 4);
}

/* No node is added or removed while the corosync.conf of one member has a different nodelist. */
static void nodelist_change_waits_until_all_members_reload(void **state)
{
	world_form_cluster(3, false);
	reload_corosync_conf(0xb, 0xf);
	world_run_heartbeats(CHANGE_HEARTBEATS);
	assert_logged(0, "waiting for node 3 to load the same corosync.conf");
	reload_corosync_conf(0x4, 0x17);
	power_on_node(3);
	world_run_heartbeats(5 * CHANGE_HEARTBEATS);
	assert_int_equal(sim_kernel(0)->nr_views, 0);
	assert_logged(3, "waiting to be added");
	reload_corosync_conf(0x4, 0xf);
	world_run_heartbeats(CHANGE_HEARTBEATS);
	assert_quorate(0xf, 4);
	reload_corosync_conf(0x1, 0x7);
	world_run_heartbeats(5 * CHANGE_HEARTBEATS);
	assert_int_equal(active_nodelist_version(0), 2);
}

/* A nodelist change is not made if a member has reverted its corosync.conf. */
static void reverted_corosync_conf_cancels_nodelist_change(void **state)
{
	world_form_cluster(3, false);
	reload_corosync_conf(0x4, 0xf);
	world_run_heartbeats(CHANGE_HEARTBEATS);
	reload_corosync_conf(0x4, 0x7);
	world_run_heartbeats(CHANGE_HEARTBEATS);
	reload_corosync_conf(0x3, 0xf);
	world_run_heartbeats(CHANGE_HEARTBEATS);
	assert_int_equal(active_nodelist_version(0), 0);
}

static void join_of_node_missing_from_nodelist_is_refused(void **state)
{
	world_form_cluster(3, false);
	reload_corosync_conf(0x8, 0xf);
	power_on_node(3);
	world_run_heartbeats(CHANGE_HEARTBEATS);
	assert_non_null(strstr(sim_kernel(3)->join_text, "nodelist or grace= differs"));
}

/* The removal of a failed node completes only after the node has been fenced (safety.rst, T3). */
static void removal_of_failed_node_waits_until_it_is_fenced(void **state)
{
	u32 n;

	form_cluster_and_add_fourth_node();
	reload_corosync_conf(0xf, 0x7);
	world_run_heartbeats(CHANGE_HEARTBEATS);
	assert_quorate(0xf, 3);
	assert_logged(0, "waiting for node 4 to leave");
	for (n = 0; n < 3; n++)
		sim_kernel(n)->block_join = true;
	power_off_node(3);
	world_isolate_node(3);
	world_run_heartbeats(CHANGE_HEARTBEATS);
	assert_logged(0, "waiting for node 4 to be fenced");
	assert_false(sim_kernel(0)->join_prev_fenced);
	assert_int_equal(world.nodes[0]->sm.all, 0xf);
	sim_kernel(1)->block_join = false;
	world_run_heartbeats(CHANGE_HEARTBEATS);
	assert_int_equal(world.nodes[0]->sm.all, 0x7);
}

static void reload_applies_changed_votes_and_two_node_option(void **state)
{
	u32 n;

	world_form_cluster(3, false);
	for (n = 0; n < 3; n++)
		sim_host(n)->extra_votes[2] = 2;
	reload_corosync_conf(0x7, 0x7);
	world_run_heartbeats(CHANGE_HEARTBEATS);
	assert_quorate(0x7, 5);
	sim_host(0)->two_node = true;
	sim_host(1)->two_node = true;
	sim_host(2)->two_node = true;
	reload_corosync_conf(0x7, 0x3);
	world_run_heartbeats(CHANGE_HEARTBEATS);
	assert_int_equal(sim_kernel(0)->view.quorum, 2);
	leave_and_power_off(2);
	world_run_heartbeats(CHANGE_HEARTBEATS);
	assert_quorate(0x3, 2);
	assert_int_equal(sim_kernel(0)->view.quorum, 1);
}

/* The two_node quorum does not apply during a change from three nodes to two (safety.rst, T1). */
static void two_node_quorum_does_not_apply_to_joint_nodelist(void **state)
{
	u32 n;

	world_form_cluster(3, false);
	for (n = 0; n < 3; n++)
		sim_host(n)->two_node = true;
	reload_corosync_conf(0x7, 0x3);
	world_run_heartbeats(CHANGE_HEARTBEATS);
	sim_host(1)->disk_err = -EINPROGRESS;
	leave_and_power_off(2);
	world_run_heartbeats(CHANGE_HEARTBEATS);
	assert_int_equal(active_nodelist_version(0), 3);
	assert_int_equal(sim_kernel(0)->view.quorum, 2);
}

static void nodelist_change_waits_until_two_node_option_matches(void **state)
{
	world_form_cluster(3, false);
	leave_and_power_off(2);
	sim_host(0)->two_node = true;
	reload_corosync_conf(0x3, 0x3);
	world_run_heartbeats(CHANGE_HEARTBEATS);
	assert_int_equal(active_nodelist_version(0), 0);
	assert_logged(0, "waiting for node 2 to load the same corosync.conf");
}

/* The new nodelist needs the added node's vote, so the change completes after that node joins. */
static void one_node_cluster_can_add_a_second_node(void **state)
{
	world_form_cluster(1, false);
	sim_host(0)->two_node = true;
	sim_host(1)->two_node = true;
	reload_corosync_conf(0x3, 0x3);
	world_run_heartbeats(CHANGE_HEARTBEATS);
	assert_quorate(0x1, 1);
	assert_logged(0, "waiting for more nodes to join");
	power_on_node(1);
	world_run_heartbeats(CHANGE_HEARTBEATS);
	assert_quorate(0x3, 2);
	assert_int_equal(sim_kernel(0)->view.quorum, 1);
}

/* A nodelist change waits until a majority has stored the current nodelist (safety.rst, T2). */
static void change_waits_until_majority_stores_nodelist(void **state)
{
	world_form_cluster(3, false);
	reload_corosync_conf(0x7, 0xf);
	world_run_heartbeats(3);
	sim_host(1)->disk_err = -ENOSPC;
	sim_host(2)->disk_err = -EINPROGRESS;
	world_run_heartbeats(CHANGE_HEARTBEATS);
	assert_int_equal(active_nodelist_version(0), 1);
	assert_logged(0, "waiting for node 2,3 to store the nodelist");
	assert_logged(1, "the file: No space left");
	world_submit_msg(0, 'a');
	world_deliver_packets();
	assert_int_equal(sim_kernel(2)->nr_msgs, 1);
	sim_host(1)->disk_err = 0;
	sim_host(2)->disk_err = 0;
	world_run_heartbeats(CHANGE_HEARTBEATS);
	assert_int_equal(stored_nodelist_version(1), 2);
}

/*
 * If a newer nodelist arrives during a slow write, the completion of that write does not mark the
 * newer nodelist as stored. The file is written again.
 */
static void nodelist_is_saved_again_if_changed_during_write(void **state)
{
	world_form_cluster(3, false);
	sim_host(0)->extra_votes[0] = 1;
	sim_host(1)->extra_votes[0] = 1;
	sim_host(2)->extra_votes[0] = 1;
	reload_corosync_conf(0x7, 0x7);
	world_run_heartbeats(3);
	sim_host(2)->disk_err = -EINPROGRESS;
	world_run_heartbeats(CHANGE_HEARTBEATS);
	assert_int_equal(active_nodelist_version(2), 2);
	sim_host(2)->disk_err = 0;
	world_run_heartbeats(1);
	assert_int_equal(stored_nodelist_version(2), 1);
	assert_true(world.nodes[2]->sm.reconfig.stored <= 2);
	world_run_heartbeats(1);
	assert_int_equal(stored_nodelist_version(2), 2);
}

/*
 * A node that was offline during a change adopts the new nodelist. The test covers a present and a
 * missing nodelist file, and a corosync.conf with too few or too many nodes.
 */
static void node_adopts_nodelist_changed_while_it_was_offline(void **state)
{
	u32 kind, n;

	for (kind = 0; kind < 4; kind++) {
		form_cluster_and_add_fourth_node();
		leave_and_power_off(2);
		sim_host(2)->len *= kind & 1;
		for (n = 0; n < 4; n++)
			sim_host(n)->extra_votes[0] = 1;
		reload_corosync_conf(0xb, 0xf);
		world_run_heartbeats(CHANGE_HEARTBEATS);
		reload_corosync_conf(0x4, kind & 2 ? 0x1f : 0x7);
		power_on_node(2);
		world_run_heartbeats(CHANGE_HEARTBEATS);
		assert_quorate(0xf, 5);
		assert_int_equal(stored_nodelist_version(2), 4);
	}
}

/*
 * Two of four nodes start with a corosync.conf that lists only three nodes. These two nodes must
 * not form a cluster, because the stored nodelist has four (safety.rst, T2).
 */
static void stored_nodelist_overrides_corosync_conf(void **state)
{
	u32 n;

	form_cluster_and_add_fourth_node();
	for (n = 0; n < 4; n++)
		power_off_node(n);
	reload_corosync_conf(0x3, 0x7);
	power_on_node(0);
	power_on_node(1);
	world_run_heartbeats(700);
	assert_int_equal(sim_kernel(0)->view.generation, 0);
}

/*
 * Node 3 has no nodelist file, and its corosync.conf lists node 5. Node 3 must not help to form a
 * cluster whose nodelist omits node 5, because that nodelist may be outdated.
 */
static void node_without_nodelist_file_rejects_outdated_nodelist(void **state)
{
	u32 n;

	form_cluster_and_add_fourth_node();
	for (n = 0; n < 4; n++)
		power_off_node(n);
	sim_host(2)->len = 0;
	reload_corosync_conf(0x4, 0x1f);
	for (n = 0; n < 3; n++)
		power_on_node(n);
	world_run_heartbeats(700);
	assert_int_equal(sim_kernel(0)->view.generation, 0);
	assert_logged(2, "lacks nodes from corosync.conf");
}

/*
 * Once a node has responded to a join challenge, it must not adopt another nodelist (safety.rst,
 * P5). Adopting a nodelist resets the state machine, so the node would forget its response. A
 * cluster may already have used that response to admit the node.
 */
static void node_keeps_nodelist_after_answering_join_challenge(void **state)
{
	form_cluster_and_add_fourth_node();
	leave_and_power_off(3);
	sim_host(3)->len = 0;
	power_on_node(3);
	node_tick(world.nodes[3], 0);
	node_dispatch_kernel_requests(world.nodes[3]);
	world.nodes[3]->sm.join.nr_responses = 1;
	world_run_heartbeats(CHANGE_HEARTBEATS);
	assert_int_equal(active_nodelist_version(3), 0);
}

/* Drops all packets between the nodes in the set @side and the other nodes. */
static void partition_nodes(u64 side)
{
	u32 n;

	for (n = 0; n < WORLD_NODES; n++)
		world.blocked[n] = side & BIT_ULL(n) ? ~side : side;
}

/*
 * A node without a nodelist file must not adopt the outdated nodelist of a member that was isolated
 * before nodes 4 and 5 were added.
 */
static void node_without_nodelist_file_ignores_outdated_member(void **state)
{
	u32 n;

	world_form_cluster(3, false);
	for (n = 0; n < WORLD_NODES; n++)
		sim_host(n)->extra_votes[1] = 1;
	reload_corosync_conf(0x7, 0x7);
	world_run_heartbeats(CHANGE_HEARTBEATS);
	world_isolate_node(0);
	reload_corosync_conf(0x1e, 0x1f);
	power_on_node(3);
	power_on_node(4);
	partition_nodes(0x1);
	world_run_heartbeats(5 * CHANGE_HEARTBEATS);
	assert_quorate(0x1e, 6);
	sim_host(1)->len = 0;
	power_on_node(1);
	/*
	 * Pretend that node 2 has received a heartbeat from node 1 while node 1 was still quorate.
	 */
	world.nodes[1]->sync.quorate = cman_bit(0);
	partition_nodes(0x3);
	world_run_heartbeats(CHANGE_HEARTBEATS);
	assert_int_not_equal(active_nodelist_version(1), active_nodelist_version(0));
}

/*
 * Node 3 has a full disk and then fails. The cluster must not be stuck in the joint configuration,
 * whose quorum would require all three original nodes.
 */
static void quorum_survives_failure_of_node_with_full_disk(void **state)
{
	world_form_cluster(3, false);
	sim_host(2)->disk_err = -ENOSPC;
	reload_corosync_conf(0xf, 0xf);
	power_on_node(3);
	world_run_heartbeats(5 * CHANGE_HEARTBEATS);
	power_off_node(2);
	world_isolate_node(2);
	world_run_heartbeats(5 * CHANGE_HEARTBEATS);
	assert_true(sim_kernel(0)->quorate);
}

/* Node 3 is to replace node 2, which is dead and fenced. */
static void sole_survivor_logs_why_nodelist_change_waits(void **state)
{
	world_form_cluster(2, true);
	power_off_node(1);
	world_isolate_node(1);
	world_run_heartbeats(3 * CHANGE_HEARTBEATS);
	world_deliver_fence_result(0, VCS_FENCE_SUCCESS);
	world_run_heartbeats(CHANGE_HEARTBEATS);
	assert_quorate(0x1, 2);
	sim_host(0)->two_node = true;
	reload_corosync_conf(0x1, 0x5);
	world_run_heartbeats(CHANGE_HEARTBEATS);
	assert_logged(0, "waiting for the second node");
}

static void node_without_nodelist_file_logs_nodelist_mismatch(void **state)
{
	u32 n;

	world_form_cluster(3, false);
	world_run_heartbeats(CHANGE_HEARTBEATS);
	reload_corosync_conf(0x7, 0xf);
	sim_host(2)->len = 0;
	for (n = 0; n < 3; n++)
		power_on_node(n);
	world_run_heartbeats(CHANGE_HEARTBEATS);
	assert_logged(2, "differs from corosync.conf: run \"vcsctl cluster leave\"");
}

static void cold_start_excludes_node_with_different_grace_period(void **state)
{
	u32 n;

	form_cluster_and_add_fourth_node();
	for (n = 0; n < 4; n++)
		power_on_node(n);
	sim_kernel(3)->grace_ms = 20000;
	world_run_heartbeats(20 * CHANGE_HEARTBEATS);
	assert_logged(0, "node 4 has a different grace=");
	assert_int_equal(sim_kernel(0)->view.nr_members, 3);
}

static void nodelist_edited_while_cluster_is_down_is_applied(void **state)
{
	u32 n;

	world_form_cluster(3, false);
	reload_corosync_conf(0xf, 0xf);
	for (n = 0; n < 4; n++)
		power_on_node(n);
	world_run_heartbeats(2 * CHANGE_HEARTBEATS);
	assert_quorate(0xf, 4);
	assert_int_equal(active_nodelist_version(3), 2);
}

/*
 * The nodelist file is deleted between a leave and a join while the daemon runs (safety.rst, T2).
 */
static void deleted_nodelist_file_is_recreated_on_rejoin(void **state)
{
	form_cluster_and_add_fourth_node();
	world_request_leave(3, VCS_UB_HOW_CLEAN);
	world_run_heartbeats(10);
	sim_host(3)->len = 0;
	world_request_rejoin(3, world.now);
	world_run_heartbeats(CHANGE_HEARTBEATS);
	assert_quorate(0xf, 4);
	assert_int_equal(stored_nodelist_version(3), 2);
}

static void join_fails_if_nodelist_file_is_damaged(void **state)
{
	struct cman_config config;
	size_t i;

	form_cluster_and_add_fourth_node();
	leave_and_power_off(3);
	for (i = 0; i < sim_host(3)->len; i++) {
		assert_false(nodelist_decode(&config, sim_host(3)->file, i, WORLD_GRACE_MS));
		sim_host(3)->file[i] ^= 1;
		assert_false(nodelist_decode(&config, sim_host(3)->file, sim_host(3)->len,
					     WORLD_GRACE_MS));
		sim_host(3)->file[i] ^= 1;
	}
	sim_host(3)->len--;
	power_on_node(3);
	world_run_heartbeats(2);
	assert_non_null(strstr(sim_kernel(3)->join_text, "the file: file is corrupt"));

	/* An unreadable file must not be treated as missing. */
	sim_host(3)->len = 0;
	sim_host(3)->disk_err = -EIO;
	power_on_node(3);
	world_run_heartbeats(2);
	assert_int_equal(sim_kernel(3)->join_error, -EIO);
}

static void rejoin_with_different_grace_period_is_refused(void **state)
{
	form_cluster_and_add_fourth_node();
	leave_and_power_off(3);
	power_on_node(3);
	sim_kernel(3)->grace_ms = 2 * WORLD_GRACE_MS;
	world_run_heartbeats(CHANGE_HEARTBEATS);
	assert_non_null(strstr(sim_kernel(3)->join_text, "grace= differs"));
}

/* Each pass kills one daemon at a different heartbeat, STORE or VIEW while node 4 is added. */
static void nodelist_change_completes_despite_daemon_crash(void **state)
{
	static const char * const cmds[] = { NULL, "STORE", "VIEW" };
	u32 cmd, n, step, beat;

	for (cmd = 0; cmd < ARRAY_SIZE(cmds); cmd++) {
		for (step = 0; step < 4 * 20; step++) {
			n = step % 4;
			world_form_cluster(3, false);
			reload_corosync_conf(0xf, 0xf);
			power_on_node(3);
			sim_kernel(n)->die_at = cmds[cmd];
			sim_kernel(n)->die_after = step / 4;
			for (beat = 0; beat < 2 * CHANGE_HEARTBEATS; beat++) {
				world_run_heartbeats(1);
				if (cmd ? sim_kernel(n)->die_at && world.claimed[n] > 1 :
					  beat == step / 4)
					world_start_daemon(n);
			}
			assert_quorate(0xf, 4);
			assert_int_equal(stored_nodelist_version(n), 2);
		}
	}
}

static int syncs_until_error;

int __wrap_fsync(int fd)
{
	errno = EIO;
	return --syncs_until_error ? 0 : -1;
}

static int save_nodelist_file_and_wait(struct nodelist_file *disk, const char *text)
{
	nodelist_file_start_save(disk, (const u8 *)text, strlen(text));
	while (disk->result == -EINPROGRESS)
		usleep(1000);
	return disk->result;
}

static void nodelist_file_is_replaced_atomically(void **state)
{
	char dir[] = "/tmp/vcs-disk-XXXXXX";
	static struct nodelist_file disk;
	u8 data[8];

	assert_non_null(mkdtemp(dir));
	assert_int_equal(rmdir(dir), 0);
	assert_int_equal(nodelist_file_start_writer(&disk, dir, "alpha"), 0);
	assert_int_equal(nodelist_file_load(&disk, data, sizeof(data)), -ENOENT);
	assert_int_equal(save_nodelist_file_and_wait(&disk, "old"), 0);
	/*
	 * A failed write leaves the file intact, and the leftover temporary file does not block the
	 * next write.
	 */
	assert_int_equal(mkdir(disk.tmp_path, 0700), 0);
	assert_int_equal(save_nodelist_file_and_wait(&disk, "newer"), -EEXIST);
	assert_int_equal(nodelist_file_load(&disk, data, sizeof(data)), 3);
	assert_int_equal(rmdir(disk.tmp_path), 0);
	/* Data that could not be synced does not replace the file. */
	syncs_until_error = 1;
	assert_int_equal(save_nodelist_file_and_wait(&disk, "newer"), -EIO);
	assert_int_equal(nodelist_file_load(&disk, data, sizeof(data)), 3);
	/* The directory and its parent are synced, too. */
	for (int i = 2; i <= 3; i++) {
		syncs_until_error = i;
		assert_int_equal(save_nodelist_file_and_wait(&disk, "new"), -EIO);
	}
	fclose(fopen(disk.tmp_path, "w"));
	assert_int_equal(save_nodelist_file_and_wait(&disk, "newer"), 0);
	assert_int_equal(nodelist_file_load(&disk, data, sizeof(data)), 5);
	assert_memory_equal(data, "newer", 5);
	assert_int_equal(unlink(disk.path), 0);
	assert_int_equal(rmdir(dir), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(node_is_added_and_removed),
		cmocka_unit_test(nodelist_change_waits_until_all_members_reload),
		cmocka_unit_test(reverted_corosync_conf_cancels_nodelist_change),
		cmocka_unit_test(join_of_node_missing_from_nodelist_is_refused),
		cmocka_unit_test(removal_of_failed_node_waits_until_it_is_fenced),
		cmocka_unit_test(reload_applies_changed_votes_and_two_node_option),
		cmocka_unit_test(two_node_quorum_does_not_apply_to_joint_nodelist),
		cmocka_unit_test(nodelist_change_waits_until_two_node_option_matches),
		cmocka_unit_test(one_node_cluster_can_add_a_second_node),
		cmocka_unit_test(change_waits_until_majority_stores_nodelist),
		cmocka_unit_test(nodelist_is_saved_again_if_changed_during_write),
		cmocka_unit_test(node_adopts_nodelist_changed_while_it_was_offline),
		cmocka_unit_test(stored_nodelist_overrides_corosync_conf),
		cmocka_unit_test(node_without_nodelist_file_rejects_outdated_nodelist),
		cmocka_unit_test(node_keeps_nodelist_after_answering_join_challenge),
		cmocka_unit_test(node_without_nodelist_file_ignores_outdated_member),
		cmocka_unit_test(quorum_survives_failure_of_node_with_full_disk),
		cmocka_unit_test(sole_survivor_logs_why_nodelist_change_waits),
		cmocka_unit_test(node_without_nodelist_file_logs_nodelist_mismatch),
		cmocka_unit_test(cold_start_excludes_node_with_different_grace_period),
		cmocka_unit_test(nodelist_edited_while_cluster_is_down_is_applied),
		cmocka_unit_test(deleted_nodelist_file_is_recreated_on_rejoin),
		cmocka_unit_test(join_fails_if_nodelist_file_is_damaged),
		cmocka_unit_test(rejoin_with_different_grace_period_is_refused),
		cmocka_unit_test(nodelist_change_completes_despite_daemon_crash),
		cmocka_unit_test(nodelist_file_is_replaced_atomically),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
