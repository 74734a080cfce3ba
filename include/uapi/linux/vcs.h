/* SPDX-License-Identifier: ((GPL-2.0 WITH Linux-syscall-note) OR BSD-3-Clause) */
/* Do not edit directly, auto-generated from: */
/*	Documentation/netlink/specs/vcs.yaml */
/* YNL-GEN uapi header */

#ifndef _UAPI_LINUX_VCS_H
#define _UAPI_LINUX_VCS_H

#define VCS_GENL_NAME		"vcs"
#define VCS_GENL_VERSION	1

#define VCS_NAME_MAX			31
#define VCS_LISTENER_NAME_MAX		80
#define VCS_GROUP_MESSAGE_MAX		900
#define VCS_OPTIONS_MAX			4095
#define VCS_REASON_MAX			127
#define VCS_TEXT_MAX			191
#define VCS_KEY_LEN			32
#define VCS_UUID_LEN			16
#define VCS_NODELIST_MAX_NODES		64
#define VCS_LINKS_MAX			4
#define VCS_FAILURE_TIMEOUT_MAX_MS	60000
#define VCS_USER_DATA_MAX		2048
#define VCS_NODELIST_BLOB_MAX		4096
#define VCS_DISKS_MAX			127
#define VCS_DISK_NAME_MAX		79
#define VCS_GROUP_MEMBERS_MAX		64
#define VCS_FENCE_TIMEOUT_MAX_MS	3600000

enum {
	VCS_FEATURE_AGREED_MSGS = 1,
	VCS_FEATURE_PREQUORUM_FENCE = 2,
	VCS_FEATURE_NODELIST = 4,
};

/**
 * enum vcs_cluster_state - The state of the local node in a cluster.
 * @VCS_CLUSTER_LOADING: Waiting for the provider module to load.
 * @VCS_CLUSTER_JOINING: The provider is joining; there is no view yet.
 * @VCS_CLUSTER_MEMBER: The local node is in the view.
 * @VCS_CLUSTER_SUSPENDED: The provider is disconnected, and may recover.
 * @VCS_CLUSTER_LEAVING: The local node is leaving.
 * @VCS_CLUSTER_EVICTED: This node was evicted; listeners must unregister.
 * @VCS_CLUSTER_LEFT: The local node has left the cluster; teardown is
 *   complete.
 */
enum vcs_cluster_state {
	VCS_CLUSTER_LOADING,
	VCS_CLUSTER_JOINING,
	VCS_CLUSTER_MEMBER,
	VCS_CLUSTER_SUSPENDED,
	VCS_CLUSTER_LEAVING,
	VCS_CLUSTER_EVICTED,
	VCS_CLUSTER_LEFT,
};

/**
 * enum vcs_node_state - The state of a member.
 * @VCS_NODE_MEMBER: In the view.
 * @VCS_NODE_SUSPECT: In the view, but the provider suspects that it has
 *   failed.
 */
enum vcs_node_state {
	VCS_NODE_MEMBER,
	VCS_NODE_SUSPECT,
};

/**
 * enum vcs_nodelist_state - The state of a node in the nodelist.
 * @VCS_NODELIST_ACTIVE: May become a member.
 * @VCS_NODELIST_REMOVED: Cannot vote or join, but may still need fencing.
 * @VCS_NODELIST_TOMBSTONE: Was removed and has left the cluster.
 */
enum vcs_nodelist_state {
	VCS_NODELIST_ACTIVE,
	VCS_NODELIST_REMOVED,
	VCS_NODELIST_TOMBSTONE,
};

/**
 * enum vcs_link_state - The health of one link from a peer to the local node,
 *   relative to the other links from that peer.
 * @VCS_LINK_UNKNOWN: No link delivers packets, or the two nodes do not share
 *   this link.
 * @VCS_LINK_UP: The link delivers packets.
 * @VCS_LINK_UNSTABLE: The link delivers packets, but has recently lost some.
 * @VCS_LINK_DOWN: Only other links deliver packets.
 */
enum vcs_link_state {
	VCS_LINK_UNKNOWN,
	VCS_LINK_UP,
	VCS_LINK_UNSTABLE,
	VCS_LINK_DOWN,
};

/**
 * enum vcs_level - The recovery order of groups; lower levels recover first.
 * @VCS_LEVEL_LOCK: Lock managers.
 * @VCS_LEVEL_FS: Filesystems.
 * @VCS_LEVEL_USER: Applications.
 * @VCS_LEVEL_OBSERVER: Follows the view and the quorum, and belongs to no
 *   group.
 */
enum vcs_level {
	VCS_LEVEL_LOCK,
	VCS_LEVEL_FS,
	VCS_LEVEL_USER,
	VCS_LEVEL_OBSERVER,
};

/**
 * enum vcs_phase - The recovery phase of a local listener.
 * @VCS_PHASE_STOPPING: stop() was called and has not completed.
 * @VCS_PHASE_BLOCKED: Stopped, and waiting for the cause given in waiting-for.
 * @VCS_PHASE_STARTING: start() was called and has not completed.
 * @VCS_PHASE_DONE: start() has completed; waiting for the other members.
 * @VCS_PHASE_RUNNING: No recovery is in progress.
 * @VCS_PHASE_EVICTED: The node was evicted; the listener must unregister.
 * @VCS_PHASE_WITHDRAWN: The listener has withdrawn; the other members recover
 *   its state.
 */
enum vcs_phase {
	VCS_PHASE_STOPPING,
	VCS_PHASE_BLOCKED,
	VCS_PHASE_STARTING,
	VCS_PHASE_DONE,
	VCS_PHASE_RUNNING,
	VCS_PHASE_EVICTED,
	VCS_PHASE_WITHDRAWN,
};

/**
 * enum vcs_group_phase - The recovery phase of a group member.
 * @VCS_GROUP_JOINING: Will join when the current recovery has finished.
 * @VCS_GROUP_STOPPING: Has not yet reported that it has stopped.
 * @VCS_GROUP_STOPPED: Has stopped, and has not yet completed start().
 * @VCS_GROUP_DONE: Has completed start(); waiting for the other members.
 * @VCS_GROUP_RUNNING: No recovery is in progress.
 * @VCS_GROUP_LEFT: Left cleanly; the resulting recovery has not finished.
 * @VCS_GROUP_FAILED: Failed; its state has not been recovered yet.
 * @VCS_GROUP_WITHDRAWN: Withdrew and needs recovery; the node may still be a
 *   cluster member.
 */
enum vcs_group_phase {
	VCS_GROUP_JOINING,
	VCS_GROUP_STOPPING,
	VCS_GROUP_STOPPED,
	VCS_GROUP_DONE,
	VCS_GROUP_RUNNING,
	VCS_GROUP_LEFT,
	VCS_GROUP_FAILED,
	VCS_GROUP_WITHDRAWN,
};

/**
 * enum vcs_fence_state - The progress of a fence.
 * @VCS_FENCE_PENDING: No node has taken on the fence operation yet.
 * @VCS_FENCE_CLAIMED: One node, the fence actor, is attempting the fence.
 * @VCS_FENCE_FENCED: The fence succeeded; recovery may proceed.
 * @VCS_FENCE_STORAGE_FENCED: The node has lost storage access, but may still
 *   be running.
 */
enum vcs_fence_state {
	VCS_FENCE_PENDING,
	VCS_FENCE_CLAIMED,
	VCS_FENCE_FENCED,
	VCS_FENCE_STORAGE_FENCED,
};

/**
 * enum vcs_fence_result - The outcome of a fence attempt.
 * @VCS_FENCE_UNKNOWN: The node may still be running.
 * @VCS_FENCE_SUCCESS: The node is powered off.
 * @VCS_FENCE_FAILED: The attempt failed; the node may still be running.
 * @VCS_FENCE_STORAGE: The node has lost access to its storage, and may still
 *   be running.
 */
enum vcs_fence_result {
	VCS_FENCE_UNKNOWN,
	VCS_FENCE_SUCCESS,
	VCS_FENCE_FAILED,
	VCS_FENCE_STORAGE,
};

/**
 * enum vcs_unfence_state - Whether a fence method has unfenced the local node.
 * @VCS_UNFENCE_PENDING: Not unfenced yet; the node cannot join a group.
 * @VCS_UNFENCE_COMPLETE: Unfenced.
 * @VCS_UNFENCE_DEGRADED: Unfenced, but a storage path or the watchdog is
 *   missing.
 * @VCS_UNFENCE_NO_STORAGE: Unfenced, but a disk does not respond, so this node
 *   cannot fence others.
 * @VCS_UNFENCE_NONE: The method needs no unfencing, or has not started it.
 */
enum vcs_unfence_state {
	VCS_UNFENCE_PENDING,
	VCS_UNFENCE_COMPLETE,
	VCS_UNFENCE_DEGRADED,
	VCS_UNFENCE_NO_STORAGE,
	VCS_UNFENCE_NONE,
};

/**
 * enum vcs_disk_state - The state of a disk in the disk list. A disk that is
 *   added online passes through the states registering, activating and active.
 *   A disk that is removed passes through the states removing and
 *   unregistering.
 * @VCS_DISK_STATE_ACTIVE: Fences cover the disk, and filesystems may use it.
 * @VCS_DISK_STATE_REGISTERING: The nodes are being unfenced on the disk;
 *   fences ignore it.
 * @VCS_DISK_STATE_ACTIVATING: Fences cover the disk, but no filesystem may use
 *   it yet.
 * @VCS_DISK_STATE_REMOVING: Fences still cover the disk, but no new filesystem
 *   may use it.
 * @VCS_DISK_STATE_UNREGISTERING: Fences ignore the disk. Each node keeps its
 *   key registered until every member has seen this state.
 */
enum vcs_disk_state {
	VCS_DISK_STATE_ACTIVE,
	VCS_DISK_STATE_REGISTERING,
	VCS_DISK_STATE_ACTIVATING,
	VCS_DISK_STATE_REMOVING,
	VCS_DISK_STATE_UNREGISTERING,
};

/**
 * enum vcs_listener_cb - The callbacks of a user-space listener.
 * @VCS_LISTENER_CB_NONE: No callback is pending; wait for listener-ready.
 * @VCS_LISTENER_CB_STOP: Stop, then reply with VCS_LISTENER_OP_STOPPED.
 * @VCS_LISTENER_CB_START: Carries recovery-seq, first, local-node and member.
 *   Recover, then reply with VCS_LISTENER_OP_DONE.
 * @VCS_LISTENER_CB_FINISH: All members have completed the recovery of the last
 *   start.
 * @VCS_LISTENER_CB_MESSAGE: A group message; carries nodeid and data.
 * @VCS_LISTENER_CB_ENDED: The last callback; carries error, which is
 *   -ECONNABORTED if this node was evicted. Reply with VCS_LISTENER_OP_LEAVE.
 * @VCS_LISTENER_CB_CLUSTER_CHANGED: The view or the quorum has changed;
 *   carries quorate. Only with notify-changes.
 */
enum vcs_listener_cb {
	VCS_LISTENER_CB_NONE,
	VCS_LISTENER_CB_STOP,
	VCS_LISTENER_CB_START,
	VCS_LISTENER_CB_FINISH,
	VCS_LISTENER_CB_MESSAGE,
	VCS_LISTENER_CB_ENDED,
	VCS_LISTENER_CB_CLUSTER_CHANGED,
};

/**
 * enum vcs_listener_op - The operations of a user-space listener.
 * @VCS_LISTENER_OP_STOPPED: Acknowledges the stop callback.
 * @VCS_LISTENER_OP_DONE: Completes the start callback for recovery-seq, with
 *   an optional error, like vcs_listener_done().
 * @VCS_LISTENER_OP_SEND: Sends a group message, like vcs_listener_send().
 * @VCS_LISTENER_OP_WITHDRAW: Like vcs_listener_withdraw().
 * @VCS_LISTENER_OP_LEAVE: Unregisters, leaving nothing to recover.
 * @VCS_LISTENER_OP_SET_DIRTY: Declares whether the client has state to
 *   recover.
 * @VCS_LISTENER_OP_SET_WAITING_FOR: Sets waiting-for, up to 31 characters;
 *   empty clears it.
 */
enum vcs_listener_op {
	VCS_LISTENER_OP_STOPPED,
	VCS_LISTENER_OP_DONE,
	VCS_LISTENER_OP_SEND,
	VCS_LISTENER_OP_WITHDRAW,
	VCS_LISTENER_OP_LEAVE,
	VCS_LISTENER_OP_SET_DIRTY,
	VCS_LISTENER_OP_SET_WAITING_FOR,
};

/**
 * enum vcs_leave_reason - Why a node is no longer a member. Events report it
 *   by name.
 * @VCS_LEAVE_CLEAN: It left cleanly.
 * @VCS_LEAVE_FAILED: It stopped responding.
 * @VCS_LEAVE_REMOVED: It was evicted to keep the remaining nodes connected.
 * @VCS_LEAVE_INCONSISTENT: Its state disagreed with that of the other nodes.
 * @VCS_LEAVE_ABSENT: It is configured, but was absent when the cluster formed.
 * @VCS_LEAVE_POWERED_OFF: It was absent, and an administrator confirmed that
 *   it is off.
 */
enum vcs_leave_reason {
	VCS_LEAVE_CLEAN,
	VCS_LEAVE_FAILED,
	VCS_LEAVE_REMOVED,
	VCS_LEAVE_INCONSISTENT,
	VCS_LEAVE_ABSENT,
	VCS_LEAVE_POWERED_OFF,
};

/**
 * enum vcs_event_kind - The event types, with their attributes.
 * @VCS_EVENT_CLUSTER_STATE: state, error, reason
 * @VCS_EVENT_VIEW: generation, nr-members, uuid
 * @VCS_EVENT_QUORUM: quorate, quorum-reason
 * @VCS_EVENT_NODE_JOINED: nodeid, incarnation
 * @VCS_EVENT_NODE_LEFT: nodeid, incarnation, reason
 * @VCS_EVENT_NODE_FAILED: nodeid, incarnation, reason
 * @VCS_EVENT_SUSPECT: nodeid, node-state, text
 * @VCS_EVENT_FENCE: nodeid, incarnation, fence-state, actor, text
 * @VCS_EVENT_LISTENER: listener, level, phase, recovery-seq, waiting-for
 * @VCS_EVENT_LOG: log-seq, log-code, nodeid, incarnation, generation, text
 */
enum vcs_event_kind {
	VCS_EVENT_CLUSTER_STATE,
	VCS_EVENT_VIEW,
	VCS_EVENT_QUORUM,
	VCS_EVENT_NODE_JOINED,
	VCS_EVENT_NODE_LEFT,
	VCS_EVENT_NODE_FAILED,
	VCS_EVENT_SUSPECT,
	VCS_EVENT_FENCE,
	VCS_EVENT_LISTENER,
	VCS_EVENT_LOG,
};

enum vcs_log_code {
	VCS_LOG_JOIN,
	VCS_LOG_LEAVE,
	VCS_LOG_STATE,
	VCS_LOG_VIEW,
	VCS_LOG_MEMBER_JOINED,
	VCS_LOG_MEMBER_LEFT,
	VCS_LOG_MEMBER_FAILED,
	VCS_LOG_QUORUM,
	VCS_LOG_SUSPECT,
	VCS_LOG_FENCE_REQUEST,
	VCS_LOG_FENCE_CLAIM,
	VCS_LOG_FENCE_ATTEMPT,
	VCS_LOG_FENCE_SUCCESS,
	VCS_LOG_FENCE_FAILURE,
	VCS_LOG_FENCE_RESULT,
	VCS_LOG_FENCE_COMPLETE,
	VCS_LOG_LISTENER,
	VCS_LOG_TIMEOUT,
	VCS_LOG_EVICTED,
	VCS_LOG_REFUSED,
	VCS_LOG_PROVIDER,
	VCS_LOG_SYNC,
};

enum vcs_attr {
	VCS_A_PAD = 1,
	VCS_A_CLUSTER,
	VCS_A_PROVIDER,
	VCS_A_OPTIONS,
	VCS_A_KEY,
	VCS_A_FORCE,
	VCS_A_FEATURES,
	VCS_A_OWNER,
	VCS_A_IN_USE,
	VCS_A_STATE,
	VCS_A_UUID,
	VCS_A_GENERATION,
	VCS_A_QUORATE,
	VCS_A_REASON,
	VCS_A_VOTES,
	VCS_A_EXPECTED_VOTES,
	VCS_A_QUORUM,
	VCS_A_LOCAL_NODE,
	VCS_A_NODEID,
	VCS_A_INCARNATION,
	VCS_A_JOINED_GENERATION,
	VCS_A_NR_MEMBERS,
	VCS_A_NODE_STATE,
	VCS_A_ERROR,
	VCS_A_WAITING_FOR,
	VCS_A_LISTENER,
	VCS_A_LEVEL,
	VCS_A_PHASE,
	VCS_A_SINCE_MS,
	VCS_A_FENCE_STATE,
	VCS_A_ACTOR,
	VCS_A_METHOD,
	VCS_A_ATTEMPTS,
	VCS_A_REQUEST,
	VCS_A_COOKIE,
	VCS_A_RESULT,
	VCS_A_TIMEOUT_MS,
	VCS_A_TEXT,
	VCS_A_LOG_SEQ,
	VCS_A_LOG_CODE,
	VCS_A_TIME_NS,
	VCS_A_EVENT_SEQ,
	VCS_A_EVENT,
	VCS_A_GRACE_LEFT_MS,
	VCS_A_NODE,
	VCS_A_ADDRESS,
	VCS_A_PORT,
	VCS_A_DELAY_MS,
	VCS_A_GROUP_PHASE,
	VCS_A_RECOVERY_SEQ,
	VCS_A_MEMBER,
	VCS_A_CALLBACK,
	VCS_A_OP,
	VCS_A_FIRST,
	VCS_A_DATA,
	VCS_A_SELF_FENCE,
	VCS_A_CALLBACK_TIMEOUT_MS,
	VCS_A_CONFIG_VERSION,
	VCS_A_STORED_VERSION,
	VCS_A_NODELIST_STATE,
	VCS_A_HAS_STORED,
	VCS_A_TWO_NODE,
	VCS_A_NR_KEYS,
	VCS_A_USER_DATA,
	VCS_A_NODELIST_BLOB,
	VCS_A_POWER_FENCE_REQUIRED,
	VCS_A_STORAGE_FENCE_OK,
	VCS_A_DIRTY,
	VCS_A_CALLBACK_SEQ,
	VCS_A_CLIENT_TIMEOUT_MS,
	VCS_A_TIME_LEFT_MS,
	VCS_A_ENDED,
	VCS_A_UNFENCE_STATE,
	VCS_A_PRIORITY,
	VCS_A_REGISTERED,
	VCS_A_AGENT_UNFENCE_PENDING,
	VCS_A_OVERRIDE_QUORUM,
	VCS_A_TOTAL_VOTES,
	VCS_A_QUORUM_REASON,
	VCS_A_SLOT,
	VCS_A_HOSTNAME,
	VCS_A_NOTIFY_CHANGES,
	VCS_A_DISKS,
	VCS_A_TIE_BREAKER,
	VCS_A_LINK,
	VCS_A_LINK_NUMBER,
	VCS_A_LINK_STATE,
	VCS_A_FAILURE_TIMEOUT_MS,
	VCS_A_OUTDATED,
	VCS_A_PREQUORUM,

	__VCS_A_MAX,
	VCS_A_MAX = (__VCS_A_MAX - 1)
};

enum vcs_cmd {
	VCS_CMD_JOIN = 1,
	VCS_CMD_LEAVE,
	VCS_CMD_GET_PROVIDER,
	VCS_CMD_GET_CLUSTER,
	VCS_CMD_GET_NODE,
	VCS_CMD_GET_LISTENER,
	VCS_CMD_GET_FENCE,
	VCS_CMD_GET_LOG,
	VCS_CMD_FENCE,
	VCS_CMD_FENCE_CONFIRM,
	VCS_CMD_FENCE_ACCEPT,
	VCS_CMD_FENCE_DONE,
	VCS_CMD_FENCE_READY,
	VCS_CMD_EVENT,
	VCS_CMD_FENCE_CANCELLED,
	VCS_CMD_GET_GROUP,
	VCS_CMD_LISTEN,
	VCS_CMD_LISTENER_READY,
	VCS_CMD_LISTENER_NEXT,
	VCS_CMD_LISTENER_OP,
	VCS_CMD_GET_NODELIST,
	VCS_CMD_SET_NODELIST,
	VCS_CMD_NODELIST_STORED,
	VCS_CMD_UNFENCE_DONE,
	VCS_CMD_GET_FENCE_METHOD,

	__VCS_CMD_MAX,
	VCS_CMD_MAX = (__VCS_CMD_MAX - 1)
};

#define VCS_GENL_GROUP_EVENTS	"events"
#define VCS_GENL_GROUP_FENCE	"fence"

#endif /* _UAPI_LINUX_VCS_H */
