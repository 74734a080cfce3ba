// SPDX-License-Identifier: GPL-2.0-only
/* Queries the vcs module for the members of all groups. */
#include <stdio.h>
#include "group_members.h"

struct walk {
	group_member_fn fn;
	void *arg;
};

static void parse_group_reply(const struct vcs_message *message, void *arg)
{
	const struct group_member member = {
		.group = vcs_message_string(message, VCS_A_LISTENER),
		.nodeid = vcs_message_u32(message, VCS_A_NODEID),
		.level = vcs_message_u32(message, VCS_A_LEVEL),
		.phase = vcs_message_u32(message, VCS_A_GROUP_PHASE),
	};
	const struct walk *walk = arg;

	if (member.phase <= VCS_GROUP_RUNNING)
		walk->fn(&member, walk->arg);
}

int group_members_walk(const char *cluster, group_member_fn fn, void *arg)
{
	struct walk walk = { fn, arg };
	struct vcs_client *client;
	int err = vcs_client_open(&client, NULL);

	if (err)
		return err;
	vcs_client_begin(client, VCS_CMD_GET_GROUP);
	vcs_client_put_string(client, VCS_A_CLUSTER, cluster);
	err = vcs_client_dump(client, parse_group_reply, &walk);
	vcs_client_close(client);
	return err;
}

struct group_search {
	uint32_t nodeid;
	char *group;
};

static void copy_group_if_node_matches(const struct group_member *member, void *arg)
{
	struct group_search *search = arg;

	if (member->nodeid == search->nodeid)
		snprintf(search->group, VCS_LISTENER_NAME_MAX + 1, "%s", member->group);
}

int find_group_of_node(const char *cluster, uint32_t nodeid, char *group)
{
	struct group_search search = { nodeid, group };

	*group = '\0';
	return group_members_walk(cluster, copy_group_if_node_matches, &search);
}
