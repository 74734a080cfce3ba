// SPDX-License-Identifier: GPL-2.0-only
/*
 * vcsctl quorum force: continue without a majority, after the missing nodes have been powered off.
 *
 * The command forces a nodelist in which the missing nodes have no votes. Unlike removed nodes, the
 * missing nodes can rejoin. The missing nodes may also come back as a separate partition. Their old
 * nodelist still lists the surviving nodes, so they then fence the survivors before writing to the
 * storage. A fenced survivor does not rejoin as long as the missing nodes could be running their
 * own cluster (safety.rst, T5).
 */
#include <poll.h>
#include <string.h>
#include "lib/sys/clock.h"
#include "vcsctl/fence/override.h"
#include "vcsctl/node_name.h"
#include "nodelist.h"

#define POLL_MS	100

struct missing_nodes {
	size_t nr;
	uint32_t nodeids[VCS_NODELIST_MAX_NODES];
	uint32_t votes[VCS_NODELIST_MAX_NODES];	/* each node's votes before this command */
	/*
	 * A snapshot of the members and the pending fences, taken before the missing nodes were
	 * verified to be off. Only the incarnations in the snapshot may be confirmed as fenced,
	 * because a node may boot again at any time.
	 */
	json_t *incarnations;
};

static bool is_declared_off(const struct missing_nodes *missing, uint32_t nodeid)
{
	for (size_t i = 0; i < missing->nr; i++)
		if (missing->nodeids[i] == nodeid)
			return true;
	return false;
}

static bool node_sends_heartbeats(const struct nodelist_entry *node)
{
	for (unsigned int link = 0; link < VCS_LINKS_MAX; link++)
		if (node->links.state[link] != VCS_LINK_UNKNOWN)
			return true;
	return false;
}

/*
 * Fail unless the command line lists every missing node, that is, every node that sends no
 * heartbeats. A missing node must be verified to be off even if it has no vote, because it may be
 * writing to the shared storage.
 */
static int check_all_missing_nodes_listed(struct change *change,
					  const struct missing_nodes *missing)
{
	const struct nodelist_entry *node;

	nodelist_for_each(node, &change->nodelist)
		if (node->state != VCS_NODELIST_TOMBSTONE && !node_sends_heartbeats(node) &&
		    node->nodeid != change->nodelist.self &&
		    !is_declared_off(missing, node->nodeid))
			return vcsctl_fail(VCSCTL_ERROR,
					   "%s is also missing, but is not named on the command line. Start that node, or power it off and add it to the command",
					   get_node_label(change, node->nodeid));
	return VCSCTL_OK;
}

/*
 * A forced quorum completes an interrupted removal. The removed node might not know of the removal,
 * and the rules for missing nodes do not apply to it (safety.rst, T5).
 */
static void warn_about_removed_nodes(const struct change *change)
{
	const struct nodelist_entry *node;

	nodelist_for_each(node, &change->nodelist)
		if (node->state == VCS_NODELIST_REMOVED)
			fprintf(stderr,
				"%s is being removed, and cannot rejoin.\n"
				"Delete " CONF_DIR "/%s.* from that host before it boots.\n"
				"Otherwise, it could form a separate cluster, and data would be LOST.\n",
				get_node_label(change, node->nodeid), change->conf.cluster);
}

static int prompt_to_force_quorum(struct change *change, const struct missing_nodes *missing)
{
	const struct nodelist_entry *node;

	vcsctl_require_terminal(change->ctl);
	fprintf(stderr, "%s will continue without a majority of its nodes:\n",
		change->conf.cluster);
	nodelist_for_each(node, &change->nodelist)
		if (node->state != VCS_NODELIST_TOMBSTONE)
			fprintf(stderr, "  %-20s %s\n", get_node_label(change, node->nodeid),
				is_declared_off(missing, node->nodeid) ?
				"loses its vote, and is POWERED OFF if its fence device works" :
				"continues");
	fprintf(stderr,
		"\nIf one of the missing nodes keeps running, data will be LOST OR CORRUPTED.\n"
		"If nodes were added to the cluster while this host was down, they are missing\n"
		"from the list above. They must also be off.\n");
	return prompt_to_confirm_nodes_off();
}

static int revoke_missing_node_votes(struct change *change, struct nodelist *nodelist,
				     void *missing)
{
	struct nodelist_entry *node, *lowest = nodelist_find(nodelist, change->nodelist.self);
	uint32_t votes = 0;

	nodelist_for_each(node, nodelist) {
		if (is_declared_off(missing, node->nodeid))
			node->votes = 0;
		else if (node->state == VCS_NODELIST_ACTIVE && node->nodeid < lowest->nodeid)
			lowest = node;
		votes += node->votes;
	}
	/*
	 * If no votes are left, as can happen after an earlier "vcsctl quorum force", give one vote
	 * to the remaining node with the lowest ID. Concurrent runs of this command on several
	 * nodes then all choose the same node.
	 */
	if (!votes)
		lowest->votes = 1;
	return VCSCTL_OK;
}

/*
 * Confirm the fence of @nodeid. Errors are ignored: either the fence has already completed, or it
 * remains pending and "vcsctl status" shows it.
 */
static void confirm_fence(struct change *change, uint32_t nodeid, const json_t *incarnation)
{
	vcsctl_begin_request(change->ctl, VCS_CMD_FENCE_CONFIRM);
	vcsctl_put_string(change->ctl, VCS_A_CLUSTER, change->conf.cluster);
	vcs_client_put_u32(change->ctl->client, VCS_A_NODEID, nodeid);
	if (incarnation)
		vcsctl_put_incarnation(change->ctl, incarnation);
	vcs_client_call(change->ctl->client, NULL, NULL);
}

static bool view_has_incarnation(struct change *change, const json_t *entry)
{
	json_t *member = vcsctl_get_member(change->ctl, change->conf.cluster,
					   vcs_json_int(entry, "nodeid"));
	bool found = member && !strcmp(vcs_json_str(member, "incarnation"),
				       vcs_json_str(entry, "incarnation"));

	json_decref(member);
	return found;
}

static bool is_quorate_without_missing_nodes(struct change *change,
					     const struct missing_nodes *missing)
{
	const json_t *entry;
	size_t i;

	json_array_foreach(missing->incarnations, i, entry)
		if (is_declared_off(missing, vcs_json_int(entry, "nodeid")) &&
		    view_has_incarnation(change, entry))
			return false;
	return vcsctl_is_quorate(change->ctl, change->conf.cluster);
}

/*
 * Wait until the cluster is quorate and the missing nodes are out of the view. Then confirm their
 * fences, so that recovery does not wait for fencing of nodes that are already off.
 */
static int confirm_missing_node_fences(struct change *change, const struct missing_nodes *missing)
{
	uint64_t deadline_ms = now_ms() + CHANGE_TIMEOUT_S * 1000;
	const json_t *entry;
	size_t i;

	/* If there is no view yet, confirm each fence now, so that the cluster can form. */
	for (i = 0; i < missing->nr && !json_array_size(missing->incarnations); i++)
		confirm_fence(change, missing->nodeids[i], NULL);
	while (!is_quorate_without_missing_nodes(change, missing)) {
		if (now_ms() > deadline_ms)
			return vcsctl_fail(VCSCTL_TIMEOUT,
					   "the missing nodes have lost their votes, but %s has not formed a quorate membership without them yet; see \"vcsctl status\", and repeat this command if a node has rebooted meanwhile",
					   change->conf.cluster);
		poll(NULL, 0, POLL_MS);
	}
	json_array_foreach(missing->incarnations, i, entry)
		if (is_declared_off(missing, vcs_json_int(entry, "nodeid")))
			confirm_fence(change, vcs_json_int(entry, "nodeid"), entry);
	return VCSCTL_OK;
}

static void print_rejoin_instructions(struct change *change, const struct missing_nodes *missing)
{
	const char *cluster = change->conf.cluster;

	change_printf(change,
		      "%s is quorate again. The missing nodes can rejoin, but have no votes.\n"
		      "Start them only when they can reach this node; otherwise they may fence it.\n"
		      "When they are members again, give them their votes back:\n", cluster);
	for (size_t i = 0; i < missing->nr; i++) {
		const char *name = node_name(change->ctl, change->conf.path, missing->nodeids[i]);
		struct nodelist_entry *node = nodelist_find(&change->nodelist, missing->nodeids[i]);
		char id[16];

		if (!node || node->state != VCS_NODELIST_ACTIVE)
			continue;
		snprintf(id, sizeof(id), "%u", missing->nodeids[i]);
		change_printf(change, "  vcsctl node set %s %s votes=%u\n", cluster, name ?: id,
			      missing->votes[i] ?: 1);
	}
}

/* Returns true if an earlier run of this command has revoked the votes of all @missing nodes. */
static bool votes_are_already_revoked(struct change *change, const struct missing_nodes *missing)
{
	for (size_t i = 0; i < missing->nr; i++)
		if (missing->votes[i] ||
		    !nodelist_find(&change->nodelist, missing->nodeids[i])->outdated)
			return false;
	return true;
}

/* Returns the members and the incomplete fences, in one array. */
static json_t *get_unfenced_incarnations(struct change *change)
{
	json_t *incarnations = vcsctl_dump(change->ctl, VCS_CMD_GET_NODE, change->conf.cluster);
	json_t *fences = vcsctl_incomplete_fences(change->ctl, change->conf.cluster, 0);

	json_array_extend(incarnations, fences);
	json_decref(fences);
	return incarnations;
}

static bool any_missing_node_is_unfenced(struct change *change, const struct missing_nodes *missing)
{
	json_t *incarnations = get_unfenced_incarnations(change), *entry;
	bool found = false;
	size_t i;

	json_array_foreach(incarnations, i, entry)
		found |= is_declared_off(missing, vcs_json_int(entry, "nodeid"));
	json_decref(incarnations);
	return found;
}

/*
 * The cluster becomes quorate before this command has finished. A repeated command therefore
 * continues in a quorate cluster, provided that it would not change any votes.
 */
static int force_quorum(struct change *change, struct missing_nodes *missing, bool yes)
{
	const char *cluster = change->conf.cluster;
	bool quorate = vcsctl_is_quorate(change->ctl, cluster);
	int ret;

	if (quorate && !votes_are_already_revoked(change, missing))
		return vcsctl_fail(VCSCTL_ERROR,
				   "%s is already quorate, so there is no need to force quorum; if it is waiting for a node to be fenced, see \"vcsctl fence confirm -h\"",
				   cluster);
	if (change_suspends_two_node(change))
		return vcsctl_fail(VCSCTL_ERROR,
				   "%s needs both of its nodes until a change of its nodelist is complete. Start the other node or, if it cannot return, remove it; see --powered-off in \"vcsctl node remove -h\"",
				   cluster);
	if (change->nodelist.two_node)
		return vcsctl_fail(VCSCTL_ERROR,
				   "%s is a two-node cluster, so quorum cannot be forced: one node can continue once the other is fenced; see \"vcsctl fence confirm -h\"",
				   cluster);
	/*
	 * Reservation leases are safe only if any two majorities have a node in common, which a
	 * forced quorum does not guarantee (reserve.rst, R6).
	 */
	if (change->conf.disks)
		return vcsctl_fail(VCSCTL_ERROR,
				   "cannot force quorum: %s fences with reservations, so the missing nodes could not safely rejoin; to remove them instead, see \"vcsctl node remove -h\"",
				   cluster);
	ret = check_all_missing_nodes_listed(change, missing);
	if (ret)
		return ret;
	/*
	 * If no fence is left to confirm, only wait for the members to store the nodelist. Do not
	 * power off the missing nodes again, because they may be booting after a repair.
	 */
	if (quorate && !any_missing_node_is_unfenced(change, missing))
		return nodelist_change_apply(change, revoke_missing_node_votes, missing);
	warn_about_removed_nodes(change);
	ret = yes ? VCSCTL_OK : prompt_to_force_quorum(change, missing);
	if (ret)
		return ret;
	missing->incarnations = get_unfenced_incarnations(change);
	change->force = !quorate;
	ret = override_verify_and_fence(change->ctl, change->conf.path, missing->nodeids,
					missing->nr) ?:
	      nodelist_change_apply(change, revoke_missing_node_votes, missing) ?:
	      confirm_missing_node_fences(change, missing);
	json_decref(missing->incarnations);
	return ret;
}

static int quorum_force_main(struct vcsctl *ctl, int argc, char **argv)
{
	static const char usage[] = "specify the nodes that are powered off";
	static const struct option options[] = {
		{ "yes", no_argument, NULL, 'y' },
		{ 0 }
	};
	struct missing_nodes missing = { 0 };
	struct change change;
	bool yes = false;
	uint32_t nodeid;
	int ret;

	while (vcsctl_getopt(ctl, argc, argv, "y", options) != -1)
		yes = true;
	if (optind == argc)
		vcsctl_usage(ctl, usage);
	nodelist_change_begin(&change, ctl, argv);
	if (optind == argc)
		vcsctl_usage(ctl, usage);
	while (optind < argc) {
		nodeid = resolve_node_or_exit(&change, argv[optind++]);
		if (nodeid == change.nodelist.self)
			vcsctl_usage(ctl,
				     "%s is the local node; specify only nodes that are powered off",
				     get_node_label(&change, nodeid));
		if (is_declared_off(&missing, nodeid))
			continue;
		missing.votes[missing.nr] = nodelist_find(&change.nodelist, nodeid)->votes;
		missing.nodeids[missing.nr++] = nodeid;
	}
	ret = force_quorum(&change, &missing, yes);
	if (!ret)
		print_rejoin_instructions(&change, &missing);
	return nodelist_change_end(&change, ret);
}

const struct vcsctl_cmd cmd_quorum_force = {
	.name = "quorum force",
	.args = "[CLUSTER] NODE... [--yes]",
	.summary = "continue without quorum, when the missing nodes are off",
	.options =
"Name all missing nodes. They lose their votes, but stay in the nodelist and can\n"
"rejoin. If one of them can still write to shared storage, DATA WILL BE LOST.\n"
"\n"
"The command makes the same checks as \"vcsctl fence confirm\". It fails if a node\n"
"shows activity, and otherwise tries to POWER OFF the nodes.\n"
"If the command times out or is interrupted, run it again.\n"
"\n"
"  -y, --yes             do not prompt; the safety checks still run\n",
	.run = quorum_force_main,
};
