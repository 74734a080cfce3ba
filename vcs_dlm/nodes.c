// SPDX-License-Identifier: GPL-2.0-only
/*
 * Registration of the other nodes' addresses with the DLM.
 *
 * A node is added when it first shares a lockspace with the local node, so the DLM accepts
 * connections only from such nodes. The node stays registered after it has left the lockspace,
 * because the node still has to shut down its connection. The node is removed when its incarnation
 * leaves the cluster, so that the next incarnation begins with a new connection and new sequence
 * numbers.
 */
#define pr_fmt(fmt) KBUILD_MODNAME ": " fmt

#include <linux/dlm_manager.h>
#include <linux/list.h>
#include <linux/printk.h>
#include <linux/sched/mm.h>
#include <linux/slab.h>

#include "nodes.h"

struct known_node {
	struct list_head node;
	u64 incarnation;
	u32 nodeid;
};

static LIST_HEAD(known_nodes);

static int node_add_address(const struct vcs_group_member *member)
{
	const struct dlm_manager_node address = { .nodeid = member->nodeid, .addr = member->addr };
	int err;

	while ((err = dlm_manager_add_node(&address)) == -ENOMEM || err == -EEXIST) {
		/*
		 * In Linux 6.12, an earlier attempt that failed with -ENOMEM may have registered
		 * the address anyway.
		 */
		if (err == -EEXIST)
			dlm_manager_remove_node(address.nodeid);
		memalloc_retry_wait(GFP_NOIO);
	}
	return err;
}

int nodes_register_with_dlm(const struct vcs_group_member *member)
{
	struct known_node *known;
	int err;

	list_for_each_entry(known, &known_nodes, node)
		if (known->nodeid == member->nodeid)
			return 0;

	err = node_add_address(member);
	if (err == -EINVAL) {
		pr_err("node %u has no address in this node's address family (IPv4 or IPv6); correct the nodelist\n",
		       member->nodeid);
		return -EAFNOSUPPORT;
	}
	if (err)
		return err;
	known = kmalloc(sizeof(*known), GFP_NOIO | __GFP_NOFAIL);
	known->nodeid = member->nodeid;
	known->incarnation = member->incarnation;
	list_add(&known->node, &known_nodes);
	return 0;
}

void nodes_cancel_shutdown_waits(const struct vcs_view *view)
{
	struct known_node *known;

	list_for_each_entry(known, &known_nodes, node)
		if (!view_has_incarnation(view, known->nodeid, known->incarnation))
			dlm_manager_abandon_node(known->nodeid);
}

void nodes_remove_departed(const struct vcs_view *view)
{
	struct known_node *known, *next;

	list_for_each_entry_safe(known, next, &known_nodes, node) {
		if (view_has_incarnation(view, known->nodeid, known->incarnation))
			continue;
		dlm_manager_remove_node(known->nodeid);
		list_del(&known->node);
		kfree(known);
	}
}
