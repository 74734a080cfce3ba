// SPDX-License-Identifier: GPL-2.0-only
/* Tracks which current and former members the DLM of a lockspace may still refer to. */
#include <string.h>
#include "member_list.h"

bool members_contain(const struct vcs_group_member *members, size_t nr, uint64_t incarnation)
{
	size_t i;

	for (i = 0; i < nr; i++)
		if (members[i].incarnation == incarnation)
			return true;
	return false;
}

bool member_list_contains(const struct member_list *list, uint64_t incarnation)
{
	size_t i;

	for (i = 0; i < list->nr_departed; i++)
		if (list->departed[i] == incarnation)
			return true;
	return members_contain(list->members, list->nr_members, incarnation);
}

bool member_list_needs_addr(const struct member_list *list, uint64_t incarnation)
{
	return (list->started || !list->jids_known) && member_list_contains(list, incarnation);
}

bool member_list_jid_is_lost(const struct member_list *list, uint64_t incarnation)
{
	return !list->jids_known && member_list_contains(list, incarnation);
}

size_t member_list_count_survivors(const struct member_list *list, const struct vcs_change *change)
{
	const struct vcs_group_member *old, *m;
	size_t nr_kept = 0;

	for (old = list->members; old < list->members + list->nr_members; old++)
		for (m = change->members; m < change->members + change->nr_members; m++)
			nr_kept += m->nodeid == old->nodeid && m->joined_seq == old->joined_seq;
	return nr_kept;
}

static bool add_departed_members(struct member_list *list, const struct vcs_change *change)
{
	uint64_t incarnation;
	size_t i;

	for (i = 0; i < list->nr_members; i++) {
		incarnation = list->members[i].incarnation;
		if (members_contain(change->members, change->nr_members, incarnation))
			continue;
		if (list->nr_departed == DEPARTED_MAX)
			return false;
		list->departed[list->nr_departed++] = incarnation;
	}
	return true;
}

bool member_list_update_on_dlm_start(struct member_list *list, const struct vcs_change *change,
				     bool has_journals)
{
	if (!list->jids_known && !add_departed_members(list, change))
		return false;
	memcpy(list->members, change->members, change->nr_members * sizeof(*change->members));
	list->nr_members = change->nr_members;
	list->jids_known = !has_journals;
	list->started = true;
	return true;
}
