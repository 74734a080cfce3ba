// SPDX-License-Identifier: GPL-2.0-only
/*
 * Creation and removal of disk paths, and the workers that send commands on each path.
 *
 * A worker sends commands on its path until it has nothing left to do. The worker registers the
 * local key (register.c), probes the disk to renew the lease, and preempts the keys of other nodes
 * (fence.c). A failed operation is retried when lease.c or fence.c next wakes the path.
 *
 * Memory reclaim on a surviving node may be waiting for the fence to complete. Buffers are
 * therefore allocated together with the path, and the block layer may use the emergency reserves.
 */
#include <linux/module.h>
#include <linux/sched/mm.h>
#include <linux/slab.h>
#include <linux/wait_bit.h>

#include "fence.h"
#include "lease.h"
#include "path.h"
#include "register.h"
#include "status.h"
#include "worker.h"

#define RETRY_MS	100

static void reserve_ctx_free(struct kref *ref)
{
	kvfree(container_of(ref, struct reserve_ctx, ref));
	module_put(THIS_MODULE);
}

void reserve_ctx_put(struct reserve_ctx *ctx)
{
	kref_put(&ctx->ref, reserve_ctx_free);
}

/*
 * Renew the lease after a successful probe of @disk. Only an active disk renews the lease: on a
 * disk in any other state, the local key might survive a fence of this node.
 */
static void renew_lease_locked(const struct reserve_disk *disk, u64 sent_ms)
{
	struct reserve_ctx *ctx = disk->ctx;

	/*
	 * The lease runs from the time at which the probe was sent. Do not start the lease if the
	 * probe's reply took so long that the lease would already be stale.
	 */
	if (!ctx->disk_renewed_ms && reserve_now_ms() - sent_ms > RESERVE_FRESH_MS)
		return;
	if (reserve_disk_is_active(disk))
		ctx->disk_renewed_ms = max(ctx->disk_renewed_ms, sent_ms);
}

/* Probe the disk. On success, renew the lease as of the probe's send time (reserve.rst, R6). */
static void probe_disk_relock(struct reserve_worker *worker)
{
	struct reserve_path *other, *path = worker->path;
	struct reserve_disk *disk = path->disk;
	u64 generation = reserve_view_generation_locked(disk->ctx);
	u64 sent_ns = ktime_get_boottime_ns();
	bool was_lost;
	int err;

	path->probe_needed = false;
	err = reserve_command_relock(path, test_key, disk->ctx->key, worker->keys);
	path->probe_failed = err;
	/*
	 * Ignore the result if another worker has meanwhile found the key missing. In that case,
	 * the probe might have succeeded only because the key was registered again.
	 */
	if (!reserve_path_is_usable(path))
		return;
	/*
	 * The path is not registered: either this node was fenced, or only this path has lost its
	 * registration. Mark the path as pending, so that register.c determines which case applies.
	 */
	if (err == RESERVE_CONFLICT || err == RESERVE_UNMAPPED || err == -EOPNOTSUPP) {
		reserve_path_set_state_locked(path, VCS_RESERVE_PATH_PENDING);
		return;
	}
	/*
	 * On other errors, read the keys to see whether this node was fenced: a disk without a
	 * reservation might not report a reservation conflict.
	 */
	if (err) {
		reserve_read_keys_reboot_if_fenced_relock(worker);
		return;
	}
	disk->register_generation = max(disk->register_generation, generation);
	disk->confirmed_ns = max(disk->confirmed_ns, sent_ns);
	renew_lease_locked(disk, div_u64(sent_ns, NSEC_PER_MSEC));
	list_for_each_entry(other, &disk->paths, node)
		if (other->key_seen_ns)
			reserve_path_kick_worker_locked(other);
	if (path->problem ||
	    (path->transport->test_ready && reserve_command_relock(path, test_ready)))
		return;
	was_lost = reserve_find_unresponsive_disk_locked(disk->ctx, RESERVE_FRESH_MS);
	disk->probe_pending_ms = 0;
	/* Report at once that the disk responds again, as a fence may be waiting for the disk. */
	if (was_lost)
		reserve_update_unfence_state_locked(disk->ctx);
}

/* Run the path's next probe, registration or preempt. Returns false if there was nothing to do. */
static bool worker_run_next_op_relock(struct reserve_worker *worker)
{
	struct reserve_path *path = worker->path;
	bool probes = reserve_path_is_usable(path) && path->probe_needed;
	int err;

	/*
	 * Send one probe and then one registration or preempt, so that neither kind of command is
	 * starved on a slow disk.
	 */
	if (probes && !list_empty(&path->node))
		probe_disk_relock(worker);
	if (list_empty(&path->node))
		return false;
	if (reserve_now_ms() < path->retry_at_ms)
		return probes;
	err = reserve_path_is_usable(path) ? reserve_try_preempt_relock(worker) :
					     reserve_try_register_key_relock(worker);
	if (!path->disk->ctx->unfenced)
		reserve_update_unfence_state_locked(path->disk->ctx);
	if (err == -ENODATA)
		return probes;
	if (err)
		path->retry_at_ms = max(path->retry_at_ms, reserve_now_ms() + RETRY_MS);
	path->probe_needed |= err == RESERVE_CONFLICT;
	return true;
}

void reserve_path_free(struct reserve_path *path)
{
	for (u32 i = 0; i < path->transport->nr_workers; i++)
		kfree(path->workers[i].keys);
	reserve_bdev_close(&path->claim);
	reserve_bdev_close(&path->handle);
	kfree(path);
}

static void path_run_commands_workfn(struct work_struct *work)
{
	struct reserve_worker *worker = container_of(work, struct reserve_worker, work);
	unsigned int flags = memalloc_noreclaim_save();
	struct reserve_path *path = worker->path;
	struct reserve_ctx *ctx = path->disk->ctx;
	bool release, unregister;

	mutex_lock(&reserve_lock);
	while (worker_run_next_op_relock(worker))
		;
	__clear_bit(worker - path->workers, &path->active_workers);
	release = !path->active_workers && list_empty(&path->node);
	unregister = path->disk->unregister && (path->disk->unfenced || path->register_sent);
	mutex_unlock(&reserve_lock);
	memalloc_noreclaim_restore(flags);
	if (!release)
		return;
	/* The path has been removed, and its last command has returned. */
	if (unregister)
		path->transport->register_key(path->handle.bdev, ctx->key, 0);
	reserve_path_free(path);
	if (atomic_dec_and_test(&ctx->nr_removed_paths))
		wake_up_var(&ctx->nr_removed_paths);
	reserve_ctx_put(ctx);
}

struct reserve_path *reserve_path_alloc(dev_t dev)
{
	const struct reserve_transport *transport;
	struct reserve_handle handle;
	struct reserve_path *path;
	int err;

	err = reserve_bdev_open(&handle, dev, NULL);
	if (err)
		return ERR_PTR(err);
	transport = reserve_get_scsi_transport(handle.bdev) ?:
		    reserve_get_nvme_transport(handle.bdev);
	err = !transport || bdev_is_partition(handle.bdev) ? -ENOTBLK : 0;
	path = err ? NULL : kzalloc(struct_size(path, workers, transport->nr_workers), GFP_NOIO);
	if (!path) {
		reserve_bdev_close(&handle);
		return ERR_PTR(err ?: -ENOMEM);
	}
	path->transport = transport;
	path->handle = handle;
	path->target_port = transport->target_port ? transport->target_port(handle.bdev) : 0;
	for (u32 i = 0; i < transport->nr_workers; i++) {
		INIT_WORK(&path->workers[i].work, path_run_commands_workfn);
		path->workers[i].path = path;
		path->workers[i].keys = kmalloc(sizeof(*path->workers[i].keys), GFP_NOIO);
		if (!path->workers[i].keys) {
			reserve_path_free(path);
			return ERR_PTR(-ENOMEM);
		}
	}
	return path;
}

void reserve_path_add_locked(struct reserve_path *path, struct reserve_disk *disk)
{
	kref_get(&disk->ctx->ref);
	path->disk = disk;
	list_add_tail(&path->node, &disk->paths);
	reserve_path_kick_worker_locked(path);
}

void reserve_path_remove_locked(struct reserve_path *path)
{
	lockdep_assert_held(&reserve_lock);
	list_del_init(&path->node);
	atomic_inc(&path->disk->ctx->nr_removed_paths);
	reserve_path_kick_worker_locked(path);
}
