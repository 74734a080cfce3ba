/* SPDX-License-Identifier: GPL-2.0-only */
/* The part of "vcsctl fence test" that tests fencing by persistent reservations. */
#ifndef VCSCTL_FENCE_RESERVE_TEST_H
#define VCSCTL_FENCE_RESERVE_TEST_H

#include <time.h>
#include "vcsctl/config/conf.h"

/* The name of the fence method. Passing this name to --device selects the reservation test. */
#define RESERVE_METHOD	"reserve"

/* Returns true if this node has joined @cluster with reservations. */
bool cluster_uses_reservations(struct vcsctl *ctl, const char *cluster);
/* Returns the time at which @nodeid last passed a test run from this node, or 0 if never. */
time_t reserve_test_last_pass_time(const char *cluster, uint32_t nodeid);
/* Test @node, after a prompt unless @yes is set. Returns an exit code. */
int reserve_test_run(struct vcsctl *ctl, const char *cluster, const struct conf_node *node,
		     bool yes);

#endif
