/* SPDX-License-Identifier: GPL-2.0-only */
/* vcsctl fence --test, and the record of the tests that have passed. */
#ifndef VCSCTL_TRIAL_H
#define VCSCTL_TRIAL_H

#include <time.h>
#include "lib/fence_agent.h"
#include "vcsctl.h"

/* @device may be NULL, and @yes skips the prompt. Returns an exit code. */
int trial_run(struct vcsctl *ctl, const char *cluster, uint32_t nodeid, const char *device,
	      bool yes);

/*
 * When @device, as currently configured, last passed a test from this node; 0 if never. This is
 * informational only.
 */
time_t tried_when(const char *cluster, uint32_t nodeid, const struct device *device);
int tried_note(const char *cluster, uint32_t nodeid, const struct device *device);

#endif
