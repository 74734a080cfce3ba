// SPDX-License-Identifier: GPL-2.0-only
/* vcsctl check: whether the cluster survives the failure of one link, or of one port of a bond. */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "lib/cluster/corosync_conf.h"
#include "vcsctl/interface.h"
#include "vcsctl/probe.h"
#include "vcsctl/status/status.h"
#include "check.h"

#define DLM_PORT_PROBE_MS	200

/* check.links has VCS_LINKS_MAX entries for each entry of check.nodes. */
struct link_probe {
	struct background task;
	struct link_addr local, peer;
	bool tests_port;
	struct icmp_probe ping;
	bool blocks_port;		/* a connection to the DLM port gets no response */
};

static unsigned int count_links(const struct cluster_node *node)
{
	unsigned int nr = 0;

	for (unsigned int link = 0; link < VCS_LINKS_MAX; link++)
		nr += !!node->links[link].family;
	return nr;
}

static bool cluster_has_redundant_links(const struct conf *conf)
{
	for (size_t i = 0; i < conf->nr_nodes; i++)
		if (count_links(&conf->nodes[i]) > 1)
			return true;
	return false;
}

static void check_bond_failover_time(struct check *check)
{
	uint32_t timeout_ms = vcs_json_int(check->cluster, "failure_timeout_ms");
	struct link_interface interface;
	char advice[BOND_ADVICE_MAX];

	if (link_interface_find(&interface, &check->self->links[0]) &&
	    bond_failover_is_too_slow(interface.name, timeout_ms ?: default_failure_timeout_ms(),
				      advice))
		check_report(check, CHECK_WARN, "links", "%s", advice);
}

static void check_local_interfaces(struct check *check)
{
	struct link_interface interfaces[VCS_LINKS_MAX];
	char address[INET6_ADDRSTRLEN], common[IF_NAMESIZE];
	const struct link_addr *links = check->self->links;
	bool found[VCS_LINKS_MAX];

	for (unsigned int link = 0; link < VCS_LINKS_MAX; link++) {
		found[link] = link_interface_find(&interfaces[link], &links[link]);
		if (links[link].family && !found[link])
			check_report(check, CHECK_WARN, "links",
				     "no interface has %s, the address of link %u; bring that interface up",
				     link_addr_text(&links[link], address), link);
		if (!found[link] || !link)
			continue;
		for (unsigned int other = 0; other < link; other++)
			if (found[other] &&
			    interfaces_overlap(interfaces[other].name, interfaces[link].name,
					       common))
				check_report(check, CHECK_WARN, "links",
					     "links %u and %u both use %s, so they would fail together; give each link an interface of its own",
					     other, link, common);
	}
}

/*
 * Returns true if the ping reply from @addr did not arrive on the interface of @link. Linux answers
 * ARP requests for any local address on any interface, so both links still work if a node's cables
 * are swapped. Each round trip then depends on both switches.
 */
static bool reply_took_another_link(const struct check *check, unsigned int link,
				    const struct link_addr *addr, unsigned int ifindex)
{
	struct link_interface interface;

	return ifindex && link_interface_find(&interface, &check->self->links[link]) &&
	       link_subnet_contains(&interface, addr) && ifindex != if_nametoindex(interface.name);
}

static void *probe_link(void *arg)
{
	struct link_probe *probe = arg;
	struct sockaddr_storage from = link_addr_to_sockaddr(&probe->local);
	struct reach_node node = { .addr = link_addr_to_sockaddr(&probe->peer) };

	probe->ping = icmp_probe_address(&probe->peer, ICMP_PING_BYTES);
	probe->blocks_port = probe->tests_port &&
			     !tcp_probe_reachability(&from, &node, 1, DLM_PORT_PROBE_MS) &&
			     !node.responds;
	return NULL;
}

/* Probe each link that delivers the heartbeats of a node. */
void start_link_probes(struct check *check)
{
	bool has_dlm = !access("/sys/kernel/dlm", F_OK);
	const json_t *node, *link;
	size_t i, j;

	if (!check->self || check->conf->nr_nodes < 2 || !cluster_has_redundant_links(check->conf))
		return;
	check->links = check_alloc(json_array_size(check->nodes) * VCS_LINKS_MAX,
				   sizeof(*check->links));
	json_array_foreach(check->nodes, i, node) {
		uint32_t nodeid = vcs_json_int(node, "nodeid");

		json_array_foreach(json_object_get(node, "links"), j, link) {
			unsigned int number = vcs_json_int(link, "link_number");
			struct link_probe *probe = &check->links[i * VCS_LINKS_MAX + number];

			if (link_is_faulty(link) || !link_is_in_state(link, "up") ||
			    !link_addr_parse(&probe->peer, vcs_json_str(link, "address")))
				continue;
			probe->local = check->self->links[number];
			probe->tests_port =
				has_dlm && number && !conf_node_is_witness(check->conf, nodeid) &&
				!dlm_link_is_in_state(check->cluster, nodeid, number, "blocked");
			background_start(&probe->task, probe_link, probe);
		}
	}
}

static void report_link_probe(struct check *check, const char *name, unsigned int link,
			      const char *address, struct link_probe *probe)
{
	const struct icmp_probe *ping = &probe->ping;
	char interface[IF_NAMESIZE];

	background_wait(&probe->task);
	if (ping->replied && reply_took_another_link(check, link, &probe->peer, ping->ifindex))
		check_report(check, CHECK_WARN, name,
			     "link %u (%s) replies on the wrong interface, %s, so the failure of one switch could get a node fenced. Check both nodes for swapped cables, and give each link a network of its own",
			     link, address, if_indextoname(ping->ifindex, interface) ?: "?");
	else if (probe->blocks_port)
		check_report(check, CHECK_WARN, name,
			     "link %u (%s) drops packets to TCP port %d, so it cannot carry locks; open that port in the firewalls of the link",
			     link, address, REACH_PORT);
}

/*
 * Report the state of the links from @node to this node. If all link states are unknown, print
 * nothing: @node is down, and other checks report that.
 */
static void check_links_from_node(struct check *check, const json_t *node,
				  struct link_probe *probes)
{
	const json_t *links = json_object_get(node, "links"), *link;
	uint32_t nodeid = vcs_json_int(node, "nodeid");
	const char *name = node_label_for_report(check, nodeid);
	unsigned int nr_up = 0, nr_faulty = 0;
	size_t i;

	json_array_foreach(links, i, link) {
		nr_up += link_is_in_state(link, "up");
		nr_faulty += link_is_faulty(link);
	}
	json_array_foreach(links, i, link) {
		int number = vcs_json_int(link, "link_number");

		if (link_is_faulty(link))
			check_report(check, CHECK_WARN, name,
				     "link %d (%s) is %s%s; check its cables and switches, and that UDP port %d is open on that link",
				     number, vcs_json_str(link, "address"),
				     vcs_json_str(link, "link_state"),
				     nr_up == 1 ? ", and only one link is left" : "",
				     check->self->port ?: conf_port(check->conf));
		else if (link_is_in_state(link, "up"))
			report_link_probe(check, name, number, vcs_json_str(link, "address"),
					  &probes[number]);
	}
	if (nr_up == 1 && !nr_faulty)
		check_report(check, CHECK_WARN, name,
			     "shares only one link with this node; add the missing addresses with \"vcsctl link add\"");
	else if (nr_up && !nr_faulty)
		check_report(check, CHECK_OK, name, "%u links are up", nr_up);
}

/*
 * Warn about corosync's passive link mode. In that mode, corosync switches back to a lossy link as
 * soon as a few pings get through, and then loses the totem token.
 */
static void check_corosync_link_mode(struct check *check)
{
	FILE *file = fopen(COROSYNC_CONF_PATH, "re");

	if (!file)
		return;
	if (corosync_conf_has_standby_links(file))
		check_report(check, CHECK_WARN, "links",
			     "corosync uses one link at a time, so packet loss on that link can evict a healthy node; set \"link_mode: active\" in the totem section of %s",
			     COROSYNC_CONF_PATH);
	fclose(file);
}

void check_links(struct check *check)
{
	const json_t *node;
	size_t i;

	if (check->cluster && !strcmp(vcs_json_str(check->cluster, "provider"), "userbridge"))
		check_corosync_link_mode(check);
	if (!check->self || check->conf->nr_nodes < 2)
		return;
	if (count_links(check->self) == 1)
		check_bond_failover_time(check);
	if (!check->links)
		return;
	check_local_interfaces(check);
	json_array_foreach(check->nodes, i, node)
		check_links_from_node(check, node, &check->links[i * VCS_LINKS_MAX]);
	free(check->links);
}
