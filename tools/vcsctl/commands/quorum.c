// SPDX-License-Identifier: GPL-2.0-only
/* vcsctl node remove and quorum force: the commands that make a cluster do without some nodes. */
#include "override.h"
#include "change.h"
#include "commands.h"

static bool powered_off_option;

/* @fate says what happens to the nodes in @off, and @rest to the others. */
static int confirm_nodes_are_off(const struct change *change, const struct node_set *off,
				 const char *fate, const char *rest, const char *warning)
{
	DEFINE_STRBUF(list);

	nodelist_for_each(node, &change->nodelist)
		if (node->state != VCS_NODELIST_TOMBSTONE)
			strbuf_add(&list, "  %-20s %s\n", change_label(change, node->nodeid),
				   node_set_has(off, node->nodeid) ? fate : rest);
	return vcsctl_confirm(change->ctl, "all others are off", "continue",
			      "cancelled; nothing was changed",
			      "%s will continue without a majority of its %snodes:\n%s\n%s\n",
			      change->cluster, powered_off_option ? "current " : "", list.text,
			      warning);
}

#define UNLISTED_NODES \
	"If nodes were added to the cluster while this host was down, they are missing\n" \
	"from the list above. They must also be off.\n"

/* Without @incarnation, this confirms whichever fence of the node is pending. */
static bool confirm_fence(const struct change *change, uint32_t nodeid, const uint64_t *incarnation)
{
	struct vcsctl *ctl = change->ctl;

	vcsctl_begin_request(ctl, VCS_CMD_FENCE_CONFIRM);
	vcsctl_put_string(ctl, VCS_A_CLUSTER, change->cluster);
	vcs_client_put_u32(ctl->client, VCS_A_NODEID, nodeid);
	if (incarnation)
		vcs_client_put_u64(ctl->client, VCS_A_INCARNATION, *incarnation);
	return !vcs_client_call(ctl->client, NULL, NULL);
}

/* Returns the members, followed by the incarnations whose fences are incomplete. */
static struct member_list query_unfenced(const struct change *change)
{
	struct member_list unfenced = query_members(change->ctl, change->cluster, NULL);
	autofree struct fence_list fences = query_fences(change->ctl, change->cluster, NULL);

	for_each(fence, fences)
		if (fence->state != VCS_FENCE_FENCED)
			*list_add(unfenced) = (struct member_info){
				.nodeid = fence->nodeid, .incarnation = fence->incarnation,
			};
	return unfenced;
}

static bool node_is_unfenced(const struct change *change, uint32_t nodeid)
{
	autofree struct member_list unfenced = query_unfenced(change);

	return find_member(unfenced, nodeid);
}

/*
 * A removal takes two nodelist changes (safety.rst, T3). First the node loses its vote and is told
 * to leave. Once the node has left, its nodelist entry becomes a tombstone (a permanent record of
 * the removal), and the node is never fenced again. With --powered-off, the administrator asserts
 * that the node is off, and the first change needs no quorum.
 */

struct removal {
	struct node_set nodes;
	/* For each of @nodes, whether to confirm its fence once the removal has been forced. */
	bool to_confirm[VCS_NODELIST_MAX_NODES];
};

static int mark_removed(struct change *change, struct nodelist *nodelist, void *arg)
{
	const struct removal *removal = arg;

	for_each_in(nodeid, removal->nodes.nodeids, removal->nodes.nr) {
		struct cluster_node *node = nodelist_find(nodelist, *nodeid);

		if (!node)
			return vcsctl_fail(VCSCTL_ERROR,
					   "the nodelist of %s was changed concurrently; run the command again",
					   change->cluster);
		if (node->state == VCS_NODELIST_ACTIVE)
			node->state = VCS_NODELIST_REMOVED;
		node->votes = 0;
	}
	return VCSCTL_OK;
}

static bool has_incomplete_fence(const struct change *change, uint32_t nodeid)
{
	autofree struct fence_list fences = query_fences(change->ctl, change->cluster, NULL);

	for_each(fence, fences)
		if (fence->nodeid == nodeid && fence->state != VCS_FENCE_FENCED)
			return true;
	return false;
}

static int set_tombstones(struct change *change, struct nodelist *nodelist, void *arg)
{
	json_auto_t *no_sections = json_object();
	struct removal *removal = arg;

	if (powered_off_option && !query_is_quorate(change->ctl, change->cluster))
		return CHANGE_RETRY;
	for (size_t i = 0; i < removal->nodes.nr; i++) {
		uint32_t nodeid = removal->nodes.nodeids[i];
		struct cluster_node *node = nodelist_find(nodelist, nodeid);

		if (node_is_in_view(change, nodeid))
			return change_retry(change,
					    "%s has lost its vote, but has not left yet; unmount its cluster filesystems and stop its cluster services so that it can leave",
					    change_label(change, nodeid));
		/* The fence becomes pending when the view after the removal lacks the node. */
		if (change->was_forced && removal->to_confirm[i] &&
		    has_incomplete_fence(change, nodeid) && confirm_fence(change, nodeid, NULL))
			removal->to_confirm[i] = false;
		if (node->state == VCS_NODELIST_REMOVED) {
			node->state = VCS_NODELIST_TOMBSTONE;
			change_attach_fence_sections(change, nodelist, nodeid, no_sections);
		}
	}
	return VCSCTL_OK;
}

/* --powered-off covers the named nodes, and those that are already being removed. */
static int power_off_removed_nodes(struct change *change, const struct node_set *named)
{
	struct node_set off = {};

	nodelist_for_each(node, &change->nodelist)
		if (node->state == VCS_NODELIST_REMOVED || node_set_has(named, node->nodeid))
			off.nodeids[off.nr++] = node->nodeid;
	return confirm_nodes_are_off(change, &off,
				     "will be POWERED OFF, if its fence device works, and removed",
				     "stays",
"If a removed node keeps running, data will be LOST OR CORRUPTED.\n" UNLISTED_NODES
"Keep the removed hosts powered off until their files in /etc/vcs are deleted.\n"
"If a fence device reports \"on\" and the missing nodes may have quorum, vcsctl\n"
"refuses the removal and powers nothing off.\n") ?:
	       override_verify_and_fence(change->ctl, change->conf.path, off.nodeids, off.nr);
}

/* Ask about each node whose removal has not begun yet. */
static int confirm_removal(const struct change *change, const struct node_set *nodes)
{
	const char *path = change->conf.path;
	struct vcsctl *ctl = change->ctl;
	int ret = VCSCTL_OK;

	for_each_in(nodeid, nodes->nodeids, nodes->nr) {
		if (ret || ctl->yes ||
		    nodelist_find(&change->nodelist, *nodeid)->state != VCS_NODELIST_ACTIVE)
			continue;
		struct member_info member = query_member(ctl, change->cluster, *nodeid);

		fprintf(stderr, "%s %s. Its removal cannot be undone.\n",
			node_label_with_id(ctl, path, *nodeid),
			!member.nodeid ? "is not a member now, but might just be rebooting" :
			member.state == VCS_NODE_SUSPECT ? "is not responding" :
							   "is an active member");
		ret = vcsctl_confirm_node(ctl, *nodeid, node_name(ctl, path, *nodeid), "remove it",
					  "removed");
	}
	return ret;
}

static void print_removal(const struct change *change, const struct node_set *nodes,
			  bool may_keep_running)
{
	const char *cluster = change->cluster;

	for_each_in(nodeid, nodes->nodeids, nodes->nr)
		printf("Removed %s from %s.\n", change_label(change, *nodeid), cluster);
	change_report_offline_nodes(change, 0);
	if (may_keep_running)
		printf("Delete " CONF_DIR "/%s.* from each removed host before it boots.\n"
		       "Otherwise, the removed hosts could form a separate cluster.\n", cluster);
	else
		printf("%s\n"
		       "  systemctl disable --now vcs-dlmd@%s vcs@%s\n"
		       "  rm " CONF_DIR "/%s.*\n",
		       "On each removed host, delete the cluster filesystems from /etc/fstab, and run:",
		       cluster, cluster, cluster);
	if (!change->conf.no_key)
		printf("%s\n  vcsctl key rotate %s\n",
		       "Removed hosts still know the cluster key. To replace the key, run on this node:",
		       cluster);
	if (change->nodelist.two_node)
		puts("Two nodes remain; either may continue alone after fencing the other.");
}

static int remove_nodes(struct change *change)
{
	struct removal removal = { .nodes = change_resolve_args(change) };
	const struct nodelist *nodelist = &change->nodelist;
	const struct node_set *nodes = &removal.nodes;
	bool may_keep_running = powered_off_option;

	if (node_set_has(nodes, nodelist->self))
		return vcsctl_fail(VCSCTL_USAGE,
				   "%s is the local node; run the command on a node that stays in the cluster",
				   change_label(change, nodelist->self));
	for (size_t i = 0; i < nodes->nr; i++) {
		const struct cluster_node *node = nodelist_find(nodelist, nodes->nodeids[i]);

		removal.to_confirm[i] = nodelist_change_in_progress(nodelist) ||
					node->state == VCS_NODELIST_ACTIVE;
		/* Such a node may have an older nodelist, in which it still has a vote. */
		may_keep_running |= !node->votes && !node_is_in_view(change, node->nodeid);
	}
	int ret = powered_off_option ? power_off_removed_nodes(change, nodes) :
				       confirm_removal(change, nodes);

	change->force = powered_off_option;
	ret = ret ?: change_apply(change, mark_removed, &removal);
	change->force = false;
	ret = ret ?: change_apply(change, set_tombstones, &removal);
	if (!ret && !change->ctl->json)
		print_removal(change, nodes, may_keep_running);
	nodelist_for_each(node, nodelist)
		if (ret && node->state == VCS_NODELIST_REMOVED && node_set_has(nodes, node->nodeid))
			fprintf(stderr,
				"The removal of %s is incomplete: the node has no vote and cannot rejoin.\n"
				"Run this command again to finish removing the node from the nodelist.\n",
				change_label(change, node->nodeid));
	return ret;
}

static int node_remove_main(struct vcsctl *ctl)
{
	struct change change;

	change_begin(&change, ctl);
	return change_end(&change, remove_nodes(&change));
}

const struct vcsctl_cmd cmd_node_remove = {
	.name = "node remove",
	.args = "[CLUSTER] NODE... [--powered-off] [--yes]",
	.summary = "remove nodes from a running cluster",
	.about = "NODE is a name, an address or a node ID. Unmount GFS2 on that node first.\n",
	.flags = {
		{ "powered-off", .flag = &powered_off_option,
		  .help = "use when half or more of the nodes are permanently lost.\n"
			  "You confirm that all nodes are off, except those that\n"
			  "stay in the cluster. If a node to be removed shows\n"
			  "activity, the command fails. Otherwise, it tries to\n"
			  "POWER OFF the nodes before it removes them" },
		OPTION_YES("do not prompt; the safety checks still run"),
	},
	.cluster = CLUSTER_OPTIONAL,
	.min_args = 1, .max_args = ANY_NUMBER, .hint = "specify the nodes to remove",
	.main = node_remove_main,
};

/*
 * "quorum force" forces a nodelist in which the missing nodes have no votes. Unlike removed nodes,
 * they can rejoin. They may also come back as a separate partition. Their old nodelist still lists
 * the surviving nodes, so they then fence the survivors before writing to the storage. A fenced
 * survivor does not rejoin as long as the missing nodes could be running their own cluster
 * (safety.rst, T5).
 */

/* Whether an earlier run has revoked the votes of all @missing nodes. */
static bool votes_are_already_revoked(const struct change *change, const struct node_set *missing)
{
	nodelist_for_each(node, &change->nodelist)
		if (node_set_has(missing, node->nodeid) && (node->votes || !node->outdated))
			return false;
	return true;
}

static int check_quorum_may_be_forced(const struct change *change, const struct node_set *missing,
				      bool quorate)
{
	const char *cluster = change->cluster;

	/* The cluster becomes quorate before the command has finished, which may be repeated. */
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
	/* Reservation leases need any two majorities to have a node in common (reserve.rst, R6). */
	if (change->conf.disks)
		return vcsctl_fail(VCSCTL_ERROR,
				   "cannot force quorum: %s fences with reservations, so the missing nodes could not safely rejoin; to remove them instead, see \"vcsctl node remove -h\"",
				   cluster);
	/* Even a node without a vote may be writing to the shared storage. */
	nodelist_for_each(node, &change->nodelist)
		if (node->state != VCS_NODELIST_TOMBSTONE && !peer_is_sending_heartbeats(node) &&
		    node->nodeid != change->nodelist.self && !node_set_has(missing, node->nodeid))
			return vcsctl_fail(VCSCTL_ERROR,
					   "%s is also missing, but is not named on the command line. Start that node, or power it off and add it to the command",
					   change_label(change, node->nodeid));
	return VCSCTL_OK;
}

static int revoke_votes(struct change *, struct nodelist *nodelist, void *missing)
{
	struct cluster_node *lowest = nodelist_find(nodelist, nodelist->self);

	nodelist_for_each(node, nodelist) {
		if (node_set_has(missing, node->nodeid))
			node->votes = 0;
		else if (node->state == VCS_NODELIST_ACTIVE && node->nodeid < lowest->nodeid)
			lowest = node;
	}
	/* No votes may be left after an earlier force. Concurrent commands choose the same node. */
	if (!nodelist_votes(nodelist))
		lowest->votes = 1;
	return VCSCTL_OK;
}

static bool is_quorate_without(const struct change *change, const struct node_set *missing,
			       struct member_list verified)
{
	autofree struct member_list members = query_members(change->ctl, change->cluster, NULL);

	for_each(old, verified) {
		const struct member_info *member = find_member(members, old->nodeid);

		if (node_set_has(missing, old->nodeid) && member &&
		    member->incarnation == old->incarnation)
			return false;
	}
	return query_is_quorate(change->ctl, change->cluster);
}

/*
 * Keep recovery from waiting for the fencing of nodes that are off. Only the incarnations in
 * @verified may be confirmed, because a node may boot again at any time. Errors are ignored: either
 * the fence has already completed, or it remains pending and "vcsctl status" shows it.
 */
static int confirm_missing_node_fences(const struct change *change, const struct node_set *missing,
				       struct member_list verified)
{
	struct wait wait = { .timeout_ms = CHANGE_TIMEOUT_S * 1000, .interval_ms = CHANGE_POLL_MS };

	/* If there is no view yet, confirm each fence now, so that the cluster can form. */
	for (size_t i = 0; i < missing->nr && !verified.nr; i++)
		confirm_fence(change, missing->nodeids[i], NULL);
	while (!is_quorate_without(change, missing, verified))
		if (!wait_more(&wait))
			return vcsctl_fail(VCSCTL_TIMEOUT,
					   "the missing nodes have lost their votes, but %s has not formed a quorate membership without them yet; see \"vcsctl status\", and repeat this command if a node has rebooted meanwhile",
					   change->cluster);
	for_each(old, verified)
		if (node_set_has(missing, old->nodeid))
			confirm_fence(change, old->nodeid, &old->incarnation);
	return VCSCTL_OK;
}

static int force_quorum(struct change *change, struct node_set *missing)
{
	bool quorate = query_is_quorate(change->ctl, change->cluster), has_work = !quorate;
	int ret = check_quorum_may_be_forced(change, missing, quorate);

	if (ret)
		return ret;
	for_each_in(nodeid, missing->nodeids, missing->nr)
		has_work |= node_is_unfenced(change, *nodeid);
	/* Do not power off fenced nodes again, because they may be booting after a repair. */
	if (!has_work)
		return change_apply(change, revoke_votes, missing);
	/*
	 * A forced quorum completes an interrupted removal. The removed node might not know of it,
	 * and the rules for missing nodes do not apply to that node (safety.rst, T5).
	 */
	nodelist_for_each(node, &change->nodelist)
		if (node->state == VCS_NODELIST_REMOVED)
			fprintf(stderr,
				"%s is being removed, and cannot rejoin.\n"
				"Delete " CONF_DIR "/%s.* from that host before it boots.\n"
				"Otherwise, it could form a separate cluster, and data would be LOST.\n",
				change_label(change, node->nodeid), change->cluster);
	ret = confirm_nodes_are_off(change, missing,
				    "loses its vote, and is POWERED OFF if its fence device works",
				    "continues",
"If one of the missing nodes keeps running, data will be LOST OR CORRUPTED.\n" UNLISTED_NODES);
	if (ret)
		return ret;
	autofree struct member_list verified = query_unfenced(change);

	change->force = !quorate;
	return override_verify_and_fence(change->ctl, change->conf.path, missing->nodeids,
					 missing->nr) ?:
	       change_apply(change, revoke_votes, missing) ?:
	       confirm_missing_node_fences(change, missing, verified);
}

static int quorum_force_main(struct vcsctl *ctl)
{
	DEFINE_STRBUF(commands);
	struct change change;

	change_begin(&change, ctl);
	struct node_set missing = change_resolve_args(&change);

	if (node_set_has(&missing, change.nodelist.self))
		vcsctl_usage(ctl, "%s is the local node; specify only nodes that are powered off",
			     change_label(&change, change.nodelist.self));
	for_each_in(nodeid, missing.nodeids, missing.nr) {
		const struct cluster_node *node = nodelist_find(&change.nodelist, *nodeid);

		if (node->state == VCS_NODELIST_ACTIVE)
			strbuf_add(&commands, "  vcsctl node set %s %s votes=%u\n", change.cluster,
				   node_argument(ctl, change.conf.path, *nodeid), node->votes ?: 1);
	}
	int ret = force_quorum(&change, &missing);

	if (!ret)
		vcsctl_say(ctl,
			   "%s is quorate again. The missing nodes can rejoin, but have no votes.\n"
			   "Start them only when they can reach this node; otherwise they may fence it.\n"
			   "When they are members again, give them their votes back:\n%s",
			   change.cluster, strbuf_text(&commands));
	return change_end(&change, ret);
}

const struct vcsctl_cmd cmd_quorum_force = {
	.name = "quorum force",
	.args = "[CLUSTER] NODE... [--yes]",
	.summary = "continue without quorum, when the missing nodes are off",
	.about =
"Name all missing nodes. They lose their votes, but stay in the nodelist and can\n"
"rejoin. If one of them can still write to shared storage, DATA WILL BE LOST.\n"
"\n"
"The command makes the same checks as \"vcsctl fence confirm\". It fails if a node\n"
"shows activity, and otherwise tries to POWER OFF the nodes.\n"
"If the command times out or is interrupted, run it again.\n",
	.flags = { OPTION_YES("do not prompt; the safety checks still run") },
	.cluster = CLUSTER_OPTIONAL,
	.min_args = 1, .max_args = ANY_NUMBER, .hint = "specify the nodes that are powered off",
	.main = quorum_force_main,
};
