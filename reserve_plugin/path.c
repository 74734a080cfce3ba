// SPDX-License-Identifier: GPL-2.0-only
/*
 * Basic operations on disks and paths: send a reservation command, wake a path worker, block I/O,
 * and reboot the node when a disk shows that the node has been fenced.
 */
#define pr_fmt(fmt) KBUILD_MODNAME ": " fmt

#include <linux/reboot.h>

#include "path.h"

DEFINE_MUTEX(reserve_lock);	/* protects all contexts, disks and paths */
LIST_HEAD(reserve_contexts);
struct workqueue_struct *reserve_wq;

/* Run one transport command with reserve_lock dropped. */
#define call_unlocked(command)			\
({						\
	int __err;				\
						\
	mutex_unlock(&reserve_lock);		\
	__err = (command);			\
	mutex_lock(&reserve_lock);		\
	__err;					\
})

void reserve_reboot(const struct reserve_ctx *ctx, const char *reason, const char *disk)
{
	pr_emerg("%s: rebooting: %s%s\n", ctx->cluster, reason, disk);
	emergency_restart();
}

int reserve_handle_lost_key_locked(struct reserve_disk *disk)
{
	if (disk->ctx->state < RESERVE_CTX_DYING)
		reserve_reboot(disk->ctx, "this node was fenced: its key was removed from ",
			       disk->name);
	return -ESHUTDOWN;
}

const struct reserve_disk *reserve_find_unresponsive_disk_locked(const struct reserve_ctx *ctx,
								 u64 ms)
{
	const struct reserve_disk *disk, *longest = NULL;

	reserve_for_each_disk(disk, ctx)
		if (disk->probe_pending_ms && reserve_now_ms() - disk->probe_pending_ms >= ms &&
		    (!longest || disk->probe_pending_ms < longest->probe_pending_ms))
			longest = disk;
	return longest;
}

void reserve_disk_wake_locked(struct reserve_disk *disk)
{
	struct reserve_path *path;

	lockdep_assert_held(&reserve_lock);
	list_for_each_entry(path, &disk->paths, node)
		mod_delayed_work(reserve_wq, &path->work, 0);
}

void reserve_disk_probe_locked(struct reserve_disk *disk)
{
	struct reserve_path *path;

	if (disk->unfenced && !disk->probe_pending_ms)
		disk->probe_pending_ms = reserve_now_ms();
	list_for_each_entry(path, &disk->paths, node)
		path->probe_needed = true;
	reserve_disk_wake_locked(disk);
}

void reserve_path_block_io_locked(struct reserve_path *path, bool block)
{
	if (path->transport->block_io && path->io_blocked != block)
		path->transport->block_io(path->device, block);
	path->io_blocked = block;
}

int reserve_path_read_keys_relock(struct reserve_path *path)
{
	/* Read disk->unfenced first: if it is set during READ KEYS, the result may lack our key. */
	bool was_unfenced = path->disk->unfenced;
	int err = call_unlocked(path->transport->read_keys(path->device, path->keys));

	if (!err && was_unfenced && !reserve_keys_contain(path->keys, path->disk->ctx->key))
		return reserve_handle_lost_key_locked(path->disk);
	return err;
}

int reserve_path_preempt_relock(struct reserve_path *path, u64 victim)
{
	return call_unlocked(path->transport->preempt(path->device, path->disk->ctx->key, victim));
}

int reserve_path_reserve_relock(struct reserve_path *path)
{
	u64 key = path->disk->ctx->key;

	return call_unlocked(path->transport->reserve(path->device, key, path->keys));
}

int reserve_path_register_relock(struct reserve_path *path, u64 old, u64 new)
{
	return call_unlocked(path->transport->register_key(path->device, old, new));
}

int reserve_path_register_ignore_relock(struct reserve_path *path)
{
	return call_unlocked(path->transport->register_ignore(path->device, path->disk->ctx->key));
}
