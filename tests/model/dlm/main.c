// SPDX-License-Identifier: GPL-2.0-only
/* Random mounts, unmounts and faults. Afterwards every node must be able to use every lockspace. */
#include <dlfcn.h>

#include "model.h"

#define FAULTS_NS	(30 * SECOND)
#define TIMEOUT_NS	(120 * SECOND)
#define MOUNTS		(NODES * LOCKSPACES)

struct node nodes[NODES];
const char *const lockspace_names[LOCKSPACES] = { "data", "logs" };

static struct mount *nth_mount(unsigned int n)
{
	return nodes[n / LOCKSPACES].mounts[n % LOCKSPACES];
}

/* Nodes */

static bool node_is_gone(const void *arg)
{
	const struct node *node = arg;

	return !node->host->member && !memchr_inv(node->mounts, 0, sizeof(node->mounts));
}

static void reboot_node(void *arg)
{
	struct node *node = arg;

	if (!task_await(node_is_gone, node, TIMEOUT_NS))
		model_fail("node %u: an unmount hangs outside the cluster", node->nodeid);
	task_sleep(MS + random_below(random_chance(500) ? 100 * MS : 5 * SECOND));
	node->has_fault = false;
	cluster_power_on(node->host);
}

static void on_power_off(struct cluster_node *host)
{
	struct node *node = &nodes[host->nodeid - 1];

	if (!node->has_fault)
		model_fail("node %u reboots although it is healthy", node->nodeid);
	node->boot++;
	for (unsigned int i = 0; i < LOCKSPACES; i++) {
		if (!node->mounts[i])
			continue;
		node->mounts[i]->is_dead = true;
		node->mounts[i]->vfs_at_death = node->mounts[i]->vfs;
		reference_on_change(node->mounts[i]);
		mount_stop(node->mounts[i]);
	}
	task_spawn(NULL, reboot_node, node);
}

/* GFS2 keeps writing under cached locks, so its node must reboot (safety.rst, S7). */
static void on_left(struct cluster_node *host)
{
	for (unsigned int i = 0; i < LOCKSPACES; i++) {
		const struct mount *mount = nodes[host->nodeid - 1].mounts[i];

		if (mount && mount->state == MOUNTED)
			mount_fail(mount, "the node is out of the cluster, but is still up");
	}
	cluster_power_off(host, "out of the cluster");
}

/* Most latencies are short, because races show up when one task is slow and the others are fast. */
static uint64_t random_latency(void)
{
	if (random_chance(3))
		return US + random_below(300 * MS);
	return US + (random_chance(30) ? random_below(5 * MS) : random_below(3) * US);
}

static uint64_t random_delay(void)
{
	return random_below(random_chance(300) ? 10 * MS : 2 * SECOND);
}

static const struct cluster_config config = {
	.join_options = "fence=model",
	.network_ns = random_latency, .detection_ns = random_delay,
	.fence_ns = random_delay, .eviction_ns = random_delay,
	.left = on_left, .powered_off = on_power_off,
};

static void boot_cluster(uint64_t seed)
{
	struct node *node;

	cluster_start(&config, seed);
	task_latency_ns = random_latency;
	network_delay_ns = random_chance(300) ? US : random_chance(500) ? MS : 30 * MS;
	for_each_node(node) {
		node->host = &cluster_nodes[node - nodes];
		node->nodeid = node->host->nodeid;
		node->module->init(node);
		cluster_power_on(node->host);
	}
}

/* Faults */

static void inject_fault(struct node *node)
{
	const struct node *other;
	bool is_last = true;

	for_each_node(other)
		is_last &= other == node || other->host->isolated;
	if (is_last || random_chance(300)) {
		other = &nodes[random_below(NODES)];
		model_log("node %u: no connection to node %u", node->nodeid, other->nodeid);
		node->blocked_until[other - nodes] = task_now() + random_below(15 * SECOND);
		return;
	}
	node->has_fault = true;
	if (random_chance(500))
		cluster_power_off(node->host, "power failure");
	else
		cluster_isolate(node->host);
}

static void perform_random_action(struct node *node, u32 faults)
{
	unsigned int number = random_below(LOCKSPACES);

	if (node->host->isolated)
		return;
	if (random_chance(faults))
		inject_fault(node);
	else if (!node->mounts[number])
		mount_start(node, number, random_chance(50));
	else if (random_chance(250))
		mount_stop(node->mounts[number]);
}

/* After the faults */

static bool all_are_mounted(void)
{
	bool done = true;

	for (unsigned int i = 0; i < MOUNTS; i++) {
		struct node *node = &nodes[i / LOCKSPACES];

		if (!nth_mount(i) && !node->host->isolated)
			mount_start(node, i % LOCKSPACES, false);
		done &= !node->has_fault && nth_mount(i)->state == MOUNTED &&
			!nth_mount(i)->wants_unmount;
	}
	return done;
}

static bool all_have_got_locks(void)
{
	for (unsigned int i = 0; i < MOUNTS; i++)
		if (!nth_mount(i)->nr_locks)
			return false;
	return true;
}

static bool all_are_idle(void)
{
	for (unsigned int i = 0; i < MOUNTS; i++) {
		const struct plocks *plocks = nth_mount(i)->plocks;

		if (!list_empty(&plocks->queues.busy) ||
		    plocks->images.nr_delivered != plocks->images.nr_changed)
			return false;
	}
	return true;
}

static bool all_are_unmounted(void)
{
	for (unsigned int i = 0; i < MOUNTS; i++)
		if (nth_mount(i))
			return false;
	return true;
}

static void wait_until(bool (*condition)(void), const char *what)
{
	u64 deadline = task_now() + TIMEOUT_NS;

	while (!condition()) {
		if (task_now() > deadline)
			model_fail("after %llu s without faults, not all %s", TIMEOUT_NS / SECOND,
				   what);
		task_sleep(500 * MS);
	}
}

static void check_liveness(void)
{
	unsigned int i;

	programs_pause_ns = 2 * SECOND;
	wait_until(all_are_mounted, "are mounted");
	for (i = 0; i < MOUNTS; i++)
		nth_mount(i)->nr_locks = 0;
	wait_until(all_have_got_locks, "get POSIX locks");
	programs_pause_ns = 0;
	task_sleep(5 * SECOND);
	wait_until(all_are_idle, "requests have ended");
	task_sleep(5 * SECOND);
	for (i = 0; i < MOUNTS; i++)
		reference_check_idle(nth_mount(i));
	for (i = 0; i < MOUNTS; i++)
		mount_stop(nth_mount(i));
	wait_until(all_are_unmounted, "are unmounted");
}

static void run_seed(uint64_t seed)
{
	u32 faults;

	boot_cluster(seed);
	faults = random_below(4) * 40;
	/* POSIX lock requests take most of the CPU time. */
	programs_pause_ns = random_chance(200) ? 200 * MS : 3 * SECOND;
	ballast_per_mille = random_chance(200) ? 300 : 0;
	while (task_now() < FAULTS_NS) {
		task_sleep(random_below(random_chance(500) ? 20 * MS : SECOND));
		perform_random_action(&nodes[random_below(NODES)], faults);
	}
	check_liveness();
}

/* Scripted cases */

static void other_user_stop(struct vcs_listener *listener)
{
	vcs_listener_stopped(listener);
}

static void other_user_start(struct vcs_listener *listener, const struct vcs_change *change)
{
	vcs_listener_done(listener, change->id, 0);
}

static void other_user_ended(struct vcs_listener *listener, int error)
{
	model_fail("the other user of the lockspace has ended with error %d", error);
}

/* safety.rst, K1 */
static void check_mount_is_refused(u64 seed, enum vcs_level level, u32 version)
{
	static const struct vcs_listener_ops ops = {
		.stop = other_user_stop, .start = other_user_start, .ended = other_user_ended,
	};
	struct vcs_listener other = {
		.cluster = CLUSTER, .name = "dlm:data", .level = level, .version = version,
		.storage_fence_ok = true, .ops = &ops,
	};
	const struct mount *mount;

	boot_cluster(seed);
	other.net = nodes[1].host->net;
	WARN_ON(vcs_register_listener(&other));
	task_sleep(10 * SECOND);
	mount = mount_start(&nodes[0], 0, false);
	task_sleep(10 * SECOND);
	if (mount->state != GONE || mount->error != -EPROTO)
		mount_fail(mount, "the mount should have failed with EPROTO");
	vcs_unregister_listener(&other);
	check_liveness();
}

static void lockspace_is_not_shared_with_the_old_daemon(uint64_t seed)
{
	check_mount_is_refused(seed, VCS_LEVEL_LOCK, 0);
}

static void lockspace_is_not_shared_with_another_version(uint64_t seed)
{
	check_mount_is_refused(seed, VCS_LEVEL_FS, 0);
}

#define CASE(name)	{ #name, name }

static const struct model_case cases[] = {
	CASE(lockspace_is_not_shared_with_the_old_daemon),
	CASE(lockspace_is_not_shared_with_another_version),
	{ 0 }
};

static bool setup(void)
{
	static const char *const required[] = {
		"power fence", "reboot by the core", "member has left", "member has failed",
		"aborted recovery", "incompatible member", "snapshot with a full queue",
		"mount without a connection", "killed mount", "blocked request",
		"lock of a failed node", "close during a wait", "interrupted wait",
		"killed request", "deferred grant", "cancel by lockd", "grant without a message",
	};
	struct node *node;

	for (unsigned int i = 0; i < ARRAY_SIZE(required); i++)
		model_require_coverage(required[i]);
	for_each_node(node)
		node->module = dlsym(load_image_copy(), "module_calls");
	return true;
}

int main(int argc, char **argv)
{
	static const struct model model = {
		.cases = cases, .setup = setup, .run = run_seed, .now_ns = task_now,
	};

	return model_main(&model, argc, argv);
}
