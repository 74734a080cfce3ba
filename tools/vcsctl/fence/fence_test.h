/* SPDX-License-Identifier: GPL-2.0-only */
/* Looking up when a fence device last passed "vcsctl fence test". */
#ifndef VCSCTL_FENCE_TEST_H
#define VCSCTL_FENCE_TEST_H

#include <time.h>
#include "lib/fence/agent.h"
#include "vcsctl/vcsctl.h"

/*
 * Returns the time at which @device, with its current settings, last passed a test that was run
 * from this node, or 0 if never. Real fencing uses a device whether or not it was tested.
 */
time_t fence_test_last_pass_time(const char *cluster, uint32_t nodeid, const struct device *device);
/* Returns false for a device that cannot stop a running node, such as fence_kdump. */
bool fence_test_applies_to(const struct device *device);

#endif
