/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Hooks for the subsystems that keep state in a cluster. Each subsystem adds itself during cluster
 * setup. The change notification is level-triggered: it does not report what changed, and every
 * subsystem re-evaluates its own state.
 */
#ifndef _VCS_SUBSYS_H
#define _VCS_SUBSYS_H

struct vcs_cluster;

struct vcs_subsys {
	/*
	 * Re-evaluates the subsystem's state, or queues work to do so. Must not modify the view,
	 * the quorum or another subsystem's state: subsystems that were already called would miss
	 * the change.
	 */
	void (*changed_locked)(struct vcs_cluster *cluster);
	/* Frees the subsystem's state. Subsystems are destroyed in reverse order of addition. */
	void (*destroy)(struct vcs_cluster *cluster);
};

/* Adds @subsys to @cluster. Call before @cluster is registered. */
void vcs_subsys_add(struct vcs_cluster *cluster, const struct vcs_subsys *subsys);
void vcs_subsys_destroy_all(struct vcs_cluster *cluster);
/* Calls changed_locked() of every subsystem. The caller holds cluster.lock. */
void vcs_subsys_notify_change_locked(struct vcs_cluster *cluster);

#endif /* _VCS_SUBSYS_H */
