/* SPDX-License-Identifier: GPL-2.0-only */
/* The steps of "vcsctl fence test" that do not depend on how the node is fenced. */
#ifndef VCSCTL_FENCE_TEST_COMMON_H
#define VCSCTL_FENCE_TEST_COMMON_H

#include "lib/fence/record.h"
#include "vcsctl/nodelist/nodelist.h"

#define REMOTE_UNKNOWN		255	/* ssh failed, so the remote exit status is unknown */
#define RETURN_TIMEOUT_S	900	/* time allowed for the target to boot */

/* Run @command on @node, by ssh unless @is_local. Returns the exit status or REMOTE_UNKNOWN. */
int remote_run(const struct cluster_node *node, bool is_local, const char *command);

/* All functions below return a vcsctl exit code. */

int record_passed_test(const char *cluster, uint32_t nodeid, uint64_t digest);
/* Fail if the cluster is inquorate, or would become inquorate without the target. */
int check_quorum_without_target(struct vcsctl *ctl, const char *cluster, uint32_t nodeid);
/* Unmount GFS2 on the target. The node stays a member, so that its shared LVs remain active. */
int target_unmount_gfs2(struct vcsctl *ctl, const char *cluster, const struct cluster_node *node);
/*
 * Hold a lock until this process exits, because a concurrent fence test would distort the results.
 */
int fence_test_acquire_lock(void);

#endif
