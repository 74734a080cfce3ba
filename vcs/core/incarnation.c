// SPDX-License-Identifier: GPL-2.0-only
/*
 * Tracking of the node incarnations on this host.
 *
 * A joining node can declare that its earlier incarnations have permanently stopped all I/O. The
 * other members then do not fence those incarnations. This file determines whether the local node
 * may make that declaration. An earlier incarnation can still be running on this host, because a
 * deleted network namespace continues to exist while a filesystem is mounted in it. Meanwhile, a
 * new namespace can take over the node's address and use the same storage.
 *
 * Locking: incarnations_lock, a leaf spinlock, protects load_id, the history, the list of
 * incarnations of all network namespaces, and each struct vcs_incarnation on that list.
 */
#include <linux/random.h>
#include <linux/spinlock.h>

#include "cluster.h"

static DEFINE_SPINLOCK(incarnations_lock);
static LIST_HEAD(incarnations);
static u64 load_id;	/* random ID of this vcs.ko instance; never 0 */

/* Maximum number of nodes in the incarnation history; beyond that, the oldest entry is reused. */
#define HISTORY_MAX	128

static struct node_history {
	char cluster[VCS_NAME_MAX + 1];
	u32 nodeid;		/* 0 if unknown */
	u64 last_member;	/* latest incarnation that became a member */
	u64 last;		/* latest incarnation that attempted to join */
} history[HISTORY_MAX];
static u32 nr_history;		/* total number of history entries ever created */

void vcs_incarnation_tracking_reset(void)
{
	u64 id;

	do {
		id = get_random_u64();
	} while (!id);
	spin_lock(&incarnations_lock);
	load_id = id;
	/*
	 * Clear the history. After a VM restore or clone, the incarnations in the history may still
	 * be running in the original VM, so this node must not assert that they have stopped all
	 * I/O (safety.rst, S6).
	 */
	memset(history, 0, sizeof(history));
	spin_unlock(&incarnations_lock);
}

static struct node_history *node_history_find_or_add_locked(const struct vcs_cluster *cluster)
{
	struct node_history *p;

	for (p = history; p < history + HISTORY_MAX; p++)
		if (p->nodeid == cluster->local.nodeid &&
		    !strcmp(p->cluster, cluster->name))
			return p;
	p = &history[nr_history++ % HISTORY_MAX];
	memset(p, 0, sizeof(*p));
	strscpy(p->cluster, cluster->name, sizeof(p->cluster));
	p->nodeid = cluster->local.nodeid;
	return p;
}

static void remember_join_attempt_locked(struct vcs_cluster *cluster)
{
	struct node_history *p = node_history_find_or_add_locked(cluster);

	cluster->local.prev_incarnations[0] = p->last_member;
	cluster->local.prev_incarnations[1] = p->last;
	p->last = cluster->incarnation;
}

void vcs_incarnation_mark_joined(struct vcs_cluster *cluster)
{
	spin_lock(&incarnations_lock);
	node_history_find_or_add_locked(cluster)->last_member = cluster->incarnation;
	cluster->local.joined = true;
	spin_unlock(&incarnations_lock);
}

/*
 * Returns true if @other and @cluster are different incarnations of the same node. An unknown node
 * ID (0) matches any node.
 */
static bool is_other_incarnation_of_node(const struct vcs_cluster *other,
					 const struct vcs_cluster *cluster)
{
	return other != cluster && !strcmp(other->name, cluster->name) &&
	       (!other->local.nodeid || !cluster->local.nodeid ||
		other->local.nodeid == cluster->local.nodeid);
}

/*
 * Returns true if another incarnation of this node on this host may be doing I/O. In that case,
 * this node must not assert that its earlier incarnations have stopped all I/O (safety.rst, S5).
 */
static bool other_incarnation_has_io_locked(const struct vcs_cluster *cluster)
{
	const struct vcs_cluster *other;

	list_for_each_entry(other, &incarnations, local.node)
		if (other->local.may_do_io && is_other_incarnation_of_node(other, cluster))
			return true;
	return false;
}

static void supersede_other_incarnations_locked(const struct vcs_cluster *cluster)
{
	struct vcs_cluster *other;

	list_for_each_entry(other, &incarnations, local.node)
		if (is_other_incarnation_of_node(other, cluster))
			other->local.superseded = true;
}

int vcs_set_local_node(struct vcs_cluster *cluster, u32 nodeid)
{
	int err = 0;

	spin_lock(&incarnations_lock);
	cluster->local.nodeid = nodeid;
	if (other_incarnation_has_io_locked(cluster)) {
		err = -EBUSY;
	} else {
		supersede_other_incarnations_locked(cluster);
		remember_join_attempt_locked(cluster);
		list_move(&cluster->local.node, &incarnations);
	}
	spin_unlock(&incarnations_lock);
	return err;
}
EXPORT_SYMBOL_GPL(vcs_set_local_node);

int vcs_incarnation_io_begin(struct vcs_cluster *cluster)
{
	int err = 0;

	spin_lock(&incarnations_lock);
	if (cluster->local.superseded)
		err = -ESHUTDOWN;
	else
		cluster->local.may_do_io = true;
	spin_unlock(&incarnations_lock);
	return err;
}

void vcs_incarnation_io_end(struct vcs_cluster *cluster)
{
	spin_lock(&incarnations_lock);
	cluster->local.may_do_io = false;
	spin_unlock(&incarnations_lock);
}

void vcs_incarnation_mark_io_in_flight(struct vcs_cluster *cluster)
{
	struct node_history *p;

	spin_lock(&incarnations_lock);
	p = node_history_find_or_add_locked(cluster);
	p->last_member = 0;
	p->last = 0;
	spin_unlock(&incarnations_lock);
}

void vcs_incarnation_del(struct vcs_cluster *cluster)
{
	spin_lock(&incarnations_lock);
	list_del_init(&cluster->local.node);
	spin_unlock(&incarnations_lock);
}

void vcs_cluster_join_info(struct vcs_cluster *cluster, struct vcs_join_info *info)
{
	memset(info, 0, sizeof(*info));
	memcpy(info->machine_id, cluster->options.machine_id, sizeof(info->machine_id));
	spin_lock(&incarnations_lock);
	info->load_id = load_id;
	memcpy(info->prev_incarnations, cluster->local.prev_incarnations,
	       sizeof(info->prev_incarnations));
	info->drained = !(cluster->local.may_do_io &&
			  cluster->local.joined) &&
			  !other_incarnation_has_io_locked(cluster);
	spin_unlock(&incarnations_lock);
}
EXPORT_SYMBOL_GPL(vcs_cluster_join_info);
