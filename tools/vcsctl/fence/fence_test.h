/* SPDX-License-Identifier: GPL-2.0-only */
/* vcsctl fence --test, and the record of the tests that have passed. */
#ifndef VCSCTL_FENCE_TEST_H
#define VCSCTL_FENCE_TEST_H

#include <time.h>
#include "lib/fence_agent.h"
#include "vcsctl/vcsctl.h"

/*
 * Test the fence device of a node. @device may be NULL; @yes skips the prompt. Returns an exit
 * code.
 */
int fence_test_run(struct vcsctl *ctl, const char *cluster, uint32_t nodeid, const char *device,
		   bool yes);

/*
 * When @device, as currently configured, last passed a test from this node; 0 if never. This is
 * informational only.
 */
time_t fence_test_last_passed(const char *cluster, uint32_t nodeid, const struct device *device);

#endif
