/* SPDX-License-Identifier: GPL-2.0-only */
/* Tracks which incarnations of a node have run on this host, and whether they may still do I/O. */
#ifndef _VCS_INCARNATION_H
#define _VCS_INCARNATION_H

#include <linux/list.h>
#include <linux/vcs_plugin.h>

struct vcs_cluster;

/* An incarnation of the local node. Private to incarnation.c. */
struct vcs_incarnation {
	struct list_head node;
	u32 nodeid;			/* node ID; 0 if unknown */
	/* a stateful listener is registered, and may be doing I/O */
	bool may_do_io;
	bool joined;			/* this incarnation is or was a cluster member */
	bool superseded;		/* a newer incarnation has joined on this host */
	u64 prev_incarnations[VCS_PREV_INCARNATIONS_MAX];	/* see struct vcs_join_info */
};

/* Forgets the earlier incarnations on this host, and generates a new vcs_join_info.load_id. */
void vcs_incarnation_tracking_reset(void);
/*
 * Records that a stateful listener has registered and may do I/O. Returns -ESHUTDOWN if a newer
 * incarnation of this node has joined on this host.
 */
int vcs_incarnation_io_begin(struct vcs_cluster *cluster);
/* Records that the last stateful listener has unregistered. */
void vcs_incarnation_io_end(struct vcs_cluster *cluster);
/*
 * Records that writes of this incarnation may still be in flight. On a rejoin, this node then does
 * not tell the other members that the incarnation has stopped all I/O
 * (vcs_join_info.prev_incarnations).
 */
void vcs_incarnation_mark_io_in_flight(struct vcs_cluster *cluster);
/* Records that this incarnation became a member; see vcs_join_info.prev_incarnations. */
void vcs_incarnation_mark_joined(struct vcs_cluster *cluster);
void vcs_incarnation_del(struct vcs_cluster *cluster);

#endif /* _VCS_INCARNATION_H */
