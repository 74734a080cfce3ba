// SPDX-License-Identifier: GPL-2.0-only
/* See start.h. Pure. */
#include "start.h"

/*
 * S2: a member that failed may write until it is fenced. Nobody knows who was in a group
 * before its first round: so that waits for every fence.
 */
static bool may_write(const struct vcs_group *group,
		      struct vcs_fence_table *fences, u32 *nodeid)
{
	const struct vcs_place *place;
	u32 i;

	vcs_group_for_each(place, group) {
		*nodeid = place->nodeid;
		if (place->state == VCS_PLACE_FAILED &&
		    !vcs_fence_table_settled(fences, place->nodeid,
					     place->incarnation,
					     group->storage_fence_ok))
			return true;
	}
	*nodeid = 0;
	if (group->finished)
		return false;
	for (i = 0; i < fences->nr; i++) {
		*nodeid = fences->entries[i].nodeid;
		if (!vcs_fence_entry_settled(&fences->entries[i],
					     group->storage_fence_ok))
			return true;
	}
	*nodeid = 0;
	return fences->overflow;
}

/*
 * Does the same departure keep both from running? The first round of a group waits for
 * more, and says nothing about others.
 */
static bool waits_for(const struct vcs_group *group,
		      const struct vcs_group *below)
{
	const struct vcs_place *a, *b;

	if (below->level >= group->level || vcs_group_runs(below) ||
	    (group->finished && !below->finished))
		return false;
	vcs_group_for_each(a, group) {
		if (a->state < VCS_PLACE_LEFT)
			continue;
		vcs_group_for_each(b, below)
			if (b->state >= VCS_PLACE_LEFT && a->nodeid == b->nodeid &&
			    a->incarnation == b->incarnation)
				return true;
	}
	return false;
}

enum vcs_start_waits vcs_start_waits(const struct vcs_groups *groups,
				     const struct vcs_group *group,
				     struct vcs_fence_table *fences,
				     u32 *nodeid, const char **below)
{
	const struct vcs_place *place = vcs_group_behind(group, VCS_STEP_STOPPED);
	const struct vcs_group *other;

	if (place) { /* S1 */
		*nodeid = place->nodeid;
		return VCS_START_STOP;
	}
	if (may_write(group, fences, nodeid))
		return VCS_START_FENCE;
	vcs_groups_for_each(other, groups) {
		if (!waits_for(group, other))
			continue;
		*below = other->name;
		return VCS_START_BELOW;
	}
	return VCS_START_NOW;
}
