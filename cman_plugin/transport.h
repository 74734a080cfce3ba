/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Datagrams in and out of one cluster instance, in its network namespace.
 */
#ifndef _CMAN_TRANSPORT_H
#define _CMAN_TRANSPORT_H

#include <linux/skbuff.h>
#include <net/dst_cache.h>

#include "proto/wire.h"
#include "options.h"

struct net;
struct socket;

/* The way to a peer; serialised like sending to it. */
struct cman_path {
	union cman_addr addr;		/* sa_family 0: nobody knows */
	struct dst_cache cache;
	bool rx_seen;			/* since the last packet to it; no lock */
};

struct cman_transport {
	struct net *net;		/* no reference: see the namespace's exit */
	struct socket *sock4;
	struct socket *sock6;
	__be16 port;
	union cman_addr bind;
	union cman_addr conf_addr;	/* of this node, as the table has it; like sending */
	struct sk_buff_head pool;	/* for when memory is short */
	u32 nr_nodes;			/* buffers for a heartbeat to all; no lock */
	/*
	 * Softirq context, BHs disabled. @to is the local address that the
	 * sender used. @data is this CPU's alone, may be written, and holds
	 * until the return.
	 */
	void (*receive)(struct cman_transport *transport,
			const union cman_addr *from, const union cman_addr *to,
			u8 *data, size_t len);
	/* The same, for what has no bearable size or source. */
	void (*receive_bad)(struct cman_transport *transport,
			    enum cman_drop drop);
};

/* Once for the module: the buffers in which packets are looked at. */
int cman_transport_init(void);
void cman_transport_exit(void);

int cman_transport_open(struct cman_transport *transport, struct net *net,
			const struct cman_join_opts *opts);
void cman_transport_close(struct cman_transport *transport);
void cman_transport_refill(struct cman_transport *transport);

struct sk_buff *cman_transport_alloc(struct cman_transport *transport,
				     size_t len, bool heartbeat);
bool cman_transport_needs_refill(const struct cman_transport *transport);
int cman_transport_send(struct cman_transport *transport,
			struct cman_path *path, struct sk_buff *skb);

void cman_path_set(struct cman_path *path, const union cman_addr *addr,
		   gfp_t gfp);
void cman_path_clear(struct cman_path *path);

#if IS_ENABLED(CONFIG_KUNIT)
struct sk_buff *cman_transport_pool_get(struct cman_transport *transport,
					bool heartbeat);
#endif

#endif /* _CMAN_TRANSPORT_H */
