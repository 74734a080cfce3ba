/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The redundant links of a cluster. A node has one address for each link, and link N of one node
 * talks to link N of another. The address of link 0 identifies the node.
 */
#ifndef LIB_LINKS_H
#define LIB_LINKS_H

#include <libvcs.h>
#include <net/if.h>
#include <netinet/in.h>

struct link_addr {
	int family;		/* 0 for an unused link */
	/* An IPv4 address occupies the first 4 bytes, and the other bytes are zero. */
	struct in6_addr addr;
};

struct node_links {
	uint32_t nodeid;
	struct link_addr addr[VCS_LINKS_MAX];
	/* The state of each link. The states are unknown if corosync is the provider. */
	enum vcs_link_state state[VCS_LINKS_MAX];
};

struct cluster_links {
	uint32_t local_nodeid;
	size_t nr;
	struct node_links nodes[VCS_NODELIST_MAX_NODES];
	/* Set by the caller: leave out the host names in corosync.conf, as DNS may hang. */
	bool numeric_only;
};

/* Parses a numeric IPv4 or IPv6 address. Returns false if @text is anything else. */
bool link_addr_parse(struct link_addr *addr, const char *text);
/* Formats @addr into @text and returns @text. An unused link gives an empty string. */
const char *link_addr_text(const struct link_addr *addr, char text[INET6_ADDRSTRLEN]);
struct sockaddr_storage link_addr_to_sockaddr(const struct link_addr *addr);

static inline size_t link_addr_len(const struct link_addr *addr)
{
	return addr->family == AF_INET ? sizeof(struct in_addr) : sizeof(struct in6_addr);
}

bool link_addr_equal(const struct link_addr *a, const struct link_addr *b);

/* Fill in the zeroed @links from a VCS_A_NODE attribute of a nodelist. */
void node_links_parse(struct node_links *links, const struct vcs_message *node);
/* Returns true if both nodes have an address on @link, and the address families match. */
bool nodes_share_link(const struct node_links *a, const struct node_links *b, unsigned int link);

/*
 * Read @links from the provider's nodelist or from corosync.conf. Requires root. Returns false if
 * this node has not joined or the links are unknown. A member's link 0 address is taken from the
 * view.
 */
bool cluster_links_update(struct cluster_links *links, struct vcs_client *client,
			  const char *cluster);
/* Returns the link addresses of node @nodeid, or NULL if the node is not in @links. */
const struct node_links *cluster_links_find(const struct cluster_links *links, uint32_t nodeid);

/* Returns true if the heartbeats of @peer are arriving on any link. */
bool peer_is_sending_heartbeats(const struct node_links *peer);
/* Returns true if the heartbeats of @peer arrive on @link, and on no other link that is up. */
bool link_is_only_working_link(const struct node_links *peer, unsigned int link);

/* The network interface that has the local address of a link. */
struct link_interface {
	char name[IF_NAMESIZE];
	struct link_addr addr, netmask;
};

/*
 * Finds the local interface, other than loopback, that has @addr. Returns false if there is none.
 */
bool link_interface_find(struct link_interface *interface, const struct link_addr *addr);
/* Returns true if @peer is in the subnet of @interface, so that no router is in between. */
bool link_subnet_contains(const struct link_interface *interface, const struct link_addr *peer);

#endif
