// SPDX-License-Identifier: GPL-2.0-only
/*
 * Basic operations on disks and paths: send a reservation command, wake a path worker, block I/O,
 * and reboot the node when a disk shows that the node has been fenced.
 */
#define pr_fmt(fmt) KBUILD_MODNAME ": " fmt

#include <linux/reboot.h>

#include "path.h"

DEFINE_MUTEX(reserve_lock);	/* see reserve.h */
LIST_HEAD(reserve_guards);
struct workqueue_struct *reserve_wq;

/* One command of the transport. */
#define unlocked(command)			\
({						\
	int __err;				\
						\
	mutex_unlock(&reserve_lock);		\
	__err = (command);			\
	mutex_lock(&reserve_lock);		\
	__err;					\
})

void reserve_reboot(const struct reserve_guard *guard, const char *why, const char *disk)
{
	pr_emerg("%s: restarting: %s%s\n", guard->cluster, why, disk);
	emergency_restart();
}

int reserve_lease_lost_locked(struct reserve_disk *disk)
{
	if (disk->guard->stage < RESERVE_ENDS)
		reserve_reboot(disk->guard, "this node was fenced: its key is gone from ",
			       disk->name);
	return -ESHUTDOWN;
}

const struct reserve_disk *reserve_lease_silent_locked(const struct reserve_guard *guard, u64 ms)
{
	const struct reserve_disk *disk, *longest = NULL;

	reserve_for_each_disk(disk, guard)
		if (disk->waits_since_ms && reserve_now_ms() - disk->waits_since_ms >= ms &&
		    (!longest || disk->waits_since_ms < longest->waits_since_ms))
			longest = disk;
	return longest;
}

void reserve_path_wake_locked(struct reserve_disk *disk)
{
	struct reserve_path *path;

	lockdep_assert_held(&reserve_lock);
	list_for_each_entry(path, &disk->paths, node)
		mod_delayed_work(reserve_wq, &path->work, 0);
}

void reserve_path_ask_locked(struct reserve_disk *disk)
{
	struct reserve_path *path;

	if (disk->armed && !disk->waits_since_ms)
		disk->waits_since_ms = reserve_now_ms();
	list_for_each_entry(path, &disk->paths, node)
		path->asks = true;
	reserve_path_wake_locked(disk);
}

void reserve_path_hold_locked(struct reserve_path *path, bool held)
{
	if (path->transport->hold && path->held != held)
		path->transport->hold(path->device, held);
	path->held = held;
}

int reserve_path_read_keys_relock(struct reserve_path *path)
{
	/* A slow path may bring a list from before another one has registered. */
	bool armed = path->disk->armed;
	int err = unlocked(path->transport->read_keys(path->device, path->keys));

	if (!err && armed && !reserve_keys_have(path->keys, path->disk->guard->key))
		return reserve_lease_lost_locked(path->disk);
	return err;
}

int reserve_path_preempt_relock(struct reserve_path *path, u64 victim)
{
	return unlocked(path->transport->preempt(path->device, path->disk->guard->key, victim));
}

int reserve_path_reserve_relock(struct reserve_path *path)
{
	return unlocked(path->transport->reserve(path->device, path->disk->guard->key, path->keys));
}

int reserve_path_change_relock(struct reserve_path *path, u64 old, u64 new)
{
	return unlocked(path->transport->change(path->device, old, new));
}

int reserve_path_take_over_relock(struct reserve_path *path)
{
	return unlocked(path->transport->take_over(path->device, path->disk->guard->key));
}
