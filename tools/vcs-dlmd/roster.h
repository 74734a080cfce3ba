/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Which members the DLM of a lockspace was told of, and what it knows of them. When it starts to
 * recover, it forgets which of them has which journal of GFS2, and it learns that anew by its end.
 * Pure.
 */
#ifndef DLMD_ROSTER_H
#define DLMD_ROSTER_H

#include <libvcs.h>

#define DEPARTED_MAX		(2 * VCS_GROUP_MEMBERS_MAX)

struct member_list {
	bool started;		/* the DLM was told to start, with these */
	struct vcs_group_member members[VCS_GROUP_MEMBERS_MAX];
	size_t nr_members;
	bool jids_known;	/* their journals; or they have none */
	/* Incarnations that it may still take for members, and whose journals it does not know. */
	uint64_t departed[DEPARTED_MAX];
	size_t nr_departed;
};

bool members_contain(const struct vcs_group_member *members, size_t nr, uint64_t incarnation);
/* May the DLM take this incarnation for a member? */
bool member_list_contains(const struct member_list *list, uint64_t incarnation);
/* Must the DLM know where this incarnation is? */
bool member_list_needs_addr(const struct member_list *list, uint64_t incarnation);
/* A member has gone: has the DLM forgotten which journal it had? */
bool member_list_lost_jid(const struct member_list *list, uint64_t incarnation);
/* The DLM starts. False: too many have departed before it has recovered. */
bool member_list_start(struct member_list *list, const struct vcs_group_change *change,
		       bool has_journals);

#endif
