// SPDX-License-Identifier: GPL-2.0-only
/*
 * Exchange of configuration digests between "vcsctl check" and the vcs@ service on other nodes:
 *
 *	vcsctl check				vcsctl cluster up --foreground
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
#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <unistd.h>
#include "lib/cluster/dlm_group.h"
#include "lib/cluster/dlm_state.h"
#include "lib/sys/clock.h"
#include "lib/sys/text.h"
#include "vcsctl/probe.h"
#include "exchange.h"

/* Change these ping tags whenever the reply format or the digest algorithm changes. */
#define PING_DIGEST_QUERY	0x7663643f	/* "vcd?" */
#define PING_DIGEST_REPLY	0x76636421	/* "vcd!" */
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

_Static_assert(sizeof(struct digest_reply) <= TAGGED_PING_PAYLOAD_MAX, "the reply is too long");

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

static void exchange_add_conf_node(struct digest_exchange *exchange, const struct conf_node *node)
{
	struct sockaddr_storage addr = { .ss_family = node->family };

	if (node->family == AF_INET6)
		((struct sockaddr_in6 *)&addr)->sin6_addr = node->addr;
	else
		memcpy(&((struct sockaddr_in *)&addr)->sin_addr, &node->addr,
		       sizeof(struct in_addr));
	exchange_add_peer(exchange, node->nodeid, &addr);
}

void digest_exchange_init(struct digest_exchange *exchange, struct vcs_client *client,
			  const struct conf *conf, uint32_t local)
{
	struct dlm_probe members = { 0 };
	size_t i;

	if (client)
		dlm_probe_init(&members, client, conf->cluster);
	*exchange = (struct digest_exchange){
		.cluster = conf->cluster,
		.local = members.local ?: local,
	};
	/* Prefer the kernel's node addresses to those in NAME.conf, which may have been edited. */
	if (members.local_addr.ss_family)
		exchange_add_peer(exchange, members.local, &members.local_addr);
	for (i = 0; i < members.nr; i++)
		exchange_add_peer(exchange, members.nodeids[i], &members.nodes[i].addr);
	for (i = 0; i < conf->nr_nodes; i++)
		exchange_add_conf_node(exchange, &conf->nodes[i]);
}

static bool peer_reply_is_pending(const struct digest_exchange *exchange,
				  const struct digest_peer *peer)
{
	return peer->nodeid != exchange->local && !peer->replied;
}

static bool exchange_is_complete(const struct digest_exchange *exchange)
{
	size_t i;

	for (i = 0; i < exchange->nr; i++)
		if (peer_reply_is_pending(exchange, &exchange->peers[i]))
			return false;
	return true;
}

static void exchange_receive_reply(struct digest_exchange *exchange, int fd)
{
	struct sockaddr_storage from;
	struct digest_reply reply;
	struct digest_peer *peer;
	size_t i;

	if (!tagged_ping_read(fd, &from, PING_DIGEST_REPLY, &reply, sizeof(reply)) ||
	    strncmp(reply.cluster, exchange->cluster, sizeof(reply.cluster)))
		return;
	reply.version[sizeof(reply.version) - 1] = '\0';
	text_sanitize(reply.version);
	for (peer = exchange->peers; peer < exchange->peers + exchange->nr; peer++) {
		if (!peer_reply_is_pending(exchange, peer) || !ip_address_equal(&peer->addr, &from))
			continue;
		peer->replied = true;
		for (i = 0; i < NR_CONFIG_ITEMS; i++)
			peer->digest.items[i] = be64toh(reply.items[i]);
		strcpy(peer->digest.version, reply.version);
		peer->needed_links = reply.needed_links;
	}
}

static void exchange_query_pending_peers(struct digest_exchange *exchange, struct pollfd fds[2])
{
	uint64_t end = now_ms() + QUERY_ATTEMPT_MS, now;
	const struct digest_peer *peer;

	for (peer = exchange->peers; peer < exchange->peers + exchange->nr; peer++)
		if (peer_reply_is_pending(exchange, peer))
			tagged_ping_send(&exchange->local_addr, &peer->addr, PING_DIGEST_QUERY,
					 NULL, 0);
	while (!exchange_is_complete(exchange) && (now = now_ms()) < end &&
	       poll(fds, 2, end - now) > 0) {
		exchange_receive_reply(exchange, fds[0].fd);
		exchange_receive_reply(exchange, fds[1].fd);
	}
}

int digest_exchange_query(struct digest_exchange *exchange)
{
	struct pollfd fds[] = { { .events = POLLIN }, { .events = POLLIN } };
	int attempt;

	fds[0].fd = tagged_ping_open(AF_INET, PING_DIGEST_REPLY, sizeof(struct digest_reply));
	if (fds[0].fd < 0)
		return -errno;
	fds[1].fd = tagged_ping_open(AF_INET6, PING_DIGEST_REPLY, sizeof(struct digest_reply));
	for (attempt = 0; attempt < QUERY_ATTEMPTS; attempt++)
		exchange_query_pending_peers(exchange, fds);
	close(fds[0].fd);
	close(fds[1].fd);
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
	struct cluster_links links = {};
	struct lock_links locks = {};
	char path[128];

	snprintf(path, sizeof(path), "/sys/cluster/%s/listeners/" DLM_PEERS_GROUP, cluster);
	if (!access(path, F_OK))
		dlm_links_walk(note_lock_link, &locks);
	finish_peer(&locks);
	cluster_links_update(&links, client, cluster);
	for (const struct node_links *peer = links.nodes; peer < links.nodes + links.nr; peer++)
		for (unsigned int link = 0; link < VCS_LINKS_MAX; link++)
			locks.needed |= link_is_only_working_link(peer, link) << link;
	return locks.needed;
}

/* State of the thread that answers digest queries. Only that thread uses it. */
struct responder {
	struct conf conf;
	uint32_t local;
	struct digest_exchange exchange;
};

static void responder_send_reply(const struct responder *responder, struct vcs_client *client,
				 bool conf_valid, const struct sockaddr_storage *to)
{
	struct digest_reply reply = { 0 };
	struct config_digest digest;
	size_t i;

	config_digest_compute(&digest, &responder->conf, conf_valid);
	for (i = 0; i < NR_CONFIG_ITEMS; i++)
		reply.items[i] = htobe64(digest.items[i]);
	strcpy(reply.version, digest.version);
	/* Without nodes in NAME.conf, corosync manages the links. */
	if (client && responder->conf.nr_nodes)
		reply.needed_links = find_needed_links(client, responder->conf.cluster);
	strcpy(reply.cluster, responder->conf.cluster);
	tagged_ping_send(&responder->exchange.local_addr, to, PING_DIGEST_REPLY, &reply,
			 sizeof(reply));
}

/* Respond to a query, but only if the sender is a member or is listed in NAME.conf. */
static void digest_responder_reply_to_query(struct responder *responder, int fd)
{
	struct digest_exchange *exchange = &responder->exchange;
	char error[INI_FILE_ERROR_MAX];
	struct vcs_client *client = NULL;
	struct sockaddr_storage from;
	bool conf_valid;
	size_t i;

	if (!tagged_ping_read(fd, &from, PING_DIGEST_QUERY, NULL, 0))
		return;
	conf_free(&responder->conf);
	conf_valid = !conf_try_load(&responder->conf, error, sizeof(error));
	/* Connect to the kernel module only if it is loaded, to avoid autoloading it. */
	if (!access("/sys/cluster", F_OK))
		vcs_client_open(&client, NULL);
	digest_exchange_init(exchange, client, &responder->conf, responder->local);
	for (i = 0; i < exchange->nr; i++) {
		if (ip_address_equal(&exchange->peers[i].addr, &from)) {
			responder_send_reply(responder, client, conf_valid, &from);
			break;
		}
	}
	vcs_client_close(client);
}

static void *digest_responder_thread(void *responder)
{
	struct pollfd fds[] = {
		{ .fd = tagged_ping_open(AF_INET, PING_DIGEST_QUERY, 0), .events = POLLIN },
		{ .fd = tagged_ping_open(AF_INET6, PING_DIGEST_QUERY, 0), .events = POLLIN },
	};

	for (;;) {
		poll(fds, 2, -1);
		digest_responder_reply_to_query(responder, fds[0].fd);
		digest_responder_reply_to_query(responder, fds[1].fd);
		poll(NULL, 0, RESPONDER_PAUSE_MS);
	}
	return NULL;
}

/*
 * Ignore a failure to start the thread. "vcsctl check" on other nodes will reveal the failure, by
 * reporting that this node does not reply.
 */
void digest_start_responder(const struct conf *conf, uint32_t local)
{
	static struct responder responder;
	pthread_t thread;

	/*
	 * Clear the pointers in the thread's copy of @conf: the main thread frees them on reload.
	 */
	responder.conf = *conf;
	responder.conf.options = NULL;
	responder.conf.disks = NULL;
	responder.conf.nodes = NULL;
	responder.local = local;
	if (!pthread_create(&thread, NULL, digest_responder_thread, &responder))
		pthread_detach(thread);
}
