// SPDX-License-Identifier: GPL-2.0-only
/*
 * Maintains a cluster's fence list: applies views and agreed messages to the list, sends the list
 * to new members, and answers queries about fences.
 *
 * If the provider does not support agreed messages, the members cannot agree that a fence is
 * complete. The fence list then stays empty, and the only listeners allowed are observers.
 *
 * Locking: cluster.lock.
 */
#include <linux/slab.h>

#include "core/event.h"
#include "core/subsys.h"
#include "msg/codec.h"
#include "msg/msg.h"
#include "actor.h"
#include "prequorum.h"

/* Any change of cluster state may affect fencing, so queue the fence work. */
static void fence_cluster_changed_locked(struct vcs_cluster *cluster)
{
	struct vcs_fencing *fencing = cluster->fences;

	if (!fencing->stopped)
		mod_delayed_work(vcs_fence_wq, &fencing->actor, 0);
	vcs_prequorum_cancel_obsolete_locked(fencing);
}

static void fence_subsys_destroy(struct vcs_cluster *cluster)
{
	kfree(cluster->fences->unfencing.disks);
	kfree(cluster->fences->unfencing.next_disks);
	kvfree(cluster->fences->list.entries);
	kvfree(cluster->fences);
	cluster->fences = NULL;
}

static const struct vcs_subsys fence_subsys = {
	.changed_locked = fence_cluster_changed_locked,
	.destroy = fence_subsys_destroy,
};

static enum vcs_fence_state fence_entry_uapi_state(const struct vcs_fence_entry *entry)
{
	return vcs_fence_entry_is_storage_only(entry) ? VCS_FENCE_STORAGE_FENCED : entry->state;
}

static void announce_fence_state_locked(struct vcs_cluster *cluster,
					struct vcs_fence_entry *entry)
{
	bool known = entry->local.since_ms;

	cluster->nodes.seq += entry->state == VCS_FENCE_FENCED;
	entry->local.since_ms = vcs_fence_now_ms();
	if (!known)
		entry->local.pending_since_ms = entry->local.since_ms;
	if (!known && entry->state != VCS_FENCE_FENCED)
		vcs_log(cluster, VCS_LOG_FENCE_REQUEST, entry->nodeid,
			entry->incarnation, "fence required: %s", entry->reason);
	if (vcs_fence_entry_is_storage_only(entry) && entry->local.lease_end_ms)
		vcs_log(cluster, VCS_LOG_FENCE_COMPLETE, entry->nodeid, entry->incarnation,
			"storage-fenced; considered powered off once its lease expires");
	else if (vcs_fence_entry_is_storage_only(entry))
		vcs_log(cluster, VCS_LOG_FENCE_COMPLETE, entry->nodeid,
			entry->incarnation,
			"storage-fenced, but the node may still be running: reboot it, then run \"vcsctl fence confirm\"");
	else if (entry->state == VCS_FENCE_FENCED)
		vcs_log(cluster, VCS_LOG_FENCE_COMPLETE, entry->nodeid,
			entry->incarnation, "fenced (%s)",
			entry->method);
	else if (entry->state == VCS_FENCE_CLAIMED)
		vcs_log(cluster, VCS_LOG_FENCE_CLAIM, entry->nodeid,
			entry->incarnation, "fence attempt started by {node %u}",
			entry->actor);
	/*
	 * If this node was fenced but is still running, it must evict itself, because the other
	 * members are recovering its state.
	 */
	if (entry->state == VCS_FENCE_FENCED &&
	    entry->nodeid == cluster->local_nodeid &&
	    entry->incarnation == cluster->incarnation)
		cluster->self_evict_reason = "this node was fenced";
	vcs_post_fence_event(cluster, entry->nodeid, entry->incarnation,
			     fence_entry_uapi_state(entry), entry->actor,
			     entry->state == VCS_FENCE_FENCED ? entry->method :
								entry->reason);
}

static void fence_notify_changes_locked(struct vcs_cluster *cluster)
{
	struct vcs_fence_list *list = &cluster->fences->list;
	struct vcs_fence_entry *entry;

	while ((entry = vcs_fence_list_pop_changed_entry(list)))
		announce_fence_state_locked(cluster, entry);
	vcs_fence_list_trim_history(list);
	vcs_schedule_sysfs_sync(cluster);
	vcs_subsys_notify_change_locked(cluster);
}

static void fence_list_mark_incomplete_locked(struct vcs_cluster *cluster, const char *reason)
{
	cluster->fences->list.overflow = true;
	vcs_log(cluster, VCS_LOG_FENCE_REQUEST, 0, 0,
		"the list of pending fences is incomplete (%s); listeners will not start",
		reason);
}

bool vcs_fence_list_is_incomplete_locked(struct vcs_cluster *cluster)
{
	return cluster->fences->list.overflow;
}

static void add_pending_fence_locked(struct vcs_cluster *cluster, u32 nodeid,
				     u64 incarnation, u64 order, const char *reason)
{
	struct vcs_fence_list *list = &cluster->fences->list;

	if (!vcs_fence_list_add(list, nodeid, incarnation, order, reason))
		fence_list_mark_incomplete_locked(cluster, "this node's copy of the list is full");
}

static void add_fences_for_failed_nodes_locked(struct vcs_cluster *cluster,
					       const struct vcs_view_update *update,
					       const unsigned long *stateful)
{
	struct vcs_fence_list *list = &cluster->fences->list;
	u64 order = vcs_fence_sort_key(update->generation, false);
	const struct vcs_departed *d;

	for (d = update->departed; d < update->departed + update->nr_departed;
	     d++) {
		if (d->reason == VCS_LEAVE_CLEAN ||
		    !test_bit(d - update->departed, stateful))
			continue;
		add_pending_fence_locked(cluster, d->nodeid, d->incarnation, order,
					 vcs_leave_reason_str(d->reason));
		if (d->reason == VCS_LEAVE_POWERED_OFF)
			vcs_fence_list_mark_fenced(list, d->nodeid,
						   d->incarnation, "confirmed");
	}
}

/*
 * Start a timer for the expiry of the target's lease. The timer starts after the storage fence,
 * when the target can no longer renew its lease, so the timer cannot expire before the lease does
 * (reserve.rst, R6).
 */
static void start_target_lease_timer_locked(struct vcs_fencing *fencing, u32 nodeid,
					    u64 incarnation, u32 ms)
{
	struct vcs_fence_entry *entry = vcs_fence_list_find(&fencing->list, nodeid, incarnation);

	if (ms && entry && !entry->local.lease_end_ms)
		entry->local.lease_end_ms = vcs_fence_now_ms() + ms;
}

/*
 * Record the pre-quorum fence of @nodeid in the fence list.
 *
 * The entry depends on whether the fence was a storage fence or a power fence, which only this node
 * knows. That cannot make the members' lists differ: a pre-quorum storage fence is accepted only in
 * a two-node cluster, and this node is then the only remaining member.
 */
static void record_prequorum_fence_locked(struct vcs_fencing *fencing, u32 nodeid)
{
	const struct vcs_prequorum *fenced = vcs_prequorum_find_storage_fence(fencing, nodeid);

	if (!fenced) {
		vcs_fence_list_mark_node_fenced(&fencing->list, nodeid, 0, "before-removal");
		return;
	}
	vcs_fence_list_set_storage_fenced(&fencing->list, nodeid, fenced->incarnation, 0,
					  "before-removal");
	start_target_lease_timer_locked(fencing, nodeid, fenced->incarnation, fenced->lease_ms);
}

void vcs_fence_apply_view_locked(struct vcs_cluster *cluster,
				 const struct vcs_view *new,
				 const struct vcs_view_update *update,
				 const unsigned long *stateful)
{
	struct vcs_fence_list *list = &cluster->fences->list;
	const struct vcs_member *m;
	u32 i;

	lockdep_assert_held(&cluster->lock);
	vcs_fence_list_apply_view(list, new);
	if (!vcs_supports_agreed_msgs(cluster)) {
		vcs_subsys_notify_change_locked(cluster);
		return;
	}
	add_fences_for_failed_nodes_locked(cluster, update, stateful);
	for (i = 0; i < update->nr_fenced; i++)
		record_prequorum_fence_locked(cluster->fences, update->fenced[i]);
	vcs_view_for_each(m, new)
		if (m->flags & VCS_MEMBER_PREV_FENCED)
			vcs_fence_list_mark_node_fenced(list, m->nodeid,
							m->incarnation, "rejoin");
	fence_notify_changes_locked(cluster);
}

static void receive_fence_request_locked(struct vcs_cluster *cluster, u32 from,
					 const struct vcs_msg *msg)
{
	const struct vcs_view *view = vcs_current_view_locked(cluster);
	u64 order = vcs_fence_sort_key(view->generation, true);
	struct vcs_fence_entry *entry;
	const struct vcs_member *m;

	entry = vcs_fence_list_find(&cluster->fences->list, msg->nodeid, msg->incarnation);
	if (entry) {
		if (vcs_fence_entry_is_storage_only(entry))
			vcs_fence_require_power_off_locked(cluster, entry);
		return;
	}
	/*
	 * Add a fence list entry only if the target is still a member or has failed. A failed
	 * target may have no entry yet, because a view change does not add an entry for a node that
	 * was not in any group.
	 */
	m = vcs_view_member(view, msg->nodeid);
	if (m ? m->incarnation != msg->incarnation : !msg->failed)
		return;
	vcs_log(cluster, VCS_LOG_FENCE_REQUEST, msg->nodeid,
		msg->incarnation, "fence requested by {node %u}: %s", from,
		msg->reason);
	add_pending_fence_locked(cluster, msg->nodeid, msg->incarnation, order, msg->reason);
}

/* Apply a FENCE_RESULT. Only an explicit success completes the fence (safety.rst, S3). */
static void receive_fence_result_locked(struct vcs_cluster *cluster, u32 from,
					const struct vcs_msg *msg)
{
	struct vcs_fence_list *list = &cluster->fences->list;
	bool success = msg->result == VCS_FENCE_SUCCESS, changed;

	if (success)
		changed = vcs_fence_list_mark_fenced(list, msg->nodeid,
						     msg->incarnation,
						     msg->method);
	else if (msg->result == VCS_FENCE_STORAGE)
		changed = vcs_fence_list_set_storage_fenced(list, msg->nodeid,
							    msg->incarnation, msg->attempt,
							    msg->method);
	else
		changed = vcs_fence_list_fail_attempt(list, msg->nodeid,
						      msg->incarnation, msg->attempt);
	if (changed)
		vcs_log(cluster, VCS_LOG_FENCE_RESULT, msg->nodeid,
			msg->incarnation, "{node %u} %s: %s", from,
			vcs_fence_result_text(msg->result), msg->reason);
}

static void receive_fence_timeout_locked(struct vcs_cluster *cluster, u32 from,
					 const struct vcs_msg *msg)
{
	if (vcs_fence_list_fail_attempt(&cluster->fences->list, msg->nodeid,
					msg->incarnation, msg->attempt))
		vcs_log(cluster, VCS_LOG_FENCE_RESULT, msg->nodeid,
			msg->incarnation,
			"fence attempt timed out (reported by {node %u})", from);
}

static void receive_fence_confirm_locked(struct vcs_cluster *cluster, u32 from,
					 const struct vcs_msg *msg)
{
	if (vcs_fence_list_mark_fenced(&cluster->fences->list, msg->nodeid,
				       msg->incarnation, "confirmed"))
		vcs_log(cluster, VCS_LOG_FENCE_RESULT, msg->nodeid,
			msg->incarnation,
			"fence confirmed by an administrator on {node %u}", from);
}

static int fence_dispatch_msg_locked(struct vcs_cluster *cluster, u32 from,
				     const struct vcs_msg *msg)
{
	struct vcs_fence_list *list = &cluster->fences->list;

	switch (msg->type) {
	case VCS_MSG_FENCE_REQUEST:
		receive_fence_request_locked(cluster, from, msg);
		break;
	case VCS_MSG_FENCE_CAPABLE:
		vcs_fence_list_set_can_fence(list, from, msg->capable);
		break;
	case VCS_MSG_FENCE_BEGIN:
		vcs_fence_list_begin_attempt(list, msg->nodeid,
					     msg->incarnation, msg->attempt, from,
					     msg->time_ms);
		break;
	case VCS_MSG_FENCE_RESULT:
		receive_fence_result_locked(cluster, from, msg);
		break;
	case VCS_MSG_FENCE_TIMEOUT:
		receive_fence_timeout_locked(cluster, from, msg);
		break;
	case VCS_MSG_FENCE_CONFIRM:
		receive_fence_confirm_locked(cluster, from, msg);
		break;
	case VCS_MSG_FENCE_LEASE:
		start_target_lease_timer_locked(cluster->fences, msg->nodeid, msg->incarnation,
						msg->time_ms);
		break;
	case VCS_MSG_FENCE_ALIVE:
		vcs_prequorum_invalidate_locked(cluster->fences, from);
		vcs_fence_receive_alive_msg_locked(cluster, from, msg);
		return 0;
	default:
		return 0;
	}
	/*
	 * Notify the subsystems even if the fence list is unchanged: if the message came from this
	 * node, the queued fence requests must be rechecked.
	 */
	fence_notify_changes_locked(cluster);
	return 0;
}

static int sync_send_can_fence_msg_locked(struct vcs_cluster *cluster, u64 generation, u32 index)
{
	const struct vcs_fence_list *list = &cluster->fences->list;
	struct vcs_msg msg = {
		.type = VCS_MSG_SYNC_CAPABLE,
		.generation = generation,
		.nodeid = list->view->members[index].nodeid,
	};

	return test_bit(index, list->capable) ?
	       vcs_outbox_queue_locked(cluster, &msg) : 0;
}

static int sync_send_fence_entry_locked(struct vcs_cluster *cluster, u64 generation,
					const struct vcs_fence_entry *entry)
{
	struct vcs_msg msg = {
		.type = VCS_MSG_SYNC_FENCE,
		.generation = generation,
		.nodeid = entry->nodeid,
		.incarnation = entry->incarnation,
		.order = entry->order,
		.state = entry->state,
		.flags = entry->storage_fenced ? VCS_SYNC_STORAGE_FENCED : 0,
		.attempt = entry->attempt,
		.failures = entry->failures,
		.time_ms = entry->time_ms,
		.actor = entry->actor,
		.actor_incarnation = entry->actor_incarnation,
		.last_actor = entry->last_actor,
	};

	strscpy(msg.method, entry->method, sizeof(msg.method));
	strscpy(msg.reason, entry->reason, sizeof(msg.reason));
	return vcs_outbox_queue_locked(cluster, &msg);
}

/*
 * Send the fence list to the new members. Send the SYNC_CAPABLE messages before the list entries.
 * With the opposite order, a receiver could choose a different fence actor for an entry than the
 * other members did.
 */
static int fence_send_state_locked(struct vcs_cluster *cluster, u64 generation, u32 *cursor)
{
	const struct vcs_fence_list *list = &cluster->fences->list;
	u32 capable = list->view->nr_members;
	int err;

	for (; *cursor < capable + list->nr; (*cursor)++) {
		if (*cursor < capable)
			err = sync_send_can_fence_msg_locked(cluster, generation, *cursor);
		else
			err = sync_send_fence_entry_locked(cluster, generation,
							   list->entries + *cursor - capable);
		if (err)
			return err;
	}
	return 0;
}

static void fence_apply_state_msg_locked(struct vcs_cluster *cluster, const struct vcs_msg *msg)
{
	struct vcs_fence_list *list = &cluster->fences->list;
	struct vcs_fence_entry entry = {
		.nodeid = msg->nodeid,
		.incarnation = msg->incarnation,
		.order = msg->order,
		.state = msg->state,
		.storage_fenced = msg->flags & VCS_SYNC_STORAGE_FENCED,
		.attempt = msg->attempt,
		.failures = msg->failures,
		.time_ms = msg->time_ms,
		.actor = msg->actor,
		.actor_incarnation = msg->actor_incarnation,
		.last_actor = msg->last_actor,
	};

	if (msg->type == VCS_MSG_SYNC_CAPABLE) {
		vcs_fence_list_set_can_fence(list, msg->nodeid, true);
		return;
	}
	strscpy(entry.method, msg->method, sizeof(entry.method));
	strscpy(entry.reason, msg->reason, sizeof(entry.reason));
	if (!vcs_fence_list_import_entry(list, &entry))
		fence_list_mark_incomplete_locked(cluster, "this node's copy of the list is full");
	fence_notify_changes_locked(cluster);
}

static const struct vcs_msg_handler fence_msg_handler = {
	.types = BIT_ULL(VCS_MSG_FENCE_REQUEST) |
		 BIT_ULL(VCS_MSG_FENCE_CAPABLE) |
		 BIT_ULL(VCS_MSG_FENCE_BEGIN) |
		 BIT_ULL(VCS_MSG_FENCE_RESULT) |
		 BIT_ULL(VCS_MSG_FENCE_TIMEOUT) |
		 BIT_ULL(VCS_MSG_FENCE_CONFIRM) |
		 BIT_ULL(VCS_MSG_FENCE_ALIVE) |
		 BIT_ULL(VCS_MSG_FENCE_LEASE) |
		 BIT_ULL(VCS_MSG_SYNC_CAPABLE) | BIT_ULL(VCS_MSG_SYNC_FENCE),
	.deliver_locked = fence_dispatch_msg_locked,
	.sync_send_locked = fence_send_state_locked,
	.sync_apply_locked = fence_apply_state_msg_locked,
	.set_incomplete_locked = fence_list_mark_incomplete_locked,
	.is_incomplete_locked = vcs_fence_list_is_incomplete_locked,
};

int vcs_fence_setup(struct vcs_cluster *cluster)
{
	struct vcs_fencing *fencing = kvzalloc(sizeof(*fencing), GFP_KERNEL);

	if (!fencing)
		return -ENOMEM;
	fencing->list.capacity = VCS_FENCE_CAPACITY;
	fencing->list.entries = kvcalloc(VCS_FENCE_CAPACITY,
					 sizeof(*fencing->list.entries),
					 GFP_KERNEL);
	if (!fencing->list.entries) {
		kvfree(fencing);
		return -ENOMEM;
	}
	fencing->cluster = cluster;
	vcs_fence_actor_init(fencing);
	vcs_prequorum_init(fencing);
	cluster->fences = fencing;
	vcs_msg_register_handler(cluster, &fence_msg_handler);
	vcs_subsys_add(cluster, &fence_subsys);
	return 0;
}

void vcs_fence_shutdown(struct vcs_cluster *cluster)
{
	struct vcs_fencing *fencing = cluster->fences;
	struct vcs_prequorum *pq;
	u32 i;

	mutex_lock(&cluster->lock);
	fencing->stopped = true;
	for (i = 0; i < VCS_FENCE_OPS_MAX; i++)
		vcs_fence_job_mark_stopped_locked(&fencing->ops[i].job);
	vcs_prequorum_for_each(pq, fencing)
		vcs_fence_job_mark_stopped_locked(&pq->job);
	mutex_unlock(&cluster->lock);

	cancel_delayed_work_sync(&fencing->actor);
	cancel_delayed_work_sync(&fencing->expiry);
	for (i = 0; i < VCS_FENCE_OPS_MAX; i++)
		vcs_fence_job_stop(&fencing->ops[i].job);
	vcs_prequorum_for_each(pq, fencing)
		vcs_fence_job_stop(&pq->job);
}

struct vcs_fence_list *vcs_cluster_fence_list_locked(struct vcs_cluster *cluster)
{
	lockdep_assert_held(&cluster->lock);
	return &cluster->fences->list;
}

void vcs_fence_require_power_off_locked(struct vcs_cluster *cluster, struct vcs_fence_entry *entry)
{
	lockdep_assert_held(&cluster->lock);
	vcs_log(cluster, VCS_LOG_FENCE_REQUEST, entry->nodeid,
		entry->incarnation,
		"storage fencing is not sufficient; the node must be powered off");
	vcs_fence_list_require_power_off(&cluster->fences->list, entry);
	fence_notify_changes_locked(cluster);
}

static bool local_fence_blocks_join_locked(struct vcs_fencing *fencing, u32 nodeid)
{
	return vcs_fence_op_is_running(fencing, nodeid) ||
	       vcs_prequorum_is_running(fencing, nodeid) ||
	       vcs_prequorum_find_storage_fence(fencing, nodeid);
}

/*
 * A join must wait until the local node has the fence list, but not until all other members have it
 * too. Waiting for them could deadlock: the state transfer ends with SYNC_END, whose delivery may
 * require the joining node's vote.
 */
bool vcs_fence_blocks_join_locked(struct vcs_cluster *cluster, u32 nodeid)
{
	struct vcs_fencing *fencing = cluster->fences;

	lockdep_assert_held(&cluster->lock);
	if (vcs_current_view_locked(cluster) && !vcs_has_replicated_state_locked(cluster))
		return true;
	return fencing->list.overflow ||
	       vcs_fence_list_find_last_pending(&fencing->list, nodeid) ||
	       local_fence_blocks_join_locked(fencing, nodeid);
}

/* True if the provider has reported that the current view is not quorate. */
static bool quorum_is_lost_locked(struct vcs_cluster *cluster)
{
	return !cluster->quorate && cluster->quorate_generation ==
				    vcs_view_generation_locked(cluster);
}

/*
 * Without quorum, ignore the fence attempts of other members. A fence actor stops fencing when it
 * loses quorum, but cannot update the fence list until quorum returns. The stale attempt in the
 * list would otherwise block the join of a node whose vote is needed for quorum.
 */
bool vcs_node_is_being_fenced_locked(struct vcs_cluster *cluster, u32 nodeid)
{
	struct vcs_fencing *fencing = cluster->fences;

	lockdep_assert_held(&cluster->lock);
	if (local_fence_blocks_join_locked(fencing, nodeid))
		return true;
	if (!vcs_current_view_locked(cluster) || quorum_is_lost_locked(cluster))
		return false;
	return !vcs_has_replicated_state_locked(cluster) ||
	       vcs_fence_list_has_running_attempt(&fencing->list, nodeid);
}

int vcs_fence_get_info_locked(struct vcs_cluster *cluster, u32 index,
			      struct vcs_fence_info *info)
{
	struct vcs_fencing *fencing = cluster->fences;
	const struct vcs_fence_entry *entry = fencing->list.entries + index;
	struct vcs_fence_op *op;

	lockdep_assert_held(&cluster->lock);
	memset(info, 0, sizeof(*info));
	if (index >= fencing->list.nr)
		return -ENOENT;
	info->nodeid = entry->nodeid;
	info->incarnation = entry->incarnation;
	info->state = fence_entry_uapi_state(entry);
	info->actor = entry->actor;
	info->attempts = entry->local.attempts;
	/* For a pending fence, report the time since it became pending, across all attempts. */
	info->since_ms = vcs_fence_now_ms() -
			 (entry->state == VCS_FENCE_FENCED ?
			  entry->local.since_ms : entry->local.pending_since_ms);
	strscpy(info->reason, entry->reason, sizeof(info->reason));
	strscpy(info->method, entry->method, sizeof(info->method));
	op = vcs_fence_op_find(fencing, entry->nodeid, entry->incarnation);
	if (op && op->job.busy) {
		info->attempts += op->job.attempts;
		info->request = op->job.request.id;
		info->left_ms = vcs_fence_job_method_left_ms(&op->job);
		strscpy(info->method, op->job.method_name, sizeof(info->method));
	}
	return 0;
}

/*
 * If an incarnation has both a fence list entry and a pending pre-quorum fence, report the
 * pre-quorum fence. A newly started fence daemon needs the request ID of that fence.
 */
int vcs_fence_get_info_with_prequorum_locked(struct vcs_cluster *cluster, u32 index,
					     struct vcs_fence_info *info)
{
	struct vcs_fencing *fencing = cluster->fences;
	struct vcs_prequorum *pq;

	if (!vcs_fence_get_info_locked(cluster, index, info)) {
		pq = vcs_prequorum_find_pending_locked(fencing, info->nodeid, info->incarnation);
		if (pq && !info->request)
			vcs_prequorum_get_info_locked(pq, info);
		return 0;
	}
	index -= fencing->list.nr;
	vcs_prequorum_for_each(pq, fencing) {
		if (!vcs_prequorum_find_pending_locked(fencing, pq->nodeid, pq->incarnation) ||
		    vcs_fence_list_find(&fencing->list, pq->nodeid,
					pq->incarnation) ||
		    index--)
			continue;
		vcs_prequorum_get_info_locked(pq, info);
		return 0;
	}
	return -ENOENT;
}
