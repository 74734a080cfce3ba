// SPDX-License-Identifier: GPL-2.0-only
/*
 * Finds lockspaces that are still recovering from the failure or unmount of the local node.
 *
 * Their members may hold the node's DLM address, and cannot reset their connection state for it.
 * The node must not start its DLM again until they can.
 */
#include <errno.h>
#include <libvcs.h>
#include <stdatomic.h>
#include <stdio.h>
#include "lib/dlm_group.h"
#include "rejoin_check.h"

struct search {
	uint32_t nodeid;
	/* The lockspace whose members are being listed. */
	char *ls_name;
	uint32_t survivor;	/* the node ID of a member, or 0 */
	bool lists_departure;
};

/* The kernel creates one lockspace at a time, so at most one join is waiting. */
static _Atomic uint32_t awaited_nodeid;

/* A lockspace without survivors holds no address, and only a new mount can recover it. */
static bool search_has_match(const struct search *search)
{
	return search->survivor && search->lists_departure;
}

static void parse_cluster_reply(const struct vcs_message *message, void *arg)
{
	struct search *search = arg;

	search->nodeid = vcs_message_u32(message, VCS_A_LOCAL_NODE);
}

/* The core lists the members of each group consecutively. */
static void parse_group_reply(const struct vcs_message *message, void *arg)
{
	const char *ls_name = dlm_group_lockspace(vcs_message_string(message, VCS_A_LISTENER));
	uint32_t phase = vcs_message_u32(message, VCS_A_GROUP_PHASE);
	uint32_t nodeid = vcs_message_u32(message, VCS_A_NODEID);
	struct search *search = arg;

	if (!ls_name || search_has_match(search))
		return;
	if (strcmp(ls_name, search->ls_name)) {
		snprintf(search->ls_name, DLM_NAME_MAX + 1, "%s", ls_name);
		search->survivor = 0;
		search->lists_departure = false;
	}
	if (nodeid != search->nodeid && phase <= VCS_GROUP_RUNNING && !search->survivor)
		search->survivor = nodeid;
	if (nodeid == search->nodeid && phase > VCS_GROUP_RUNNING)
		search->lists_departure = true;
}

static int search_groups(const char *cluster, struct search *search)
{
	struct vcs_client *client;
	int err = vcs_client_open(&client, NULL);

	if (err)
		return err;
	vcs_client_begin(client, VCS_CMD_GET_CLUSTER);
	vcs_client_put_string(client, VCS_A_CLUSTER, cluster);
	err = vcs_client_call(client, parse_cluster_reply, search);
	if (!err) {
		vcs_client_begin(client, VCS_CMD_GET_GROUP);
		vcs_client_put_string(client, VCS_A_CLUSTER, cluster);
		err = vcs_client_dump(client, parse_group_reply, search);
	}
	vcs_client_close(client);
	return err;
}

int rejoin_check(const char *cluster, char ls_name[DLM_NAME_MAX + 1])
{
	struct search search = { .ls_name = ls_name };
	int err;

	*ls_name = '\0';
	err = search_groups(cluster, &search);
	if (!err && search_has_match(&search))
		err = -EBUSY;
	awaited_nodeid = err == -EBUSY ? search.survivor : 0;
	return err;
}

uint32_t rejoin_check_get_awaited_node(void)
{
	return awaited_nodeid;
}
