/* SPDX-License-Identifier: GPL-2.0-only */
/* The provider's own words in debugfs, between its join and its leave. */
#ifndef _VCS_DEBUGFS_H
#define _VCS_DEBUGFS_H

struct vcs_cluster;

void vcs_debugfs_init(void);
void vcs_debugfs_exit(void);
/* Best effort. */
void vcs_debugfs_add(struct vcs_cluster *cluster);
/* Waits for those who are asking the provider. */
void vcs_debugfs_del(struct vcs_cluster *cluster);

#endif /* _VCS_DEBUGFS_H */
