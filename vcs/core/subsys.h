/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * What the floors above keep in a cluster, and the one wake-up for all of them.
 * Each adds its part when the cluster is set up. Nobody says what has changed:
 * a part compares what is with what should be.
 */
#ifndef _VCS_SUBSYS_H
#define _VCS_SUBSYS_H

struct vcs_cluster;

struct vcs_subsys {
	/* Looks, or queues the work that does; changes nothing that others see. */
	void (*changed_locked)(struct vcs_cluster *cluster);
	/* With the last reference; the part that was added last goes first. */
	void (*destroy)(struct vcs_cluster *cluster);
};

/* Before anybody sees @cluster. */
void vcs_subsys_add(struct vcs_cluster *cluster, const struct vcs_subsys *subsys);
void vcs_subsys_destroy_all(struct vcs_cluster *cluster);
/* Any context that holds cluster.lock. */
void vcs_changed_locked(struct vcs_cluster *cluster);

#endif /* _VCS_SUBSYS_H */
