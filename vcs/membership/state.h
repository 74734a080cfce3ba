/* SPDX-License-Identifier: GPL-2.0-only */
/* The state and the quorum status of a cluster. */
#ifndef _VCS_STATE_H
#define _VCS_STATE_H

#include "core/cluster.h"

/* Logged, and told to people. @reason may be NULL. */
void vcs_cluster_set_state_locked(struct vcs_cluster *cluster,
				  enum vcs_cluster_state state, int error,
				  const char *reason);

/* For how many ms listeners go on without the provider; 0: over, or not known. */
u64 vcs_grace_left_locked(const struct vcs_cluster *cluster);
/* Why this node is quorate, or is not; valid under the lock. */
const char *vcs_quorum_reason_locked(const struct vcs_cluster *cluster);

#endif /* _VCS_STATE_H */
