// SPDX-License-Identifier: GPL-2.0-only
/* Finds the nodes whose DLM lacks the fix for direct I/O, by examining the group memberships. */
#include <errno.h>
#include <stdio.h>
#include "direct_io.h"
#include "dlm_group.h"
#include "group_members.h"

/* The first version of the patched DLM that makes direct I/O safe; see kernel-patches.rst. */
#define FIXED_PATCH_LEVEL	2

bool dlm_version_has_direct_io_fix(const char *version)
{
	unsigned int patch_level;

	return sscanf(version, "vcs%u", &patch_level) == 1 && patch_level >= FIXED_PATCH_LEVEL;
}

static unsigned int group_name_to_flag(const char *group)
{
	if (!strcmp(group, DLM_HEALTH_GROUP))
		return IN_HEALTH_GROUP;
	if (!strcmp(group, DLM_FIX_GROUP))
		return IN_FIX_GROUP;
	return dlm_group_lockspace_name(group) ? IN_LOCKSPACE : 0;
}

void direct_io_add_group_member(struct direct_io_state *state, const char *group, uint32_t nodeid)
{
	unsigned int flag = group_name_to_flag(group);
	size_t i = 0;

	if (!strcmp(group, DIRECT_IO_GROUP))
		state->claimant = state->claimant ?: nodeid;
	if (!flag)
		return;
	while (i < state->nr_nodes && state->nodes[i].nodeid != nodeid)
		i++;
	if (i == sizeof(state->nodes) / sizeof(*state->nodes)) {
		state->overflow = true;
		return;
	}
	if (i == state->nr_nodes)
		state->nodes[state->nr_nodes++].nodeid = nodeid;
	state->nodes[i].groups |= flag;
}

static void add_group_member(const struct group_member *member, void *state)
{
	direct_io_add_group_member(state, member->group, member->nodeid);
}

int direct_io_query(const char *cluster, struct direct_io_state *state)
{
	int err;

	*state = (struct direct_io_state){ 0 };
	err = group_members_walk(cluster, add_group_member, state);
	return !err && state->overflow ? -E2BIG : err;
}

uint32_t direct_io_next_node_without_fix(const struct direct_io_state *state, unsigned int groups,
					 uint32_t after)
{
	const struct direct_io_node *node;
	uint32_t next = 0;

	for (node = state->nodes; node < state->nodes + state->nr_nodes; node++)
		if (node->groups & groups && !(node->groups & IN_FIX_GROUP) &&
		    node->nodeid > after && (!next || node->nodeid < next))
			next = node->nodeid;
	return next;
}
