// SPDX-License-Identifier: GPL-2.0-only
/*
 * What a replicated block device needs from the cluster, without being in any group: the addresses
 * of its peer, and proof that a lost peer is off before it continues alone.
 *
 * Only the callbacks use the variables, so there is no lock.
 */
#define pr_fmt(fmt) KBUILD_MODNAME ": " fmt

#include <linux/module.h>
#include <linux/vcs.h>
#include <net/net_namespace.h>

static char *cluster;
module_param(cluster, charp, 0444);
MODULE_PARM_DESC(cluster, "name of the cluster");

static uint peer;
module_param(peer, uint, 0444);
MODULE_PARM_DESC(peer, "ID of the node that has the other replica");

/* The incarnation of the peer that may be writing to its replica, or 0. */
static u64 peer_incarnation;

static void list_nodes(struct vcs_listener *listener)
{
	static const char *const states[] = {
		[VCS_LINK_UNKNOWN] = "unknown",
		[VCS_LINK_UP] = "up",
		[VCS_LINK_UNSTABLE] = "unstable",
		[VCS_LINK_DOWN] = "down",
	};
	struct vcs_node node = { };
	u32 i;

	while (!vcs_get_next_node(listener, node.nodeid, &node)) {
		pr_info("node %u is configured with %u votes\n", node.nodeid, node.votes);
		for (i = 0; i < VCS_LINKS_MAX; i++)
			if (node.links[i].addr.ss_family)
				pr_info("node %u link %u: %pISc %s\n", node.nodeid, i,
					&node.links[i].addr, states[node.links[i].state]);
	}
}

/* A real driver would also do this when its own connection to the peer times out. */
static void fence_lost_peer(struct vcs_listener *listener)
{
	int err = vcs_ensure_fenced(listener, peer, peer_incarnation, "the replica is cut off");

	if (err == -EINPROGRESS || err == -EAGAIN) {
		pr_info("writes are suspended until node %u is fenced\n", peer);
		return;
	}
	if (err)
		pr_warn("node %u was not fenced (error %d), and may still be running\n", peer, err);
	else
		pr_info("node %u is fenced; continuing alone\n", peer);
	peer_incarnation = 0;
}

static void peer_nodes_changed(struct vcs_listener *listener)
{
	const struct vcs_view *view = vcs_view_get(listener);
	const struct vcs_member *member = vcs_view_member(view, peer);

	list_nodes(listener);
	if (peer_incarnation && (!member || member->incarnation != peer_incarnation))
		fence_lost_peer(listener);
	if (member && !peer_incarnation)
		peer_incarnation = member->incarnation;
	vcs_view_put(view);
}

static void peer_ended(struct vcs_listener *listener, int error)
{
	pr_warn("listener ended with error %d\n", error);
	vcs_unregister_listener(listener);
}

static const struct vcs_listener_ops peer_ops = {
	.nodes_changed = peer_nodes_changed,
	.ended = peer_ended,
};

static struct vcs_listener peer_listener = {
	.net = &init_net,
	.name = "fence-peer",
	.level = VCS_LEVEL_OBSERVER,
	.owner = THIS_MODULE,
	.ops = &peer_ops,
};

static int __init peer_init(void)
{
	if (!cluster || !peer) {
		pr_err("the parameters cluster=NAME and peer=NODEID are required\n");
		return -EINVAL;
	}
	peer_listener.cluster = cluster;
	return vcs_register_listener(&peer_listener);
}
module_init(peer_init);

static void __exit peer_exit(void)
{
	vcs_unregister_listener(&peer_listener);
}
module_exit(peer_exit);

MODULE_DESCRIPTION("Virtual Cluster Switch: sample that fences a replica's peer");
MODULE_LICENSE("GPL");
