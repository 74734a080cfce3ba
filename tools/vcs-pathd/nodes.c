// SPDX-License-Identifier: GPL-2.0-only
/* Queries the core for the members and the nodelist of a cluster. */
#include <errno.h>
#include <libvcs.h>
#include "nodes.h"

static void parse_node(const struct vcs_message *message, void *arg)
{
	struct node_set *set = arg;

	if (set->nr == NODES_MAX)
		return;
	set->nodes[set->nr++] = (struct node){
		.nodeid = vcs_message_u32(message, VCS_A_NODEID),
		.joined_generation = vcs_message_u64(message, VCS_A_JOINED_GENERATION),
	};
}

static void parse_nodelist(const struct vcs_message *message, void *arg)
{
	vcs_message_for_each(message, VCS_A_NODE, parse_node, arg);
}

static int query_members_and_nodelist(struct vcs_client *client, struct node_set *set,
				      const char *cluster)
{
	int err;

	vcs_client_begin(client, VCS_CMD_GET_NODE);
	vcs_client_put_string(client, VCS_A_CLUSTER, cluster);
	err = vcs_client_dump(client, parse_node, set);
	if (err)
		return err;
	vcs_client_begin(client, VCS_CMD_GET_NODELIST);
	vcs_client_put_string(client, VCS_A_CLUSTER, cluster);
	err = vcs_client_call(client, parse_nodelist, set);
	set->has_nodelist = !err;
	return err == -EOPNOTSUPP ? 0 : err;
}

int query_node_set(struct node_set *set, const char *cluster)
{
	struct vcs_client *client;
	int err = vcs_client_open(&client, NULL);

	if (err)
		return err;
	set->nr = 0;
	err = query_members_and_nodelist(client, set, cluster);
	vcs_client_close(client);
	return err;
}
