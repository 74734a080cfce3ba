// SPDX-License-Identifier: GPL-2.0-only
/* The addresses of a cluster's links, and the local interfaces with those addresses. */
#include <arpa/inet.h>
#include <errno.h>
#include <ifaddrs.h>
#include <netdb.h>
#include <stdio.h>
#include <string.h>
#include <syslog.h>
#include "corosync_conf.h"
#include "lib/sys/log.h"
#include "links.h"

bool link_addr_parse(struct link_addr *addr, const char *text)
{
	*addr = (struct link_addr){ .family = strchr(text, ':') ? AF_INET6 : AF_INET };
	if (inet_pton(addr->family, text, &addr->addr) != 1)
		addr->family = 0;
	return addr->family;
}

const char *link_addr_text(const struct link_addr *addr, char text[INET6_ADDRSTRLEN])
{
	if (!addr->family || !inet_ntop(addr->family, &addr->addr, text, INET6_ADDRSTRLEN))
		*text = '\0';
	return text;
}

static struct link_addr link_addr_from_sockaddr(const struct sockaddr *sa)
{
	struct link_addr addr = { 0 };

	if (sa && sa->sa_family == AF_INET)
		memcpy(&addr.addr, &((const struct sockaddr_in *)sa)->sin_addr,
		       sizeof(struct in_addr));
	else if (sa && sa->sa_family == AF_INET6)
		addr.addr = ((const struct sockaddr_in6 *)sa)->sin6_addr;
	else
		return addr;
	addr.family = sa->sa_family;
	return addr;
}

struct sockaddr_storage link_addr_to_sockaddr(const struct link_addr *addr)
{
	struct sockaddr_in6 in6 = { .sin6_family = AF_INET6, .sin6_addr = addr->addr };
	struct sockaddr_in in = { .sin_family = addr->family };
	struct sockaddr_storage storage = { 0 };

	memcpy(&in.sin_addr, &addr->addr, sizeof(in.sin_addr));
	if (addr->family == AF_INET6)
		memcpy(&storage, &in6, sizeof(in6));
	else
		memcpy(&storage, &in, sizeof(in));
	return storage;
}

bool link_addr_equal(const struct link_addr *a, const struct link_addr *b)
{
	return !memcmp(a, b, sizeof(*a));
}

static void parse_link(const struct vcs_message *message, void *arg)
{
	struct sockaddr_storage addr = vcs_message_address(message, VCS_A_ADDRESS);
	uint32_t link = vcs_message_u32(message, VCS_A_LINK_NUMBER);
	struct node_links *links = arg;

	if (link >= VCS_LINKS_MAX)
		return;
	links->addr[link] = link_addr_from_sockaddr((struct sockaddr *)&addr);
	links->state[link] = vcs_message_u32(message, VCS_A_LINK_STATE);
}

void node_links_parse(struct node_links *links, const struct vcs_message *node)
{
	links->nodeid = vcs_message_u32(node, VCS_A_NODEID);
	vcs_message_for_each(node, VCS_A_LINK, parse_link, links);
}

bool nodes_share_link(const struct node_links *a, const struct node_links *b, unsigned int link)
{
	return a->addr[link].family && a->addr[link].family == b->addr[link].family;
}

/* Appends a zeroed node entry to @links and returns the entry, or NULL if @links is full. */
static struct node_links *cluster_links_add(struct cluster_links *links)
{
	if (links->nr == VCS_NODELIST_MAX_NODES)
		return NULL;
	return memset(&links->nodes[links->nr++], 0, sizeof(*links->nodes));
}

static void parse_node(const struct vcs_message *message, void *arg)
{
	if (vcs_message_u32(message, VCS_A_NODELIST_STATE) == VCS_NODELIST_TOMBSTONE)
		return;
	struct node_links *node = cluster_links_add(arg);

	if (node)
		node_links_parse(node, message);
}

static void parse_nodelist(const struct vcs_message *message, void *arg)
{
	struct cluster_links *links = arg;

	links->local_nodeid = vcs_message_u32(message, VCS_A_LOCAL_NODE);
	links->nr = 0;
	vcs_message_for_each(message, VCS_A_NODE, parse_node, links);
}

static bool has_multiple_rings(const struct corosync_node *section)
{
	for (unsigned int link = 1; link < VCS_LINKS_MAX; link++)
		if (*section->ring_addr[link])
			return true;
	return false;
}

static void add_corosync_node(void *arg, const struct corosync_node *section)
{
	struct cluster_links *links = arg;
	const struct addrinfo hints = {
		.ai_socktype = SOCK_DGRAM,
		.ai_flags = links->numeric_only ? AI_NUMERICHOST : 0,
	};
	struct node_links *node = cluster_links_add(links);
	struct addrinfo *found;

	if (!node)
		return;
	node->nodeid = section->nodeid;
	for (unsigned int link = 0; link < VCS_LINKS_MAX && has_multiple_rings(section); link++) {
		const char *host = section->ring_addr[link];

		if (*host && !getaddrinfo(host, NULL, &hints, &found)) {
			node->addr[link] = link_addr_from_sockaddr(found->ai_addr);
			freeaddrinfo(found);
		} else if (*host && !links->numeric_only) {
			log_text(LOG_WARNING,
				 "cannot resolve \"%s\" in %s; replace the name with an IP address",
				 host, COROSYNC_CONF_PATH);
		}
	}
}

static void parse_local_nodeid_if_userbridge(const struct vcs_message *message, void *nodeid)
{
	if (!strcmp(vcs_message_string(message, VCS_A_PROVIDER), "userbridge") &&
	    vcs_message_u32(message, VCS_A_STATE) != VCS_CLUSTER_LEFT)
		*(uint32_t *)nodeid = vcs_message_u32(message, VCS_A_LOCAL_NODE);
}

static bool update_from_corosync(struct cluster_links *links, struct vcs_client *client,
				 const char *cluster)
{
	uint32_t nodeid = 0;
	FILE *file;

	vcs_client_begin(client, VCS_CMD_GET_CLUSTER);
	vcs_client_put_string(client, VCS_A_CLUSTER, cluster);
	if (vcs_client_call(client, parse_local_nodeid_if_userbridge, &nodeid) || !nodeid)
		return false;
	file = fopen(COROSYNC_CONF_PATH, "re");
	if (!file)
		return false;
	links->local_nodeid = nodeid;
	links->nr = 0;
	corosync_conf_walk_nodes(file, add_corosync_node, links);
	fclose(file);
	return links->nr;
}

static void parse_member_address(const struct vcs_message *message, void *arg)
{
	struct sockaddr_storage addr = vcs_message_address(message, VCS_A_ADDRESS);
	struct cluster_links *links = arg;

	for (size_t i = 0; i < links->nr && addr.ss_family; i++)
		if (links->nodes[i].nodeid == vcs_message_u32(message, VCS_A_NODEID))
			links->nodes[i].addr[0] = link_addr_from_sockaddr((struct sockaddr *)&addr);
}

bool cluster_links_update(struct cluster_links *links, struct vcs_client *client,
			  const char *cluster)
{
	int ret;

	vcs_client_begin(client, VCS_CMD_GET_NODELIST);
	vcs_client_put_string(client, VCS_A_CLUSTER, cluster);
	ret = vcs_client_call(client, parse_nodelist, links);
	if (ret == -EOPNOTSUPP ? !update_from_corosync(links, client, cluster) : ret)
		return false;
	/*
	 * Take each member's link 0 address from the view. Even if the nodelist has a new address,
	 * the member keeps using the address that the member had when it joined.
	 */
	vcs_client_begin(client, VCS_CMD_GET_NODE);
	vcs_client_put_string(client, VCS_A_CLUSTER, cluster);
	vcs_client_dump(client, parse_member_address, links);
	return true;
}

const struct node_links *cluster_links_find(const struct cluster_links *links, uint32_t nodeid)
{
	for (size_t i = 0; i < links->nr; i++)
		if (links->nodes[i].nodeid == nodeid)
			return &links->nodes[i];
	return NULL;
}

bool peer_is_sending_heartbeats(const struct node_links *peer)
{
	for (unsigned int link = 0; link < VCS_LINKS_MAX; link++)
		if (peer->state[link] != VCS_LINK_UNKNOWN)
			return true;
	return false;
}

bool link_is_only_working_link(const struct node_links *peer, unsigned int link)
{
	for (unsigned int other = 0; other < VCS_LINKS_MAX; other++)
		if (other != link && peer->state[other] == VCS_LINK_UP)
			return false;
	return peer->state[link] == VCS_LINK_UP || peer->state[link] == VCS_LINK_UNSTABLE;
}

bool link_interface_find(struct link_interface *interface, const struct link_addr *addr)
{
	struct ifaddrs *all, *entry;

	if (!addr->family || getifaddrs(&all))
		return false;
	for (entry = all; entry; entry = entry->ifa_next) {
		interface->addr = link_addr_from_sockaddr(entry->ifa_addr);
		if (entry->ifa_flags & IFF_LOOPBACK || !link_addr_equal(&interface->addr, addr))
			continue;
		interface->netmask = link_addr_from_sockaddr(entry->ifa_netmask);
		/* An IPv4 address may have a label, such as "eth0:1". */
		snprintf(interface->name, sizeof(interface->name), "%.*s",
			 (int)strcspn(entry->ifa_name, ":"), entry->ifa_name);
		break;
	}
	freeifaddrs(all);
	return entry;
}

bool link_subnet_contains(const struct link_interface *interface, const struct link_addr *peer)
{
	for (size_t i = 0; i < sizeof(peer->addr); i++)
		if ((interface->addr.addr.s6_addr[i] ^ peer->addr.s6_addr[i]) &
		    interface->netmask.addr.s6_addr[i])
			return false;
	return peer->family == interface->addr.family;
}
