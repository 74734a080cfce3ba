// SPDX-License-Identifier: GPL-2.0-only
/*
 * The UDP transport. It uses kernel sockets and needs no process context: packets are received in
 * the encapsulation hook and are transmitted directly to the IP layer.
 *
 * The sockets are bound to the wildcard address unless bind= is given. Routes are cached per peer
 * and invalidated by the routing code, so interfaces and addresses may change at any time. Packets
 * are sent from the local node's nodelist address as long as that address is configured on this
 * host, because other nodes and services such as the DLM know the node only by that address. Links
 * 1 to 3 send only from their nodelist addresses, because the receiver would treat any other source
 * as a new address of link 0.
 *
 * Received skbs may be shared, cloned or nonlinear, and their contents are untrusted. Each skb is
 * copied once into a per-CPU buffer, and only the copy is parsed.
 *
 * Locking: the caller serializes sending and the path functions, with BHs disabled. Reception runs
 * in softirq context on any CPU. The buffer pool has its own lock, so the pool can be refilled
 * concurrently.
 */
#include <kunit/visibility.h>
#include <linux/net.h>
#include <linux/percpu.h>
#include <linux/pkt_sched.h>
#include <linux/route.h>
#include <linux/udp.h>
#include <net/inet_dscp.h>
#include <net/ip.h>
#include <net/ip6_fib.h>
#include <net/ipv6.h>
#include <net/route.h>
#include <net/udp.h>
#include <net/udp_tunnel.h>

#include "compat.h"
#include "transport.h"

/*
 * Size of the emergency buffer pool, in buffers per path. The pool is refilled when more than one
 * buffer per path has been used. Half of the pool is reserved for heartbeats. Heartbeats may also
 * use the kernel's memory reserves, because a silent node gets fenced.
 */
#define POOL_PER_PATH	6
#define POOL_RESERVED_PER_PATH	3
#define CMAN_ENCAP_TYPE	1	/* any nonzero value enables the encapsulation hook */
#define CMAN_HEADROOM	(LL_MAX_HEADER + sizeof(struct ipv6hdr) + \
			 sizeof(struct udphdr))

static u8 __percpu *cman_rx_buffers;

int cman_transport_init(void)
{
	cman_rx_buffers = __alloc_percpu(CMAN_LARGE_PACKET_MAX, sizeof(u64));
	return cman_rx_buffers ? 0 : -ENOMEM;
}

void cman_transport_exit(void)
{
	free_percpu(cman_rx_buffers);
}

static void read_udp_addresses(const struct sk_buff *skb, const struct sock *sk,
			       union cman_addr *from, union cman_addr *to)
{
	memset(from, 0, sizeof(*from));
	memset(to, 0, sizeof(*to));
	if (sk->sk_family == AF_INET6) {
		from->in6.sin6_family = AF_INET6;
		from->in6.sin6_addr = ipv6_hdr(skb)->saddr;
		from->in6.sin6_port = udp_hdr(skb)->source;
		to->in6.sin6_family = AF_INET6;
		to->in6.sin6_addr = ipv6_hdr(skb)->daddr;
		to->in6.sin6_port = udp_hdr(skb)->dest;
	} else {
		from->in.sin_family = AF_INET;
		from->in.sin_addr.s_addr = ip_hdr(skb)->saddr;
		from->in.sin_port = udp_hdr(skb)->source;
		to->in.sin_family = AF_INET;
		to->in.sin_addr.s_addr = ip_hdr(skb)->daddr;
		to->in.sin_port = udp_hdr(skb)->dest;
	}
}

static enum cman_drop copy_udp_payload(const struct sk_buff *skb, u8 *buffer, size_t *len)
{
	if (skb->len <= sizeof(struct udphdr))
		return CMAN_DROP_SHORT;
	*len = skb->len - sizeof(struct udphdr);
	if (*len > CMAN_LARGE_PACKET_MAX)
		return CMAN_DROP_LONG;
	if (skb_copy_bits(skb, sizeof(struct udphdr), buffer, *len))
		return CMAN_DROP_MEMORY;
	return CMAN_DROP_NONE;
}

/* Receive one packet in softirq context. Consumes @skb, whose data starts at the UDP header. */
static int cman_encap_rcv(struct sock *sk, struct sk_buff *skb)
{
	struct cman_transport *transport = rcu_dereference_sk_user_data(sk);
	u8 *buffer = this_cpu_ptr(cman_rx_buffers);
	union cman_addr from, to;
	enum cman_drop drop;
	size_t len;

	if (!transport)
		goto out;
	drop = copy_udp_payload(skb, buffer, &len);
	if (drop) {
		transport->receive_bad(transport, drop);
		goto out;
	}
	read_udp_addresses(skb, sk, &from, &to);
	transport->receive(transport, &from, &to, buffer, len);
out:
	consume_skb(skb);
	return 0;
}

static int open_socket(struct cman_transport *transport, sa_family_t family,
		       struct socket **sock)
{
	struct udp_tunnel_sock_cfg hook = {
		.sk_user_data = transport,
		.encap_type = CMAN_ENCAP_TYPE,
		.encap_rcv = cman_encap_rcv,
	};
	struct udp_port_cfg cfg = {
		.family = family,
		.local_udp_port = transport->port,
		.use_udp_checksums = 1,
		.use_udp6_tx_checksums = 1,
		.use_udp6_rx_checksums = 1,
		.ipv6_v6only = 1,
	};
	int err;

	if (transport->bind.sa.sa_family && transport->bind.sa.sa_family != family)
		return -EADDRNOTAVAIL;
#if IS_ENABLED(CONFIG_IPV6)
	if (family == AF_INET6)
		cfg.local_ip6 = transport->bind.in6.sin6_addr;
#endif
	if (family == AF_INET)
		cfg.local_ip = transport->bind.in.sin_addr;
	err = udp_sock_create(transport->net, &cfg, sock);
	if (err)
		return err;
	sk_set_memalloc((*sock)->sk);
	(*sock)->sk->sk_allocation = sk_gfp_mask((*sock)->sk, GFP_ATOMIC);
	cman_setup_tunnel(transport->net, *sock, &hook);
	return 0;
}

static void close_socket(struct socket *sock)
{
	if (!sock)
		return;
	sk_clear_memalloc(sock->sk);
	cman_release_tunnel(sock);
}

static bool link0_or_bind_uses_family(const struct cman_join_opts *opts, sa_family_t family)
{
	u32 i;

	for (i = 0; i < opts->nr_peers; i++) {
		if (opts->peers[i].addr[0].sa.sa_family == family)
			return true;
	}
	return opts->bind.sa.sa_family == family;
}

/**
 * cman_transport_open() - bind the sockets and start receiving
 * @transport: zeroed except for its callbacks
 * @net: network namespace, which must outlive the transport
 * @opts: provides the port, the bind address and the peers' address families
 *
 * Call cman_transport_close() even on failure, because one socket may be open.
 *
 * Context: Process context. May sleep.
 * Return: 0, -EADDRINUSE, -EADDRNOTAVAIL, -EAFNOSUPPORT, -EPFNOSUPPORT or -ENOMEM.
 */
int cman_transport_open(struct cman_transport *transport, struct net *net,
			const struct cman_join_opts *opts)
{
	int err;
	u32 i;

	transport->net = net;
	transport->port = htons(opts->port);
	transport->bind = opts->bind;
	for (i = 0; i < opts->nr_peers; i++)
		if (opts->peers[i].nodeid == opts->nodeid)
			memcpy(transport->conf_addr, opts->peers[i].addr,
			       sizeof(transport->conf_addr));
	for (i = 1; i < VCS_LINKS_MAX; i++)
		transport->joined_with_several_links |= !!transport->conf_addr[i].sa.sa_family;
	transport->nr_paths = opts->nr_peers;
	skb_queue_head_init(&transport->pool);
	cman_transport_refill_pool(transport);

	/*
	 * Open one socket for each address family, because a link of either family may be added
	 * later. A failure is fatal only for a family that link 0 uses.
	 */
	err = open_socket(transport, AF_INET, &transport->sock4);
	if (err && (link0_or_bind_uses_family(opts, AF_INET) ||
		    !link0_or_bind_uses_family(opts, AF_INET6)))
		return err;
	err = open_socket(transport, AF_INET6, &transport->sock6);
	return link0_or_bind_uses_family(opts, AF_INET6) ? err : 0;
}

/* Close the sockets and wait for receive callbacks. Sending must have stopped. May sleep. */
void cman_transport_close(struct cman_transport *transport)
{
	close_socket(transport->sock4);
	close_socket(transport->sock6);
	transport->sock4 = NULL;
	transport->sock6 = NULL;
	/* Wait for the encapsulation hook, which runs in an RCU read-side critical section. */
	synchronize_rcu();
	skb_queue_purge(&transport->pool);
}

static struct sk_buff *new_skb(size_t len, gfp_t gfp)
{
	struct sk_buff *skb;

	skb = alloc_skb(CMAN_HEADROOM + len, gfp | __GFP_NOWARN);
	if (skb)
		skb_reserve(skb, CMAN_HEADROOM);
	return skb;
}

void cman_transport_refill_pool(struct cman_transport *transport)
{
	struct sk_buff *skb;

	while (skb_queue_len_lockless(&transport->pool) <
	       POOL_PER_PATH * READ_ONCE(transport->nr_paths)) {
		skb = new_skb(CMAN_PACKET_MAX, GFP_NOIO);
		if (!skb)
			return;
		skb_queue_tail(&transport->pool, skb);
	}
}

bool cman_transport_pool_needs_refill(const struct cman_transport *transport)
{
	return skb_queue_len_lockless(&transport->pool) <
	       (POOL_PER_PATH - 1) * READ_ONCE(transport->nr_paths);
}

/* Take an skb from the emergency pool. Only heartbeats may use the pool's reserved half. */
VISIBLE_IF_KUNIT struct sk_buff *
cman_transport_pool_get(struct cman_transport *transport, bool heartbeat)
{
	u32 reserved = heartbeat ? 0 : POOL_RESERVED_PER_PATH * READ_ONCE(transport->nr_paths);

	if (skb_queue_len_lockless(&transport->pool) <= reserved)
		return NULL;
	return skb_dequeue(&transport->pool);
}

/* Allocate an skb for @len bytes, falling back to the pool. Call with BHs disabled. */
struct sk_buff *cman_transport_alloc_skb(struct cman_transport *transport,
					 size_t len, bool heartbeat)
{
	gfp_t gfp = heartbeat ? GFP_ATOMIC | __GFP_MEMALLOC : GFP_ATOMIC;
	struct sk_buff *skb = new_skb(len, gfp);

	if (!skb && len <= CMAN_PACKET_MAX)
		skb = cman_transport_pool_get(transport, heartbeat);
	return skb;
}

/*
 * Return true if @path may use a gateway even if the source address is not in the nodelist.
 *
 * A host that lacks its link 0 address would send through its default route, and the peer would
 * take the source for the node's new address. So do without link 0 if another link leads to the
 * peer. Links that were added after the join do not count, because they might not work, and a node
 * behind NAT would then lose all links.
 */
static bool may_route_from_any_addr(const struct cman_transport *transport,
				    const struct cman_path *path)
{
	return !transport->joined_with_several_links || !path->has_other_links;
}

/* Return the source address. INADDR_ANY leaves the choice to the route lookup. */
static __be32 source_addr4(const struct cman_transport *transport, u32 link)
{
	const union cman_addr *conf_addr = &transport->conf_addr[link];

	if (transport->bind.sa.sa_family || conf_addr->sa.sa_family != AF_INET ||
	    inet_addr_type(transport->net, conf_addr->in.sin_addr.s_addr) != RTN_LOCAL)
		return transport->bind.in.sin_addr.s_addr;
	return conf_addr->in.sin_addr.s_addr;
}

static struct dst_entry *route_ipv4(struct cman_transport *transport, struct cman_path *path,
				    union cman_addr *src)
{
	struct sock *sk = transport->sock4->sk;
	struct flowi4 fl = {
		.daddr = path->addr.in.sin_addr.s_addr,
		.flowi4_proto = IPPROTO_UDP,
		.fl4_sport = transport->port,
		.fl4_dport = path->addr.in.sin_port,
	};
	struct rtable *rt;
	bool any_addr;

	rt = dst_cache_get_ip4(&path->cache, &fl.saddr);
	if (!rt) {
		fl.saddr = source_addr4(transport, path->link);
		if (path->link && fl.saddr != transport->conf_addr[path->link].in.sin_addr.s_addr)
			return ERR_PTR(-EADDRNOTAVAIL);
		any_addr = !fl.saddr;
		rt = ip_route_output_flow(transport->net, &fl, sk);
		if (IS_ERR(rt))
			return ERR_CAST(rt);
		if (any_addr && rt->rt_uses_gateway && !may_route_from_any_addr(transport, path)) {
			ip_rt_put(rt);
			return ERR_PTR(-EADDRNOTAVAIL);
		}
		dst_cache_set_ip4(&path->cache, &rt->dst, fl.saddr);
	}
	src->in.sin_addr.s_addr = fl.saddr;
	return &rt->dst;
}

#if IS_ENABLED(CONFIG_IPV6)
static struct in6_addr source_addr6(const struct cman_transport *transport, u32 link)
{
	const union cman_addr *conf_addr = &transport->conf_addr[link];

	if (transport->bind.sa.sa_family || conf_addr->sa.sa_family != AF_INET6 ||
	    !ipv6_chk_addr(transport->net, &conf_addr->in6.sin6_addr, NULL, 0))
		return transport->bind.in6.sin6_addr;
	return conf_addr->in6.sin6_addr;
}

static struct dst_entry *route_ipv6(struct cman_transport *transport, struct cman_path *path,
				    union cman_addr *src)
{
	struct sock *sk = transport->sock6->sk;
	struct flowi6 fl = {
		.daddr = path->addr.in6.sin6_addr,
		.flowi6_proto = IPPROTO_UDP,
		.fl6_sport = transport->port,
		.fl6_dport = path->addr.in6.sin6_port,
	};
	struct dst_entry *dst;
	bool any_addr;

	dst = dst_cache_get_ip6(&path->cache, &fl.saddr);
	if (!dst) {
		fl.saddr = source_addr6(transport, path->link);
		if (path->link &&
		    !ipv6_addr_equal(&fl.saddr, &transport->conf_addr[path->link].in6.sin6_addr))
			return ERR_PTR(-EADDRNOTAVAIL);
		any_addr = ipv6_addr_any(&fl.saddr);
		dst = ip6_dst_lookup_flow(transport->net, sk, &fl, NULL);
		if (IS_ERR(dst))
			return dst;
		if (any_addr && container_of(dst, struct rt6_info, dst)->rt6i_flags & RTF_GATEWAY &&
		    !may_route_from_any_addr(transport, path)) {
			dst_release(dst);
			return ERR_PTR(-EADDRNOTAVAIL);
		}
		dst_cache_set_ip6(&path->cache, dst, &fl.saddr);
	}
	src->in6.sin6_addr = fl.saddr;
	return dst;
}
#else
static struct dst_entry *route_ipv6(struct cman_transport *transport, struct cman_path *path,
				    union cman_addr *src)
{
	return ERR_PTR(-EAFNOSUPPORT);
}
#endif

/* Return a reference to the route of @path, or an ERR_PTR(). Sets the address and port in @src. */
struct dst_entry *cman_transport_route(struct cman_transport *transport, struct cman_path *path,
				       union cman_addr *src)
{
	bool v6 = path->addr.sa.sa_family == AF_INET6;

	if (!(v6 ? transport->sock6 : transport->sock4))
		return ERR_PTR(-EAFNOSUPPORT);
	src->in.sin_port = transport->port;
	return v6 ? route_ipv6(transport, path, src) : route_ipv4(transport, path, src);
}

/*
 * Send one datagram and consume @skb, which is from cman_transport_alloc_skb(). Returns 0 once the
 * packet is passed to IP, -EAFNOSUPPORT if there is no socket for the peer's address family, or a
 * routing error.
 */
int cman_transport_send(struct cman_transport *transport,
			struct cman_path *path, struct sk_buff *skb)
{
	union cman_addr src, *dest = &path->addr;
	struct dst_entry *dst;

	skb->priority = TC_PRIO_CONTROL;
	/* Confirm the neighbour (ARP or ND) entry if a packet has arrived since the last send. */
	skb_set_dst_pending_confirm(skb, READ_ONCE(path->rx_seen));
	WRITE_ONCE(path->rx_seen, false);
	dst = cman_transport_route(transport, path, &src);
	if (IS_ERR(dst)) {
		kfree_skb(skb);
		return PTR_ERR(dst);
	}
#if IS_ENABLED(CONFIG_IPV6)
	if (dest->sa.sa_family == AF_INET6) {
		cman_udp_tunnel6_xmit_skb(dst, transport->sock6->sk, skb, NULL, &src.in6.sin6_addr,
					  &dest->in6.sin6_addr, CMAN_TOS, ip6_dst_hoplimit(dst), 0,
					  transport->port, dest->in6.sin6_port, false);
		return 0;
	}
#endif
	cman_udp_tunnel_xmit_skb(container_of(dst, struct rtable, dst), transport->sock4->sk, skb,
				 src.in.sin_addr.s_addr, dest->in.sin_addr.s_addr, CMAN_TOS,
				 ip4_dst_hoplimit(dst), 0, transport->port, dest->in.sin_port,
				 false, false);
	return 0;
}

/*
 * Set the destination of @path. The caller must zero @path before the first call. If the route
 * cache cannot be allocated with @gfp, every packet needs a route lookup.
 */
void cman_path_set_dest(struct cman_path *path, const union cman_addr *addr,
			gfp_t gfp)
{
	if (!path->cache.cache && dst_cache_init(&path->cache, gfp))
		path->cache.cache = NULL;
	path->addr = *addr;
	dst_cache_reset(&path->cache);
}

/* Release the cached route and reset @path. The path must no longer be in use. */
void cman_path_clear(struct cman_path *path)
{
	dst_cache_destroy(&path->cache);
	memset(path, 0, sizeof(*path));
}
