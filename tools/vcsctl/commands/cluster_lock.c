// SPDX-License-Identifier: GPL-2.0-only
/*
 * An advisory cluster-wide lock, implemented as a group. The listener never calls
 * vcs_listener_set_dirty(), so the node is not fenced if the process is killed. A separate thread
 * runs the listener's callbacks, so the lock holder may block without stalling the group.
 */
#include <poll.h>
#include <sys/eventfd.h>
#include "cluster_lock.h"
#include "vcsctl/model/query.h"

#define LOCK_TIMEOUT_MS	30000

uint32_t group_oldest_member(const struct vcs_change *change)
{
	const struct vcs_group_member *oldest = change->members;

	for_each_in(m, change->members, change->nr_members)
		if (m->joined_seq < oldest->joined_seq)
			oldest = m;
	return oldest->nodeid;
}

static void on_group_start(struct vcs_listener *listener, const struct vcs_change *change,
			   void *arg)
{
	struct cluster_lock *lock = arg;

	lock->holder = group_oldest_member(change);
	lock->is_local = lock->holder == change->local->nodeid;
	vcs_listener_done(listener, change->id, 0);
}

static void on_group_stop(struct vcs_listener *listener, void *)
{
	vcs_listener_stopped(listener);
}

static void on_group_ended(struct vcs_listener *listener, int, void *arg)
{
	struct cluster_lock *lock = arg;

	lock->ended = *vcs_listener_error(listener);
	vcs_unregister_listener(listener);
}

static void *lock_dispatch_thread(void *arg)
{
	struct cluster_lock *lock = arg;
	struct pollfd fds[] = {
		{ .fd = vcs_listener_fd(lock->listener), .events = POLLIN },
		{ .fd = lock->release_fd, .events = POLLIN },
	};

	while (!fds[1].revents && vcs_listener_dispatch(lock->listener) != -ESTALE)
		poll(fds, 2, -1);
	return NULL;
}

static int lock_acquire(struct vcsctl *ctl, struct cluster_lock *lock, const char *cluster)
{
	struct wait wait = {
		.timeout_ms = LOCK_TIMEOUT_MS, .interval_ms = LOCK_TIMEOUT_MS,
		.wake_fd = vcs_listener_fd(lock->listener),
	};

	while (vcs_listener_dispatch(lock->listener) != -ESTALE && !lock->holder &&
	       !lock->ended.err && wait_more(&wait))
		;
	if (lock->ended.err)
		return vcsctl_fail(VCSCTL_ERROR,
				   "cannot take the cluster-wide lock for \"vcsctl %s\": %s",
				   ctl->cmd->name, lock->ended.text);
	if (!lock->holder)
		return vcsctl_fail(VCSCTL_TIMEOUT,
				   "cannot check whether another node is running \"vcsctl %s\": timed out waiting for the cluster-wide lock; see \"vcsctl status %s\"",
				   ctl->cmd->name, cluster);
	if (!lock->is_local)
		return vcsctl_fail(VCSCTL_ERROR,
				   "%s is running \"vcsctl %s\"; try again when it has finished",
				   node_label(ctl, cluster, lock->holder), ctl->cmd->name);
	lock->release_fd = eventfd(0, EFD_CLOEXEC);
	if (lock->release_fd >= 0 &&
	    !pthread_create(&lock->thread, NULL, lock_dispatch_thread, lock))
		return VCSCTL_OK;
	close(lock->release_fd);
	return vcsctl_fail(VCSCTL_ERROR, "cannot start a thread for the cluster-wide lock");
}

static void lock_leave_group(struct cluster_lock *lock)
{
	vcs_unregister_listener(lock->listener);
	vcs_listener_close(lock->listener);
	lock->listener = NULL;
}

int cluster_lock_try(struct vcsctl *ctl, struct cluster_lock *lock, const char *cluster,
		     const char *name)
{
	static const struct vcs_listener_options options = {
		.size = sizeof(options), .level = VCS_LEVEL_USER, .start_clean = true,
	};
	static const struct vcs_listener_ops ops = {
		.size = sizeof(ops), .stop = on_group_stop, .start = on_group_start,
		.ended = on_group_ended,
	};
	struct vcs_error e;
	int ret;

	*lock = (struct cluster_lock){ 0 };
	if (vcs_register_listener(&lock->listener, cluster, name, &options, &ops, lock, &e))
		return vcsctl_fail_error(&e);
	ret = lock_acquire(ctl, lock, cluster);
	if (ret)
		lock_leave_group(lock);
	return ret;
}

void cluster_lock_release(struct cluster_lock *lock)
{
	if (!lock->listener)
		return;
	eventfd_write(lock->release_fd, 1);
	pthread_join(lock->thread, NULL);
	close(lock->release_fd);
	lock_leave_group(lock);
}
