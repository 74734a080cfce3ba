// SPDX-License-Identifier: GPL-2.0-only
/*
 * What a node that joins states about its earlier incarnations. The others rely
 * on it and do not fence these, so none of them may do I/O, or begin to. One
 * may still run on this machine: a network namespace stays, though nobody can
 * name it any more, while a filesystem in it is mounted. Another namespace can
 * take its address, and use the same storage.
 *
 * Locking: incarnations_lock, a leaf spinlock, guards load_id and the list of all
 * incarnations on this machine (struct vcs_local_io), in every network namespace.
 */
#include <linux/random.h>
#include <linux/spinlock.h>

#include "cluster.h"

static DEFINE_SPINLOCK(incarnations_lock);
static LIST_HEAD(incarnations);
static u64 load_id;	/* names this running kernel; never 0 */

/* What this kernel remembers of the incarnations of a node; the oldest are forgotten. */
#define PAST_MAX	128

static struct past {
	char cluster[VCS_NAME_MAX + 1];
	u32 nodeid;		/* 0: it was not known */
	u64 member;		/* the last one that was a member */
	u64 last;		/* the last one that was a member, or wanted to be */
} past[PAST_MAX];
static u32 nr_past;		/* ever */

void vcs_load_id_draw(void)
{
	u64 id;

	do {
		id = get_random_u64();
	} while (!id);
	spin_lock(&incarnations_lock);
	load_id = id;
	/* S6: they were those of another machine. */
	memset(past, 0, sizeof(past));
	spin_unlock(&incarnations_lock);
}

static struct past *past_of_locked(const struct vcs_cluster *cluster)
{
	struct past *p;

	for (p = past; p < past + PAST_MAX; p++)
		if (p->nodeid == cluster->local_io.nodeid &&
		    !strcmp(p->cluster, cluster->name))
			return p;
	p = &past[nr_past++ % PAST_MAX];
	memset(p, 0, sizeof(*p));
	strscpy(p->cluster, cluster->name, sizeof(p->cluster));
	p->nodeid = cluster->local_io.nodeid;
	return p;
}

static void remember_locked(struct vcs_cluster *cluster)
{
	struct past *p = past_of_locked(cluster);

	cluster->local_io.earlier[0] = p->member;
	cluster->local_io.earlier[1] = p->last;
	p->last = cluster->incarnation;
}

void vcs_local_io_joined(struct vcs_cluster *cluster)
{
	spin_lock(&incarnations_lock);
	past_of_locked(cluster)->member = cluster->incarnation;
	cluster->local_io.joined = true;
	spin_unlock(&incarnations_lock);
}

/* Without a nodeid yet, it may be the same node. */
static bool is_other_incarnation(const struct vcs_cluster *other,
				 const struct vcs_cluster *cluster)
{
	return other != cluster && !strcmp(other->name, cluster->name) &&
	       (!other->local_io.nodeid || !cluster->local_io.nodeid ||
		other->local_io.nodeid == cluster->local_io.nodeid);
}

/* S5: then this node may not state that its earlier incarnations have ended. */
static bool others_do_io_locked(const struct vcs_cluster *cluster)
{
	const struct vcs_cluster *other;

	list_for_each_entry(other, &incarnations, local_io.node)
		if (other->local_io.does_io && is_other_incarnation(other, cluster))
			return true;
	return false;
}

static void supersede_others_locked(const struct vcs_cluster *cluster)
{
	struct vcs_cluster *other;

	list_for_each_entry(other, &incarnations, local_io.node)
		if (is_other_incarnation(other, cluster))
			other->local_io.superseded = true;
}

int vcs_set_local_node(struct vcs_cluster *cluster, u32 nodeid)
{
	int err = 0;

	spin_lock(&incarnations_lock);
	cluster->local_io.nodeid = nodeid;
	if (others_do_io_locked(cluster)) {
		err = -EBUSY;
	} else {
		supersede_others_locked(cluster);
		remember_locked(cluster);
		list_move(&cluster->local_io.node, &incarnations);
	}
	spin_unlock(&incarnations_lock);
	return err;
}
EXPORT_SYMBOL_GPL(vcs_set_local_node);

int vcs_local_io_begin(struct vcs_cluster *cluster)
{
	int err = 0;

	spin_lock(&incarnations_lock);
	if (cluster->local_io.superseded)
		err = -ESHUTDOWN;
	else
		cluster->local_io.does_io = true;
	spin_unlock(&incarnations_lock);
	return err;
}

void vcs_local_io_end(struct vcs_cluster *cluster)
{
	spin_lock(&incarnations_lock);
	cluster->local_io.does_io = false;
	spin_unlock(&incarnations_lock);
}

void vcs_local_io_doubt(struct vcs_cluster *cluster)
{
	struct past *p;

	spin_lock(&incarnations_lock);
	p = past_of_locked(cluster);
	p->member = 0;
	p->last = 0;
	spin_unlock(&incarnations_lock);
}

void vcs_local_io_over(struct vcs_cluster *cluster)
{
	spin_lock(&incarnations_lock);
	list_del_init(&cluster->local_io.node);
	spin_unlock(&incarnations_lock);
}

void vcs_cluster_join_info(struct vcs_cluster *cluster, struct vcs_join_info *info)
{
	memset(info, 0, sizeof(*info));
	memcpy(info->machine_id, cluster->options.machine_id,
	       sizeof(info->machine_id));
	spin_lock(&incarnations_lock);
	info->load_id = load_id;
	memcpy(info->prev_incarnations, cluster->local_io.earlier,
	       sizeof(info->prev_incarnations));
	info->drained = !(cluster->local_io.does_io &&
			  cluster->local_io.joined) &&
			  !others_do_io_locked(cluster);
	spin_unlock(&incarnations_lock);
}
EXPORT_SYMBOL_GPL(vcs_cluster_join_info);
