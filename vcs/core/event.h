/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * What people and tools are told. A fact is stated once, where it becomes true:
 * it is copied into a ring, and traced. The observer's work reads the ring a
 * moment later, after listeners have begun to stop, and sends netlink events and
 * uevents, prints, and follows with sysfs.
 *
 * Nothing here fails, waits or needs memory. What is overwritten before it was
 * read is a gap in the numbers of the events.
 *
 * The decision log has a ring of its own (log.h), which people read.
 */
#ifndef _VCS_EVENT_H
#define _VCS_EVENT_H

#include "cluster.h"

/* What comes with a fact depends on its kind; see enum vcs_event_kind. */
struct vcs_queued_event {
	u64 time_ns;			/* CLOCK_REALTIME */
	union {
		u64 generation;
		u64 recovery_seq;
	};
	u64 incarnation;
	enum vcs_event_kind kind;
	u32 nodeid;
	union {
		enum vcs_cluster_state state;
		u32 nr_members;
		bool quorate;
		enum vcs_node_state node_state;
		enum vcs_fence_state fence_state;
		enum vcs_phase phase;
	};
	union {
		int error;
		u32 actor;
		enum vcs_level level;
	};
	union {
		struct vcs_uuid uuid;
		char listener[VCS_LISTENER_NAME_MAX + 1];
	};
	char text[VCS_TEXT_MAX + 1];	/* the reason, or what is waited for */
};

/* All under cluster.lock. */
void vcs_event_state(struct vcs_cluster *cluster);
void vcs_event_view(struct vcs_cluster *cluster, const struct vcs_view *view);
void vcs_event_quorum(struct vcs_cluster *cluster, const char *reason);
/* @kind: VCS_EVENT_NODE_* */
void vcs_event_member(struct vcs_cluster *cluster, enum vcs_event_kind kind,
		      u32 nodeid, u64 incarnation, const char *reason);
void vcs_event_suspect(struct vcs_cluster *cluster, u32 nodeid,
		       u64 incarnation, bool suspect, const char *reason);
void vcs_event_fence(struct vcs_cluster *cluster, u32 nodeid, u64 incarnation,
		     enum vcs_fence_state fence, u32 actor, const char *text);
void vcs_event_listener(struct vcs_cluster *cluster, const char *name,
			enum vcs_level level, enum vcs_phase phase,
			u64 recovery_seq, const char *waiting_for);

/* Any context; the caller holds the cluster. */
/* The decision log has a new entry. */
void vcs_event_log(struct vcs_cluster *cluster);
/* What has folders in sysfs came or went. */
void vcs_sysfs_refresh(struct vcs_cluster *cluster);

/* For the observer, whose work reads what is pending. */
enum vcs_pending {
	VCS_PENDING_EVENTS,
	VCS_PENDING_LOG,
	VCS_PENDING_SYSFS,
};

int vcs_events_setup(struct vcs_cluster *cluster);
/* What was pending, as bits; nothing is any more. */
unsigned long vcs_events_take_pending(struct vcs_cluster *cluster);
/* The next fact; @lost: how many before it were overwritten. False: none. */
bool vcs_event_dequeue(struct vcs_cluster *cluster, struct vcs_queued_event *ev,
		       u64 *lost);

#endif /* _VCS_EVENT_H */
