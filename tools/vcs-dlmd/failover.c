// SPDX-License-Identifier: GPL-2.0-only
/*
 * The DLM knows one address for each node, that of link 0. If that link fails, this thread routes
 * the DLM's TCP packets over another link. The packets keep their link 0 addresses, so no TCP
 * connection is lost.
 *
 * The thread pings every node on every link, which needs no help from the provider or from the
 * peer's daemon. No state is saved in a handover: the routes stay in the kernel, and the next
 * daemon corrects each peer's route as soon as that peer has replied to a ping.
 *
 * A second thread reads the configuration, because resolving a host name in corosync.conf can take
 * a long time, especially when a link has failed.
 *
 * Locking: @lock protects all variables except @cluster and @client, which only that thread uses.
 */
#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <string.h>
#include <syslog.h>
#include "lib/clock.h"
#include "lib/log.h"
#include "lib/tcp_probe.h"
#include "dlm.h"
#include "failover.h"
#include "failover_choice.h"
#include "failover_ping.h"
#include "failover_route.h"
#include "thread.h"

#define REFRESH_MS	2000	/* interval for refreshing the link configuration and routes */
/*
 * Minimum interval between log messages for one peer. If all links to a peer lose packets, its
 * traffic moves often.
 */
#define LOG_INTERVAL_MS	10000
#define TCP_TEST_MS	100

struct peer {
	/* The peer's addresses on the links that it shares with this node. */
	struct node_links links;
	struct failover_choice choice;
	unsigned int replied;		/* bitmap of links that replied in this ping round */
	unsigned int unroutable;	/* bitmap of links through which the kernel cannot route */
	/* True if the route for @choice has been installed since the last refresh. */
	bool is_applied;
	uint64_t logged_ms;
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static const char *cluster;
static struct vcs_client *client;
static struct cluster_links config;
static bool config_is_new;		/* @config has not been applied yet */
static pthread_cond_t config_read = PTHREAD_COND_INITIALIZER;
/*
 * This node's address on each link. The addresses are all zero if no failover is possible, that is,
 * if no peer shares several links with this node.
 */
static struct node_links local;
static struct peer peers[VCS_NODELIST_MAX_NODES];	/* indexed like config.nodes */
static struct ping_socket sockets[VCS_LINKS_MAX];
static uint32_t round_id;		/* sequence number of the current ping round */

_Static_assert(VCS_NODELIST_MAX_NODES <= 64, "ping_receive() returns one bit for each peer");

/* Probing */

static void ping_round_begin(void)
{
	round_id++;
	for (size_t i = 0; i < VCS_NODELIST_MAX_NODES; i++) {
		peers[i].replied = 0;
		for (unsigned int link = 0; link < VCS_LINKS_MAX; link++)
			if (peers[i].links.addr[link].family)
				ping_send(&sockets[link], &peers[i].links.addr[link], i, round_id);
	}
}

static void record_ping_replies(unsigned int link)
{
	uint64_t replied = ping_receive(&sockets[link], round_id);

	for (size_t i = 0; i < VCS_NODELIST_MAX_NODES; i++)
		if ((replied >> i & 1) && peers[i].links.addr[link].family)
			peers[i].replied |= 1U << link;
}

/* Routing */

static bool peer_take_log_allowance(struct peer *peer)
{
	if (peer->logged_ms && now_ms() - peer->logged_ms < LOG_INTERVAL_MS)
		return false;
	peer->logged_ms = now_ms();
	return true;
}

static int peer_apply_route(const struct peer *peer)
{
	const struct link_addr *addr = peer->links.addr;
	unsigned int link = peer->choice.link;

	if (link)
		return failover_route_set(&addr[0], &local.addr[link], &addr[link]);
	failover_route_clear(&addr[0]);
	return 0;
}

static bool peer_test_tcp(const struct peer *peer)
{
	struct reach_node node = { .addr = link_addr_to_sockaddr(&peer->links.addr[0]) };
	struct sockaddr_storage from = link_addr_to_sockaddr(&local.addr[0]);

	if (tcp_probe_reachability(&from, &node, 1, TCP_TEST_MS) || node.reach == REACH_ALL)
		return true;
	/*
	 * A peer without a lockspace refuses the connection, which also proves that the link works.
	 */
	return node.refused && !peer->choice.is_stalled;
}

static void peer_update_route(struct peer *peer)
{
	unsigned int usable = peer->replied & ~peer->unroutable, old = peer->choice.link;
	int ret;

	if (failover_handle_peer_report(&peer->choice, usable) ||
	    (failover_count_down_to_tcp_test(&peer->choice, usable) &&
	     failover_record_tcp_test(&peer->choice, usable, peer_test_tcp(peer))))
		log_text(LOG_WARNING,
			 "link %u does not carry the DLM's traffic to node %u; check the link's MTU, and that its firewalls allow TCP port %d",
			 old, peer->links.nodeid, REACH_PORT);
	if (!usable)
		return;
	failover_choose_link(&peer->choice, usable);
	/*
	 * Do not route to a link that has not replied. After a handover, the choice starts at
	 * link 0, which may be down, while the previous daemon's route still works.
	 */
	if (!(usable & 1U << peer->choice.link) || (peer->choice.link == old && peer->is_applied))
		return;
	ret = peer_apply_route(peer);
	peer->is_applied = !ret;
	if (!ret && peer->choice.link != old)
		failover_drop_queued_packets(&local.addr[old], &peer->links.addr[old]);
	if (ret)
		peer->unroutable |= 1U << peer->choice.link;
	if (ret && peer_take_log_allowance(peer))
		log_text(LOG_ERR,
			 "cannot route the DLM's traffic to node %u over link %u: %s; see \"vcsctl check\"",
			 peer->links.nodeid, peer->choice.link, strerror(-ret));
	else if (!ret && peer->choice.link != old && peer_take_log_allowance(peer))
		log_text(LOG_NOTICE,
			 "the DLM's traffic to node %u has moved from link %u to link %u",
			 peer->links.nodeid, old, peer->choice.link);
}

static void ping_round_end(void)
{
	for (unsigned int link = 0; link < VCS_LINKS_MAX; link++)
		record_ping_replies(link);
	for (size_t i = 0; i < VCS_NODELIST_MAX_NODES; i++)
		peer_update_route(&peers[i]);
}

/* Configuration */

/*
 * Returns the links that @node shares with @self. The result is empty unless the two nodes share
 * link 0 and at least one other link.
 */
static struct node_links links_shared_with_peer(const struct node_links *self,
						const struct node_links *node)
{
	struct node_links shared = { 0 };

	if (!self || !node || node == self || !nodes_share_link(self, node, 0))
		return shared;
	for (unsigned int link = 1; link < VCS_LINKS_MAX; link++) {
		if (!nodes_share_link(self, node, link))
			continue;
		shared.nodeid = node->nodeid;
		shared.addr[0] = node->addr[0];
		shared.addr[link] = node->addr[link];
	}
	return shared;
}

/*
 * Mark the peers that a backup link reaches through a router. This is repeated at every refresh,
 * because the subnet is unknown while no interface has this node's address on the link.
 */
static void mark_routed_peers(unsigned int link)
{
	struct link_interface interface;

	if (!link_interface_find(&interface, &local.addr[link]))
		return;
	for (size_t i = 0; i < VCS_NODELIST_MAX_NODES; i++) {
		const struct link_addr *addr = &peers[i].links.addr[link];

		if (addr->family && !link_subnet_contains(&interface, addr))
			peers[i].choice.routed |= 1U << link;
	}
}

static void peer_set_links(struct peer *peer, const struct node_links *links)
{
	peer->is_applied = false;
	/* Retry the links whose route the kernel rejected: the interface may be up again. */
	peer->unroutable = 0;
	if (memcmp(&peer->links, links, sizeof(*links)))
		*peer = (struct peer){ .links = *links };
}

/* Clear the route to @addr, unless @addr belongs to a peer that still has several links. */
static void clear_route_if_obsolete(const struct link_addr *addr)
{
	for (size_t i = 0; i < VCS_NODELIST_MAX_NODES; i++)
		if (link_addr_equal(addr, &peers[i].links.addr[0]))
			return;
	failover_route_clear(addr);
}

/*
 * The address may be missing from the interfaces, because some network managers assign an address
 * only while the interface has carrier. But if this host has another address in that subnet, the
 * nodelist is wrong, and the address may belong to another host.
 */
static bool host_owns_link0_address(const struct node_links *self)
{
	struct link_interface interface;

	if (link_interface_find(&interface, &self->addr[0]))
		return true;
	if (link_subnet_is_local(&self->addr[0]))
		return false;
	for (unsigned int link = 1; link < VCS_LINKS_MAX; link++)
		if (link_interface_find(&interface, &self->addr[link]))
			return true;
	return false;
}

static void set_local_link_address(const struct node_links *self, unsigned int link)
{
	const struct link_addr *addr = &self->addr[link];

	if (!link_addr_equal(addr, &local.addr[link])) {
		ping_socket_close(&sockets[link]);
		if (!link && local.addr[0].family)
			failover_del_loopback_address(&local.addr[0]);
		local.addr[link] = *addr;
	}
	if (!addr->family)
		return;
	if (!link && host_owns_link0_address(self))
		failover_add_loopback_address(addr);
	if (local.addr[0].family == AF_INET)
		failover_relax_rp_filter(addr);
	/* Opening the socket fails while no interface has the address; the next refresh retries. */
	if (!sockets[link].is_open)
		ping_socket_open(&sockets[link], addr);
}

static void apply_config(void)
{
	const struct node_links *self = cluster_links_find(&config, config.local_nodeid);
	static const struct node_links none;
	const struct node_links *needed = &none;

	for (size_t i = 0; i < VCS_NODELIST_MAX_NODES; i++) {
		const struct node_links *node = i < config.nr ? &config.nodes[i] : NULL;
		struct node_links links = links_shared_with_peer(self, node);

		peer_set_links(&peers[i], &links);
		if (links.nodeid)
			needed = self;
	}
	for (unsigned int link = 0; link < VCS_LINKS_MAX; link++)
		set_local_link_address(needed, link);
	for (unsigned int link = 1; link < VCS_LINKS_MAX; link++)
		mark_routed_peers(link);
	/* Walk the kernel's routes, because a previous daemon may have left obsolete ones. */
	failover_walk_routed_peers(clear_route_if_obsolete);
	if (self && needed == &none)
		failover_del_loopback_address(&self->addr[0]);
}

/*
 * Update @links. Returns false if the link configuration is unknown; the caller must then leave the
 * routes unchanged.
 */
static bool read_config(struct cluster_links *links)
{
	if (cluster_links_update(links, client, cluster))
		return true;
	/*
	 * After this node has left the cluster, keep the routes until the DLM's last lockspace is
	 * gone.
	 */
	if (dlm_has_lockspaces())
		return links->nr;
	memset(links, 0, sizeof(*links));
	return true;
}

static void *failover_config_main(void *unused)
{
	struct cluster_links latest = { 0 };

	(void)unused;
	for (;;) {
		if (read_config(&latest)) {
			pthread_mutex_lock(&lock);
			config = latest;
			config_is_new = true;
			pthread_cond_signal(&config_read);
			pthread_mutex_unlock(&lock);
		}
		poll(NULL, 0, REFRESH_MS);
	}
	return NULL;
}

static void *failover_ping_main(void *unused)
{
	(void)unused;
	for (;;) {
		pthread_mutex_lock(&lock);
		ping_round_end();
		while (!local.addr[0].family && !config_is_new)
			pthread_cond_wait(&config_read, &lock);
		if (config_is_new)
			apply_config();
		config_is_new = false;
		ping_round_begin();
		pthread_mutex_unlock(&lock);
		poll(NULL, 0, FAILOVER_ROUND_MS);
	}
	return NULL;
}

bool failover_start(const char *name)
{
	struct vcs_error e;
	int err;

	cluster = name;
	if (vcs_client_open(&client, &e)) {
		log_text(LOG_ERR, "%s", e.text);
		return false;
	}
	err = thread_start(failover_ping_main, NULL, GROUP_THREAD_STACK) ?:
	      thread_start(failover_config_main, NULL, GROUP_THREAD_STACK);
	if (err)
		log_text(LOG_ERR, "cannot start a thread: %s", strerror(err));
	return !err;
}

void failover_mark_peer_stalled(uint32_t nodeid)
{
	/* Do not wait for the failover thread, which may be blocked. The caller will retry. */
	if (pthread_mutex_trylock(&lock))
		return;
	for (size_t i = 0; i < VCS_NODELIST_MAX_NODES; i++)
		peers[i].choice.is_stalled |= peers[i].links.nodeid == nodeid;
	pthread_mutex_unlock(&lock);
}

void failover_note_peer_report(uint32_t nodeid)
{
	if (pthread_mutex_trylock(&lock))
		return;
	for (size_t i = 0; i < VCS_NODELIST_MAX_NODES; i++)
		peers[i].choice.peer_reports_fault |= peers[i].links.nodeid == nodeid;
	pthread_mutex_unlock(&lock);
}

void failover_stop(void)
{
	pthread_mutex_lock(&lock);
	config.nr = 0;
	apply_config();
}
