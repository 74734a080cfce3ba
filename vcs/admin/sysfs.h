/* SPDX-License-Identifier: GPL-2.0-only */
/* The sysfs interface, /sys/cluster. */
#ifndef _VCS_SYSFS_H
#define _VCS_SYSFS_H

#include "core/cluster.h"

int vcs_sysfs_init(void);
void vcs_sysfs_exit(void);

/*
 * These functions manage the directory /sys/cluster/NAME. For the calling rules, see cluster_init()
 * in struct vcs_admin_ops.
 */
void vcs_sysfs_cluster_init(struct vcs_cluster *cluster);
int vcs_sysfs_cluster_add(struct vcs_cluster *cluster);
void vcs_sysfs_cluster_del(struct vcs_cluster *cluster);
void vcs_sysfs_sync(struct vcs_cluster *cluster);

/* Create and delete providers/ for @net. The directory must exist while @net has clusters. */
int vcs_sysfs_net_add(struct net *net);
void vcs_sysfs_net_del(struct net *net);
/* Schedules an update of providers/ in all namespaces. Any context. */
void vcs_sysfs_schedule_providers_sync(void);

#endif /* _VCS_SYSFS_H */
