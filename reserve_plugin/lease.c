// SPDX-License-Identifier: GPL-2.0-only
/*
 * Renewal and enforcement of the lease. The timeline is described in lease.h. The periodic work
 * also drops deleted paths, and wakes the workers of paths that have a registration or probe to
 * retry.
 */
#include "lease.h"
#include "path.h"
#include "status.h"
#include "worker.h"

#define TICK_MS		500
/* A disk is considered unresponsive if a probe has been pending for this long. */
#define PROBE_TIMEOUT_MS	(TICK_MS / 2)

/*
 * Probe the disks. To limit the load on the array, active disks are probed round-robin, one per
 * call. If the lease renewal is late, all disks are probed. A disk that is not active, or that
 * has not answered its last probe, is probed on every call.
 */
static void lease_request_probes_locked(struct reserve_ctx *ctx)
{
	bool all = reserve_now_ms() - ctx->disk_renewed_ms > TICK_MS + PROBE_TIMEOUT_MS;
	struct reserve_disk *disk;

	for (u32 i = 0; i < VCS_DISKS_MAX; i++) {
		ctx->probe_index = (ctx->probe_index + 1) % VCS_DISKS_MAX;
		if (reserve_disk_is_active(&ctx->disks[ctx->probe_index]))
			break;
	}
	reserve_for_each_disk(disk, ctx)
		if (all || disk->probe_pending_ms || disk == &ctx->disks[ctx->probe_index] ||
		    !reserve_disk_is_active(disk))
			reserve_disk_request_probe_locked(disk);
}

static void lease_renew_via_majority_locked(struct reserve_ctx *ctx)
{
	const struct reserve_disk *silent = reserve_find_unresponsive_disk_locked(ctx,
										  PROBE_TIMEOUT_MS);
	u64 silent_ms = silent ? reserve_now_ms() - silent->probe_pending_ms : 0;

	ctx->quorum_renewed_ms = vcs_fence_renew_lease(ctx->unfence, silent_ms);
}

/* Return the time since the last lease renewal, or 0 if this node has no lease (yet). */
static u64 lease_age_ms(const struct reserve_ctx *ctx)
{
	if (!(ctx->key & VCS_RESERVE_KEY_LEASE) || !ctx->disk_renewed_ms)
		return 0;
	return reserve_now_ms() - max(ctx->disk_renewed_ms, ctx->quorum_renewed_ms);
}

/* All clusters share one watchdog, so report the most restrictive lease state of any cluster. */
enum vcs_reserve_lease reserve_lease_state_locked(void)
{
	bool requested = false, needed = false;
	const struct reserve_ctx *ctx;

	lockdep_assert_held(&reserve_lock);
	list_for_each_entry(ctx, &reserve_contexts, node) {
		if (lease_age_ms(ctx) > RESERVE_FRESH_MS)
			return VCS_RESERVE_LEASE_STALE;
		requested |= !ctx->key_is_final;
		needed |= !!(ctx->key & VCS_RESERVE_KEY_LEASE);
	}
	if (requested)
		return VCS_RESERVE_LEASE_REQUESTED;
	return needed ? VCS_RESERVE_LEASE_FRESH : VCS_RESERVE_LEASE_NONE;
}

static void ctx_remove_or_retry_paths_locked(struct reserve_ctx *ctx)
{
	struct reserve_path *path, *next;
	struct reserve_disk *disk;

	reserve_for_each_disk(disk, ctx) {
		list_for_each_entry_safe(path, next, &disk->paths, node) {
			/*
			 * A failed path may have lost its registration by the time it recovers.
			 * Keep probing the path, to detect the loss before multipath uses the path
			 * again.
			 */
			path->probe_needed |= path->probe_failed;
			if (!disk_live(path->handle.bdev->bd_disk))
				reserve_path_remove_locked(path);
			else if (!reserve_path_is_usable(path) || path->probe_failed)
				reserve_path_kick_worker_locked(path);
		}
	}
}

static void lease_renew_and_enforce_workfn(struct work_struct *work)
{
	struct reserve_ctx *ctx;

	mutex_lock(&reserve_lock);
	list_for_each_entry(ctx, &reserve_contexts, node) {
		if (ctx->unfence && ctx->disk_renewed_ms)
			lease_renew_via_majority_locked(ctx);
		if (lease_age_ms(ctx) >= RESERVE_LEASE_MS)
			reserve_reboot(ctx,
				       "lease expired: no disk responds and no majority is reachable",
				       "");
		ctx_remove_or_retry_paths_locked(ctx);
		lease_request_probes_locked(ctx);
		reserve_update_unfence_state_locked(ctx);
	}
	if (!list_empty(&reserve_contexts))
		queue_delayed_work(reserve_timer_wq, &reserve_lease_work,
				   msecs_to_jiffies(TICK_MS));
	mutex_unlock(&reserve_lock);
}

DECLARE_DELAYED_WORK(reserve_lease_work, lease_renew_and_enforce_workfn);
