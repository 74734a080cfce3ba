/* SPDX-License-Identifier: GPL-2.0-only */
/* The part of "vcsctl fence test" that tests fencing by persistent reservations. */
#ifndef VCSCTL_FENCE_RESERVE_TEST_H
#define VCSCTL_FENCE_RESERVE_TEST_H

#include "lib/fence/record.h"
#include "vcsctl/nodelist/nodelist.h"

/* Returns true if this node has joined @cluster with reservations. */
bool cluster_uses_reservations(struct vcsctl *ctl, const char *cluster);
/* Test @node, after a prompt unless @yes is set. Returns an exit code. */
int reserve_test_run(struct vcsctl *ctl, const char *cluster, const struct cluster_node *node,
		     bool yes);

#endif
