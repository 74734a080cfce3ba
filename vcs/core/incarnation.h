/* SPDX-License-Identifier: GPL-2.0-only */
/* The incarnations that nodes have on this machine, and whether they do I/O. */
#ifndef _VCS_INCARNATION_H
#define _VCS_INCARNATION_H

#include <linux/list.h>
#include <linux/vcs_provider.h>

struct vcs_cluster;

/* One incarnation of the local node; only local_io.c touches it. */
struct vcs_incarnation {
	struct list_head node;
	u32 nodeid;				/* 0 unknown */
	bool may_do_io;				/* a listener is registered that may write */
	bool joined;			/* it was a member: its listeners may have started */
	bool superseded;		/* another incarnation joined: none may register any more */
	u64 prev_incarnations[VCS_PREV_INCARNATIONS_MAX];	/* as in struct vcs_join_info */
};

/* From now on this is another running kernel than the one before. */
void vcs_load_id_generate(void);
/*
 * There is a stateful listener; -ESHUTDOWN there must be none, for another
 * incarnation of this node has joined.
 */
int vcs_incarnation_io_begin(struct vcs_cluster *cluster);
void vcs_incarnation_io_end(struct vcs_cluster *cluster);	/* the last has let go */
/* It may have left something that writes: the next incarnation does not vouch for it. */
void vcs_incarnation_mark_unsafe(struct vcs_cluster *cluster);
/* It is a member; the next incarnation can vouch for it. */
void vcs_incarnation_joined(struct vcs_cluster *cluster);
void vcs_incarnation_del(struct vcs_cluster *cluster);

#endif /* _VCS_INCARNATION_H */
