// SPDX-License-Identifier: GPL-2.0-only
/*
 * Sending from a panic, when stopped CPUs may hold any lock of the network stack.
 *
 * Everything that needs a lock or memory is done in advance: the route, the next hop, the headers,
 * and the way through VLANs, a bridge and a bond to a network card. What remains is one call of the
 * card's driver with interrupts disabled, as for netconsole. netpoll itself is not used, because it
 * waits for a busy queue, and would have to stay attached to devices that can change at any time.
 *
 * A frame holds no reference. It names its card by the index in skb->skb_iif.
 */
#include <linux/etherdevice.h>
#include <linux/if_arp.h>
#include <linux/if_vlan.h>
#include <net/ip.h>
#include <net/ip6_checksum.h>
#include <net/ipv6.h>
#include <net/neighbour.h>

#include "compat.h"
#include "frame.h"

static void push_udp_header(struct sk_buff *skb, const union cman_addr *src,
			    const union cman_addr *dest)
{
	struct udphdr *udp = skb_push(skb, sizeof(*udp));
	__wsum sum;

	skb_reset_transport_header(skb);
	*udp = (struct udphdr){
		.source = src->in.sin_port,
		.dest = dest->in.sin_port,
		.len = htons(skb->len),
	};
	sum = csum_partial(udp, skb->len, 0);
	if (dest->sa.sa_family == AF_INET6)
		udp->check = csum_ipv6_magic(&src->in6.sin6_addr, &dest->in6.sin6_addr, skb->len,
					     IPPROTO_UDP, sum);
	else
		udp->check = csum_tcpudp_magic(src->in.sin_addr.s_addr, dest->in.sin_addr.s_addr,
					       skb->len, IPPROTO_UDP, sum);
	if (!udp->check)
		udp->check = CSUM_MANGLED_0;
}

static void push_ip_header(struct sk_buff *skb, const union cman_addr *src,
			   const union cman_addr *dest)
{
	if (dest->sa.sa_family == AF_INET6) {
		struct ipv6hdr *ip = skb_push(skb, sizeof(*ip));

		ip6_flow_hdr(ip, CMAN_TOS, 0);
		ip->payload_len = htons(skb->len - sizeof(*ip));
		ip->nexthdr = IPPROTO_UDP;
		ip->hop_limit = IPDEFTTL;
		ip->saddr = src->in6.sin6_addr;
		ip->daddr = dest->in6.sin6_addr;
		skb->protocol = htons(ETH_P_IPV6);
	} else {
		struct iphdr *ip = skb_push(skb, sizeof(*ip));

		ip->version = IPVERSION;
		ip->ihl = sizeof(*ip) / 4;
		ip->tos = CMAN_TOS;
		ip->tot_len = htons(skb->len);
		ip->id = 0;
		ip->frag_off = htons(IP_DF);
		ip->ttl = IPDEFTTL;
		ip->protocol = IPPROTO_UDP;
		ip->saddr = src->in.sin_addr.s_addr;
		ip->daddr = dest->in.sin_addr.s_addr;
		ip_send_check(ip);
		skb->protocol = htons(ETH_P_IP);
	}
	skb_reset_network_header(skb);
}

static void push_vlan_tag(struct sk_buff *skb, __be16 proto, u16 id)
{
	struct vlan_hdr *tag = skb_push(skb, VLAN_HLEN);

	tag->h_vlan_TCI = htons(id);
	tag->h_vlan_encapsulated_proto = skb->protocol;
	skb->protocol = proto;
}

/* Do to @skb what the device of @hop would. Returns false if that is unknown. */
static bool pass_through_device(struct sk_buff *skb, const struct net_device_path *hop)
{
	if (hop->type == DEV_PATH_VLAN) {
		push_vlan_tag(skb, hop->encap.proto, hop->encap.id);
		return true;
	}
	if (hop->type != DEV_PATH_BRIDGE)
		return hop->type == DEV_PATH_ETHERNET;

	switch (hop->bridge.vlan_mode) {
	case DEV_PATH_BR_VLAN_KEEP:
		return true;
	case DEV_PATH_BR_VLAN_TAG:
		push_vlan_tag(skb, hop->bridge.vlan_proto, hop->bridge.vlan_id);
		return true;
	case DEV_PATH_BR_VLAN_UNTAG:
		if (!eth_type_vlan(skb->protocol))
			return false;
		skb->protocol = ((struct vlan_hdr *)skb->data)->h_vlan_encapsulated_proto;
		skb_pull(skb, VLAN_HLEN);
		return true;
	default:
		return false;
	}
}

/* Push the link-layer headers for @next_hop, and return the lowest device on the way, or NULL. */
static struct net_device *push_link_headers(struct sk_buff *skb, const struct neighbour *next_hop)
{
	struct net_device_path_stack hops;
	u8 mac[MAX_ADDR_LEN];
	struct ethhdr *eth;
	int i;

	if (next_hop->dev->type != ARPHRD_ETHER || !(READ_ONCE(next_hop->nud_state) & NUD_VALID))
		return NULL;
	neigh_ha_snapshot(mac, next_hop, next_hop->dev);
	if (cman_fill_forward_path(next_hop->dev, mac, &hops))
		return NULL;
	for (i = 0; i < hops.num_paths; i++)
		if (!pass_through_device(skb, &hops.path[i]))
			return NULL;

	eth = skb_push(skb, ETH_HLEN);
	skb_reset_mac_header(skb);
	memcpy(eth->h_dest, mac, ETH_ALEN);
	memcpy(eth->h_source, next_hop->dev->dev_addr, ETH_ALEN);
	eth->h_proto = skb->protocol;
	skb->dev = (struct net_device *)hops.path[hops.num_paths - 1].dev;
	if (netif_is_bond_master(skb->dev))
		return netdev_get_xmit_slave(skb->dev, skb, false);
	return skb->dev;
}

/*
 * A virtual device would pass the frame back to the network stack, and a driver that does its own
 * locking would wait for its lock.
 */
static bool can_send_atomically(const struct net_device *dev)
{
	return dev->dev.parent && list_empty(&dev->adj_list.lower) &&
	       !(dev->priv_flags & IFF_DISABLE_NETPOLL) && !cman_netdev_is_lltx(dev);
}

bool cman_frame_build(struct cman_transport *transport, struct cman_path *path,
		      struct sk_buff *skb)
{
	const union cman_addr *dest = &path->addr;
	struct neighbour *next_hop = NULL;
	struct net_device *card;
	struct dst_entry *dst;
	union cman_addr src;
	bool usable;

	dst = cman_transport_route(transport, path, &src);
	if (IS_ERR(dst))
		return false;
	if (!dst_xfrm(dst))
		next_hop = dst_neigh_lookup(dst, dest->sa.sa_family == AF_INET6 ?
					    (const void *)&dest->in6.sin6_addr :
					    &dest->in.sin_addr);
	dst_release(dst);
	if (!next_hop)
		return false;

	push_udp_header(skb, &src, dest);
	push_ip_header(skb, &src, dest);
	rcu_read_lock();
	card = push_link_headers(skb, next_hop);
	usable = card && net_eq(dev_net(card), transport->net) && can_send_atomically(card) &&
		 !skb_cow_head(skb, card->needed_headroom);
	if (usable)
		skb->skb_iif = card->ifindex;
	skb->dev = NULL;
	rcu_read_unlock();
	neigh_release(next_hop);
	return usable;
}

static bool try_to_send_on_queue(struct sk_buff *skb, unsigned int index)
{
	struct netdev_queue *queue = netdev_get_tx_queue(skb->dev, index);
	netdev_tx_t status = NETDEV_TX_BUSY;

	if (!__netif_tx_trylock(queue))
		return false;
	skb_set_queue_mapping(skb, index);
	if (!netif_xmit_frozen_or_stopped(queue))
		status = netdev_start_xmit(skb, skb->dev, queue, false);
	__netif_tx_unlock(queue);
	return dev_xmit_complete(status);
}

void cman_frame_send_atomic(struct net *net, struct sk_buff *skb)
{
	struct net_device *card = dev_get_by_index_rcu(net, skb->skb_iif);
	unsigned int i;

	if (!card || !can_send_atomically(card) || !netif_running(card) ||
	    !netif_device_present(card) || !netif_carrier_ok(card))
		return;
	skb->dev = card;
	for (i = 0; i < card->real_num_tx_queues; i++)
		if (try_to_send_on_queue(skb, i))
			break;
}
