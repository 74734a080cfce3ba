// SPDX-License-Identifier: GPL-2.0-only
#include <string.h>
#include <unistd.h>
#include "change.h"
#include "host.h"
#include "journals.h"

struct adding {
	struct host host;
	uint32_t nodeid;
	uint32_t votes;
	json_t *fence;		/* its fence.conf sections; NULL if it needs none */
};

/* A repeated command reuses the ID of its node. Otherwise, IDs are never reused (T4). */
static int choose_nodeid(struct change *change, struct adding *adding)
{
	char address[INET6_ADDRSTRLEN];
	const struct agreed_node *node;
	bool has_address, has_name;

	agreed_for_each(node, &change->table) {
		conf_address(node->family, &node->addr, address, sizeof(address));
		has_address = !strcasecmp(address, adding->host.address);
		has_name = !strcasecmp(change_name(change, node->nodeid), adding->host.name);
		if (node->nodeid >= adding->nodeid)
			adding->nodeid = node->nodeid + 1;
		if (node->standing == VCS_NODELIST_TOMBSTONE || (!has_address && !has_name))
			continue;
		if (node->standing != VCS_NODELIST_ACTIVE)
			return vcsctl_fail(VCSCTL_ERROR,
					   "%s is being removed; complete the removal first with \"vcsctl remove %s %u\"",
					   change_name(change, node->nodeid), change->conf.cluster,
					   node->nodeid);
		if (!has_address || (!has_name && *adding->host.name))
			return vcsctl_fail(VCSCTL_USAGE,
					   "%s already exists with address %s; use \"vcsctl set\" to change it",
					   change_name(change, node->nodeid), address);
		adding->nodeid = node->nodeid;
		return VCSCTL_OK;
	}
	if (change->table.nr < VCS_NODELIST_MAX_NODES && adding->nodeid)
		return VCSCTL_OK;
	return vcsctl_fail(VCSCTL_ERROR,
			   "%s has reached the limit of %d nodes, including removed ones, or has no free node ID; see cman.rst on recreating the nodelist",
			   change->conf.cluster, VCS_NODELIST_MAX_NODES);
}

static uint32_t count_votes(const struct agreed *table)
{
	const struct agreed_node *node;
	uint32_t votes = 0;

	agreed_for_each(node, table)
		votes += node->votes;
	return votes;
}

static unsigned int count_others(const struct agreed *table, uint32_t nodeid)
{
	const struct agreed_node *node;
	unsigned int nr = 0;

	agreed_for_each(node, table)
		nr += node->standing != VCS_NODELIST_TOMBSTONE && node->nodeid != nodeid;
	return nr;
}

static int edit(struct change *change, struct agreed *table, void *arg)
{
	const struct adding *adding = arg;
	struct agreed_node *node = agreed_node(table, adding->nodeid), was;
	int ret;

	if (node) {
		was = *node;
		ret = change_address(change, table, node, adding->host.address);
		if (!ret && memcmp(&was.addr, &node->addr, sizeof(was.addr)))
			ret = vcsctl_fail(VCSCTL_ERROR,
					  "node %u was added concurrently; run the command again",
					  adding->nodeid);
		return ret;
	}
	if (table->nr == VCS_NODELIST_MAX_NODES)
		return vcsctl_fail(VCSCTL_ERROR,
				   "the nodelist is full: another node was added concurrently");
	node = &table->nodes[table->nr++];
	node->nodeid = adding->nodeid;
	node->votes = adding->votes;
	node->port = conf_port(&change->conf);
	if (*adding->host.name)
		agreed_note_set(table, node->nodeid, "name", json_string(adding->host.name));
	if (adding->fence)
		change_note_fence(change, table, node->nodeid, adding->fence);
	return change_address(change, table, node, adding->host.address);
}

static void print_next(struct change *change, const struct adding *adding)
{
	const char *cluster = change->conf.cluster;
	const char *host = *adding->host.name ? adding->host.name : adding->host.address;
	uint32_t votes = count_votes(&change->table);
	bool fences = !access(change->conf.fence_path, F_OK);
	bool bracket = strchr(host, ':');

	change_say(change, "Added %s as node %u of %s. Quorum is now %u of %u votes.\n", host,
		   adding->nodeid, cluster, change->table.two_node ? 1 : votes / 2 + 1, votes);
	change_say_absent(change, adding->nodeid);
	if (adding->fence && change->conf.no_key)
		change_say(change,
			   "fence.conf is not distributed without a cluster key; copy it to each node.\n");
	if (change_is_member(change, adding->nodeid))
		return;
	change_say(change,
		   "Install the packages on the new node, then run (omit vcs-dlmd without GFS2):\n"
		   "  scp -p " CONF_DIR "/%s.* %s%s%s%s%s:" CONF_DIR "/\n"
		   "  ssh %s systemctl enable --now vcs@%s vcs-dlmd@%s\n",
		   cluster, fences ? change->conf.fence_path : "", fences ? " " : "",
		   bracket ? "[" : "", host, bracket ? "]" : "", host, cluster, cluster);
	if (!agreed_node(&change->table, adding->nodeid)->votes)
		change_say(change,
			   "After it has joined, give it a vote:\n  vcsctl set %s %u votes=1\n",
			   cluster, adding->nodeid);
	if (fences)
		change_say(change, "Test its fence device before putting it into service:\n"
				   "  vcsctl fence %s %u --test\n", cluster, adding->nodeid);
}

static int add(struct change *change, struct adding *adding)
{
	int ret = choose_nodeid(change, adding) ?:
		  change_get_fence(change, adding->nodeid, &adding->fence);

	/* A second vote would cost a single node its quorum until the new node has joined. */
	adding->votes = count_votes(&change->table) > 1;
	ret = ret ?: change_make(change, edit, adding);
	ret = ret ?: journals_ensure(change->conf.cluster,
				     count_others(&change->table, adding->nodeid) + 1);
	if (!ret)
		print_next(change, adding);
	json_decref(adding->fence);
	return ret;
}

static int run(struct vcsctl *ctl, int argc, char **argv)
{
	struct adding adding = { 0 };
	struct change change;
	int ret;

	vcsctl_getopt(ctl, argc, argv, "", NULL);
	if (argc - optind < 1 || argc - optind > 2)
		vcsctl_usage(ctl, "specify exactly one node to add");
	ret = host_parse(argv[argc - 1], &adding.host);
	if (ret)
		return ret;
	argv[argc - 1] = NULL;
	change_open(&change, ctl, argv);
	if (argv[optind])
		return change_close(&change, vcsctl_fail(VCSCTL_UNKNOWN,
							 "cluster \"%s\" not found in %s",
							 argv[optind], CONF_DIR));
	return change_close(&change, add(&change, &adding));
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
	.run = run,
};
