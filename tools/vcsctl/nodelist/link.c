// SPDX-License-Identifier: GPL-2.0-only
/* vcsctl link add, link remove and cluster set: change a running cluster's network settings. */
#include <linux/vcs_reserve.h>
#include <string.h>
#include "vcsctl/check/exchange.h"
#include "vcsctl/config/address.h"
#include "vcsctl/probe.h"
#include "nodelist.h"

struct link_add_args {
	unsigned int link;
	size_t nr;
	struct {
		uint32_t nodeid;
		struct link_addr addr;
	} nodes[VCS_NODELIST_MAX_NODES];
};

/*
 * Returns the number of nodes in @args that already have their requested address on @link, or -1 if
 * any of them has a different address on that link.
 */
static int count_addresses_already_on_link(struct nodelist *nodelist,
					   const struct link_add_args *args, unsigned int link)
{
	int matches = 0;

	for (size_t i = 0; i < args->nr; i++) {
		const struct nodelist_entry *node = nodelist_find(nodelist, args->nodes[i].nodeid);

		if (!node || !node->links.addr[link].family)
			continue;
		if (!link_addr_equal(&node->links.addr[link], &args->nodes[i].addr))
			return -1;
		matches++;
	}
	return matches;
}

static int check_address_is_local(struct change *change, const struct link_addr *addr)
{
	struct link_interface interface;
	char text[INET6_ADDRSTRLEN];

	if (link_interface_find(&interface, addr))
		return VCSCTL_OK;
	return vcsctl_fail(VCSCTL_USAGE,
			   "%s is this host, but none of its network interfaces has the address %s; correct the address, or configure it first",
			   get_node_label(change, change->nodelist.self),
			   link_addr_text(addr, text));
}

/*
 * Assign the addresses to the lowest link number that none of the named nodes uses. If an
 * interrupted run of this command has already assigned the addresses to a link, reuse that link.
 */
static int add_link_to_nodelist(struct change *change, struct nodelist *nodelist, void *arg)
{
	struct link_add_args *args = arg;
	struct nodelist_entry *node;
	int best = -1, matches, ret = VCSCTL_OK;

	for (unsigned int link = 1; link < VCS_LINKS_MAX; link++) {
		matches = count_addresses_already_on_link(nodelist, args, link);
		if (matches > best) {
			best = matches;
			args->link = link;
		}
	}
	if (best < 0)
		return vcsctl_fail(VCSCTL_ERROR,
				   "%s already has %d links; remove one with \"vcsctl link remove\"",
				   change->conf.cluster, VCS_LINKS_MAX);
	for (size_t i = 0; i < args->nr && !ret; i++) {
		node = nodelist_find(nodelist, args->nodes[i].nodeid);
		if (!node || node->state == VCS_NODELIST_TOMBSTONE)
			return vcsctl_fail(VCSCTL_ERROR,
					   "%s was removed concurrently; run the command without it",
					   get_node_label(change, args->nodes[i].nodeid));
		ret = set_link_address(change, nodelist, node, args->link, &args->nodes[i].addr);
		if (!ret && node->nodeid == nodelist->self)
			ret = check_address_is_local(change, &args->nodes[i].addr);
	}
	nodelist_for_each(node, nodelist)
		if (!ret && node->links.addr[args->link].family &&
		    node->links.addr[args->link].family != args->nodes->addr.family)
			ret = vcsctl_fail(VCSCTL_USAGE,
					  "link %u would mix IPv4 and IPv6; use one family on all nodes",
					  args->link);
	return ret;
}

static void parse_node_link_arg(struct change *change, struct link_add_args *args, char *text)
{
	char *address = strchr(text, '=');
	uint32_t nodeid;

	if (!address || node_address_parse(&args->nodes[args->nr].addr, address + 1))
		vcsctl_usage(change->ctl, "invalid argument \"%s\"; expected NODE=ADDRESS", text);
	*address = '\0';
	nodeid = resolve_node_or_exit(change, text);
	for (size_t i = 0; i < args->nr; i++)
		if (args->nodes[i].nodeid == nodeid)
			vcsctl_usage(change->ctl, "%s is named twice; add one link at a time",
				     text);
	args->nodes[args->nr++].nodeid = nodeid;
}

static void print_added_link(const struct change *change, unsigned int link)
{
	const struct nodelist_entry *node;

	if (change->nodelist.config_version == change->base_version)
		change_printf(change, "Link %u of %s already has these addresses.\n", link,
			      change->conf.cluster);
	else
		change_printf(change,
			      "Added link %u to %s. Verify it on each node with \"vcsctl check\".\n",
			      link, change->conf.cluster);
	nodelist_for_each(node, &change->nodelist)
		if (node->state == VCS_NODELIST_ACTIVE && !node->links.addr[link].family)
			change_printf(change, "%s has no address on link %u.\n",
				      get_node_label(change, node->nodeid), link);
	report_offline_nodes(change, 0);
}

static int link_add_main(struct vcsctl *ctl, int argc, char **argv)
{
	static const char usage[] = "specify NODE=ADDRESS for each node of the new link";
	struct link_add_args args = { 0 };
	struct change change;
	int ret;

	vcsctl_getopt(ctl, argc, argv, "", NULL);
	if (optind == argc || argc - optind > VCS_NODELIST_MAX_NODES + 1)
		vcsctl_usage(ctl, usage);
	nodelist_change_begin(&change, ctl, argv);
	if (optind == argc || argc - optind > VCS_NODELIST_MAX_NODES)
		vcsctl_usage(ctl, usage);
	while (optind < argc)
		parse_node_link_arg(&change, &args, argv[optind++]);
	ret = nodelist_change_apply(&change, add_link_to_nodelist, &args);
	if (!ret)
		print_added_link(&change, args.link);
	return nodelist_change_end(&change, ret);
}

const struct vcsctl_cmd cmd_link_add = {
	.name = "link add",
	.args = "[CLUSTER] NODE=ADDRESS...",
	.summary = "add a redundant link to a running cluster",
	.options =
"First configure the addresses on the hosts, on a network of their own. Then run\n"
"this command on any member. For example:\n"
"  vcsctl link add node1=198.51.100.1 node2=198.51.100.2 node3=198.51.100.3\n"
"The addresses get the lowest link number that none of the named nodes uses.\n"
"\n",
	.run = link_add_main,
};

/*
 * Returns a bitmap of the links on which @node replies to ping, and which therefore work in both
 * directions.
 */
static unsigned int ping_node_on_all_links(const struct nodelist_entry *node)
{
	unsigned int replied = 0;

	for (unsigned int link = 0; link < VCS_LINKS_MAX; link++)
		if (node->links.state[link] != VCS_LINK_UNKNOWN &&
		    icmp_probe_address(&node->links.addr[link], ICMP_PING_BYTES).replied)
			replied |= 1U << link;
	return replied;
}

static int refuse_to_remove_last_link(struct change *change, uint32_t nodeid, unsigned int link)
{
	return vcsctl_fail(VCSCTL_ERROR,
			   "refused: link %u is the only working link to %s, so removing it would cause a node to be fenced; see \"vcsctl link list\" on both nodes",
			   link, get_node_label(change, nodeid));
}

/*
 * Fail if any node replies to ping on @link but on no other link. The kernel's link states are not
 * enough, because they cover only inbound packets. The pings can take seconds, so they are sent
 * only once, outside the retry loop of nodelist_change_apply().
 */
static int check_another_link_works(struct change *change, unsigned int link)
{
	const struct nodelist_entry *node;

	nodelist_for_each(node, &change->nodelist)
		if (ping_node_on_all_links(node) == 1U << link)
			return refuse_to_remove_last_link(change, node->nodeid, link);
	return VCSCTL_OK;
}

static bool member_has_link(struct change *change, uint32_t nodeid, unsigned int link)
{
	const struct nodelist_entry *node = nodelist_find(&change->nodelist, nodeid);

	return node && node->links.addr[link].family && node_is_in_view(change, nodeid);
}

/*
 * Fail if any node needs @link, for reasons that only that node can see: a fault between two other
 * nodes, or a firewall that blocks only the DLM on the other links.
 */
static int check_no_node_needs_link(struct change *change, unsigned int link)
{
	struct vcs_client *client = change->ctl->client;
	struct digest_exchange exchange;
	struct digest_peer *peer;
	int err;

	digest_exchange_init(&exchange, client, &change->conf, change->nodelist.self);
	err = digest_exchange_query(&exchange);
	if (err)
		return vcsctl_fail(VCSCTL_ERROR, "cannot query the members: %s", strerror(-err));
	for (peer = exchange.peers; peer < exchange.peers + exchange.nr; peer++) {
		if (peer->nodeid == exchange.local)
			peer->needed_links = find_needed_links(client, change->conf.cluster);
		else if (!peer->replied && member_has_link(change, peer->nodeid, link))
			return vcsctl_fail(VCSCTL_ERROR,
					   "refused: cannot check whether %s needs link %u, because it does not reply on link 0. Repair link 0, and make sure that vcs@%s is running on that node",
					   get_node_label(change, peer->nodeid), link,
					   change->conf.cluster);
		if (peer->needed_links & 1U << link)
			return vcsctl_fail(VCSCTL_ERROR,
					   "refused: %s needs link %u for heartbeats or lock traffic, so removing the link could cause a node to be fenced; run \"vcsctl check\" on that node",
					   get_node_label(change, peer->nodeid), link);
	}
	return VCSCTL_OK;
}

static int remove_link_from_nodelist(struct change *change, struct nodelist *nodelist, void *arg)
{
	const unsigned int *link = arg;
	struct nodelist_entry *node;

	nodelist_for_each(node, nodelist) {
		if (link_is_only_working_link(&node->links, *link))
			return refuse_to_remove_last_link(change, node->nodeid, *link);
		node->links.addr[*link] = (struct link_addr){ 0 };
	}
	return VCSCTL_OK;
}

static int link_remove_main(struct vcsctl *ctl, int argc, char **argv)
{
	const struct nodelist_entry *node;
	struct change change;
	bool exists = false;
	unsigned int link;
	int ret;

	vcsctl_getopt(ctl, argc, argv, "", NULL);
	if (optind == argc || argc - optind > 2)
		vcsctl_usage(ctl, "specify one link number to remove; see \"vcsctl link list\"");
	link = vcsctl_parse_number(ctl, "link number", argv[argc - 1], 0, VCS_LINKS_MAX - 1);
	if (!link)
		vcsctl_usage(ctl,
			     "link 0 identifies the nodes and cannot be removed; to change it, see \"vcsctl node set -h\"");
	argv[argc - 1] = NULL;
	nodelist_change_begin(&change, ctl, argv);
	nodelist_for_each(node, &change.nodelist)
		exists |= node->links.addr[link].family;
	if (argv[optind])
		ret = vcsctl_fail(VCSCTL_UNKNOWN, "cluster \"%s\" not found in %s", argv[optind],
				  CONF_DIR);
	else if (!exists)
		ret = vcsctl_fail(VCSCTL_UNKNOWN, "%s has no link %u; see \"vcsctl link list\"",
				  change.conf.cluster, link);
	else
		ret = check_another_link_works(&change, link) ?:
		      check_no_node_needs_link(&change, link) ?:
		      nodelist_change_apply(&change, remove_link_from_nodelist, &link);
	if (!ret) {
		change_printf(&change, "Removed link %u from %s.\n", link, change.conf.cluster);
		report_offline_nodes(&change, 0);
	}
	return nodelist_change_end(&change, ret);
}

const struct vcsctl_cmd cmd_link_remove = {
	.name = "link remove",
	.args = "[CLUSTER] LINK",
	.summary = "remove a redundant link from a running cluster",
	.options =
"LINK is 1, 2 or 3. The command fails if the link is the only working link between\n"
"two nodes, or the only one that carries their locks.\n"
"\n",
	.run = link_remove_main,
};

static int set_timeout_in_nodelist(struct change *change, struct nodelist *nodelist,
				   void *timeout_ms)
{
	(void)change;
	nodelist->failure_timeout_ms = *(uint32_t *)timeout_ms;
	return VCSCTL_OK;
}

/*
 * Returns true if the failure timeout @timeout_ms may be too long for the reservation lease.
 *
 * If @timeout_ms is 0, the timing in NAME.conf applies. Every timing profile is short enough, so
 * the result is then true only if NAME.conf sets the option heartbeat or dead_threshold.
 */
static bool timeout_may_outlast_lease(const struct conf *conf, uint32_t timeout_ms)
{
	for (size_t i = 0; i < conf->nr_options && !timeout_ms; i++)
		if (strstr(conf->options[i].text, "heartbeat=") ||
		    strstr(conf->options[i].text, "dead_threshold="))
			return true;
	return timeout_ms > VCS_RESERVE_DETECTION_MAX_MS;
}

static int cluster_set_main(struct vcsctl *ctl, int argc, char **argv)
{
	static const char key[] = "failure_timeout=";
	uint32_t timeout_ms = 0;
	struct change change;
	const char *value;
	int ret;

	vcsctl_getopt(ctl, argc, argv, "", NULL);
	if (optind == argc || argc - optind > 2 || strncmp(argv[argc - 1], key, strlen(key)))
		vcsctl_usage(ctl,
			     "specify one setting: failure_timeout=MS or failure_timeout=default");
	value = argv[argc - 1] + strlen(key);
	if (strcmp(value, "default"))
		timeout_ms = vcsctl_parse_number(ctl, "number of milliseconds", value, 1,
						 VCS_FAILURE_TIMEOUT_MAX_MS);
	argv[argc - 1] = NULL;
	nodelist_change_begin(&change, ctl, argv);
	if (argv[optind])
		ret = vcsctl_fail(VCSCTL_UNKNOWN, "cluster \"%s\" not found in %s", argv[optind],
				  CONF_DIR);
	else if (change.conf.disks && timeout_may_outlast_lease(&change.conf, timeout_ms))
		ret = vcsctl_fail(VCSCTL_USAGE,
				  "%s fences with reservations, and the watchdog lease limits the failure timeout; specify at most %d ms",
				  change.conf.cluster, VCS_RESERVE_DETECTION_MAX_MS);
	else
		ret = nodelist_change_apply(&change, set_timeout_in_nodelist, &timeout_ms);
	if (!ret && timeout_ms)
		change_printf(&change,
			      "The failure timeout of %s is now %u ms.\n",
			      change.conf.cluster, timeout_ms);
	else if (!ret)
		change_printf(&change, "%s now uses the timing from %s.\n", change.conf.cluster,
			      change.conf.path);
	if (!ret)
		report_offline_nodes(&change, 0);
	return nodelist_change_end(&change, ret);
}

const struct vcsctl_cmd cmd_cluster_set = {
	.name = "cluster set",
	.args = "[CLUSTER] failure_timeout=MS",
	.summary = "change the failure timeout of a running cluster",
	.options =
"A node that is silent on all links for MS milliseconds is evicted and fenced.\n"
"The setting is kept across reboots, and overrides the profile. To return to the\n"
"timing of the configuration file, specify failure_timeout=default.\n"
"\n",
	.run = cluster_set_main,
};
