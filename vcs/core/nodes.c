// SPDX-License-Identifier: GPL-2.0-only
/*
 * The configured nodes and their links. The list is local knowledge outside the agreed history, so
 * no safety rule depends on it. A report that adds no node needs no memory, because memory reclaim
 * may be waiting for a consumer to move to another link.
 */
#include <linux/in.h>
#include <linux/in6.h>
#include <linux/mm.h>
#include <linux/sched/mm.h>
#include <linux/slab.h>

#include "cluster.h"
#include "subsys.h"

static bool nodes_are_valid(const struct vcs_node *nodes, u32 nr)
{
	const struct vcs_link *link;
	u32 i, j;

	if (nr > VCS_MEMBERS_MAX)
		return false;
	for (i = 0; i < nr; i++) {
		if (!nodes[i].nodeid)
			return false;
		for (j = 0; j < i; j++)
			if (nodes[j].nodeid == nodes[i].nodeid)
				return false;
		for (link = nodes[i].links; link < nodes[i].links + VCS_LINKS_MAX; link++)
			if ((u32)link->state > VCS_LINK_DOWN ||
			    (link->addr.ss_family && link->addr.ss_family != AF_INET &&
			     link->addr.ss_family != AF_INET6))
				return false;
	}
	return true;
}

/* Returns true if @to has changed. */
static bool node_update(struct vcs_node *to, const struct vcs_node *from)
{
	bool changed = to->nodeid != from->nodeid || to->votes != from->votes;
	struct vcs_link link;
	u32 i;

	to->nodeid = from->nodeid;
	to->votes = from->votes;
	for (i = 0; i < VCS_LINKS_MAX; i++) {
		link = from->links[i];
		/* The port has the same offset in both families. */
		((struct sockaddr_in *)&link.addr)->sin_port = 0;
		changed |= link.state != to->links[i].state ||
			   memcmp(&link.addr, &to->links[i].addr, sizeof(link.addr));
		to->links[i] = link;
	}
	return changed;
}

static int nodes_replace_locked(struct vcs_cluster *cluster, const struct vcs_node *list, u32 nr)
{
	struct vcs_nodes *nodes = &cluster->nodes;
	bool changed = nr != nodes->nr;
	struct vcs_node *larger;
	u32 i;

	if (cluster->provider_calls_closed)
		return -ESHUTDOWN;
	if (!nodes_are_valid(list, nr))
		return vcs_log_rejected_call(cluster, "list of nodes", "malformed", -EINVAL);
	if (nr > nodes->capacity) {
		larger = kvcalloc(nr, sizeof(*larger), VCS_GFP_LOCKED);
		if (!larger)
			return -ENOMEM;
		kvfree(nodes->list);
		nodes->list = larger;
		nodes->capacity = nr;
	}
	nodes->nr = nr;
	for (i = 0; i < nr; i++)
		changed |= node_update(&nodes->list[i], &list[i]);
	if (changed) {
		nodes->seq++;
		vcs_subsys_notify_change_locked(cluster);
	}
	return 0;
}

int vcs_report_nodes(struct vcs_cluster *cluster, const struct vcs_node *nodes, u32 nr)
{
	unsigned int noio = memalloc_noio_save();
	int err;

	mutex_lock(&cluster->lock);
	err = nodes_replace_locked(cluster, nodes, nr);
	mutex_unlock(&cluster->lock);
	memalloc_noio_restore(noio);
	return err;
}
EXPORT_SYMBOL_GPL(vcs_report_nodes);

int vcs_nodes_get_next_locked(struct vcs_cluster *cluster, u32 after, struct vcs_node *node)
{
	const struct vcs_view *view = vcs_current_view_locked(cluster);
	const struct vcs_node *list = cluster->nodes.list, *next = NULL;
	const struct vcs_member *member;
	u32 i;

	for (i = 0; i < cluster->nodes.nr; i++)
		if (list[i].nodeid > after && (!next || list[i].nodeid < next->nodeid))
			next = &list[i];
	vcs_view_for_each(member, view) {
		if (member->nodeid <= after)
			continue;
		if (next && next->nodeid < member->nodeid)
			break;
		if (next && next->nodeid == member->nodeid)
			*node = *next;
		else
			memset(node, 0, sizeof(*node));
		node->nodeid = member->nodeid;
		node->votes = member->votes;
		if (!node->links[0].addr.ss_family)
			node->links[0].addr = member->addr;
		return 0;
	}
	if (!next)
		return -ENOENT;
	*node = *next;
	return 0;
}
