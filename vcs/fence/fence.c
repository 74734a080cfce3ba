// SPDX-License-Identifier: GPL-2.0-only
/*
 * The table of fences of a cluster: what views and delivered records do to it, and
 * the gate that it makes.
 *
 * Without ordered records nobody could agree that a fence is done: the table of such a
 * cluster stays empty, and listeners that need it are refused.
 *
 * Locking: cluster.lock.
 */
#include <linux/slab.h>

#include "core/event.h"
#include "core/subsys.h"
#include "record/codec.h"
#include "record/record.h"
#include "record/sync.h"
#include "actor.h"
#include "removal.h"

/* Quorum, suspects, state, sync, agents, the table: the actor looks at all. */
static void changed_locked(struct vcs_cluster *cluster)
{
	struct vcs_fencing *fencing = cluster->fences;

	WRITE_ONCE(fencing->events, fencing->events + 1);
	wake_up_all(&fencing->waiters);
	if (!fencing->stopped)
		mod_delayed_work(vcs_fence_wq, &fencing->actor, 0);
	vcs_fence_removals_look_locked(fencing);
}

static void destroy(struct vcs_cluster *cluster)
{
	kvfree(cluster->fences->table.entries);
	kvfree(cluster->fences);
	cluster->fences = NULL;
}

static const struct vcs_subsys fence_part = {
	.changed_locked = changed_locked,
	.destroy = destroy,
};

/* As people and tools see it. */
static enum vcs_fence_state shown_state(const struct vcs_fence_entry *entry)
{
	return vcs_fence_entry_cut_only(entry) ? VCS_FENCE_STORAGE_FENCED : entry->state;
}

static void publish_entry_locked(struct vcs_cluster *cluster,
				 struct vcs_fence_entry *entry)
{
	bool known = entry->local.since_ms;

	entry->local.since_ms = vcs_fence_now_ms();
	if (!known)
		entry->local.needed_ms = entry->local.since_ms;
	if (!known && entry->state != VCS_FENCE_FENCED)
		vcs_log(cluster, VCS_LOG_FENCE_REQUEST, entry->nodeid,
			entry->incarnation, "to be fenced: %s", entry->reason);
	if (vcs_fence_entry_cut_only(entry) && entry->local.off_ms)
		vcs_log(cluster, VCS_LOG_FENCE_COMPLETE, entry->nodeid, entry->incarnation,
			"cut off from its storage, and off when its lease is over");
	else if (vcs_fence_entry_cut_only(entry))
		vcs_log(cluster, VCS_LOG_FENCE_COMPLETE, entry->nodeid,
			entry->incarnation,
			"cut off from its storage, and may still run: restart it, then: vcsctl confirm %s %u",
			cluster->name, entry->nodeid);
	else if (entry->state == VCS_FENCE_FENCED)
		vcs_log(cluster, VCS_LOG_FENCE_COMPLETE, entry->nodeid,
			entry->incarnation, "it can no longer write (%s)",
			entry->method);
	else if (entry->state == VCS_FENCE_CLAIMED)
		vcs_log(cluster, VCS_LOG_FENCE_CLAIM, entry->nodeid,
			entry->incarnation, "node %u begins to fence it",
			entry->actor);
	/* Only its storage was cut, or it is not off: the others recover what it held. */
	if (entry->state == VCS_FENCE_FENCED &&
	    entry->nodeid == cluster->local_nodeid &&
	    entry->incarnation == cluster->incarnation)
		cluster->self_evict_reason = "it was fenced";
	vcs_event_fence(cluster, entry->nodeid, entry->incarnation,
			shown_state(entry), entry->actor,
			entry->state == VCS_FENCE_FENCED ? entry->method :
							   entry->reason);
}

/* The table was changed: tell everybody. */
static void publish_locked(struct vcs_cluster *cluster)
{
	struct vcs_fence_table *table = &cluster->fences->table;
	struct vcs_fence_entry *entry;

	while ((entry = vcs_fence_table_next_changed(table)))
		publish_entry_locked(cluster, entry);
	vcs_fence_table_trim(table);
	vcs_sysfs_refresh(cluster);
	vcs_changed_locked(cluster);
}

static void lose_locked(struct vcs_cluster *cluster, const char *why)
{
	cluster->fences->table.overflow = true;
	vcs_log(cluster, VCS_LOG_FENCE_REQUEST, 0, 0,
		"not known which nodes must be fenced: %s; gates stay closed",
		why);
}

bool vcs_fence_overflow_locked(struct vcs_cluster *cluster)
{
	return cluster->fences->table.overflow;
}

static void need_locked(struct vcs_cluster *cluster, u32 nodeid,
			u64 incarnation, u64 order, const char *reason)
{
	struct vcs_fence_table *table = &cluster->fences->table;

	if (!vcs_fence_table_need(table, nodeid, incarnation, order, reason))
		lose_locked(cluster, "too many");
}

static void add_departed_locked(struct vcs_cluster *cluster,
				const struct vcs_view_update *update,
				const unsigned long *holders)
{
	struct vcs_fence_table *table = &cluster->fences->table;
	u64 order = vcs_fence_order(update->generation, false);
	const struct vcs_departed *d;

	for (d = update->departed; d < update->departed + update->nr_departed;
	     d++) {
		if (d->reason == VCS_LEAVE_CLEAN ||
		    !test_bit(d - update->departed, holders))
			continue;
		need_locked(cluster, d->nodeid, d->incarnation, order,
			    vcs_leave_str(d->reason));
		if (d->reason == VCS_LEAVE_POWERED_OFF)
			vcs_fence_table_settle(table, d->nodeid,
					       d->incarnation, "confirmed");
	}
}

/* R6. Each member counts from now, and the cut was earlier. */
static void count_lease_locked(struct vcs_fencing *fencing, u32 nodeid, u64 incarnation, u32 ms)
{
	struct vcs_fence_entry *entry = vcs_fence_table_find(&fencing->table, nodeid, incarnation);

	if (ms && entry && !entry->local.off_ms)
		entry->local.off_ms = vcs_fence_now_ms() + ms;
}

/* Only one of two nodes is ever told of a cut, and it is alone in the view. */
static void settle_before_removal_locked(struct vcs_fencing *fencing, u32 nodeid)
{
	const struct vcs_fence_removal *cut = vcs_fence_removal_cut(fencing, nodeid);

	if (!cut) {
		vcs_fence_table_settle_node(&fencing->table, nodeid, 0, "before-removal");
		return;
	}
	vcs_fence_table_cut(&fencing->table, nodeid, cut->incarnation, 0, "before-removal");
	count_lease_locked(fencing, nodeid, cut->incarnation, cut->lease_ms);
}

void vcs_fence_view_locked(struct vcs_cluster *cluster,
			   const struct vcs_view *new,
			   const struct vcs_view_update *update,
			   const unsigned long *holders)
{
	struct vcs_fence_table *table = &cluster->fences->table;
	const struct vcs_member *m;
	u32 i;

	lockdep_assert_held(&cluster->lock);
	vcs_fence_table_view(table, new);
	if (!vcs_has_agreed_msgs(cluster)) {
		vcs_changed_locked(cluster);
		return;
	}
	add_departed_locked(cluster, update, holders);
	for (i = 0; i < update->nr_fenced; i++)
		settle_before_removal_locked(cluster->fences, update->fenced[i]);
	vcs_view_for_each(m, new)
		if (m->flags & VCS_MEMBER_PREV_FENCED)
			vcs_fence_table_settle_node(table, m->nodeid,
						    m->incarnation, "rejoin");
	publish_locked(cluster);
}

static void on_request_locked(struct vcs_cluster *cluster, u32 from,
			      const struct vcs_record *record)
{
	const struct vcs_view *view = vcs_view_locked(cluster);
	u64 order = vcs_fence_order(view->generation, true);
	struct vcs_fence_entry *entry;
	const struct vcs_member *m;

	entry = vcs_fence_table_find(&cluster->fences->table, record->nodeid,
				     record->incarnation);
	if (entry) {
		if (vcs_fence_entry_cut_only(entry))
			vcs_fence_insist_locked(cluster, entry);
		return;
	}
	/* It failed before the request was known, and perhaps held no state. */
	m = vcs_view_member(view, record->nodeid);
	if (m ? m->incarnation != record->incarnation : !record->failed)
		return;
	vcs_log(cluster, VCS_LOG_FENCE_REQUEST, record->nodeid,
		record->incarnation, "asked for by node %u: %s", from,
		record->reason);
	need_locked(cluster, record->nodeid, record->incarnation, order,
		    record->reason);
}

/* S3: only an explicit success settles, and then whoever reports it. */
static void on_result_locked(struct vcs_cluster *cluster, u32 from,
			     const struct vcs_record *record)
{
	struct vcs_fence_table *table = &cluster->fences->table;
	bool success = record->result == VCS_FENCE_SUCCESS, news;

	if (success)
		news = vcs_fence_table_settle(table, record->nodeid,
					      record->incarnation,
					      record->method);
	else if (record->result == VCS_FENCE_STORAGE)
		news = vcs_fence_table_cut(table, record->nodeid,
					   record->incarnation, record->turn,
					   record->method);
	else
		news = vcs_fence_table_fail(table, record->nodeid,
					    record->incarnation, record->turn);
	if (news)
		vcs_log(cluster, VCS_LOG_FENCE_RESULT, record->nodeid,
			record->incarnation, "node %u %s: %s", from,
			vcs_fence_result_text(record->result), record->reason);
}

static void on_overdue_locked(struct vcs_cluster *cluster, u32 from,
			      const struct vcs_record *record)
{
	if (vcs_fence_table_fail(&cluster->fences->table, record->nodeid,
				 record->incarnation, record->turn))
		vcs_log(cluster, VCS_LOG_FENCE_RESULT, record->nodeid,
			record->incarnation,
			"the time of its actor is over, says node %u", from);
}

static void on_confirm_locked(struct vcs_cluster *cluster, u32 from,
			      const struct vcs_record *record)
{
	if (vcs_fence_table_settle(&cluster->fences->table, record->nodeid,
				   record->incarnation, "confirmed"))
		vcs_log(cluster, VCS_LOG_FENCE_RESULT, record->nodeid,
			record->incarnation,
			"confirmed by an administrator of node %u", from);
}

static int deliver_locked(struct vcs_cluster *cluster, u32 from,
			  const struct vcs_record *record)
{
	struct vcs_fence_table *table = &cluster->fences->table;

	switch (record->kind) {
	case VCS_RECORD_FENCE_REQUEST:
		on_request_locked(cluster, from, record);
		break;
	case VCS_RECORD_FENCE_ABLE:
		vcs_fence_table_able(table, from, record->able);
		break;
	case VCS_RECORD_FENCE_BEGIN:
		vcs_fence_table_begin(table, record->nodeid,
				      record->incarnation, record->turn, from,
				      record->time_ms);
		break;
	case VCS_RECORD_FENCE_RESULT:
		on_result_locked(cluster, from, record);
		break;
	case VCS_RECORD_FENCE_OVERDUE:
		on_overdue_locked(cluster, from, record);
		break;
	case VCS_RECORD_FENCE_CONFIRM:
		on_confirm_locked(cluster, from, record);
		break;
	case VCS_RECORD_FENCE_LEASE:
		count_lease_locked(cluster->fences, record->nodeid, record->incarnation,
				   record->time_ms);
		break;
	case VCS_RECORD_FENCE_ALIVE:
		vcs_fence_alive_record_locked(cluster, from, record);
		return 0;
	default:
		return 0;
	}
	/* The sender looks for what became of it, even if nothing has changed. */
	publish_locked(cluster);
	return 0;
}

static int send_able_locked(struct vcs_cluster *cluster, u64 generation,
			    u32 index)
{
	const struct vcs_fence_table *table = &cluster->fences->table;
	struct vcs_record record = {
		.kind = VCS_RECORD_SYNC_ABLE,
		.generation = generation,
		.nodeid = table->view->members[index].nodeid,
	};

	return test_bit(index, table->able) ?
	       vcs_outbox_send_locked(cluster, &record) : 0;
}

static int send_entry_locked(struct vcs_cluster *cluster, u64 generation,
			     const struct vcs_fence_entry *entry)
{
	struct vcs_record record = {
		.kind = VCS_RECORD_SYNC_FENCE,
		.generation = generation,
		.nodeid = entry->nodeid,
		.incarnation = entry->incarnation,
		.order = entry->order,
		.state = entry->state,
		.flags = entry->storage_cut ? VCS_STORAGE_CUT : 0,
		.turn = entry->turn,
		.failures = entry->failures,
		.time_ms = entry->time_ms,
		.actor = entry->actor,
		.actor_incarnation = entry->actor_incarnation,
		.last_actor = entry->last_actor,
	};

	strscpy(record.method, entry->method, sizeof(record.method));
	strscpy(record.reason, entry->reason, sizeof(record.reason));
	return vcs_outbox_send_locked(cluster, &record);
}

/* SYNC_ABLE comes first: after an entry it could change whose turn it is. */
static int send_locked(struct vcs_cluster *cluster, u64 generation,
		       u32 *cursor)
{
	const struct vcs_fence_table *table = &cluster->fences->table;
	u32 able = table->view->nr_members;
	int err;

	for (; *cursor < able + table->nr; (*cursor)++) {
		if (*cursor < able)
			err = send_able_locked(cluster, generation, *cursor);
		else
			err = send_entry_locked(cluster, generation,
						table->entries + *cursor - able);
		if (err)
			return err;
	}
	return 0;
}

static void take_locked(struct vcs_cluster *cluster,
			const struct vcs_record *record)
{
	struct vcs_fence_table *table = &cluster->fences->table;
	struct vcs_fence_entry entry = {
		.nodeid = record->nodeid,
		.incarnation = record->incarnation,
		.order = record->order,
		.state = record->state,
		.storage_cut = record->flags & VCS_STORAGE_CUT,
		.turn = record->turn,
		.failures = record->failures,
		.time_ms = record->time_ms,
		.actor = record->actor,
		.actor_incarnation = record->actor_incarnation,
		.last_actor = record->last_actor,
	};

	if (record->kind == VCS_RECORD_SYNC_ABLE) {
		vcs_fence_table_able(table, record->nodeid, true);
		return;
	}
	strscpy(entry.method, record->method, sizeof(entry.method));
	strscpy(entry.reason, record->reason, sizeof(entry.reason));
	if (!vcs_fence_table_take(table, &entry))
		lose_locked(cluster, "too many");
	publish_locked(cluster);
}

static const struct vcs_record_owner fence_records = {
	.kinds = BIT_ULL(VCS_RECORD_FENCE_REQUEST) |
		 BIT_ULL(VCS_RECORD_FENCE_ABLE) |
		 BIT_ULL(VCS_RECORD_FENCE_BEGIN) |
		 BIT_ULL(VCS_RECORD_FENCE_RESULT) |
		 BIT_ULL(VCS_RECORD_FENCE_OVERDUE) |
		 BIT_ULL(VCS_RECORD_FENCE_CONFIRM) |
		 BIT_ULL(VCS_RECORD_FENCE_ALIVE) |
		 BIT_ULL(VCS_RECORD_FENCE_LEASE) |
		 BIT_ULL(VCS_RECORD_SYNC_ABLE) | BIT_ULL(VCS_RECORD_SYNC_FENCE),
	.deliver_locked = deliver_locked,
	.send_locked = send_locked,
	.take_locked = take_locked,
	.lose_locked = lose_locked,
	.is_lost_locked = vcs_fence_overflow_locked,
};

int vcs_fence_setup(struct vcs_cluster *cluster)
{
	struct vcs_fencing *fencing = kvzalloc(sizeof(*fencing), GFP_KERNEL);

	if (!fencing)
		return -ENOMEM;
	fencing->table.capacity = VCS_FENCE_CAPACITY;
	fencing->table.entries = kvcalloc(VCS_FENCE_CAPACITY,
					  sizeof(*fencing->table.entries),
					  GFP_KERNEL);
	if (!fencing->table.entries) {
		kvfree(fencing);
		return -ENOMEM;
	}
	fencing->cluster = cluster;
	init_waitqueue_head(&fencing->waiters);
	vcs_fence_duties_init(fencing);
	vcs_fence_removals_init(fencing);
	cluster->fences = fencing;
	vcs_record_own(cluster, &fence_records);
	vcs_subsys_add(cluster, &fence_part);
	return 0;
}

void vcs_fence_shutdown(struct vcs_cluster *cluster)
{
	struct vcs_fencing *fencing = cluster->fences;
	struct vcs_fence_removal *removal;
	u32 i;

	mutex_lock(&cluster->lock);
	fencing->stopped = true;
	WRITE_ONCE(fencing->events, fencing->events + 1);
	for (i = 0; i < VCS_FENCE_DUTIES; i++)
		vcs_fence_job_stop_locked(&fencing->duties[i].job);
	vcs_fence_for_each_removal(removal, fencing)
		vcs_fence_job_stop_locked(&removal->job);
	mutex_unlock(&cluster->lock);

	wake_up_all(&fencing->waiters);
	cancel_delayed_work_sync(&fencing->actor);
	cancel_delayed_work_sync(&fencing->expiry);
	for (i = 0; i < VCS_FENCE_DUTIES; i++)
		vcs_fence_job_stop(&fencing->duties[i].job);
	vcs_fence_for_each_removal(removal, fencing)
		vcs_fence_job_stop(&removal->job);
}

struct vcs_fence_table *vcs_fence_table_locked(struct vcs_cluster *cluster)
{
	lockdep_assert_held(&cluster->lock);
	return &cluster->fences->table;
}

/* What this node does not know yet is not settled. */
bool vcs_fence_settled_locked(struct vcs_cluster *cluster, u32 nodeid,
			      u64 incarnation)
{
	lockdep_assert_held(&cluster->lock);
	return vcs_sync_done_locked(cluster) &&
	       vcs_fence_table_settled(&cluster->fences->table, nodeid,
				       incarnation, false);
}

void vcs_fence_insist_locked(struct vcs_cluster *cluster,
			     struct vcs_fence_entry *entry)
{
	lockdep_assert_held(&cluster->lock);
	vcs_log(cluster, VCS_LOG_FENCE_REQUEST, entry->nodeid,
		entry->incarnation,
		"it is cut off from its storage, and that is not enough: it has to be off");
	vcs_fence_table_reopen(&cluster->fences->table, entry);
	publish_locked(cluster);
}

static bool own_attempt_locked(struct vcs_fencing *fencing, u32 nodeid)
{
	return vcs_fence_duty_busy(fencing, nodeid) ||
	       vcs_fence_removal_busy(fencing, nodeid) ||
	       vcs_fence_removal_cut(fencing, nodeid);
}

/*
 * This node must know all fences. The other members need not: their SYNC_END
 * may need the vote of the node that wants to join.
 */
bool vcs_fence_pending_locked(struct vcs_cluster *cluster, u32 nodeid)
{
	struct vcs_fencing *fencing = cluster->fences;

	lockdep_assert_held(&cluster->lock);
	if (vcs_view_locked(cluster) && !vcs_sync_whole_locked(cluster))
		return true;
	return fencing->table.overflow ||
	       vcs_fence_table_latest(&fencing->table, nodeid) ||
	       own_attempt_locked(fencing, nodeid);
}

/* Was this node told that its view may not act? */
static bool quorum_lost_locked(struct vcs_cluster *cluster)
{
	return !cluster->quorate && cluster->quorate_generation ==
				    vcs_fence_generation_locked(cluster);
}

/*
 * The table says which node has begun to fence another one. Without quorum that
 * fence is not carried out, and no record can end it. To wait for it could keep
 * out the very nodes whose votes are missing.
 */
bool vcs_fence_active_locked(struct vcs_cluster *cluster, u32 nodeid)
{
	struct vcs_fencing *fencing = cluster->fences;

	lockdep_assert_held(&cluster->lock);
	if (own_attempt_locked(fencing, nodeid))
		return true;
	if (!vcs_view_locked(cluster) || quorum_lost_locked(cluster))
		return false;
	return !vcs_sync_whole_locked(cluster) ||
	       vcs_fence_table_begun(&fencing->table, nodeid);
}

int vcs_fence_info_locked(struct vcs_cluster *cluster, u32 index,
			  struct vcs_fence_info *info)
{
	struct vcs_fencing *fencing = cluster->fences;
	const struct vcs_fence_entry *entry = fencing->table.entries + index;
	struct vcs_fence_duty *duty;

	lockdep_assert_held(&cluster->lock);
	memset(info, 0, sizeof(*info));
	if (index >= fencing->table.nr)
		return -ENOENT;
	info->nodeid = entry->nodeid;
	info->incarnation = entry->incarnation;
	info->state = shown_state(entry);
	info->actor = entry->actor;
	info->tries = entry->local.tries;
	/* However many turns were over meanwhile. */
	info->since_ms = vcs_fence_now_ms() -
			 (entry->state == VCS_FENCE_FENCED ?
			  entry->local.since_ms : entry->local.needed_ms);
	strscpy(info->reason, entry->reason, sizeof(info->reason));
	strscpy(info->method, entry->method, sizeof(info->method));
	duty = vcs_fence_duty_find(fencing, entry->nodeid, entry->incarnation);
	if (duty && duty->job.busy) {
		info->tries += duty->job.tries;
		info->request = duty->job.request.id;
		info->left_ms = vcs_fence_job_left_ms(&duty->job);
		strscpy(info->method, duty->job.method_name,
			sizeof(info->method));
	}
	return 0;
}

/*
 * What is settled in the table, or pending there, is shown as the provider waits for it,
 * if it does: a fence daemon that starts now finds its request.
 */
int vcs_fence_show_locked(struct vcs_cluster *cluster, u32 index,
			  struct vcs_fence_info *info)
{
	struct vcs_fencing *fencing = cluster->fences;
	struct vcs_fence_removal *removal;

	if (!vcs_fence_info_locked(cluster, index, info)) {
		removal = vcs_fence_removal_find_locked(fencing, info->nodeid,
							info->incarnation);
		if (removal && !info->request)
			vcs_fence_removal_info_locked(removal, info);
		return 0;
	}
	index -= fencing->table.nr;
	vcs_fence_for_each_removal(removal, fencing) {
		if (!vcs_fence_removal_find_locked(fencing, removal->nodeid,
						   removal->incarnation) ||
		    vcs_fence_table_find(&fencing->table, removal->nodeid,
					 removal->incarnation) ||
		    index--)
			continue;
		vcs_fence_removal_info_locked(removal, info);
		return 0;
	}
	return -ENOENT;
}
