/* SPDX-License-Identifier: GPL-2.0-only */
/* The provider's debugfs file, which exists between join() and leave(). */
#ifndef _VCS_DEBUGFS_H
#define _VCS_DEBUGFS_H

struct vcs_cluster;

void vcs_debugfs_init(void);
void vcs_debugfs_exit(void);
/* Creates the debugfs file of @cluster. Errors are ignored. */
void vcs_debugfs_add(struct vcs_cluster *cluster);
/* Removes the debugfs file, and waits until all calls of the provider's show() have returned. */
void vcs_debugfs_del(struct vcs_cluster *cluster);

#endif /* _VCS_DEBUGFS_H */
