// SPDX-License-Identifier: GPL-2.0-only
/* Queries the core for the members and the nodelist of a cluster. */
#include <libvcs.h>
#include "lib/sys/cleanup.h"
#include "nodes.h"

DEFINE_RELEASE(struct vcs_client *, vcs_client_close)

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

int query_node_set(struct node_set *set, const char *cluster)
{
	auto_release(vcs_client_close) struct vcs_client *client = NULL;
	int err = vcs_client_open(&client, NULL);

	if (err)
		return err;
	set->nr = 0;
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
