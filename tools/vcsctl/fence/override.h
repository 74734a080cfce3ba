/* SPDX-License-Identifier: GPL-2.0-only */
/* Safety checks before a manual override of quorum or fencing. */
#ifndef VCSCTL_OVERRIDE_H
#define VCSCTL_OVERRIDE_H

#include "vcsctl/vcsctl.h"

/*
 * Look for evidence that any node in @nodeids is still running. If there is none, try to power off
 * the nodes. The call takes about five seconds, plus the run time of the fence agents. The call
 * takes at least 35 seconds longer if the devices do not confirm the power-off and this host has a
 * GFS2 filesystem of the cluster. @cluster is a cluster name or the path of its configuration file.
 *
 * Returns VCSCTL_OK if there is no such evidence. Otherwise the reason has been printed, and the
 * override must not proceed.
 */
int override_verify_and_fence(struct vcsctl *ctl, const char *cluster,
			      const uint32_t *nodeids, size_t nr);

/*
 * Check that it is safe to join with a nodelist that contains only @self. @cluster is a cluster
 * name or the path of its configuration file. Returns an exit code.
 *
 * The check fails if another host is writing to a GFS2 filesystem of @cluster, or if another node
 * in fence.conf is powered on while a journal is unclean or unavailable.
 *
 * The check is needed because a single node is always quorate and never fences, so neither quorum
 * nor fencing would prevent a split brain.
 */
int override_verify_single_node_join(struct vcsctl *ctl, const char *cluster, uint32_t self);

#endif
