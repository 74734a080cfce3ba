/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * What a listener of this node is to be told next, as a rule on plain data: the phase and
 * the round that it was last told to start, against what its group says.
 */
#ifndef _VCS_TURN_H
#define _VCS_TURN_H

#include "group.h"

enum vcs_next_cb {
	VCS_NEXT_NONE,
	VCS_NEXT_STOP,
	VCS_NEXT_START,		/* once its gates are open */
	VCS_NEXT_FINISH,
};

/*
 * @slot: its own. A listener that has finished a round is told so before it is told to
 * stop for the next one.
 */
enum vcs_next_cb vcs_member_next_cb(enum vcs_phase phase, u64 seq,
				    const struct vcs_group *group,
				    const struct vcs_slot *slot);
/* What the other members have to be told; VCS_STEP_NONE: they know all. */
enum vcs_slot_step vcs_member_step_to_report(enum vcs_phase phase, u64 seq,
					     const struct vcs_group *group,
					     const struct vcs_slot *slot);
/* An observer is alone: its round is that of the view. */
enum vcs_next_cb vcs_observer_next_cb(enum vcs_phase phase, u64 seq,
				      u64 view_seq);

#endif /* _VCS_TURN_H */
