/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The changes to the host's network configuration that move TCP traffic to another link. All
 * functions are idempotent. The caller serializes the calls.
 */
#ifndef DLMD_FAILOVER_ROUTE_H
#define DLMD_FAILOVER_ROUTE_H

#include "lib/links.h"

/*
 * Send TCP packets for @peer over the link on which this host has the address @local and the peer
 * has the address @via. Returns 0 or a negative errno.
 */
int failover_route_set(const struct link_addr *peer, const struct link_addr *local,
		       const struct link_addr *via);
void failover_route_clear(const struct link_addr *peer);
/* Call @fn with the address of each peer that has a route. @fn may clear that route. */
void failover_walk_routed_peers(void (*fn)(const struct link_addr *peer));
/* Discard the packets that wait for the resolution of the next hop from @local to @peer. */
void failover_drop_queued_packets(const struct link_addr *local, const struct link_addr *peer);

/* Add @addr to the loopback interface, so that the DLM's connections survive "ifdown". */
void failover_add_loopback_address(const struct link_addr *addr);
void failover_del_loopback_address(const struct link_addr *addr);

/* Let the interface with the address @addr accept packets whose replies leave by another link. */
void failover_relax_rp_filter(const struct link_addr *addr);

#endif
