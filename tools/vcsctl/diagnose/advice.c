// SPDX-License-Identifier: GPL-2.0-only
/*
 * What to do about a node that is not a quorate member. Advice to override fencing or quorum is
 * given only for nodes of which there is no sign of life.
 */
#include "vcsctl/model/brief.h"
#include "advice.h"

const char *advice_to_join(const struct snapshot *s)
{
	if (!s->is_configured)
		return "repeat the \"vcsctl cluster join\" command";
	if (s->cluster.error || s->cluster.state == VCS_CLUSTER_EVICTED)
		return format("run \"systemctl restart vcs@%s\"", s->name);
	if (s->fstab_has_gfs2)
		return format("run \"systemctl start vcs@%s vcs-dlmd@%s\", \"mount -a -t gfs2\" and, if this host runs guests, \"systemctl start vcs-guestd@%s\"",
			      s->name, s->name, s->name);
	return format("run \"systemctl start vcs@%s\"", s->name);
}

static const char *advice_to_rejoin(const struct snapshot *s)
{
	bool evicted = s->cluster.state == VCS_CLUSTER_EVICTED;
	const char *first = "";

	if (evicted || s->cluster.error)
		first = format("see \"vcsctl log %s\" for details; ", s->name);
	else if (s->lacks_module)
		first = "first install the kernel modules, as described below; ";
	else if (!cluster_is_known(&s->cluster))
		first = "if this host is still booting, wait; ";
	return format("%sto join, %s%s", first, !evicted ? "" :
		      "stop the services and filesystems shown by \"vcsctl listener list\", then ",
		      advice_to_join(s));
}

const char *advice_for_fence(const struct snapshot *s, uint32_t nodeid)
{
	const char *label = label_of(s, nodeid);

	if (!node_is_running(snapshot_node(s, nodeid)))
		return wait_cause_fence_remedy(label, argument_of(s, nodeid));
	return format("%s is still running and has not been fenced yet; run \"vcsctl check\" to test the network and the fence devices; "
		      POWER_OFF_REMEDY, label, label);
}

const char *advice_for_wait(const struct snapshot *s, const struct wait_cause *wait)
{
	if (wait->kind == WAIT_FENCE && wait->nodeid)
		return advice_for_fence(s, wait->nodeid);
	return wait_cause_remedy(wait);
}

static const struct fence_info *first_unconfirmed_fence(const struct snapshot *s, bool prequorum)
{
	for_each(fence, s->fences)
		if (fence_is_pending(fence) && !fence_is_confirmed(fence) &&
		    (fence->prequorum || !prequorum))
			return fence;
	return NULL;
}

/*
 * Whether cluster packets arrive from a node that is not online. The state of its links briefly
 * outlasts a failure, which the ping reveals.
 */
static bool is_heard(const struct node_status *node)
{
	return !node->is_local && node->state != NODE_ONLINE && node->ping != PING_SILENT &&
	       count_links(node, VCS_LINK_UP) + count_links(node, VCS_LINK_UNSTABLE);
}

static struct id_list silent_nodes(const struct snapshot *s)
{
	return select_nodes(s, node, !node->is_local && !node_is_running(node) && !is_heard(node));
}

static bool change_is_unfinished(const struct snapshot *s)
{
	return s->config_version % 2;
}

/* A node that has forced quorum cannot join a cluster that the missing nodes have formed since. */
static const char *for_second_cluster(const struct snapshot *s)
{
	struct id_list ids = select_nodes(s, node, node->listed.outdated && is_heard(node));

	if (!ids.nr)
		return NULL;
	return format("quorum was forced without %s; run \"vcsctl status\" there. If it shows a quorate cluster, discard the forced quorum on this node: run \"systemctl stop vcs@%s\", delete %s/%s.*, copy these files and fence.conf from a member, and run \"systemctl start vcs@%s\"",
		      labels_of(s, ids), s->name, CONF_DIR, s->name, s->name);
}

/* How the cluster can form without the nodes that do not respond to ping. */
static const char *how_to_start_without(const struct snapshot *s)
{
	int64_t margin = 0;

	for_each(node, s->nodes) {
		/* A refused node has sent packets, so a firewall may just be dropping the ping. */
		if (node->ping == PING_SILENT && node->absence)
			return "";
		margin += node->ping == PING_SILENT ? -(int64_t)node->votes : node->votes;
	}
	/* During a change, these votes are only one of the two counts that decide. */
	return format(". To start without a node that is powered off, see \"vcsctl %s -h\"",
		      change_is_unfinished(s) ? "node remove" :
		      margin > 0 || s->nodes.nr == 2 ? "fence confirm" : "quorum force");
}

static const char *for_unreachable_nodes(const struct snapshot *s)
{
	struct id_list ids = select_nodes(s, node, node->ping == PING_SILENT);

	if (!ids.nr)
		return NULL;
	return format("%s %s not respond to ping; boot %s, or run \"vcsctl check\"%s",
		      labels_of(s, ids), ids.nr == 1 ? "does" : "do", ids.nr == 1 ? "it" : "them",
		      how_to_start_without(s));
}

static const char *for_pingable_nodes(const struct snapshot *s)
{
	struct id_list ids = select_nodes(s, node, node->ping == PING_REPLIED && !is_heard(node));

	if (!ids.nr)
		return NULL;
	return format("%s respond%s to ping; run \"vcsctl check\" to look for a stopped cluster service or a closed UDP port",
		      labels_of(s, ids), ids.nr == 1 ? "s" : "");
}

static const char *for_heard_nodes(const struct snapshot *s)
{
	struct id_list heard = select_nodes(s, node, is_heard(node)), silent = silent_nodes(s);

	if (!heard.nr)
		return NULL;
	return format("heartbeats arrive from %s, so the network works; if the wait does not end, %ssee \"vcsctl log\" on the running nodes",
		      labels_of(s, heard),
		      silent.nr ? format("start %s, or ", labels_of(s, silent)) : "");
}

/* Quorum cannot be forced during every kind of change, but lost nodes can always be removed. */
static const char *for_unfinished_change(const struct snapshot *s)
{
	struct id_list silent = silent_nodes(s);

	if (!change_is_unfinished(s) || !silent.nr)
		return NULL;
	return format("start %s, so that the members can finish the nodelist change; for a node that is permanently lost, see \"vcsctl node remove -h\"",
		      labels_of(s, silent));
}

/* A fence restores quorum if the cluster has two nodes, or enough nodes are waiting to join. */
static const char *for_lost_quorum(const struct snapshot *s)
{
	const struct fence_info *fence = first_unconfirmed_fence(s, snapshot_lacks_votes(s));
	int64_t votes = s->present_votes;

	/* If the network between two nodes has failed, each would advise powering off the other. */
	if (fence)
		return format("%s%s", advice_for_fence(s, fence->nodeid), snapshot_lacks_votes(s) ?
			      "" : "; if only the network has failed, repair the network instead");
	if (!strcmp(s->cluster.provider, "userbridge"))
		return "bring the missing nodes back; see \"corosync-quorumtool\"";
	if (strcmp(s->cluster.provider, "cman"))
		return "bring the missing nodes back";
	for_each(node, s->nodes)
		votes += is_heard(node) ? node->votes : 0;
	return for_pingable_nodes(s) ?: for_unfinished_change(s) ?:
	       (votes >= s->cluster.quorum ? for_heard_nodes(s) : NULL) ?: QUORUM_REMEDY;
}

const char *advice_for_state(const struct snapshot *s)
{
	if (s->cluster.state == VCS_CLUSTER_LEFT || s->cluster.state == VCS_CLUSTER_EVICTED)
		return advice_to_rejoin(s);
	for_each(fence, s->fences)
		if (fence_is_pending(fence) && !first_unconfirmed_fence(s, false))
			return "wait; " CONFIRMED_TEXT;
	if (s->cluster.state == VCS_CLUSTER_JOINING)
		return for_second_cluster(s) ?: for_unreachable_nodes(s) ?:
		       for_pingable_nodes(s) ?: for_heard_nodes(s);
	return cluster_is_inquorate(&s->cluster) ? for_lost_quorum(s) : NULL;
}
