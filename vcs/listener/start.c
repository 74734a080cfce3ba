// SPDX-License-Identifier: GPL-2.0-only
#include "start.h"

/*
 * S2: a failed member may do I/O until it is fenced. The former members of a new group are unknown,
 * so its first recovery waits for all pending fences.
 */
static bool group_waits_for_fence(const struct vcs_group *group,
				  struct vcs_fence_list *fences, u32 *nodeid)
{
	const struct vcs_slot *slot;
	u32 i;

	vcs_group_for_each(slot, group) {
		*nodeid = slot->nodeid;
		if (slot->state == VCS_SLOT_FAILED &&
		    !vcs_fence_list_is_complete(fences, slot->nodeid,
						slot->incarnation,
						group->storage_fence_ok))
			return true;
	}
	*nodeid = 0;
	if (group->finished_seq)
		return false;
	for (i = 0; i < fences->nr; i++) {
		*nodeid = fences->entries[i].nodeid;
		if (!vcs_fence_entry_complete(&fences->entries[i],
					      group->storage_fence_ok))
			return true;
	}
	*nodeid = 0;
	return fences->overflow;
}

/*
 * True if @lower is a lower-level group that is recovering from the same departure as @group. An
 * established group does not wait for the first recovery of @lower, which depends on all fences.
 */
static bool group_waits_for_lower(const struct vcs_group *group,
				  const struct vcs_group *lower)
{
	const struct vcs_slot *a, *b;

	if (lower->level >= group->level || vcs_group_is_running(lower) ||
	    (group->finished_seq && !lower->finished_seq))
		return false;
	vcs_group_for_each(a, group) {
		if (a->state < VCS_SLOT_LEFT)
			continue;
		vcs_group_for_each(b, lower)
			if (b->state >= VCS_SLOT_LEFT && a->nodeid == b->nodeid &&
			    a->incarnation == b->incarnation)
				return true;
	}
	return false;
}

enum vcs_wait_cond vcs_group_wait_cond(const struct vcs_groups *groups,
				       const struct vcs_group *group,
				       struct vcs_fence_list *fences,
				       u32 *nodeid, const char **lower)
{
	const struct vcs_slot *slot = vcs_group_find_lagging(group, VCS_STEP_STOPPED);
	const struct vcs_group *other;

	if (slot) { /* S1 */
		*nodeid = slot->nodeid;
		return VCS_WAIT_STOP;
	}
	if (group_waits_for_fence(group, fences, nodeid))
		return VCS_WAIT_FENCE;
	vcs_groups_for_each(other, groups) {
		if (!group_waits_for_lower(group, other))
			continue;
		*lower = other->name;
		return VCS_WAIT_LOWER_LEVEL;
	}
	return VCS_WAIT_NONE;
}
