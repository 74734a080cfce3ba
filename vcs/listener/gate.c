// SPDX-License-Identifier: GPL-2.0-only
/*
 * Drives the local listeners through the phases of a recovery: stop, blocked, start, done, finish.
 *
 * The recovery work, one per cluster, compares each listener's phase with its group's recovery (or
 * with the view, for an observer), selects the next callback, and reports progress to the groups.
 * Each listener has its own work item for callbacks, so that a blocked callback does not delay
 * other listeners. The timeout work detects recoveries that take too long.
 *
 * st->call is the pending callback, and a later decision replaces it. For example, a pending
 * start() is dropped if a new recovery begins or the provider disconnects.
 *
 * Locking: cluster.lock, which is never held across a callback. A work item is not reentrant, so
 * the callbacks of one listener never run concurrently.
 */
#include "fence/arm.h"
#include "fence/fence.h"
#include "gate.h"
#include "group_record.h"
#include "record/sync.h"
#include "start.h"

/* G2: quorum that was reported for an earlier view does not apply to the current one. */
static bool view_is_quorate_locked(struct vcs_cluster *cluster)
{
	return cluster->quorate &&
	       cluster->quorate_generation == vcs_view_locked(cluster)->generation;
}

static void format_start_wait_locked(struct vcs_cluster *cluster,
				     const struct vcs_group *group, char *wait_cond,
				     size_t size)
{
	const char *lower;
	u32 nodeid;

	switch (vcs_group_wait_cond(vcs_groups_locked(cluster), group,
				    vcs_fence_list_locked(cluster), &nodeid,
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

static void format_finish_wait(const struct vcs_group *group, char *wait_cond,
			       size_t size)
{
	const struct vcs_slot *slot = vcs_group_find_lagging(group, VCS_STEP_DONE);

	if (slot)
		snprintf(wait_cond, size, "start:%u", slot->nodeid);
}

bool vcs_listener_blocked_locked(const struct vcs_listener_state *st, char *wait_cond,
				 size_t size)
{
	const char *not_unfenced = vcs_unfence_pending_locked(st->cluster);
	struct vcs_cluster *cluster = st->cluster;
	const struct vcs_slot *slot;
	struct vcs_group *group;

	lockdep_assert_held(&cluster->lock);
	*wait_cond = '\0';
	slot = vcs_groups_local_slot_locked(cluster, st->name, st->number, &group);
	if (!vcs_view_locked(cluster))
		strscpy(wait_cond, "join", size);
	else if (cluster->state != VCS_CLUSTER_MEMBER)
		strscpy(wait_cond, "provider", size);
	else if (!vcs_sync_done_locked(cluster)) /* G4 */
		strscpy(wait_cond, "sync", size);
	else if (!view_is_quorate_locked(cluster))
		strscpy(wait_cond, "quorum", size);
	else if (!slot && not_unfenced)
		snprintf(wait_cond, size, "unfence:%s", not_unfenced);
	else if (!slot)
		strscpy(wait_cond, "group", size);
	else if (slot->state == VCS_SLOT_JOINING)
		strscpy(wait_cond, "recovery", size);
	else if (st->phase == VCS_PHASE_DONE)
		format_finish_wait(group, wait_cond, size);
	else
		format_start_wait_locked(cluster, group, wait_cond, size);
	return *wait_cond;
}
