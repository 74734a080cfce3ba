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
					   "%s has another table by now: type the command again",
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
				 "%s has lost its vote, and leaves when nothing there uses the cluster: unmount on it",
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

	fprintf(stderr, "%s is to continue without a majority:\n", change->conf.cluster);
	agreed_for_each(node, &change->table)
		if (node->standing != VCS_NODELIST_TOMBSTONE)
			fprintf(stderr, "  %-20s %s\n", change_name(change, node->nodeid),
				is_declared_off(removing, node) ?
				"will be POWERED OFF, if its fence device works, and removed" :
				"stays");
	fprintf(stderr,
		"\nIf a removed node keeps running, data is LOST OR CORRUPTED.\n"
		"That includes a host that was added while this one was off, and is not listed.\n"
		"A fence with action=reboot turns a host on again: pull the plugs.\n"
		"Nothing is powered off if the hosts that are on could have a quorum.\n");
}

static int ask(struct change *change, const struct removing *removing)
{
	static const char want[] = "all others are off";
	const char *typed;
	char line[64];

	vcsctl_need_terminal(change->ctl);
	show(change, removing);
	typed = vcsctl_ask("\nType \"all others are off\" to go on: ", line, sizeof(line));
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
			"%s (node %u) is a working member. Its removal cannot be undone.\n",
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
		change_say(change, "%s is no longer a node of %s.\n",
			   change_name(change, removing->nodeids[i]), cluster);
	change_say_absent(change, 0);
	if (removing->off)
		change_say(change,
			   "Remove " CONF_DIR "/%s.* from such a host before it runs again:\n"
			   "out of reach of this node, they could form a cluster.\n", cluster);
	else
		change_say(change,
			   "On such a host, take the filesystems out of /etc/fstab, and type:\n"
			   "  systemctl disable --now vcs-dlmd@%s vcs@%s\n"
			   "  rm " CONF_DIR "/%s.*\n", cluster, cluster, cluster);
	if (!change->conf.no_key)
		change_say(change, "Such a host knows the key, so change that here:\n"
			   "  vcsctl key %s\n", cluster);
	if (change->table.two_node)
		change_say(change,
			   "Of the two that are left each can go on alone, once the other is fenced.\n");
}

static int remove_nodes(struct change *change, struct removing *removing, bool yes)
{
	int ret = VCSCTL_OK;

	if (is_named(removing, change->table.self))
		return vcsctl_fail(VCSCTL_USAGE,
				   "%s is this node: type the command on one that stays",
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
		vcsctl_usage(ctl, "say which nodes are to be removed");
	change_open(&change, ctl, argv);
	for (; optind < argc; optind++) {
		nodeid = change_find(&change, argv[optind]);
		removing.to_confirm[removing.nr] = is_checked(&change.table, nodeid);
		removing.nodeids[removing.nr++] = nodeid;
	}
	if (!removing.nr)
		vcsctl_usage(ctl, "say which nodes are to be removed");
	return change_close(&change, remove_nodes(&change, &removing, yes));
}

const struct vcsctl_cmd cmd_remove = {
	.name = "remove",
	.args = "[CLUSTER] NODE... [--powered-off] [--yes]",
	.summary = "take hosts out of a cluster that runs",
	.options =
"A NODE is a name, an address or a number. Unmount on it first.\n"
"\n"
"      --powered-off     half of the nodes or more are gone for good: state that\n"
"                        all machines are off but the nodes that stay. It is\n"
"                        refused while anything shows that one of them runs,\n"
"                        and tries to POWER them OFF\n"
"  -y, --yes             do not ask; the checks are still made\n",
	.run = run,
};
