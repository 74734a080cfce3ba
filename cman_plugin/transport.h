/* SPDX-License-Identifier: GPL-2.0-only */
/* The UDP transport of one engine, in the cluster's network namespace. */
#ifndef _CMAN_TRANSPORT_H
#define _CMAN_TRANSPORT_H

#include <linux/skbuff.h>
#include <net/dst_cache.h>

#include "proto/wire.h"
#include "options.h"

/* IP TOS byte of all packets: DSCP CS6 (network control). */
#define CMAN_TOS	0xc0

struct net;
struct socket;

/* A destination address and its cached route. Protected by engine->send_lock unless noted. */
struct cman_path {
	/* The destination address. If the address is unknown, sa_family is 0. */
	union cman_addr addr;
	struct dst_cache cache;
	/* The link number, which selects the source address. */
	u8 link;
	/* True if this is a path of link 0, and the destination has further links. */
	bool has_other_links;
	/* True if a packet has arrived since the last send. Accessed without the lock. */
	bool rx_seen;
};

struct cman_transport {
	/*
	 * The network namespace. No reference is held, because the transport is closed when the
	 * namespace exits.
	 */
	struct net *net;
	struct socket *sock4;
	struct socket *sock6;
	__be16 port;
	union cman_addr bind;
	/* The local node's nodelist address on each link. Protected by engine->send_lock. */
	union cman_addr conf_addr[VCS_LINKS_MAX];
	bool joined_with_several_links;	/* constant while the transport is open */
	struct sk_buff_head pool;	/* emergency buffers, used when memory is low */
	/*
	 * The total number of links of all nodes, which determines the size of @pool. Read without
	 * a lock.
	 */
	u32 nr_paths;
	/*
	 * Called in softirq context. @to is the local address that the packet was sent to. @data is
	 * a writable per-CPU buffer that is valid until the callback returns.
	 */
	void (*receive)(struct cman_transport *transport,
			const union cman_addr *from, const union cman_addr *to,
			u8 *data, size_t len);
	/* Called instead of @receive if a packet has an invalid size or cannot be copied. */
	void (*receive_bad)(struct cman_transport *transport,
			    enum cman_drop drop);
};

/* Allocate and free the per-CPU receive buffers, which all transports share. */
int cman_transport_init(void);
void cman_transport_exit(void);

int cman_transport_open(struct cman_transport *transport, struct net *net,
			const struct cman_join_opts *opts);
void cman_transport_close(struct cman_transport *transport);
void cman_transport_refill_pool(struct cman_transport *transport);

struct sk_buff *cman_transport_alloc_skb(struct cman_transport *transport,
					 size_t len, bool heartbeat);
bool cman_transport_pool_needs_refill(const struct cman_transport *transport);
struct dst_entry *cman_transport_route(struct cman_transport *transport, struct cman_path *path,
				       union cman_addr *src);
int cman_transport_send(struct cman_transport *transport,
			struct cman_path *path, struct sk_buff *skb);

void cman_path_set_dest(struct cman_path *path, const union cman_addr *addr,
			gfp_t gfp);
void cman_path_clear(struct cman_path *path);

#if IS_ENABLED(CONFIG_KUNIT)
struct sk_buff *cman_transport_pool_get(struct cman_transport *transport,
					bool heartbeat);
#endif

#endif /* _CMAN_TRANSPORT_H */
