/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The member list that was last written to the DLM for a lockspace. The DLM discards the members'
 * GFS2 journal IDs when a recovery starts, and learns the IDs again when the recovery ends. This
 * file does no I/O.
 */
#ifndef DLMD_MEMBER_LIST_H
#define DLMD_MEMBER_LIST_H

#include <libvcs.h>

#define DEPARTED_MAX		(2 * VCS_GROUP_MEMBERS_MAX)

struct member_list {
	bool started;		/* the DLM is running with @members */
	struct vcs_group_member members[VCS_GROUP_MEMBERS_MAX];
	size_t nr_members;
	/* True if the DLM knows the members' journal IDs, or if the lockspace has no journals. */
	bool jids_known;
	/* Former members that the DLM may still list. The DLM no longer knows their journal IDs. */
	uint64_t departed[DEPARTED_MAX];
	size_t nr_departed;
};

bool members_contain(const struct vcs_group_member *members, size_t nr, uint64_t incarnation);
/* Return true if the DLM may still consider @incarnation a member. */
bool member_list_contains(const struct member_list *list, uint64_t incarnation);
bool member_list_needs_addr(const struct member_list *list, uint64_t incarnation);
bool member_list_jid_is_lost(const struct member_list *list, uint64_t incarnation);
/* Count the members of @list that are also in @change, except those that have left and rejoined. */
size_t member_list_count_survivors(const struct member_list *list, const struct vcs_change *change);
/* Record a start of the DLM with the members of @change. Fails if @list->departed is full. */
bool member_list_update_on_dlm_start(struct member_list *list, const struct vcs_change *change,
				     bool has_journals);

#endif
