/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Listeners. Those of one name on all members are a group and go through each change in
 * a round (group.h); observers are alone, and follow the views.
 */
#ifndef _VCS_LISTENER_H
#define _VCS_LISTENER_H

#include "core/cluster.h"

/* All called with cluster.lock held unless the name says otherwise. */
int vcs_listeners_setup(struct vcs_cluster *cluster);
/* The cluster has left; cancels timers; not under cluster.lock. */
void vcs_listeners_shutdown(struct vcs_cluster *cluster);

/* A gate may have closed (view, quorum, provider, the end): takes back what has not begun. */
void vcs_listeners_cancel_starts_locked(struct vcs_cluster *cluster);
/*
 * The cluster is over for its listeners: gone() for observers, evicted() for
 * the others; nothing follows. A second call does nothing.
 */
void vcs_listeners_end_locked(struct vcs_cluster *cluster);
/* How many have not let go, but for observers. */
u32 vcs_listeners_nr_stateful_locked(struct vcs_cluster *cluster);
/* Does one serve what an eviction cannot stop? */
bool vcs_listeners_need_self_fence_locked(struct vcs_cluster *cluster);
bool vcs_listeners_recovering_locked(struct vcs_cluster *cluster);

/* A snapshot of one listener, for netlink and sysfs. */
struct vcs_listener_info {
	char name[VCS_LISTENER_NAME_MAX + 1];
	enum vcs_level level;
	enum vcs_phase phase;
	u64 recovery_seq;	/* that it was told to start last; 0 none */
	u64 since_ms;		/* in this phase, or its program waits */
	/*
	 * "", "stop", "start", "release" (its own callback), "client" (a new one), what its
	 * program said, or as in gate.h.
	 */
	char waiting_for[VCS_LISTENER_NAME_MAX + 16];
};

/* The @index-th listener by name order; -ENOENT when there is none. */
int vcs_listener_info_locked(struct vcs_cluster *cluster, u32 index,
			     struct vcs_listener_info *info);

#endif /* _VCS_LISTENER_H */
