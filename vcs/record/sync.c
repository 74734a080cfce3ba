// SPDX-License-Identifier: GPL-2.0-only
#include <kunit/visibility.h>
#include <linux/slab.h>

#include "core/subsys.h"
#include "codec.h"
#include "record.h"
#include "sync.h"
#include "sync_rule.h"

#define HANDLERS_MAX	2

struct vcs_sync {
	struct vcs_sync_rule rule;
	bool sending;			/* this node has state left to send */
	u32 next_handler;		/* index of the handler whose state is being sent */
	u32 cursor;			/* that handler's position within its state */
	const struct vcs_msg_handler *handlers[HANDLERS_MAX];
	u32 nr_handlers;
};

#define for_each_handler(handler, sync)					\
	for ((handler) = (sync)->handlers;				\
	     (handler) < (sync)->handlers + (sync)->nr_handlers; (handler)++)

static bool sync_state_lost_locked(struct vcs_cluster *cluster)
{
	const struct vcs_msg_handler *const *handler;

	for_each_handler(handler, cluster->sync)
		if ((*handler)->is_lost_locked &&
		    (*handler)->is_lost_locked(cluster))
			return true;
	return false;
}

static const struct vcs_msg_handler *msg_find_handler(const struct vcs_sync *sync,
						      const struct vcs_msg *msg)
{
	u32 i;

	for (i = 0; i < sync->nr_handlers; i++)
		if (sync->handlers[i]->types & BIT_ULL(msg->type))
			return sync->handlers[i];
	return NULL;
}

static int sync_send_end_locked(struct vcs_cluster *cluster)
{
	struct vcs_msg msg = {
		.type = VCS_MSG_SYNC_END,
		.generation = cluster->sync->rule.generation,
	};

	/* G4: tell the members that the list of required fences has been lost. */
	if (!cluster->sync->rule.have_state || sync_state_lost_locked(cluster))
		msg.flags |= VCS_SYNC_INCOMPLETE;
	return vcs_outbox_send_locked(cluster, &msg);
}

/* Send the state, resuming where the previous call ran out of outbox space or memory. */
static void sync_send_locked(struct vcs_cluster *cluster)
{
	struct vcs_sync *sync = cluster->sync;

	/* A new view may be installed before vcs_sync_new_view_locked() is called for it. */
	if (!sync->sending ||
	    sync->rule.generation != vcs_view_locked(cluster)->generation)
		return;
	for (; sync->next_handler < sync->nr_handlers; sync->next_handler++, sync->cursor = 0)
		if (sync->handlers[sync->next_handler]->sync_send_locked(cluster,
									 sync->rule.generation,
									 &sync->cursor))
			return;
	if (!sync_send_end_locked(cluster))
		sync->sending = false;
}

static void sync_destroy(struct vcs_cluster *cluster)
{
	kfree(cluster->sync);
	cluster->sync = NULL;
}

static const struct vcs_subsys sync_subsys = {
	.changed_locked = sync_send_locked,
	.destroy = sync_destroy,
};

int vcs_sync_setup(struct vcs_cluster *cluster)
{
	cluster->sync = kzalloc(sizeof(*cluster->sync), GFP_KERNEL);
	if (!cluster->sync)
		return -ENOMEM;
	vcs_subsys_add(cluster, &sync_subsys);
	return 0;
}

void vcs_msg_register_handler(struct vcs_cluster *cluster,
			      const struct vcs_msg_handler *handler)
{
	struct vcs_sync *sync = cluster->sync;

	if (!WARN_ON(sync->nr_handlers == HANDLERS_MAX))
		sync->handlers[sync->nr_handlers++] = handler;
}

void vcs_sync_new_view_locked(struct vcs_cluster *cluster,
			      const struct vcs_view *new)
{
	struct vcs_sync *sync = cluster->sync;

	lockdep_assert_held(&cluster->lock);
	vcs_sync_rule_new_view(&sync->rule, new);
	if (!vcs_has_agreed_msgs(cluster))
		sync->rule.done = true;
	sync->next_handler = 0;
	sync->cursor = 0;
	sync->sending = !sync->rule.done &&
			sync->rule.sender == cluster->local_nodeid;
	sync_send_locked(cluster);
}

static void sync_complete_locked(struct vcs_cluster *cluster,
				 const struct vcs_msg *msg)
{
	const struct vcs_sync *sync = cluster->sync;
	const struct vcs_msg_handler *const *handler;

	if (msg->flags & VCS_SYNC_INCOMPLETE) {
		for_each_handler(handler, sync)
			if ((*handler)->set_lost_locked)
				(*handler)->set_lost_locked(cluster,
							    "overflow on another member");
	} else {
		vcs_log(cluster, VCS_LOG_SYNC, sync->rule.sender, 0,
			"state transfer for generation %llu from node %u is complete",
			sync->rule.generation, sync->rule.sender);
	}
	vcs_changed_locked(cluster);
}

static int msg_call_handler_locked(struct vcs_cluster *cluster, u32 from,
				   const struct vcs_msg *msg)
{
	struct vcs_sync *sync = cluster->sync;
	const struct vcs_msg_handler *const *handler;
	int err;

	if (!vcs_sync_done_locked(cluster) ||
	    !vcs_view_member(vcs_view_locked(cluster), from))
		return 0;
	err = msg_find_handler(sync, msg)->deliver_locked(cluster, from, msg);
	if (err)
		return err;
	for_each_handler(handler, sync)
		if ((*handler)->post_deliver_locked)
			(*handler)->post_deliver_locked(cluster);
	return 0;
}

int vcs_msg_dispatch_locked(struct vcs_cluster *cluster, u32 from,
			    const struct vcs_msg *msg)
{
	struct vcs_sync *sync = cluster->sync;

	lockdep_assert_held(&cluster->lock);
	if (msg->type < VCS_MSG_SYNC_CAPABLE || msg->type > VCS_MSG_SYNC_END)
		return msg_call_handler_locked(cluster, from, msg);
	switch (vcs_sync_rule_receive(&sync->rule, from, msg)) {
	case VCS_SYNC_IGNORE:
		vcs_log(cluster, VCS_LOG_REFUSED, from, 0,
			"ignored %s for generation %llu from node %u; expected generation %llu from node %u",
			vcs_msg_type_str(msg->type), msg->generation,
			from, sync->rule.generation, sync->rule.sender);
		break;
	case VCS_SYNC_REDUNDANT:
		break;
	case VCS_SYNC_MERGE:
		msg_find_handler(sync, msg)->sync_apply_locked(cluster, msg);
		break;
	case VCS_SYNC_ENDED:
		sync_complete_locked(cluster, msg);
		break;
	case VCS_SYNC_STATE_LOST:
		cluster->self_evict_reason =
			"no member has the list of pending fences; the cluster must form again";
		vcs_changed_locked(cluster);
		break;
	}
	return 0;
}
EXPORT_SYMBOL_IF_KUNIT(vcs_msg_dispatch_locked);

bool vcs_sync_done_locked(struct vcs_cluster *cluster)
{
	const struct vcs_view *view = vcs_view_locked(cluster);
	const struct vcs_sync_rule *rule = &cluster->sync->rule;

	lockdep_assert_held(&cluster->lock);
	/* The generations differ until vcs_sync_new_view_locked() has been called for the view. */
	return view && rule->done && rule->generation == view->generation;
}
EXPORT_SYMBOL_IF_KUNIT(vcs_sync_done_locked);

bool vcs_sync_delays_leave_locked(struct vcs_cluster *cluster)
{
	const struct vcs_view *view = vcs_view_locked(cluster);

	lockdep_assert_held(&cluster->lock);
	return view && vcs_sync_rule_delays_leave(&cluster->sync->rule, view);
}

bool vcs_sync_have_state_locked(struct vcs_cluster *cluster)
{
	lockdep_assert_held(&cluster->lock);
	return !vcs_has_agreed_msgs(cluster) || cluster->sync->rule.have_state;
}
