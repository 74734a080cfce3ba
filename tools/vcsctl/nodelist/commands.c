// SPDX-License-Identifier: GPL-2.0-only
/* vcsctl node add, node remove, node set and key rotate: reconfigure a running cluster. */
#include <string.h>
#include <unistd.h>
#include "lib/fence/conf.h"
#include "lib/cluster/group_members.h"
#include "vcsctl/config/conf.h"
#include "vcsctl/fence/override.h"
#include "vcsctl/node_name.h"
#include "journals.h"
#include "nodelist.h"

struct add_args {
	struct host host;
	uint32_t nodeid;
	uint32_t votes;
	bool is_witness;
	/* The node's sections of fence.conf, or NULL if the node needs none. */
	json_t *fence;
};

/*
 * Choose a node ID that was never used. If the host is already in the nodelist, because the command
 * is being repeated, choose its existing ID.
 */
static int find_or_allocate_nodeid(struct change *change, struct add_args *args)
{
	char address[INET6_ADDRSTRLEN];
	const struct nodelist_entry *node;
	bool has_address, has_name;

	nodelist_for_each(node, &change->nodelist) {
		conf_format_address(node->family, &node->addr, address, sizeof(address));
		has_address = !strcasecmp(address, args->host.address);
		has_name = !strcasecmp(get_node_label(change, node->nodeid), args->host.name);
		if (node->nodeid >= args->nodeid)
			args->nodeid = node->nodeid + 1;
		if (node->state == VCS_NODELIST_TOMBSTONE || (!has_address && !has_name))
			continue;
		if (node->state != VCS_NODELIST_ACTIVE)
			return vcsctl_fail(VCSCTL_ERROR,
					   "%s is being removed; complete the removal first with \"vcsctl node remove %s %u\"",
					   get_node_label(change, node->nodeid),
					   change->conf.cluster, node->nodeid);
		if (!has_address || (!has_name && *args->host.name))
			return vcsctl_fail(VCSCTL_USAGE,
					   "%s already exists with address %s; use \"vcsctl node set\" to change it",
					   get_node_label(change, node->nodeid), address);
		args->nodeid = node->nodeid;
		return VCSCTL_OK;
	}
	if (change->nodelist.nr < VCS_NODELIST_MAX_NODES && args->nodeid)
		return VCSCTL_OK;
	return vcsctl_fail(VCSCTL_ERROR,
			   "%s has no free node ID, or has reached the limit of %d nodes (removed nodes count too); to recreate the nodelist, see admin/nodes.rst in the manual",
			   change->conf.cluster, VCS_NODELIST_MAX_NODES);
}

static uint32_t nodelist_total_votes(const struct nodelist *nodelist)
{
	const struct nodelist_entry *node;
	uint32_t votes = 0;

	nodelist_for_each(node, nodelist)
		votes += node->votes;
	return votes;
}

/* Returns the number of nodes, other than @nodeid, that may mount a filesystem. */
static unsigned int count_other_non_witnesses(const struct change *change, uint32_t nodeid)
{
	const struct nodelist_entry *node;
	unsigned int nr = 0;

	nodelist_for_each(node, &change->nodelist)
		nr += node->state != VCS_NODELIST_TOMBSTONE && node->nodeid != nodeid &&
		      !conf_node_is_witness(&change->conf, node->nodeid);
	return nr;
}

static bool nodelist_uses_link(const struct nodelist *nodelist, unsigned int link)
{
	const struct nodelist_entry *node;

	nodelist_for_each(node, nodelist)
		if (node->links.addr[link].family)
			return true;
	return false;
}

/* Assign the additional addresses of @host to the cluster's links, whose numbers may have gaps. */
static int set_new_node_links(struct change *change, struct nodelist *nodelist,
			      struct nodelist_entry *node, const struct host *host)
{
	const struct link_addr *next = &host->links[1];
	int ret = VCSCTL_OK;

	for (unsigned int link = 1; link < VCS_LINKS_MAX && next->family && !ret; link++)
		if (nodelist_uses_link(nodelist, link))
			ret = set_link_address(change, nodelist, node, link, next++);
	if (!ret && next < host->links + VCS_LINKS_MAX && next->family)
		return vcsctl_fail(VCSCTL_USAGE,
				   "the new node has more addresses than %s has links; add further links with \"vcsctl link add\"",
				   change->conf.cluster);
	return ret;
}

static int add_node_to_nodelist(struct change *change, struct nodelist *nodelist, void *arg)
{
	const struct add_args *args = arg;
	struct nodelist_entry *node = nodelist_find(nodelist, args->nodeid), old;
	int ret;

	if (node) {
		old = *node;
		ret = set_node_address(change, nodelist, node, args->host.address);
		if (!ret && memcmp(&old.addr, &node->addr, sizeof(old.addr)))
			ret = vcsctl_fail(VCSCTL_ERROR,
					  "node ID %u was taken by a node that was added concurrently; run the command again",
					  args->nodeid);
		return ret;
	}
	if (nodelist->nr == VCS_NODELIST_MAX_NODES)
		return vcsctl_fail(VCSCTL_ERROR,
				   "the nodelist is full, because another node was added concurrently");
	node = &nodelist->nodes[nodelist->nr++];
	node->nodeid = args->nodeid;
	node->votes = args->votes;
	node->port = conf_port(&change->conf);
	if (*args->host.name)
		nodelist_user_data_set(nodelist, node->nodeid, "name",
				       json_string(args->host.name));
	if (args->fence)
		attach_fence_sections(change, nodelist, node->nodeid, args->fence);
	return set_node_address(change, nodelist, node, args->host.address) ?:
	       set_new_node_links(change, nodelist, node, &args->host);
}

static void print_new_node_instructions(struct change *change, const struct add_args *args)
{
	const char *cluster = change->conf.cluster;
	const char *host = *args->host.name ? args->host.name : args->host.address;
	uint32_t votes = nodelist_total_votes(&change->nodelist);
	const struct nodelist_entry *node = nodelist_find(&change->nodelist, args->nodeid);
	bool has_fence_conf = !access(change->conf.fence_path, F_OK);
	bool bracket = strchr(host, ':');

	change_printf(change, "Added %s as node %u of %s. Quorum is now %u of %u votes.\n", host,
		      args->nodeid, cluster, change->nodelist.two_node ? 1 : votes / 2 + 1, votes);
	if (args->is_witness)
		change_printf(change, "%s is a witness: it votes, but must not use the storage.\n",
			      host);
	for (unsigned int link = 1; link < VCS_LINKS_MAX; link++)
		if (nodelist_uses_link(&change->nodelist, link) && !node->links.addr[link].family)
			change_printf(change,
				      "%s has no address on link %u. Add one with \"vcsctl link add\".\n",
				      host, link);
	report_offline_nodes(change, args->nodeid);
	if (args->fence && change->conf.no_key)
		change_printf(change,
			      "fence.conf is not distributed without a cluster key; copy it to each node.\n");
	if (node_is_in_view(change, args->nodeid))
		return;
	change_printf(change,
		      "Install the packages on the new node. Then run these commands on this host%s:\n"
		      "  scp -p " CONF_DIR "/%s.* %s%s%s%s%s:" CONF_DIR "/\n"
		      "  ssh %s systemctl enable --now vcs@%s%s%s\n",
		      args->is_witness ? "" : "\n(omit vcs-dlmd if you do not use GFS2)",
		      cluster, has_fence_conf ? change->conf.fence_path : "",
		      has_fence_conf ? " " : "", bracket ? "[" : "", host, bracket ? "]" : "", host,
		      cluster, args->is_witness ? "" : " vcs-dlmd@",
		      args->is_witness ? "" : cluster);
	if (!node->votes)
		change_printf(change,
			      "After it has joined, give it a vote:\n  vcsctl node set %s %s votes=1\n",
			      cluster, host);
	if (has_fence_conf && !args->is_witness)
		change_printf(change, "Test its fence device before putting it into service:\n"
				      "  vcsctl fence test %s %s\n", cluster, host);
}

static int add_node(struct change *change, struct add_args *args)
{
	int ret = find_or_allocate_nodeid(change, args) ?:
		  get_current_fence_sections(change, args->nodeid, &args->fence);

	/*
	 * When adding a node to a one-node cluster, give the new node no vote yet. Otherwise the
	 * existing node would be inquorate until the new node joins.
	 */
	args->votes = nodelist_total_votes(&change->nodelist) > 1;
	args->is_witness = conf_node_is_witness(&change->conf, args->nodeid);
	ret = ret ?: nodelist_change_apply(change, add_node_to_nodelist, args);
	if (!ret && !args->is_witness)
		ret = journals_ensure_count(change->conf.cluster,
					    count_other_non_witnesses(change, args->nodeid) + 1);
	if (!ret)
		print_new_node_instructions(change, args);
	json_decref(args->fence);
	return ret;
}

static int node_add_main(struct vcsctl *ctl, int argc, char **argv)
{
	struct add_args args = { 0 };
	struct change change;
	int ret;

	vcsctl_getopt(ctl, argc, argv, "", NULL);
	if (argc - optind < 1 || argc - optind > 2)
		vcsctl_usage(ctl, "specify exactly one node to add");
	ret = host_parse(argv[argc - 1], &args.host);
	if (ret)
		return ret;
	argv[argc - 1] = NULL;
	nodelist_change_begin(&change, ctl, argv);
	if (argv[optind])
		return nodelist_change_end(&change, vcsctl_fail(VCSCTL_UNKNOWN,
								"cluster \"%s\" not found in %s",
								argv[optind], CONF_DIR));
	return nodelist_change_end(&change, add_node(&change, &args));
}

const struct vcsctl_cmd cmd_node_add = {
	.name = "node add",
	.args = "[CLUSTER] NODE",
	.summary = "add a node to a running cluster",
	.options =
"NODE is a host name, an address, or HOST=ADDRESS. For example, on any member:\n"
"  vcsctl node add alpha node4=192.0.2.4\n"
"If the cluster has several links, append the other addresses after commas.\n"
"First add the node's section to fence.conf on this host. The command copies the\n"
"section to all nodes, and adds journals as needed to each GFS2 filesystem that\n"
"is mounted on this host. For a node that only votes, the section consists of\n"
"the line \"witness = 1\".\n"
"\n",
	.run = node_add_main,
};

/*
 * "vcsctl node remove" takes two nodelist changes (safety.rst, T3). First the node loses its vote
 * and is told to leave. Once the node has left, its nodelist entry becomes a tombstone (a permanent
 * record of the removal), and the node is never fenced again. With --powered-off, the administrator
 * asserts that the node is off, and the first change needs no quorum.
 */

enum { OPT_OFF = 256 };

struct remove_args {
	size_t nr;
	uint32_t nodeids[VCS_NODELIST_MAX_NODES];
	/* For each of @nodeids, whether to confirm its fence once the removal has been forced. */
	bool to_confirm[VCS_NODELIST_MAX_NODES];
	bool powered_off;
	/*
	 * True if a node that is to be removed has no vote and is not in the view. That node may
	 * have an older nodelist, in which it still has a vote.
	 */
	bool may_be_outdated;
};

static int mark_nodes_removed_in_nodelist(struct change *change, struct nodelist *nodelist,
					  void *arg)
{
	const struct remove_args *args = arg;
	struct nodelist_entry *node;
	size_t i;

	for (i = 0; i < args->nr; i++) {
		node = nodelist_find(nodelist, args->nodeids[i]);
		if (!node)
			return vcsctl_fail(VCSCTL_ERROR,
					   "the nodelist of %s was changed concurrently; run the command again",
					   change->conf.cluster);
		if (node->state == VCS_NODELIST_ACTIVE)
			node->state = VCS_NODELIST_REMOVED;
		node->votes = 0;
	}
	return VCSCTL_OK;
}

/*
 * Confirm the fence of a node that was removed with --powered-off. That fence becomes pending when
 * the view after the removal reports the node as failed. Returns true if a fence was confirmed.
 */
static bool confirm_removed_node_fence(struct change *change, uint32_t nodeid)
{
	json_t *pending = vcsctl_incomplete_fences(change->ctl, change->conf.cluster, nodeid);
	size_t nr = json_array_size(pending);

	json_decref(pending);
	if (!nr)
		return false;
	vcsctl_begin_request(change->ctl, VCS_CMD_FENCE_CONFIRM);
	vcsctl_put_string(change->ctl, VCS_A_CLUSTER, change->conf.cluster);
	vcs_client_put_u32(change->ctl->client, VCS_A_NODEID, nodeid);
	return !vcs_client_call(change->ctl->client, NULL, NULL);
}

static int confirm_fences_and_set_tombstones(struct change *change, struct nodelist *nodelist,
					     void *arg)
{
	struct remove_args *args = arg;
	uint32_t nodeid;
	json_t *none;
	size_t i;

	if (args->powered_off && !vcsctl_is_quorate(change->ctl, change->conf.cluster))
		return CHANGE_RETRY;
	for (i = 0; i < args->nr; i++) {
		nodeid = args->nodeids[i];
		if (node_is_in_view(change, nodeid)) {
			snprintf(change->wait_reason, sizeof(change->wait_reason),
				 "%s has lost its vote, but has not left yet; unmount its cluster filesystems and stop its cluster services so that it can leave",
				 get_node_label(change, nodeid));
			return CHANGE_RETRY;
		}
		if (change->was_forced && args->to_confirm[i] &&
		    confirm_removed_node_fence(change, nodeid))
			args->to_confirm[i] = false;
		if (nodelist_find(nodelist, nodeid)->state == VCS_NODELIST_REMOVED) {
			nodelist_find(nodelist, nodeid)->state = VCS_NODELIST_TOMBSTONE;
			none = json_object();
			attach_fence_sections(change, nodelist, nodeid, none);
			json_decref(none);
		}
	}
	return VCSCTL_OK;
}

static bool args_include_node(const struct remove_args *args, uint32_t nodeid)
{
	size_t i;

	for (i = 0; i < args->nr; i++)
		if (args->nodeids[i] == nodeid)
			return true;
	return false;
}

/*
 * Whether --powered-off declares @node to be off. The option covers the nodes on the command line
 * and the nodes that are already being removed.
 */
static bool is_declared_off(const struct remove_args *args, const struct nodelist_entry *node)
{
	return node->state == VCS_NODELIST_REMOVED || args_include_node(args, node->nodeid);
}

static void print_forced_removal_warning(struct change *change, const struct remove_args *args)
{
	const struct nodelist_entry *node;

	fprintf(stderr, "%s will continue without a majority of its current nodes:\n",
		change->conf.cluster);
	nodelist_for_each(node, &change->nodelist)
		if (node->state != VCS_NODELIST_TOMBSTONE)
			fprintf(stderr, "  %-20s %s\n", get_node_label(change, node->nodeid),
				is_declared_off(args, node) ?
				"will be POWERED OFF, if its fence device works, and removed" :
				"stays");
	fprintf(stderr,
		"\nIf a removed node keeps running, data will be LOST OR CORRUPTED.\n"
		"If nodes were added to the cluster while this host was down, they are missing\n"
		"from the list above. They must also be off.\n"
		"Keep the removed hosts powered off until their files in /etc/vcs are deleted.\n"
		"If a fence device reports \"on\" and the missing nodes may have quorum, vcsctl\n"
		"refuses the removal and powers nothing off.\n");
}

static int prompt_for_forced_removal(struct change *change, const struct remove_args *args)
{
	vcsctl_require_terminal(change->ctl);
	print_forced_removal_warning(change, args);
	return prompt_to_confirm_nodes_off();
}

static int verify_and_fence_removed_nodes(struct change *change, const struct remove_args *args)
{
	uint32_t nodeids[VCS_NODELIST_MAX_NODES];
	const struct nodelist_entry *node;
	size_t nr = 0;

	nodelist_for_each(node, &change->nodelist)
		if (is_declared_off(args, node))
			nodeids[nr++] = node->nodeid;
	return override_verify_and_fence(change->ctl, change->conf.path, nodeids, nr);
}

static const char *describe_node_state(struct change *change, uint32_t nodeid)
{
	if (!node_is_in_view(change, nodeid))
		return "is not a member now, but might just be rebooting";
	return vcsctl_is_suspect(change->ctl, change->conf.cluster, nodeid) ?
	       "is not responding" : "is an active member";
}

/* Ask the user to confirm the removal of each node whose removal has not begun yet. */
static int prompt_for_removal(struct change *change, const struct remove_args *args)
{
	int ret = VCSCTL_OK;
	uint32_t nodeid;
	size_t i;

	for (i = 0; i < args->nr && !ret; i++) {
		nodeid = args->nodeids[i];
		if (nodelist_find(&change->nodelist, nodeid)->state != VCS_NODELIST_ACTIVE)
			continue;
		fprintf(stderr, "%s %s. Its removal cannot be undone.\n",
			node_label_with_id(change->ctl, change->conf.path, nodeid),
			describe_node_state(change, nodeid));
		vcsctl_require_terminal(change->ctl);
		ret = prompt_to_confirm_node_name(change->ctl, change->conf.path, nodeid,
						  "remove it", "removed");
	}
	return ret;
}

static void print_removal_instructions(const struct change *change, const struct remove_args *args)
{
	const char *cluster = change->conf.cluster;
	size_t i;

	for (i = 0; i < args->nr; i++)
		change_printf(change, "Removed %s from %s.\n",
			      get_node_label(change, args->nodeids[i]), cluster);
	report_offline_nodes(change, 0);
	if (args->powered_off || args->may_be_outdated)
		change_printf(change,
			      "Delete " CONF_DIR "/%s.* from each removed host before it boots.\n"
			      "Otherwise, the removed hosts could form a separate cluster.\n",
			      cluster);
	else
		change_printf(change,
			      "On each removed host, delete the cluster filesystems from /etc/fstab, and run:\n"
			      "  systemctl disable --now vcs-dlmd@%s vcs@%s\n"
			      "  rm " CONF_DIR "/%s.*\n", cluster, cluster, cluster);
	if (!change->conf.no_key)
		change_printf(change,
			      "Removed hosts still know the cluster key. To replace the key, run on this node:\n"
			      "  vcsctl key rotate %s\n",
			      cluster);
	if (change->nodelist.two_node)
		change_printf(change,
			      "Two nodes remain; either may continue alone after fencing the other.\n");
}

/* Report the nodes that have lost their vote, but whose removal could not be completed. */
static void print_incomplete_removals(const struct change *change, const struct remove_args *args)
{
	const struct nodelist_entry *node;

	nodelist_for_each(node, &change->nodelist)
		if (node->state == VCS_NODELIST_REMOVED && args_include_node(args, node->nodeid))
			fprintf(stderr,
				"The removal of %s is incomplete: the node has no vote and cannot rejoin.\n"
				"Run this command again to finish removing the node from the nodelist.\n",
				get_node_label(change, node->nodeid));
}

static int remove_nodes(struct change *change, struct remove_args *args, bool yes)
{
	int ret = VCSCTL_OK;

	if (args_include_node(args, change->nodelist.self))
		return vcsctl_fail(VCSCTL_USAGE,
				   "%s is the local node; run the command on a node that stays in the cluster",
				   get_node_label(change, change->nodelist.self));
	if (!yes)
		ret = args->powered_off ? prompt_for_forced_removal(change, args) :
					  prompt_for_removal(change, args);
	if (!ret && args->powered_off)
		ret = verify_and_fence_removed_nodes(change, args);
	change->force = args->powered_off;
	ret = ret ?: nodelist_change_apply(change, mark_nodes_removed_in_nodelist, args);
	change->force = false;
	ret = ret ?: nodelist_change_apply(change, confirm_fences_and_set_tombstones, args);
	if (!ret)
		print_removal_instructions(change, args);
	else
		print_incomplete_removals(change, args);
	return ret;
}

/*
 * Decides whether this command may confirm the fence of @nodeid after forcing its removal. Returns
 * true if the node is still active in the nodelist, or if a nodelist change is in progress.
 */
static bool removal_may_confirm_fence(struct nodelist *nodelist, uint32_t nodeid)
{
	return nodelist_change_in_progress(nodelist) ||
	       nodelist_find(nodelist, nodeid)->state == VCS_NODELIST_ACTIVE;
}

static int node_remove_main(struct vcsctl *ctl, int argc, char **argv)
{
	static const struct option options[] = {
		{ "powered-off", no_argument, NULL, OPT_OFF },
		{ "yes", no_argument, NULL, 'y' },
		{ 0 }
	};
	const struct nodelist_entry *node;
	struct remove_args args = { 0 };
	struct change change;
	bool yes = false;
	uint32_t nodeid;
	int c;

	while ((c = vcsctl_getopt(ctl, argc, argv, "y", options)) != -1)
		*(c == OPT_OFF ? &args.powered_off : &yes) = true;
	if (optind == argc || argc - optind > VCS_NODELIST_MAX_NODES)
		vcsctl_usage(ctl, "specify the nodes to remove");
	nodelist_change_begin(&change, ctl, argv);
	for (; optind < argc; optind++) {
		nodeid = resolve_node_or_exit(&change, argv[optind]);
		args.to_confirm[args.nr] = removal_may_confirm_fence(&change.nodelist, nodeid);
		args.nodeids[args.nr++] = nodeid;
		node = nodelist_find(&change.nodelist, nodeid);
		args.may_be_outdated |= !node->votes && !node_is_in_view(&change, nodeid);
	}
	if (!args.nr)
		vcsctl_usage(ctl, "specify the nodes to remove");
	return nodelist_change_end(&change, remove_nodes(&change, &args, yes));
}

const struct vcsctl_cmd cmd_node_remove = {
	.name = "node remove",
	.args = "[CLUSTER] NODE... [--powered-off] [--yes]",
	.summary = "remove nodes from a running cluster",
	.options =
"NODE is a name, an address or a node ID. Unmount GFS2 on that node first.\n"
"\n"
"      --powered-off     use when half or more of the nodes are permanently lost.\n"
"                        You confirm that all nodes are off, except those that\n"
"                        stay in the cluster. If a node to be removed shows\n"
"                        activity, the command fails. Otherwise, it tries to\n"
"                        POWER OFF the nodes before it removes them\n"
"  -y, --yes             do not prompt; the safety checks still run\n",
	.run = node_remove_main,
};

struct set_args {
	uint32_t nodeid;
	bool has_votes;
	uint32_t votes;
	/* The node's new address, or NULL to keep the current address. */
	const char *address;
	bool has_fence;
	json_t *fence;
};

/*
 * A node is outdated if it was missing when quorum was forced, and has not rejoined. Refuse to
 * change any fence device while such a node exists. If the outdated nodes formed their own cluster,
 * they would still use the previous device, which may control another host by then (safety.rst,
 * T5). Even an outdated node's own device must not change, because that device can share fence.conf
 * sections with the devices of other nodes.
 */
static int check_no_node_is_outdated(struct change *change, const struct nodelist *nodelist)
{
	const struct nodelist_entry *node;

	nodelist_for_each(node, nodelist)
		if (node->outdated)
			return vcsctl_fail(VCSCTL_ERROR,
					   "cannot change a fence device until %s has rejoined or is removed, because that node was missing when quorum was forced",
					   get_node_label(change, node->nodeid));
	return VCSCTL_OK;
}

static int update_node_in_nodelist(struct change *change, struct nodelist *nodelist, void *arg)
{
	const struct set_args *args = arg;
	struct nodelist_entry *node = nodelist_find(nodelist, args->nodeid);

	if (!node || node->state != VCS_NODELIST_ACTIVE)
		return vcsctl_fail(VCSCTL_UNKNOWN,
				   "cannot change %s: it has been removed from the nodelist, or is being removed",
				   get_node_label(change, args->nodeid));
	if (args->has_votes)
		node->votes = args->votes;
	if (args->has_fence) {
		if (check_no_node_is_outdated(change, nodelist))
			return VCSCTL_ERROR;
		attach_fence_sections(change, nodelist, node->nodeid, args->fence);
		/* Reset the measured fence delay, because the new device may be slower. */
		nodelist->fence_delay_ms = 0;
	}
	return args->address ? set_node_address(change, nodelist, node, args->address) :
			       VCSCTL_OK;
}

static void parse_node_setting(const struct vcsctl *ctl, struct set_args *args, const char *str)
{
	if (!strncmp(str, "votes=", strlen("votes="))) {
		args->has_votes = true;
		args->votes = vcsctl_parse_number(ctl, "number of votes", strchr(str, '=') + 1,
						  0, 1000);
	} else if (!strncmp(str, "address=", strlen("address="))) {
		args->address = strchr(str, '=') + 1;
	} else if (!strcmp(str, "fence")) {
		args->has_fence = true;
	} else {
		vcsctl_usage(ctl,
			     "invalid setting \"%s\"; expected votes=N, address=ADDRESS or fence",
			     str);
	}
}

static bool node_is_in_any_group(const struct change *change, uint32_t nodeid)
{
	char group[VCS_LISTENER_NAME_MAX + 1];

	return !find_group_of_node(change->conf.cluster, nodeid, group) && *group;
}

static int load_fence_sections(const struct change *change, struct set_args *args)
{
	int ret = get_current_fence_sections(change, args->nodeid, &args->fence);
	const struct conf *conf = &change->conf;

	if (!ret && conf->no_key)
		return vcsctl_fail(VCSCTL_ERROR,
				   "fence.conf is not distributed without a cluster key; copy it to each node");
	if (!ret && !args->fence)
		return vcsctl_fail(VCSCTL_USAGE,
				   "%s has no node sections, so there is nothing to distribute",
				   conf->fence_path);
	if (!ret && conf_node_is_witness(conf, args->nodeid) &&
	    node_is_in_any_group(change, args->nodeid))
		return vcsctl_fail(VCSCTL_ERROR,
				   "%s cannot become a witness, because it is running cluster services, which require a fence device; unmount GFS2, and stop vcs-guestd and shared volume groups on it first",
				   get_node_label(change, args->nodeid));
	return ret;
}

/* Print the fence device settings that were sent to all nodes, so that the user can check them. */
static void print_fence_devices(struct change *change, uint32_t nodeid)
{
	char error[CONFIG_ERROR_MAX];
	struct config *config = config_load(change->conf.fence_path, error);
	struct target *target = config ? config_build_target(config, change->conf.cluster, nodeid) :
					 NULL;
	size_t i, j;

	if (conf_node_is_witness(&change->conf, nodeid))
		change_printf(change,
			      "%s is now a witness, and has no fence device. Restart vcs@%s on it.\n",
			      get_node_label(change, nodeid), change->conf.cluster);
	else
		change_printf(change,
			      "All members now fence %s with the settings from this node:\n",
			      get_node_label(change, nodeid));
	for (i = 0; target && i < target->nr_devices; i++) {
		const struct device *device = &target->devices[i];

		change_printf(change, "  %s plug=%s", device->agent, device->plug);
		for (j = 0; j < device->nr_options; j++)
			if (!device->options[j].secret)
				change_printf(change, " %s=%s", device->options[j].name,
					      device->options[j].value);
		change_printf(change, "\n");
	}
	target_free(target);
	config_free(config);
}

static void print_changed_node_settings(struct change *change, const struct set_args *args)
{
	const char *name = get_node_label(change, args->nodeid);

	if (args->has_votes)
		change_printf(change, "%s now has %u vote%s.\n", name, args->votes,
			      args->votes == 1 ? "" : "s");
	if (args->has_fence)
		print_fence_devices(change, args->nodeid);
	if (args->address)
		change_printf(change, "%s will use address %s the next time it joins.\n", name,
			      args->address);
	if (args->address && node_is_in_view(change, args->nodeid))
		change_printf(change,
			      "On that node: unmount GFS2, stop vcs@%s, change the address, and start the\nservice again.\n",
			      change->conf.cluster);
	report_offline_nodes(change, 0);
}

static int node_set_main(struct vcsctl *ctl, int argc, char **argv)
{
	static const char usage[] =
		"specify a node and at least one new setting: votes=N, address=ADDRESS or fence";
	struct set_args args = { 0 };
	struct change change;
	int ret = VCSCTL_OK;

	vcsctl_getopt(ctl, argc, argv, "", NULL);
	if (argc - optind < 2)
		vcsctl_usage(ctl, usage);
	nodelist_change_begin(&change, ctl, argv);
	if (argc - optind < 2)
		vcsctl_usage(ctl, usage);
	args.nodeid = resolve_node_or_exit(&change, argv[optind]);
	while (++optind < argc)
		parse_node_setting(ctl, &args, argv[optind]);
	if (args.has_fence)
		ret = load_fence_sections(&change, &args);
	ret = ret ?: nodelist_change_apply(&change, update_node_in_nodelist, &args);
	if (!ret)
		print_changed_node_settings(&change, &args);
	json_decref(args.fence);
	return nodelist_change_end(&change, ret);
}

const struct vcsctl_cmd cmd_node_set = {
	.name = "node set",
	.args = "[CLUSTER] NODE [votes=N] [address=ADDRESS] [fence]",
	.summary = "change a node's votes, address or fence device",
	.options =
"NODE is a name, an address or a node ID. The setting \"fence\" copies the node's\n"
"fence configuration from this host to all other nodes: its section of\n"
"fence.conf, the devices that it uses, and the section [default].\n"
"\n",
	.run = node_set_main,
};

/* vcsctl key rotate: both the old and the new key are accepted until every node has the new one. */

static int request_new_cluster_key(struct change *change, struct nodelist *nodelist, void *unused)
{
	const struct nodelist_entry *node;

	(void)unused;
	/* Do not rotate the key while a node is being removed: that node could get the new key. */
	nodelist_for_each(node, nodelist)
		if (node->state == VCS_NODELIST_REMOVED)
			return vcsctl_fail(VCSCTL_ERROR,
					   "%s is being removed; complete the removal first with \"vcsctl node remove %s %u\"",
					   get_node_label(change, node->nodeid),
					   change->conf.cluster, node->nodeid);
	nodelist->nr_keys = 2;
	return VCSCTL_OK;
}

static int drop_old_key_from_nodelist(struct change *change, struct nodelist *nodelist, void *arg)
{
	const bool *force = arg;
	const struct nodelist_entry *node;

	nodelist_for_each(node, nodelist) {
		if (nodelist->nr_keys == 1 || node->state != VCS_NODELIST_ACTIVE ||
		    node->has_stored)
			continue;
		if (node_is_in_view(change, node->nodeid))
			return CHANGE_RETRY;
		if (!*force)
			return vcsctl_fail(VCSCTL_ERROR,
					   "%s is offline, so the cluster still accepts the old key, which that node needs to rejoin. Run this command again after the node has rejoined or been removed. To revoke the old key now, use --force",
					   get_node_label(change, node->nodeid));
	}
	nodelist->nr_keys = 1;
	return VCSCTL_OK;
}

static int key_rotate_main(struct vcsctl *ctl, int argc, char **argv)
{
	static const struct option options[] = {
		{ "force", no_argument, NULL, 'f' },
		{ 0 }
	};
	const struct nodelist_entry *node;
	struct change change;
	bool force = false;
	int ret;

	while (vcsctl_getopt(ctl, argc, argv, "f", options) != -1)
		force = true;
	nodelist_change_begin(&change, ctl, argv);
	if (optind < argc)
		return nodelist_change_end(&change, vcsctl_fail(VCSCTL_UNKNOWN,
								"cluster \"%s\" not found in %s",
								argv[optind], CONF_DIR));
	/*
	 * Complete any interrupted key rotation, then start a new one. The key of the interrupted
	 * rotation cannot be kept, because a node that has since been removed may know that key.
	 */
	ret = nodelist_change_apply(&change, drop_old_key_from_nodelist, &force) ?:
	      nodelist_change_apply(&change, request_new_cluster_key, NULL) ?:
	      nodelist_change_apply(&change, drop_old_key_from_nodelist, &force);
	if (!ret)
		change_printf(&change, "%s has a new key, and no longer accepts the old one.\n",
			      change.conf.cluster);
	nodelist_for_each(node, &change.nodelist)
		if (!ret && !node->has_stored && node->state == VCS_NODELIST_ACTIVE)
			change_printf(&change,
				      "%s cannot rejoin until it has a current copy of %s.\n",
				      get_node_label(&change, node->nodeid), CONF_DIR);
	return nodelist_change_end(&change, ret);
}

const struct vcsctl_cmd cmd_key_rotate = {
	.name = "key rotate",
	.args = "[CLUSTER] [--force]",
	.summary = "replace the key of a running cluster",
	.options =
"  -f, --force           revoke the old key even if some nodes are offline\n",
	.run = key_rotate_main,
};
