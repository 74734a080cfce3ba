// SPDX-License-Identifier: GPL-2.0-only
/*
 * Drives the local listeners through the phases of a recovery: stop, blocked, start, done, finish.
 *
 * The recovery work, one per cluster, compares each listener's phase with its group's recovery,
 * selects the next callback, and reports progress to the groups. Each listener has its own work
 * item for callbacks, so that a blocked callback does not delay other listeners. The timeout work
 * detects recoveries that take too long.
 *
 * st->call is the pending callback. A pending callback can be replaced until it is invoked. For
 * example, a pending start() is dropped if a new recovery begins or the provider disconnects.
 *
 * Locking: cluster.lock, which is never held across a callback. A work item is not reentrant, so
 * the callbacks of one listener never run concurrently.
 */
#include <kunit/visibility.h>
#include <linux/module.h>
#include <linux/sched/mm.h>

#include "core/subsys.h"
#include "core/view.h"
#include "fence/fence.h"
#include "fence/request.h"
#include "fence/unfence.h"
#include "msg/codec.h"
#include "msg/msg.h"
#include "group_proto.h"
#include "message.h"
#include "recovery.h"

static void format_start_wait_reason_locked(struct vcs_cluster *cluster,
					    const struct vcs_group *group, char *wait_cond,
					    size_t size)
{
	const char *lower;
	u32 nodeid;

	switch (vcs_group_get_wait_reason(vcs_cluster_groups_locked(cluster), group,
					  vcs_cluster_fence_list_locked(cluster), &nodeid,
					  &lower)) {
	case VCS_WAIT_NONE:
		break;
	case VCS_WAIT_STOP:
		snprintf(wait_cond, size, "stop:%u", nodeid);
		break;
	case VCS_WAIT_FENCE:
		snprintf(wait_cond, size, "fence:%u", nodeid);
		break;
	case VCS_WAIT_LOWER_LEVEL:
		snprintf(wait_cond, size, "recovery:%s", lower);
		break;
	}
}

static void format_finish_wait_reason(const struct vcs_group *group, char *wait_cond, size_t size)
{
	const struct vcs_slot *slot = vcs_group_find_lagging_member(group, VCS_STEP_DONE);

	if (slot)
		snprintf(wait_cond, size, "start:%u", slot->nodeid);
}

/*
 * Return true if an external condition prevents the listener from starting or finishing. The first
 * such condition is stored in @wait_cond. The conditions are re-evaluated after
 * vcs_subsys_notify_change_locked().
 *
 *	join		this node is not a member yet
 *	provider	the provider is disconnected, or this node is leaving
 *	sync		state transfer to new members is in progress
 *	quorum		the cluster is not quorate
 *	unfence:NAME	this fence method has not unfenced the local node yet
 *	upgrade:N	the listener has a version, and node N has not shown that it supports that
 *	group		the listener's request to join its group is pending
 *	recovery	the group must finish its current recovery before admitting the listener
 *	stop:N		node N has not stopped, in this group or in a higher-level one
 *	fence:N		node N is not fenced yet; 0 if the node is unknown
 *	recovery:NAME	this lower-level group is still recovering from the same departure
 *	start:N		node N has not completed its start
 */
static bool listener_is_blocked_locked(const struct vcs_listener_state *st, char *wait_cond,
				       size_t size)
{
	const char *not_unfenced = vcs_unfence_pending_method_locked(st->cluster);
	struct vcs_cluster *cluster = st->cluster;
	const struct vcs_slot *slot;
	struct vcs_group *group;
	u32 old_node = 0;

	lockdep_assert_held(&cluster->lock);
	*wait_cond = '\0';
	slot = vcs_find_local_slot_locked(cluster, st->name, st->number, &group);
	if (!slot && st->version && vcs_current_view_locked(cluster))
		old_node = vcs_member_without_format_locked(cluster, VCS_FORMAT_VERSIONS);
	if (!vcs_current_view_locked(cluster))
		strscpy(wait_cond, "join", size);
	else if (cluster->state != VCS_CLUSTER_MEMBER)
		strscpy(wait_cond, "provider", size);
	else if (!vcs_sync_is_done_locked(cluster)) /* needs the fence list (safety.rst, G4) */
		strscpy(wait_cond, "sync", size);
	else if (!vcs_view_is_quorate_locked(cluster))
		strscpy(wait_cond, "quorum", size);
	else if (!slot && not_unfenced)
		snprintf(wait_cond, size, "unfence:%s", not_unfenced);
	else if (old_node)
		snprintf(wait_cond, size, "upgrade:%u", old_node);
	else if (!slot)
		strscpy(wait_cond, "group", size);
	else if (slot->state == VCS_SLOT_JOINING)
		strscpy(wait_cond, "recovery", size);
	else if (st->phase == VCS_PHASE_DONE)
		format_finish_wait_reason(group, wait_cond, size);
	else
		format_start_wait_reason_locked(cluster, group, wait_cond, size);
	return *wait_cond;
}

/*
 * A callback timeout is logged once per phase. Depending on timeout_policy, this node also evicts
 * itself if a local listener times out, or requests a fence of a member that fails to stop.
 *
 * The timeout work holds a cluster reference while queued, and requeues itself as long as any
 * listener can time out. The work is never queued once the cluster state is VCS_CLUSTER_LEFT, so
 * vcs_listeners_cancel_timeout_work() needs to cancel it only once.
 */

/*
 * True if the core is waiting for the consumer to complete a stop() or start(), or to unregister an
 * evicted stateful listener.
 */
static bool listener_is_waiting_for_consumer(const struct vcs_listener_state *st)
{
	return st->phase == VCS_PHASE_STOPPING ||
	       st->phase == VCS_PHASE_STARTING ||
	       (st->phase == VCS_PHASE_EVICTED && !vcs_is_observer(st));
}

static bool listener_can_time_out_locked(const struct vcs_listener_state *st)
{
	return listener_is_waiting_for_consumer(st) ||
	       (st->cluster->options.timeout_policy == VCS_TIMEOUT_POLICY_FENCE &&
		st->phase == VCS_PHASE_BLOCKED);
}

/* Return the first member that has not stopped for the current recovery, or NULL. */
static const struct vcs_slot *
find_member_not_yet_stopped_locked(const struct vcs_listener_state *st)
{
	struct vcs_group *group;

	if (!vcs_find_local_slot_locked(st->cluster, st->name, st->number,
					&group) || vcs_group_is_running(group) ||
	    group->recovery_seq != st->seen_seq)
		return NULL;
	return vcs_group_find_lagging_member(group, VCS_STEP_STOPPED);
}

static void request_fence_of_lagging_member_locked(struct vcs_listener_state *st)
{
	struct vcs_cluster *cluster = st->cluster;
	const struct vcs_slot *slot = find_member_not_yet_stopped_locked(st);
	char reason[VCS_REASON_MAX + 1];

	if (!slot || slot->nodeid == cluster->local_nodeid || !cluster->quorate)
		return;
	snprintf(reason, sizeof(reason), "the target is blocking the recovery of group %s",
		 st->name);
	if (vcs_is_quorate_without_node_locked(cluster, slot->nodeid)) {
		st->timed_out = !vcs_request_member_fence_locked(cluster, slot->nodeid,
								 &slot->incarnation, reason);
		return;
	}
	st->timed_out = true;
	vcs_log(cluster, VCS_LOG_TIMEOUT, slot->nodeid, slot->incarnation,
		"the node is blocking the recovery of group %s; not fencing it, because the cluster would lose quorum",
		st->name);
}

/* Interval for rechecking a listener that is still blocked after the callback timeout. */
#define TIMEOUT_RECHECK_MS	1000

/*
 * Return the time until @st times out. If @st is waiting for other members, the timeout runs from
 * the start of the current recovery. The timeout restarts when quorum is regained, because members
 * cannot report progress without quorum.
 */
static s64 timeout_remaining_ms(const struct vcs_listener_state *st)
{
	ktime_t since = st->since;

	if (!listener_is_waiting_for_consumer(st))
		since = max3(since, st->seen_since, st->cluster->quorate_since);
	return st->cluster->options.callback_timeout_ms -
	       ktime_ms_delta(ktime_get(), since);
}

static void schedule_timeout_work_locked(struct vcs_cluster *cluster)
{
	lockdep_assert_held(&cluster->lock);
	if (cluster->state == VCS_CLUSTER_LEFT)
		return;
	vcs_cluster_hold(cluster);
	if (!queue_delayed_work(vcs_wq, &cluster->listeners->timeout_work,
				msecs_to_jiffies(cluster->options.callback_timeout_ms) + 1))
		vcs_cluster_put(cluster);
}

/* Run the timeout work after @ms, even if the work is already queued for a later time. */
static void reschedule_timeout_work_locked(struct vcs_cluster *cluster, s64 ms)
{
	vcs_cluster_hold(cluster);
	if (mod_delayed_work(vcs_wq, &cluster->listeners->timeout_work,
			     msecs_to_jiffies(ms) + 1))
		vcs_cluster_put(cluster);
}

static void listener_report_timeout_locked(struct vcs_listener_state *st)
{
	struct vcs_cluster *cluster = st->cluster;

	st->timed_out = true;
	vcs_log(cluster, VCS_LOG_TIMEOUT, 0, 0,
		"listener %s has been %s for more than %u s", st->name,
		vcs_listener_phase_str(st->phase), cluster->options.callback_timeout_ms / 1000);
	vcs_listener_post_event_locked(st);
}

/*
 * True if the timed-out listener @st is itself what stalls its group. A listener that has returned
 * from start() but is not done yet does not count, because it may be waiting for another node.
 */
static bool listener_is_blocking_group(const struct vcs_listener_state *st)
{
	return st->in_callback || st->phase != VCS_PHASE_STARTING;
}

/*
 * Handle each listener that has timed out. If the listener is waiting for its consumer, log the
 * timeout. If it is waiting for another member to stop, request a fence of that member. Returns the
 * delay until the next check in ms, or 0 if no further check is needed.
 */
static s64 listeners_handle_timeouts_locked(struct vcs_cluster *cluster, bool *blocks_group)
{
	struct vcs_listener_state *st;
	s64 left, next = 0;

	vcs_listeners_for_each(st, cluster) {
		if (!listener_can_time_out_locked(st) || st->timed_out)
			continue;
		left = timeout_remaining_ms(st);
		if (left <= 0 && !listener_is_waiting_for_consumer(st)) {
			request_fence_of_lagging_member_locked(st);
			left = TIMEOUT_RECHECK_MS;
		} else if (left <= 0) {
			listener_report_timeout_locked(st);
			*blocks_group |= listener_is_blocking_group(st);
			continue;
		}
		next = min_not_zero(next, left);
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
		next = listeners_handle_timeouts_locked(cluster, &blocks_group);
	if (blocks_group && cluster->options.timeout_policy != VCS_TIMEOUT_POLICY_REPORT) {
		cluster->self_evict_reason = "a listener callback timed out";
		vcs_subsys_notify_change_locked(cluster);
	}
	if (next)
		reschedule_timeout_work_locked(cluster, next);
	mutex_unlock(&cluster->lock);
	vcs_cluster_put(cluster);
}

static void listener_set_wait_reason_locked(struct vcs_listener_state *st, const char *wait_cond)
{
	if (!strcmp(st->waiting_for, wait_cond))
		return;
	strscpy(st->waiting_for, wait_cond, sizeof(st->waiting_for));
	st->waiting_since = ktime_get();
	vcs_listener_post_event_locked(st);
}

static const char *phase_to_wait_reason(enum vcs_phase phase)
{
	switch (phase) {
	case VCS_PHASE_STOPPING:
		return "stop";
	case VCS_PHASE_STARTING:
		return "start";
	case VCS_PHASE_EVICTED:
		return "release";
	default:
		return "";
	}
}

void vcs_listener_set_phase_locked(struct vcs_listener_state *st, enum vcs_phase phase)
{
	lockdep_assert_held(&st->cluster->lock);
	st->phase = phase;
	st->since = ktime_get();
	st->waiting_since = st->since;
	st->timed_out = false;
	strscpy(st->waiting_for, phase_to_wait_reason(phase), sizeof(st->waiting_for));
	if (listener_can_time_out_locked(st))
		schedule_timeout_work_locked(st->cluster);
	vcs_listener_post_event_locked(st);
}

static void listener_queue_callback_locked(struct vcs_listener_state *st, enum vcs_call call)
{
	if (st->unregistering)
		return;
	st->call = call;
	vcs_listener_queue_work_locked(st);
}

void vcs_listener_cancel_start_locked(struct vcs_listener_state *st)
{
	if (st->call != VCS_CALL_START)
		return;
	st->call = VCS_CALL_NONE;
	vcs_listener_set_phase_locked(st, VCS_PHASE_BLOCKED);
}

static void listener_queue_stop_locked(struct vcs_listener_state *st)
{
	if (st->call == VCS_CALL_START) {
		vcs_listener_cancel_start_locked(st);
		vcs_subsys_notify_change_locked(st->cluster);
		return;
	}
	vcs_listener_set_phase_locked(st, VCS_PHASE_STOPPING);
	listener_queue_callback_locked(st, VCS_CALL_STOP);
}

void vcs_listener_evict_locked(struct vcs_listener_state *st)
{
	lockdep_assert_held(&st->cluster->lock);
	if (st->phase == VCS_PHASE_EVICTED)
		return;
	vcs_listener_set_phase_locked(st, VCS_PHASE_EVICTED);
	vcs_listener_queue_ended_cb_locked(st, -ECONNABORTED);
}

/* Log the end of recovery for each failed node, so the log shows how long recovery took. */
static void log_recovered_nodes_locked(const struct vcs_listener_state *st)
{
	const struct vcs_change *change = &st->change->change;
	u32 i;

	for (i = 0; i < change->nr_failed; i++)
		vcs_log(st->cluster, VCS_LOG_LISTENER, change->failed[i].nodeid,
			change->failed[i].incarnation,
			"listener %s has recovered from the node's failure", st->name);
}

/*
 * True if a group message must be delivered to the listener before the callback @call. Recovery
 * messages are delivered before finish(), and ordinary messages before stop(). A stop() that aborts
 * a recovery does not wait for that recovery's messages. Neither start() nor any callback of an
 * inactive listener waits for a message.
 */
static bool must_deliver_message_first_locked(const struct vcs_listener_state *st,
					      enum vcs_call call)
{
	const struct vcs_group_message *message = st->reading;

	if (vcs_listener_is_inactive(st) || call == VCS_CALL_START)
		return false;
	if (!message)
		message = vcs_inbox_peek_locked(st);
	return message && !(call == VCS_CALL_STOP && message->recovery_seq);
}

static bool needs_cluster_changed_cb_locked(const struct vcs_listener_state *st)
{
	const struct vcs_view *view = vcs_current_view_locked(st->cluster);

	return st->ops->cluster_changed && view && !st->ended &&
	       (st->notified_generation != view->generation ||
		st->notified_quorate != st->cluster->quorate);
}

static bool needs_nodes_changed_cb_locked(const struct vcs_listener_state *st)
{
	return st->ops->nodes_changed && !st->ended &&
	       st->notified_nodes_seq != st->cluster->nodes.seq;
}

/* Dequeue and return the next callback. A dequeued callback can no longer be cancelled. */
static enum vcs_call listener_dequeue_callback_locked(struct vcs_listener_state *st)
{
	enum vcs_call call = st->call;

	if (st->unregistering)
		return VCS_CALL_NONE;
	if (needs_cluster_changed_cb_locked(st)) {
		st->notified_generation = vcs_current_view_locked(st->cluster)->generation;
		st->notified_quorate = st->cluster->quorate;
		return VCS_CALL_CLUSTER_CHANGED;
	}
	/* A flapping link must not delay a stop(). */
	if (call != VCS_CALL_STOP && needs_nodes_changed_cb_locked(st)) {
		st->notified_nodes_seq = st->cluster->nodes.seq;
		return VCS_CALL_NODES_CHANGED;
	}
	if (must_deliver_message_first_locked(st, call)) {
		if (st->reading) /* the listener has not released the previous message yet */
			return VCS_CALL_NONE;
		st->reading = vcs_inbox_peek_locked(st);
		list_del(&st->reading->node);
		return VCS_CALL_MESSAGE;
	}
	st->call = VCS_CALL_NONE;
	if (call == VCS_CALL_STOP) {
		st->finished_seq = 0;
	} else if (call == VCS_CALL_FINISH) {
		log_recovered_nodes_locked(st);
		st->finished_seq = st->recovery_seq;
		vcs_listener_set_phase_locked(st, VCS_PHASE_RUNNING);
	}
	return call;
}

void vcs_listener_resync(struct vcs_listener *listener)
{
	struct vcs_listener_state *st = listener->state;
	const struct vcs_group *group;

	mutex_lock(&st->cluster->lock);
	if (!vcs_listener_is_inactive(st)) {
		group = vcs_groups_find(vcs_cluster_groups_locked(st->cluster), st->name);
		st->needs_resync = true;
		st->resync_generation = 0;
		vcs_inbox_purge_for_resync_locked(st, group);
		vcs_listener_set_phase_locked(st, VCS_PHASE_STOPPING);
		listener_queue_callback_locked(st, VCS_CALL_STOP);
		vcs_subsys_notify_change_locked(st->cluster);
	}
	mutex_unlock(&st->cluster->lock);
}
EXPORT_SYMBOL_IF_KUNIT(vcs_listener_resync);

bool vcs_listener_has_withdrawn(struct vcs_listener *listener)
{
	struct vcs_listener_state *st = listener->state;
	bool withdrawn;

	mutex_lock(&st->cluster->lock);
	withdrawn = st->phase == VCS_PHASE_WITHDRAWN;
	mutex_unlock(&st->cluster->lock);
	return withdrawn;
}

/* Invoke a callback. Drops cluster.lock while the callback is running. */
static void listener_invoke_callback_locked(struct vcs_listener_state *st, enum vcs_call call)
{
	const struct vcs_group_message *message = st->reading;
	const struct vcs_listener_ops *ops = st->ops;
	struct vcs_listener *listener = st->listener;
	bool quorate = st->notified_quorate;
	int error = st->error;

	st->in_callback = true;
	mutex_unlock(&st->cluster->lock);
	lock_map_acquire(&st->calls);
	switch (call) {
	case VCS_CALL_NONE:
		break;
	case VCS_CALL_STOP:
		ops->stop(listener);
		break;
	case VCS_CALL_START:
		ops->start(listener, &st->change->change);
		break;
	case VCS_CALL_FINISH:
		if (ops->finish)
			ops->finish(listener);
		break;
	case VCS_CALL_MESSAGE:
		ops->message(listener, message->from, message->data, message->len);
		break;
	case VCS_CALL_CLUSTER_CHANGED:
		ops->cluster_changed(listener, quorate);
		break;
	case VCS_CALL_NODES_CHANGED:
		ops->nodes_changed(listener);
		break;
	case VCS_CALL_ENDED:
		ops->ended(listener, error);
		break;
	}
	lock_map_release(&st->calls);
	mutex_lock(&st->cluster->lock);
	st->in_callback = false;
}

static void listener_run_callbacks(struct vcs_listener_state *st)
{
	struct vcs_cluster *cluster = st->cluster;
	unsigned int noio = memalloc_noio_save();
	enum vcs_call call;

	mutex_lock(&cluster->lock);
	while ((call = listener_dequeue_callback_locked(st)) != VCS_CALL_NONE) {
		listener_invoke_callback_locked(st, call);
		if (call == VCS_CALL_MESSAGE && !st->reading_held) {
			kfree(st->reading);
			st->reading = NULL;
		}
		vcs_subsys_notify_change_locked(cluster);
	}
	mutex_unlock(&cluster->lock);
	memalloc_noio_restore(noio);
}

static bool listener_is_unregistering(struct vcs_listener_state *st)
{
	bool unregistering;

	mutex_lock(&st->cluster->lock);
	unregistering = st->unregistering;
	mutex_unlock(&st->cluster->lock);
	return unregistering;
}

/*
 * Run the listener's pending callbacks, unless its module is being unloaded.
 *
 * This work can run once more after unregistration, when the module may be gone, so it checks for
 * unregistration before touching the module. If the listener is not unregistering, the module still
 * exists, because unregistration waits for this work.
 */
void vcs_listener_callback_work(struct work_struct *work)
{
	struct vcs_listener_state *st = container_of(work, struct vcs_listener_state, work);

	if (!listener_is_unregistering(st) && try_module_get(st->owner)) {
		listener_run_callbacks(st);
		module_put(st->owner);
	}
	vcs_listener_state_put(st);
}

static void listener_queue_start_locked(struct vcs_listener_state *st)
{
	struct vcs_cluster *cluster = st->cluster;
	const struct vcs_group *group;

	group = vcs_groups_find(vcs_cluster_groups_locked(cluster), st->name);
	vcs_build_membership_change(st->change, group, vcs_current_view_locked(cluster),
				    &cluster->listeners->hostnames);
	st->recovery_seq = group->recovery_seq;
	vcs_messages_drop_stale_locked(st, group);
	vcs_listener_set_phase_locked(st, VCS_PHASE_STARTING);
	listener_queue_callback_locked(st, VCS_CALL_START);
}

/* Return the listener's next callback, even if the conditions for calling it are not met yet. */
static enum vcs_next_cb listener_next_cb_locked(struct vcs_listener_state *st)
{
	struct vcs_cluster *cluster = st->cluster;
	const struct vcs_slot *slot;
	struct vcs_group *group;

	slot = vcs_find_local_slot_locked(cluster, st->name, st->number, &group);
	if (!slot)
		return VCS_NEXT_NONE;
	if (st->seen_seq != group->recovery_seq) {
		st->seen_seq = group->recovery_seq;
		st->seen_since = ktime_get();
		/* A different member may be blocking the new recovery, so rearm the timeout. */
		if (st->phase == VCS_PHASE_BLOCKED && st->timed_out) {
			st->timed_out = false;
			schedule_timeout_work_locked(cluster);
		}
	}
	return vcs_member_next_callback(st->phase, st->recovery_seq, group, slot);
}

/* Queue ended() for a withdrawn listener once the other members have recovered its state. */
static void maybe_complete_withdrawal_locked(struct vcs_listener_state *st)
{
	struct vcs_cluster *cluster = st->cluster;
	const struct vcs_slot *slot;
	struct vcs_group *group;

	group = vcs_groups_find(vcs_cluster_groups_locked(cluster), st->name);
	if (group)
		vcs_group_for_each(slot, group)
			if (slot->state != VCS_SLOT_FREE &&
			    slot->listener == st->number &&
			    slot->nodeid == cluster->local_nodeid &&
			    slot->incarnation == cluster->incarnation)
				return;
	vcs_listener_queue_ended_cb_locked(st, st->error);
}

static void listener_advance_recovery_locked(struct vcs_listener_state *st)
{
	enum vcs_next_cb next_cb = listener_next_cb_locked(st);
	char wait_cond[sizeof(st->waiting_for)];

	if (next_cb == VCS_NEXT_STOP) {
		listener_queue_stop_locked(st);
	} else if (next_cb == VCS_NEXT_FINISH) {
		if (st->call != VCS_CALL_FINISH)
			listener_queue_callback_locked(st, VCS_CALL_FINISH);
	} else if (st->phase == VCS_PHASE_BLOCKED || st->phase == VCS_PHASE_DONE) {
		if (!listener_is_blocked_locked(st, wait_cond, sizeof(wait_cond)) &&
		    next_cb == VCS_NEXT_START && !st->needs_resync)
			listener_queue_start_locked(st);
		else
			listener_set_wait_reason_locked(st, wait_cond);
	}
}

void vcs_listeners_advance_recovery_locked(struct vcs_cluster *cluster)
{
	struct vcs_listener_state *st;

	lockdep_assert_held(&cluster->lock);
	/*
	 * Once this node is leaving or about to be evicted, stop sending progress reports and
	 * GROUP_LEAVE messages. After an eviction, the other members must treat the node as failed
	 * and recover its state (safety.rst, G6).
	 */
	if (cluster->leaving || cluster->self_evict_reason)
		return;
	vcs_listeners_for_each(st, cluster) {
		if (st->unregistering)
			continue;
		if (needs_cluster_changed_cb_locked(st) || needs_nodes_changed_cb_locked(st))
			vcs_listener_queue_work_locked(st);
		if (st->phase == VCS_PHASE_WITHDRAWN)
			maybe_complete_withdrawal_locked(st);
		else if (!vcs_is_observer(st))
			listener_advance_recovery_locked(st);
	}
	vcs_groups_send_pending_msgs_locked(cluster);
}
