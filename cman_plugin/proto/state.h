/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The protocol's state. Each subsystem has a structure named after its file: recover.c writes
 * sm->recover, for example, and other files only read it.
 *
 * Times are in milliseconds on the caller's clock, and 0 means never. Nodes are identified by their
 * index in the nodelist unless a field is described as a node ID.
 */
#ifndef _CMAN_PROTO_STATE_H
#define _CMAN_PROTO_STATE_H

#include "paxos.h"
#include "types.h"
#include "value.h"
#include "wire.h"

#define CMAN_RING_BYTES (CMAN_RING * CMAN_BATCH_MAX)	/* byte limit for batches in a checkpoint */

/* The sender of the packet being processed. */
struct cman_from {
	u32 index;
	u64 incarnation;
	bool member;		/* the sender's incarnation is in the local view */
};

/* State of one incarnation of a peer. Most fields come from its last HELLO (struct cman_msg). */
struct cman_track {
	u64 incarnation;	/* 0 if unused */
	u64 last_rx_ms;		/* time of the last HELLO */
	u64 since_ms;		/* time of the first HELLO */
	u64 deadline_ms;	/* when the peer becomes suspect */
	struct vcs_uuid uuid;
	u64 generation;
	u64 slot;
	cman_set unreachable;
	cman_set duplicates;
	u64 min_slot;
	cman_set in_grace;
	u32 unknown_nodeid;
	u64 nodelist_digest;
	u64 origin;
	u64 version;
	u64 stored;
	enum cman_role role;
	bool stalled;
	bool witness;
	bool knows_witnesses;	/* the peer can decode a nodelist that records a witness */
	bool knows_wide_batches;
	u32 heartbeat_ms;
	u32 dead_threshold;
	enum cman_option mismatch;
};

struct cman_peer {
	struct cman_track member;	/* the peer's incarnation that is in the view */
	struct cman_track other;	/* the peer's latest incarnation outside the view */
	/* Time of the last HELLO from the peer's previous incarnation outside the view. */
	u64 prev_other_rx_ms;
	u64 failed_since_ms;	/* when the member was declared dead or chosen for eviction */
	bool failure_logged;
	bool suspect;		/* our last report to the core marked this member as suspect */
	/* @suspect must be reported to the core again, because a checkpoint was restored */
	bool unreported;
};

/*
 * The unknown nodes that this node has seen (safety.rst, P9). An unknown node has the cluster key,
 * but is either missing from the local nodelist or has an incompatible nodelist.
 */
struct cman_unknown_nodes {
	/* IDs of the unknown nodes that are members of some cluster. */
	u32 members[CMAN_NODES_MAX];
	u32 nr_members;
	/* ID of the most recently seen unknown node that is not in any cluster, or 0. */
	u32 discovering;
	u64 discovering_ms;
	/* time of the last HELLO from a node that is not in our nodelist */
	u64 unlisted_ms;
};

/* Reachability of the peers, and the members that are dead or must be evicted. */
struct cman_detect {
	struct cman_peer peers[CMAN_NODES_MAX];
	struct cman_unknown_nodes unknown;
	cman_set lost;		/* nodes that the transport reported as disconnected */
	cman_set unreachable;	/* peers that timed out, are stalled, or are in @lost */
	cman_set duplicates;	/* nodes with two live incarnations */
	/*
	 * Members that have sent a death notice. They are not in @unreachable until they time out:
	 * to a coordinator that missed the notice, our report would look like a broken link.
	 */
	cman_set dying;
	cman_set dead;		/* members that are dying, or that most others cannot reach */
	cman_set evict;		/* members to evict because of broken links */
	u64 resumed_ms;		/* when a member's heartbeats last resumed after a long gap */
	u64 tick_ms;		/* when the local heartbeat timer last ran */
	u64 starved_ms;		/* when the local heartbeat timer last ran late */
	/* When quorum was last regained. Updated whenever a member in @missed returns. */
	u64 regained_ms;
	u64 outage_start_ms;	/* start of the latest loss of quorum */
	u32 grace_ms;		/* length of the grace period, which starts at @regained_ms */
	cman_set missed;	/* members that have not returned since quorum was lost */
	cman_set in_grace;	/* members in @missed that are still in their grace period */
};

/* The coordinator's state for a node that is joining. */
struct cman_joiner {
	u64 incarnation;	/* 0 if unused */
	u64 since_ms;		/* time of the first JOIN */
	u64 last_rx_ms;		/* time of the last JOIN */
	struct vcs_join_info join_info;

	u64 nonce;		/* nonce of the current challenge */
	/* nonce of the previous challenge, whose response may be in flight */
	u64 prev_nonce;
	bool answered;		/* the joiner has responded to a challenge from this node */
	bool fresh;		/* the joiner has responded to the latest challenge (@nonce) */
	u32 nr_responses;	/* response count that the joiner reported in its last JOIN */
	bool bound;		/* the joiner's latest response went to this coordinator */
	/*
	 * Number of times that the joiner has switched to another coordinator. A higher count
	 * lengthens the delay before the next challenge.
	 */
	u32 lost;
	u64 wait_ms;		/* earliest time for the next challenge */

	/* ID of the pending vcs_may_join() query, or 0 if no query is pending. */
	u64 admit_cookie;
	bool admitted;		/* the core allows this node to join */
	bool blocked;		/* the core does not allow this node to join yet */
	/* True if the admission query stated that the joiner's previous incarnations are fenced. */
	bool prev_fenced;
	u64 admit_ms;		/* when the core replied to the admission query */
	u64 next_query_ms;	/* earliest time for the next admission query */
	u64 query_slot;		/* paxos.slot at the time of the admission query */
	u64 query_quorate_seq;	/* quorate.seq at the time of the admission query */
	bool partition_logged;
	bool nodelist_logged;
	bool duplicate_logged;
};

struct cman_admit {
	struct cman_joiner joiners[CMAN_NODES_MAX];
	/*
	 * Contains the sender of the current JOIN if another coordinator may have admitted that
	 * sender. Otherwise, the set is empty.
	 */
	cman_set unbound;
};

/* A fence requested without quorum. Its target stays in the view until the fence has succeeded. */
struct cman_prequorum_fence {
	/* The incarnation to fence, or 0 to fence all previous incarnations of the node. */
	u64 incarnation;
	/* The cookie of the pending fence request, or 0 if no request is pending. */
	u64 cookie;
	u64 retry_ms;
	bool covers_all;	/* the fence covers all incarnations of the target */
};

/* State for recovery from the loss of a majority; see also struct cman_vote_count. */
struct cman_recover {
	/* When the majority was lost, or 0 while this node is part of a majority. */
	u64 lost_since_ms;
	cman_set ended;		/* unreachable members: fenced, restarted or excused */
	u64 ended_ms;		/* when a node was last added to @ended */
	/* nodes that have stayed present since the fences in @fenced_all were requested */
	cman_set base;
	cman_set fenced;	/* nodes whose last known incarnation has been fenced */
	cman_set fenced_all;	/* nodes whose previous incarnations are all fenced */
	struct cman_prequorum_fence fences[CMAN_NODES_MAX];
};

struct cman_consensus {
	/* No new ballot starts before this time, after another node's higher ballot has won. */
	u64 not_before_ms;
	u64 started_ms;		/* when the current ballot or proposal started */
	/* members listed as fenced or restarted in proposals that we accepted */
	cman_set ended;
	cman_set unnotified;	/* members whose DECIDE is deferred until this event ends */
};

struct cman_submit {
	u64 seq;
	u32 len;
	u8 data[VCS_MSG_MAX];
};

struct cman_agreed {
	u64 next_seq;
	u32 nr_submits;
	u32 first_submit;
	bool submit_full;
	u64 wide_submit_ms;	/* when the last SUBMIT was sent, if it was wide; otherwise 0 */
	struct cman_submit submits[CMAN_WIDE_SUBMIT_MAX];
	/* On the coordinator: each member's submitted batch, in its share of @queued. */
	u32 queued_len[CMAN_NODES_MAX];
	u8 queued[CMAN_BURST_BYTES];
};

struct cman_leave {
	bool requested;		/* this node has requested to leave */
	cman_set leavers;	/* members that requested to leave */
	bool lingering;		/* this node has left, but still resends the view that omits it */
	u64 until_ms;		/* when @lingering ends */
	bool mutually_fenced;	/* with two_node, the nodes have fenced each other */
	/* time of the last HELLO from a conflicting cluster that takes precedence */
	u64 stronger_rx_ms;
	u64 stronger_since_ms;
	u32 evicted_by;		/* ID of the node that reported our eviction */
};

/* The quorum state as last reported to the core. */
struct cman_quorate {
	bool is_quorate;
	enum cman_quorum_reason reason;
	u64 generation;
	u32 votes;		/* total votes of the responsive members */
	u64 seq;		/* incremented with each report */
	u64 last_ms;		/* when this node was last quorate */
};

/* State of a non-member that is discovering or joining a cluster. */
struct cman_joining {
	u64 discovery_start_ms;
	u64 cluster_rx_ms;	/* time of the last HELLO from a member of any cluster */
	u64 since_ms;		/* when the current join attempt started */
	u64 admitted_ms;	/* when this node became a member */
	/*
	 * True if a cluster exists but did not answer our JOINs. This node may then form a new
	 * cluster.
	 */
	bool no_reply;
	/* Peers whose HELLO showed a nodelist no newer than ours. Reset on becoming a member. */
	cman_set met;
	bool survivor;		/* this incarnation was running when quorum was forced */
	u64 bound;		/* nonce of the last challenge that this node responded to, or 0 */
	u32 nr_responses;	/* number of challenges that this node responded to or abandoned */
};

/* A bootstrap ballot. The incarnation keeps ballots unique across restarts of the proposer. */
struct cman_form_ballot {
	u64 ballot;
	u64 incarnation;
};

struct cman_bootstrap {
	struct cman_form_ballot promised;
	struct cman_form_ballot accepted;
	u32 len;		/* length of @value, the value last accepted */
	u8 value[CMAN_VALUE_MAX];
	/* The following fields are used while this node proposes the first view. */
	enum cman_leader_phase phase;
	u64 ballot;
	cman_set answered;
	struct cman_form_ballot best;
	u64 not_before_ms;
	u64 started_ms;
	u32 ballot_nr;
	bool peer_is_off;	/* @proposal was made while a node was confirmed as powered off */
	u32 proposal_len;
	u8 proposal[CMAN_VALUE_MAX];
	struct vcs_join_info join_info[CMAN_NODES_MAX];
	u64 incarnation[CMAN_NODES_MAX];
	cman_set powered_off;			/* nodes manually confirmed as powered off */
	/* When a majority of the nodes became present, or 0 while there is no majority. */
	u64 majority_ms;
	/* Since when the cluster could form without waiting for more nodes, or 0 if it cannot. */
	u64 all_ms;
	struct cman_wait_status reported;	/* wait reason last reported to the core */
	u64 reported_ms;
};

struct cman_reconfig {
	/*
	 * The version of the nodelist on disk, plus 1. The value 0 means that the version is
	 * unknown.
	 */
	u64 stored;
	u64 removed_in;		/* highest nodelist version in any removal notice received */
	/* deleted nodes to which we have sent our nodelist since @answered_ms */
	cman_set answered;
	u64 answered_ms;	/* start of the rate limit interval for @answered */
	/*
	 * The requested joint nodelist that the coordinator has yet to propose. Unused on other
	 * nodes.
	 */
	struct cman_nodelist requested;
	u64 since_ms;		/* when a change to the version of @requested was first requested */
	u64 until_ms;		/* when @requested expires */
	u64 mismatch_ms;	/* since when a peer's nodelist has blocked quorum, or 0 */
	struct cman_nodelist scratch;
};

struct cman_sm {
	struct cman_config config;
	struct cman_options options;
	struct vcs_join_info join_info;
	struct vcs_uuid new_uuid;	/* cluster UUID to use if this node forms the cluster */
	u64 incarnation;
	u32 self;		/* index of the local node */
	cman_set all;		/* all nodes in the nodelist, except tombstones */
	cman_set eligible;	/* nodes in @all that may become members */
	cman_set excused;	/* nodes that never need a fence (safety.rst, P11) */

	/* Data of the event being processed. */
	u64 now;
	u64 random;
	bool busy;
	bool more_events;
	bool link_unstable;
	bool hello_due;		/* the event ends with a HELLO */
	struct cman_actions *out;

	enum cman_role role;
	/* The host's stall time, as reported by the last CMAN_EV_TICK (tick.progress_age_ms). */
	u32 last_progress_age_ms;
	/* the part of @last_progress_age_ms during which the whole host was paused */
	u32 paused_ms;
	/* Time for which the host has run no process, excluding @paused_ms. */
	u64 progress_age_ms;
	u64 cookie;			/* last ID issued for a fence request or join query */
	u64 learn_request_ms;		/* when this node last requested missed decisions */
	u64 learn_request_slot;		/* paxos.slot at that time */
	u64 wide_resume_ms;		/* until when this node creates no wide batch */

	/* The current view, maintained by members.c. */
	struct cman_state state;
	u64 view_slot;		/* Paxos slot in which the view was decided */
	cman_set members;
	u8 entry_of[CMAN_NODES_MAX];	/* maps a nodelist index to an index in @state.members */

	struct cman_paxos paxos;
	struct cman_consensus consensus;
	struct cman_detect detect;
	struct cman_admit admit;
	struct cman_recover recover;
	struct cman_agreed agreed;
	struct cman_leave leave;
	struct cman_quorate quorate;
	struct cman_joining join;
	struct cman_bootstrap bootstrap;
	struct cman_reconfig reconfig;

	/* Scratch space for objects that are too large for the stack. */
	struct cman_state next;
	u8 buf[CMAN_WIDE_BATCH_MAX];
};

#endif /* _CMAN_PROTO_STATE_H */
