/* SPDX-License-Identifier: GPL-2.0-only */
#ifndef _VCS_TURN_H
#define _VCS_TURN_H

#include "group.h"

enum vcs_next_cb {
	VCS_NEXT_NONE,
	VCS_NEXT_STOP,
	VCS_NEXT_START,		/* once no wait condition applies */
	VCS_NEXT_FINISH,
};

/*
 * Return the next callback for the listener in @slot, given its @phase and the @seq of its last
 * start(). The finish() of one recovery precedes the stop() of the next.
 */
enum vcs_next_cb vcs_member_next_cb(enum vcs_phase phase, u64 seq,
				    const struct vcs_group *group,
				    const struct vcs_slot *slot);
/* Return the step that the listener has to report, or VCS_STEP_NONE if the group is up to date. */
enum vcs_slot_step vcs_member_step_to_report(enum vcs_phase phase, u64 seq,
					     const struct vcs_group *group,
					     const struct vcs_slot *slot);
/* An observer has no group; its recovery sequence number, @view_seq, follows from the view. */
enum vcs_next_cb vcs_observer_next_cb(enum vcs_phase phase, u64 seq,
				      u64 view_seq);

#endif /* _VCS_TURN_H */
