/* SPDX-License-Identifier: GPL-2.0-only */
/* Cluster teardown, and the list of ended clusters. */
#ifndef _VCS_LEAVE_H
#define _VCS_LEAVE_H

#include "core/cluster.h"

/* Returns the ended cluster named @name, without taking a reference, or NULL. */
struct vcs_cluster *vcs_ended_list_find_locked(struct vcs_net *vn, const char *name);
void vcs_ended_list_del_locked(struct vcs_net *vn, struct vcs_cluster *cluster);
/* Like vcs_cluster_get(), but falls back to the ended cluster with that name. */
struct vcs_cluster *vcs_cluster_get_active_or_ended(struct net *net, const char *name);
void vcs_ended_list_clear(struct vcs_net *vn);

/* Makes vcs_reboot_wait() wait for @cluster to end. Returns false if it was already added. */
bool vcs_reboot_wait_add(struct vcs_cluster *cluster);
/* Stops waiting for @cluster, because it has ended or cannot be left. */
void vcs_reboot_wait_del(struct vcs_cluster *cluster);
void vcs_reboot_wait(unsigned int timeout_ms);

void vcs_leave_setup(struct vcs_cluster *cluster);
/*
 * Starts a leave. Returns 0, -EBUSY if there are stateful listeners, -EAGAIN if they are
 * recovering, or -ESHUTDOWN if teardown has already begun. With @force, stateful listeners are
 * evicted and the leave is not deferred for a state transfer.
 */
int vcs_cluster_leave(struct vcs_cluster *cluster, bool force);

/*
 * Begins teardown: rejects further upcalls and listeners, and leaves the rest to leave_work. If
 * there are stateful listeners, they are evicted and the other members see this node fail,
 * regardless of @how. Otherwise the state becomes LEAVING. Further calls do nothing.
 */
void vcs_cluster_teardown_locked(struct vcs_cluster *cluster,
				 enum vcs_leave_how how, int error,
				 const char *reason);
/* Reboots or panics. Tests override this pointer. */
#if IS_ENABLED(CONFIG_KUNIT)
extern void (*vcs_self_fence)(enum vcs_on_eviction policy,
			      const char *cluster, const char *reason);
#endif
bool vcs_may_reboot(const struct net *net, bool cap_sys_boot);
/* Handles the eviction of this node, and applies the on_eviction policy. */
void vcs_cluster_evict_locked(struct vcs_cluster *cluster, const char *reason);
/* Evicts this node because the VM was restored from a snapshot or cloned. */
void vcs_evict_after_vmfork_locked(struct vcs_cluster *cluster);
bool vcs_has_stateful_listeners(struct vcs_cluster *cluster);
void vcs_cluster_queue_leave(struct vcs_cluster *cluster);
void vcs_cluster_leave_work(struct work_struct *work);

/* The two phases of namespace exit. Call with no lock held. */
void vcs_clusters_net_pre_exit(struct vcs_net *vn);
void vcs_clusters_net_exit(struct vcs_net *vn);

#endif /* _VCS_LEAVE_H */
