// SPDX-License-Identifier: GPL-2.0-only
/*
 * The queue of events for user space.
 *
 * Locking: notify.lock protects the ring and the pending bits, and is taken in any context. The
 * notify work holds a cluster reference while the work is queued or running.
 */
#include <linux/mm.h>
#include <linux/slab.h>

#include "event.h"
#include "subsys.h"
#include "workqueue.h"
#include "trace.h"

/* Delay user-space notification, so that listeners and fencing run first after a node failure. */
#define NOTIFY_DELAY_MS	25
#define EVENT_RING_SIZE	512

static void events_destroy(struct vcs_cluster *cluster)
{
	kvfree(cluster->notify.events);
	cluster->notify.events = NULL;
}

static const struct vcs_subsys event_subsys = {
	.destroy = events_destroy,
};

int vcs_events_setup(struct vcs_cluster *cluster)
{
	cluster->notify.events = kvcalloc(EVENT_RING_SIZE, sizeof(struct vcs_queued_event),
					  GFP_KERNEL);
	if (!cluster->notify.events)
		return -ENOMEM;
	vcs_subsys_add(cluster, &event_subsys);
	return 0;
}

static void schedule_notify_work(struct vcs_cluster *cluster, enum vcs_pending what,
				 const struct vcs_queued_event *ev)
{
	struct vcs_notify *notify = &cluster->notify;
	bool queued = false;
	unsigned long flags;

	if (!READ_ONCE(notify->enabled))
		return;
	vcs_cluster_hold(cluster);
	spin_lock_irqsave(&notify->lock, flags);
	if (notify->enabled) {
		if (ev)
			notify->events[notify->nr_queued++ % EVENT_RING_SIZE] = *ev;
		__set_bit(what, &notify->pending);
		queued = queue_delayed_work(vcs_notify_wq, &notify->work,
					    msecs_to_jiffies(NOTIFY_DELAY_MS));
	}
	spin_unlock_irqrestore(&notify->lock, flags);
	if (!queued)
		vcs_cluster_put(cluster);
}

void vcs_schedule_log_notify(struct vcs_cluster *cluster)
{
	schedule_notify_work(cluster, VCS_PENDING_LOG, NULL);
}

void vcs_schedule_sysfs_sync(struct vcs_cluster *cluster)
{
	schedule_notify_work(cluster, VCS_PENDING_SYSFS, NULL);
}

unsigned long vcs_events_read_and_clear_pending(struct vcs_cluster *cluster)
{
	struct vcs_notify *notify = &cluster->notify;
	unsigned long pending;

	spin_lock_irq(&notify->lock);
	pending = notify->pending;
	notify->pending = 0;
	spin_unlock_irq(&notify->lock);
	return pending;
}

bool vcs_event_dequeue(struct vcs_cluster *cluster, struct vcs_queued_event *ev,
		       u64 *lost)
{
	struct vcs_notify *notify = &cluster->notify;
	bool found;

	spin_lock_irq(&notify->lock);
	*lost = 0;
	if (notify->nr_queued - notify->nr_dequeued > EVENT_RING_SIZE)
		*lost = notify->nr_queued - notify->nr_dequeued - EVENT_RING_SIZE;
	notify->nr_dequeued += *lost;
	found = notify->nr_dequeued != notify->nr_queued;
	if (found)
		*ev = notify->events[notify->nr_dequeued++ % EVENT_RING_SIZE];
	spin_unlock_irq(&notify->lock);
	return found;
}

static void event_enqueue(struct vcs_cluster *cluster, struct vcs_queued_event *ev,
			  const char *text)
{
	lockdep_assert_held(&cluster->lock);
	ev->time_ns = ktime_get_real_ns();
	strscpy(ev->text, text ?: "", sizeof(ev->text));
	schedule_notify_work(cluster, VCS_PENDING_EVENTS, ev);
}

void vcs_post_cluster_state_event(struct vcs_cluster *cluster)
{
	struct vcs_queued_event ev = {
		.kind = VCS_EVENT_CLUSTER_STATE,
		.state = cluster->state,
		.error = cluster->error,
	};

	event_enqueue(cluster, &ev, cluster->state_reason);
}

void vcs_post_view_event(struct vcs_cluster *cluster, const struct vcs_view *view)
{
	struct vcs_queued_event ev = {
		.kind = VCS_EVENT_VIEW,
		.generation = view->generation,
		.nr_members = view->nr_members,
		.uuid = view->uuid,
	};

	trace_vcs_view(cluster->name, view);
	event_enqueue(cluster, &ev, NULL);
}

void vcs_post_quorum_event(struct vcs_cluster *cluster, const char *reason)
{
	struct vcs_queued_event ev = {
		.kind = VCS_EVENT_QUORUM,
		.quorate = cluster->quorate,
	};

	trace_vcs_quorum(cluster->name, cluster->quorate_generation,
			 cluster->quorate, reason);
	event_enqueue(cluster, &ev, reason);
}

static const char *member_event_name(enum vcs_event_kind kind)
{
	switch (kind) {
	case VCS_EVENT_NODE_JOINED:
		return "joined";
	case VCS_EVENT_NODE_LEFT:
		return "left";
	default:
		return "failed";
	}
}

void vcs_post_member_event(struct vcs_cluster *cluster, enum vcs_event_kind kind,
			   u32 nodeid, u64 incarnation, const char *reason)
{
	struct vcs_queued_event ev = {
		.kind = kind,
		.nodeid = nodeid,
		.incarnation = incarnation,
	};

	trace_vcs_member(cluster->name, nodeid, incarnation, member_event_name(kind),
			 reason);
	event_enqueue(cluster, &ev, reason);
}

void vcs_post_suspect_event(struct vcs_cluster *cluster, u32 nodeid,
			    u64 incarnation, bool suspect, const char *reason)
{
	struct vcs_queued_event ev = {
		.kind = VCS_EVENT_SUSPECT,
		.nodeid = nodeid,
		.node_state = suspect ? VCS_NODE_SUSPECT : VCS_NODE_MEMBER,
	};

	trace_vcs_member(cluster->name, nodeid, incarnation,
			 suspect ? "suspected" : "cleared", reason);
	event_enqueue(cluster, &ev, reason);
}

void vcs_post_fence_event(struct vcs_cluster *cluster, u32 nodeid, u64 incarnation,
			  enum vcs_fence_state fence, u32 actor, const char *text)
{
	struct vcs_queued_event ev = {
		.kind = VCS_EVENT_FENCE,
		.nodeid = nodeid,
		.incarnation = incarnation,
		.fence_state = fence,
		.actor = actor,
	};

	trace_vcs_fence(cluster->name, nodeid, incarnation,
			vcs_fence_state_str(fence), actor, text);
	event_enqueue(cluster, &ev, text);
}

void vcs_post_listener_phase_event(struct vcs_cluster *cluster, const char *name,
				   enum vcs_level level, enum vcs_phase phase,
				   u64 recovery_seq, const char *waiting_for)
{
	struct vcs_queued_event ev = {
		.kind = VCS_EVENT_LISTENER,
		.recovery_seq = recovery_seq,
		.phase = phase,
		.level = level,
	};

	strscpy(ev.listener, name, sizeof(ev.listener));
	trace_vcs_listener_phase(cluster->name, name, phase, recovery_seq, waiting_for);
	event_enqueue(cluster, &ev, waiting_for);
}
