// SPDX-License-Identifier: GPL-2.0-only
/* The addresses of a cluster's links, and the local interfaces with those addresses. */
#include <ifaddrs.h>
#include <netdb.h>
#include <syslog.h>
#include "lib/sys/log.h"
#include "corosync_conf.h"
#include "links.h"

struct corosync_reader {
	struct nodelist *links;
	bool resolve;
};

static void add_corosync_node(void *arg, const struct corosync_node *section)
{
	const struct corosync_reader *reader = arg;
	const struct addrinfo hints = {
		.ai_socktype = SOCK_DGRAM,
		.ai_flags = reader->resolve ? 0 : AI_NUMERICHOST,
	};
	struct cluster_node node = { .nodeid = section->nodeid };
	bool has_several_rings = false;

	for (unsigned int link = 1; link < VCS_LINKS_MAX; link++)
		has_several_rings |= *section->ring_addr[link];
	for (unsigned int link = 0; link < VCS_LINKS_MAX && has_several_rings; link++) {
		const char *host = section->ring_addr[link];
		struct addrinfo *found;

		if (*host && !getaddrinfo(host, NULL, &hints, &found)) {
			node.links[link] = link_addr_from_sockaddr(found->ai_addr);
			freeaddrinfo(found);
		} else if (*host && reader->resolve) {
			log_text(LOG_WARNING,
				 "cannot resolve \"%s\" in %s; replace the name with an IP address",
				 host, COROSYNC_CONF_PATH);
		}
	}
	if (reader->links->nr < VCS_NODELIST_MAX_NODES)
		reader->links->nodes[reader->links->nr++] = node;
}

static void parse_local_nodeid_if_userbridge(const struct vcs_message *message, void *nodeid)
{
	if (!strcmp(vcs_message_string(message, VCS_A_PROVIDER), "userbridge") &&
	    vcs_message_u32(message, VCS_A_STATE) != VCS_CLUSTER_LEFT)
		*(uint32_t *)nodeid = vcs_message_u32(message, VCS_A_LOCAL_NODE);
}

static bool read_from_corosync(struct nodelist *links, struct vcs_client *client,
			       const char *cluster, bool resolve)
{
	vcs_client_begin(client, VCS_CMD_GET_CLUSTER);
	vcs_client_put_string(client, VCS_A_CLUSTER, cluster);
	if (vcs_client_call(client, parse_local_nodeid_if_userbridge, &links->self) || !links->self)
		return false;
	auto_release(fclose) FILE *file = fopen(COROSYNC_CONF_PATH, "re");

	if (file)
		corosync_conf_walk_nodes(file, add_corosync_node,
					 &(struct corosync_reader){ links, resolve });
	return links->nr;
}

static void parse_member_address(const struct vcs_message *message, void *links)
{
	struct cluster_node *node = nodelist_find(links, vcs_message_u32(message, VCS_A_NODEID));
	struct sockaddr_storage addr = vcs_message_address(message, VCS_A_ADDRESS);

	if (node && addr.ss_family)
		node->links[0] = link_addr_from_sockaddr(&addr);
}

bool cluster_links_read(struct nodelist *links, struct vcs_client *client, const char *cluster,
			bool resolve)
{
	int err = nodelist_read(links, client, cluster);

	if (err == -EOPNOTSUPP ? !read_from_corosync(links, client, cluster, resolve) : err)
		return false;
	nodelist_drop_tombstones(links);
	/* Even if the nodelist has a new address, a member keeps the one with which it joined. */
	vcs_client_begin(client, VCS_CMD_GET_NODE);
	vcs_client_put_string(client, VCS_A_CLUSTER, cluster);
	vcs_client_dump(client, parse_member_address, links);
	return true;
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
