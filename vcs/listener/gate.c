// SPDX-License-Identifier: GPL-2.0-only
/*
 * The gates between stop and start: what a listener waits for, in the order in
 * which it is said. Only reads; a gate that may have opened is looked at again
 * after vcs_changed_locked().
 *
 * Locking: everything under cluster.lock.
 */
#include "fence/arm.h"
#include "fence/fence.h"
#include "gate.h"
#include "group_record.h"
#include "record/sync.h"
#include "start.h"

/* G2: what was said of an earlier view says nothing about this one. */
static bool quorum_open_locked(struct vcs_cluster *cluster)
{
	return cluster->quorate &&
	       cluster->quorate_generation == vcs_view_locked(cluster)->generation;
}

static void say_start_waits_locked(struct vcs_cluster *cluster,
				   const struct vcs_group *group, char *why,
				   size_t why_len)
{
	const char *below;
	u32 nodeid;

	switch (vcs_start_waits(vcs_groups_locked(cluster), group,
				vcs_fence_table_locked(cluster), &nodeid,
				&below)) {
	case VCS_START_NOW:
		break;
	case VCS_START_STOP:
		snprintf(why, why_len, "stop:%u", nodeid);
		break;
	case VCS_START_FENCE:
		snprintf(why, why_len, "fence:%u", nodeid);
		break;
	case VCS_START_BELOW:
		snprintf(why, why_len, "recovery:%s", below);
		break;
	}
}

static void say_finish_waits(const struct vcs_group *group, char *why,
			     size_t why_len)
{
	const struct vcs_place *place = vcs_group_behind(group, VCS_STEP_DONE);

	if (place)
		snprintf(why, why_len, "start:%u", place->nodeid);
}

bool vcs_listener_waits_locked(const struct vcs_listener_state *st, char *why,
			       size_t why_len)
{
	const char *unarmed = vcs_fence_unarmed_locked(st->cluster);
	struct vcs_cluster *cluster = st->cluster;
	const struct vcs_place *place;
	struct vcs_group *group;

	lockdep_assert_held(&cluster->lock);
	*why = '\0';
	place = vcs_groups_place_locked(cluster, st->name, st->number, &group);
	if (!vcs_view_locked(cluster))
		strscpy(why, "join", why_len);
	else if (cluster->state != VCS_CLUSTER_MEMBER)
		strscpy(why, "provider", why_len);
	else if (!vcs_sync_done_locked(cluster)) /* G4 */
		strscpy(why, "sync", why_len);
	else if (!quorum_open_locked(cluster))
		strscpy(why, "quorum", why_len);
	else if (!place && unarmed)
		snprintf(why, why_len, "unfence:%s", unarmed);
	else if (!place)
		strscpy(why, "group", why_len);
	else if (place->state == VCS_PLACE_WAITS)
		strscpy(why, "recovery", why_len);
	else if (st->phase == VCS_PHASE_DONE)
		say_finish_waits(group, why, why_len);
	else
		say_start_waits_locked(cluster, group, why, why_len);
	return *why;
}
