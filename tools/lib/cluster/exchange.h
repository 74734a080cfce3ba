/* SPDX-License-Identifier: GPL-2.0-only */
/* Fetching the configuration digests of the other nodes. Requires root. */
#ifndef LIB_EXCHANGE_H
#define LIB_EXCHANGE_H

#include "digest.h"

/* Change both tags whenever the reply format or the digest algorithm changes. */
#define PING_DIGEST_QUERY	0x7663643f	/* "vcd?" */
#define PING_DIGEST_REPLY	0x76636421	/* "vcd!" */

struct digest_peer {
	uint32_t nodeid;
	struct sockaddr_storage addr;
	bool replied;
	struct config_digest digest;	/* valid if @replied */
	unsigned int needed_links;	/* the node's result of find_needed_links(), or 0 */
};

/* The nodes of a cluster, including the local node, sorted by node ID. */
struct digest_exchange {
	const char *cluster;
	uint32_t local;			/* ID of the local node, or 0 if unknown */
	struct sockaddr_storage local_addr;
	size_t nr;
	struct digest_peer peers[DIGEST_NODES_MAX];
};

/*
 * Fill in @exchange with the current members and the nodes of @conf. @client may be NULL. @local is
 * this node's ID according to @conf, or 0.
 */
void digest_exchange_init(struct digest_exchange *exchange, struct vcs_client *client,
			  const struct conf *conf, uint32_t local);
/* Fetch the other nodes' digests, waiting up to two seconds. Returns 0 or a negative errno. */
int digest_exchange_query(struct digest_exchange *exchange);
/*
 * Returns a bitmap of the links that this node cannot do without at the moment: the only one that
 * carries heartbeats from a peer, or locks to it.
 */
unsigned int find_needed_links(struct vcs_client *client, const char *cluster);
/* Reread @conf and answer a query, but only if @from is a member or is listed in NAME.conf. */
void digest_exchange_respond(struct vcs_client *client, struct conf *conf, uint32_t local,
			     const struct sockaddr_storage *from);

#endif
