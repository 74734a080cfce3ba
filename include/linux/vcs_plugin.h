/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Virtual Cluster Switch: declarations shared by membership providers and fence methods.
 *
 * Include <linux/vcs_provider.h> or <linux/vcs_fence.h> instead of this file.
 */
#ifndef _LINUX_VCS_PLUGIN_H
#define _LINUX_VCS_PLUGIN_H

#include <linux/list.h>
#include <linux/vcs.h>

struct vcs_cluster;

#define VCS_MACHINE_ID_LEN		16
#define VCS_PREV_INCARNATIONS_MAX	2

/**
 * struct vcs_join_info - what a joining node reports about its earlier incarnations
 * @load_id: random ID generated when vcs.ko was loaded; 0 if unknown
 * @prev_incarnations: two earlier incarnations of this node on the running kernel. Entry 0 is the
 *                     last one that became a member, and entry 1 is the last one that tried to
 *                     join. An entry is 0 if there is no such incarnation. Do not assume that any
 *                     other incarnation has ended: a kernel that was restored from a memory
 *                     snapshot does not know the incarnations that ran after the snapshot.
 * @machine_id: identifies the host; all zeroes if unknown
 * @drained: nonzero if the node's earlier member incarnations on this host have stopped all I/O,
 *           that is, they have no stateful listeners left
 * @reserved: must be zero
 */
struct vcs_join_info {
	u64 load_id;
	u64 prev_incarnations[VCS_PREV_INCARNATIONS_MAX];
	u8 machine_id[VCS_MACHINE_ID_LEN];
	u8 drained;
	u8 reserved[7];
};

/**
 * struct vcs_registration - registry entry of a provider or fence method; private to the core
 * @node: entry in the registry's list
 * @name: lookup name
 * @owner: the module that is pinned while the entry is in use
 * @users: number of references taken by lookups
 */
struct vcs_registration {
	struct list_head node;
	const char *name;
	struct module *owner;
	unsigned int users;
};

/**
 * vcs_cluster_name() - get the name of a cluster
 * @cluster: passed in by the core, or referenced by the caller
 *
 * Context: Any context.
 * Return: The name, which is valid as long as @cluster is.
 */
const char *vcs_cluster_name(const struct vcs_cluster *cluster);

/**
 * vcs_cluster_net() - get the network namespace of a cluster
 * @cluster: passed in by the core
 *
 * Context: Any context.
 * Return: The namespace. No reference is taken; the pointer is valid until the provider's leave()
 * returns.
 */
struct net *vcs_cluster_net(const struct vcs_cluster *cluster);

/**
 * vcs_cluster_incarnation() - get the incarnation of the local node
 * @cluster: passed in by the core, or referenced by the caller
 *
 * Context: Any context.
 * Return: A nonzero random ID, generated for this join.
 */
u64 vcs_cluster_incarnation(const struct vcs_cluster *cluster);

/**
 * vcs_cluster_local_nodeid() - get the local node ID
 * @cluster: the cluster
 *
 * Context: Any context. Takes no lock.
 * Return: The node ID, or 0 before the first view.
 */
u32 vcs_cluster_local_nodeid(struct vcs_cluster *cluster);

/**
 * vcs_cluster_view_get() - take a reference to the current view
 * @cluster: the cluster
 *
 * Context: Any context. Takes no lock.
 * Return: The view, to be released with vcs_view_put(), or NULL before the first view.
 */
const struct vcs_view *vcs_cluster_view_get(struct vcs_cluster *cluster);

/**
 * vcs_cluster_is_member() - test whether a node is in the current view
 * @cluster: the cluster
 * @nodeid: node ID
 *
 * Context: Any context. Takes no lock.
 * Return: true if any incarnation of @nodeid is in the view; false before the first view.
 */
bool vcs_cluster_is_member(struct vcs_cluster *cluster, u32 nodeid);

/**
 * vcs_cluster_is_quorate() - test whether the cluster is quorate, as far as this node knows
 * @cluster: the cluster
 *
 * Context: Any context. Takes no lock.
 * Return: The quorum state that the provider last reported; false while the cluster is suspended
 * and once its teardown has begun.
 */
bool vcs_cluster_is_quorate(struct vcs_cluster *cluster);

/**
 * vcs_cluster_join_info() - get the join information of the local node
 * @cluster: passed in by the core
 * @info: filled in on return
 *
 * Context: Process context.
 */
void vcs_cluster_join_info(struct vcs_cluster *cluster, struct vcs_join_info *info);

/**
 * vcs_log() - add an entry to the cluster log
 * @cluster: the cluster
 * @code: type of the entry; a provider passes VCS_LOG_PROVIDER, or VCS_LOG_REFUSED for a refusal
 * @nodeid: the node that the entry refers to, or 0
 * @incarnation: the incarnation of that node, or 0
 * @fmt: printf format; the text is truncated to VCS_TEXT_MAX characters
 *
 * The kernel does not know the names of the nodes. In log text and in every reason string, write a
 * node as "{node 2}", and several as "{node 2,3}". vcsctl replaces such a reference with the names.
 * The kernel log and sysfs omit the braces.
 *
 * Never log a secret: reading the log requires no privilege.
 *
 * Context: Any context, with any lock held.
 */
__printf(5, 6)
void vcs_log(struct vcs_cluster *cluster, enum vcs_log_code code, u32 nodeid,
	     u64 incarnation, const char *fmt, ...);

#endif /* _LINUX_VCS_PLUGIN_H */
