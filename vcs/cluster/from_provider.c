// SPDX-License-Identifier: GPL-2.0-only
/*
 * What a provider calls, but for views (publish.c) and quorum (quorum.c).
 * Everything is checked here against what the core knows; what does not fit is
 * refused, logged, and changes nothing.
 *
 * Locking: each upcall takes cluster.lock, so upcalls of one cluster come one
 * after the other, and none comes in once its end has begun (upcalls_closed).
 */
#include <linux/delay.h>
#include <linux/sched/mm.h>
#include <linux/sched/signal.h>

#include "core/event.h"
#include "core/part.h"
#include "fence/fence.h"
#include "fence/removal.h"
#include "leave.h"
#include "record/record.h"

static int deliver_locked(struct vcs_cluster *cluster,
			  const struct vcs_uuid *uuid, u64 generation,
			  u32 from, const void *data, size_t len)
{
	int err;

	if (cluster->upcalls_closed)
		return -ESHUTDOWN;
	if (!vcs_has_records(cluster))
		return vcs_refused(cluster, "record", "not a feature",
				   -EOPNOTSUPP);
	if (cluster->state == VCS_CLUSTER_SUSPENDED)
		return vcs_refused(cluster, "record", "the provider is lost",
				   -EINVAL);
	if (!vcs_view_is_current_locked(cluster, uuid, generation))
		return vcs_refused(cluster, "record", "not of this view",
				   -ESTALE);
	if (!len || len > VCS_MSG_MAX)
		return vcs_refused(cluster, "record", "length", -EMSGSIZE);
	if (!vcs_view_member(vcs_view_locked(cluster), from))
		return vcs_refused(cluster, "record", "not from a member",
				   -EPROTO);
	err = vcs_record_deliver_locked(cluster, from, data, len);
	if (err && err != -ENOMEM)
		return vcs_refused(cluster, "record", "malformed", err);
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
		err = deliver_locked(cluster, uuid, generation, from, data,
				     len);
		mutex_unlock(&cluster->lock);
		if (err != -ENOMEM || fatal_signal_pending(current))
			break;
		msleep(VCS_MEMORY_WAIT_MS);
	}
	memalloc_noio_restore(noio);
	return err;
}
EXPORT_SYMBOL_GPL(vcs_deliver_msg);

void vcs_submit_ready(struct vcs_cluster *cluster)
{
	mutex_lock(&cluster->lock);
	if (!cluster->upcalls_closed) {
		if (vcs_has_records(cluster))
			vcs_outbox_kick(cluster);
		else
			vcs_refused(cluster, "submit ready", "not a feature",
				    -EOPNOTSUPP);
	}
	mutex_unlock(&cluster->lock);
}
EXPORT_SYMBOL_GPL(vcs_submit_ready);

static bool is_member_locked(struct vcs_cluster *cluster, u32 nodeid)
{
	const struct vcs_view *view = vcs_view_locked(cluster);

	return view && vcs_view_member(view, nodeid);
}

int vcs_may_join(struct vcs_cluster *cluster, u32 nodeid, bool prev_fenced)
{
	int err = 0;

	mutex_lock(&cluster->lock);
	vcs_fence_alive_locked(cluster, nodeid, 0);
	if (cluster->upcalls_closed || cluster->leave_waits)
		err = -ESHUTDOWN;
	else if (!prev_fenced && is_member_locked(cluster, nodeid))
		err = -EAGAIN;
	else if (prev_fenced ? vcs_fence_active_locked(cluster, nodeid) :
			       vcs_fence_pending_locked(cluster, nodeid))
		err = -EAGAIN;
	mutex_unlock(&cluster->lock);
	return err;
}
EXPORT_SYMBOL_GPL(vcs_may_join);

static void suspect_locked(struct vcs_cluster *cluster, u32 nodeid,
			   bool suspect, const char *why)
{
	const struct vcs_view *view = vcs_view_locked(cluster);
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
		suspect ? "suspected" : "cleared", why);
	vcs_event_suspect(cluster, nodeid, m->incarnation, suspect, why);
	vcs_sysfs_refresh(cluster);
	if (!suspect)
		vcs_fence_alive_locked(cluster, nodeid, m->incarnation);
	vcs_changed_locked(cluster);
}

void vcs_report_suspect(struct vcs_cluster *cluster, u32 nodeid, bool suspect,
			const char *reason)
{
	mutex_lock(&cluster->lock);
	if (!cluster->upcalls_closed)
		suspect_locked(cluster, nodeid, suspect, reason ? reason : "");
	mutex_unlock(&cluster->lock);
}
EXPORT_SYMBOL_GPL(vcs_report_suspect);

void vcs_report_waiting(struct vcs_cluster *cluster, const char *reason)
{
	mutex_lock(&cluster->lock);
	if (cluster->state == VCS_CLUSTER_JOINING)
		strscpy(cluster->state_reason, reason,
			sizeof(cluster->state_reason));
	mutex_unlock(&cluster->lock);
}
EXPORT_SYMBOL_GPL(vcs_report_waiting);

void vcs_join_failed(struct vcs_cluster *cluster, int error,
		     const char *reason)
{
	if (error >= 0)
		error = -EPROTO;
	mutex_lock(&cluster->lock);
	if (cluster->upcalls_closed)
		goto unlock;
	if (cluster->state == VCS_CLUSTER_JOINING)
		vcs_cluster_end_locked(cluster, VCS_LEAVE_HOW_CLEAN, error,
				       reason);
	else
		vcs_refused(cluster, "join failed", "not joining", error);
unlock:
	mutex_unlock(&cluster->lock);
}
EXPORT_SYMBOL_GPL(vcs_join_failed);

void vcs_report_evicted(struct vcs_cluster *cluster,
			enum vcs_leave_reason reason, const char *detail)
{
	char text[VCS_REASON_MAX + 1];

	snprintf(text, sizeof(text), "evicted by the others: %s%s%s",
		 vcs_leave_text(reason), detail ? "; " : "", detail ?: "");
	mutex_lock(&cluster->lock);
	vcs_cluster_evict_locked(cluster, text);
	mutex_unlock(&cluster->lock);
}
EXPORT_SYMBOL_GPL(vcs_report_evicted);

static void unheard_locked(struct vcs_cluster *cluster)
{
	const struct vcs_view *view = vcs_view_locked(cluster);

	if (cluster->state != VCS_CLUSTER_LEAVING ||
	    cluster->leave_how != VCS_LEAVE_HOW_CLEAN) {
		vcs_refused(cluster, "leave unheard", "not in a clean leave",
			    -EINVAL);
		return;
	}
	if (!view || view->nr_members < 2)
		return;
	cluster->error = -ETIMEDOUT;
	strscpy(cluster->state_reason,
		"no other member has agreed in time: those that run will see this node fail",
		sizeof(cluster->state_reason));
}

void vcs_leave_unacked(struct vcs_cluster *cluster)
{
	mutex_lock(&cluster->lock);
	unheard_locked(cluster);
	mutex_unlock(&cluster->lock);
}
EXPORT_SYMBOL_GPL(vcs_leave_unacked);
