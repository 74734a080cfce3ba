/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Safety checks before a manual override of quorum or fencing. @cluster is a name, or the path of
 * a configuration file. The functions return an exit code, and only 0 allows the override.
 */
#ifndef VCSCTL_OVERRIDE_H
#define VCSCTL_OVERRIDE_H

#include "vcsctl/cli/cli.h"

/*
 * Look for evidence that any of @nodeids is still running. If there is none, try to power them off.
 * This takes about five seconds plus the time of the fence agents, and at least 35 seconds more if
 * the devices do not confirm the power-off and this host has a GFS2 filesystem of the cluster.
 */
[[nodiscard]] int override_verify_and_fence(struct vcsctl *ctl, const char *cluster,
					    const uint32_t *nodeids, size_t nr);

/*
 * Check that it is safe to join with a nodelist that contains only @self. A single node is always
 * quorate and never fences, so nothing else would prevent a split brain.
 */
[[nodiscard]] int override_verify_single_node_join(struct vcsctl *ctl, const char *cluster,
						   uint32_t self);

#endif
