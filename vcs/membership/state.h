/* SPDX-License-Identifier: GPL-2.0-only */
/* The state and the quorum status of a cluster. */
#ifndef _VCS_STATE_H
#define _VCS_STATE_H

#include "core/cluster.h"

/* Changes the state, logs the change and notifies user space. @reason may be NULL. */
void vcs_cluster_set_state_locked(struct vcs_cluster *cluster,
				  enum vcs_cluster_state state, int error,
				  const char *reason);

/* Returns the time in ms left for the provider to reconnect, or 0 if expired or unknown. */
u64 vcs_provider_grace_left_ms_locked(const struct vcs_cluster *cluster);
/* Returns why the cluster is or is not quorate. The string is valid while cluster.lock is held. */
const char *vcs_quorum_reason_locked(const struct vcs_cluster *cluster);

#endif /* _VCS_STATE_H */
