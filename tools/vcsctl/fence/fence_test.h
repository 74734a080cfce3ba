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
 * Returns the time at which @device, with its current settings, last passed a test that was run
 * from this node, or 0 if never. The result does not affect real fencing.
 */
time_t fence_test_last_passed(const char *cluster, uint32_t nodeid, const struct device *device);

#endif
