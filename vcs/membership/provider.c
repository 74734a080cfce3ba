// SPDX-License-Identifier: GPL-2.0-only
/*
 * Calls from the provider into the core, except for those about quorum (state.c). Each call is
 * validated against the core's state. An invalid call is rejected and logged, and changes nothing.
 *
 * Locking: every call takes cluster.lock, so the calls for a cluster are serialized, and none is
 * accepted once teardown has begun (provider_calls_closed). A view is committed in a single
 * critical section. The view becomes visible first to lockless readers, then to the subsystems, and
 * finally to user space. Nothing can fail after the commit.
 */
#include <linux/delay.h>
#include <linux/sched/mm.h>
#include <linux/sched/signal.h>

#include "core/event.h"
#include "core/subsys.h"
#include "fence/fence.h"
#include "fence/prequorum.h"
#include "leave.h"
#include "listener/group_proto.h"
#include "listener/listener.h"
#include "msg/msg.h"
#include "state.h"

/* Reindexes the bitmap cluster->suspects from the member order of view @old to that of @new. */
static void remap_suspects_locked(struct vcs_cluster *cluster,
				  const struct vcs_view *old,
				  const struct vcs_view *new)
{
	DECLARE_BITMAP(moved, VCS_MEMBERS_MAX) = { 0 };
	const struct vcs_member *m, *old_member;

	vcs_view_for_each(m, new) {
		old_member = old ? vcs_view_member(old, m->nodeid) : NULL;
		if (old_member && old_member->incarnation == m->incarnation &&
		    test_bit(old_member - old->members, cluster->suspects))
			__set_bit(m - new->members, moved);
	}
	bitmap_copy(cluster->suspects, moved, VCS_MEMBERS_MAX);
}

static void log_view_locked(struct vcs_cluster *cluster, const struct vcs_view *view)
{
	const struct vcs_member *m;
	const char *more = "";
	char members[128] = "";
	size_t used = 0;

	vcs_view_for_each(m, view) {
		if (used > sizeof(members) - 16) {
			more = ", ...";
			break;
		}
		used += scnprintf(members + used, sizeof(members) - used,
				  "%s%u", used ? "," : "", m->nodeid);
	}
	vcs_log(cluster, VCS_LOG_VIEW, 0, 0, "generation %llu, members {node %s}%s",
		view->generation, members, more);
}

static void notify_members_joined_locked(struct vcs_cluster *cluster,
					 const struct vcs_view *old,
					 const struct vcs_view *new)
{
	const struct vcs_member *m;

	vcs_view_for_each(m, new) {
		if (old && vcs_view_has_incarnation(old, m->nodeid, m->incarnation))
			continue;
		vcs_log(cluster, VCS_LOG_MEMBER_JOINED, m->nodeid,
			m->incarnation, "%s", m->flags & VCS_MEMBER_PREV_FENCED ?
			"joined; previous incarnations need no fencing" : "joined");
		vcs_post_member_event(cluster, VCS_EVENT_NODE_JOINED, m->nodeid,
				      m->incarnation, "");
	}
}

static void notify_members_departed_locked(struct vcs_cluster *cluster,
					   const struct vcs_view_update *update)
{
	const struct vcs_departed *d;
	const char *reason;
	bool clean;

	for (d = update->departed; d < update->departed + update->nr_departed;
	     d++) {
		clean = d->reason == VCS_LEAVE_CLEAN;
		reason = vcs_leave_reason_str(d->reason);
		vcs_log(cluster, clean ? VCS_LOG_MEMBER_LEFT :
					 VCS_LOG_MEMBER_FAILED,
			d->nodeid, d->incarnation, "%s",
			vcs_leave_reason_text(d->reason));
		vcs_post_member_event(cluster, clean ? VCS_EVENT_NODE_LEFT :
						       VCS_EVENT_NODE_FAILED,
				      d->nodeid, d->incarnation, reason);
	}
}

static void record_departed_nodes_locked(struct vcs_cluster *cluster,
					 const struct vcs_view_update *update)
{
	u32 i;

	for (i = 0; i < update->nr_departed; i++)
		if (update->departed[i].incarnation)
			cluster->departed[cluster->nr_departed++ % VCS_DEPARTED_MAX] =
				update->departed[i];
}

static bool view_readmits_old_incarnation_locked(struct vcs_cluster *cluster,
						 const struct vcs_view *old,
						 const struct vcs_view_update *update)
{
	u32 i, j, nr = min_t(u32, cluster->nr_departed, VCS_DEPARTED_MAX);
	const struct vcs_member *m;

	for (i = 0; i < update->nr_members; i++) {
		m = &update->members[i];
		if (old && vcs_view_has_incarnation(old, m->nodeid, m->incarnation))
			continue;
		for (j = 0; j < nr; j++)
			if (cluster->departed[j].incarnation == m->incarnation)
				return true;
	}
	return false;
}

/* Makes @new the current view. Cannot fail. */
static void view_commit_locked(struct vcs_cluster *cluster, struct vcs_view *new,
			       const struct vcs_view_update *update)
{
	struct vcs_view *old = vcs_current_view_locked(cluster);
	DECLARE_BITMAP(stateful, VCS_MEMBERS_MAX) = { 0 };

	remap_suspects_locked(cluster, old, new);
	record_departed_nodes_locked(cluster, update);
	vcs_view_replace_locked(cluster, new);
	cluster->nodes.seq++;
	log_view_locked(cluster, new);
	notify_members_departed_locked(cluster, update);
	notify_members_joined_locked(cluster, old, new);
	vcs_post_view_event(cluster, new);

	vcs_outbox_apply_view_locked(cluster);
	vcs_listeners_cancel_starts_locked(cluster);
	vcs_find_stateful_departed_nodes_locked(cluster, update, stateful);
	vcs_fence_apply_view_locked(cluster, new, update, stateful);
	vcs_groups_apply_view_locked(cluster, update);
	vcs_sync_apply_view_locked(cluster, new);

	if (cluster->state == VCS_CLUSTER_JOINING) {
		vcs_incarnation_mark_joined(cluster);
		strscpy(cluster->quorum_reason,
			"the provider has not yet reported quorum for this view",
			sizeof(cluster->quorum_reason));
		vcs_cluster_set_state_locked(cluster, VCS_CLUSTER_MEMBER, 0, NULL);
	}
	vcs_schedule_sysfs_sync(cluster);
	vcs_subsys_notify_change_locked(cluster);
	vcs_view_put(old);
}

static int view_validate_locked(struct vcs_cluster *cluster,
				const struct vcs_view *old,
				const struct vcs_view_update *update,
				const char **reason)
{
	int err;

	if (cluster->state != VCS_CLUSTER_JOINING &&
	    cluster->state != VCS_CLUSTER_MEMBER) {
		*reason = "the provider is disconnected";
		return -EINVAL;
	}
	err = vcs_view_check_update(old, update, cluster->incarnation, reason);
	if (!err && view_readmits_old_incarnation_locked(cluster, old, update)) {
		*reason = "departed incarnation cannot rejoin";
		err = -EPROTO;
	}
	return err;
}

/* Validates and installs a view. The caller may retry after -ENOMEM, but not after other errors. */
static int view_publish_locked(struct vcs_cluster *cluster,
			       const struct vcs_view_update *update,
			       struct vcs_view **fresh, const char **reason)
{
	struct vcs_view *old = vcs_current_view_locked(cluster), *new;
	int err;

	lockdep_assert_held(&cluster->lock);
	if (cluster->provider_calls_closed)
		return -ESHUTDOWN;
	err = view_validate_locked(cluster, old, update, reason);
	if (err)
		return vcs_log_rejected_call(cluster, "view", *reason, err);
	new = vcs_view_build_locked(cluster, update, fresh);
	if (!new)
		return -ENOMEM;
	view_commit_locked(cluster, new, update);
	return 0;
}

int vcs_try_publish_view(struct vcs_cluster *cluster,
			 const struct vcs_view_update *update, const char **reason)
{
	unsigned int noio = memalloc_noio_save();
	u32 nr = min_t(u32, update->nr_members, VCS_MEMBERS_MAX);
	struct vcs_view *fresh = NULL;
	int err;

	*reason = "this node is leaving the cluster";
	fresh = vcs_view_alloc(nr);
	mutex_lock(&cluster->lock);
	err = view_publish_locked(cluster, update, &fresh, reason);
	mutex_unlock(&cluster->lock);
	if (err == -ENOMEM)
		*reason = "out of memory; publish the same view again";
	vcs_view_put(fresh);
	/*
	 * Preallocate memory for the next view. If this fails, the next view change may have to
	 * wait for memory.
	 */
	vcs_view_prealloc_spare(cluster, nr);
	memalloc_noio_restore(noio);
	return err;
}
EXPORT_SYMBOL_GPL(vcs_try_publish_view);

int vcs_publish_view(struct vcs_cluster *cluster,
		     const struct vcs_view_update *update, const char **reason)
{
	const char *text;
	int err;

	while ((err = vcs_try_publish_view(cluster, update, &text)) == -ENOMEM)
		msleep(VCS_NOMEM_RETRY_MS);
	if (reason)
		*reason = text;
	return err;
}
EXPORT_SYMBOL_GPL(vcs_publish_view);

static int msg_deliver_locked(struct vcs_cluster *cluster,
			      const struct vcs_uuid *uuid, u64 generation,
			      u32 from, const void *data, size_t len)
{
	int err;

	if (cluster->provider_calls_closed)
		return -ESHUTDOWN;
	if (!vcs_supports_agreed_msgs(cluster))
		return vcs_log_rejected_call(cluster, "message",
					     "provider does not support agreed messages",
					     -EOPNOTSUPP);
	if (cluster->state == VCS_CLUSTER_SUSPENDED)
		return vcs_log_rejected_call(cluster, "message", "the provider is disconnected",
					     -EINVAL);
	if (!vcs_view_is_current_locked(cluster, uuid, generation))
		return vcs_log_rejected_call(cluster, "message", "sent in a different view",
					     -ESTALE);
	if (!len || len > VCS_MSG_MAX)
		return vcs_log_rejected_call(cluster, "message", "invalid message length",
					     -EMSGSIZE);
	if (!vcs_view_member(vcs_current_view_locked(cluster), from))
		return vcs_log_rejected_call(cluster, "message", "sender is not a member",
					     -EPROTO);
	err = vcs_msg_deliver_locked(cluster, from, data, len);
	if (err && err != -ENOMEM)
		return vcs_log_rejected_call(cluster, "message", "malformed", err);
	return err;
}

int vcs_deliver_msg(struct vcs_cluster *cluster,
		    const struct vcs_uuid *uuid, u64 generation,
		    u32 from, const void *data, size_t len)
{
	unsigned int noio = memalloc_noio_save();
	int err;

	for (;;) {
		mutex_lock(&cluster->lock);
		err = msg_deliver_locked(cluster, uuid, generation, from, data, len);
		mutex_unlock(&cluster->lock);
		if (err != -ENOMEM || fatal_signal_pending(current))
			break;
		msleep(VCS_NOMEM_RETRY_MS);
	}
	memalloc_noio_restore(noio);
	return err;
}
EXPORT_SYMBOL_GPL(vcs_deliver_msg);

void vcs_submit_ready(struct vcs_cluster *cluster)
{
	mutex_lock(&cluster->lock);
	if (!cluster->provider_calls_closed) {
		if (vcs_supports_agreed_msgs(cluster))
			vcs_outbox_kick(cluster);
		else
			vcs_log_rejected_void_call(cluster, __func__,
						   "provider does not support agreed messages",
						   -EOPNOTSUPP);
	}
	mutex_unlock(&cluster->lock);
}
EXPORT_SYMBOL_GPL(vcs_submit_ready);

static bool node_is_member_locked(struct vcs_cluster *cluster, u32 nodeid)
{
	const struct vcs_view *view = vcs_current_view_locked(cluster);

	return view && vcs_view_member(view, nodeid);
}

int vcs_may_join(struct vcs_cluster *cluster, u32 nodeid, bool prev_fenced)
{
	int err = 0;

	mutex_lock(&cluster->lock);
	vcs_prequorum_mark_node_alive_locked(cluster, nodeid, 0);
	if (cluster->provider_calls_closed || cluster->leave_deferred)
		err = -ESHUTDOWN;
	else if (!prev_fenced && node_is_member_locked(cluster, nodeid))
		err = -EAGAIN;
	else if (prev_fenced ? vcs_node_is_being_fenced_locked(cluster, nodeid) :
			       vcs_fence_blocks_join_locked(cluster, nodeid))
		err = -EAGAIN;
	mutex_unlock(&cluster->lock);
	return err;
}
EXPORT_SYMBOL_GPL(vcs_may_join);

static void set_suspect_locked(struct vcs_cluster *cluster, u32 nodeid,
			       bool suspect, const char *reason)
{
	const struct vcs_view *view = vcs_current_view_locked(cluster);
	const struct vcs_member *m;
	unsigned int index;

	m = view ? vcs_view_member(view, nodeid) : NULL;
	if (!m)
		return;
	index = m - view->members;
	if (test_bit(index, cluster->suspects) == suspect)
		return;
	__assign_bit(index, cluster->suspects, suspect);
	vcs_log(cluster, VCS_LOG_SUSPECT, nodeid, m->incarnation, "%s: %s",
		suspect ? "suspected" : "no longer suspected", reason);
	vcs_post_suspect_event(cluster, nodeid, m->incarnation, suspect, reason);
	vcs_schedule_sysfs_sync(cluster);
	if (!suspect)
		vcs_prequorum_mark_node_alive_locked(cluster, nodeid, m->incarnation);
	vcs_subsys_notify_change_locked(cluster);
}

void vcs_report_suspect(struct vcs_cluster *cluster, u32 nodeid, bool suspect,
			const char *reason)
{
	mutex_lock(&cluster->lock);
	if (!cluster->provider_calls_closed)
		set_suspect_locked(cluster, nodeid, suspect, reason ? reason : "");
	mutex_unlock(&cluster->lock);
}
EXPORT_SYMBOL_GPL(vcs_report_suspect);

void vcs_report_waiting(struct vcs_cluster *cluster, const char *reason)
{
	mutex_lock(&cluster->lock);
	if (cluster->state == VCS_CLUSTER_JOINING)
		strscpy(cluster->state_reason, reason, sizeof(cluster->state_reason));
	mutex_unlock(&cluster->lock);
}
EXPORT_SYMBOL_GPL(vcs_report_waiting);

void vcs_join_failed(struct vcs_cluster *cluster, int error, const char *reason)
{
	if (error >= 0)
		error = -EPROTO;
	mutex_lock(&cluster->lock);
	if (cluster->provider_calls_closed)
		goto unlock;
	if (cluster->state == VCS_CLUSTER_JOINING)
		vcs_cluster_begin_teardown_locked(cluster, VCS_LEAVE_HOW_CLEAN, error, reason);
	else
		vcs_log_rejected_void_call(cluster, __func__, "no join in progress", error);
unlock:
	mutex_unlock(&cluster->lock);
}
EXPORT_SYMBOL_GPL(vcs_join_failed);

void vcs_report_evicted(struct vcs_cluster *cluster,
			enum vcs_leave_reason reason, const char *detail)
{
	char text[VCS_REASON_MAX + 1];

	snprintf(text, sizeof(text), "evicted by the cluster: %s%s%s",
		 vcs_leave_reason_text(reason), detail ? "; " : "", detail ?: "");
	mutex_lock(&cluster->lock);
	vcs_cluster_evict_locked(cluster, text);
	mutex_unlock(&cluster->lock);
}
EXPORT_SYMBOL_GPL(vcs_report_evicted);

static void record_unacked_leave_locked(struct vcs_cluster *cluster, const char *func)
{
	const struct vcs_view *view = vcs_current_view_locked(cluster);

	if (cluster->state != VCS_CLUSTER_LEAVING ||
	    cluster->leave_how != VCS_LEAVE_HOW_CLEAN) {
		vcs_log_rejected_void_call(cluster, func, "no clean leave in progress", -EINVAL);
		return;
	}
	if (!view || view->nr_members < 2)
		return;
	cluster->error = -ETIMEDOUT;
	strscpy(cluster->state_reason,
		"no member acknowledged the leave in time; the other members will treat this node as failed",
		sizeof(cluster->state_reason));
}

void vcs_report_unacked_leave(struct vcs_cluster *cluster)
{
	mutex_lock(&cluster->lock);
	record_unacked_leave_locked(cluster, __func__);
	mutex_unlock(&cluster->lock);
}
EXPORT_SYMBOL_GPL(vcs_report_unacked_leave);
