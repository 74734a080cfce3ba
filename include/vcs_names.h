/* SPDX-License-Identifier: GPL-2.0-only OR LGPL-2.1-or-later */
/*
 * Strings that the kernel and the tools share. Each *_NAMES macro expands to the initializers of an
 * array with the names of a UAPI enum. Include <linux/vcs.h> first.
 */
#ifndef _VCS_NAMES_H
#define _VCS_NAMES_H

#define VCS_STATE_NAMES \
	[VCS_CLUSTER_LOADING] = "loading", \
	[VCS_CLUSTER_JOINING] = "joining", \
	[VCS_CLUSTER_MEMBER] = "member", \
	[VCS_CLUSTER_SUSPENDED] = "suspended", \
	[VCS_CLUSTER_LEAVING] = "leaving", \
	[VCS_CLUSTER_EVICTED] = "evicted", \
	[VCS_CLUSTER_LEFT] = "left"

#define VCS_NODE_STATE_NAMES \
	[VCS_NODE_MEMBER] = "member", \
	[VCS_NODE_SUSPECT] = "suspect"

#define VCS_NODELIST_STATE_NAMES \
	[VCS_NODELIST_ACTIVE] = "active", \
	[VCS_NODELIST_REMOVED] = "removed", \
	[VCS_NODELIST_TOMBSTONE] = "tombstone"

#define VCS_LINK_STATE_NAMES \
	[VCS_LINK_UNKNOWN] = "unknown", \
	[VCS_LINK_UP] = "up", \
	[VCS_LINK_UNSTABLE] = "unstable", \
	[VCS_LINK_DOWN] = "down"

#define VCS_LEVEL_NAMES \
	[VCS_LEVEL_LOCK] = "lock", \
	[VCS_LEVEL_FS] = "fs", \
	[VCS_LEVEL_USER] = "user", \
	[VCS_LEVEL_OBSERVER] = "observer"

#define VCS_PHASE_NAMES \
	[VCS_PHASE_STOPPING] = "stopping", \
	[VCS_PHASE_BLOCKED] = "blocked", \
	[VCS_PHASE_STARTING] = "starting", \
	[VCS_PHASE_DONE] = "done", \
	[VCS_PHASE_RUNNING] = "running", \
	[VCS_PHASE_EVICTED] = "evicted", \
	[VCS_PHASE_WITHDRAWN] = "withdrawn"

#define VCS_GROUP_PHASE_NAMES \
	[VCS_GROUP_JOINING] = "joining", \
	[VCS_GROUP_STOPPING] = "stopping", \
	[VCS_GROUP_STOPPED] = "stopped", \
	[VCS_GROUP_DONE] = "done", \
	[VCS_GROUP_RUNNING] = "running", \
	[VCS_GROUP_LEFT] = "left", \
	[VCS_GROUP_FAILED] = "failed", \
	[VCS_GROUP_WITHDRAWN] = "withdrawn"

#define VCS_FENCE_STATE_NAMES \
	[VCS_FENCE_PENDING] = "pending", \
	[VCS_FENCE_CLAIMED] = "claimed", \
	[VCS_FENCE_FENCED] = "fenced", \
	[VCS_FENCE_STORAGE_FENCED] = "storage-fenced"

#define VCS_UNFENCE_STATE_NAMES \
	[VCS_UNFENCE_PENDING] = "pending", \
	[VCS_UNFENCE_COMPLETE] = "complete", \
	[VCS_UNFENCE_DEGRADED] = "degraded", \
	[VCS_UNFENCE_NO_STORAGE] = "no-storage", \
	[VCS_UNFENCE_NONE] = "none"

#define VCS_LEAVE_REASON_NAMES \
	[VCS_LEAVE_CLEAN] = "clean", \
	[VCS_LEAVE_FAILED] = "failed", \
	[VCS_LEAVE_REMOVED] = "removed", \
	[VCS_LEAVE_INCONSISTENT] = "inconsistent", \
	[VCS_LEAVE_ABSENT] = "absent", \
	[VCS_LEAVE_POWERED_OFF] = "powered-off"

#define VCS_FENCE_RESULT_NAMES \
	[VCS_FENCE_UNKNOWN] = "unknown", \
	[VCS_FENCE_SUCCESS] = "success", \
	[VCS_FENCE_FAILED] = "failed", \
	[VCS_FENCE_STORAGE] = "storage"

#define VCS_EVENT_NAMES \
	[VCS_EVENT_CLUSTER_STATE] = "state", \
	[VCS_EVENT_VIEW] = "view", \
	[VCS_EVENT_QUORUM] = "quorum", \
	[VCS_EVENT_NODE_JOINED] = "node-joined", \
	[VCS_EVENT_NODE_LEFT] = "node-left", \
	[VCS_EVENT_NODE_FAILED] = "node-failed", \
	[VCS_EVENT_SUSPECT] = "suspect", \
	[VCS_EVENT_FENCE] = "fence", \
	[VCS_EVENT_LISTENER] = "listener", \
	[VCS_EVENT_LOG] = "log"

#define VCS_LOG_CODE_NAMES \
	[VCS_LOG_JOIN] = "join", \
	[VCS_LOG_LEAVE] = "leave", \
	[VCS_LOG_STATE] = "state", \
	[VCS_LOG_VIEW] = "view", \
	[VCS_LOG_MEMBER_JOINED] = "member-joined", \
	[VCS_LOG_MEMBER_LEFT] = "member-left", \
	[VCS_LOG_MEMBER_FAILED] = "member-failed", \
	[VCS_LOG_QUORUM] = "quorum", \
	[VCS_LOG_SUSPECT] = "suspect", \
	[VCS_LOG_FENCE_REQUEST] = "fence-request", \
	[VCS_LOG_FENCE_CLAIM] = "fence-claim", \
	[VCS_LOG_FENCE_ATTEMPT] = "fence-attempt", \
	[VCS_LOG_FENCE_SUCCESS] = "fence-success", \
	[VCS_LOG_FENCE_FAILURE] = "fence-failure", \
	[VCS_LOG_FENCE_RESULT] = "fence-result", \
	[VCS_LOG_FENCE_COMPLETE] = "fence-complete", \
	[VCS_LOG_LISTENER] = "listener", \
	[VCS_LOG_TIMEOUT] = "timeout", \
	[VCS_LOG_EVICTED] = "evicted", \
	[VCS_LOG_REFUSED] = "refused", \
	[VCS_LOG_PROVIDER] = "provider", \
	[VCS_LOG_SYNC] = "sync"

/* Names of the VCS_FEATURE_* flags, indexed by bit number */
#define VCS_FEATURE_NAMES \
	[0] = "agreed-messages", \
	[1] = "pre-quorum-fence", \
	[2] = "nodelist"

#endif /* _VCS_NAMES_H */
