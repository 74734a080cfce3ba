// SPDX-License-Identifier: GPL-2.0-only
/*
 * A request of the switch becomes a cut (cut.h), on which all paths work at once. Each path reads
 * the keys before it preempts, so the one that preempts has just answered. One work answers the
 * switch: when the cut is done or has failed. If a cut is not enough, it waits out the lease first.
 */
#include "fence.h"
#include "lease.h"
#include "path.h"

/* If its disks do not answer, another node may have better luck. */
#define LOOK_MS		2000
/* Of two nodes that cut each other off, one goes first by so much: else both could lose. */
#define HEAD_START_MS	300

static void review(struct work_struct *work);
static DECLARE_DELAYED_WORK(review_work, review);

static struct reserve_guard *guard_of_locked(const struct vcs_cluster *cluster)
{
	struct reserve_guard *guard;

	list_for_each_entry(guard, &reserve_guards, node)
		if (guard->arming && guard->arming->cluster == cluster)
			return guard;
	return NULL;
}

static bool cuts(const struct reserve_fence *fence)
{
	return fence->request && reserve_now_ms() >= fence->begins_ms;
}

int reserve_fence_step_relock(struct reserve_path *path)
{
	struct reserve_guard *guard = path->disk->guard;
	u32 disk = path->disk - guard->disks;
	struct reserve_fence *fence;
	u64 key, request;
	int err;

	reserve_for_each_fence(fence, guard) {
		if (!cuts(fence) || !reserve_cut_looks(&fence->cut, disk))
			continue;
		request = fence->request->id;
		fence->users++;
		err = reserve_path_read_keys_relock(path);
		key = err ? 0 : reserve_keys_find(path->keys, guard->key, fence->nodeid,
						  fence->incarnation);
		/* After the end of the request the key may be that of a new member. */
		if (!err && fence->request && fence->request->id == request &&
		    reserve_cut_seen(&fence->cut, disk, key)) {
			bool again = fence->cut.disks[disk].aborted;

			err = reserve_path_preempt_relock(path, key);
			reserve_cut_answered(&fence->cut, disk, !err);
			/* A disk that says yes and keeps the key is not asked without a pause. */
			err = err ?: again ? -EAGAIN : 0;
		}
		fence->users--;
		mod_delayed_work(reserve_wq, &review_work, 0);
		return err;
	}
	return -ENODATA;
}

static __printf(3, 4) void answer(struct reserve_fence *fence, enum vcs_fence_result result,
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

static void give_up_locked(struct reserve_guard *guard, struct reserve_fence *fence)
{
	const struct reserve_cut_disk *disks = fence->cut.disks;
	u32 i;

	for (i = 0; i < guard->nr_disks; i++) {
		if (disks[i].state == RESERVE_CUT_UNSEEN)
			return answer(fence, VCS_FENCE_FAILED, "%s does not answer",
				      guard->disks[i].name);
	}
	for (i = 0; i < guard->nr_disks; i++) {
		if (disks[i].state == RESERVE_CUT_EMPTY)
			return answer(fence, VCS_FENCE_FAILED,
				      "it has no key on %s, so nothing proves that its writes are over",
				      guard->disks[i].name);
		if (disks[i].key != disks->key || disks[i].key == RESERVE_KEY_SEVERAL)
			return answer(fence, VCS_FENCE_FAILED,
				      "it has a second key on %s, and either may be alive",
				      guard->disks[i].name);
	}
	answer(fence, VCS_FENCE_FAILED, "it has %u disks, and this node has found %u",
	       reserve_key_disks(disks->key), guard->nr_disks);
}

/* R6. Each request counts anew: between two the majority may have vouched for the node. */
static void tell_cut_locked(struct reserve_fence *fence, u64 now)
{
	u64 key = reserve_cut_key(&fence->cut);
	u32 nr = reserve_key_disks(key);
	const char *s = nr == 1 ? "" : "s";

	fence->cut_ms = fence->cut_ms ?: now;
	if (!(key & RESERVE_KEY_LEASE)) {
		answer(fence, VCS_FENCE_STORAGE,
		       "preempted on %u disk%s; it has no watchdog, so it is not known to be off",
		       nr, s);
	} else if (!fence->request->need_power_off) {
		fence->request->lease_ms = RESERVE_OFF_MS;
		answer(fence, VCS_FENCE_STORAGE,
		       "preempted on %u disk%s; off when its lease is over", nr, s);
	} else if (now >= fence->cut_ms + RESERVE_OFF_MS) {
		answer(fence, VCS_FENCE_SUCCESS, "its lease is over");
	}
}

/* When to look again; 0: when a path has taken a step. */
static u64 review_request_locked(struct reserve_guard *guard, struct reserve_fence *fence, u64 now)
{
	struct reserve_disk *disk;
	bool found;

	if (now < fence->begins_ms)
		return fence->begins_ms;
	if (reserve_cut_is_done(&fence->cut)) {
		tell_cut_locked(fence, now);
		return fence->request ? fence->cut_ms + RESERVE_OFF_MS : 0;
	}
	found = reserve_cut_key(&fence->cut);
	if (reserve_cut_has_failed(&fence->cut) || (!found && now >= fence->begins_ms + LOOK_MS)) {
		give_up_locked(guard, fence);
		return 0;
	}
	reserve_for_each_disk(disk, guard)
		if (reserve_cut_looks(&fence->cut, disk - guard->disks))
			reserve_path_wake_locked(disk);
	return found ? 0 : fence->begins_ms + LOOK_MS;
}

/* The timer wheel may be late by an eighth, so a long wait is taken in parts. */
#define WAIT_MAX_MS	200

static void review(struct work_struct *work)
{
	struct reserve_guard *guard;
	struct reserve_fence *fence;
	u64 now, next = 0;

	mutex_lock(&reserve_lock);
	now = reserve_now_ms();
	list_for_each_entry(guard, &reserve_guards, node) {
		if (guard->stage != RESERVE_MEMBER)
			continue;
		reserve_for_each_fence(fence, guard)
			if (fence->request)
				next = min_not_zero(next, review_request_locked(guard, fence, now));
	}
	if (next)
		queue_delayed_work(reserve_wq, &review_work,
				   msecs_to_jiffies(min_t(u64, next - now, WAIT_MAX_MS)));
	mutex_unlock(&reserve_lock);
}

/* That of the same incarnation, or the one that has been idle for longest; NULL: all are busy. */
static struct reserve_fence *take_locked(struct reserve_guard *guard,
					 const struct vcs_fence_request *request)
{
	struct reserve_fence *fence, *oldest = NULL;

	reserve_for_each_fence(fence, guard) {
		/* Incarnation 0 may mean more incarnations than it did the last time. */
		if (request->incarnation && fence->incarnation == request->incarnation &&
		    fence->nodeid == request->nodeid)
			return fence->request ? NULL : fence;
		if (!fence->request && !fence->users &&
		    (!oldest || fence->begins_ms < oldest->begins_ms))
			oldest = fence;
	}
	if (!oldest)
		return NULL;
	memset(oldest, 0, sizeof(*oldest));
	oldest->nodeid = request->nodeid;
	oldest->incarnation = request->incarnation;
	oldest->cut.nr_disks = guard->nr_disks;
	oldest->cut.any_incarnation = !request->incarnation;
	return oldest;
}

int reserve_fence_begin(struct vcs_fence_request *request)
{
	struct reserve_fence *fence = NULL;
	struct reserve_guard *guard;

	mutex_lock(&reserve_lock);
	guard = guard_of_locked(request->cluster);
	if (guard && guard->armed)
		fence = take_locked(guard, request);
	if (fence) {
		fence->request = request;
		fence->begins_ms = reserve_now_ms() + min_t(u32, request->delay_ms, HEAD_START_MS);
		fence->cut_ms = 0;
		reserve_cut_again(&fence->cut);
		request->timeout_ms = max_t(u32, request->timeout_ms, 2 * RESERVE_OFF_MS);
		mod_delayed_work(reserve_wq, &review_work, 0);
	}
	mutex_unlock(&reserve_lock);
	return fence ? 0 : -EOPNOTSUPP;
}

void reserve_fence_cancel(struct vcs_fence_request *request)
{
	struct reserve_guard *guard;
	struct reserve_fence *fence;

	mutex_lock(&reserve_lock);
	list_for_each_entry(guard, &reserve_guards, node)
		reserve_for_each_fence(fence, guard)
			if (fence->request == request)
				fence->request = NULL;
	mutex_unlock(&reserve_lock);
}

bool reserve_fence_ready(struct vcs_cluster *cluster)
{
	struct reserve_guard *guard;
	bool ready;

	mutex_lock(&reserve_lock);
	guard = guard_of_locked(cluster);
	ready = guard && guard->armed && !reserve_lease_silent_locked(guard, LOOK_MS);
	mutex_unlock(&reserve_lock);
	return ready;
}

void reserve_fence_stop(void)
{
	cancel_delayed_work_sync(&review_work);
}
