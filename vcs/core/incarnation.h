/* SPDX-License-Identifier: GPL-2.0-only */
/* The node incarnations on this host, and whether they may be doing I/O. */
#ifndef _VCS_INCARNATION_H
#define _VCS_INCARNATION_H

#include <linux/list.h>
#include <linux/vcs_provider.h>

struct vcs_cluster;

/* An incarnation of the local node. Private to incarnation.c. */
struct vcs_incarnation {
	struct list_head node;
	u32 nodeid;			/* 0 if unknown */
	bool may_do_io;			/* a stateful listener is registered */
	bool joined;			/* has been a member, so listeners may have started */
	bool superseded;		/* a newer incarnation has joined on this host */
	u64 prev_incarnations[VCS_PREV_INCARNATIONS_MAX];	/* see struct vcs_join_info */
};

/* Gives the running kernel a new identity and forgets all previous incarnations. */
void vcs_load_id_generate(void);
/* Records that a stateful listener may do I/O. Returns -ESHUTDOWN if a newer incarnation joined. */
int vcs_incarnation_io_begin(struct vcs_cluster *cluster);
/* Records that the last stateful listener has unregistered. */
void vcs_incarnation_io_end(struct vcs_cluster *cluster);
/* Prevents the next incarnation from claiming that this one ended, as writes may be in flight. */
void vcs_incarnation_mark_unsafe(struct vcs_cluster *cluster);
/* Records that this incarnation became a member, for the join information of the next one. */
void vcs_incarnation_mark_joined(struct vcs_cluster *cluster);
void vcs_incarnation_del(struct vcs_cluster *cluster);

#endif /* _VCS_INCARNATION_H */
