/* SPDX-License-Identifier: GPL-2.0-only */
/* Cluster teardown, and the list of ended clusters. */
#ifndef _VCS_LEAVE_H
#define _VCS_LEAVE_H

#include "core/cluster.h"

/* The one of this name that ended last, without a reference; or NULL. */
struct vcs_cluster *vcs_ended_find_locked(struct vcs_net *vn, const char *name);
/* Shown no longer. */
void vcs_ended_drop_locked(struct vcs_net *vn, struct vcs_cluster *cluster);
/* The cluster of this name, or else the one that ended last, held; or NULL. */
struct vcs_cluster *vcs_cluster_get_or_ended(struct net *net, const char *name);
void vcs_ended_drop_all(struct vcs_net *vn);

/* False: it is waited for already. */
bool vcs_reboot_wait_add(struct vcs_cluster *cluster);
/* It need not be waited for any more: it is over, or cannot be left. */
void vcs_reboot_wait_del(struct vcs_cluster *cluster);
void vcs_reboot_wait(unsigned int timeout_ms);

/* A leave goes on by itself when what it waits for has come. */
void vcs_leave_setup(struct vcs_cluster *cluster);
/*
 * -EBUSY stateful listeners (forced: they are evicted); -EAGAIN they recover
 * just now; -ESHUTDOWN it leaves already. A clean leave may wait for the state
 * transfer first, unless it is forced.
 */
int vcs_cluster_leave(struct vcs_cluster *cluster, bool force);

/*
 * The end begins: upcalls are refused and nobody registers any more. Whatever
 * the cause, (S) stateful listeners are evicted, and the others see this node
 * fail, whatever @how says; without them it is LEAVING. The rest happens in
 * leave_work. A second call does nothing.
 */
void vcs_cluster_teardown_locked(struct vcs_cluster *cluster,
				 enum vcs_leave_how how, int error,
				 const char *reason);
/*
 * Resets the machine or panics; a test puts its own in place. It is not the
 * right of who may only configure a network.
 */
#if IS_ENABLED(CONFIG_KUNIT)
extern void (*vcs_self_fence)(enum vcs_on_eviction policy,
			      const char *cluster, const char *reason);
#endif
bool vcs_may_reboot(const struct net *net, bool cap_sys_boot);
/* The others go on without this node; applies the policy on_eviction. */
void vcs_cluster_evict_locked(struct vcs_cluster *cluster, const char *reason);
/* The same, because this machine is not the one that was a member. */
void vcs_cluster_vmfork_locked(struct vcs_cluster *cluster);
bool vcs_cluster_is_stateful(struct vcs_cluster *cluster);
void vcs_cluster_queue_leave(struct vcs_cluster *cluster);
void vcs_cluster_leave_work(struct work_struct *work);

/* The two phases of the exit of a namespace; no lock held. */
void vcs_clusters_net_pre_exit(struct vcs_net *vn);
void vcs_clusters_net_exit(struct vcs_net *vn);

#endif /* _VCS_LEAVE_H */
