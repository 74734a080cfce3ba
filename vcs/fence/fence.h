/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Which incarnations must be fenced, whose turn it is, and the gate this makes.
 *
 * The table changes by views and delivered records only, so it is the same on all
 * members at the same point of the agreed order. What this node does about it runs
 * apart, in actor.c.
 */
#ifndef _VCS_FENCE_H
#define _VCS_FENCE_H

#include "core/cluster.h"

struct vcs_fence_list;		/* table.h */
struct vcs_fence_entry;

/* Before anybody sees the cluster; after vcs_sync_setup(). 0 or -ENOMEM. */
int vcs_fence_setup(struct vcs_cluster *cluster);
/* Before the provider's leave: cancels what is under way. Sleeps, no lock held. */
void vcs_fence_shutdown(struct vcs_cluster *cluster);

/*
 * A view was published. Each node that departed, and not cleanly, must be
 * fenced if it held state: @stateful says which, by index in update->departed. The nodes that
 * the view lists as fenced are settled. To be called
 * before the listeners see the view, because an incarnation that is not in the
 * table counts as one that needs no fence. Needs no memory.
 */
void vcs_fence_new_view_locked(struct vcs_cluster *cluster,
			       const struct vcs_view *new,
			       const struct vcs_view_update *update,
			       const unsigned long *stateful);

struct vcs_fence_list *vcs_fence_list_locked(struct vcs_cluster *cluster);
/* An entry was settled by a fence of the storage alone, and that is not enough. */
void vcs_fence_escalate_locked(struct vcs_cluster *cluster,
			       struct vcs_fence_entry *entry);
/* S3, S4: is this incarnation, and each before it, off or never in need of it? */
bool vcs_fence_complete_locked(struct vcs_cluster *cluster, u32 nodeid,
			       u64 incarnation);
/* Is it not known what must be fenced? Then no gate opens until a cluster forms anew. */
bool vcs_fence_overflow_locked(struct vcs_cluster *cluster);
/*
 * Must a join of this nodeid wait, because a fence of it is pending, or this node was
 * never told whether one is?
 */
bool vcs_fence_pending_locked(struct vcs_cluster *cluster, u32 nodeid);
/*
 * Might an agent act on this node now? It would switch off a new incarnation,
 * too. So a join waits, even one that settles the earlier incarnations.
 */
bool vcs_fence_active_locked(struct vcs_cluster *cluster, u32 nodeid);

struct vcs_fence_info {
	u64 incarnation;
	u64 request;		/* 0 unless this node is at it */
	u64 since_ms;		/* that it is fenced, or has to be */
	u32 left_ms;		/* for this node's attempt under way; 0 none */
	u32 nodeid;
	u32 actor;		/* whose turn it is; 0: nobody can fence it */
	u32 attempts;		/* attempts made by this node */
	enum vcs_fence_state state;
	char method[VCS_NAME_MAX + 1];
	char reason[VCS_REASON_MAX + 1];
};

/* The @index-th entry of the table; -ENOENT: there are not so many. */
int vcs_fence_info_locked(struct vcs_cluster *cluster, u32 index,
			  struct vcs_fence_info *info);
/*
 * For people: the entries of the table, then the fences before a removal that this
 * node's provider waits for.
 */
int vcs_fence_show_locked(struct vcs_cluster *cluster, u32 index,
			  struct vcs_fence_info *info);

#endif /* _VCS_FENCE_H */
