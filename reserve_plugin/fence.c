// SPDX-License-Identifier: GPL-2.0-only
/*
 * Fencing of other nodes. Each fence request from the core has a preempt state machine (see
 * preempt.h), which the workers of all paths advance concurrently. A worker sends READ KEYS before
 * each preempt, so the preempt always uses a path that has just responded.
 *
 * A single work item completes the requests once the preempt has succeeded or failed. If a request
 * needs the victim to be powered off, the work item first waits for the victim's lease to expire.
 */
#include "fence.h"
#include "lease.h"
#include "path.h"

/*
 * Fail a fence request if the disks do not respond in this time, so that another node can try to
 * fence the victim.
 */
#define READ_KEYS_TIMEOUT_MS	2000
/*
 * Upper limit of the fence delay. When two nodes fence each other, a short delay is enough for
 * one node's preempt to reach the disk first.
 */
#define FENCE_DELAY_MAX_MS	300
/*
 * Interval for retrying failed disk commands, and the longest delay between two runs of
 * reserve_fence_work. A single long timer could fire up to 12.5% late.
 */
#define POLL_MAX_MS		100

static struct reserve_ctx *reserve_ctx_find_locked(const struct vcs_cluster *cluster)
{
	struct reserve_ctx *ctx;

	list_for_each_entry(ctx, &reserve_contexts, node)
		if (ctx->unfence && ctx->unfence->cluster == cluster)
			return ctx;
	return NULL;
}

static bool fence_matches_request_id(const struct reserve_fence *fence, u64 id)
{
	return fence->request && fence->request->id == id;
}

static __printf(3, 4) void fence_complete(struct reserve_fence *fence, enum vcs_fence_result result,
					  const char *fmt, ...)
{
	char text[VCS_TEXT_MAX + 1];
	va_list args;

	va_start(args, fmt);
	vsnprintf(text, sizeof(text), fmt, args);
	va_end(args);
	vcs_fence_done(fence->request, result, text);
	fence->request = NULL;
}

int reserve_try_preempt_relock(struct reserve_worker *worker)
{
	struct reserve_path *path = worker->path;
	struct reserve_ctx *ctx = path->disk->ctx;
	u32 nr_preempts, disk = path->disk - ctx->disks;
	struct reserve_fence *fence;
	u64 key, request;
	int err;

	reserve_for_each_fence(fence, ctx) {
		if (!fence->request || reserve_now_ms() < fence->start_ms ||
		    !reserve_preempt_needs_read_keys(&fence->preempt, disk))
			continue;
		request = fence->request->id;
		nr_preempts = fence->preempt.disks[disk].nr_preempts;
		fence->users++;
		err = reserve_read_keys_reboot_if_fenced_relock(worker);
		key = err ? 0 : reserve_find_node_key(worker->keys->keys, worker->keys->nr,
						      ctx->key, fence->nodeid,
						      fence->incarnation);
		/*
		 * The lock was dropped during READ KEYS. Discard the keys if, in the meantime, the
		 * request has ended or another worker has sent a preempt.
		 */
		if (!err && fence_matches_request_id(fence, request) &&
		    nr_preempts == fence->preempt.disks[disk].nr_preempts &&
		    reserve_preempt_advance_with_key(&fence->preempt, disk, key)) {
			bool was_aborted = fence->preempt.disks[disk].aborted;

			err = reserve_command_relock(path, preempt, ctx->key, key);
			reserve_preempt_cmd_done(&fence->preempt, disk, !err);
			/*
			 * If the disk does not support PREEMPT AND ABORT, a retry cannot succeed.
			 * Fail the request now, so that the core tries the next fence method.
			 */
			if (err == -EOPNOTSUPP && fence_matches_request_id(fence, request))
				fence_complete(fence, VCS_FENCE_FAILED,
					       "%s does not support PREEMPT AND ABORT",
					       path->disk->name);
			/* Back off if the disk acknowledges the preempt but keeps the key. */
			err = err ?: was_aborted ? -EAGAIN : 0;
		}
		fence->users--;
		mod_delayed_work(reserve_timer_wq, &reserve_fence_work, 0);
		return err;
	}
	return -ENODATA;
}

static void fence_complete_as_failed_locked(struct reserve_ctx *ctx, struct reserve_fence *fence)
{
	for (u32 i = 0; i < VCS_DISKS_MAX; i++) {
		if (fence->preempt.disks[i].state == RESERVE_PREEMPT_UNREAD)
			return fence_complete(fence, VCS_FENCE_FAILED, "disk %s does not respond",
					      ctx->disks[i].name);
		if (fence->preempt.disks[i].state == RESERVE_PREEMPT_NO_KEY)
			return fence_complete(fence, VCS_FENCE_FAILED,
					      "the node has no key on %s to preempt, so its writes cannot be aborted",
					      ctx->disks[i].name);
	}
	fence_complete(fence, VCS_FENCE_FAILED,
		       "the node has two different keys on the disks; cannot tell which key to preempt");
}

/*
 * Complete a fence request whose preempt has succeeded. If the request needs the victim powered
 * off, first wait for the victim's lease to expire (reserve.rst, R6). Each new request waits the
 * full time again, because the victim might have renewed its lease over the network since the
 * previous request.
 */
static void fence_try_complete_preempted_locked(struct reserve_fence *fence, u64 now)
{
	u64 key = reserve_preempt_get_victim_key(&fence->preempt);

	fence->preempted_ms = fence->preempted_ms ?: now;
	if (!(key & VCS_RESERVE_KEY_LEASE)) {
		fence_complete(fence, VCS_FENCE_STORAGE,
			       "key preempted on all disks; the node has no watchdog, so it may still be running");
	} else if (!fence->request->need_power_off) {
		fence->request->lease_ms = RESERVE_OFF_MS;
		fence_complete(fence, VCS_FENCE_STORAGE,
			       "key preempted on all disks; the node is considered powered off once its lease has expired");
	} else if (now >= fence->preempted_ms + RESERVE_OFF_MS) {
		fence_complete(fence, VCS_FENCE_SUCCESS, "the node's lease has expired");
	}
}

/*
 * Check the progress of a fence request, and complete the request if it has succeeded or failed.
 * Returns the time of the next check in ms, or 0 if the request is complete.
 */
static u64 fence_poll_locked(struct reserve_ctx *ctx, struct reserve_fence *fence, u64 now)
{
	struct reserve_disk *disk;

	if (now < fence->start_ms)
		return fence->start_ms;
	if (reserve_preempt_is_done(&fence->preempt)) {
		fence_try_complete_preempted_locked(fence, now);
		return fence->request ? fence->preempted_ms + RESERVE_OFF_MS : 0;
	}
	if (reserve_preempt_has_failed(&fence->preempt) ||
	    (!reserve_preempt_get_victim_key(&fence->preempt) &&
	     now >= fence->start_ms + READ_KEYS_TIMEOUT_MS)) {
		fence_complete_as_failed_locked(ctx, fence);
		return 0;
	}
	reserve_for_each_disk(disk, ctx)
		if (reserve_preempt_needs_read_keys(&fence->preempt, disk - ctx->disks))
			reserve_disk_kick_workers_locked(disk);
	return now + POLL_MAX_MS;
}

static void fence_poll_workfn(struct work_struct *work)
{
	struct reserve_ctx *ctx;
	struct reserve_fence *fence;
	u64 now, next = 0;

	mutex_lock(&reserve_lock);
	now = reserve_now_ms();
	list_for_each_entry(ctx, &reserve_contexts, node)
		reserve_for_each_fence(fence, ctx)
			if (fence->request)
				next = min_not_zero(next, fence_poll_locked(ctx, fence, now));
	if (next)
		queue_delayed_work(reserve_timer_wq, &reserve_fence_work,
				   msecs_to_jiffies(min_t(u64, next - now, POLL_MAX_MS)));
	mutex_unlock(&reserve_lock);
}

DECLARE_DELAYED_WORK(reserve_fence_work, fence_poll_workfn);

/*
 * Find the entry of ctx->fences to use for @request. Reuse the entry of an earlier request for the
 * same incarnation if there is one. Otherwise, recycle the least recently used idle entry.
 *
 * Returns NULL if the incarnation already has a pending request, or if all entries are in use.
 */
static struct reserve_fence *fence_find_or_alloc_locked(struct reserve_ctx *ctx,
							const struct vcs_fence_request *request)
{
	struct reserve_fence *fence, *oldest = NULL;

	reserve_for_each_fence(fence, ctx) {
		/*
		 * If the request is for incarnation 0 ("any"), do not reuse earlier results,
		 * because the victim may have rejoined and registered again.
		 */
		if (request->incarnation && fence->incarnation == request->incarnation &&
		    fence->nodeid == request->nodeid)
			return fence->request ? NULL : fence;
		if (!fence->request && !fence->users &&
		    (!oldest || fence->start_ms < oldest->start_ms))
			oldest = fence;
	}
	if (!oldest)
		return NULL;
	memset(oldest, 0, sizeof(*oldest));
	oldest->nodeid = request->nodeid;
	oldest->incarnation = request->incarnation;
	return oldest;
}

/*
 * Select the disks on which this fence attempt must preempt the victim's key. The disk whose name
 * sorts first is preempted first, so that two nodes that fence each other race on the same disk
 * (reserve.rst, R4).
 */
static void fence_select_disks_locked(const struct reserve_ctx *ctx, struct reserve_preempt *op)
{
	const struct reserve_disk *disk, *first = NULL;

	for (disk = ctx->disks; disk < ctx->disks + VCS_DISKS_MAX; disk++) {
		reserve_preempt_reset_disk(op, disk - ctx->disks,
					   reserve_disk_is_used_for_fencing(disk));
		if (!reserve_disk_is_used_for_fencing(disk) ||
		    (first && strcmp(first->name, disk->name) < 0))
			continue;
		first = disk;
		op->first = disk - ctx->disks;
	}
}

int reserve_fence_begin(struct vcs_fence_request *request)
{
	struct reserve_fence *fence = NULL;
	struct reserve_ctx *ctx;

	mutex_lock(&reserve_lock);
	ctx = reserve_ctx_find_locked(request->cluster);
	if (ctx && ctx->unfenced)
		fence = fence_find_or_alloc_locked(ctx, request);
	if (fence) {
		fence->request = request;
		fence->start_ms = reserve_now_ms() +
				  min_t(u32, request->delay_ms, FENCE_DELAY_MAX_MS);
		fence->preempted_ms = 0;
		fence_select_disks_locked(ctx, &fence->preempt);
		request->timeout_ms = max_t(u32, request->timeout_ms, 2 * RESERVE_OFF_MS);
		mod_delayed_work(reserve_timer_wq, &reserve_fence_work, 0);
	}
	mutex_unlock(&reserve_lock);
	return fence ? 0 : -EOPNOTSUPP;
}

void reserve_fence_cancel(struct vcs_fence_request *request)
{
	struct reserve_ctx *ctx;
	struct reserve_fence *fence;

	mutex_lock(&reserve_lock);
	list_for_each_entry(ctx, &reserve_contexts, node)
		reserve_for_each_fence(fence, ctx)
			if (fence->request == request)
				fence->request = NULL;
	mutex_unlock(&reserve_lock);
}

bool reserve_fence_is_ready(struct vcs_cluster *cluster)
{
	struct reserve_ctx *ctx;
	bool ready;

	mutex_lock(&reserve_lock);
	ctx = reserve_ctx_find_locked(cluster);
	ready = ctx && ctx->unfenced &&
		!reserve_find_unresponsive_disk_locked(ctx, READ_KEYS_TIMEOUT_MS);
	mutex_unlock(&reserve_lock);
	return ready;
}
