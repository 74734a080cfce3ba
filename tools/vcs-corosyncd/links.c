// SPDX-License-Identifier: GPL-2.0-only
/*
 * Corosync announces no change of a link, so the links are polled. A query blocks for as long as
 * corosync is stalled, which the main loop must be able to report. A thread with a connection of
 * its own therefore does the polling.
 */
#include <corosync/cfg.h>
#include <poll.h>
#include <pthread.h>
#include "lib/net/address.h"
#include "links.h"

struct links {
	u32 local_nodeid;
	u32 nr;
	struct vcs_bridge_node nodes[CMAN_NODES_MAX];
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;	/* protects the next two */
static struct links wanted;	/* the nodes to poll, without their links */
static struct links polled;
static struct links reported;

static void parse_address(struct sockaddr_storage *addr, const char *text)
{
	struct link_addr parsed;

	if (link_addr_parse(&parsed, text))
		*addr = link_addr_to_sockaddr(&parsed);
}

/* Knet has only a loopback link to the local node, so its addresses come from the peers' links. */
static void fill_links(struct vcs_bridge_node *peer, struct vcs_bridge_node *local,
		       const struct corosync_cfg_node_status_v1 *status)
{
	for (u32 i = 0; i < VCS_LINKS_MAX; i++) {
		const struct corosync_knet_link_status_v1 *link = &status->link_status[i];

		if (!link->enabled)
			continue;
		parse_address(&peer->links[i].addr, link->dst_ipaddr);
		if (local && !local->links[i].addr.ss_family)
			parse_address(&local->links[i].addr, link->src_ipaddr);
		if (status->reachable)
			peer->links[i].state = link->connected ? VCS_LINK_UP : VCS_LINK_DOWN;
	}
}

/* Returns false if the connection has failed. */
static bool poll_links(corosync_cfg_handle_t cfg, struct links *links)
{
	struct vcs_bridge_node *node, *local = NULL, *end = links->nodes + links->nr;

	for (node = links->nodes; node < end; node++)
		if (node->nodeid == links->local_nodeid)
			local = node;
	for (node = links->nodes; node < end; node++) {
		struct corosync_cfg_node_status_v1 status = { 0 };
		cs_error_t result;

		if (node == local)
			continue;
		result = corosync_cfg_node_status_get(cfg, node->nodeid, CFG_NODE_STATUS_V1,
						      &status);
		if (result == CS_OK)
			fill_links(node, local, &status);
		else if (result != CS_ERR_FAILED_OPERATION && result != CS_ERR_NOT_EXIST)
			return false;
	}
	return true;
}

void *links_poller_main(void *)
{
	static struct links links;
	corosync_cfg_handle_t cfg;
	bool connected = false;

	for (;; poll(NULL, 0, HEARTBEAT_MS)) {
		pthread_mutex_lock(&lock);
		links = wanted;
		pthread_mutex_unlock(&lock);
		if (!links.nr)
			continue;
		connected = connected || corosync_cfg_initialize(&cfg, NULL) == CS_OK;
		if (connected && poll_links(cfg, &links)) {
			pthread_mutex_lock(&lock);
			polled = links;
			pthread_mutex_unlock(&lock);
		} else if (connected) {
			corosync_cfg_finalize(cfg);
			connected = false;
		}
	}
	return NULL;
}

void links_on_bridge_claimed(void)
{
	reported.nr = 0;
}

void links_tick(struct node *node)
{
	const struct corosync_conf *conf = &node->sync.conf;

	/* Never wait for another thread. */
	if (pthread_mutex_trylock(&lock))
		return;
	wanted.local_nodeid = conf->nodeid;
	wanted.nr = node_is_active(node) ? conf->nodes.nr : 0;
	for (u32 i = 0; i < wanted.nr; i++) {
		wanted.nodes[i].nodeid = conf->nodes.node[i].nodeid;
		wanted.nodes[i].votes = conf->nodes.node[i].votes;
	}
	if (!wanted.nr)
		polled.nr = 0;
	if (polled.nr && memcmp(&polled, &reported, sizeof(polled))) {
		/* If the daemon has lost the bridge, its next ping notices. */
		int ret = vcs_bridge_report_nodes(node->bridge, polled.nodes, polled.nr);

		if (!ret || ret == -EOPNOTSUPP)
			reported = polled;
	}
	pthread_mutex_unlock(&lock);
}
