// SPDX-License-Identifier: GPL-2.0-only
/* Quorum checks and fence requests for nodes that stall the DLM. */
#include <libvcs.h>
#include <stdio.h>
#include <sys/param.h>
#include <syslog.h>
#include "lib/clock.h"
#include "lib/log.h"
#include "errors.h"
#include "evict.h"
#include "partition.h"

struct view {
	const struct link *nodes;
	size_t nr;
	uint64_t victims;	/* subset of @nodes to evict */
	uint64_t members;
	uint32_t votes;		/* total votes of the members other than @victims */
	bool has_tie_breaker;	/* the tie-breaker is a member and not in @victims */
	uint32_t quorum, expected_votes, tie_breaker;
	uint32_t callback_timeout_ms, failure_timeout_ms;
	uint64_t suspects, lossy;
	/* If not NULL, receives the addresses of the cluster members that are not in @nodes. */
	struct reference_nodes *ref_nodes;
};

static const char *cluster;
static struct vcs_client *client;

bool evict_init(const char *name)
{
	struct vcs_error e;

	cluster = name;
	if (!vcs_client_open(&client, &e))
		return true;
	log_text(LOG_ERR, "%s", e.text);
	return false;
}

static void parse_cluster_reply(const struct vcs_message *message, void *arg)
{
	struct view *view = arg;

	view->quorum = vcs_message_u32(message, VCS_A_QUORUM);
	view->expected_votes = vcs_message_u32(message, VCS_A_EXPECTED_VOTES);
	view->tie_breaker = vcs_message_u32(message, VCS_A_TIE_BREAKER);
	view->callback_timeout_ms = vcs_message_u32(message, VCS_A_CALLBACK_TIMEOUT_MS);
	view->failure_timeout_ms = vcs_message_u32(message, VCS_A_FAILURE_TIMEOUT_MS);
}

static void parse_node_reply(const struct vcs_message *message, void *arg)
{
	uint64_t incarnation = vcs_message_u64(message, VCS_A_INCARNATION);
	struct view *view = arg;
	size_t i;

	if (vcs_message_u32(message, VCS_A_NODE_STATE) != VCS_NODE_MEMBER)
		return;
	for (i = 0; i < view->nr && view->nodes[i].incarnation != incarnation; i++)
		;
	if (i < view->nr)
		view->members |= BIT(i);
	else if (view->ref_nodes && view->ref_nodes->nr < REACH_MAX)
		view->ref_nodes->nodes[view->ref_nodes->nr++].addr =
			vcs_message_address(message, VCS_A_ADDRESS);
	if (i < view->nr && (view->victims & BIT(i)))
		return;
	view->votes += vcs_message_u32(message, VCS_A_VOTES);
	if (view->tie_breaker && vcs_message_u32(message, VCS_A_NODEID) == view->tie_breaker)
		view->has_tie_breaker = true;
}

static bool query_cluster(struct view *view)
{
	vcs_client_begin(client, VCS_CMD_GET_CLUSTER);
	vcs_client_put_string(client, VCS_A_CLUSTER, cluster);
	return !vcs_client_call(client, parse_cluster_reply, view);
}

uint32_t evict_timeout_ms(void)
{
	struct view view = { 0 };

	if (!query_cluster(&view))
		return UINT32_MAX;
	/* A node that is cut off stays a member for the failure timeout, so wait longer. */
	return MAX(view.callback_timeout_ms, view.failure_timeout_ms + view.failure_timeout_ms / 4);
}

static bool query_nodes(struct view *view)
{
	view->members = 0;
	view->votes = 0;
	view->has_tie_breaker = false;
	vcs_client_begin(client, VCS_CMD_GET_NODE);
	vcs_client_put_string(client, VCS_A_CLUSTER, cluster);
	return !vcs_client_dump(client, parse_node_reply, view);
}

static bool is_quorate_without(struct view *view, uint64_t victims)
{
	view->victims = victims;
	if (!query_nodes(view))
		return false;
	return view->votes >= view->quorum ||
	       (view->has_tie_breaker && 2 * view->votes == view->expected_votes);
}

uint64_t evict_find_cluster_members(const struct link *nodes, size_t nr)
{
	struct view view = { .nodes = nodes, .nr = nr };

	return query_nodes(&view) ? view.members : 0;
}

void evict_find_reference_nodes(const struct link *nodes, size_t nr,
				struct reference_nodes *ref_nodes)
{
	struct view view = { .nodes = nodes, .nr = nr, .ref_nodes = ref_nodes };

	ref_nodes->nr = 0;
	query_nodes(&view);
}

static void request_fence(const struct link *node, const char *reason)
{
	log_text(LOG_ERR, "evicting node %u (%s): %s", node->nodeid, node->host, reason);
	vcs_client_begin(client, VCS_CMD_FENCE);
	vcs_client_put_string(client, VCS_A_CLUSTER, cluster);
	vcs_client_put_u32(client, VCS_A_NODEID, node->nodeid);
	vcs_client_put_u64(client, VCS_A_INCARNATION, node->incarnation);
	vcs_client_put_string(client, VCS_A_REASON, reason);
	if (vcs_client_call(client, NULL, NULL))
		log_text(LOG_ERR, "%s", vcs_client_error(client)->text);
}

/*
 * Return the nodes to evict in order to eliminate the bad links in @to_resolve, or 0 if the cluster
 * would then lose quorum.
 */
static uint64_t choose_victims(struct view *view, const uint64_t *broken,
			       const uint64_t *to_resolve)
{
	uint64_t victims = partition_choose_victims(broken, to_resolve, view->nr, UINT64_MAX,
						    view->suspects);
	size_t i;

	if (is_quorate_without(view, victims))
		return victims;
	/* If a victim has a link with packet loss, do not fall back to evicting its peers. */
	if (victims & view->lossy)
		return 0;
	/*
	 * The cluster would lose quorum without @victims, so evict the nodes at the other ends of
	 * their bad links instead. This fallback cannot work if a bad link connects two of
	 * @victims.
	 */
	for (i = 0; i < view->nr; i++)
		if ((victims & BIT(i)) && (to_resolve[i] & victims))
			return 0;
	victims = partition_choose_victims(broken, to_resolve, view->nr, ~victims, view->suspects);
	return is_quorate_without(view, victims) ? victims : 0;
}

static bool all_nodes_are_members(const struct view *view)
{
	return view->members == UINT64_MAX >> (GROUP_NODES_MAX - view->nr);
}

/*
 * Request fencing of @victims. Only the surviving node with the lowest index sends the requests; on
 * all other nodes, do nothing.
 */
static void fence_victims_if_lowest_survivor(const struct view *view, size_t local,
					     uint64_t victims, const char *reason)
{
	if ((victims & BIT(local)) || (~victims & (BIT(local) - 1)))
		return;
	for (size_t i = 0; i < view->nr; i++)
		if (victims & BIT(i))
			request_fence(&view->nodes[i], reason);
}

void evict_partitioned_nodes(const struct link *nodes, size_t nr, size_t local,
			     const uint64_t *broken, const uint64_t *expired, uint64_t suspects,
			     uint64_t lossy)
{
	struct view view = { .nodes = nodes, .nr = nr, .suspects = suspects, .lossy = lossy };
	static uint64_t next_log_ms;
	char reason[VCS_REASON_MAX + 1];
	uint64_t victims;

	if (!query_cluster(&view))
		return;
	/*
	 * Evict nodes only for the links in @expired, which have been broken long enough. But first
	 * check that the cluster would stay quorate if all broken links had to be resolved by
	 * eviction. If it would not, do not evict any node.
	 */
	victims = choose_victims(&view, broken, broken) ? choose_victims(&view, broken, expired) :
							  0;
	if (!all_nodes_are_members(&view))
		return;
	if (!victims && now_ms() >= next_log_ms) {
		next_log_ms = now_ms() + view.callback_timeout_ms;
		log_text(LOG_ERR,
			 "connections to TCP port %d are stalled, but no node can be fenced: the remaining nodes would lose quorum",
			 REACH_PORT);
	}
	snprintf(reason, sizeof(reason), "its DLM connections on TCP port %d are stalled",
		 REACH_PORT);
	fence_victims_if_lowest_survivor(&view, local, victims, reason);
}

void evict_deadlocked_node(const struct link *nodes, size_t nr, size_t local, size_t index)
{
	static const char reason[] = "fsfreeze has deadlocked its journal replay";
	struct view view = { .nodes = nodes, .nr = nr };

	if (!query_cluster(&view) || !is_quorate_without(&view, BIT(index)) ||
	    !all_nodes_are_members(&view))
		return;
	/*
	 * If no other node is running the DLM, no peer will fence this node. Exit to force a
	 * reboot.
	 */
	if (nr == 1)
		fatal_error(cluster, reason);
	fence_victims_if_lowest_survivor(&view, local, BIT(index), reason);
}
