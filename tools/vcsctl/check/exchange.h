/* SPDX-License-Identifier: GPL-2.0-only */
/* Fetching the configuration digests of the other nodes. Requires root. */
#ifndef VCSCTL_EXCHANGE_H
#define VCSCTL_EXCHANGE_H

#include "digest.h"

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
/* Start a thread that answers digest queries from other nodes. @local is this node's ID, or 0. */
void digest_start_responder(const struct conf *conf, uint32_t local);

#endif
