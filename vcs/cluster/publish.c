// SPDX-License-Identifier: GPL-2.0-only
/*
 * A view was decided: it is checked, replaces the one before, and is told to
 * whoever is to know.
 *
 * Locking: it is committed under one hold of cluster.lock: readers see it first,
 * then the parts of the core, then people. Nothing after the commit can fail.
 */
#include <linux/delay.h>
#include <linux/sched/mm.h>

#include "core/event.h"
#include "core/part.h"
#include "core/state.h"
#include "fence/fence.h"
#include "listener/group_record.h"
#include "listener/listener.h"
#include "record/record.h"
#include "record/sync.h"

/* What a member is suspected of moves to its place in the new view. */
static void move_suspects_locked(struct vcs_cluster *cluster,
				 const struct vcs_view *old,
				 const struct vcs_view *new)
{
	DECLARE_BITMAP(moved, VCS_MEMBERS_MAX) = { 0 };
	const struct vcs_member *m, *was;

	vcs_view_for_each(m, new) {
		was = old ? vcs_view_member(old, m->nodeid) : NULL;
		if (was && was->incarnation == m->incarnation &&
		    test_bit(was - old->members, cluster->suspects))
			__set_bit(m - new->members, moved);
	}
	bitmap_copy(cluster->suspects, moved, VCS_MEMBERS_MAX);
}

static void log_view_locked(struct vcs_cluster *cluster,
			    const struct vcs_view *view)
{
	const struct vcs_member *m;
	char members[128] = "";
	size_t used = 0;

	vcs_view_for_each(m, view) {
		if (used > sizeof(members) - 16) {
			strscpy(members + used, ",...", sizeof(members) - used);
			break;
		}
		used += scnprintf(members + used, sizeof(members) - used,
				  "%s%u", used ? "," : "", m->nodeid);
	}
	vcs_log(cluster, VCS_LOG_VIEW, 0, 0, "generation %llu, members %s",
		view->generation, members);
}

static void log_joined_locked(struct vcs_cluster *cluster,
			      const struct vcs_view *old,
			      const struct vcs_view *new)
{
	const struct vcs_member *m;

	vcs_view_for_each(m, new) {
		if (old && vcs_view_has(old, m->nodeid, m->incarnation))
			continue;
		vcs_log(cluster, VCS_LOG_MEMBER_JOINED, m->nodeid,
			m->incarnation, "%s", m->flags & VCS_MEMBER_PREV_FENCED ?
			"joined, its earlier incarnations are harmless" : "joined");
		vcs_event_member(cluster, VCS_EVENT_NODE_JOINED, m->nodeid,
				 m->incarnation, "");
	}
}

static void log_departed_locked(struct vcs_cluster *cluster,
				const struct vcs_view_update *update)
{
	const struct vcs_departed *d;
	const char *reason;
	bool clean;

	for (d = update->departed; d < update->departed + update->nr_departed;
	     d++) {
		clean = d->reason == VCS_LEAVE_CLEAN;
		reason = vcs_leave_str(d->reason);
		vcs_log(cluster, clean ? VCS_LOG_MEMBER_LEFT :
					 VCS_LOG_MEMBER_FAILED,
			d->nodeid, d->incarnation, "%s",
			vcs_leave_text(d->reason));
		vcs_event_member(cluster, clean ? VCS_EVENT_NODE_LEFT :
						  VCS_EVENT_NODE_FAILED,
				 d->nodeid, d->incarnation, reason);
	}
}

static void remember_departed_locked(struct vcs_cluster *cluster,
				     const struct vcs_view_update *update)
{
	u32 i;

	for (i = 0; i < update->nr_departed; i++)
		if (update->departed[i].incarnation)
			cluster->gone[cluster->nr_gone++ % VCS_GONE_MAX] =
				update->departed[i];
}

static bool came_back_locked(struct vcs_cluster *cluster,
			     const struct vcs_view *old,
			     const struct vcs_view_update *update)
{
	u32 i, j, nr = min_t(u32, cluster->nr_gone, VCS_GONE_MAX);
	const struct vcs_member *m;

	for (i = 0; i < update->nr_members; i++) {
		m = &update->members[i];
		if (old && vcs_view_has(old, m->nodeid, m->incarnation))
			continue;
		for (j = 0; j < nr; j++)
			if (cluster->gone[j].incarnation == m->incarnation)
				return true;
	}
	return false;
}

/* The point of no return; @new is current afterwards. */
static void commit_locked(struct vcs_cluster *cluster, struct vcs_view *new,
			  const struct vcs_view_update *update)
{
	struct vcs_view *old = vcs_view_locked(cluster);
	DECLARE_BITMAP(holders, VCS_MEMBERS_MAX) = { 0 };

	move_suspects_locked(cluster, old, new);
	remember_departed_locked(cluster, update);
	vcs_view_replace_locked(cluster, new);
	log_view_locked(cluster, new);
	log_departed_locked(cluster, update);
	log_joined_locked(cluster, old, new);
	vcs_event_view(cluster, new);

	vcs_outbox_view_locked(cluster);
	vcs_listeners_hold_locked(cluster);
	vcs_groups_holders_locked(cluster, update, holders);
	vcs_fence_view_locked(cluster, new, update, holders);
	vcs_groups_view_locked(cluster, update);
	vcs_sync_view_locked(cluster, new);

	if (cluster->state == VCS_CLUSTER_JOINING) {
		vcs_local_io_joined(cluster);
		strscpy(cluster->quorum_reason,
			"the provider has not said yet whether this view may act",
			sizeof(cluster->quorum_reason));
		vcs_cluster_set_state_locked(cluster, VCS_CLUSTER_MEMBER, 0,
					     NULL);
	}
	vcs_sysfs_refresh(cluster);
	vcs_changed_locked(cluster);
	vcs_view_put(old);
}

static int check_view_locked(struct vcs_cluster *cluster,
			     const struct vcs_view *old,
			     const struct vcs_view_update *update,
			     const char **why)
{
	int err;

	if (cluster->state != VCS_CLUSTER_JOINING &&
	    cluster->state != VCS_CLUSTER_MEMBER) {
		*why = "the provider is lost";
		return -EINVAL;
	}
	err = vcs_view_check(old, update, cluster->incarnation, why);
	if (!err && came_back_locked(cluster, old, update)) {
		*why = "incarnation came back";
		err = -EPROTO;
	}
	return err;
}

/* -ENOMEM: not now; anything else is final. */
static int publish_locked(struct vcs_cluster *cluster,
			  const struct vcs_view_update *update,
			  struct vcs_view **fresh, const char **why)
{
	struct vcs_view *old = vcs_view_locked(cluster), *new;
	int err;

	lockdep_assert_held(&cluster->lock);
	if (cluster->upcalls_closed)
		return -ESHUTDOWN;
	err = check_view_locked(cluster, old, update, why);
	if (err)
		return vcs_refused(cluster, "view", *why, err);
	new = vcs_view_take_locked(cluster, update, fresh);
	if (!new)
		return -ENOMEM;
	commit_locked(cluster, new, update);
	return 0;
}

int vcs_try_publish_view(struct vcs_cluster *cluster,
			 const struct vcs_view_update *update, const char **reason)
{
	unsigned int noio = memalloc_noio_save();
	u32 nr = min_t(u32, update->nr_members, VCS_MEMBERS_MAX);
	struct vcs_view *fresh = NULL;
	int err;

	*reason = "the cluster is being left";
	fresh = vcs_view_alloc(nr);
	mutex_lock(&cluster->lock);
	err = publish_locked(cluster, update, &fresh, reason);
	mutex_unlock(&cluster->lock);
	if (err == -ENOMEM)
		*reason = "there is no memory for it: publish the same view again";
	vcs_view_put(fresh);
	/* Best effort: without a reserve the next view waits for memory. */
	vcs_view_reserve(cluster, nr);
	memalloc_noio_restore(noio);
	return err;
}
EXPORT_SYMBOL_GPL(vcs_try_publish_view);

int vcs_publish_view(struct vcs_cluster *cluster,
		     const struct vcs_view_update *update, const char **why)
{
	const char *reason;
	int err;

	while ((err = vcs_try_publish_view(cluster, update, &reason)) == -ENOMEM)
		msleep(VCS_MEMORY_WAIT_MS);
	if (why)
		*why = reason;
	return err;
}
EXPORT_SYMBOL_GPL(vcs_publish_view);
