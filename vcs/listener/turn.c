// SPDX-License-Identifier: GPL-2.0-only
/* See turn.h. Pure. */
#include "turn.h"

enum vcs_turn vcs_turn_next(enum vcs_phase phase, u64 round,
			    const struct vcs_group *group,
			    const struct vcs_place *place)
{
	if (place->state != VCS_PLACE_IN)
		return VCS_TURN_WAIT;
	switch (phase) {
	case VCS_PHASE_BLOCKED:
		return vcs_group_runs(group) ? VCS_TURN_WAIT : VCS_TURN_START;
	case VCS_PHASE_DONE:
		if (round == group->finished)
			return VCS_TURN_FINISH;
		fallthrough;
	case VCS_PHASE_STARTING:
	case VCS_PHASE_RUNNING:
		return round == group->round ? VCS_TURN_WAIT : VCS_TURN_STOP;
	default:
		return VCS_TURN_WAIT;
	}
}

enum vcs_place_step vcs_turn_says(enum vcs_phase phase, u64 round,
				  const struct vcs_group *group,
				  const struct vcs_place *place)
{
	if (place->state != VCS_PLACE_IN || vcs_group_runs(group))
		return VCS_STEP_NONE;
	if (phase == VCS_PHASE_BLOCKED && place->step == VCS_STEP_NONE)
		return VCS_STEP_STOPPED;
	if (phase == VCS_PHASE_DONE && place->step == VCS_STEP_STOPPED &&
	    round == group->round)
		return VCS_STEP_DONE;
	return VCS_STEP_NONE;
}

enum vcs_turn vcs_turn_observer(enum vcs_phase phase, u64 round,
				u64 view_round)
{
	switch (phase) {
	case VCS_PHASE_BLOCKED:
		return VCS_TURN_START;
	case VCS_PHASE_DONE:
		return VCS_TURN_FINISH;
	case VCS_PHASE_STARTING:
	case VCS_PHASE_RUNNING:
		return round == view_round ? VCS_TURN_WAIT : VCS_TURN_STOP;
	default:
		return VCS_TURN_WAIT;
	}
}
