// SPDX-License-Identifier: GPL-2.0-only
/*
 * Rules for state transfer: whether a view needs a transfer, and which member sends the state.
 *
 * The replicated state consists of the fence list and the groups. A member has the state if it
 * formed the cluster or has received a SYNC_END since it joined. If all members of a view have the
 * state, no transfer is needed. Otherwise the sender is the oldest member, which is the member with
 * the lowest (joined_generation, nodeid).
 *
 * All members reach the same decision from the views alone, because all members have delivered the
 * same messages before each view. Any SYNC_END that one member received was also received by all
 * older members, so if any member has the state, the oldest member has it.
 *
 * If the oldest member lacks the state, every node that had the state failed before it could send
 * the state. The required fences are then unknown, and the SYNC_END is flagged as incomplete. All
 * members then leave and form a new cluster, which is safe because no member has started a listener
 * yet (safety.rst, G4). The new cluster fences every node that is absent from its first view.
 *
 * No locking or allocation.
 */
#include "sync_rule.h"

static bool member_joined_earlier(const struct vcs_member *a, const struct vcs_member *b)
{
	if (a->joined_generation != b->joined_generation)
		return a->joined_generation < b->joined_generation;
	return a->nodeid < b->nodeid;
}

static bool view_has_unsynced_member(const struct vcs_sync_rule *rule,
				     const struct vcs_view *view)
{
	const struct vcs_member *m;

	vcs_view_for_each(m, view)
		if (m->joined_generation > rule->synced_generation)
			return true;
	return false;
}

void vcs_sync_rule_apply_view(struct vcs_sync_rule *rule, const struct vcs_view *view)
{
	const struct vcs_member *m, *oldest = view->members;

	vcs_view_for_each(m, view)
		if (member_joined_earlier(m, oldest))
			oldest = m;
	rule->generation = view->generation;
	rule->sender = oldest->nodeid;
	if (oldest->joined_generation == view->generation) {
		rule->have_state = true;
		rule->synced_generation = view->generation;
	}
	rule->done = rule->have_state && !view_has_unsynced_member(rule, view);
}

/* Decide how to handle a SYNC message. Updates @rule if the result is VCS_SYNC_ENDED. */
enum vcs_sync_verdict vcs_sync_rule_apply_msg(struct vcs_sync_rule *rule, u32 from,
					      const struct vcs_msg *msg)
{
	if (rule->done || from != rule->sender ||
	    msg->generation != rule->generation)
		return VCS_SYNC_IGNORE;
	if (msg->type == VCS_MSG_SYNC_END && !rule->have_state &&
	    msg->flags & VCS_SYNC_INCOMPLETE)
		return VCS_SYNC_STATE_LOST;
	if (msg->type == VCS_MSG_SYNC_END) {
		rule->done = true;
		rule->have_state = true;
		rule->synced_generation = rule->generation;
		return VCS_SYNC_ENDED;
	}
	return rule->have_state ? VCS_SYNC_REDUNDANT : VCS_SYNC_MERGE;
}

/*
 * A node that has the replicated state does not leave until the new members have received that
 * state. The node waits even if another node is the sender, because the sender may fail.
 */
bool vcs_sync_rule_blocks_leave(const struct vcs_sync_rule *rule,
				const struct vcs_view *view)
{
	return rule->have_state && !rule->done && view_has_unsynced_member(rule, view);
}
