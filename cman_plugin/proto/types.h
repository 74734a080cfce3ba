/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * What the pure core and the shell around it say to each other: the static
 * configuration, the events that go in, the actions that come out.
 *
 * The pure core allocates nothing, takes no lock, reads no clock, draws no
 * random number and does no I/O. All its memory is the caller's. Call it with
 * one event at a time (the engine's lock); perform what it put into the list
 * of actions:
 *
 *  - SEND at once after unlocking, in any order; it may be lost.
 *  - VIEW, RECORD, QUORATE, FENCE, ASK_ADMIT, SUSPECT, EVICTED, LEFT,
 *    JOIN_REFUSED and SUBMIT_READY in the order of the list, and in the
 *    order of the lists, by one work item: append them to its queue before the
 *    lock is dropped. When that queue has not CMAN_ACTIONS_SPACE left, set @busy in
 *    events; the core then emits nothing ordered until it is clear again.
 *  - TABLE soon; a later one may take its place.
 *  - LOG when convenient; it may be dropped. It never means anything.
 *
 * What an action points to lives until the next event is given.
 *
 * The only timer is the tick: one TICK every heartbeat_ms.
 */
#ifndef _CMAN_TYPES_H
#define _CMAN_TYPES_H

#include "nodelist.h"

#define CMAN_VALUE_MAX 7168		/* an encoded view of 64 nodes */
#define CMAN_MSG_MAX (CMAN_VALUE_MAX + 128)	/* an inner message */
#define CMAN_BATCH_MAX 1280		/* records in one packet, encoded */
#define CMAN_LARGE_BATCH_MAX (3 * CMAN_BATCH_MAX)	/* records in a large decision */
#define CMAN_BATCH_MAX_MSGS 48		/* how many, in either */
#define CMAN_SUBMIT_MAX 16		/* records of this node under way */

/**
 * struct cman_config - what a join begins with; only the table and what follows from it change
 * @nodeid: the local node; must be in @nodes
 * @nodes: the table
 * @nodelist_digest: of @nodes, computed the same way on every node
 * @heartbeat_ms: period of the tick
 * @dead_threshold: missed heartbeats that make a node suspect
 * @stall_ms: a node whose process context made no progress for longer counts
 *	      as failed
 * @fence_delay_ms: the head start of the lower of two nodes that fence each other
 * @formation_wait_ms: how long a node looks for a living cluster before it forms one,
 *		       unless all nodes are there; > heartbeat_ms * dead_threshold
 * @join_wait_ms: how long a majority waits for the nodes that are not there,
 *		      before it forms a cluster without them
 * @two_node: two nodes of one vote each; quorum is 1, removal needs a fence
 * @wait_for_all: form only when all configured nodes are there
 * @reboot_fences: storage drops the queued I/O of a host that restarted
 * @hold_ms: how long a node may be silent before it is suspect, while nobody
 *	     says that it is lost; 0: dead_threshold heartbeats. Longer ones are for
 *	     a shell that may be restarted, under a transport that sees losses
 * @single_decision: at most one decision an event, for a shell that stores each one
 *		before it acts on it
 * @discard_on_view_change: what was submitted and not delivered before a new view is
 *		  void; the shell submits anew what is still true
 * @early_delivery: a node that accepts a batch of records delivers it, if that and the
 *	     proposal are enough votes
 * @always_send_decide: a node that delivered at once hears of the decision again, by the next proposal
 *	       or by itself, and not only if it falls behind. For a transport that loses messages
 * @large_batches: a decision takes the batches of three nodes, while nobody is far
 *	   behind. For a transport that carries messages of any length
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
	bool wait_for_all;
	bool reboot_fences;
	u32 hold_ms;
	bool single_decision;
	bool discard_on_view_change;
	bool early_delivery;
	bool always_send_decide;
	bool large_batches;
};

/* The options that every node must agree on; why a join is refused. */
enum cman_option {
	CMAN_OPT_NONE,
	CMAN_OPT_NODELIST,		/* nodeids or votes */
	CMAN_OPT_HEARTBEAT,
	CMAN_OPT_DEAD_THRESHOLD,
	CMAN_OPT_STALL,
	CMAN_OPT_FORMATION_WAIT,
	CMAN_OPT_TWO_NODE,
	CMAN_OPT_WAIT_FOR_ALL,
	CMAN_OPT_REBOOT_FENCES,
	/* Not an option: */
	CMAN_OPT_NODEID_IN_USE,		/* another living node has it */
	CMAN_OPT_INCARNATION_ENDED,	/* join again; the cluster moved on */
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
};

/*
 * struct cman_event - one thing that happened
 * @type: which member of the union holds
 * @busy: the queue of ordered actions has no room
 * @more_events: another event waits already: nothing new is proposed before that. One
 *	  without it must follow, and be it a LOST that says nothing
 * @link_unstable: the transport has reason to think that it is this node that is cut off,
 *	    or the others are just coming back: nobody is removed or fenced
 * @now_ms: monotonic, never goes back
 * @random: fresh random bits, unpredictable, in every event
 * @tick.late_ms: how much later than due this tick runs
 * @tick.progress_age_ms: since when process context has made no progress
 * @packet: authenticated and not a replay: its sender, and what was inside; @other_cluster: that
 *	    holds the key and is in a cluster of another name
 * @submit: a record of 1..VCS_MSG_MAX bytes, copied; see cman_actions.result
 * @fenced: the answer to CMAN_ACT_FENCE with that cookie; success only if it
 *	    was an explicit one
 * @admit: the answer to CMAN_ACT_QUERY_ADMIT with that cookie
 * @powered_off.nodeid: an administrator states that this node is off, and stays off until
 *		a cluster has formed
 * @reconfig: an administrator wants these nodes in place of the table of that number; @force:
 *	    without a majority; the administrator states that the removed nodes are off
 * @stored.number: that table is on the disk. Until the first such event the table cannot change
 * @notice: of this node's removal; the shell has checked the proof. It may be a recording
 * @lost.nodes: the transport knows that they are out of reach;
 *		until they are heard again. Empty: nothing happened, go on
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
			const struct cman_nodelist *nodes;
			bool force;
		} reconfig;
		struct {
			u64 version;
		} stored;
	};
};

/* Why quorate is what it is; text in the shell. */
enum cman_quorum_reason {
	CMAN_Q_OK,
	CMAN_Q_VOTES,		/* have < need */
	CMAN_Q_BEHIND,		/* others know a newer view */
	CMAN_Q_WAIT_FENCE,	/* two_node: the peer is silent, not yet fenced */
};

/* What a node waits for that is in no cluster yet. */
enum cman_form_wait {
	CMAN_FORM_VOTES,	/* more than half of the votes */
	CMAN_FORM_ALL,		/* every node */
	CMAN_FORM_LATE,		/* the others, but not for ever */
	CMAN_FORM_SINGLE_NODE,	/* nodes that its table does not name, but not for ever */
	CMAN_FORM_DUPLICATE,	/* another machine with its nodeid is to fall silent */
	CMAN_FORM_PARTITIONED,	/* all are there, and some do not hear each other */
	CMAN_FORM_JOINING,	/* there is one, which is to let it in */
	CMAN_FORM_NO_REPLY,	/* there is one, and it does not answer */
	CMAN_FORM_UNKNOWN_NODE,	/* P9: a node that is not to be part of it is heard */
	CMAN_FORM_TIE,		/* votes, and nodes that have them go by another joint table */
	CMAN_FORM_REMOVED,	/* T3: the table says so; it only tells others of that table */
};

struct cman_wait_status {
	enum cman_form_wait reason;
	cman_set missing;	/* with JOINS a member of the cluster */
	u32 unknown_nodeid;	/* nodeid; only with OUTSIDER */
	u32 left_ms;		/* if it does not wait for ever */
};

enum cman_suspect_reason {
	CMAN_SUSPECT_NONE,
	CMAN_SUSPECT_SILENT,	/* no heartbeat heard here */
	CMAN_SUSPECT_STALLED,	/* its process context makes no progress */
	CMAN_SUSPECT_LOST,	/* the transport does not reach it */
};

/* The decision log's material. @a and @b are as the comment says. */
enum cman_log_code {
	CMAN_LOG_CLUSTER_FOUND,	/* nodeid is in a cluster: join, do not form */
	CMAN_LOG_FORM_WAITING,	/* a: set missing, or the outsider; b: enum cman_form_wait */
	CMAN_LOG_FORM_PROPOSE,	/* a: set of nodes, b: ballot */
	CMAN_LOG_FORM_RECOVERED,/* finishes a formation accepted before; b: ballot */
	CMAN_LOG_PREPARE,	/* begins to lead; a: generation, b: ballot */
	CMAN_LOG_RECOVERED,	/* finishes a decision accepted before; a: slot, b: its ballot */
	CMAN_LOG_PROPOSE_VIEW,	/* a: generation, b: set of nodes it removes */
	CMAN_LOG_DEAD,		/* nodeid: agreed dead; a: set that does not hear it */
	CMAN_LOG_GRACE_PERIOD,	/* a quorum is back; a: s, b: set that has so long to come back */
	CMAN_LOG_EVICT,		/* nodeid: broken links; a: set it cannot talk to */
	CMAN_LOG_QUORUM_LOST,	/* a: set of silent acceptors, which must end or come back */
	CMAN_LOG_PREQUORUM_FENCE,	/* nodeid must be fenced before a decision */
	CMAN_LOG_SUPERSEDED,		/* nodeid came back and counts as fenced */
	CMAN_LOG_JOIN_BLOCKED,		/* nodeid may not join yet */
	CMAN_LOG_JOIN_PARTITIONED,	/* nodeid may not join yet; a: set it has no link with */
	CMAN_LOG_JOIN_DUPLICATE,	/* nodeid may not join yet: another incarnation is heard */
	CMAN_LOG_JOIN_READY,		/* nodeid answered the challenge */
	CMAN_LOG_REFUSED,		/* nodeid disagrees; a: enum cman_option, b: its pace */
	CMAN_LOG_STARVED,		/* this node was late; a: ms */
	CMAN_LOG_JOIN_NO_REPLY,		/* asks in vain to be let in: looks for others, too */
	CMAN_LOG_SELF_EVICT,	/* others with another history are quorate; this one has ended */
	CMAN_LOG_NODELIST,	/* takes another table; a: its number, b: set that may join */
	CMAN_LOG_JOIN_NODELIST,		/* nodeid may not join yet; a: the number of its table */
	CMAN_LOG_FORCE_IGNORED,		/* a: the number of a forced table that is not taken */
	CMAN_LOG_OUTDATED,	/* has no quorum, and the others have a newer table; it has ended */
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

/* Maps one to one on struct vcs_view_update. */
struct cman_view {
	struct vcs_uuid uuid;
	u64 generation;
	u32 expected_votes;
	u32 quorum;
	u32 nr_members;
	u32 nr_departed;
	u32 nr_fenced;
	struct vcs_member members[CMAN_NODES_MAX];
	struct vcs_departed departed[CMAN_NODES_MAX];
	u32 fenced[CMAN_NODES_MAX];
};

/*
 * struct cman_action - one thing to do
 * @type: which member of the union holds
 * @send.dst: never the local node; the same bytes go to each
 * @view: publish it
 * @agreed: deliver it; @from a nodeid
 * @quorate: @have and @need are votes
 * @fence: vcs_provider_fence(); answer with CMAN_EV_FENCED, exactly once.
 *	   An incarnation of 0 means every earlier one.
 * @query_admit: vcs_may_join(nodeid, settled); answer with CMAN_EV_ADMIT
 * @suspect: vcs_report_suspect()
 * @evicted: vcs_report_evicted(); the core does nothing from now on
 * @left: the leave is decided; the core does nothing from now on
 * @refused: vcs_join_failed(); the core does nothing from now on
 * @wait: vcs_report_waiting()
 * @log: for the decision log
 * @nodelist: store it, and answer with CMAN_EV_STORED
 */
struct cman_action {
	enum cman_action_type type;
	union {
		struct {
			cman_set dst;
			const u8 *data;
			size_t len;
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
			u32 nodeid;	/* of the node that CMAN_Q_WAIT_FENCE waits for */
			cman_set silent;	/* members */
		} quorate;
		struct {
			u32 nodeid;
			u64 incarnation;
			u64 cookie;
			u32 delay_ms;	/* the other node goes first */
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
			u32 by;		/* nodeid that says so; 0 nobody */
		} evicted;
		struct {
			enum cman_option option;
			u32 by;		/* nodeid that disagrees */
			u64 timing;	/* its heartbeat_ms << 32 | dead_threshold */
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

/* Worst case of one event; the simulator fails when it is ever exceeded. */
#define CMAN_ACTIONS_MAX 384
#define CMAN_ARENA_SIZE (6 * CMAN_MSG_MAX + 16384)
#define CMAN_VIEWS_PER_EVENT 2
/* What the ordered actions of one event need at most, views and records in it. */
#define CMAN_ACTIONS_SPACE (CMAN_ACTIONS_MAX * sizeof(struct cman_action) + \
			    CMAN_VIEWS_PER_EVENT * sizeof(struct cman_view) + \
			    16384)

/* Why a packet did nothing; for the shell's counters. */
enum cman_drop {
	CMAN_DROP_NONE,
	CMAN_DROP_SHORT,	/* shorter than it says or must be */
	CMAN_DROP_LONG,		/* bytes left over */
	CMAN_DROP_TYPE,		/* unknown message */
	CMAN_DROP_RANGE,	/* a count or an id out of range */
	CMAN_DROP_SENDER,	/* not a configured node, or ourselves */
	CMAN_DROP_UUID,
	CMAN_DROP_STALE,	/* an old generation, ballot or incarnation */
	CMAN_DROP_STATE,	/* not for the state this node is in */
	CMAN_DROP_OPTIONS,	/* its options disagree */
	/* Found by the outer header, cman_outer_decode(): */
	CMAN_DROP_MAGIC,
	CMAN_DROP_VERSION,
	CMAN_DROP_CLUSTER,
	/* For the shell: */
	CMAN_DROP_AUTH,
	CMAN_DROP_REPLAY,
	CMAN_DROP_MEMORY,
	CMAN_DROP_COUNT
};

/**
 * struct cman_actions - what one event led to
 * @nr: length of @list
 * @overflow: something did not fit; a bug
 * @drop: for CMAN_EV_PACKET
 * @result: for CMAN_EV_SUBMIT: 0, -EAGAIN (CMAN_ACT_SUBMIT_READY will come),
 *	    -ENOTCONN, -EMSGSIZE; for CMAN_EV_CONFIRM_OFF: 0, -ENOENT it is not in the table,
 *	    -EINVAL this node, -EADDRINUSE it is heard; for CMAN_EV_RECONFIG: 0 it is tried,
 *	    -ESTALE the table has another number, -EINVAL, -ENOTCONN no quorum, -EPROTONOSUPPORT a
 *	    member stores no tables, -E2BIG, -EBUSY later, -ENOLINK too few nodes are here; with
 *	    force also -EISCONN a majority is here, -EADDRINUSE a node that is called off is heard,
 *	    -EIDRM this node was removed
 * @list: in order
 * @nr_views: in use in @views
 * @used: in use in @arena
 * @views: what VIEW actions point to
 * @arena: what SEND and RECORD actions point to
 */
struct cman_actions {
	u32 nr;
	bool overflow;
	enum cman_drop drop;
	int result;
	struct cman_action list[CMAN_ACTIONS_MAX];
	u32 nr_views;
	u32 used;
	struct cman_view views[CMAN_VIEWS_PER_EVENT];
	u8 arena[CMAN_ARENA_SIZE];
};

#endif /* _CMAN_TYPES_H */
