/* SPDX-License-Identifier: GPL-2.0-only */
/* The record of the fence tests that have passed. */
#ifndef VCSCTL_FENCE_TEST_H
#define VCSCTL_FENCE_TEST_H

#include <time.h>
#include "lib/fence_agent.h"
#include "vcsctl/vcsctl.h"

/*
 * Returns the time at which @device, with its current settings, last passed a test that was run
 * from this node, or 0 if never. The result does not affect real fencing.
 */
time_t fence_test_last_passed(const char *cluster, uint32_t nodeid, const struct device *device);

#endif
