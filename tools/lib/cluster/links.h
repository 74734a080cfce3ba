/* SPDX-License-Identifier: GPL-2.0-only */
/* The addresses of a cluster's links with any provider, and the local interfaces that have them. */
#ifndef LIB_LINKS_H
#define LIB_LINKS_H

#include <net/if.h>
#include "nodelist.h"

/*
 * Read the nodes that are not removed from the provider's nodelist, or from corosync.conf, which
 * has no link states. A member's link 0 address is taken from the view. Host names in corosync.conf
 * are left out unless @resolve, as DNS may hang. Requires root. Returns false if this node has not
 * joined or the links are unknown.
 */
bool cluster_links_read(struct nodelist *links, struct vcs_client *client, const char *cluster,
			bool resolve);

struct link_interface {
	char name[IF_NAMESIZE];
	struct link_addr addr, netmask;
};

/* Finds the local interface, other than loopback, that has @addr. */
bool link_interface_find(struct link_interface *interface, const struct link_addr *addr);
/* Returns true if @peer is in the subnet of @interface, so that no router is in between. */
bool link_subnet_contains(const struct link_interface *interface, const struct link_addr *peer);

#endif
