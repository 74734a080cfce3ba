/* SPDX-License-Identifier: GPL-2.0-only */
/* The interface of the listeners to the rest of the core. */
#ifndef _VCS_LISTENER_H
#define _VCS_LISTENER_H

#include "core/cluster.h"

int vcs_listeners_setup(struct vcs_cluster *cluster);
/* Cancel the timeout work after the cluster has ended. Call without cluster.lock. */
void vcs_listeners_shutdown(struct vcs_cluster *cluster);

/* Cancel pending start() calls, after a change of view, quorum or provider state. */
void vcs_listeners_cancel_starts_locked(struct vcs_cluster *cluster);
/* Queue the final callback, evicted() or cluster_ended(), for each listener. Idempotent. */
void vcs_listeners_queue_final_cb_locked(struct vcs_cluster *cluster);
/* Return the number of listeners, other than observers, that have not been released. */
u32 vcs_listeners_nr_stateful_locked(struct vcs_cluster *cluster);
/* True if any listener has @self_fence set. */
bool vcs_listeners_need_self_fence_locked(struct vcs_cluster *cluster);
bool vcs_listeners_are_recovering_locked(struct vcs_cluster *cluster);

/* A snapshot of one listener, for netlink and sysfs. */
struct vcs_listener_info {
	char name[VCS_LISTENER_NAME_MAX + 1];
	enum vcs_level level;
	enum vcs_phase phase;
	u64 recovery_seq;	/* recovery sequence number of the last start(), or 0 */
	u64 since_ms;		/* time since @phase or the client's wait condition began */
	/*
	 * What the listener waits for: "" for nothing; "stop", "start" or "release" for its own
	 * callback; "client"; a wait condition set by the client; "read:N" for a slow reader; or a
	 * condition from listener_is_blocked_locked().
	 */
	char waiting_for[VCS_LISTENER_NAME_MAX + 16];
};

/* Describe the listener at @index, in name order. Returns -ENOENT past the end. */
int vcs_listener_info_locked(struct vcs_cluster *cluster, u32 index,
			     struct vcs_listener_info *info);

#endif /* _VCS_LISTENER_H */
