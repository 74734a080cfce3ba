// SPDX-License-Identifier: GPL-2.0-only
#include <string.h>
#include <unistd.h>
#include "change.h"
#include "host.h"
#include "journals.h"

struct add_args {
	struct host host;
	uint32_t nodeid;
	uint32_t votes;
	json_t *fence;		/* its fence.conf sections; NULL if it needs none */
};

/* A repeated command reuses the ID of its node. Otherwise, IDs are never reused (T4). */
static int add_choose_nodeid(struct change *change, struct add_args *args)
{
	char address[INET6_ADDRSTRLEN];
	const struct nodelist_entry *node;
	bool has_address, has_name;

	nodelist_for_each(node, &change->nodelist) {
		conf_format_address(node->family, &node->addr, address, sizeof(address));
		has_address = !strcasecmp(address, args->host.address);
		has_name = !strcasecmp(change_node_name(change, node->nodeid), args->host.name);
		if (node->nodeid >= args->nodeid)
			args->nodeid = node->nodeid + 1;
		if (node->state == VCS_NODELIST_TOMBSTONE || (!has_address && !has_name))
			continue;
		if (node->state != VCS_NODELIST_ACTIVE)
			return vcsctl_fail(VCSCTL_ERROR,
					   "%s is being removed; complete the removal first with \"vcsctl remove %s %u\"",
					   change_node_name(change, node->nodeid),
					   change->conf.cluster, node->nodeid);
		if (!has_address || (!has_name && *args->host.name))
			return vcsctl_fail(VCSCTL_USAGE,
					   "%s already exists with address %s; use \"vcsctl set\" to change it",
					   change_node_name(change, node->nodeid), address);
		args->nodeid = node->nodeid;
		return VCSCTL_OK;
	}
	if (change->nodelist.nr < VCS_NODELIST_MAX_NODES && args->nodeid)
		return VCSCTL_OK;
	return vcsctl_fail(VCSCTL_ERROR,
			   "%s has reached the limit of %d nodes, including removed ones, or has no free node ID; see cman.rst on recreating the nodelist",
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

static unsigned int nodelist_count_others(const struct nodelist *nodelist, uint32_t nodeid)
{
	const struct nodelist_entry *node;
	unsigned int nr = 0;

	nodelist_for_each(node, nodelist)
		nr += node->state != VCS_NODELIST_TOMBSTONE && node->nodeid != nodeid;
	return nr;
}

static int add_edit(struct change *change, struct nodelist *nodelist, void *arg)
{
	const struct add_args *args = arg;
	struct nodelist_entry *node = nodelist_find(nodelist, args->nodeid), old;
	int ret;

	if (node) {
		old = *node;
		ret = change_set_address(change, nodelist, node, args->host.address);
		if (!ret && memcmp(&old.addr, &node->addr, sizeof(old.addr)))
			ret = vcsctl_fail(VCSCTL_ERROR,
					  "node %u was added concurrently; run the command again",
					  args->nodeid);
		return ret;
	}
	if (nodelist->nr == VCS_NODELIST_MAX_NODES)
		return vcsctl_fail(VCSCTL_ERROR,
				   "the nodelist is full: another node was added concurrently");
	node = &nodelist->nodes[nodelist->nr++];
	node->nodeid = args->nodeid;
	node->votes = args->votes;
	node->port = conf_port(&change->conf);
	if (*args->host.name)
		nodelist_user_data_set(nodelist, node->nodeid, "name",
				       json_string(args->host.name));
	if (args->fence)
		change_attach_fence_sections(change, nodelist, node->nodeid, args->fence);
	return change_set_address(change, nodelist, node, args->host.address);
}

static void add_print_next_steps(struct change *change, const struct add_args *args)
{
	const char *cluster = change->conf.cluster;
	const char *host = *args->host.name ? args->host.name : args->host.address;
	uint32_t votes = nodelist_total_votes(&change->nodelist);
	bool has_fence_conf = !access(change->conf.fence_path, F_OK);
	bool bracket = strchr(host, ':');

	change_printf(change, "Added %s as node %u of %s. Quorum is now %u of %u votes.\n", host,
		      args->nodeid, cluster, change->nodelist.two_node ? 1 : votes / 2 + 1, votes);
	change_print_offline(change, args->nodeid);
	if (args->fence && change->conf.no_key)
		change_printf(change,
			      "fence.conf is not distributed without a cluster key; copy it to each node.\n");
	if (change_is_member(change, args->nodeid))
		return;
	change_printf(change,
		      "Install the packages on the new node, then run (omit vcs-dlmd without GFS2):\n"
		      "  scp -p " CONF_DIR "/%s.* %s%s%s%s%s:" CONF_DIR "/\n"
		      "  ssh %s systemctl enable --now vcs@%s vcs-dlmd@%s\n",
		      cluster, has_fence_conf ? change->conf.fence_path : "",
		      has_fence_conf ? " " : "", bracket ? "[" : "", host, bracket ? "]" : "", host,
		      cluster, cluster);
	if (!nodelist_find(&change->nodelist, args->nodeid)->votes)
		change_printf(change,
			      "After it has joined, give it a vote:\n  vcsctl set %s %u votes=1\n",
			      cluster, args->nodeid);
	if (has_fence_conf)
		change_printf(change, "Test its fence device before putting it into service:\n"
				      "  vcsctl fence %s %u --test\n", cluster, args->nodeid);
}

static int add_node(struct change *change, struct add_args *args)
{
	int ret = add_choose_nodeid(change, args) ?:
		  change_get_fence_sections(change, args->nodeid, &args->fence);

	/* A second vote would cost a single node its quorum until the new node has joined. */
	args->votes = nodelist_total_votes(&change->nodelist) > 1;
	ret = ret ?: change_apply(change, add_edit, args);
	ret = ret ?: journals_ensure(change->conf.cluster,
				     nodelist_count_others(&change->nodelist, args->nodeid) + 1);
	if (!ret)
		add_print_next_steps(change, args);
	json_decref(args->fence);
	return ret;
}

static int add_main(struct vcsctl *ctl, int argc, char **argv)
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
	change_open(&change, ctl, argv);
	if (argv[optind])
		return change_close(&change, vcsctl_fail(VCSCTL_UNKNOWN,
							 "cluster \"%s\" not found in %s",
							 argv[optind], CONF_DIR));
	return change_close(&change, add_node(&change, &args));
}

const struct vcsctl_cmd cmd_add = {
	.name = "add",
	.args = "[CLUSTER] NODE",
	.summary = "add a node to a running cluster",
	.options =
"NODE is a host name, an address, or HOST=ADDRESS. For example, on any member:\n"
"  vcsctl add alpha node4=192.0.2.4\n"
"Add the node's section to fence.conf on this host first; it is distributed to\n"
"all nodes. Journals are added as needed to each GFS2 filesystem mounted here.\n"
"\n",
	.run = add_main,
};
