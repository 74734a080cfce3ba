// SPDX-License-Identifier: GPL-2.0-only
/* vcsctl node add, node set and key rotate: reconfigure a running cluster. */
#include "../../../include/vcs_quorum.h"
#include "lib/cluster/conf_fence.h"
#include "lib/cluster/group_members.h"
#include "lib/fence/conf.h"
#include "change.h"
#include "commands.h"
#include "journals.h"

#define FENCE_CONF_NEEDS_KEY \
	"fence.conf is not distributed without a cluster key; copy it to each node"

/* What a command wants for a node. */
struct wanted {
	struct cluster_node node;	/* without an address, "node set" keeps the current one */
	bool has_votes;
	json_t *fence;			/* its sections of fence.conf, or NULL */
};

static int export_fence_sections(struct change *change, struct wanted *wanted)
{
	if (!nodelist_is_stored(&change->nodelist))
		return vcsctl_fail(VCSCTL_ERROR,
				   "fence.conf on this host may be outdated, because the latest cluster configuration has not been written to /etc/vcs; see \"systemctl status vcs@%s\"",
				   change->cluster);
	return conf_report(&change->conf, fence_sections_export(&change->conf, wanted->node.nodeid,
								&wanted->fence));
}

static int fail_being_removed(const struct change *change, uint32_t nodeid)
{
	return vcsctl_fail(VCSCTL_ERROR,
			   "%s is being removed; complete the removal first with \"vcsctl node remove %s %u\"",
			   change_label(change, nodeid), change->cluster, nodeid);
}

/* Choose a node ID that was never used or, if the command is being repeated, the existing one. */
static int choose_nodeid(const struct change *change, struct cluster_node *new)
{
	nodelist_for_each(node, &change->nodelist) {
		const char *label = change_label(change, node->nodeid);
		bool has_address = link_addr_equal(node->links, new->links);
		bool has_name = !strcasecmp(label, new->name);

		if (node->nodeid >= new->nodeid)
			new->nodeid = node->nodeid + 1;
		if (node->state == VCS_NODELIST_TOMBSTONE || (!has_address && !has_name))
			continue;
		if (node->state != VCS_NODELIST_ACTIVE)
			return fail_being_removed(change, node->nodeid);
		if (!has_address || (!has_name && *new->name))
			return vcsctl_fail(VCSCTL_USAGE,
					   "%s already exists with address %s; use \"vcsctl node set\" to change it",
					   label, link_addr_format(node->links).text);
		new->nodeid = node->nodeid;
		return VCSCTL_OK;
	}
	if (change->nodelist.nr < VCS_NODELIST_MAX_NODES && new->nodeid)
		return VCSCTL_OK;
	return vcsctl_fail(VCSCTL_ERROR,
			   "%s has no free node ID, or has reached the limit of %d nodes (removed nodes count too); to recreate the nodelist, see admin/nodes.rst in the manual",
			   change->cluster, VCS_NODELIST_MAX_NODES);
}

static int add_node(struct change *change, struct nodelist *nodelist, void *arg)
{
	const struct wanted *wanted = arg;
	const struct cluster_node *new = &wanted->node;
	struct cluster_node *node = nodelist_find(nodelist, new->nodeid);
	const struct link_addr *next = new->links;
	int ret = VCSCTL_OK;

	if (node)
		return link_addr_equal(node->links, new->links) ? VCSCTL_OK :
		       vcsctl_fail(VCSCTL_ERROR,
				   "node ID %u was taken by a node that was added concurrently; run the command again",
				   new->nodeid);
	if (nodelist->nr == VCS_NODELIST_MAX_NODES)
		return vcsctl_fail(VCSCTL_ERROR,
				   "the nodelist is full, because another node was added concurrently");
	node = &nodelist->nodes[nodelist->nr++];
	*node = (struct cluster_node){ new->nodeid, new->votes, .port = conf_port(&change->conf) };
	if (*new->name)
		nodelist_set_name(nodelist, node, new->name);
	if (wanted->fence)
		change_attach_fence_sections(change, nodelist, node->nodeid, wanted->fence);
	/* The numbers of the cluster's links may have gaps. */
	for (unsigned int link = 0; link < VCS_LINKS_MAX && next->family && !ret; link++)
		if (nodelist_uses_link(nodelist, link))
			ret = change_set_address(change, nodelist, node, link, next++);
	if (!ret && next < new->links + VCS_LINKS_MAX && next->family)
		return vcsctl_fail(VCSCTL_USAGE,
				   "the new node has more addresses than %s has links; add further links with \"vcsctl link add\"",
				   change->cluster);
	return ret;
}

static void print_new_node(const struct change *change, const struct wanted *wanted,
			   bool is_witness)
{
	const struct nodelist *nodelist = &change->nodelist;
	const struct cluster_node *node = nodelist_find(nodelist, wanted->node.nodeid);
	struct address_text address = link_addr_format(node->links);
	const char *host = *wanted->node.name ? wanted->node.name : address.text;
	const char *cluster = change->cluster;
	bool has_fence_conf = !access(change->conf.fence_path, F_OK), is_ipv6 = strchr(host, ':');
	uint32_t votes = nodelist_votes(nodelist);

	printf("Added %s as node %u of %s. Quorum is now %u of %u votes.\n", host, node->nodeid,
	       cluster, vcs_quorum_votes(votes, nodelist->two_node), votes);
	if (is_witness)
		printf("%s is a witness: it votes, but must not use the storage.\n", host);
	for (unsigned int link = 1; link < VCS_LINKS_MAX; link++)
		if (nodelist_uses_link(nodelist, link) && !node->links[link].family)
			printf("%s has no address on link %u. Add one with \"vcsctl link add\".\n",
			       host, link);
	change_report_offline_nodes(change, node->nodeid);
	if (wanted->fence && change->conf.no_key)
		puts(FENCE_CONF_NEEDS_KEY ".");
	if (node_is_in_view(change, node->nodeid))
		return;
	printf("Install the packages on the new node. Then run these commands on this host%s:\n"
	       "  scp -p " CONF_DIR "/%s.* %s%s%s%s%s:" CONF_DIR "/\n"
	       "  ssh %s systemctl enable --now vcs@%s%s%s\n",
	       is_witness ? "" : "\n(omit vcs-dlmd if you do not use GFS2)",
	       cluster, has_fence_conf ? change->conf.fence_path : "", has_fence_conf ? " " : "",
	       is_ipv6 ? "[" : "", host, is_ipv6 ? "]" : "",
	       host, cluster, is_witness ? "" : " vcs-dlmd@", is_witness ? "" : cluster);
	if (!node->votes)
		printf("After it has joined, give it a vote:\n  vcsctl node set %s %s votes=1\n",
		       cluster, host);
	if (has_fence_conf && !is_witness)
		printf("Test its fence device before putting it into service:\n"
		       "  vcsctl fence test %s %s\n", cluster, host);
}

static int node_add_main(struct vcsctl *ctl)
{
	struct wanted wanted = {};
	int ret = host_parse(*ctl->args, &wanted.node);
	unsigned int nr_journals = 0;
	struct change change;

	if (ret)
		return ret;
	change_begin(&change, ctl);
	/* If the new node had a vote, a single node would be inquorate until that one joins. */
	wanted.node.votes = nodelist_votes(&change.nodelist) > 1;
	ret = choose_nodeid(&change, &wanted.node) ?: export_fence_sections(&change, &wanted) ?:
	      change_apply(&change, add_node, &wanted);
	bool is_witness = conf_node_is_witness(&change.conf, wanted.node.nodeid);

	nodelist_for_each(node, &change.nodelist)
		nr_journals += node->state != VCS_NODELIST_TOMBSTONE &&
			       !conf_node_is_witness(&change.conf, node->nodeid);
	if (!ret && !is_witness)
		ret = journals_ensure_count(change.cluster, nr_journals);
	if (!ret && !ctl->json)
		print_new_node(&change, &wanted, is_witness);
	json_decref(wanted.fence);
	return change_end(&change, ret);
}

const struct vcsctl_cmd cmd_node_add = {
	.name = "node add",
	.args = "[CLUSTER] NODE",
	.summary = "add a node to a running cluster",
	.about =
"NODE is a host name, an address, or HOST=ADDRESS. For example, on any member:\n"
"  vcsctl node add alpha node4=192.0.2.4\n"
"If the cluster has several links, append the other addresses after commas.\n"
"First add the node's section to fence.conf on this host. The command copies the\n"
"section to all nodes, and adds journals as needed to each GFS2 filesystem that\n"
"is mounted on this host. For a node that only votes, the section consists of\n"
"the line \"witness = 1\".\n",
	.cluster = CLUSTER_OPTIONAL,
	.min_args = 1, .max_args = 1, .hint = "specify exactly one node to add",
	.main = node_add_main,
};

static int update_node(struct change *change, struct nodelist *nodelist, void *arg)
{
	const struct wanted *wanted = arg;
	struct cluster_node *node = nodelist_find(nodelist, wanted->node.nodeid);

	if (!node || node->state != VCS_NODELIST_ACTIVE)
		return vcsctl_fail(VCSCTL_UNKNOWN,
				   "cannot change %s: it has been removed from the nodelist, or is being removed",
				   change_label(change, wanted->node.nodeid));
	if (wanted->has_votes)
		node->votes = wanted->node.votes;
	if (wanted->fence) {
		/*
		 * If outdated nodes formed their own cluster, they would still use the previous
		 * device, which may control another host by then (safety.rst, T5). Even an outdated
		 * node's own device must not change, because it can share sections with others.
		 */
		nodelist_for_each(other, nodelist)
			if (other->outdated)
				return vcsctl_fail(VCSCTL_ERROR,
						   "cannot change a fence device until %s has rejoined or is removed, because that node was missing when quorum was forced",
						   change_label(change, other->nodeid));
		change_attach_fence_sections(change, nodelist, node->nodeid, wanted->fence);
		/* The measured delay no longer holds, because the new device may be slower. */
		nodelist->fence_delay_ms = 0;
	}
	if (!wanted->node.links->family)
		return VCSCTL_OK;
	return change_set_address(change, nodelist, node, 0, wanted->node.links);
}

static int want_local_fence_sections(struct change *change, struct wanted *wanted)
{
	char group[VCS_LISTENER_NAME_MAX + 1];
	uint32_t nodeid = wanted->node.nodeid;
	int ret = export_fence_sections(change, wanted);

	if (ret)
		return ret;
	if (change->conf.no_key)
		return vcsctl_fail(VCSCTL_ERROR, FENCE_CONF_NEEDS_KEY);
	if (!wanted->fence)
		return vcsctl_fail(VCSCTL_USAGE,
				   "%s has no node sections, so there is nothing to distribute",
				   change->conf.fence_path);
	if (conf_node_is_witness(&change->conf, nodeid) &&
	    !find_group_of_node(change->cluster, nodeid, group) && *group)
		return vcsctl_fail(VCSCTL_ERROR,
				   "%s cannot become a witness, because it is running cluster services, which require a fence device; unmount GFS2, and stop vcs-guestd and shared volume groups on it first",
				   change_label(change, nodeid));
	return VCSCTL_OK;
}

static int parse_setting(struct change *change, const char *text, struct wanted *wanted)
{
	const char *value = (strchr(text, '=') ?: "=") + 1;

	if (!strcmp(text, "fence"))
		return want_local_fence_sections(change, wanted);
	if (strstr(text, "address=") == text)
		return host_parse_address(value, wanted->node.links);
	if (strstr(text, "votes=") != text)
		vcsctl_usage(change->ctl,
			     "invalid setting \"%s\"; expected votes=N, address=ADDRESS or fence",
			     text);
	wanted->has_votes = true;
	wanted->node.votes = vcsctl_parse_number(change->ctl, "number of votes", value, 0, 1000);
	return VCSCTL_OK;
}

/* Print the settings that were sent to all nodes, so that the user can check them. */
static void print_fence_devices(const struct change *change, uint32_t nodeid)
{
	const char *label = change_label(change, nodeid);
	char error[CONFIG_ERROR_MAX];
	auto_release(config_free) struct config *config =
		config_load(change->conf.fence_path, error);
	auto_release(target_free) struct target *target =
		config ? config_build_target(config, change->cluster, nodeid) : NULL;

	if (conf_node_is_witness(&change->conf, nodeid))
		printf("%s is now a witness, and has no fence device. Restart vcs@%s on it.\n",
		       label, change->cluster);
	else
		printf("All members now fence %s with the settings from this node:\n", label);
	for (size_t i = 0; target && i < target->nr_devices; i++) {
		const struct device *device = &target->devices[i];

		printf("  %s plug=%s", device->agent, device->plug);
		for_each_in(option, device->options, device->nr_options)
			if (!option->secret)
				printf(" %s=%s", option->name, option->value);
		putchar('\n');
	}
}

static void print_settings(const struct change *change, const struct wanted *wanted)
{
	const struct cluster_node *node = &wanted->node;
	const char *label = change_label(change, node->nodeid);

	if (wanted->has_votes)
		printf("%s now has %u vote%s.\n", label, node->votes, node->votes == 1 ? "" : "s");
	if (wanted->fence)
		print_fence_devices(change, node->nodeid);
	if (node->links->family)
		printf("%s will use address %s the next time it joins.\n", label,
		       link_addr_format(node->links).text);
	if (node->links->family && node_is_in_view(change, node->nodeid))
		printf("On that node: unmount GFS2, stop vcs@%s, change the address, %s\n",
		       change->cluster, "and start the\nservice again.");
	change_report_offline_nodes(change, 0);
}

static int node_set_main(struct vcsctl *ctl)
{
	struct wanted wanted = {};
	struct change change;
	int ret = VCSCTL_OK;

	change_begin(&change, ctl);
	wanted.node.nodeid = change_resolve_node(&change, *ctl->args);
	for (int i = 1; i < ctl->nr_args && !ret; i++)
		ret = parse_setting(&change, ctl->args[i], &wanted);
	ret = ret ?: change_apply(&change, update_node, &wanted);
	if (!ret && !ctl->json)
		print_settings(&change, &wanted);
	json_decref(wanted.fence);
	return change_end(&change, ret);
}

const struct vcsctl_cmd cmd_node_set = {
	.name = "node set",
	.args = "[CLUSTER] NODE [votes=N] [address=ADDRESS] [fence]",
	.summary = "change a node's votes, address or fence device",
	.about =
"NODE is a name, an address or a node ID. The setting \"fence\" copies the node's\n"
"fence configuration from this host to all other nodes: its section of\n"
"fence.conf, the devices that it uses, and the section [default].\n",
	.cluster = CLUSTER_OPTIONAL, .min_args = 2, .max_args = ANY_NUMBER,
	.hint = "specify a node and at least one new setting: votes=N, address=ADDRESS or fence",
	.main = node_set_main,
};

/* vcsctl key rotate: both the old and the new key are accepted until every node has the new one. */

static bool force_option;

static int add_new_key(struct change *change, struct nodelist *nodelist, void *)
{
	/* A node that is being removed could get the new key. */
	nodelist_for_each(node, nodelist)
		if (node->state == VCS_NODELIST_REMOVED)
			return fail_being_removed(change, node->nodeid);
	nodelist->nr_keys = 2;
	return VCSCTL_OK;
}

static int drop_old_key(struct change *change, struct nodelist *nodelist, void *)
{
	nodelist_for_each(node, nodelist) {
		if (nodelist->nr_keys == 1 || node->state != VCS_NODELIST_ACTIVE ||
		    node->has_stored)
			continue;
		if (node_is_in_view(change, node->nodeid))
			return CHANGE_RETRY;
		if (!force_option)
			return vcsctl_fail(VCSCTL_ERROR,
					   "%s is offline, so the cluster still accepts the old key, which that node needs to rejoin. Run this command again after the node has rejoined or been removed. To revoke the old key now, use --force",
					   change_label(change, node->nodeid));
	}
	nodelist->nr_keys = 1;
	return VCSCTL_OK;
}

static int key_rotate_main(struct vcsctl *ctl)
{
	struct change change;

	change_begin(&change, ctl);
	/*
	 * Complete any interrupted key rotation, then start a new one. The key of the interrupted
	 * rotation cannot be kept, because a node that has since been removed may know that key.
	 */
	int ret = change_apply(&change, drop_old_key, NULL) ?:
		  change_apply(&change, add_new_key, NULL) ?:
		  change_apply(&change, drop_old_key, NULL);

	if (!ret)
		vcsctl_say(ctl, "%s has a new key, and no longer accepts the old one.\n",
			   change.cluster);
	nodelist_for_each(node, &change.nodelist)
		if (!ret && !node->has_stored && node->state == VCS_NODELIST_ACTIVE)
			vcsctl_say(ctl, "%s cannot rejoin until it has a current copy of %s.\n",
				   change_label(&change, node->nodeid), CONF_DIR);
	return change_end(&change, ret);
}

const struct vcsctl_cmd cmd_key_rotate = {
	.name = "key rotate",
	.args = "[CLUSTER] [--force]",
	.summary = "replace the key of a running cluster",
	.flags = {
		{ "force", 'f', .flag = &force_option,
		  .help = "revoke the old key even if some nodes are offline" },
	},
	.cluster = CLUSTER_OPTIONAL,
	.main = key_rotate_main,
};
