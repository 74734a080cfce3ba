/* SPDX-License-Identifier: GPL-2.0-only */
/* Helpers that the fence commands share. */
#ifndef VCSCTL_FENCE_H
#define VCSCTL_FENCE_H

#include "vcsctl/vcsctl.h"

/*
 * Parse the arguments "[CLUSTER] NODE" that follow the options. Returns an exit code.
 *
 * If @yes is true, the caller skips the confirmation prompt, so no terminal is required.
 */
int fence_parse_target(struct vcsctl *ctl, int argc, char **argv, bool yes, const char **cluster,
		       uint32_t *nodeid);
/* Ask the kernel to fence @nodeid. If @node is not NULL, fence only the incarnation in @node. */
int send_fence_request(struct vcsctl *ctl, const char *cluster, uint32_t nodeid, const json_t *node,
		       const char *reason);

#endif
