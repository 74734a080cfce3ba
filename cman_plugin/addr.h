/* SPDX-License-Identifier: GPL-2.0-only */
/* Socket address helpers, and conversion to and from the protocol's address format. */
#ifndef _CMAN_ADDR_H
#define _CMAN_ADDR_H

#include <net/ipv6.h>

#include "options.h"

static inline bool cman_addr_equal(const union cman_addr *a, const union cman_addr *b)
{
	return !memcmp(a, b, sizeof(*a));
}

/*
 * Return true if @addr is unicast. IPv4-mapped IPv6 addresses are rejected, and so are IPv6
 * link-local addresses, which would need an interface name.
 */
static inline bool cman_addr_is_unicast(const union cman_addr *addr)
{
	__be32 v4 = addr->in.sin_addr.s_addr;

	if (addr->sa.sa_family == AF_INET6)
		return (ipv6_addr_type(&addr->in6.sin6_addr) &
			(IPV6_ADDR_UNICAST | IPV6_ADDR_LINKLOCAL |
			 IPV6_ADDR_MAPPED)) == IPV6_ADDR_UNICAST;
	return !ipv4_is_zeronet(v4) && !ipv4_is_multicast(v4) &&
	       !ipv4_is_lbcast(v4);
}

/* Convert @addr to the wire format. An unknown address is encoded with port 0. */
static inline void cman_addr_to_wire(struct cman_endpoint *endpoint, const union cman_addr *addr)
{
	struct in6_addr ip;

	if (addr->sa.sa_family == AF_INET6)
		ip = addr->in6.sin6_addr;
	else
		ipv6_addr_set_v4mapped(addr->in.sin_addr.s_addr, &ip);
	memcpy(endpoint->ip, &ip, sizeof(endpoint->ip));
	endpoint->port = ntohs(addr->in.sin_port);
}

/* Convert the link addresses @addrs to the wire format. The caller must have zeroed @node. */
static inline void cman_addrs_to_wire(struct cman_node *node, const union cman_addr *addrs)
{
	u32 link;

	for (link = 0; link < VCS_LINKS_MAX; link++)
		if (!link || addrs[link].sa.sa_family)
			cman_addr_to_wire(&node->addr[link], &addrs[link]);
}

/* Convert the addresses of a nodelist entry. Returns false if one of them is not unicast. */
static inline bool cman_addrs_from_nodelist_entry(union cman_addr *addrs,
						  const struct vcs_nodelist_entry *entry)
{
	bool valid = true;
	u32 link;

	for (link = 0; link < VCS_LINKS_MAX; link++) {
		memcpy(&addrs[link], &entry->addr[link], sizeof(*addrs));
		if (!link || addrs[link].sa.sa_family)
			valid &= cman_addr_is_unicast(&addrs[link]);
	}
	return valid;
}

static inline void cman_addr_from_wire(union cman_addr *addr, const struct cman_endpoint *endpoint)
{
	struct in6_addr ip;

	memcpy(&ip, endpoint->ip, sizeof(ip));
	memset(addr, 0, sizeof(*addr));
	if (!endpoint->port)
		return;
	if (ipv6_addr_v4mapped(&ip)) {
		addr->in.sin_family = AF_INET;
		addr->in.sin_addr.s_addr = ip.s6_addr32[3];
	} else {
		addr->in6.sin6_family = AF_INET6;
		addr->in6.sin6_addr = ip;
	}
	addr->in.sin_port = htons(endpoint->port);
}

#endif /* _CMAN_ADDR_H */
