// SPDX-License-Identifier: GPL-2.0-only
/*
 * Path workers, and the device scan that creates them.
 *
 * Each path has a work item that performs one step after another until it is idle. It registers the
 * local key (register.c), preempts the keys of other nodes (fence.c), probes the disk to renew the
 * lease, and finally removes the path.
 *
 * Memory reclaim on a surviving node may be waiting for the fence to complete. Buffers are
 * therefore allocated together with the path, and the block layer may use the emergency reserves.
 */
#include <linux/module.h>
#include <linux/sched/mm.h>
#include <linux/slab.h>

#include "fence.h"
#include "path.h"
#include "register.h"
#include "worker.h"

/* Interval for polling a link that is down. There is no notification when it comes back. */
#define LINK_POLL_MS		20
/* Poll a new device every 1 ms for this long, so that it is usable by the time udev opens it. */
#define NEW_DEVICE_MS		2000
#define RETRY_MS		100
#define RETRY_REGISTER_MS	500

static void ctx_free(struct kref *ref)
{
	struct reserve_ctx *ctx = container_of(ref, struct reserve_ctx, ref);

	if (ctx->freed)
		complete_all(ctx->freed);
	mutex_unlock(&reserve_lock);
	kvfree(ctx);
	module_put(THIS_MODULE);
}

void reserve_ctx_put(struct reserve_ctx *ctx)
{
	kref_put_mutex(&ctx->ref, ctx_free, &reserve_lock);
}

/* Probe the disk. Success renews the lease as of the time of sending (reserve.rst, R6). */
static int path_probe_relock(struct reserve_path *path)
{
	struct reserve_disk *disk = path->disk;
	u64 sent_ns = ktime_get_boottime_ns();
	int err;

	path->probe_needed = false;
	err = reserve_path_reserve_relock(path);
	if (err == RESERVE_CONFLICT)
		return reserve_handle_lost_key_locked(disk);
	/* On other errors, check the keys: an unreserved disk may not report a conflict. */
	if (err)
		return reserve_path_read_keys_relock(path) ?: err;
	disk->probe_pending_ms = 0;
	disk->confirmed_ns = max(disk->confirmed_ns, sent_ns);
	disk->ctx->disk_renewed_ms = max(disk->ctx->disk_renewed_ms,
					 div_u64(sent_ns, NSEC_PER_MSEC));
	/* Wake the other paths, which may be waiting for this probe to verify their keys. */
	reserve_disk_wake_locked(disk);
	return 0;
}

/* Returns 0 after a successful step, -ENODATA if there is nothing to do, or a command's error. */
static int path_run_one_step_relock(struct reserve_path *path)
{
	int err;

	if (!path->key_verified)
		return reserve_register_step_relock(path);
	if (path->probe_needed)
		return path_probe_relock(path);
	err = reserve_fence_step_relock(path);
	path->probe_needed |= err == RESERVE_CONFLICT;
	return err;
}

static void path_remove_relock(struct reserve_path *path)
{
	struct reserve_ctx *ctx = path->disk->ctx;

	if (ctx->state == RESERVE_CTX_UNREGISTERING && path->disk->unfenced &&
	    path->transport->link_state(path->device) == RESERVE_LINK_UP)
		reserve_path_register_relock(path, ctx->key, 0);
	reserve_path_block_io_locked(path, false);
	list_del(&path->node);
	cancel_delayed_work(&path->work);
	ctx->scan_needed = true;
}

/* Run the steps of @path. Returns the ms until the next run, 0 if idle, or -1 after removal. */
static long path_run_until_idle_relock(struct reserve_path *path)
{
	enum reserve_link link;
	bool unverified;
	u64 now;
	int err;

	for (;;) {
		link = path->transport->link_state(path->device);
		now = reserve_now_ms();
		unverified = reserve_key_is_unverified_locked(path);
		if ((link == RESERVE_LINK_GONE && !unverified) ||
		    path->disk->ctx->state >= RESERVE_CTX_DYING) {
			path_remove_relock(path);
			return -1;
		}
		if (link == RESERVE_LINK_GONE)
			reserve_start_key_verify_locked(path);
		if (link != RESERVE_LINK_UP) {
			/* Do not block I/O on a deleted device, or its removal would stall. */
			reserve_path_block_io_locked(path, unverified && link == RESERVE_LINK_DOWN);
			if (path->key_verified)
				return 0;
			return now - path->found_ms < NEW_DEVICE_MS ? 1 : LINK_POLL_MS;
		}
		if (now < path->retry_at_ms)
			return path->retry_at_ms - now;
		err = path_run_one_step_relock(path);
		if (err == -ENODATA)
			return 0;
		if (err)
			path->retry_at_ms = reserve_now_ms() +
					    (path->key_verified ? RETRY_MS : RETRY_REGISTER_MS);
	}
}

static void path_free(struct reserve_path *path)
{
	if (path)
		kfree(path->keys);
	kfree(path);
}

static void path_workfn(struct work_struct *work)
{
	struct reserve_path *path = container_of(to_delayed_work(work), struct reserve_path, work);
	struct reserve_ctx *ctx = path->disk->ctx;
	unsigned int flags = memalloc_noreclaim_save();
	long ms;

	mutex_lock(&reserve_lock);
	ms = path_run_until_idle_relock(path);
	if (ms > 0)
		queue_delayed_work(reserve_wq, &path->work, msecs_to_jiffies(ms));
	mutex_unlock(&reserve_lock);
	memalloc_noreclaim_restore(flags);
	if (ms >= 0)
		return;
	path->transport->put(path->device);
	path_free(path);
	reserve_ctx_put(ctx);
}

/* Return the disk @name to add @device to, or NULL if there is none or it already has that path. */
static struct reserve_disk *disk_for_new_path_locked(struct reserve_ctx *ctx, const char *name,
						     const void *device)
{
	struct reserve_disk *disk;
	struct reserve_path *path;

	reserve_for_each_disk(disk, ctx) {
		if (ctx->state >= RESERVE_CTX_DYING || strcmp(disk->name, name))
			continue;
		list_for_each_entry(path, &disk->paths, node)
			if (path->device == device)
				return NULL;
		return disk;
	}
	return NULL;
}

static bool path_create(void *arg, const char *name,
			const struct reserve_transport *transport, void *device)
{
	struct reserve_path *path = kzalloc(sizeof(*path), GFP_NOIO);
	struct reserve_ctx *ctx = arg;
	struct reserve_disk *disk;

	if (path)
		path->keys = kmalloc(sizeof(*path->keys), GFP_NOIO);
	mutex_lock(&reserve_lock);
	disk = disk_for_new_path_locked(ctx, name, device);
	if (disk && (!path || !path->keys)) {
		ctx->scan_needed = true;
		disk = NULL;
	}
	if (disk) {
		kref_get(&ctx->ref);
		path->disk = disk;
		path->transport = transport;
		path->device = device;
		path->found_ms = reserve_now_ms();
		INIT_DELAYED_WORK(&path->work, path_workfn);
		list_add_tail(&path->node, &disk->paths);
		queue_delayed_work(reserve_wq, &path->work, 0);
	}
	mutex_unlock(&reserve_lock);
	if (!disk)
		path_free(path);
	return disk;
}

static struct reserve_ctx *get_next_ctx_to_scan(void)
{
	struct reserve_ctx *ctx, *found = NULL;

	mutex_lock(&reserve_lock);
	list_for_each_entry(ctx, &reserve_contexts, node)
		if (ctx->scan_needed)
			found = ctx;
	if (found) {
		found->scan_needed = false;
		found->scanning = true;
		kref_get(&found->ref);
	}
	mutex_unlock(&reserve_lock);
	return found;
}

/* Scan for new paths. Uses a system workqueue, as allocations and /dev lookups may block. */
static void scan_workfn(struct work_struct *work)
{
	struct reserve_ctx *ctx;
	struct reserve_disk *disk;

	while ((ctx = get_next_ctx_to_scan())) {
		reserve_scsi_find(path_create, ctx);
		reserve_for_each_disk(disk, ctx)
			if (reserve_disk_is_nvme(disk) && list_empty(&disk->paths))
				reserve_nvme_find(disk->name, path_create, ctx);
		mutex_lock(&reserve_lock);
		ctx->scanning = false;
		reserve_report_if_unfenced_locked(ctx);
		mutex_unlock(&reserve_lock);
		reserve_ctx_put(ctx);
	}
}

static DECLARE_WORK(scan_work, scan_workfn);

void reserve_scan_all(void)
{
	struct reserve_ctx *ctx;

	mutex_lock(&reserve_lock);
	list_for_each_entry(ctx, &reserve_contexts, node)
		ctx->scan_needed = true;
	mutex_unlock(&reserve_lock);
	queue_work(system_highpri_wq, &scan_work);
}

void reserve_scan_queue(void)
{
	queue_work(system_highpri_wq, &scan_work);
}

void reserve_scan_if_needed_locked(struct reserve_ctx *ctx)
{
	const struct reserve_disk *disk;

	reserve_for_each_disk(disk, ctx)
		ctx->scan_needed |= list_empty(&disk->paths);
	if (ctx->scan_needed)
		queue_work(system_highpri_wq, &scan_work);
}

void reserve_scan_stop(void)
{
	cancel_work_sync(&scan_work);
}
