// SPDX-License-Identifier: GPL-2.0-only
/* The simulated DLM: mounts, recoveries, and what it requires of its cluster manager. */
#include "model.h"

typeof(vcs_listener_send) __real_vcs_listener_send;

static bool has_peer(const struct node *node, const struct node *peer)
{
	return peer->session && node->peers[peer - nodes].session == peer->session;
}

bool nodes_are_connected(const struct node *a, const struct node *b)
{
	return has_peer(a, b) && has_peer(b, a) && !a->host->isolated && !b->host->isolated &&
	       task_now() >= max(a->blocked_until[b - nodes], b->blocked_until[a - nodes]);
}

/* Has the DLM of @mount been told that @other, and no earlier mount of that node, is a member? */
static bool has_member(const struct mount *mount, const struct mount *other)
{
	unsigned int index = other->node - nodes;

	return other->members.instance[index] &&
	       other->members.instance[index] == mount->members.instance[index];
}

/* Returns the mount of @node in the lockspace of @mount, if the group must take account of it. */
static struct mount *active_mount(const struct node *node, const struct mount *mount)
{
	struct mount *other = live_mount(node, mount);

	return other && other->state < LEAVING && !other->has_failed_start ? other : NULL;
}

/* safety.rst, K6 */
void check_members_are_peers(void)
{
	const struct mount *mount, *other;
	const struct node *a, *b;

	for (unsigned int i = 0; i < NODES * LOCKSPACES; i++) {
		a = &nodes[i / LOCKSPACES];
		mount = a->mounts[i % LOCKSPACES];
		if (!mount || !mount->is_started || !active_mount(a, mount))
			continue;
		for_each_node(b) {
			other = active_mount(b, mount);
			if (b != a && other && has_member(mount, other) &&
			    !(has_peer(a, b) && has_peer(b, a)))
				mount_fail(mount, "the member %u is not a peer", b->nodeid);
		}
	}
}

/* safety.rst, S1 and S2 */
static void check_others_have_stopped(const struct mount *mount)
{
	const struct mount *other;
	const struct node *node;

	for_each_node(node) {
		other = live_mount(node, mount);
		if (!other || other->has_failed_start)
			continue;
		if (other->is_started && other->cookie != mount->cookie)
			mount_fail(mount, "the DLM starts although node %u has not stopped",
				   node->nodeid);
		if (other->state == MOUNTED && !has_member(mount, other))
			mount_fail(mount, "the DLM starts without node %u, which is not fenced",
				   node->nodeid);
	}
}

/* GFS2 replays the journal of exactly those members that have failed (safety.rst, S8). */
static void check_departures(const struct mount *mount, const struct dlm_manager_change *change)
{
	for (unsigned int i = 0; i < NODES; i++) {
		const struct mount *old = mount->recovered_mounts[i];
		bool has_left = false;

		if (!old || mount->members.instance[i] == mount->recovered.instance[i])
			continue;
		for (unsigned int k = 0; k < change->nr_left; k++)
			has_left |= change->left[k].nodeid == (int)i + 1 &&
				    change->left[k].instance == mount->recovered.instance[i];
		model_cover(has_left ? "member has left" : "member has failed", 1);
		if (has_left && !old->has_left_alive)
			mount_fail(mount, "node %u has failed, but is reported as left", i + 1);
		if (!has_left && old->boot == old->node->boot && !old->has_failed_start)
			mount_fail(mount, "node %u has left, but is reported as failed", i + 1);
	}
}

struct recovery {
	struct mount *mount;
	u64 nr_stops;
};

static bool recovery_is_aborted(const struct recovery *recovery)
{
	return recovery->mount->nr_stops != recovery->nr_stops;
}

static bool all_members_recover(const struct mount *mount)
{
	const struct mount *other;

	for (unsigned int i = 0; i < NODES; i++) {
		if (!mount->members.instance[i] || &nodes[i] == mount->node)
			continue;
		other = live_mount(&nodes[i], mount);
		if (!other || !other->is_started || other->cookie != mount->cookie ||
		    !nodes_are_connected(mount->node, other->node))
			return false;
	}
	return true;
}

static bool recovery_can_end(const void *arg)
{
	const struct recovery *recovery = arg;

	return recovery_is_aborted(recovery) || all_members_recover(recovery->mount);
}

static int recover_members(struct mount *mount)
{
	struct mount *members[NODES] = {};

	for (unsigned int i = 0; i < NODES; i++) {
		if (!mount->members.instance[i])
			continue;
		members[i] = nodes[i].mounts[mount->number];
		if (members[i]->is_incompatible != mount->is_incompatible)
			return -EPROTO;
		if (memcmp(&members[i]->members, &mount->members, sizeof(mount->members)))
			mount_fail(mount, "node %u has other members", i + 1);
		if (members[i] != mount->recovered_mounts[i] &&
		    mount->members.instance[i] == mount->recovered.instance[i])
			mount_fail(mount, "node %u has returned as the same instance", i + 1);
	}
	mount->recovered = mount->members;
	memcpy(mount->recovered_mounts, members, sizeof(members));
	return 0;
}

static void run_recovery(void *arg)
{
	struct recovery *recovery = arg;
	struct mount *mount = recovery->mount;
	int err;

	task_sleep(random_below(random_chance(200) ? SECOND : MS));
	for (;;) {
		task_await(recovery_can_end, recovery, FOREVER);
		mutex_lock(&mount->recovery_lock);
		if (recovery_can_end(recovery))
			break;
		mutex_unlock(&mount->recovery_lock);
	}
	model_cover("aborted recovery", recovery_is_aborted(recovery));
	if (!recovery_is_aborted(recovery)) {
		err = recover_members(mount);
		mount_log(mount, "the DLM has recovered: %d", err);
		model_cover("incompatible member", !!err);
		mount->has_failed_start |= err && !mount->has_finished;
		mount->node->module->recovered(mount->lockspace, mount->cookie, err);
	}
	mutex_unlock(&mount->recovery_lock);
	kfree(recovery);
}

int dlm_manager_start(dlm_lockspace_t *lockspace, const struct dlm_manager_change *change)
{
	struct mount *mount = lockspace;
	struct recovery *recovery;

	if (mount->is_started || mount->state == GONE)
		mount_fail(mount, "the DLM is started although it has not been stopped");
	if (random_chance(50))
		return -ENOMEM;
	mount_log(mount, "the DLM starts recovery %llx with %u members", change->cookie,
		  change->nr_members);
	mount->is_started = true;
	mount->cookie = change->cookie;
	mount->members = (struct members){};
	for (unsigned int i = 0; i < change->nr_members; i++)
		mount->members.instance[change->members[i].nodeid - 1] =
			change->members[i].instance;
	if (!mount->is_dead) {
		check_others_have_stopped(mount);
		check_departures(mount, change);
		check_members_are_peers();
	}
	recovery = kmalloc(sizeof(*recovery), GFP_KERNEL);
	*recovery = (struct recovery){ mount, mount->nr_stops };
	task_spawn_kernel("dlm_recoverd", run_recovery, recovery);
	return 0;
}

void dlm_manager_stop(dlm_lockspace_t *lockspace)
{
	struct mount *mount = lockspace;

	task_random_delay();
	mutex_lock(&mount->recovery_lock);
	mount_log(mount, "the DLM stops");
	mount->is_started = false;
	mount->nr_stops++;
	mutex_unlock(&mount->recovery_lock);
}

/* Taps between vcs_dlm and the core, which delay the callbacks and feed the reference */

static struct mount *listener_to_mount(const struct vcs_listener *listener)
{
	return container_of(listener->ops, struct mount, ops);
}

static void tap_stop(struct vcs_listener *listener)
{
	task_random_delay();
	listener_to_mount(listener)->real_ops->stop(listener);
	listener_to_mount(listener)->is_running = false;
}

static void tap_start(struct vcs_listener *listener, const struct vcs_change *change)
{
	task_random_delay();
	listener_to_mount(listener)->has_snapshot_in_flight = false;
	reference_on_start(listener_to_mount(listener), change);
	listener_to_mount(listener)->real_ops->start(listener, change);
}

static void tap_finish(struct vcs_listener *listener)
{
	struct mount *mount = listener_to_mount(listener);

	task_random_delay();
	mount_log(mount, "finish");
	if (mount->state < LEAVING)
		reference_on_finish(mount);
	mount->has_finished = true;
	mount->is_running = true;
	mount->real_ops->finish(listener);
}

static void tap_message(struct vcs_listener *listener, u32 nodeid, const void *data, size_t len)
{
	struct mount *mount = listener_to_mount(listener);

	mount->has_snapshot_in_flight &= nodeid != mount->node->nodeid;
	mount->real_ops->message(listener, nodeid, data, len);
}

static struct mount *current_mount(void)
{
	for (unsigned int i = 0; i < NODES * LOCKSPACES; i++) {
		struct mount *mount = nodes[i / LOCKSPACES].mounts[i % LOCKSPACES];

		if (mount && mount->task == task_current())
			return mount;
	}
	model_fail("only a mount may begin to use a lockspace");
}

void __wrap_plocks_init(struct plocks *plocks, struct vcs_listener *listener, const char *name,
			u32 local_nodeid)
{
	current_mount()->plocks = plocks;
	current_mount()->listener = listener;
	plocks_init(plocks, listener, name, local_nodeid);
	if (random_chance(300))
		plocks->queues.max_idle = 1;
}

int __wrap_vcs_register_listener(struct vcs_listener *listener)
{
	struct mount *mount = current_mount();

	if (listener == mount->listener) {
		mount->real_ops = listener->ops;
		mount->ops = *listener->ops;
		mount->ops.stop = tap_stop;
		mount->ops.start = tap_start;
		mount->ops.finish = tap_finish;
		mount->ops.message = tap_message;
		listener->ops = &mount->ops;
	}
	return vcs_register_listener(listener);
}

/* Callbacks can run until the listener is unregistered. */
void __wrap_vcs_unregister_listener(struct vcs_listener *listener)
{
	if (random_chance(200))
		task_sleep(random_below(SECOND));
	vcs_unregister_listener(listener);
}

/* A snapshot finds the queue full after each message. */
int __wrap_vcs_listener_send(struct vcs_listener *listener, struct vcs_recovery_id id,
			     const void *data, size_t len)
{
	if (random_chance(50))
		return -ENOMEM;
	if (id.seq && listener->ops->stop == tap_stop) {
		struct mount *mount = listener_to_mount(listener);

		model_cover("snapshot with a full queue", mount->has_snapshot_in_flight);
		if (mount->has_snapshot_in_flight)
			return -EAGAIN;
		mount->has_snapshot_in_flight = true;
	}
	return __real_vcs_listener_send(listener, id, data, len);
}

/* Mounts */

static void use_lockspace(struct mount *mount)
{
	struct node *node = mount->node;

	mount->error = node->module->join(mount, lockspace_names[mount->number], CLUSTER,
					  node->nodeid, &mount->lockspace);
	if (mount->error)
		return;
	if (!mount->has_finished)
		mount_fail(mount, "the lockspace is used before its first recovery has finished");
	mount_log(mount, "mounted");
	mount->state = MOUNTED;
	programs_run_until_unmount(mount);
}

static void run_mount(void *arg)
{
	struct mount *mount = arg;
	struct node *node = mount->node;
	bool is_open;
	u32 nodeid;

	mount->task = task_current();
	if (mount->is_dead)
		task_send_signal(mount->task, SIGNAL_FATAL);
	mutex_lock(&node->lockspaces_lock);
	mount->error = node->nr_lockspaces ? 0 : node->module->open(CLUSTER, &nodeid);
	is_open = !mount->error;
	node->nr_lockspaces += is_open;
	mutex_unlock(&node->lockspaces_lock);
	if (is_open)
		use_lockspace(mount);

	mount_log(mount, "leaving, error %d", mount->error);
	model_cover("mount without a connection", mount->error == -EHOSTUNREACH);
	model_cover("killed mount", mount->error == -EINTR && !mount->is_dead);
	mutex_lock(&node->lockspaces_lock);
	mount->state = LEAVING;
	mount->has_left_alive = !mount->is_dead;
	if (mount->lockspace) {
		node->module->leave(mount->lockspace);
		if (mount->is_started)
			mount_fail(mount, "the DLM runs after the node has left the lockspace");
		node->module->release(mount->lockspace);
	}
	if (is_open && !--node->nr_lockspaces)
		node->module->close();
	mount->state = GONE;
	mount->task = NULL;
	node->mounts[mount->number] = NULL;
	mutex_unlock(&node->lockspaces_lock);
	for (unsigned int i = 0; i < FILES; i++)
		if (mount->files[i].refs)
			mount_fail(mount, "a reference to a file has leaked");
}

struct mount *mount_start(struct node *node, unsigned int number, bool is_incompatible)
{
	struct mount *mount = kzalloc(sizeof(*mount), GFP_KERNEL);

	mount->node = node;
	mount->boot = node->boot;
	mount->number = number;
	mount->is_incompatible = is_incompatible;
	mount->wants_unmount = is_incompatible;
	node->mounts[number] = mount;
	mount_log(mount, "mounting%s", is_incompatible ? " with other settings" : "");
	task_spawn_kernel("mount", run_mount, mount);
	return mount;
}

void mount_stop(struct mount *mount)
{
	mount->wants_unmount = true;
	if (mount->task)
		task_send_signal(mount->task, SIGNAL_FATAL);
}
