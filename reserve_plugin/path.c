// SPDX-License-Identifier: GPL-2.0-only
/*
 * Basic operations on disks and paths: wake a worker, change the state of a path, read the keys,
 * and reboot the node when a disk shows that the node has been fenced.
 */
#define pr_fmt(fmt) KBUILD_MODNAME ": " fmt

#include <linux/reboot.h>

#include "path.h"

DEFINE_MUTEX(reserve_lock);	/* protects all contexts, disks and paths */
LIST_HEAD(reserve_contexts);
struct workqueue_struct *reserve_wq, *reserve_timer_wq;
unsigned long reserve_changes;	/* protected by reserve_lock */
DECLARE_WAIT_QUEUE_HEAD(reserve_change_wait);

void reserve_notify_userspace_locked(void)
{
	lockdep_assert_held(&reserve_lock);
	reserve_changes++;
	wake_up_interruptible_all(&reserve_change_wait);
}

void reserve_reboot(const struct reserve_ctx *ctx, const char *reason, const char *disk)
{
	pr_emerg("%s: rebooting: %s%s\n", ctx->cluster, reason, disk);
	emergency_restart();
}

u64 reserve_view_generation_locked(const struct reserve_ctx *ctx)
{
	const struct vcs_view *view;
	u64 generation;

	if (!ctx->unfence)
		return 0;
	view = vcs_cluster_view_get(ctx->unfence->cluster);
	generation = view->generation;
	vcs_view_put(view);
	return generation;
}

const struct reserve_disk *reserve_find_unresponsive_disk_locked(const struct reserve_ctx *ctx,
								 u64 ms)
{
	const struct reserve_disk *disk, *longest = NULL;

	reserve_for_each_disk(disk, ctx)
		if (reserve_disk_is_used_for_fencing(disk) && disk->probe_pending_ms &&
		    reserve_now_ms() - disk->probe_pending_ms >= ms &&
		    (!longest || disk->probe_pending_ms < longest->probe_pending_ms))
			longest = disk;
	return longest;
}

void reserve_path_kick_worker_locked(struct reserve_path *path)
{
	unsigned long idle = find_first_zero_bit(&path->active_workers, BITS_PER_LONG);

	lockdep_assert_held(&reserve_lock);
	if (idle >= path->transport->nr_workers)
		return;
	__set_bit(idle, &path->active_workers);
	queue_work(reserve_wq, &path->workers[idle].work);
}

void reserve_disk_kick_workers_locked(struct reserve_disk *disk)
{
	struct reserve_path *path;

	list_for_each_entry(path, &disk->paths, node)
		reserve_path_kick_worker_locked(path);
}

void reserve_disk_request_probe_locked(struct reserve_disk *disk)
{
	struct reserve_path *path;

	if (disk->unfenced && !disk->probe_pending_ms)
		disk->probe_pending_ms = reserve_now_ms();
	list_for_each_entry(path, &disk->paths, node)
		path->probe_needed = true;
	reserve_disk_kick_workers_locked(disk);
}

void reserve_path_set_state_locked(struct reserve_path *path, enum vcs_reserve_path_state state)
{
	if (path->state != state)
		reserve_notify_userspace_locked();
	path->state = state;
}

bool reserve_target_port_is_shared_locked(const struct reserve_path *path)
{
	const struct reserve_path *other;

	list_for_each_entry(other, &path->disk->paths, node)
		if (other != path && other->target_port == path->target_port)
			return true;
	return false;
}

bool reserve_disk_has_usable_path_locked(const struct reserve_disk *disk)
{
	const struct reserve_path *path;

	list_for_each_entry(path, &disk->paths, node)
		if (reserve_path_is_usable(path))
			return true;
	return false;
}

int reserve_read_keys_reboot_if_fenced_relock(struct reserve_worker *worker)
{
	struct reserve_disk *disk = worker->path->disk;
	int err = reserve_command_relock(worker->path, read_keys, worker->keys);

	if (err || reserve_keys_contain(worker->keys, disk->ctx->key))
		return err;
	/*
	 * The local key is missing, but the LUN might have been remapped, so that this path leads
	 * to a different disk. Check the other paths before concluding that this node was fenced.
	 */
	if (reserve_path_is_usable(worker->path))
		reserve_path_set_state_locked(worker->path, VCS_RESERVE_PATH_PENDING);
	if (reserve_disk_has_usable_path_locked(disk)) {
		reserve_disk_request_probe_locked(disk);
		return -ENOKEY;
	}
	/*
	 * No usable path shows the local key, so another node has preempted the key. Reboot only if
	 * this disk is used for fencing. A key that is missing from any other disk does not prove
	 * that this node was fenced: the preempting node might have lost the fence race afterwards.
	 */
	if (reserve_disk_is_used_for_fencing(disk))
		reserve_reboot(disk->ctx, "this node was fenced: its key was removed from ",
			       disk->name);
	return -ESHUTDOWN;
}
