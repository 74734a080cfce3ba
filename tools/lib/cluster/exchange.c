// SPDX-License-Identifier: GPL-2.0-only
/*
 * Exchange of configuration digests between "vcsctl check" and the vcs@ service on other nodes:
 *
 *	vcsctl check				vcs@.service
 *	     ---- ping: PING_DIGEST_QUERY ----->	rereads its files
 *	     <--- ping: PING_DIGEST_REPLY ------
 *
 * Pings need no additional port in the firewall and, unlike group messages, work before the join
 * and without quorum. No group is involved, so a stalled responder cannot block the cluster.
 * Replies can be forged, so "vcsctl check" only reports them. "vcsctl disk add" and
 * "vcsctl disk remove" do act on the digests: they wait until all digests match. A reply also lists
 * the links that the node needs, which "vcsctl link remove" refuses to remove.
 */
#include <endian.h>
#include "lib/net/icmp.h"
#include "lib/sys/clock.h"
#include "lib/sys/file.h"
#include "lib/sys/text.h"
#include "dlm_group.h"
#include "dlm_probe.h"
#include "dlm_state.h"
#include "exchange.h"
#include "links.h"

#define QUERY_ATTEMPTS		4
#define QUERY_ATTEMPT_MS	500

/*
 * The payload of PING_DIGEST_REPLY. A query does not name a cluster, so the vcs@ service of each
 * cluster on the host sends its own reply.
 */
struct digest_reply {
	uint64_t items[NR_CONFIG_ITEMS];	/* big-endian */
	char version[DIGEST_VERSION_SIZE];
	uint8_t needed_links;
	char cluster[VCS_NAME_MAX + 1];
};

static_assert(sizeof(struct digest_reply) <= TAGGED_PING_PAYLOAD_MAX, "the reply is too long");

/* Add a peer unless it is already listed, keeping the list sorted by node ID. */
static void exchange_add_peer(struct digest_exchange *exchange, uint32_t nodeid,
			      const struct sockaddr_storage *addr)
{
	struct digest_peer *peer = exchange->peers, *end = peer + exchange->nr;

	while (peer < end && peer->nodeid < nodeid)
		peer++;
	if ((peer < end && peer->nodeid == nodeid) || exchange->nr == DIGEST_NODES_MAX)
		return;
	memmove(peer + 1, peer, (end - peer) * sizeof(*peer));
	*peer = (struct digest_peer){ .nodeid = nodeid, .addr = *addr };
	exchange->nr++;
	if (nodeid == exchange->local)
		exchange->local_addr = *addr;
}

void digest_exchange_init(struct digest_exchange *exchange, struct vcs_client *client,
			  const struct conf *conf, uint32_t local)
{
	struct dlm_probe members = {};

	if (client)
		dlm_probe_init(&members, client, conf->cluster);
	*exchange = (struct digest_exchange){
		.cluster = conf->cluster,
		.local = members.local ?: local,
	};
	/* Prefer the kernel's node addresses to those in NAME.conf, which may have been edited. */
	if (members.local_addr.ss_family)
		exchange_add_peer(exchange, members.local, &members.local_addr);
	for (size_t i = 0; i < members.nr; i++)
		exchange_add_peer(exchange, members.nodeids[i], &members.nodes[i].addr);
	conf_for_each_node(node, conf) {
		struct sockaddr_storage addr = link_addr_to_sockaddr(node->links);

		exchange_add_peer(exchange, node->nodeid, &addr);
	}
}

static bool peer_reply_is_pending(const struct digest_exchange *exchange,
				  const struct digest_peer *peer)
{
	return peer->nodeid != exchange->local && !peer->replied;
}

static bool exchange_is_complete(const struct digest_exchange *exchange)
{
	for_each_in(peer, exchange->peers, exchange->nr)
		if (peer_reply_is_pending(exchange, peer))
			return false;
	return true;
}

static void exchange_receive_reply(struct digest_exchange *exchange, int fd)
{
	struct sockaddr_storage from;
	struct digest_reply reply;

	if (!tagged_ping_read(fd, &from, PING_DIGEST_REPLY, &reply, sizeof(reply)) ||
	    strncmp(reply.cluster, exchange->cluster, sizeof(reply.cluster)))
		return;
	reply.version[sizeof(reply.version) - 1] = '\0';
	text_sanitize(reply.version);
	for_each_in(peer, exchange->peers, exchange->nr) {
		if (!peer_reply_is_pending(exchange, peer) || !ip_address_equal(&peer->addr, &from))
			continue;
		peer->replied = true;
		for (size_t i = 0; i < NR_CONFIG_ITEMS; i++)
			peer->digest.items[i] = be64toh(reply.items[i]);
		strcpy(peer->digest.version, reply.version);
		peer->needed_links = reply.needed_links;
	}
}

int digest_exchange_query(struct digest_exchange *exchange)
{
	autoclose int fd6 = tagged_ping_open(AF_INET6, PING_DIGEST_REPLY,
					     sizeof(struct digest_reply));
	autoclose int fd4 = tagged_ping_open(AF_INET, PING_DIGEST_REPLY,
					     sizeof(struct digest_reply));

	if (fd4 < 0)
		return -errno;
	for (int attempt = 0; attempt < QUERY_ATTEMPTS; attempt++) {
		uint64_t end = now_ms() + QUERY_ATTEMPT_MS;

		for_each_in(peer, exchange->peers, exchange->nr)
			if (peer_reply_is_pending(exchange, peer))
				tagged_ping_send(&exchange->local_addr, &peer->addr,
						 PING_DIGEST_QUERY, NULL, 0);
		while (!exchange_is_complete(exchange) && poll_pair_until(fd4, fd6, end)) {
			exchange_receive_reply(exchange, fd4);
			exchange_receive_reply(exchange, fd6);
		}
	}
	return 0;
}

struct lock_links {
	uint32_t nodeid;
	unsigned int up;	/* to @nodeid */
	unsigned int needed;
};

static void finish_peer(struct lock_links *links)
{
	if (__builtin_popcount(links->up) == 1)
		links->needed |= links->up;
	links->up = 0;
}

static void note_lock_link(const struct dlm_link *link, void *arg)
{
	struct lock_links *links = arg;

	if (link->nodeid != links->nodeid)
		finish_peer(links);
	links->nodeid = link->nodeid;
	links->up |= (link->state == DLM_LINK_UP) << link->number;
}

unsigned int find_needed_links(struct vcs_client *client, const char *cluster)
{
	struct lock_links locks = {};
	DEFINE_NODELIST(links);

	if (file_exists("/sys/cluster/%s/listeners/" DLM_PEERS_GROUP, cluster))
		dlm_links_walk(note_lock_link, &locks);
	finish_peer(&locks);
	cluster_links_read(&links, client, cluster, false);
	nodelist_for_each(peer, &links)
		for (unsigned int link = 0; link < VCS_LINKS_MAX; link++)
			locks.needed |= link_is_only_working_link(peer, link) << link;
	return locks.needed;
}

void digest_exchange_respond(struct vcs_client *client, struct conf *conf, uint32_t local,
			     const struct sockaddr_storage *from)
{
	bool conf_valid = !conf_read(conf), is_known = false;
	struct digest_exchange exchange;
	struct digest_reply reply = {};
	struct config_digest digest;

	digest_exchange_init(&exchange, client, conf, local);
	for_each_in(peer, exchange.peers, exchange.nr)
		is_known |= ip_address_equal(&peer->addr, from);
	if (!is_known)
		return;
	config_digest_compute(&digest, conf, conf_valid);
	for (size_t i = 0; i < NR_CONFIG_ITEMS; i++)
		reply.items[i] = htobe64(digest.items[i]);
	strcpy(reply.version, digest.version);
	/* Without nodes in NAME.conf, corosync manages the links. */
	if (client && conf->nr_nodes)
		reply.needed_links = find_needed_links(client, conf->cluster);
	strcpy(reply.cluster, conf->cluster);
	tagged_ping_send(&exchange.local_addr, from, PING_DIGEST_REPLY, &reply, sizeof(reply));
}
