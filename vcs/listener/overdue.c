// SPDX-License-Identifier: GPL-2.0-only
/*
 * Callback timeouts are logged once per phase. Depending on timeout_policy, the local node then
 * leaves the cluster, or the other members fence it.
 *
 * The timeout work holds a cluster reference while queued, and requeues itself as long as any
 * listener can time out. It is never queued after the cluster has ended, so cancellation is final.
 */
#include "core/subsys.h"
#include "core/view.h"
#include "fence/ask.h"
#include "group_record.h"
#include "overdue.h"

static bool listener_has_callback_pending(const struct vcs_listener_state *st)
{
	return st->phase == VCS_PHASE_STOPPING ||
	       st->phase == VCS_PHASE_STARTING ||
	       (st->phase == VCS_PHASE_EVICTED && !vcs_is_observer(st));
}

bool listener_can_time_out_locked(const struct vcs_listener_state *st)
{
	return listener_has_callback_pending(st) ||
	       (st->cluster->options.timeout_policy == VCS_TIMEOUT_POLICY_FENCE &&
		!vcs_is_observer(st) && st->phase == VCS_PHASE_BLOCKED);
}

/* Return the first member that has not stopped for the current recovery, or NULL. */
static const struct vcs_slot *
find_unstopped_member_locked(const struct vcs_listener_state *st)
{
	struct vcs_group *group;

	if (!vcs_groups_local_slot_locked(st->cluster, st->name, st->number,
					  &group) || vcs_group_is_running(group) ||
	    group->recovery_seq != st->seen_seq)
		return NULL;
	return vcs_group_find_lagging(group, VCS_STEP_STOPPED);
}

static void fence_unstopped_member_locked(struct vcs_listener_state *st)
{
	struct vcs_cluster *cluster = st->cluster;
	const struct vcs_slot *slot = find_unstopped_member_locked(st);
	char reason[VCS_REASON_MAX + 1];

	if (!slot || slot->nodeid == cluster->local_nodeid || !cluster->quorate)
		return;
	snprintf(reason, sizeof(reason), "blocking the recovery of %s", st->name);
	if (vcs_fence_keeps_quorum_locked(cluster, slot->nodeid)) {
		st->timed_out = !vcs_fence_member_locked(cluster, slot->nodeid,
							 &slot->incarnation, reason);
		return;
	}
	st->timed_out = true;
	vcs_log(cluster, VCS_LOG_TIMEOUT, slot->nodeid, slot->incarnation,
		"%s, but not fenced because the cluster would lose quorum", reason);
}

/* A blocked listener's wait condition can change, so recheck it periodically. */
#define TIMEOUT_RECHECK_MS	1000

/*
 * When waiting for other members, measure from the start of the current recovery, for which they
 * must stop again. Time without quorum does not count, because they cannot report then.
 */
static s64 timeout_remaining_ms(const struct vcs_listener_state *st)
{
	ktime_t since = st->since;

	if (!listener_has_callback_pending(st))
		since = max3(since, st->seen_since, st->cluster->quorate_since);
	return st->cluster->options.callback_timeout_ms -
	       ktime_ms_delta(ktime_get(), since);
}

void timeout_schedule_locked(struct vcs_cluster *cluster)
{
	lockdep_assert_held(&cluster->lock);
	if (cluster->state == VCS_CLUSTER_LEFT)
		return;
	vcs_cluster_hold(cluster);
	if (!queue_delayed_work(vcs_wq, &cluster->listeners->timeout_work,
				msecs_to_jiffies(cluster->options.callback_timeout_ms) + 1))
		vcs_cluster_put(cluster);
}

/* Use mod_delayed_work(), because the work may already be queued for a later time. */
static void timeout_reschedule_locked(struct vcs_cluster *cluster, s64 ms)
{
	vcs_cluster_hold(cluster);
	if (mod_delayed_work(vcs_wq, &cluster->listeners->timeout_work,
			     msecs_to_jiffies(ms) + 1))
		vcs_cluster_put(cluster);
}

static void timeout_report_locked(struct vcs_listener_state *st)
{
	struct vcs_cluster *cluster = st->cluster;

	st->timed_out = true;
	vcs_log(cluster, VCS_LOG_TIMEOUT, 0, 0,
		"listener %s has been %s for more than %u s", st->name,
		vcs_phase_str(st->phase), cluster->options.callback_timeout_ms / 1000);
	vcs_listener_notify_locked(st);
}

/*
 * True if the local listener is to blame for the delay. An asynchronous start may legitimately wait
 * for another node, but a stop or a running callback may not.
 */
static bool listener_blocks_group(const struct vcs_listener_state *st)
{
	return !vcs_is_observer(st) &&
	       (st->in_callback || st->phase != VCS_PHASE_STARTING);
}

/* Returns the delay until the next scan in ms, or 0 if none is needed. */
static s64 timeout_scan_locked(struct vcs_cluster *cluster, bool *blocks_group)
{
	struct vcs_listener_state *st;
	s64 left, next = 0;

	vcs_listeners_for_each(st, cluster) {
		if (!listener_can_time_out_locked(st) || st->timed_out)
			continue;
		left = timeout_remaining_ms(st);
		if (left <= 0 && !listener_has_callback_pending(st)) {
			fence_unstopped_member_locked(st);
			next = TIMEOUT_RECHECK_MS;
		} else if (left <= 0) {
			timeout_report_locked(st);
			*blocks_group |= listener_blocks_group(st);
		} else if (!next || left < next) {
			next = left;
		}
	}
	return next;
}

void vcs_listeners_timeout_work(struct work_struct *work)
{
	struct vcs_listeners *listeners =
		container_of(to_delayed_work(work), struct vcs_listeners,
			     timeout_work);
	struct vcs_cluster *cluster = listeners->cluster;
	bool blocks_group = false;
	s64 next = 0;

	mutex_lock(&cluster->lock);
	if (cluster->state != VCS_CLUSTER_LEFT)
		next = timeout_scan_locked(cluster, &blocks_group);
	if (blocks_group && cluster->options.timeout_policy != VCS_TIMEOUT_POLICY_REPORT) {
		cluster->self_evict_reason = "a listener callback timed out";
		vcs_changed_locked(cluster);
	}
	if (next)
		timeout_reschedule_locked(cluster, next);
	mutex_unlock(&cluster->lock);
	vcs_cluster_put(cluster);
}
