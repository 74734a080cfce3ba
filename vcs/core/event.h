/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Events for user space. The code that changes state posts an event, which is traced and copied
 * into a ring. Shortly afterwards the notify work (admin/notify.c) drains the ring, sends netlink
 * events and uevents, and updates sysfs.
 *
 * Posting never fails, sleeps or allocates. An event that is overwritten before it is read leaves a
 * gap in the event sequence numbers. The cluster log (log.h) has a separate ring.
 */
#ifndef _VCS_EVENT_H
#define _VCS_EVENT_H

#include "cluster.h"

/* An event in the ring buffer. @kind determines which union members are valid. */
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
	/* reason for the event, or what a listener is waiting for */
	char text[VCS_TEXT_MAX + 1];
};

/* The vcs_post_*_event() functions queue an event for user space. The caller holds cluster.lock. */
void vcs_post_cluster_state_event(struct vcs_cluster *cluster);
void vcs_post_view_event(struct vcs_cluster *cluster, const struct vcs_view *view);
void vcs_post_quorum_event(struct vcs_cluster *cluster, const char *reason);
/* Posts a membership event; @kind is one of VCS_EVENT_NODE_*. */
void vcs_post_member_event(struct vcs_cluster *cluster, enum vcs_event_kind kind,
			   u32 nodeid, u64 incarnation, const char *reason);
void vcs_post_suspect_event(struct vcs_cluster *cluster, u32 nodeid,
			    u64 incarnation, bool suspect, const char *reason);
void vcs_post_fence_event(struct vcs_cluster *cluster, u32 nodeid, u64 incarnation,
			  enum vcs_fence_state fence, u32 actor, const char *text);
void vcs_post_listener_phase_event(struct vcs_cluster *cluster, const char *name,
				   enum vcs_level level, enum vcs_phase phase,
				   u64 recovery_seq, const char *waiting_for);

/* Queues work to send new log entries to user space. Any context; needs a cluster reference. */
void vcs_schedule_log_notify(struct vcs_cluster *cluster);
/* Schedules an update of the cluster's sysfs tree. Any context; needs a cluster reference. */
void vcs_schedule_sysfs_sync(struct vcs_cluster *cluster);

/* What the notify work has to do on its next run; bit numbers in vcs_notify.pending. */
enum vcs_pending {
	VCS_PENDING_EVENTS,
	VCS_PENDING_LOG,
	VCS_PENDING_SYSFS,
};

int vcs_events_setup(struct vcs_cluster *cluster);
/* Returns vcs_notify.pending and clears it. */
unsigned long vcs_events_read_and_clear_pending(struct vcs_cluster *cluster);
/*
 * Moves the oldest queued event to @ev, or returns false if the queue is empty. Sets *@lost to the
 * number of events that were overwritten since the previous call.
 */
bool vcs_event_dequeue(struct vcs_cluster *cluster, struct vcs_queued_event *ev,
		       u64 *lost);

#endif /* _VCS_EVENT_H */
