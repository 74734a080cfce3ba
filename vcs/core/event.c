// SPDX-License-Identifier: GPL-2.0-only
/*
 * Facts on their way to people and tools.
 *
 * Locking: notify.lock guards the ring and what is pending; it is taken in any
 * context. While the observer's work is queued or runs it holds a reference on
 * the cluster. It comes a moment later, so that listeners stop and start before
 * people are told of it.
 */
#include <linux/mm.h>
#include <linux/slab.h>

#include "event.h"
#include "subsys.h"
#include "workqueue.h"
#include "trace.h"

/* After a failure the processor is needed for the fence first. */
#define NOTIFY_DELAY_MS	25
#define FACTS		512

static void destroy(struct vcs_cluster *cluster)
{
	kvfree(cluster->notify.facts);
	cluster->notify.facts = NULL;
}

static const struct vcs_part event_part = {
	.destroy = destroy,
};

int vcs_events_setup(struct vcs_cluster *cluster)
{
	cluster->notify.facts = kvcalloc(FACTS, sizeof(struct vcs_fact),
					 GFP_KERNEL);
	if (!cluster->notify.facts)
		return -ENOMEM;
	vcs_part_add(cluster, &event_part);
	return 0;
}

static void tell(struct vcs_cluster *cluster, enum vcs_pending what,
		 const struct vcs_fact *fact)
{
	struct vcs_notify *notify = &cluster->notify;
	bool queued = false;
	unsigned long flags;

	if (!READ_ONCE(notify->open))
		return;
	vcs_cluster_hold(cluster);
	spin_lock_irqsave(&notify->lock, flags);
	if (notify->open) {
		if (fact)
			notify->facts[notify->nr_facts++ % FACTS] = *fact;
		__set_bit(what, &notify->pending);
		queued = queue_delayed_work(vcs_notify_wq, &notify->work,
					    msecs_to_jiffies(NOTIFY_DELAY_MS));
	}
	spin_unlock_irqrestore(&notify->lock, flags);
	if (!queued)
		vcs_cluster_put(cluster);
}

void vcs_event_log(struct vcs_cluster *cluster)
{
	tell(cluster, VCS_PENDING_LOG, NULL);
}

void vcs_sysfs_refresh(struct vcs_cluster *cluster)
{
	tell(cluster, VCS_PENDING_SYSFS, NULL);
}

unsigned long vcs_events_take(struct vcs_cluster *cluster)
{
	struct vcs_notify *notify = &cluster->notify;
	unsigned long pending;

	spin_lock_irq(&notify->lock);
	pending = notify->pending;
	notify->pending = 0;
	spin_unlock_irq(&notify->lock);
	return pending;
}

bool vcs_fact_read(struct vcs_cluster *cluster, struct vcs_fact *fact,
		   u64 *lost)
{
	struct vcs_notify *notify = &cluster->notify;
	bool found;

	spin_lock_irq(&notify->lock);
	*lost = 0;
	if (notify->nr_facts - notify->nr_told > FACTS)
		*lost = notify->nr_facts - notify->nr_told - FACTS;
	notify->nr_told += *lost;
	found = notify->nr_told != notify->nr_facts;
	if (found)
		*fact = notify->facts[notify->nr_told++ % FACTS];
	spin_unlock_irq(&notify->lock);
	return found;
}

static void state(struct vcs_cluster *cluster, struct vcs_fact *fact,
		  const char *text)
{
	lockdep_assert_held(&cluster->lock);
	fact->time_ns = ktime_get_real_ns();
	strscpy(fact->text, text ?: "", sizeof(fact->text));
	tell(cluster, VCS_PENDING_FACTS, fact);
}

void vcs_event_state(struct vcs_cluster *cluster)
{
	struct vcs_fact fact = {
		.kind = VCS_EVENT_CLUSTER_STATE,
		.state = cluster->state,
		.error = cluster->error,
	};

	state(cluster, &fact, cluster->state_reason);
}

void vcs_event_view(struct vcs_cluster *cluster, const struct vcs_view *view)
{
	struct vcs_fact fact = {
		.kind = VCS_EVENT_VIEW,
		.generation = view->generation,
		.nr_members = view->nr_members,
		.uuid = view->uuid,
	};

	trace_vcs_view(cluster->name, view);
	state(cluster, &fact, NULL);
}

void vcs_event_quorum(struct vcs_cluster *cluster, const char *reason)
{
	struct vcs_fact fact = {
		.kind = VCS_EVENT_QUORUM,
		.quorate = cluster->quorate,
	};

	trace_vcs_quorum(cluster->name, cluster->quorate_generation,
			 cluster->quorate, reason);
	state(cluster, &fact, reason);
}

static const char *member_word(enum vcs_event_kind kind)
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

void vcs_event_member(struct vcs_cluster *cluster, enum vcs_event_kind kind,
		      u32 nodeid, u64 incarnation, const char *reason)
{
	struct vcs_fact fact = {
		.kind = kind,
		.nodeid = nodeid,
		.incarnation = incarnation,
	};

	trace_vcs_member(cluster->name, nodeid, incarnation, member_word(kind),
			 reason);
	state(cluster, &fact, reason);
}

void vcs_event_suspect(struct vcs_cluster *cluster, u32 nodeid,
		       u64 incarnation, bool suspect, const char *why)
{
	struct vcs_fact fact = {
		.kind = VCS_EVENT_SUSPECT,
		.nodeid = nodeid,
		.node_state = suspect ? VCS_NODE_SUSPECT : VCS_NODE_MEMBER,
	};

	trace_vcs_member(cluster->name, nodeid, incarnation,
			 suspect ? "suspected" : "cleared", why);
	state(cluster, &fact, why);
}

void vcs_event_fence(struct vcs_cluster *cluster, u32 nodeid, u64 incarnation,
		     enum vcs_fence_state fence, u32 actor, const char *text)
{
	struct vcs_fact fact = {
		.kind = VCS_EVENT_FENCE,
		.nodeid = nodeid,
		.incarnation = incarnation,
		.fence_state = fence,
		.actor = actor,
	};

	trace_vcs_fence(cluster->name, nodeid, incarnation,
			vcs_fence_state_str(fence), actor, text);
	state(cluster, &fact, text);
}

void vcs_event_listener(struct vcs_cluster *cluster, const char *name,
			enum vcs_level level, enum vcs_phase phase,
			u64 round, const char *waiting_for)
{
	struct vcs_fact fact = {
		.kind = VCS_EVENT_LISTENER,
		.round = round,
		.phase = phase,
		.level = level,
	};

	strscpy(fact.listener, name, sizeof(fact.listener));
	trace_vcs_listener_phase(cluster->name, name, phase, round,
				 waiting_for);
	state(cluster, &fact, waiting_for);
}
