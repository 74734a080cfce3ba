// SPDX-License-Identifier: GPL-2.0-only
/*
 * State transfer, as rules on plain data.
 *
 * A member knows all when it was there at the formation, or has seen a SYNC_END
 * since it joined. A view needs no transfer if that holds for each of its members: the
 * view itself tells them what has changed. Else the oldest member sends, the one with
 * the lowest (joined_generation, nodeid).
 *
 * Every member computes the same from the views alone: all members of a view have delivered
 * the same records before it. So who was there at a SYNC_END has seen it
 * together with all who were there before it, and the oldest knows all if anybody does.
 * When it does not, those who knew died before they could tell: what must be fenced is
 * then unknown, and the SYNC_END says so. No member has opened a gate yet (G4), so all of them
 * leave, and form a cluster anew: it has everybody fenced who is not in its first view.
 *
 * Pure: no lock, no allocation.
 */
#include "sync_rule.h"

static bool member_is_older(const struct vcs_member *a, const struct vcs_member *b)
{
	if (a->joined_generation != b->joined_generation)
		return a->joined_generation < b->joined_generation;
	return a->nodeid < b->nodeid;
}

/* Has a member joined that may not have been told? */
static bool view_has_unsynced_member(const struct vcs_sync_rule *rule,
				     const struct vcs_view *view)
{
	const struct vcs_member *m;

	vcs_view_for_each(m, view)
		if (m->joined_generation > rule->synced_generation)
			return true;
	return false;
}

/* A new view: does anybody have to be told? */
void vcs_sync_rule_new_view(struct vcs_sync_rule *rule, const struct vcs_view *view)
{
	const struct vcs_member *m, *oldest = view->members;

	vcs_view_for_each(m, view)
		if (member_is_older(m, oldest))
			oldest = m;
	rule->generation = view->generation;
	rule->sender = oldest->nodeid;
	if (oldest->joined_generation == view->generation) {
		rule->have_state = true;
		rule->synced_generation = view->generation;
	}
	rule->done = rule->have_state && !view_has_unsynced_member(rule, view);
}

/* Judges a SYNC record; VCS_SYNC_ENDED changes @rule. */
enum vcs_sync_verdict vcs_sync_rule_receive(struct vcs_sync_rule *rule, u32 from,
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
 * Does a member wait to be told what this node knows? Then this node puts off its leave,
 * even if another one sends: that one may fail.
 */
bool vcs_sync_rule_delays_leave(const struct vcs_sync_rule *rule,
				const struct vcs_view *view)
{
	return rule->have_state && !rule->done && view_has_unsynced_member(rule, view);
}
