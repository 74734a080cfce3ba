/* SPDX-License-Identifier: GPL-2.0-only */
/* Leaving a cluster as the last step of another command. */
#ifndef VCSCTL_LEAVE_H
#define VCSCTL_LEAVE_H

struct vcsctl;

/*
 * Leave the cluster and wait for completion. The leave is delayed for up to two minutes while other
 * nodes need this node's vote. Returns an exit code.
 */
int vcsctl_leave(struct vcsctl *ctl, const char *cluster);

#endif
