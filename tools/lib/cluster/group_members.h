/* SPDX-License-Identifier: GPL-2.0-only */
/* The members of all groups of a cluster, as reported by the local vcs module. */
#ifndef LIB_GROUP_MEMBERS_H
#define LIB_GROUP_MEMBERS_H

#include <libvcs.h>

struct group_member {
	const char *group;
	uint32_t nodeid;
	enum vcs_level level;
	enum vcs_group_phase phase;
};

typedef void (*group_member_fn)(const struct group_member *member, void *arg);

/*
 * Calls @fn for each current member of each group. A member that has left or failed is left out.
 * Returns 0 or a negative errno.
 */
int group_members_walk(const char *cluster, group_member_fn fn, void *arg);
/*
 * Finds any group that @nodeid is a member of, and stores the group's name in @group, or "" if
 * there is none. @group must hold VCS_LISTENER_NAME_MAX + 1 bytes. Returns 0 or a negative errno.
 */
int find_group_of_node(const char *cluster, uint32_t nodeid, char *group);

#endif
