// SPDX-License-Identifier: GPL-2.0-only
/*
 * State transfer at a view with members that may not know all: the oldest member sends
 * what it knows, joiners take it over, and the SYNC_END of this view's generation opens
 * the way for everything else on all members at the same point of the agreed order. See
 * sync_rule.c.
 *
 * Between such a view and its SYNC_END no other record counts, on any member: a joiner
 * could not judge it. So the sender may take its time (no memory, a full outbox) and a
 * joiner ends with what the others have. Owners of records see that they are still due,
 * and send them again.
 *
 * Locking: cluster.lock.
 */
#include <kunit/visibility.h>
#include <linux/slab.h>

#include "core/subsys.h"
#include "codec.h"
#include "record.h"
#include "sync.h"
#include "sync_rule.h"

#define OWNERS_MAX	2

struct vcs_sync {
	struct vcs_sync_rule rule;
	bool sending;			/* this node still has to send */
	u32 at;				/* the owner whose state is sent next */
	u32 cursor;			/* where that owner goes on */
	const struct vcs_record_owner *owners[OWNERS_MAX];
	u32 nr_owners;
};

#define for_each_owner(owner, sync)					\
	for ((owner) = (sync)->owners;					\
	     (owner) < (sync)->owners + (sync)->nr_owners; (owner)++)

static bool is_lost_locked(struct vcs_cluster *cluster)
{
	const struct vcs_record_owner *const *owner;

	for_each_owner(owner, cluster->sync)
		if ((*owner)->is_lost_locked &&
		    (*owner)->is_lost_locked(cluster))
			return true;
	return false;
}

static const struct vcs_record_owner *owner_of(const struct vcs_sync *sync,
					       const struct vcs_record *record)
{
	u32 i;

	for (i = 0; i < sync->nr_owners; i++)
		if (sync->owners[i]->kinds & BIT_ULL(record->kind))
			return sync->owners[i];
	return NULL;
}

static int send_end_locked(struct vcs_cluster *cluster)
{
	struct vcs_record record = {
		.kind = VCS_RECORD_SYNC_END,
		.generation = cluster->sync->rule.generation,
	};

	/* G4: then nobody knows what must be fenced. */
	if (!cluster->sync->rule.whole || is_lost_locked(cluster))
		record.flags |= VCS_SYNC_INCOMPLETE;
	return vcs_outbox_send_locked(cluster, &record);
}

/* Sends, and goes on where it stopped for want of room or memory. */
static void send_locked(struct vcs_cluster *cluster)
{
	struct vcs_sync *sync = cluster->sync;

	/* This may be called for a new view before vcs_sync_view_locked() has seen it. */
	if (!sync->sending ||
	    sync->rule.generation != vcs_view_locked(cluster)->generation)
		return;
	for (; sync->at < sync->nr_owners; sync->at++, sync->cursor = 0)
		if (sync->owners[sync->at]->send_locked(cluster,
							sync->rule.generation,
							&sync->cursor))
			return;
	if (!send_end_locked(cluster))
		sync->sending = false;
}

static void destroy(struct vcs_cluster *cluster)
{
	kfree(cluster->sync);
	cluster->sync = NULL;
}

static const struct vcs_subsys sync_part = {
	.changed_locked = send_locked,
	.destroy = destroy,
};

int vcs_sync_setup(struct vcs_cluster *cluster)
{
	cluster->sync = kzalloc(sizeof(*cluster->sync), GFP_KERNEL);
	if (!cluster->sync)
		return -ENOMEM;
	vcs_subsys_add(cluster, &sync_part);
	return 0;
}

void vcs_record_own(struct vcs_cluster *cluster,
		    const struct vcs_record_owner *owner)
{
	struct vcs_sync *sync = cluster->sync;

	if (!WARN_ON(sync->nr_owners == OWNERS_MAX))
		sync->owners[sync->nr_owners++] = owner;
}

/* After vcs_outbox_view_locked(), and after the owner has seen the view. */
void vcs_sync_view_locked(struct vcs_cluster *cluster,
			  const struct vcs_view *new)
{
	struct vcs_sync *sync = cluster->sync;

	lockdep_assert_held(&cluster->lock);
	vcs_sync_rule_view(&sync->rule, new);
	if (!vcs_has_agreed_msgs(cluster))
		sync->rule.done = true;
	sync->at = 0;
	sync->cursor = 0;
	sync->sending = !sync->rule.done &&
			sync->rule.sender == cluster->local_nodeid;
	send_locked(cluster);
}

static void end_locked(struct vcs_cluster *cluster,
		       const struct vcs_record *record)
{
	const struct vcs_sync *sync = cluster->sync;
	const struct vcs_record_owner *const *owner;

	if (record->flags & VCS_SYNC_INCOMPLETE) {
		for_each_owner(owner, sync)
			if ((*owner)->lose_locked)
				(*owner)->lose_locked(cluster,
						      "it was too much for another member");
	} else {
		vcs_log(cluster, VCS_LOG_SYNC, sync->rule.sender, 0,
			"state of generation %llu is complete, from node %u",
			sync->rule.generation, sync->rule.sender);
	}
	vcs_changed_locked(cluster);
}

static int deliver_locked(struct vcs_cluster *cluster, u32 from,
			  const struct vcs_record *record)
{
	struct vcs_sync *sync = cluster->sync;
	const struct vcs_record_owner *const *owner;
	int err;

	if (!vcs_sync_done_locked(cluster) ||
	    !vcs_view_member(vcs_view_locked(cluster), from))
		return 0;
	err = owner_of(sync, record)->deliver_locked(cluster, from, record);
	if (err)
		return err;
	for_each_owner(owner, sync)
		if ((*owner)->delivered_locked)
			(*owner)->delivered_locked(cluster);
	return 0;
}

int vcs_sync_record_locked(struct vcs_cluster *cluster, u32 from,
			   const struct vcs_record *record)
{
	struct vcs_sync *sync = cluster->sync;

	lockdep_assert_held(&cluster->lock);
	if (record->kind < VCS_RECORD_SYNC_ABLE || record->kind > VCS_RECORD_SYNC_END)
		return deliver_locked(cluster, from, record);
	switch (vcs_sync_rule_record(&sync->rule, from, record)) {
	case VCS_SYNC_IGNORE:
		vcs_log(cluster, VCS_LOG_REFUSED, from, 0,
			"%s of generation %llu from node %u; expected %llu from node %u",
			vcs_record_kind_str(record->kind), record->generation,
			from, sync->rule.generation, sync->rule.sender);
		break;
	case VCS_SYNC_KNOWN:
		break;
	case VCS_SYNC_MERGE:
		owner_of(sync, record)->take_locked(cluster, record);
		break;
	case VCS_SYNC_ENDED:
		end_locked(cluster, record);
		break;
	case VCS_SYNC_NOBODY_KNOWS:
		cluster->self_evict_reason =
			"nobody knows any more which nodes must be fenced: the cluster forms anew";
		vcs_changed_locked(cluster);
		break;
	}
	return 0;
}
EXPORT_SYMBOL_IF_KUNIT(vcs_sync_record_locked);

bool vcs_sync_done_locked(struct vcs_cluster *cluster)
{
	const struct vcs_view *view = vcs_view_locked(cluster);
	const struct vcs_sync_rule *rule = &cluster->sync->rule;

	lockdep_assert_held(&cluster->lock);
	/* Never true for a view that the transfer has not been told of. */
	return view && rule->done && rule->generation == view->generation;
}
EXPORT_SYMBOL_IF_KUNIT(vcs_sync_done_locked);

bool vcs_sync_owes_locked(struct vcs_cluster *cluster)
{
	const struct vcs_view *view = vcs_view_locked(cluster);

	lockdep_assert_held(&cluster->lock);
	return view && vcs_sync_rule_owes(&cluster->sync->rule, view);
}

bool vcs_sync_whole_locked(struct vcs_cluster *cluster)
{
	lockdep_assert_held(&cluster->lock);
	return !vcs_has_agreed_msgs(cluster) || cluster->sync->rule.whole;
}
