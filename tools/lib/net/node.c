// SPDX-License-Identifier: GPL-2.0-only
/* Questions about a node, and its form in netlink messages. */
#include "lib/sys/array.h"
#include "node.h"

struct section_label format_node_section(uint32_t nodeid, const char *name)
{
	struct section_label label;

	if (name && *name)
		snprintf(label.text, sizeof(label.text), "[node %u] (%.64s)", nodeid, name);
	else
		snprintf(label.text, sizeof(label.text), "[node %u]", nodeid);
	return label;
}

struct cluster_node *node_find(const struct cluster_node *nodes, size_t nr, uint32_t nodeid)
{
	for_each_in(node, nodes, nr)
		if (node->nodeid == nodeid)
			return (struct cluster_node *)node;
	return NULL;
}

int node_link_with_address(const struct cluster_node *node, const struct link_addr *addr)
{
	for (int link = 0; addr->family && link < VCS_LINKS_MAX; link++)
		if (link_addr_equal(&node->links[link], addr))
			return link;
	return -1;
}

bool nodes_share_link(const struct cluster_node *a, const struct cluster_node *b, unsigned int link)
{
	return a->links[link].family && a->links[link].family == b->links[link].family;
}

bool peer_is_sending_heartbeats(const struct cluster_node *peer)
{
	for_each_of(state, peer->link_states)
		if (*state != VCS_LINK_UNKNOWN)
			return true;
	return false;
}

bool link_is_only_working_link(const struct cluster_node *peer, unsigned int link)
{
	const enum vcs_link_state *states = peer->link_states;

	for (unsigned int other = 0; other < VCS_LINKS_MAX; other++)
		if (other != link && states[other] == VCS_LINK_UP)
			return false;
	return states[link] == VCS_LINK_UP || states[link] == VCS_LINK_UNSTABLE;
}

static void parse_link(const struct vcs_message *message, void *arg)
{
	struct sockaddr_storage addr = vcs_message_address(message, VCS_A_ADDRESS);
	uint32_t link = vcs_message_u32(message, VCS_A_LINK_NUMBER);
	struct cluster_node *node = arg;

	if (link >= VCS_LINKS_MAX)
		return;
	node->links[link] = link_addr_from_sockaddr(&addr);
	node->link_states[link] = vcs_message_u32(message, VCS_A_LINK_STATE);
}

struct cluster_node node_parse(const struct vcs_message *message)
{
	struct sockaddr_storage addr = vcs_message_address(message, VCS_A_ADDRESS);
	struct cluster_node node = {
		.nodeid = vcs_message_u32(message, VCS_A_NODEID),
		.votes = vcs_message_u32(message, VCS_A_VOTES),
		.links = { link_addr_from_sockaddr(&addr) },
		.state = vcs_message_u32(message, VCS_A_NODELIST_STATE),
		.has_stored = vcs_message_bool(message, VCS_A_HAS_STORED),
		.outdated = vcs_message_bool(message, VCS_A_OUTDATED),
	};
	size_t len;
	const void *port = vcs_message_data(message, VCS_A_PORT, &len);

	if (port && len == sizeof(node.port))
		memcpy(&node.port, port, len);
	vcs_message_for_each(message, VCS_A_LINK, parse_link, &node);
	return node;
}

void node_put(struct vcs_client *client, const struct cluster_node *node, bool with_state)
{
	const struct link_addr *links = node->links;

	vcs_client_nest(client, VCS_A_NODE);
	vcs_client_put_u32(client, VCS_A_NODEID, node->nodeid);
	vcs_client_put_data(client, VCS_A_ADDRESS, &links->addr, link_addr_len(links));
	if (node->port)
		vcs_client_put_data(client, VCS_A_PORT, &node->port, sizeof(node->port));
	vcs_client_put_u32(client, VCS_A_VOTES, node->votes);
	if (with_state)
		vcs_client_put_u32(client, VCS_A_NODELIST_STATE, node->state);
	for (unsigned int link = 1; link < VCS_LINKS_MAX; link++) {
		if (!links[link].family)
			continue;
		vcs_client_nest(client, VCS_A_LINK);
		vcs_client_put_u32(client, VCS_A_LINK_NUMBER, link);
		vcs_client_put_data(client, VCS_A_ADDRESS, &links[link].addr,
				    link_addr_len(&links[link]));
		vcs_client_nest_end(client);
	}
	vcs_client_nest_end(client);
}
