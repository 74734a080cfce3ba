// SPDX-License-Identifier: GPL-2.0-only
/*
 * Renewal and enforcement of the lease. The timeline is described in lease.h. The periodic work
 * also drops deleted paths, and wakes the paths that have a step to retry.
 */
#include "lease.h"
#include "path.h"
#include "status.h"
#include "worker.h"

#define TICK_MS		500
/* A disk counts as unresponsive if a probe has been pending for this long. */
#define PROBE_TIMEOUT_MS	(TICK_MS / 2)

/* separate, so that disk commands cannot block it */
static struct workqueue_struct *lease_wq;

static void lease_tick(struct work_struct *work);
static DECLARE_DELAYED_WORK(lease_work, lease_tick);

/* To limit the load, probe one disk per call. If lease renewal is late, probe all disks. */
static void lease_probe_disks_locked(struct reserve_ctx *ctx)
{
	bool all = reserve_now_ms() - ctx->disk_renewed_ms > TICK_MS + PROBE_TIMEOUT_MS;
	struct reserve_disk *disk;

	ctx->probe_index = (ctx->probe_index + 1) % ctx->nr_disks;
	reserve_for_each_disk(disk, ctx)
		if (all || disk->probe_pending_ms || disk == &ctx->disks[ctx->probe_index])
			reserve_disk_probe_locked(disk);
}

static void lease_renew_by_quorum_locked(struct reserve_ctx *ctx)
{
	const struct reserve_disk *silent = reserve_find_unresponsive_disk_locked(ctx,
										  PROBE_TIMEOUT_MS);
	u64 silent_ms = silent ? reserve_now_ms() - silent->probe_pending_ms : 0;

	ctx->quorum_renewed_ms = vcs_fence_renew_lease(ctx->unfence, silent_ms);
}

/* Return true if this node's key is on every disk, which peers need in order to fence it. */
static bool ctx_is_registered_on_all_disks(const struct reserve_ctx *ctx)
{
	const struct reserve_disk *disk;

	reserve_for_each_disk(disk, ctx)
		if (!disk->unfenced)
			return false;
	return true;
}

/* Return the time since the last renewal, or 0 if no other node relies on the lease. */
static u64 lease_age_ms(const struct reserve_ctx *ctx)
{
	if (!(ctx->key & RESERVE_KEY_LEASE) || !ctx_is_registered_on_all_disks(ctx))
		return 0;
	return reserve_now_ms() - max(ctx->disk_renewed_ms, ctx->quorum_renewed_ms);
}

/* All clusters share the watchdog, so the most restrictive state wins. */
enum vcs_reserve_lease reserve_lease_state_locked(void)
{
	bool requested = false, needed = false;
	const struct reserve_ctx *ctx;

	lockdep_assert_held(&reserve_lock);
	list_for_each_entry(ctx, &reserve_contexts, node) {
		if (lease_age_ms(ctx) > RESERVE_FRESH_MS)
			return VCS_RESERVE_LEASE_STALE;
		requested |= !ctx->key_is_final;
		needed |= !!(ctx->key & RESERVE_KEY_LEASE);
	}
	if (requested)
		return VCS_RESERVE_LEASE_REQUESTED;
	return needed ? VCS_RESERVE_LEASE_FRESH : VCS_RESERVE_LEASE_NONE;
}

static void ctx_tend_paths_locked(struct reserve_ctx *ctx)
{
	struct reserve_path *path, *next;
	struct reserve_disk *disk;

	reserve_for_each_disk(disk, ctx) {
		list_for_each_entry_safe(path, next, &disk->paths, node) {
			/* A path may return without its key. Notice that before multipath does. */
			path->probe_needed |= path->probe_failed;
			if (!disk_live(path->handle.bdev->bd_disk))
				reserve_path_remove_locked(path);
			else if (!reserve_path_is_usable(path) || path->probe_failed)
				reserve_path_wake_locked(path);
		}
	}
}

static void lease_tick(struct work_struct *work)
{
	struct reserve_ctx *ctx;

	mutex_lock(&reserve_lock);
	list_for_each_entry(ctx, &reserve_contexts, node) {
		if (ctx->unfence && ctx_is_registered_on_all_disks(ctx))
			lease_renew_by_quorum_locked(ctx);
		if (lease_age_ms(ctx) >= RESERVE_LEASE_MS)
			reserve_reboot(ctx,
				       "lease expired: no disk responds and no majority is reachable",
				       "");
		ctx_tend_paths_locked(ctx);
		lease_probe_disks_locked(ctx);
		reserve_report_status_locked(ctx);
	}
	if (!list_empty(&reserve_contexts))
		queue_delayed_work(lease_wq, &lease_work, msecs_to_jiffies(TICK_MS));
	mutex_unlock(&reserve_lock);
}

void reserve_lease_schedule(void)
{
	queue_delayed_work(lease_wq, &lease_work, 0);
}

int reserve_lease_init(void)
{
	lease_wq = alloc_ordered_workqueue("vcs_lease", WQ_MEM_RECLAIM | WQ_HIGHPRI);
	return lease_wq ? 0 : -ENOMEM;
}

void reserve_lease_exit(void)
{
	cancel_delayed_work_sync(&lease_work);
	destroy_workqueue(lease_wq);
}
