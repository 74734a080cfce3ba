// SPDX-License-Identifier: GPL-2.0-only
/*
 * The DLM's TCP connections, which a firewall may block while heartbeats pass.
 * Replaces failover.c, port_filter.c and tcp_conn.c of tools/vcs-dlmd, and tools/lib/tcp_probe.c.
 */
#include <netinet/in.h>
#include <string.h>
#include "vcs-dlmd/failover.h"
#include "vcs-dlmd/port_filter.h"
#include "vcs-dlmd/tcp_conn.h"
#include "lib/tcp_probe.h"
#include "dlmd.h"

#define RESET_NS	(30 * MS)	/* time until the peer sees a TCP reset */

static struct tcp_path {
	bool closed;
	bool stalled;		/* the connection is stalled */
	bool reset_lost;	/* the TCP reset was lost: only the peer still sees the stall */
	bool is_missing;	/* there is no connection */
	const struct node *reset_by;	/* the node that last reset the connection */
	uint64_t reset_ns;
} paths[NODES][NODES];
static bool admitted[NODES][NODES];	/* [a][b]: the firewall of node a admits node b */

static struct tcp_path *path_between(const struct node *a, const struct node *b)
{
	return a < b ? &paths[a - nodes][b - nodes] : &paths[b - nodes][a - nodes];
}

static struct node *node_by_addr(const struct sockaddr_storage *addr)
{
	const struct sockaddr_in *in = (const struct sockaddr_in *)addr;

	return &nodes[ntohl(in->sin_addr.s_addr) % 256 - 1];
}

bool port_is_usable(const struct node *a, const struct node *b)
{
	const struct tcp_path *path = path_between(a, b);

	return !path->closed && !path->stalled && !path->is_missing &&
	       admitted[a - nodes][b - nodes] && admitted[b - nodes][a - nodes];
}

bool connection_is_stalled(const struct node *a, const struct node *b)
{
	return path_between(a, b)->stalled;
}

void port_block(struct node *a, struct node *b)
{
	if (a == b)
		return;
	node_log(a, "DLM port blocked to node %u", b->nodeid);
	*path_between(a, b) = (struct tcp_path){ .closed = true, .stalled = random_chance(700) };
	path_between(a, b)->is_missing = !path_between(a, b)->stalled;
}

/* Stalls all connections of @node, as if a firewall had lost its connection tracking state. */
void stall_node_connections(const struct node *node)
{
	const struct node *other;

	for_each_node(other)
		if (other != node)
			path_between(node, other)->stalled = true;
}

void ports_unblock_all(void)
{
	struct node *a, *b;

	for_each_node(a)
		for_each_node(b)
			path_between(a, b)->closed = false;
}

/*
 * Returns true if @node can connect to the DLM of @other. A DLM without lockspaces does not listen.
 */
static bool can_connect_to(const struct node *node, const struct node *other)
{
	unsigned int i;

	for (i = 0; i < LOCKSPACES; i++)
		if (other->host->on && !other->host->isolated && other->dlm.lockspaces[i].exists)
			return !path_between(node, other)->closed &&
			       admitted[other - nodes][node - nodes];
	return false;
}

/* The model has a single link. */
bool failover_start(const char *cluster)
{
	return true;
}

void failover_mark_peer_stalled(uint32_t nodeid)
{
}

void failover_note_peer_report(uint32_t nodeid)
{
}

void failover_stop(void)
{
}

void port_filter_attach(void)
{
	memset(admitted[current_node() - nodes], 0, sizeof(*admitted));
}

void port_filter_allow(const struct sockaddr_storage *node)
{
	admitted[current_node() - nodes][node_by_addr(node) - nodes] = true;
}

int tcp_probe_reachability(const struct sockaddr_storage *from, struct reach_node *to,
			   size_t nr, unsigned int ms)
{
	const struct node *node = current_node();
	uint64_t end = task_now() + ms * MS;
	size_t i, nr_reached;

	do {
		task_random_delay();
		for (i = 0, nr_reached = 0; i < nr; i++) {
			to[i].reach = node_by_addr(&to[i].addr) == node ||
				      can_connect_to(node, node_by_addr(&to[i].addr)) ?
				      REACH_ALL : REACH_NONE;
			nr_reached += to[i].reach == REACH_ALL;
		}
		if (nr_reached < nr)
			task_sleep(100 * MS);
	} while (nr_reached < nr && task_now() < end);
	return 0;
}

/* The model has no partial packet loss: a path is either open or closed. */
void tcp_probe_packet_loss(const struct sockaddr_storage *from, struct reach_node *to,
			   size_t nr, unsigned int late_ms)
{
	task_random_delay();
	for (; nr; nr--, to++)
		to->loss = path_between(current_node(), node_by_addr(&to->addr))->closed ?
			   REACH_LOSS_UNKNOWN : 0;
}

bool ip_address_equal(const struct sockaddr_storage *a, const struct sockaddr_storage *b)
{
	return node_by_addr(a) == node_by_addr(b);
}

static bool nodes_share_lockspace(const struct node *a, const struct node *b)
{
	unsigned int i;

	for (i = 0; i < LOCKSPACES; i++)
		if (a->dlm.lockspaces[i].members[b - nodes].present)
			return true;
	return false;
}

static bool node_sees_stall(const struct tcp_path *path, const struct node *node)
{
	return path->stalled && !(path->reset_lost && path->reset_by == node);
}

int tcp_conns_dump(const struct sockaddr_storage *peers, size_t nr_peers, struct tcp_conn *conns,
		   size_t max)
{
	struct node *node = current_node(), *other;
	size_t nr = 0;

	task_random_delay();
	for_each_node(other) {
		struct sockaddr_in *in = (struct sockaddr_in *)&conns[nr].peer;

		if (nr == max || path_between(node, other)->is_missing ||
		    !nodes_share_lockspace(node, other))
			continue;
		conns[nr] = (struct tcp_conn){
			.peer.ss_family = AF_INET,
			.used_for_tx = true,
			.stalled = node_sees_stall(path_between(node, other), node),
		};
		in->sin_addr.s_addr = htonl(0x0a000000 + other->nodeid);
		nr++;
	}
	return nr;
}

/* Connection attempts complete instantly in the model, so there is nothing to abort. */
void tcp_abort_connects(const struct sockaddr_storage *peer)
{
}

/* A connection stays open after two nodes stop sharing lockspaces, until either DLM shuts down. */
bool tcp_may_be_connected(const struct sockaddr_storage *peer)
{
	const struct node *node = current_node(), *other = node_by_addr(peer);
	uint32_t session;

	task_random_delay();
	session = node->dlm.sessions[other - nodes];
	return session && other->dlm.sessions[node - nodes] == session;
}

/* The DLM reconnects, and stalls again if the port is still closed. */
int tcp_conn_reset(const struct tcp_conn *conn)
{
	const struct node *node = current_node(), *other = node_by_addr(&conn->peer);
	struct tcp_path *path = path_between(node, other);

	if (path->reset_by == other && task_now() - path->reset_ns < RESET_NS)
		model_fail("nodes %u and %u both reset their connection, which loses messages",
			   node->nodeid, other->nodeid);
	path->reset_by = node;
	path->reset_ns = task_now();
	task_sleep(RESET_NS);
	path->reset_lost = !path->closed && !path->reset_lost && random_chance(300);
	path->stalled = path->closed || path->reset_lost;
	return 0;
}

void tcp_trigger_reconnect(const struct sockaddr_storage *from,
			   const struct sockaddr_storage *peers, size_t nr)
{
	task_sleep(SECOND);
	for (; nr; nr--, peers++)
		if (can_connect_to(node_by_addr(from), node_by_addr(peers)))
			path_between(node_by_addr(from), node_by_addr(peers))->is_missing = false;
}
