// SPDX-License-Identifier: GPL-2.0-only
/*
 * The main program of the vcs-dlmd model. It performs random mounts and unmounts, injects faults,
 * and then checks that every node can use every filesystem again.
 */
#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include "dlmd.h"

#define FAULTS_NS	(20 * SECOND)
#define TIMEOUT_NS	(180 * SECOND)	/* disks may be slow */

struct node nodes[NODES];
const char *const ls_names[LOCKSPACES] = { "data", "logs" };
bool faults_over;
bool reloads_over;

/* Nodes */

static void boot_node(struct node *node)
{
	struct cluster_node *host = &cluster_nodes[node - nodes];
	unsigned int i;

	*node = (struct node){ .nodeid = host->nodeid, .host = host };
	node->dlm.patched = random_chance(700);
	for (i = 0; i < LOCKSPACES; i++) {
		node->gfs2[i] = (struct gfs2){ .node = node, .number = i };
		node->dlm.lockspaces[i] = (struct lockspace){ .node = node, .number = i };
	}
	discard_node_plocks(node);
	cluster_power_on(host);
	daemon_start(node);
}

static bool node_is_out_of_view(const void *host)
{
	return !((const struct cluster_node *)host)->member;
}

static void reboot_after_removal(void *arg)
{
	struct node *node = arg;

	task_await(node_is_out_of_view, node->host, FOREVER);
	task_sleep(MS + random_below(7 * SECOND));
	boot_node(node);
}

static void schedule_node_reboot(struct cluster_node *host)
{
	struct node *node = &nodes[host->nodeid - 1];

	node->daemon = NULL;
	task_spawn(NULL, reboot_after_removal, node);
}

/*
 * GFS2 keeps writing under cached locks, so a node with a mounted filesystem must not keep running
 * after its membership has ended (safety.rst, S7 and D2).
 */
static void power_off_after_leave(struct cluster_node *host)
{
	const struct gfs2 *fs = nodes[host->nodeid - 1].gfs2;
	unsigned int i;

	for (i = 0; i < LOCKSPACES; i++)
		if (fs[i].state == MOUNTED)
			model_fail("node %u is out of the cluster with %s mounted, but is still up",
				   host->nodeid, ls_names[i]);
	cluster_power_off(host, "out of the cluster");
}

/*
 * Returns a random scheduling latency. Most latencies are short, because races show up when one
 * task is slow and the others are fast. The maximum latency is lower during the final unmounts: a
 * leaving daemon has a timeout for its peers to stop their DLMs, and several delays in a row must
 * not exceed that timeout.
 */
static uint64_t random_latency(void)
{
	if (random_chance(2))
		return US + random_below((faults_over ? 75 : 300) * MS);
	return US + (random_chance(30) ? random_below(5 * MS) : random_below(3) * US);
}

static uint64_t network_latency(void)
{
	return random_latency() - US;
}

static uint64_t random_delay_up_to_1s(void)
{
	return random_below(SECOND);
}

static uint64_t random_delay_up_to_2s(void)
{
	return random_below(2 * SECOND);
}

static const struct cluster_config config = {
	.join_options = "fence=model,callback_timeout=10",
	.network_ns = network_latency, .detection_ns = random_delay_up_to_1s,
	.fence_ns = random_delay_up_to_2s, .eviction_ns = random_delay_up_to_2s,
	.left = power_off_after_leave, .powered_off = schedule_node_reboot,
};

/* Faults */

static bool any_other_node_is_reachable(const struct node *node)
{
	const struct node *other;

	for_each_node(other)
		if (other != node && other->host->on && !other->host->isolated)
			return true;
	return false;
}

static void inject_fault(struct node *node, struct gfs2 *fs)
{
	/*
	 * A withdrawal (fault 3) needs a mounted filesystem, so favour that fault if @fs is
	 * mounted.
	 */
	uint32_t fault = fs->state == MOUNTED && random_chance(300) ? 3 : random_below(6);
	struct node *other;

	if (!any_other_node_is_reachable(node))
		return;
	if (fault == 0) {
		cluster_power_off(node->host, "power failure");
	} else if (fault == 1) {
		cluster_isolate(node->host);
	} else if (fault == 2 && node->daemon) {
		process_exit(node->daemon, 128 + SIGKILL);
	} else if (fault == 3 && fs->state == MOUNTED) {
		model_cover("withdrawal", 1);
		gfs2_withdraw(fs);
	} else if (fault == 4) {
		port_block(node, &nodes[random_below(NODES)]);
	} else if (fault == 5) {
		for_each_node(other)
			port_block(node, other);
	}
}

/*
 * If exactly one node has finished mounting @fs, power that node off. Its journal then needs replay
 * while all remaining nodes are still mounting.
 */
static void power_off_sole_mounted_node(const struct gfs2 *fs)
{
	struct node *node, *ready = NULL;

	for_each_node(node) {
		if (!node->host->on || node->gfs2[fs->number].state != MOUNTED)
			continue;
		if (ready)
			return;
		ready = node;
	}
	if (ready)
		cluster_power_off(ready->host, "power failure");
}

static void perform_random_action(struct node *node, uint32_t faults, uint32_t copies)
{
	struct gfs2 *fs = &node->gfs2[random_below(LOCKSPACES)];

	if (!node->host->on || node->host->isolated)
		return;
	if (random_chance(faults)) {
		inject_fault(node, fs);
	} else if (faults && fs->state == MOUNTING && fs->joined && !fs->first) {
		power_off_sole_mounted_node(fs);
	} else if (node->daemon && random_chance(200)) {
		node_log(node, "vcs-dlmd gets SIGHUP");
		process_signal(node->daemon, SIGHUP);
	} else if (fs->state == NOT_MOUNTED) {
		gfs2_mount(fs, random_chance(copies));
	} else if (fs->state == MOUNTED && random_chance(300)) {
		gfs2_unmount(fs);
	}
}

/* After the faults */

typedef bool (*fs_test_fn)(struct gfs2 *fs);

static struct gfs2 *nth_fs(unsigned int n)
{
	return &nodes[n / LOCKSPACES].gfs2[n % LOCKSPACES];
}

static bool all_filesystems_satisfy(const void *test)
{
	unsigned int i;

	for (i = 0; i < NODES * LOCKSPACES; i++)
		if (!(*(const fs_test_fn *)test)(nth_fs(i)))
			return false;
	return true;
}

static void log_fs_state(const struct gfs2 *fs)
{
	static const char *const states[] = {
		"not mounted", "mounting", "mounted", "unmounting", "withdrawing", "withdrawn"
	};
	const struct node *node = fs->node;
	const char *name = ls_names[fs->number];
	const struct lockspace *ls = &node->dlm.lockspaces[fs->number];

	node_log(node, "%s %s%s; the DLM %s, status %x%s%s", name,
		 states[fs->state], fs->blocked ? ", locks blocked" : "",
		 ls->running ? "runs" : ls->started ? "recovers" : "is stopped", ls->status,
		 node->host->on ? "" : "; the node is off",
		 node->daemon ? "" : "; no vcs-dlmd");
}

static void wait_for_all_fs(fs_test_fn test, const char *what)
{
	unsigned int i;

	if (task_await(all_filesystems_satisfy, &test, TIMEOUT_NS))
		return;
	for (i = 0; i < NODES * LOCKSPACES; i++)
		log_fs_state(nth_fs(i));
	model_fail("not all filesystems are %s after %llu s without faults", what,
		   TIMEOUT_NS / SECOND);
}

/*
 * Retries the mount if it was refused. Returns true if @fs is mounted, unless the node is isolated
 * or its daemon was killed, because such a node is about to reboot.
 */
static bool poll_mount_with_retry(struct gfs2 *fs)
{
	struct node *node = fs->node;

	if (fs->state == NOT_MOUNTED && node->host->on && node->dlm.has_monitor &&
	    dlm_comm_seq(node, node->nodeid))
		gfs2_mount(fs, false);
	return !node->host->isolated && node->dlm.has_monitor && fs->state == MOUNTED;
}

static bool fs_made_progress(struct gfs2 *fs)
{
	unsigned int i;

	for (i = 0; i < BLOCKS; i++)
		if (!fs->writes[i])
			return false;
	return fs->locks;
}

static bool is_unmounted(struct gfs2 *fs)
{
	return fs->state == NOT_MOUNTED;
}

static bool fs_progressed_or_is_unmounted(struct gfs2 *fs)
{
	return fs->state == NOT_MOUNTED || fs_made_progress(fs);
}

static void expect_io_progress(fs_test_fn test)
{
	struct gfs2 *fs;
	unsigned int i;

	for (i = 0; i < NODES * LOCKSPACES; i++) {
		fs = nth_fs(i);
		memset(fs->writes, 0, sizeof(fs->writes));
		fs->locks = 0;
	}
	wait_for_all_fs(test, "making progress with writes and POSIX locks");
}

/* Blocks a DLM port, and checks that I/O resumes and that at most one node is evicted. */
static void check_blocked_port_recovery(void)
{
	struct node *node = &nodes[random_below(NODES)], *other;
	uint64_t incarnations[NODES];
	unsigned int nr_evicted = 0;

	for_each_node(other)
		incarnations[other - nodes] = other->host->incarnation;
	if (random_chance(500))
		port_block(node, &nodes[(node - nodes + 1) % NODES]);
	else
		for_each_node(other)
			port_block(node, other);
	expect_io_progress(fs_progressed_or_is_unmounted);
	for_each_node(other)
		nr_evicted += other->host->incarnation != incarnations[other - nodes];
	if (nr_evicted > 1)
		model_fail("a port was blocked, and %u nodes were evicted", nr_evicted);
	ports_unblock_all();
	wait_for_all_fs(poll_mount_with_retry, "mounted");
}

static bool no_copy_mount_in_progress(struct gfs2 *fs)
{
	return !fs->on_copy || !fs->node->host->on || fs->state != MOUNTING;
}

/* Unmounts all disk copies, because a mounted copy keeps other nodes from mounting the original. */
static void unmount_disk_copies(void)
{
	wait_for_all_fs(no_copy_mount_in_progress, "mounted or refused");
	for (unsigned int i = 0; i < NODES * LOCKSPACES; i++) {
		struct gfs2 *fs = nth_fs(i);

		if (fs->on_copy && fs->node->host->on && fs->state == MOUNTED)
			gfs2_unmount(fs);
	}
}

static void check_liveness(void)
{
	unsigned int i;

	reloads_over = true;
	libvcs_failure_rate = 0;
	replay_failure_rate = 0;
	ports_unblock_all();
	unmount_disk_copies();
	wait_for_all_fs(poll_mount_with_retry, "mounted");
	expect_io_progress(fs_made_progress);
	check_blocked_port_recovery();
	expect_io_progress(fs_made_progress);
	faults_over = true;
	for (i = 0; i < NODES * LOCKSPACES; i++) {
		gfs2_unmount(nth_fs(i));
		task_sleep(random_below(50 * MS));
	}
	wait_for_all_fs(is_unmounted, "unmounted");
}

static void run_seed(uint64_t seed)
{
	uint32_t faults, repairs, copies;
	struct node *node;

	cluster_start(&config, seed);
	task_latency_ns = random_latency;
	faults = random_below(4) * 30;
	repairs = random_below(3) * 10;
	copies = random_chance(250) ? 400 : 0;
	/* POSIX lock requests take most of the CPU time. */
	locks_pause_ns = random_chance(200) ? 100 * MS : 2 * SECOND;
	libvcs_failure_rate = random_chance(500) ? random_below(10) : 0;
	replay_failure_rate = random_below(3) * 450;
	if (random_chance(250))
		gfs2_limit_to_two_journals();
	for_each_node(node)
		node->host = &cluster_nodes[node - nodes];
	for_each_node(node)
		boot_node(node);
	while (task_now() < FAULTS_NS) {
		task_sleep(random_below(random_chance(500) ? 20 * MS : SECOND));
		perform_random_action(&nodes[random_below(NODES)], faults, copies);
		if (random_chance(repairs))
			ports_unblock_all();
	}
	locks_pause_ns = 2 * SECOND;
	check_liveness();
}

/* Scripted cases */

static bool is_not_mounting(struct gfs2 *fs)
{
	return fs->state != MOUNTING;
}

static bool daemon_is_ready(struct gfs2 *fs)
{
	return strstr(fs->node->daemon->last_log, "filesystems can be mounted");
}

static void boot_cluster(uint64_t seed)
{
	struct node *node;

	cluster_start(&config, seed);
	task_latency_ns = random_latency;
	locks_pause_ns = 2 * SECOND;
	for_each_node(node)
		node->host = &cluster_nodes[node - nodes];
	for_each_node(node)
		boot_node(node);
	wait_for_all_fs(daemon_is_ready, "served by a daemon");
}

/*
 * Makes the core reject all listeners whose name begins with @group, and checks that a mount fails
 * with @error. Then lifts the rejection, and checks that the mount succeeds.
 */
static void check_rejected_mount(uint64_t seed, const char *group, int error)
{
	struct gfs2 *fs = nth_fs(0);
	uint64_t incarnation;

	boot_cluster(seed);
	incarnation = fs->node->host->incarnation;

	libvcs_rejection = (struct libvcs_rejection){ group, error };
	gfs2_mount(fs, false);
	wait_for_all_fs(is_not_mounting, "mounted or refused");
	if (fs->state != NOT_MOUNTED || fs->node->dlm.lockspaces[0].event_result != error)
		model_fail("the mount should have failed with error %d", error);

	libvcs_rejection.prefix = NULL;
	wait_for_all_fs(poll_mount_with_retry, "mounted");
	if (fs->node->host->incarnation != incarnation)
		model_fail("the node rebooted after its mount was rejected");
}

static void mount_fails_if_lockspace_uses_vcs_dlm(uint64_t seed)
{
	check_rejected_mount(seed, "dlm:", -EINVAL);
}

static void mount_fails_if_health_group_is_full(uint64_t seed)
{
	check_rejected_mount(seed, "dlm", -ENOSPC);
}

/*
 * A daemon with no other work fetches its callbacks only when it is notified. If the fetch request
 * is lost, the core must repeat the notification, or the mount would hang.
 */
static void core_renotifies_after_lost_callback_fetch(uint64_t seed)
{
	struct gfs2 *fs = nth_fs(0);

	boot_cluster(seed);
	libvcs_nr_lost_requests = 3;
	gfs2_mount(fs, false);
	wait_for_all_fs(is_not_mounting, "mounted or refused");
	if (fs->state != MOUNTED)
		model_fail("the mount has failed");
}

static bool has_dirty_journal(const void *arg)
{
	const struct gfs2 *fs = arg;

	return memchr(fs->cached, true, sizeof(fs->cached));
}

static bool any_replay_is_running(const void *unused)
{
	const struct node *node;

	for_each_node(node)
		if (node->host->on && node->gfs2[0].nr_reading)
			return true;
	return false;
}

/*
 * The master of the control lock fails while some node, possibly the master itself, runs a slow
 * journal replay. The surviving nodes must not reboot.
 */
static void fail_control_master_during_replay(bool reload)
{
	struct node *master = gfs2_control_lock_master(nth_fs(0)), *node;
	struct node *first = &nodes[(master - nodes + 1) % NODES];
	uint64_t incarnations[NODES];

	for_each_node(node)
		incarnations[node - nodes] = node->host->incarnation;
	task_await(has_dirty_journal, first->gfs2, FOREVER);
	delay_next_replay = true;
	cluster_power_off(first->host, "power failure");
	task_await(any_replay_is_running, NULL, TIMEOUT_NS);
	task_sleep(random_below(SECOND));
	for_each_node(node)
		if (reload && node != first)
			process_signal(node->daemon, SIGHUP);
	cluster_power_off(master->host, "power failure");
	wait_for_all_fs(poll_mount_with_retry, "mounted");
	expect_io_progress(fs_made_progress);
	for_each_node(node)
		if (node != first && node != master &&
		    node->host->incarnation != incarnations[node - nodes])
			model_fail("node %u rebooted although it had no fault", node->nodeid);
}

static void journal_is_replayed_after_control_lock_master_fails(uint64_t seed)
{
	boot_cluster(seed);
	wait_for_all_fs(poll_mount_with_retry, "mounted");
	for (unsigned int i = 0; i < 12; i++)
		fail_control_master_during_replay(i % 2);
}

/*
 * No surviving daemon can write to the disk, so none can replay the journal. The survivors must
 * wait, without resuming or rebooting, until the administrator restores write access on one of
 * them.
 */
static void gfs2_stays_blocked_until_journal_can_be_replayed(uint64_t seed)
{
	struct node *master, *first, *repaired, *node;

	boot_cluster(seed);
	wait_for_all_fs(poll_mount_with_retry, "mounted");
	master = gfs2_control_lock_master(nth_fs(0));
	first = &nodes[(master - nodes + 1) % NODES];
	repaired = &nodes[(master - nodes + 2) % NODES];
	task_await(has_dirty_journal, first->gfs2, FOREVER);
	delay_next_replay = true;
	cluster_power_off(first->host, "power failure");
	task_await(any_replay_is_running, NULL, TIMEOUT_NS);
	/* Wait for the DLM recovery to end, so that the master's journal number is valid again. */
	task_sleep(5 * SECOND);
	for_each_node(node)
		node->gfs2[0].daemon_cannot_write = node != first && node != master;
	cluster_power_off(master->host, "power failure");

	task_sleep(60 * SECOND);
	if (!repaired->gfs2[0].blocked)
		model_fail("GFS2 resumed although a journal could not be replayed");
	repaired->gfs2[0].daemon_cannot_write = false;
	wait_for_all_fs(poll_mount_with_retry, "mounted");
	expect_io_progress(fs_made_progress);
}

static bool is_not_unmounting(struct gfs2 *fs)
{
	return fs->state != UNMOUNTING;
}

/* Unmount so that the DLM of @node resets its sequence numbers, but the other DLMs do not. */
static void unmount_without_handshake(struct node *node)
{
	node->dlm.loses_handshake = true;
	for (unsigned int i = 0; i < LOCKSPACES; i++)
		gfs2_unmount(&node->gfs2[i]);
	wait_for_all_fs(is_not_unmounting, "done with their unmounts");
}

static bool daemon_reports_wait_reason(const void *node)
{
	return *((const struct node *)node)->fault;
}

static void expect_delayed_mount(struct node *node, const char *fault)
{
	/*
	 * Clear the waiting_for text from before the unmount: the listener that set the text is
	 * gone.
	 */
	*node->fault = '\0';
	gfs2_mount(node->gfs2, false);
	task_await(daemon_reports_wait_reason, node, TIMEOUT_NS);
	if (strcmp(node->fault, fault))
		model_fail("node %u waits for \"%s\", expected \"%s\"", node->nodeid, node->fault,
			   fault);
	wait_for_all_fs(poll_mount_with_retry, "mounted");
	expect_io_progress(fs_made_progress);
}

static bool daemon_is_in_slow_exec(const void *node)
{
	return ((const struct node *)node)->daemon->exec_ns;
}

static void remount_waits_for_reloading_peer_daemon(uint64_t seed)
{
	boot_cluster(seed);
	wait_for_all_fs(poll_mount_with_retry, "mounted");
	expect_io_progress(fs_made_progress);
	unmount_without_handshake(&nodes[0]);
	task_sleep(5 * SECOND);
	nodes[1].exec_ns = 8 * SECOND;
	process_signal(nodes[1].daemon, SIGHUP);
	task_await(daemon_is_in_slow_exec, &nodes[1], TIMEOUT_NS);
	expect_delayed_mount(&nodes[0], "daemon:2");
}

static void remount_waits_until_peers_recover_from_unmount(uint64_t seed)
{
	boot_cluster(seed);
	wait_for_all_fs(poll_mount_with_retry, "mounted");
	expect_io_progress(fs_made_progress);
	nodes[1].dlm.stop_ns = 8 * SECOND;
	unmount_without_handshake(&nodes[0]);
	/* Give node 2 time to begin its slow stop before stop_ns is reset. */
	task_sleep(SECOND);
	nodes[1].dlm.stop_ns = 0;
	expect_delayed_mount(&nodes[0], "departure:2");
}

#define CASE(name)	{ #name, name }

static const struct model_case cases[] = {
	CASE(mount_fails_if_lockspace_uses_vcs_dlm),
	CASE(mount_fails_if_health_group_is_full),
	CASE(core_renotifies_after_lost_callback_fetch),
	CASE(journal_is_replayed_after_control_lock_master_fails),
	CASE(gfs2_stays_blocked_until_journal_can_be_replayed),
	CASE(remount_waits_for_reloading_peer_daemon),
	CASE(remount_waits_until_peers_recover_from_unmount),
	{ 0 }
};

static bool require_coverage(void)
{
	model_require_coverage("power fence");
	model_require_coverage("eviction");
	model_require_coverage("reboot by the core");
	model_require_coverage("handover");
	model_require_coverage("withdrawal");
	model_require_coverage("refused copy");
	model_require_coverage("journal recovery by the daemon");
	model_require_coverage("failed journal recovery by the daemon");
	model_require_coverage("check of a replayed journal");
	model_require_coverage("delayed end of a DLM recovery");
	return true;
}

int main(int argc, char **argv)
{
	static const struct model model = {
		.cases = cases, .setup = require_coverage, .run = run_seed, .now_ns = task_now,
	};

	return model_main(&model, argc, argv);
}
