/* SPDX-License-Identifier: GPL-2.0-only */
/* Fence devices, tried for real. */
#ifndef VCSCTL_TRIAL_H
#define VCSCTL_TRIAL_H

#include <time.h>
#include "lib/fence_agent.h"
#include "vcsctl.h"

/* vcsctl fence --test; an exit code. @device may be NULL. @yes: do not ask. */
int trial_run(struct vcsctl *ctl, const char *cluster, uint32_t nodeid, const char *device,
	      bool yes);

/*
 * tried.c: when this node has last seen a device, as fence.conf has it now, switch off its node
 * and no other; 0: never. It is a note for people, and nothing is decided by it.
 */
time_t tried_when(const char *cluster, uint32_t nodeid, const struct device *device);
/* An exit code, and said why not. */
int tried_note(const char *cluster, uint32_t nodeid, const struct device *device);

#endif
