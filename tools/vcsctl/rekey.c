// SPDX-License-Identifier: GPL-2.0-only
/* vcsctl key: the old and the new key are both accepted until every node has the new key. */
#include "change.h"

static int key_edit_add_new(struct change *change, struct nodelist *nodelist, void *unused)
{
	const struct nodelist_entry *node;

	(void)unused;
	/* A node that is being removed may still be a member, and would receive the new key. */
	nodelist_for_each(node, nodelist)
		if (node->state == VCS_NODELIST_REMOVED)
			return vcsctl_fail(VCSCTL_ERROR,
					   "%s is being removed; complete the removal first with \"vcsctl remove %s %u\"",
					   change_node_name(change, node->nodeid),
					   change->conf.cluster, node->nodeid);
	nodelist->nr_keys = 2;
	return VCSCTL_OK;
}

static int key_edit_drop_old(struct change *change, struct nodelist *nodelist, void *arg)
{
	const bool *force = arg;
	const struct nodelist_entry *node;

	nodelist_for_each(node, nodelist) {
		if (nodelist->nr_keys == 1 || node->state != VCS_NODELIST_ACTIVE ||
		    node->has_stored)
			continue;
		if (change_is_member(change, node->nodeid))
			return CHANGE_RETRY;
		if (!*force)
			return vcsctl_fail(VCSCTL_ERROR,
					   "%s is offline, so the old key is still accepted; run this command again after it has rejoined or been removed, or use --force",
					   change_node_name(change, node->nodeid));
	}
	nodelist->nr_keys = 1;
	return VCSCTL_OK;
}

static int key_main(struct vcsctl *ctl, int argc, char **argv)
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
	change_open(&change, ctl, argv);
	if (optind < argc)
		return change_close(&change, vcsctl_fail(VCSCTL_UNKNOWN,
							 "cluster \"%s\" not found in %s",
							 argv[optind], CONF_DIR));
	/*
	 * Finish any earlier key change first: its key may be known to a node that was removed
	 * since.
	 */
	ret = change_apply(&change, key_edit_drop_old, &force)	    ?:
		      change_apply(&change, key_edit_add_new, NULL) ?:
		      change_apply(&change, key_edit_drop_old, &force);
	if (!ret)
		change_printf(&change, "%s has a new key, and no longer accepts the old one.\n",
			      change.conf.cluster);
	nodelist_for_each(node, &change.nodelist)
		if (!ret && !node->has_stored && node->state == VCS_NODELIST_ACTIVE)
			change_printf(&change,
				      "%s cannot rejoin until it has a current copy of %s.\n",
				      change_node_name(&change, node->nodeid), CONF_DIR);
	return change_close(&change, ret);
}

const struct vcsctl_cmd cmd_key = {
	.name = "key",
	.args = "[CLUSTER] [--force]",
	.summary = "replace the key of a running cluster",
	.options =
"  -f, --force           revoke the old key even if some nodes are offline\n",
	.run = key_main,
};
