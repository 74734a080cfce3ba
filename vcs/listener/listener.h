/* SPDX-License-Identifier: GPL-2.0-only */
/* Functions through which the rest of the core controls and queries the listeners. */
#ifndef _VCS_LISTENER_H
#define _VCS_LISTENER_H

#include "core/cluster.h"

int vcs_listeners_setup(struct vcs_cluster *cluster);
/* Cancel the timeout work at the end of teardown. Call without cluster.lock. */
void vcs_listeners_cancel_timeout_work(struct vcs_cluster *cluster);

/* Cancel the queued start() callbacks. Call when the view, quorum or provider state changes. */
void vcs_listeners_cancel_starts_locked(struct vcs_cluster *cluster);
/* Queue ended() for each listener, because this node is out of the cluster. Idempotent. */
void vcs_listeners_evict_locked(struct vcs_cluster *cluster);
/* Return the number of listeners, other than observers, that have not unregistered. */
u32 vcs_listeners_nr_stateful_locked(struct vcs_cluster *cluster);
/* True if any listener requires this node to self-fence when it is evicted. */
bool vcs_listeners_need_self_fence_locked(struct vcs_cluster *cluster);
bool vcs_listeners_are_recovering_locked(struct vcs_cluster *cluster);

/* A snapshot of one listener, for netlink and sysfs. */
struct vcs_listener_info {
	char name[VCS_LISTENER_NAME_MAX + 1];
	enum vcs_level level;
	enum vcs_phase phase;
	u64 recovery_seq;	/* recovery sequence number of the last start(), or 0 */
	/* How long the listener has been in @phase, or has been waiting for @waiting_for. */
	u64 since_ms;
	/*
	 * What the listener is waiting for: "" for nothing; "stop" or "start" if that callback has
	 * not completed; "release" if it must unregister; "client" if no user-space client is
	 * attached; a string set by the consumer; "read:N" if node N is slow to read group
	 * messages; "messages" if the provider is slow to deliver them; or one of the conditions
	 * listed at listener_is_blocked_locked().
	 */
	char waiting_for[VCS_LISTENER_NAME_MAX + 16];
};

/* Fill in @info for the @index-th listener, in name order. Returns -ENOENT if there is none. */
int vcs_listener_get_info_locked(struct vcs_cluster *cluster, u32 index,
				 struct vcs_listener_info *info);

#endif /* _VCS_LISTENER_H */
