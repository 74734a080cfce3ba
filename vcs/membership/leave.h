/* SPDX-License-Identifier: GPL-2.0-only */
/* Cluster teardown, and the list of clusters that this node has left (vcs_net.ended). */
#ifndef _VCS_LEAVE_H
#define _VCS_LEAVE_H

#include "core/cluster.h"

/* Returns the cluster @name if this node has left it, otherwise NULL. Takes no reference. */
struct vcs_cluster *vcs_find_ended_cluster_locked(struct vcs_net *vn, const char *name);
void vcs_del_ended_cluster_locked(struct vcs_net *vn, struct vcs_cluster *cluster);
/* Like vcs_cluster_get(), but also finds a cluster that this node has left. */
struct vcs_cluster *vcs_cluster_get_active_or_ended(struct net *net, const char *name);
void vcs_clear_ended_clusters(struct vcs_net *vn);

/*
 * Makes a reboot wait for the teardown of @cluster; see vcs_wait_for_reboot_blockers(). Returns
 * false if the reboot is already waiting for @cluster.
 */
bool vcs_reboot_blocker_add(struct vcs_cluster *cluster);
/* Undoes vcs_reboot_blocker_add(). Called after teardown, or if the leave was refused. */
void vcs_reboot_blocker_del(struct vcs_cluster *cluster);
void vcs_wait_for_reboot_blockers(unsigned int timeout_ms);

void vcs_leave_setup(struct vcs_cluster *cluster);
/*
 * Starts leaving @cluster. Returns 0, -EBUSY if there are stateful listeners, -EAGAIN if those
 * listeners are recovering, or -ESHUTDOWN if teardown has already begun.
 * @force: if true, evict stateful listeners, and do not wait for a state transfer or a GROUP_LEAVE
 */
int vcs_cluster_leave(struct vcs_cluster *cluster, bool force);

/*
 * Begins teardown: rejects further provider calls and new listeners, and queues leave_work, which
 * completes the teardown. If there are stateful listeners, they are evicted and the other members
 * see this node fail, regardless of @how. Otherwise the state becomes LEAVING. Does nothing if
 * teardown has already begun.
 */
void vcs_cluster_begin_teardown_locked(struct vcs_cluster *cluster,
				       enum vcs_leave_how how, int error,
				       const char *reason);
/* The function that reboots or panics this host. It is a pointer so that tests can replace it. */
#if IS_ENABLED(CONFIG_KUNIT)
extern void (*vcs_self_fence)(enum vcs_on_eviction policy,
			      const char *cluster, const char *reason);
#endif
bool vcs_caller_may_reboot_host(const struct net *net, bool cap_sys_boot);
/* Begins teardown after this node's eviction, and applies the on_eviction policy. */
void vcs_cluster_evict_locked(struct vcs_cluster *cluster, const char *reason);
/* Evicts this node because the VM was restored from a snapshot or cloned. */
void vcs_evict_after_vmfork_locked(struct vcs_cluster *cluster);
bool vcs_has_stateful_listeners(struct vcs_cluster *cluster);
void vcs_cluster_queue_leave_work(struct vcs_cluster *cluster);
void vcs_cluster_leave_work(struct work_struct *work);

/* On namespace exit, _pre_exit() starts the teardown of all clusters, and _exit() completes it. */
void vcs_clusters_net_pre_exit(struct vcs_net *vn);
void vcs_clusters_net_exit(struct vcs_net *vn);

#endif /* _VCS_LEAVE_H */
