/* SPDX-License-Identifier: GPL-2.0-only */
/* A snapshot of the cluster's visible state, for comparison with a later one. */
#ifndef VCS_SCRIPTED_SNAPSHOT_H
#define VCS_SCRIPTED_SNAPSHOT_H

#include "sim_daemon.h"

struct snapshot {
	char bridge[128];	/* the reply to GET */
	char output[32768];	/* the output of vcsctl */
	char log[65536];	/* the cluster log, without refused requests */
};

void snapshot_take(struct snapshot *snap, struct sim_daemon *sim, const char *cluster);

/*
 * Compares two snapshots, and prints both if they differ. The log may have grown in the meantime,
 * but must not have lost entries.
 */
bool snapshot_equal(const struct snapshot *before, const struct snapshot *after);
/* Like snapshot_equal(), but ignores the bridge's state, such as its owner. */
bool snapshot_cluster_equal(const struct snapshot *before, const struct snapshot *after);

#endif
