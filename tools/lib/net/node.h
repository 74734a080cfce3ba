/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * A node of a cluster, wherever it is listed: in NAME.conf, in the kernel's nodelist, in
 * corosync.conf or in the bootstrap record. What a source does not know is zero.
 */
#ifndef LIB_NODE_H
#define LIB_NODE_H

#include <libvcs.h>
#include "address.h"

#define NODE_NAME_SIZE	256

struct cluster_node {
	uint32_t nodeid;
	uint32_t votes;
	char name[NODE_NAME_SIZE];	/* host name, or "" */
	/* Link N talks to link N of the other nodes. The address of link 0 identifies the node. */
	struct link_addr links[VCS_LINKS_MAX];
	uint16_t port;			/* UDP, in host byte order; 0 for conf_port() */

	int line;			/* of [node N] in NAME.conf */

	/* From the kernel's nodelist. */
	enum vcs_nodelist_state state;
	enum vcs_link_state link_states[VCS_LINKS_MAX];	/* of the heartbeats from the node */
	bool has_stored;
	bool outdated;			/* the node was missing when quorum was forced */
};

/* Returned by value, so that format_node_section(...).text can be passed to printf(). */
struct section_label {
	char text[96];
};

/* Returns "[node 2] (NAME)", or "[node 2]" if @name is NULL or empty. */
struct section_label format_node_section(uint32_t nodeid, const char *name);

static inline struct section_label node_section(const struct cluster_node *node)
{
	return format_node_section(node->nodeid, node->name);
}

/* Returns the first of @nodes with that ID, or NULL. */
struct cluster_node *node_find(const struct cluster_node *nodes, size_t nr, uint32_t nodeid);
/* Returns the first link on which @node has @addr, or -1. */
int node_link_with_address(const struct cluster_node *node, const struct link_addr *addr);
/* Whether both nodes have an address on @link, and the address families match. */
bool nodes_share_link(const struct cluster_node *a, const struct cluster_node *b,
		      unsigned int link);
bool peer_is_sending_heartbeats(const struct cluster_node *peer);
/* Whether the heartbeats of @peer arrive on @link, and on no other link that is up. */
bool link_is_only_working_link(const struct cluster_node *peer, unsigned int link);

/* Convert from and to a VCS_A_NODE attribute. A join request takes no state. */
struct cluster_node node_parse(const struct vcs_message *message);
void node_put(struct vcs_client *client, const struct cluster_node *node, bool with_state);

#endif
