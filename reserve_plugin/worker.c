// SPDX-License-Identifier: GPL-2.0-only
/*
 * The work of a path takes one step after the other, until none is due: the path gets the key
 * (enrol.c), cuts other nodes off (fence.c), asks for the lease, and ends.
 *
 * A survivor that is short of memory may be waiting for this very fence. So the buffers come with
 * the path, and the block layer gets the little that it needs from the reserves.
 */
#include <linux/module.h>
#include <linux/sched/mm.h>
#include <linux/slab.h>

#include "fence.h"
#include "path.h"
#include "register.h"
#include "worker.h"

/* Nobody tells when a link is back, and multipathd will use it soon. */
#define LINK_POLL_MS	20
/* A device is found before its driver has it, and udev comes right after that. */
#define NEW_MS		2000
#define RETRY_MS	100
#define RETRY_ENROL_MS	500

static void guard_free(struct kref *ref)
{
	struct reserve_guard *guard = container_of(ref, struct reserve_guard, ref);

	if (guard->ended)
		complete_all(guard->ended);
	mutex_unlock(&reserve_lock);
	kvfree(guard);
	module_put(THIS_MODULE);
}

void reserve_guard_put(struct reserve_guard *guard)
{
	kref_put_mutex(&guard->ref, guard_free, &reserve_lock);
}

/* R6. The answer is about some moment after the question was sent, and only that is certain. */
static int ask_relock(struct reserve_path *path)
{
	struct reserve_disk *disk = path->disk;
	u64 asked_ns = ktime_get_boottime_ns();
	int err;

	path->asks = false;
	err = reserve_path_reserve_relock(path);
	if (err == RESERVE_CONFLICT)
		return reserve_lease_lost_locked(disk);
	/* Without a reservation some disks call a missing key another error. */
	if (err)
		return reserve_path_read_keys_relock(path) ?: err;
	disk->waits_since_ms = 0;
	disk->asked_ns = max(disk->asked_ns, asked_ns);
	disk->guard->answered_ms = max(disk->guard->answered_ms, div_u64(asked_ns, NSEC_PER_MSEC));
	/* A new path may be waiting for this answer. */
	reserve_path_wake_locked(disk);
	return 0;
}

/* 0: a step was taken. -ENODATA: none is due. */
static int step_relock(struct reserve_path *path)
{
	int err;

	if (!path->keyed)
		return reserve_enrol_relock(path);
	if (path->asks)
		return ask_relock(path);
	err = reserve_fence_step_relock(path);
	path->asks |= err == RESERVE_CONFLICT;
	return err;
}

static void end_relock(struct reserve_path *path)
{
	struct reserve_guard *guard = path->disk->guard;

	if (guard->stage == RESERVE_ENDS_KEYLESS && path->disk->armed &&
	    path->transport->link(path->device) == RESERVE_LINK_UP)
		reserve_path_change_relock(path, guard->key, 0);
	reserve_path_hold_locked(path, false);
	list_del(&path->node);
	cancel_delayed_work(&path->work);
	guard->searches = true;
}

/* When to look again; 0: when it is woken; -1: the path has ended. */
static long run_relock(struct reserve_path *path)
{
	enum reserve_link link;
	bool doubted;
	u64 now;
	int err;

	for (;;) {
		link = path->transport->link(path->device);
		now = reserve_now_ms();
		doubted = reserve_enrol_doubts_locked(path);
		if ((link == RESERVE_LINK_GONE && !doubted) ||
		    path->disk->guard->stage >= RESERVE_ENDS) {
			end_relock(path);
			return -1;
		}
		if (link == RESERVE_LINK_GONE)
			reserve_enrol_witness_locked(path);
		if (link != RESERVE_LINK_UP) {
			/* No write reaches a device that is gone, and its removal must not wait. */
			reserve_path_hold_locked(path, doubted && link == RESERVE_LINK_DOWN);
			return path->keyed ? 0 : now - path->found_ms < NEW_MS ? 1 : LINK_POLL_MS;
		}
		if (now < path->pauses_until_ms)
			return path->pauses_until_ms - now;
		err = step_relock(path);
		if (err == -ENODATA)
			return 0;
		if (err)
			path->pauses_until_ms = reserve_now_ms() +
						(path->keyed ? RETRY_MS : RETRY_ENROL_MS);
	}
}

static void path_free(struct reserve_path *path)
{
	if (path)
		kfree(path->keys);
	kfree(path);
}

static void path_work(struct work_struct *work)
{
	struct reserve_path *path = container_of(to_delayed_work(work), struct reserve_path, work);
	struct reserve_guard *guard = path->disk->guard;
	unsigned int flags = memalloc_noreclaim_save();
	long ms;

	mutex_lock(&reserve_lock);
	ms = run_relock(path);
	if (ms > 0)
		queue_delayed_work(reserve_wq, &path->work, msecs_to_jiffies(ms));
	mutex_unlock(&reserve_lock);
	memalloc_noreclaim_restore(flags);
	if (ms >= 0)
		return;
	path->transport->put(path->device);
	path_free(path);
	reserve_guard_put(guard);
}

/* The disk that this device would be a new path to; or NULL. */
static struct reserve_disk *wants_locked(struct reserve_guard *guard, const char *name,
					 const void *device)
{
	struct reserve_disk *disk;
	struct reserve_path *path;

	reserve_for_each_disk(disk, guard) {
		if (guard->stage >= RESERVE_ENDS || strcmp(disk->name, name))
			continue;
		list_for_each_entry(path, &disk->paths, node)
			if (path->device == device)
				return NULL;
		return disk;
	}
	return NULL;
}

static bool reserve_path_found(void *arg, const char *name,
			       const struct reserve_transport *transport, void *device)
{
	struct reserve_path *path = kzalloc(sizeof(*path), GFP_NOIO);
	struct reserve_guard *guard = arg;
	struct reserve_disk *disk;

	if (path)
		path->keys = kmalloc(sizeof(*path->keys), GFP_NOIO);
	mutex_lock(&reserve_lock);
	disk = wants_locked(guard, name, device);
	if (disk && (!path || !path->keys)) {
		guard->searches = true;
		disk = NULL;
	}
	if (disk) {
		kref_get(&guard->ref);
		path->disk = disk;
		path->transport = transport;
		path->device = device;
		path->found_ms = reserve_now_ms();
		INIT_DELAYED_WORK(&path->work, path_work);
		list_add_tail(&path->node, &disk->paths);
		queue_delayed_work(reserve_wq, &path->work, 0);
	}
	mutex_unlock(&reserve_lock);
	if (!disk)
		path_free(path);
	return disk;
}

static struct reserve_guard *next_to_search(void)
{
	struct reserve_guard *guard, *found = NULL;

	mutex_lock(&reserve_lock);
	list_for_each_entry(guard, &reserve_guards, node)
		if (guard->searches)
			found = guard;
	if (found) {
		found->searches = false;
		found->searching = true;
		kref_get(&found->ref);
	}
	mutex_unlock(&reserve_lock);
	return found;
}

/* On the system's queue: it waits for memory, and for the filesystem of /dev. */
static void search(struct work_struct *work)
{
	struct reserve_guard *guard;
	struct reserve_disk *disk;

	while ((guard = next_to_search())) {
		reserve_scsi_find(reserve_path_found, guard);
		reserve_for_each_disk(disk, guard)
			if (is_nvme(disk) && list_empty(&disk->paths))
				reserve_nvme_find(disk->name, reserve_path_found, guard);
		mutex_lock(&reserve_lock);
		guard->searching = false;
		reserve_guard_armed_locked(guard);
		mutex_unlock(&reserve_lock);
		reserve_guard_put(guard);
	}
}

static DECLARE_WORK(search_work, search);

void reserve_guards_search(void)
{
	struct reserve_guard *guard;

	mutex_lock(&reserve_lock);
	list_for_each_entry(guard, &reserve_guards, node)
		guard->searches = true;
	mutex_unlock(&reserve_lock);
	queue_work(system_highpri_wq, &search_work);
}

void reserve_scan_queue(void)
{
	queue_work(system_highpri_wq, &search_work);
}

void reserve_scan_if_needed_locked(struct reserve_guard *guard)
{
	const struct reserve_disk *disk;

	reserve_for_each_disk(disk, guard)
		guard->searches |= list_empty(&disk->paths);
	if (guard->searches)
		queue_work(system_highpri_wq, &search_work);
}

void reserve_guards_stop(void)
{
	cancel_work_sync(&search_work);
}
