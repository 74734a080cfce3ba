// SPDX-License-Identifier: GPL-2.0-only
/*
 * vcsctl remove takes two steps (T3). First the node loses its vote and is notified. Once it has
 * left, it becomes a tombstone and is no longer fenced. --powered-off forces the first step, based
 * on the administrator's assertion.
 */
#include <string.h>
#include "change.h"
#include "override.h"

enum { OPT_OFF = 256 };

struct removing {
	size_t nr;
	uint32_t nodeids[VCS_NODELIST_MAX_NODES];
	/* confirm its fence after a forced change */
	bool to_confirm[VCS_NODELIST_MAX_NODES];
	bool off;
};

static int take_votes(struct change *change, struct agreed *table, void *arg)
{
	const struct removing *removing = arg;
	struct agreed_node *node;
	size_t i;

	for (i = 0; i < removing->nr; i++) {
		node = agreed_node(table, removing->nodeids[i]);
		if (!node)
			return vcsctl_fail(VCSCTL_ERROR,
					   "the nodelist of %s has changed; run the command again",
					   change->conf.cluster);
		if (node->standing == VCS_NODELIST_ACTIVE)
			node->standing = VCS_NODELIST_REMOVED;
		node->votes = 0;
	}
	return VCSCTL_OK;
}

/*
 * The first view after a forced change reports the removed nodes as failed. Returns true if a
 * pending fence was confirmed.
 */
static bool confirm(struct change *change, uint32_t nodeid)
{
	json_t *pending = vcsctl_unsettled(change->ctl, change->conf.cluster, nodeid);
	size_t nr = json_array_size(pending);

	json_decref(pending);
	if (!nr)
		return false;
	vcsctl_begin(change->ctl, VCS_CMD_FENCE_CONFIRM);
	vcsctl_put(change->ctl, VCS_A_CLUSTER, change->conf.cluster);
	vcsctl_put_node(change->ctl, nodeid);
	return !vcs_client_call(change->ctl->client, NULL, NULL);
}

static bool is_quorate(struct change *change)
{
	struct vcs_error e;
	json_t *cluster = vcsctl_get_cluster(change->ctl, change->conf.cluster, &e);
	bool quorate = vcs_json_true(cluster, "quorate");

	json_decref(cluster);
	return quorate;
}

static int forget(struct change *change, struct agreed *table, void *arg)
{
	struct removing *removing = arg;
	uint32_t nodeid;
	json_t *none;
	size_t i;

	if (removing->off && !is_quorate(change))
		return CHANGE_LATER;
	for (i = 0; i < removing->nr; i++) {
		nodeid = removing->nodeids[i];
		if (change_is_member(change, nodeid)) {
			snprintf(change->waits, sizeof(change->waits),
				 "%s has lost its vote, and will leave once it no longer uses the cluster; unmount its filesystems",
				 change_name(change, nodeid));
			return CHANGE_LATER;
		}
		if (change->was_forced && removing->to_confirm[i] && confirm(change, nodeid))
			removing->to_confirm[i] = false;
		if (agreed_node(table, nodeid)->standing == VCS_NODELIST_REMOVED) {
			agreed_node(table, nodeid)->standing = VCS_NODELIST_TOMBSTONE;
			none = json_object();
			change_note_fence(change, table, nodeid, none);
			json_decref(none);
		}
	}
	return VCSCTL_OK;
}

static bool is_named(const struct removing *removing, uint32_t nodeid)
{
	size_t i;

	for (i = 0; i < removing->nr; i++)
		if (removing->nodeids[i] == nodeid)
			return true;
	return false;
}

/* --powered-off also covers the nodes that lost their vote earlier. */
static bool is_declared_off(const struct removing *removing, const struct agreed_node *node)
{
	return node->standing == VCS_NODELIST_REMOVED || is_named(removing, node->nodeid);
}

static void show(struct change *change, const struct removing *removing)
{
	const struct agreed_node *node;

	fprintf(stderr, "%s will continue without a majority:\n", change->conf.cluster);
	agreed_for_each(node, &change->table)
		if (node->standing != VCS_NODELIST_TOMBSTONE)
			fprintf(stderr, "  %-20s %s\n", change_name(change, node->nodeid),
				is_declared_off(removing, node) ?
				"will be POWERED OFF, if its fence device works, and removed" :
				"stays");
	fprintf(stderr,
		"\nIf a removed node keeps running, data will be LOST OR CORRUPTED.\n"
		"This includes any node that was added while this node was down and is not listed.\n"
		"A fence with action=reboot powers a host on again, so disconnect their power.\n"
		"Nothing is powered off if the hosts that are still on could form a quorum.\n");
}

static int ask(struct change *change, const struct removing *removing)
{
	static const char want[] = "all others are off";
	const char *typed;
	char line[64];

	vcsctl_need_terminal(change->ctl);
	show(change, removing);
	typed = vcsctl_ask("\nType \"all others are off\" to continue: ", line, sizeof(line));
	return typed && !strcmp(typed, want) ? VCSCTL_OK :
		vcsctl_fail(VCSCTL_ERROR, "nothing was removed");
}

static int verify_off(struct change *change, const struct removing *removing)
{
	uint32_t nodeids[VCS_NODELIST_MAX_NODES];
	const struct agreed_node *node;
	size_t nr = 0;

	agreed_for_each(node, &change->table)
		if (is_declared_off(removing, node))
			nodeids[nr++] = node->nodeid;
	return override_verify_off(change->ctl, change->conf.path, nodeids, nr);
}

/* A drained node is not a member, so naming a member is most likely a mistake. */
static int confirm_members(struct change *change, const struct removing *removing)
{
	int ret = VCSCTL_OK;
	uint32_t nodeid;
	size_t i;

	for (i = 0; i < removing->nr && !ret; i++) {
		nodeid = removing->nodeids[i];
		if (agreed_node(&change->table, nodeid)->standing != VCS_NODELIST_ACTIVE ||
		    !change_is_member(change, nodeid))
			continue;
		fprintf(stderr,
			"%s (node %u) is an active member. Its removal cannot be undone.\n",
			change_name(change, nodeid), nodeid);
		vcsctl_need_terminal(change->ctl);
		ret = vcsctl_ask_node("remove", "removed", nodeid);
	}
	return ret;
}

static void print_next(const struct change *change, const struct removing *removing)
{
	const char *cluster = change->conf.cluster;
	size_t i;

	for (i = 0; i < removing->nr; i++)
		change_say(change, "Removed %s from %s.\n",
			   change_name(change, removing->nodeids[i]), cluster);
	change_say_absent(change, 0);
	if (removing->off)
		change_say(change,
			   "Delete " CONF_DIR "/%s.* from each removed host before it runs again.\n"
			   "Otherwise, the removed hosts could form a separate cluster.\n",
			   cluster);
	else
		change_say(change,
			   "On each removed host, delete the cluster filesystems from /etc/fstab, and run:\n"
			   "  systemctl disable --now vcs-dlmd@%s vcs@%s\n"
			   "  rm " CONF_DIR "/%s.*\n", cluster, cluster, cluster);
	if (!change->conf.no_key)
		change_say(change,
			   "Removed hosts still know the cluster key. To replace it, run on this node:\n"
			   "  vcsctl key %s\n",
			   cluster);
	if (change->table.two_node)
		change_say(change,
			   "Two nodes remain; either may continue alone after fencing the other.\n");
}

static int remove_nodes(struct change *change, struct removing *removing, bool yes)
{
	int ret = VCSCTL_OK;

	if (is_named(removing, change->table.self))
		return vcsctl_fail(VCSCTL_USAGE,
				   "%s is the local node; run the command on a node that stays in the cluster",
				   change_name(change, change->table.self));
	if (!yes)
		ret = removing->off ? ask(change, removing) : confirm_members(change, removing);
	if (!ret && removing->off)
		ret = verify_off(change, removing);
	change->force = removing->off;
	ret = ret ?: change_make(change, take_votes, removing);
	change->force = false;
	ret = ret ?: change_make(change, forget, removing);
	if (!ret)
		print_next(change, removing);
	return ret;
}

/* The kernel validates a forced change only for nodes that the nodelist could still admit. */
static bool is_checked(struct agreed *table, uint32_t nodeid)
{
	return table->number % 2 || agreed_node(table, nodeid)->standing == VCS_NODELIST_ACTIVE;
}

static int run(struct vcsctl *ctl, int argc, char **argv)
{
	static const struct option options[] = {
		{ "powered-off", no_argument, NULL, OPT_OFF },
		{ "yes", no_argument, NULL, 'y' },
		{ 0 }
	};
	struct removing removing = { 0 };
	struct change change;
	bool yes = false;
	uint32_t nodeid;
	int c;

	while ((c = vcsctl_getopt(ctl, argc, argv, "y", options)) != -1)
		*(c == OPT_OFF ? &removing.off : &yes) = true;
	if (optind == argc || argc - optind > VCS_NODELIST_MAX_NODES)
		vcsctl_usage(ctl, "specify the nodes to remove");
	change_open(&change, ctl, argv);
	for (; optind < argc; optind++) {
		nodeid = change_find(&change, argv[optind]);
		removing.to_confirm[removing.nr] = is_checked(&change.table, nodeid);
		removing.nodeids[removing.nr++] = nodeid;
	}
	if (!removing.nr)
		vcsctl_usage(ctl, "specify the nodes to remove");
	return change_close(&change, remove_nodes(&change, &removing, yes));
}

const struct vcsctl_cmd cmd_remove = {
	.name = "remove",
	.args = "[CLUSTER] NODE... [--powered-off] [--yes]",
	.summary = "remove nodes from a running cluster",
	.options =
"NODE is a name, an address or a node ID. Unmount its filesystems first.\n"
"\n"
"      --powered-off     use when half or more of the nodes are permanently lost.\n"
"                        Asserts that all but the remaining nodes are powered\n"
"                        off, fails if any of them shows activity, and tries to\n"
"                        POWER them OFF\n"
"  -y, --yes             do not prompt; the safety checks still run\n",
	.run = run,
};
