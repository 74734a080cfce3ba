// SPDX-License-Identifier: GPL-2.0-only
/* Queries of the core, and the request for a fence. */
#include <stdio.h>
#include <sys/param.h>
#include <syslog.h>
#include "lib/cluster/dlm_group.h"
#include "lib/cluster/group_members.h"
#include "lib/sys/log.h"
#include "members.h"

struct group_walk {
	struct members *members;
	char group[VCS_LISTENER_NAME_MAX + 1];
	__uint128_t bit;	/* of @group */
};

static void parse_cluster(const struct vcs_message *message, void *arg)
{
	uint32_t failure_ms = vcs_message_u32(message, VCS_A_FAILURE_TIMEOUT_MS);
	struct members *members = arg;

	members->local_nodeid = vcs_message_u32(message, VCS_A_LOCAL_NODE);
	members->quorum = vcs_message_u32(message, VCS_A_QUORUM);
	members->expected_votes = vcs_message_u32(message, VCS_A_EXPECTED_VOTES);
	members->tie_breaker = vcs_message_u32(message, VCS_A_TIE_BREAKER);
	members->is_settled = vcs_message_bool(message, VCS_A_QUORATE) &&
			      vcs_message_u32(message, VCS_A_STATE) == VCS_CLUSTER_MEMBER;
	/*
	 * A node that is cut off altogether stays a member for the failure timeout. A tenth is left
	 * for the agreement and the fence.
	 */
	members->eviction_ms = MAX(vcs_message_u32(message, VCS_A_CALLBACK_TIMEOUT_MS),
				   failure_ms + failure_ms / 4) / 10 * 9;
}

static void parse_node(const struct vcs_message *message, void *arg)
{
	struct members *members = arg;

	if (members->nr == VCS_NODELIST_MAX_NODES) {
		members->is_settled = false;
		return;
	}
	members->nodes[members->nr++] = (struct member){
		.nodeid = vcs_message_u32(message, VCS_A_NODEID),
		.votes = vcs_message_u32(message, VCS_A_VOTES),
		.incarnation = vcs_message_u64(message, VCS_A_INCARNATION),
		.is_suspect = vcs_message_u32(message, VCS_A_NODE_STATE) != VCS_NODE_MEMBER,
	};
}

/* The members of one group are consecutive, and there are at most 128 groups. */
static void note_group_member(const struct group_member *member, void *arg)
{
	struct group_walk *walk = arg;
	struct members *members = walk->members;
	struct member *node = (struct member *)members_find(members, member->nodeid);

	if (strcmp(member->group, walk->group)) {
		snprintf(walk->group, sizeof(walk->group), "%s", member->group);
		walk->bit = walk->bit ? walk->bit << 1 : 1;
	}
	if (!strcmp(member->group, DLM_PEERS_GROUP)) {
		members->is_settled &= node && !node->is_suspect &&
				       member->phase == VCS_GROUP_RUNNING;
		if (node)
			node->runs_dlm = true;
	} else if (node && dlm_group_lockspace_name(member->group) &&
		   member->level == VCS_LEVEL_FS && member->phase != VCS_GROUP_JOINING) {
		node->lockspaces |= walk->bit;
	}
}

static struct vcs_client *begin(struct vcs_client *client, enum vcs_cmd cmd, const char *cluster)
{
	vcs_client_begin(client, cmd);
	vcs_client_put_string(client, VCS_A_CLUSTER, cluster);
	return client;
}

void members_query(struct members *members, const char *cluster)
{
	struct group_walk walk = { .members = members };
	struct vcs_client *client;

	*members = (struct members){};
	if (vcs_client_open(&client, NULL))
		return;
	if (vcs_client_call(begin(client, VCS_CMD_GET_CLUSTER, cluster), parse_cluster, members) ||
	    vcs_client_dump(begin(client, VCS_CMD_GET_NODE, cluster), parse_node, members) ||
	    group_members_walk(cluster, note_group_member, &walk))
		*members = (struct members){};
	vcs_client_close(client);
}

void members_request_fence(const char *cluster, const struct member *node, const char *reason)
{
	struct vcs_client *client;

	if (vcs_client_open(&client, NULL))
		return;
	log_text(LOG_ERR, "evicting node %u: %s", node->nodeid, reason);
	vcs_client_put_u32(begin(client, VCS_CMD_FENCE, cluster), VCS_A_NODEID, node->nodeid);
	vcs_client_put_u64(client, VCS_A_INCARNATION, node->incarnation);
	vcs_client_put_string(client, VCS_A_REASON, reason);
	if (vcs_client_call(client, NULL, NULL))
		log_text(LOG_ERR, "%s", vcs_client_error(client)->text);
	vcs_client_close(client);
}
