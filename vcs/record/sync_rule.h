/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Who sends the state at a view, and what counts as coming from it. Pure: no
 * lock, no allocation.
 */
#ifndef _VCS_SYNC_RULE_H
#define _VCS_SYNC_RULE_H

#include "codec.h"

struct vcs_sync_rule {
	u64 generation;		/* of the current view */
	u64 synced_generation;	/* members that had joined by this generation know all */
	u32 sender;		/* nodeid; 0 before the first view */
	bool have_state;	/* this node knows all that anybody still knows */
	bool done;		/* every member does */
};

enum vcs_sync_verdict {
	VCS_SYNC_IGNORE,	/* of another view or sender, or after the end */
	VCS_SYNC_REDUNDANT,	/* right, but this node has it already */
	VCS_SYNC_MERGE,
	VCS_SYNC_ENDED,
	VCS_SYNC_STATE_LOST,	/* no member was ever told */
};

void vcs_sync_rule_new_view(struct vcs_sync_rule *rule,
			    const struct vcs_view *view);
enum vcs_sync_verdict vcs_sync_rule_receive(struct vcs_sync_rule *rule, u32 from,
					    const struct vcs_msg *msg);
bool vcs_sync_rule_delays_leave(const struct vcs_sync_rule *rule,
				const struct vcs_view *view);

#endif /* _VCS_SYNC_RULE_H */
