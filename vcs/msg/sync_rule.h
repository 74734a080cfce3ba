/* SPDX-License-Identifier: GPL-2.0-only */
/* Rules for state transfer to new members; see sync_rule.c for the algorithm. */
#ifndef _VCS_MSG_SYNC_RULE_H
#define _VCS_MSG_SYNC_RULE_H

#include "codec.h"

struct vcs_sync_rule {
	u64 generation;		/* generation of the current view */
	/* members that joined in or before this generation have the replicated state */
	u64 synced_generation;
	/* ID of the node that sends the state, or 0 if there is no view yet. */
	u32 sender;
	bool have_state;	/* this node has the replicated state */
	bool done;		/* all members have the replicated state */
};

enum vcs_sync_verdict {
	/* the message has the wrong view or sender, or comes after SYNC_END */
	VCS_SYNC_IGNORE,
	VCS_SYNC_REDUNDANT,	/* the message is valid, but this node already has the state */
	VCS_SYNC_MERGE,
	VCS_SYNC_ENDED,
	VCS_SYNC_STATE_LOST,	/* no remaining member has the state */
};

void vcs_sync_rule_apply_view(struct vcs_sync_rule *rule, const struct vcs_view *view);
enum vcs_sync_verdict vcs_sync_rule_apply_msg(struct vcs_sync_rule *rule, u32 from,
					      const struct vcs_msg *msg);
bool vcs_sync_rule_blocks_leave(const struct vcs_sync_rule *rule,
				const struct vcs_view *view);

#endif /* _VCS_MSG_SYNC_RULE_H */
