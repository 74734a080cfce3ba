/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The interface between the protocol and its caller (the kernel module, vcs-corosyncd or a test):
 * the configuration, the input events and the output actions.
 *
 * The protocol does not allocate memory, take locks, read a clock, generate random numbers or do
 * I/O. The only timer that it needs is the CMAN_EV_TICK that the caller sends every heartbeat_ms.
 * The caller passes in one event at a time, under its own lock, and performs the resulting actions:
 *
 *  - SEND: immediately after unlocking, in any order. Packets may be lost.
 *  - VIEW, DELIVER, QUORATE, FENCE, QUERY_ADMIT, SUSPECT, EVICTED, LEFT, JOIN_REFUSED and
 *    SUBMIT_READY: strictly in order, so queue them for a single worker before unlocking. While
 *    the queue has less than CMAN_ACTIONS_SPACE free, set event.busy to suppress these actions.
 *  - STORE_NODELIST: soon. The caller may skip a nodelist if a newer nodelist is waiting.
 *  - LOG: at any time. Log entries are informational and may be dropped.
 *
 * Data that an action points to is valid until the next event.
 */
#ifndef _CMAN_PROTO_TYPES_H
#define _CMAN_PROTO_TYPES_H

#include "nodelist.h"

#define CMAN_VALUE_MAX 7168		/* maximum size of a view: 64 nodes and their nodelist */
#define CMAN_MSG_MAX (CMAN_VALUE_MAX + 128)	/* maximum size of a message that is not wide */
#define CMAN_BATCH_MAX 1280		/* maximum size of an encoded batch */
#define CMAN_LARGE_BATCH_MAX (3 * CMAN_BATCH_MAX)	/* limit if config.large_batches is set */
#define CMAN_BATCH_MAX_MSGS 48		/* maximum number of messages in a batch */
#define CMAN_SUBMIT_MAX 16		/* limit on submitted but undelivered messages */

/* The limits with config.wide_batches; see wide.h. */
#define CMAN_WIDE_BATCH_MAX 16384	/* also the maximum size of any Paxos value */
#define CMAN_WIDE_MSG_MAX (CMAN_WIDE_BATCH_MAX + 128)
#define CMAN_WIDE_BATCH_MAX_MSGS 128
#define CMAN_WIDE_SUBMIT_MAX 64
#define CMAN_BURST_BYTES (128 * 1024)	/* limit on a batch's size times the number of members */

/**
 * struct cman_config - join parameters; constant except for the nodelist and derived values
 * @nodeid: ID of the local node, which must be in @nodes
 * @nodes: the nodelist
 * @nodelist_digest: digest of @nodes, computed in the same way on every node
 * @heartbeat_ms: interval between ticks
 * @dead_threshold: number of missed heartbeats after which a node is suspect
 * @stall_ms: a node whose processes make no progress for longer than this has failed
 * @fence_delay_ms: with @two_node, how long the node with the higher ID waits before fencing
 * @formation_wait_ms: how long to look for an existing cluster while some nodes are absent; at
 *                     least @heartbeat_ms * @dead_threshold
 * @join_wait_ms: how long a majority waits for absent nodes before it forms a cluster
 * @two_node: true for two nodes with one vote each; a node is quorate alone once it has fenced its
 *            peer
 * @tie_breaker: if true, half of the votes is a majority when it includes the tie-breaker's vote
 * @wait_for_all: form a cluster only when all configured nodes are present
 * @reboot_fences: true if the storage discards the queued I/O of a host that has rebooted
 * @witness: true if this incarnation can never join a listener group, and so does no shared I/O
 * @hold_ms: if nonzero, extends the heartbeat timeout. Intended for a daemon that may restart, on a
 *           transport that reports failures itself with CMAN_EV_LOST.
 * @single_decision: make at most one decision per event, so that each can be checkpointed
 * @discard_on_view_change: if true, a new view discards undelivered messages; the caller resubmits
 *                          them
 * @early_delivery: if true, an acceptor delivers a batch without waiting for a DECIDE if the
 *                  acceptor and the proposer together are a majority
 * @always_send_decide: send each decision even to acceptors that can deliver early, in the next
 *                      ACCEPT or in a DECIDE. Intended for lossy transports.
 * @large_batches: allow batches of three times the normal size while no member lags. Intended for
 *                 transports without a message size limit.
 * @wide_batches: use batches of up to CMAN_WIDE_BATCH_MAX bytes if all members have this flag. The
 *                transport must support send.wide. Such batches do not fit in a checkpoint.
 */
struct cman_config {
	u32 nodeid;
	struct cman_nodelist nodes;
	u64 nodelist_digest;
	u32 heartbeat_ms;
	u32 dead_threshold;
	u32 stall_ms;
	u32 fence_delay_ms;
	u32 formation_wait_ms;
	u32 join_wait_ms;
	bool two_node;
	bool tie_breaker;
	bool wait_for_all;
	bool reboot_fences;
	bool witness;
	u32 hold_ms;
	bool single_decision;
	bool discard_on_view_change;
	bool early_delivery;
	bool always_send_decide;
	bool large_batches;
	bool wide_batches;
};

/* Minimum failure detection time, in heartbeat intervals. */
#define CMAN_DEAD_THRESHOLD_MIN	3

static inline u32 cman_config_failure_timeout_ms(const struct cman_config *config)
{
	/* The nodelist's timeout may be too short for this heartbeat interval; apply a minimum. */
	if (config->nodes.failure_timeout_ms)
		return max_t(u32, config->nodes.failure_timeout_ms,
			     CMAN_DEAD_THRESHOLD_MIN * config->heartbeat_ms);
	return config->heartbeat_ms * config->dead_threshold;
}

/* The reason for refusing a join, usually an option that must match on all nodes. */
enum cman_option {
	CMAN_OPT_NONE,
	CMAN_OPT_NODELIST,		/* the node IDs or votes differ */
	CMAN_OPT_HEARTBEAT,
	CMAN_OPT_DEAD_THRESHOLD,
	CMAN_OPT_STALL,
	CMAN_OPT_FORMATION_WAIT,
	CMAN_OPT_TWO_NODE,
	CMAN_OPT_REBOOT_FENCES,
	CMAN_OPT_TIE_BREAKER,
	/* The remaining values are refusal reasons, not options: */
	CMAN_OPT_NODEID_IN_USE,		/* another running node has this node ID */
	CMAN_OPT_INCARNATION_ENDED,	/* the node must rejoin as a new incarnation */
	CMAN_OPT_WITNESS,		/* the node may join only as a witness */
	CMAN_OPT_COUNT
};

enum cman_event_type {
	CMAN_EV_TICK,
	CMAN_EV_PACKET,
	CMAN_EV_SUBMIT,
	CMAN_EV_LEAVE,
	CMAN_EV_FENCED,
	CMAN_EV_ADMIT,
	CMAN_EV_LOST,
	CMAN_EV_CONFIRM_OFF,
	CMAN_EV_RECONFIG,
	CMAN_EV_STORED,
	CMAN_EV_REMOVAL_NOTICE,
	CMAN_EV_DEADLINE,
	CMAN_EV_DEATH_NOTICE,
};

/*
 * struct cman_event - an input to the state machine
 * @type: selects the member of the union
 * @busy: true if the caller's queue of ordered actions is full
 * @more_events: if true, another event is pending, so defer new proposals. The caller must follow
 *               up with an event that has this flag clear, for example a CMAN_EV_LOST with no
 *               nodes.
 * @link_unstable: true if the transport suspects that this node is isolated, or peers are just
 *                 reconnecting; do not remove or fence any node
 * @now_ms: monotonic time
 * @random: unpredictable random bits, fresh for every event
 * @tick.late_ms: how late this tick is
 * @tick.progress_age_ms: time since process context last made progress
 * @packet: an authenticated message that passed the replay check. @other_cluster means that the
 *          sender has our key but a different cluster name.
 * @submit: an agreed message of 1 to VCS_MSG_MAX bytes, which is copied
 * @fenced: reply to the CMAN_ACT_FENCE with this cookie. Set @success only for a confirmed fence.
 * @admit: reply to the CMAN_ACT_QUERY_ADMIT with this cookie
 * @powered_off: the administrator confirms that @nodeid stays off until a cluster has formed
 * @reconfig: replace the nodelist that has version @nodes->version with @nodes. With @force, no
 *            majority is needed, and the removed nodes are assumed to be powered off.
 * @stored: nodelist @version is on disk. Nodelist changes must wait for this event.
 * @notice: a removal notice for this node, authenticated by the caller but possibly replayed
 * @death: this incarnation has announced its end; authenticated by the caller but possibly replayed
 * @lost: nodes to treat as disconnected until their next heartbeat. May be empty.
 */
struct cman_event {
	enum cman_event_type type;
	bool busy;
	bool more_events;
	bool link_unstable;
	u64 now_ms;
	u64 random;
	union {
		struct {
			u32 late_ms;
			u32 progress_age_ms;
		} tick;
		struct {
			u32 nodeid;
			u64 incarnation;
			bool other_cluster;
			const u8 *data;
			size_t len;
		} packet;
		struct {
			const u8 *data;
			size_t len;
		} submit;
		struct {
			u64 cookie;
			bool success;
		} fenced;
		struct {
			u64 cookie;
			bool granted;
		} admit;
		struct {
			cman_set nodes;
		} lost;
		struct {
			u32 nodeid;
		} powered_off;
		struct cman_removal_notice notice;
		struct {
			u32 nodeid;
			u64 incarnation;
		} death;
		struct {
			const struct cman_nodelist *nodes;
			bool force;
		} reconfig;
		struct {
			u64 version;
		} stored;
	};
};

/* The reason for the current quorum state. */
enum cman_quorum_reason {
	CMAN_Q_OK,
	CMAN_Q_VOTES,		/* too few votes */
	CMAN_Q_BEHIND,		/* a peer has a newer view */
	/* In a two_node cluster, the peer is silent and has not been fenced yet. */
	CMAN_Q_WAIT_FENCE,
};

/* Why a node is not yet a member of a cluster. */
enum cman_form_wait {
	CMAN_FORM_VOTES,	/* a majority of the votes is required */
	CMAN_FORM_ALL,		/* all nodes are required */
	CMAN_FORM_LATE,		/* waiting up to join_wait for absent nodes */
	/* The nodelist has only this node, and join_wait has not expired yet. */
	CMAN_FORM_SINGLE_NODE,
	CMAN_FORM_DUPLICATE,	/* another running host uses our node ID */
	CMAN_FORM_PARTITIONED,	/* all nodes are present, but some cannot reach each other */
	CMAN_FORM_JOINING,	/* waiting to be admitted to a cluster */
	CMAN_FORM_NO_REPLY,	/* a cluster exists but does not reply */
	CMAN_FORM_UNKNOWN_NODE,	/* a node has a different nodelist (safety.rst, P9) */
	CMAN_FORM_TIE,		/* interrupted changes left conflicting joint nodelists */
	CMAN_FORM_REMOVED,	/* this node was removed from the nodelist (safety.rst, T3) */
	CMAN_FORM_OUTDATED,	/* a second cluster might be running (safety.rst, T5) */
	CMAN_FORM_SECOND_CLUSTER, /* a cluster is running with the nodelist that was overridden */
	CMAN_FORM_UNFINISHED,	/* the cluster lacks the votes to finish our nodelist change */
};

struct cman_wait_status {
	enum cman_form_wait reason;
	/*
	 * The nodes that this node is waiting for. If the reason is CMAN_FORM_JOINING, the set
	 * instead contains the cluster member that this node has discovered.
	 */
	cman_set missing;
	/* ID of the unknown node. Valid only if the reason is CMAN_FORM_UNKNOWN_NODE. */
	u32 unknown_nodeid;
	u32 left_ms;		/* remaining wait time, if the wait has a timeout */
};

enum cman_suspect_reason {
	CMAN_SUSPECT_NONE,
	CMAN_SUSPECT_SILENT,	/* the peer's heartbeats timed out */
	CMAN_SUSPECT_STALLED,	/* the peer's processes make no progress */
	CMAN_SUSPECT_LOST,	/* the transport has lost the connection */
	CMAN_SUSPECT_DYING,	/* the peer has sent a death notice */
};

/*
 * Codes of cluster log entries; the message texts are in text.c. The comment on each code lists the
 * fields of action.log (nodeid, a, b) that the entry uses.
 */
enum cman_log_code {
	CMAN_LOG_CLUSTER_FOUND,		/* nodeid: a member of the discovered cluster */
	CMAN_LOG_FORM_WAITING,		/* a: missing nodes or unknown node ID, b: reason */
	CMAN_LOG_FORM_PROPOSE,		/* a: members of the first view, b: ballot */
	CMAN_LOG_FORM_RECOVERED,	/* b: ballot of the previously accepted first view */
	CMAN_LOG_CONFIRMATION_CANCELLED, /* nodeid: the peer that started, a: confirmed nodes */
	CMAN_LOG_PREPARE,		/* a: generation, b: ballot */
	CMAN_LOG_RECOVERED,		/* a: slot, b: ballot of the value accepted earlier */
	CMAN_LOG_PROPOSE_VIEW,		/* a: generation, b: removed nodes */
	CMAN_LOG_DEAD,			/* nodeid: dead node, a: members that cannot reach it */
	CMAN_LOG_GRACE_PERIOD,		/* a: seconds to wait, b: the missing members */
	CMAN_LOG_EVICT,			/* nodeid: evicted node, a: nodes we cannot reach */
	CMAN_LOG_QUORUM_LOST,		/* a: the unreachable members */
	CMAN_LOG_PREQUORUM_FENCE,	/* nodeid: node to fence, a: its incarnation */
	CMAN_LOG_SUPERSEDED,		/* nodeid: the node that restarted */
	CMAN_LOG_JOIN_BLOCKED,		/* nodeid: the joining node */
	CMAN_LOG_JOIN_PARTITIONED,	/* nodeid: the joiner, a: members with no link to it */
	CMAN_LOG_JOIN_DUPLICATE,	/* nodeid: the joining node */
	CMAN_LOG_JOIN_READY,		/* nodeid: the joining node */
	CMAN_LOG_REFUSED,		/* nodeid: joiner, a: option, b: packed heartbeat options */
	CMAN_LOG_STARVED,		/* a: how late the heartbeat timer ran, in ms */
	CMAN_LOG_JOIN_NO_REPLY,
	CMAN_LOG_SELF_EVICT,
	CMAN_LOG_NODELIST,		/* a: nodelist version, b: its active nodes */
	CMAN_LOG_JOIN_NODELIST,		/* nodeid: the joiner, a: its nodelist version */
	CMAN_LOG_FORCE_IGNORED,		/* a: version of the forced nodelist */
	CMAN_LOG_FORCE_INCOMPLETE,	/* a: version of the forced nodelist */
	CMAN_LOG_FORCE_SECOND_CLUSTER,	/* a: version of the forced nodelist */
	CMAN_LOG_OUTDATED,
	CMAN_LOG_WITNESS_PROVEN,	/* nodeid: the witness */
	CMAN_LOG_ONLY_WITNESSES,
	CMAN_LOG_LINK_UP,		/* nodeid: the peer, a: link number */
	CMAN_LOG_LINK_UNSTABLE,		/* nodeid: the peer, a: link number */
	CMAN_LOG_LINK_DOWN,		/* nodeid: the peer, a: link number */
};

enum cman_action_type {
	CMAN_ACT_SEND,
	CMAN_ACT_VIEW,
	CMAN_ACT_DELIVER,
	CMAN_ACT_QUORATE,
	CMAN_ACT_FENCE,
	CMAN_ACT_QUERY_ADMIT,
	CMAN_ACT_SUSPECT,
	CMAN_ACT_EVICTED,
	CMAN_ACT_LEFT,
	CMAN_ACT_JOIN_REFUSED,
	CMAN_ACT_SUBMIT_READY,
	CMAN_ACT_WAITING,
	CMAN_ACT_LOG,
	CMAN_ACT_STORE_NODELIST,
};

/* A view to publish. The fields correspond to those of struct vcs_view_update. */
struct cman_view {
	struct vcs_uuid uuid;
	u64 generation;
	u32 expected_votes;
	u32 quorum;
	u32 tie_breaker;
	u32 nr_members;
	u32 nr_departed;
	u32 nr_fenced;
	struct vcs_member members[CMAN_NODES_MAX];
	struct vcs_departed departed[CMAN_NODES_MAX];
	u32 fenced[CMAN_NODES_MAX];
};

/*
 * struct cman_action - an output of the state machine, and what the caller must do with it
 * @type: selects the member of the union
 * @send: send the same data to each node in @dst, which never includes the local node. If @wide is
 *        set, split the data with cman_chunk_build(), passing @large_packets.
 * @view: publish the view
 * @agreed: deliver an agreed message from the node with ID @from
 * @quorate: report the quorum state; @have and @need are in votes
 * @fence: call vcs_provider_fence() and reply exactly once with CMAN_EV_FENCED. An incarnation of 0
 *         means all previous incarnations.
 * @query_admit: call vcs_may_join() and reply with CMAN_EV_ADMIT
 * @suspect: call vcs_report_suspect()
 * @evicted: call vcs_report_evicted(). Like CMAN_ACT_LEFT, this action ends the incarnation.
 * @refused: call vcs_join_failed(). This action also ends the incarnation.
 * @wait: call vcs_report_waiting()
 * @log: add an entry to the cluster log
 * @nodelist: store the nodelist and reply with CMAN_EV_STORED
 */
struct cman_action {
	enum cman_action_type type;
	union {
		struct {
			cman_set dst;
			const u8 *data;
			size_t len;
			bool wide;
			bool large_packets;
		} send;
		const struct cman_view *view;
		const struct cman_nodelist *nodelist;
		struct {
			u32 from;
			u64 generation;
			const u8 *data;
			size_t len;
		} agreed;
		struct {
			bool quorate;
			enum cman_quorum_reason reason;
			u64 generation;
			u32 have;
			u32 need;
			/* ID of the peer that must be fenced. Valid only with CMAN_Q_WAIT_FENCE. */
			u32 nodeid;
			cman_set silent;	/* unreachable members */
		} quorate;
		struct {
			u32 nodeid;
			u64 incarnation;
			u64 cookie;
			/* How long to wait before fencing. Used only in a two_node cluster. */
			u32 delay_ms;
		} fence;
		struct {
			u32 nodeid;
			u64 incarnation;
			bool prev_fenced;
			u64 cookie;
		} query_admit;
		struct {
			u32 nodeid;
			bool suspect;
			enum cman_suspect_reason reason;
		} suspect;
		struct {
			enum vcs_leave_reason reason;
			u32 by;		/* node that reported the eviction, or 0 */
		} evicted;
		struct {
			enum cman_option option;
			u32 by;		/* ID of the refusing node */
			/* The heartbeat options of node @by, from cman_pack_heartbeat_options(). */
			u64 timing;
		} refused;
		struct cman_wait_status wait;
		struct {
			enum cman_log_code code;
			u32 nodeid;
			u64 incarnation;
			u64 a;
			u64 b;
		} log;
	};
};

/* Limits on the output of one event. The simulator fails if a limit is exceeded. */
#define CMAN_BATCHES_PER_EVENT 6	/* two that a packet teaches, and four decisions */
#define CMAN_ACTIONS_MAX (CMAN_BATCHES_PER_EVENT * CMAN_WIDE_BATCH_MAX_MSGS + 96)
#define CMAN_ARENA_SIZE (7 * CMAN_WIDE_MSG_MAX + 16384)
#define CMAN_VIEWS_PER_EVENT 2
/* Maximum bytes that one event adds to the caller's action queue, including views and messages. */
#define CMAN_ACTIONS_SPACE (CMAN_ACTIONS_MAX * sizeof(struct cman_action) + \
			    CMAN_VIEWS_PER_EVENT * sizeof(struct cman_view) + \
			    CMAN_BATCHES_PER_EVENT * CMAN_WIDE_BATCH_MAX)

/* Why a packet was dropped, for the caller's statistics. */
enum cman_drop {
	CMAN_DROP_NONE,
	CMAN_DROP_SHORT,	/* the packet is truncated */
	CMAN_DROP_LONG,		/* oversized, or has trailing bytes */
	CMAN_DROP_TYPE,		/* unknown message type */
	CMAN_DROP_RANGE,	/* a count or an ID is out of range */
	CMAN_DROP_SENDER,	/* from an unconfigured node or from this node */
	CMAN_DROP_UUID,
	CMAN_DROP_STALE,	/* an old generation, ballot or incarnation */
	CMAN_DROP_STATE,	/* the message is unexpected in this node's current state */
	CMAN_DROP_OPTIONS,	/* the sender's options do not match */
	/* Drop reasons that cman_packet_header_decode() returns: */
	CMAN_DROP_MAGIC,
	CMAN_DROP_VERSION,
	CMAN_DROP_CLUSTER,
	/* Drop reasons that the state machine's caller detects: */
	CMAN_DROP_AUTH,
	CMAN_DROP_REPLAY,
	CMAN_DROP_MEMORY,
	CMAN_DROP_DUPLICATE,	/* the packet has already arrived on another link */
	CMAN_DROP_COUNT
};

/**
 * struct cman_actions - the result of one event
 * @nr: number of actions in @list
 * @overflow: true if an action did not fit, which is a bug
 * @drop: result of CMAN_EV_PACKET
 * @result: 0, or an error that depends on the event.
 *	SUBMIT: -EAGAIN (retry after CMAN_ACT_SUBMIT_READY), -ENOTCONN or -EMSGSIZE.
 *	CONFIRM_OFF: -ENOENT (not in the nodelist), -EINVAL (the local node) or -EADDRINUSE
 *	(the node is alive).
 *	RECONFIG, where 0 only means that the change has started: -ESTALE (wrong version), -EINVAL,
 *	-ENOTCONN (no quorum), -EPROTONOSUPPORT (a member cannot store nodelists), -E2BIG, -EBUSY
 *	(retry later), -ENOLINK (too few nodes present) or -EHOSTDOWN (no node can be added while
 *	another is outdated). With force also -EISCONN (a majority is present), -EADDRINUSE (an
 *	excluded node is alive) or -EIDRM (this node was removed).
 * @deadline_ms: if nonzero, a member times out at this time, before the next tick. A caller that
 *	sends CMAN_EV_DEADLINE then has the member removed sooner.
 * @list: the actions, in order
 * @nr_views: entries used in @views
 * @used: bytes used in @arena
 * @views: storage for VIEW actions
 * @arena: storage for SEND actions
 */
struct cman_actions {
	u32 nr;
	bool overflow;
	enum cman_drop drop;
	int result;
	u64 deadline_ms;
	struct cman_action list[CMAN_ACTIONS_MAX];
	u32 nr_views;
	u32 used;
	struct cman_view views[CMAN_VIEWS_PER_EVENT];
	u8 arena[CMAN_ARENA_SIZE];
};

#endif /* _CMAN_PROTO_TYPES_H */
