// SPDX-License-Identifier: GPL-2.0-only
/*
 * Callbacks that take too long: said once for each phase, and, when the
 * administrator chose so, a reason for this node to give itself up, or for the others to
 * have it fenced.
 *
 * Locking: everything under cluster.lock. The delayed work holds a reference
 * on the cluster while it is queued, and queues itself again as long as a
 * listener is in a phase that can be overdue. It is no longer queued once
 * the cluster has left, so that it can be cancelled for good.
 */
#include "core/subsys.h"
#include "core/view.h"
#include "fence/ask.h"
#include "group_record.h"
#include "overdue.h"

static bool is_called(const struct vcs_listener_state *st)
{
	return st->phase == VCS_PHASE_STOPPING ||
	       st->phase == VCS_PHASE_STARTING ||
	       (st->phase == VCS_PHASE_EVICTED && !vcs_is_observer(st));
}

bool vcs_overdue_possible_locked(const struct vcs_listener_state *st)
{
	return is_called(st) ||
	       (st->cluster->options.timeout_policy == VCS_TIMEOUT_POLICY_FENCE &&
		!vcs_is_observer(st) && st->phase == VCS_PHASE_BLOCKED);
}

/* The first member that has not stopped for this round; NULL: it waits for something else. */
static const struct vcs_place *
first_not_stopped_locked(const struct vcs_listener_state *st)
{
	struct vcs_group *group;

	if (!vcs_groups_place_locked(st->cluster, st->name, st->number,
				     &group) || vcs_group_runs(group) ||
	    group->round != st->seen_round)
		return NULL;
	return vcs_group_behind(group, VCS_STEP_STOPPED);
}

static void fence_first_not_stopped_locked(struct vcs_listener_state *st)
{
	struct vcs_cluster *cluster = st->cluster;
	const struct vcs_place *place = first_not_stopped_locked(st);
	char why[VCS_REASON_MAX + 1];

	if (!place || place->nodeid == cluster->local_nodeid || !cluster->quorate)
		return;
	snprintf(why, sizeof(why), "it keeps %s waiting", st->name);
	if (vcs_fence_keeps_quorum_locked(cluster, place->nodeid)) {
		st->overdue = !vcs_fence_member_locked(cluster, place->nodeid,
						       &place->incarnation, why);
		return;
	}
	st->overdue = true;
	vcs_log(cluster, VCS_LOG_TIMEOUT, place->nodeid, place->incarnation,
		"%s; without it there is no quorum", why);
}

/* What it waits for may change while it waits. */
#define OTHERS_AGAIN_MS	1000

/*
 * Of the others it is the age of the round that counts: they have to stop for each anew. Without
 * quorum none of them can say that it has.
 */
static s64 remaining_ms(const struct vcs_listener_state *st)
{
	ktime_t since = st->since;

	if (!is_called(st))
		since = max3(since, st->seen_since, st->cluster->quorate_since);
	return st->cluster->options.callback_timeout_ms -
	       ktime_ms_delta(ktime_get(), since);
}

void vcs_overdue_watch_locked(struct vcs_cluster *cluster)
{
	lockdep_assert_held(&cluster->lock);
	if (cluster->state == VCS_CLUSTER_LEFT)
		return;
	vcs_cluster_hold(cluster);
	if (!queue_delayed_work(vcs_wq, &cluster->listeners->overdue,
				msecs_to_jiffies(cluster->options.callback_timeout_ms) + 1))
		vcs_cluster_put(cluster);
}

/* It may have been queued meanwhile, for a later time. */
static void look_again_locked(struct vcs_cluster *cluster, s64 ms)
{
	vcs_cluster_hold(cluster);
	if (mod_delayed_work(vcs_wq, &cluster->listeners->overdue,
			     msecs_to_jiffies(ms) + 1))
		vcs_cluster_put(cluster);
}

static void say_overdue_locked(struct vcs_listener_state *st)
{
	struct vcs_cluster *cluster = st->cluster;

	st->overdue = true;
	vcs_log(cluster, VCS_LOG_TIMEOUT, 0, 0,
		"listener %s is %s for more than %u s", st->name,
		vcs_phase_str(st->phase), cluster->options.callback_timeout_ms / 1000);
	vcs_listener_announce_locked(st);
}

/*
 * Is it this node's fault that the others wait? A start that is in progress may wait for
 * another node, a stop and a callback may not.
 */
static bool delays_others(const struct vcs_listener_state *st)
{
	return !vcs_is_observer(st) &&
	       (st->calling || st->phase != VCS_PHASE_STARTING);
}

/* Returns when to look again, in ms; 0: no need. */
static s64 look_locked(struct vcs_cluster *cluster, bool *delays)
{
	struct vcs_listener_state *st;
	s64 left, next = 0;

	vcs_listeners_for_each(st, cluster) {
		if (!vcs_overdue_possible_locked(st) || st->overdue)
			continue;
		left = remaining_ms(st);
		if (left <= 0 && !is_called(st)) {
			fence_first_not_stopped_locked(st);
			next = OTHERS_AGAIN_MS;
		} else if (left <= 0) {
			say_overdue_locked(st);
			*delays |= delays_others(st);
		} else if (!next || left < next) {
			next = left;
		}
	}
	return next;
}

void vcs_overdue_work(struct work_struct *work)
{
	struct vcs_listeners *listeners =
		container_of(to_delayed_work(work), struct vcs_listeners,
			     overdue);
	struct vcs_cluster *cluster = listeners->cluster;
	bool delays = false;
	s64 next = 0;

	mutex_lock(&cluster->lock);
	if (cluster->state != VCS_CLUSTER_LEFT)
		next = look_locked(cluster, &delays);
	if (delays && cluster->options.timeout_policy != VCS_TIMEOUT_POLICY_REPORT) {
		cluster->self_evict_reason = "a listener is overdue";
		vcs_changed_locked(cluster);
	}
	if (next)
		look_again_locked(cluster, next);
	mutex_unlock(&cluster->lock);
	vcs_cluster_put(cluster);
}
