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

struct remove_args {
	size_t nr;
	uint32_t nodeids[VCS_NODELIST_MAX_NODES];
	/* confirm its fence after a forced change */
	bool to_confirm[VCS_NODELIST_MAX_NODES];
	bool powered_off;
};

static int remove_edit_revoke_votes(struct change *change, struct nodelist *nodelist, void *arg)
{
	const struct remove_args *args = arg;
	struct nodelist_entry *node;
	size_t i;

	for (i = 0; i < args->nr; i++) {
		node = nodelist_find(nodelist, args->nodeids[i]);
		if (!node)
			return vcsctl_fail(VCSCTL_ERROR,
					   "the nodelist of %s has changed; run the command again",
					   change->conf.cluster);
		if (node->state == VCS_NODELIST_ACTIVE)
			node->state = VCS_NODELIST_REMOVED;
		node->votes = 0;
	}
	return VCSCTL_OK;
}

/*
 * The first view after a forced change reports the removed nodes as failed. Returns true if a
 * pending fence was confirmed.
 */
static bool remove_confirm_fence(struct change *change, uint32_t nodeid)
{
	json_t *pending = vcsctl_pending_fences(change->ctl, change->conf.cluster, nodeid);
	size_t nr = json_array_size(pending);

	json_decref(pending);
	if (!nr)
		return false;
	vcsctl_begin(change->ctl, VCS_CMD_FENCE_CONFIRM);
	vcsctl_put(change->ctl, VCS_A_CLUSTER, change->conf.cluster);
	vcsctl_put_node(change->ctl, nodeid);
	return !vcs_client_call(change->ctl->client, NULL, NULL);
}

static bool change_is_quorate(struct change *change)
{
	struct vcs_error e;
	json_t *cluster = vcsctl_get_cluster(change->ctl, change->conf.cluster, &e);
	bool quorate = vcs_json_true(cluster, "quorate");

	json_decref(cluster);
	return quorate;
}

static int remove_edit_tombstone(struct change *change, struct nodelist *nodelist, void *arg)
{
	struct remove_args *args = arg;
	uint32_t nodeid;
	json_t *none;
	size_t i;

	if (args->powered_off && !change_is_quorate(change))
		return CHANGE_RETRY;
	for (i = 0; i < args->nr; i++) {
		nodeid = args->nodeids[i];
		if (change_is_member(change, nodeid)) {
			snprintf(change->wait_reason, sizeof(change->wait_reason),
				 "%s has lost its vote, and will leave once it no longer uses the cluster; unmount its filesystems",
				 change_node_name(change, nodeid));
			return CHANGE_RETRY;
		}
		if (change->was_forced && args->to_confirm[i] &&
		    remove_confirm_fence(change, nodeid))
			args->to_confirm[i] = false;
		if (nodelist_find(nodelist, nodeid)->state == VCS_NODELIST_REMOVED) {
			nodelist_find(nodelist, nodeid)->state = VCS_NODELIST_TOMBSTONE;
			none = json_object();
			change_attach_fence_sections(change, nodelist, nodeid, none);
			json_decref(none);
		}
	}
	return VCSCTL_OK;
}

static bool remove_includes(const struct remove_args *args, uint32_t nodeid)
{
	size_t i;

	for (i = 0; i < args->nr; i++)
		if (args->nodeids[i] == nodeid)
			return true;
	return false;
}

/* --powered-off also covers the nodes that lost their vote earlier. */
static bool is_declared_off(const struct remove_args *args, const struct nodelist_entry *node)
{
	return node->state == VCS_NODELIST_REMOVED || remove_includes(args, node->nodeid);
}

static void remove_print_warning(struct change *change, const struct remove_args *args)
{
	const struct nodelist_entry *node;

	fprintf(stderr, "%s will continue without a majority:\n", change->conf.cluster);
	nodelist_for_each(node, &change->nodelist)
		if (node->state != VCS_NODELIST_TOMBSTONE)
			fprintf(stderr, "  %-20s %s\n", change_node_name(change, node->nodeid),
				is_declared_off(args, node) ?
				"will be POWERED OFF, if its fence device works, and removed" :
				"stays");
	fprintf(stderr,
		"\nIf a removed node keeps running, data will be LOST OR CORRUPTED.\n"
		"This includes any node that was added while this node was down and is not listed.\n"
		"A fence with action=reboot powers a host on again, so disconnect their power.\n"
		"Nothing is powered off if the hosts that are still on could form a quorum.\n");
}

static int remove_prompt_forced(struct change *change, const struct remove_args *args)
{
	static const char expected[] = "all others are off";
	const char *input;
	char line[64];

	vcsctl_need_terminal(change->ctl);
	remove_print_warning(change, args);
	input = vcsctl_prompt("\nType \"all others are off\" to continue: ", line, sizeof(line));
	return input && !strcmp(input, expected) ? VCSCTL_OK :
		vcsctl_fail(VCSCTL_ERROR, "nothing was removed");
}

static int remove_verify_off(struct change *change, const struct remove_args *args)
{
	uint32_t nodeids[VCS_NODELIST_MAX_NODES];
	const struct nodelist_entry *node;
	size_t nr = 0;

	nodelist_for_each(node, &change->nodelist)
		if (is_declared_off(args, node))
			nodeids[nr++] = node->nodeid;
	return override_verify_off(change->ctl, change->conf.path, nodeids, nr);
}

/* A drained node is not a member, so naming a member is most likely a mistake. */
static int remove_prompt_members(struct change *change, const struct remove_args *args)
{
	int ret = VCSCTL_OK;
	uint32_t nodeid;
	size_t i;

	for (i = 0; i < args->nr && !ret; i++) {
		nodeid = args->nodeids[i];
		if (nodelist_find(&change->nodelist, nodeid)->state != VCS_NODELIST_ACTIVE ||
		    !change_is_member(change, nodeid))
			continue;
		fprintf(stderr,
			"%s (node %u) is an active member. Its removal cannot be undone.\n",
			change_node_name(change, nodeid), nodeid);
		vcsctl_need_terminal(change->ctl);
		ret = vcsctl_prompt_nodeid("remove", "removed", nodeid);
	}
	return ret;
}

static void remove_print_next_steps(const struct change *change, const struct remove_args *args)
{
	const char *cluster = change->conf.cluster;
	size_t i;

	for (i = 0; i < args->nr; i++)
		change_printf(change, "Removed %s from %s.\n",
			      change_node_name(change, args->nodeids[i]), cluster);
	change_print_offline(change, 0);
	if (args->powered_off)
		change_printf(change,
			      "Delete " CONF_DIR
			      "/%s.* from each removed host before it runs again.\n"
			      "Otherwise, the removed hosts could form a separate cluster.\n",
			      cluster);
	else
		change_printf(change,
			      "On each removed host, delete the cluster filesystems from /etc/fstab, and run:\n"
			      "  systemctl disable --now vcs-dlmd@%s vcs@%s\n"
			      "  rm " CONF_DIR "/%s.*\n", cluster, cluster, cluster);
	if (!change->conf.no_key)
		change_printf(change,
			      "Removed hosts still know the cluster key. To replace it, run on this node:\n"
			      "  vcsctl key %s\n",
			      cluster);
	if (change->nodelist.two_node)
		change_printf(change,
			      "Two nodes remain; either may continue alone after fencing the other.\n");
}

static int remove_nodes(struct change *change, struct remove_args *args, bool yes)
{
	int ret = VCSCTL_OK;

	if (remove_includes(args, change->nodelist.self))
		return vcsctl_fail(VCSCTL_USAGE,
				   "%s is the local node; run the command on a node that stays in the cluster",
				   change_node_name(change, change->nodelist.self));
	if (!yes)
		ret = args->powered_off ? remove_prompt_forced(change, args) :
					  remove_prompt_members(change, args);
	if (!ret && args->powered_off)
		ret = remove_verify_off(change, args);
	change->force = args->powered_off;
	ret = ret ?: change_apply(change, remove_edit_revoke_votes, args);
	change->force = false;
	ret = ret ?: change_apply(change, remove_edit_tombstone, args);
	if (!ret)
		remove_print_next_steps(change, args);
	return ret;
}

/* The kernel validates a forced change only for nodes that the nodelist could still admit. */
static bool remove_can_confirm(struct nodelist *nodelist, uint32_t nodeid)
{
	return nodelist->config_version % 2 ||
	       nodelist_find(nodelist, nodeid)->state == VCS_NODELIST_ACTIVE;
}

static int remove_main(struct vcsctl *ctl, int argc, char **argv)
{
	static const struct option options[] = {
		{ "powered-off", no_argument, NULL, OPT_OFF },
		{ "yes", no_argument, NULL, 'y' },
		{ 0 }
	};
	struct remove_args args = { 0 };
	struct change change;
	bool yes = false;
	uint32_t nodeid;
	int c;

	while ((c = vcsctl_getopt(ctl, argc, argv, "y", options)) != -1)
		*(c == OPT_OFF ? &args.powered_off : &yes) = true;
	if (optind == argc || argc - optind > VCS_NODELIST_MAX_NODES)
		vcsctl_usage(ctl, "specify the nodes to remove");
	change_open(&change, ctl, argv);
	for (; optind < argc; optind++) {
		nodeid = change_find_node(&change, argv[optind]);
		args.to_confirm[args.nr] = remove_can_confirm(&change.nodelist, nodeid);
		args.nodeids[args.nr++] = nodeid;
	}
	if (!args.nr)
		vcsctl_usage(ctl, "specify the nodes to remove");
	return change_close(&change, remove_nodes(&change, &args, yes));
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
	.run = remove_main,
};
