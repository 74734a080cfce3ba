/* SPDX-License-Identifier: GPL-2.0-only */
/* Argument parsing that the fence commands share. */
#ifndef VCSCTL_FENCE_H
#define VCSCTL_FENCE_H

#include "vcsctl/vcsctl.h"

/*
 * Parse the arguments "[CLUSTER] NODE" after the options. The caller will prompt unless @yes is
 * set, so a terminal is then required. Returns an exit code.
 */
int fence_parse_target(struct vcsctl *ctl, int argc, char **argv, bool yes, const char **cluster,
		       uint32_t *nodeid);

#endif
