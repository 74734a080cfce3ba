// SPDX-License-Identifier: GPL-2.0-only
/* vcsctl link add, link remove and cluster set: change a running cluster's network settings. */
#include <linux/vcs_reserve.h>
#include "lib/cluster/exchange.h"
#include "lib/cluster/links.h"
#include "lib/net/icmp.h"
#include "change.h"
#include "commands.h"

struct new_link {
	unsigned int number;
	struct node_set nodes;
	struct link_addr addrs[VCS_NODELIST_MAX_NODES];		/* of each of @nodes */
};

/* Returns how many nodes already have their new address on @link, or -1 if one has another. */
static int count_addresses_on_link(const struct nodelist *nodelist, const struct new_link *new,
				   unsigned int link)
{
	int matches = 0;

	for (size_t i = 0; i < new->nodes.nr; i++) {
		const struct cluster_node *node = nodelist_find(nodelist, new->nodes.nodeids[i]);

		if (!node || !node->links[link].family)
			continue;
		if (!link_addr_equal(&node->links[link], &new->addrs[i]))
			return -1;
		matches++;
	}
	return matches;
}

/* Use the link that an interrupted run has begun, or the lowest that none of the nodes uses. */
static int add_link(struct change *change, struct nodelist *nodelist, void *arg)
{
	struct link_interface interface;
	struct new_link *new = arg;
	int best = -1;

	for (unsigned int link = 1; link < VCS_LINKS_MAX; link++) {
		int matches = count_addresses_on_link(nodelist, new, link);

		if (matches > best) {
			best = matches;
			new->number = link;
		}
	}
	if (best < 0)
		return vcsctl_fail(VCSCTL_ERROR,
				   "%s already has %d links; remove one with \"vcsctl link remove\"",
				   change->cluster, VCS_LINKS_MAX);
	for (size_t i = 0; i < new->nodes.nr; i++) {
		struct cluster_node *node = nodelist_find(nodelist, new->nodes.nodeids[i]);
		const char *label = change_label(change, new->nodes.nodeids[i]);
		const struct link_addr *addr = &new->addrs[i];

		if (!node || node->state == VCS_NODELIST_TOMBSTONE)
			return vcsctl_fail(VCSCTL_ERROR,
					   "%s was removed concurrently; run the command without it",
					   label);
		if (change_set_address(change, nodelist, node, new->number, addr))
			return VCSCTL_USAGE;
		if (node->nodeid == nodelist->self && !link_interface_find(&interface, addr))
			return vcsctl_fail(VCSCTL_USAGE,
					   "%s is this host, but none of its network interfaces has the address %s; correct the address, or configure it first",
					   label, link_addr_format(addr).text);
	}
	nodelist_for_each(node, nodelist)
		if (node->links[new->number].family &&
		    node->links[new->number].family != new->addrs->family)
			return vcsctl_fail(VCSCTL_USAGE,
					   "link %u would mix IPv4 and IPv6; use one family on all nodes",
					   new->number);
	return VCSCTL_OK;
}

static int link_add_main(struct vcsctl *ctl)
{
	struct new_link new = {};
	struct change change;

	change_begin(&change, ctl);
	for_each_in(arg, ctl->args, ctl->nr_args) {
		char *equals = strchr(*arg, '=');
		struct link_addr addr;

		if (!equals || link_addr_parse_typed(&addr, equals + 1))
			vcsctl_usage(ctl, "invalid argument \"%s\"; expected NODE=ADDRESS", *arg);
		*equals = '\0';
		uint32_t nodeid = change_resolve_node(&change, *arg);

		if (node_set_has(&new.nodes, nodeid))
			vcsctl_usage(ctl, "%s is named twice; add one link at a time", *arg);
		new.addrs[new.nodes.nr] = addr;
		new.nodes.nodeids[new.nodes.nr++] = nodeid;
	}
	int ret = change_apply(&change, add_link, &new);

	if (ret || ctl->json)
		return change_end(&change, ret);
	if (change.nodelist.config_version == change.base_version)
		printf("Link %u of %s already has these addresses.\n", new.number, change.cluster);
	else
		printf("Added link %u to %s. Verify it on each node with \"vcsctl check\".\n",
		       new.number, change.cluster);
	nodelist_for_each(node, &change.nodelist)
		if (node->state == VCS_NODELIST_ACTIVE && !node->links[new.number].family)
			printf("%s has no address on link %u.\n",
			       change_label(&change, node->nodeid), new.number);
	change_report_offline_nodes(&change, 0);
	return change_end(&change, VCSCTL_OK);
}

const struct vcsctl_cmd cmd_link_add = {
	.name = "link add",
	.args = "[CLUSTER] NODE=ADDRESS...",
	.summary = "add a redundant link to a running cluster",
	.about =
"First configure the addresses on the hosts, on a network of their own. Then run\n"
"this command on any member. For example:\n"
"  vcsctl link add node1=198.51.100.1 node2=198.51.100.2 node3=198.51.100.3\n"
"The addresses get the lowest link number that none of the named nodes uses.\n",
	.cluster = CLUSTER_OPTIONAL, .min_args = 1, .max_args = ANY_NUMBER,
	.hint = "specify NODE=ADDRESS for each node of the new link",
	.main = link_add_main,
};

static int refuse_to_remove_last_link(const struct change *change, uint32_t nodeid,
				      unsigned int link)
{
	return vcsctl_fail(VCSCTL_ERROR,
			   "refused: link %u is the only working link to %s, so removing it would cause a node to be fenced; see \"vcsctl link list\" on both nodes",
			   link, change_label(change, nodeid));
}

/*
 * Fail if any node replies to ping on @link but on no other link. The kernel's link states are not
 * enough, because they cover only inbound packets. The pings can take seconds, so they are sent
 * only once, outside the retry loop of change_apply().
 */
static int check_another_link_works(const struct change *change, unsigned int link)
{
	nodelist_for_each(node, &change->nodelist) {
		unsigned int replied = 0;

		for (unsigned int i = 0; i < VCS_LINKS_MAX; i++)
			if (node->link_states[i] != VCS_LINK_UNKNOWN &&
			    icmp_probe_address(&node->links[i], ICMP_PING_BYTES).replied)
				replied |= 1U << i;
		if (replied == 1U << link)
			return refuse_to_remove_last_link(change, node->nodeid, link);
	}
	return VCSCTL_OK;
}

/*
 * Fail if any node needs @link, for reasons that only that node can see: a fault between two other
 * nodes, or a firewall that blocks only the DLM on the other links.
 */
static int check_no_node_needs_link(const struct change *change, unsigned int link)
{
	struct vcs_client *client = change->ctl->client;
	struct digest_exchange exchange;

	digest_exchange_init(&exchange, client, &change->conf, change->nodelist.self);
	int err = digest_exchange_query(&exchange);

	if (err)
		return vcsctl_fail(VCSCTL_ERROR, "cannot query the members: %s", strerror(-err));
	for_each_in(peer, exchange.peers, exchange.nr) {
		const struct cluster_node *node = nodelist_find(&change->nodelist, peer->nodeid);

		if (peer->nodeid == exchange.local)
			peer->needed_links = find_needed_links(client, change->cluster);
		else if (!peer->replied && node && node->links[link].family &&
			 node_is_in_view(change, peer->nodeid))
			return vcsctl_fail(VCSCTL_ERROR,
					   "refused: cannot check whether %s needs link %u, because it does not reply on link 0. Repair link 0, and make sure that vcs@%s is running on that node",
					   change_label(change, peer->nodeid), link,
					   change->cluster);
		if (peer->needed_links & 1U << link)
			return vcsctl_fail(VCSCTL_ERROR,
					   "refused: %s needs link %u for heartbeats or lock traffic, so removing the link could cause a node to be fenced; run \"vcsctl check\" on that node",
					   change_label(change, peer->nodeid), link);
	}
	return VCSCTL_OK;
}

static int remove_link(struct change *change, struct nodelist *nodelist, void *arg)
{
	const unsigned int *link = arg;

	nodelist_for_each(node, nodelist) {
		if (link_is_only_working_link(node, *link))
			return refuse_to_remove_last_link(change, node->nodeid, *link);
		node->links[*link] = (struct link_addr){};
	}
	return VCSCTL_OK;
}

static int link_remove_main(struct vcsctl *ctl)
{
	unsigned int link = vcsctl_parse_number(ctl, "link number", *ctl->args, 0,
						VCS_LINKS_MAX - 1);
	struct change change;
	int ret;

	if (!link)
		vcsctl_usage(ctl,
			     "link 0 identifies the nodes and cannot be removed; to change it, see \"vcsctl node set -h\"");
	change_begin(&change, ctl);
	if (!nodelist_uses_link(&change.nodelist, link))
		ret = vcsctl_fail(VCSCTL_UNKNOWN, "%s has no link %u; see \"vcsctl link list\"",
				  change.cluster, link);
	else
		ret = check_another_link_works(&change, link) ?:
		      check_no_node_needs_link(&change, link) ?:
		      change_apply(&change, remove_link, &link);
	if (!ret) {
		vcsctl_say(ctl, "Removed link %u from %s.\n", link, change.cluster);
		change_report_offline_nodes(&change, 0);
	}
	return change_end(&change, ret);
}

const struct vcsctl_cmd cmd_link_remove = {
	.name = "link remove",
	.args = "[CLUSTER] LINK",
	.summary = "remove a redundant link from a running cluster",
	.about =
"LINK is 1, 2 or 3. The command fails if the link is the only working link between\n"
"two nodes, or the only one that carries their locks.\n",
	.cluster = CLUSTER_OPTIONAL, .min_args = 1, .max_args = 1,
	.hint = "specify one link number to remove; see \"vcsctl link list\"",
	.main = link_remove_main,
};

static int set_timeout(struct change *, struct nodelist *nodelist, void *ms)
{
	nodelist->failure_timeout_ms = *(uint32_t *)ms;
	return VCSCTL_OK;
}

/* If @ms is 0, the timing in NAME.conf applies. Only the profiles are known to be short. */
static bool timeout_may_outlast_lease(const struct conf *conf, uint32_t ms)
{
	return ms ? ms > VCS_RESERVE_DETECTION_MAX_MS :
		    conf_option(conf, "heartbeat") || conf_option(conf, "dead_threshold");
}

static int cluster_set_main(struct vcsctl *ctl)
{
	char *value = *ctl->args;
	struct change change;
	uint32_t ms = 0;
	int ret;

	if (strcmp(strsep(&value, "="), "failure_timeout") || !value)
		vcsctl_usage(ctl, "%s", ctl->cmd->hint);
	if (strcmp(value, "default"))
		ms = vcsctl_parse_number(ctl, "number of milliseconds", value, 1,
					 VCS_FAILURE_TIMEOUT_MAX_MS);
	change_begin(&change, ctl);
	if (change.conf.disks && timeout_may_outlast_lease(&change.conf, ms))
		ret = vcsctl_fail(VCSCTL_USAGE,
				  "%s fences with reservations, and the watchdog lease limits the failure timeout; specify at most %d ms",
				  change.cluster, VCS_RESERVE_DETECTION_MAX_MS);
	else
		ret = change_apply(&change, set_timeout, &ms);
	if (ret || ctl->json)
		return change_end(&change, ret);
	if (ms)
		printf("The failure timeout of %s is now %u ms.\n", change.cluster, ms);
	else
		printf("%s now uses the timing from %s.\n", change.cluster, change.conf.path);
	change_report_offline_nodes(&change, 0);
	return change_end(&change, VCSCTL_OK);
}

const struct vcsctl_cmd cmd_cluster_set = {
	.name = "cluster set",
	.args = "[CLUSTER] failure_timeout=MS",
	.summary = "change the failure timeout of a running cluster",
	.about =
"A node that is silent on all links for MS milliseconds is evicted and fenced.\n"
"The setting is kept across reboots, and overrides the profile. To return to the\n"
"timing of the configuration file, specify failure_timeout=default.\n",
	.cluster = CLUSTER_OPTIONAL, .min_args = 1, .max_args = 1,
	.hint = "specify one setting: failure_timeout=MS or failure_timeout=default",
	.main = cluster_set_main,
};
