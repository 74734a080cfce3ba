// SPDX-License-Identifier: GPL-2.0-only
#include "turn.h"

enum vcs_next_cb vcs_member_next_cb(enum vcs_phase phase, u64 seq,
				    const struct vcs_group *group,
				    const struct vcs_slot *slot)
{
	if (slot->state != VCS_SLOT_MEMBER)
		return VCS_NEXT_NONE;
	switch (phase) {
	case VCS_PHASE_BLOCKED:
		return vcs_group_is_running(group) ? VCS_NEXT_NONE : VCS_NEXT_START;
	case VCS_PHASE_DONE:
		if (seq == group->finished_seq)
			return VCS_NEXT_FINISH;
		fallthrough;
	case VCS_PHASE_STARTING:
	case VCS_PHASE_RUNNING:
		return seq == group->recovery_seq ? VCS_NEXT_NONE : VCS_NEXT_STOP;
	default:
		return VCS_NEXT_NONE;
	}
}

enum vcs_slot_step vcs_member_step_to_report(enum vcs_phase phase, u64 seq,
					     const struct vcs_group *group,
					     const struct vcs_slot *slot)
{
	if (slot->state != VCS_SLOT_MEMBER || vcs_group_is_running(group))
		return VCS_STEP_NONE;
	if (phase == VCS_PHASE_BLOCKED && slot->step == VCS_STEP_NONE)
		return VCS_STEP_STOPPED;
	if (phase == VCS_PHASE_DONE && slot->step == VCS_STEP_STOPPED &&
	    seq == group->recovery_seq)
		return VCS_STEP_DONE;
	return VCS_STEP_NONE;
}

enum vcs_next_cb vcs_observer_next_cb(enum vcs_phase phase, u64 seq,
				      u64 view_seq)
{
	switch (phase) {
	case VCS_PHASE_BLOCKED:
		return VCS_NEXT_START;
	case VCS_PHASE_DONE:
		return VCS_NEXT_FINISH;
	case VCS_PHASE_STARTING:
	case VCS_PHASE_RUNNING:
		return seq == view_seq ? VCS_NEXT_NONE : VCS_NEXT_STOP;
	default:
		return VCS_NEXT_NONE;
	}
}
