/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * What the state machine remembers. Each part has a struct that is named after
 * its file: sm->recover is written by recover.c, and others only read it. No
 * part calls another one; sm.c calls them all.
 *
 * An entry is a member of the current view. Times are in ms on the caller's clock; 0 is never.
 */
#ifndef _CMAN_STATE_H
#define _CMAN_STATE_H

#include "paxos.h"
#include "types.h"
#include "value.h"
#include "wire.h"

#define CMAN_RING_BYTES (CMAN_RING * CMAN_BATCH_MAX)	/* of the decisions since the view */

/* The sender of the packet at hand. */
struct cman_from {
	u32 index;
	u64 incarnation;
	bool member;		/* that incarnation is in this node's view */
};

/* One incarnation of a node, as heard. */
struct cman_track {
	u64 incarnation;	/* 0: none */
	u64 last_rx_ms;		/* last HELLO; 0: never */
	u64 since_ms;		/* first HELLO */
	u64 deadline_ms;	/* suspect from then on */
	struct vcs_uuid uuid;
	u64 generation;
	u64 slot;
	cman_set unreachable;	/* nodes that it does not hear */
	cman_set duplicates;	/* nodes of which it hears two incarnations */
	u64 min_slot;		/* slot of all that it hears */
	cman_set in_grace;	/* members that have time to come back */
	u32 unknown_nodeid;	/* nodeid that keeps it from forming a cluster */
	u64 nodelist_digest;
	u64 origin;		/* of its table */
	u64 version;
	u64 stored;		/* as in its HELLO */
	enum cman_role role;
	bool stalled;
	u32 heartbeat_ms;	/* its options */
	u32 dead_threshold;
	enum cman_option mismatch;
};

struct cman_peer {
	struct cman_track member;	/* the incarnation that is in the view */
	struct cman_track other;	/* any other one */
	u64 prev_other_rx_ms;	/* when the one before @other was last heard */
	u64 failed_since_ms;	/* in the set to remove */
	bool failure_logged;
	bool suspect;		/* as last reported to the core above */
	bool unreported;	/* an earlier process did, and may have said otherwise */
};

/* Nodes that have the cluster's key, and are not in this node's table, or have another one. */
struct cman_unknown_nodes {
	u32 members[CMAN_NODES_MAX];	/* nodeids: they were in a cluster when last heard */
	u32 nr_members;
	u32 discovering;		/* the last one that was heard in none; 0 none */
	u64 discovering_ms;
	u64 unlisted_ms;		/* last heard one that is not in the table */
};

/* The nodes that are heard, and what the evidence of all members says. */
struct cman_detect {
	struct cman_peer peers[CMAN_NODES_MAX];
	struct cman_unknown_nodes unknown;
	cman_set lost;		/* nodes that the transport does not reach */
	cman_set unreachable;	/* nodes that this node does not hear */
	cman_set duplicates;	/* nodes of which it hears two incarnations */
	cman_set dead;		/* members: agreed to be dead */
	cman_set evict;		/* members: to go for broken links */
	u64 starved_ms;		/* last late tick */
	u64 regained_ms;	/* last heard too few for a quorum, or one more since */
	u64 outage_start_ms;	/* when the latest loss of quorum began */
	u32 grace_ms;		/* how long after @regained_ms the @missed may return */
	cman_set missed;	/* members not heard since then */
	cman_set in_grace;	/* of @missed: they have time to come back */
};

/* A node that wants to become a member, as the coordinator knows it. */
struct cman_joiner {
	u64 incarnation;	/* 0: none */
	u64 since_ms;		/* first JOIN */
	u64 last_rx_ms;		/* last JOIN */
	struct vcs_join_info join_info;

	u64 nonce;		/* the challenge it must answer */
	u64 prev_nonce;		/* the one before: it may be answering that */
	bool answered;		/* a challenge of this node, once */
	bool fresh;		/* the newest one */
	u32 nr_responses;	/* how many it had answered when last heard */
	bool bound;		/* the last of them was to this node */
	u32 lost;		/* how often it went from this node to another */
	u64 wait_ms;		/* until then it is left to that one */

	u64 admit_cookie;	/* of the question whether it may join; 0 none */
	bool admitted;		/* the answer was yes */
	bool blocked;		/* it was no */
	bool prev_fenced;	/* asked for as one that counts as fenced */
	u64 admit_ms;		/* when the answer came */
	u64 next_query_ms;	/* not to be asked again before */
	u64 query_slot;		/* the answer is about this point of the order */
	u64 query_quorate_seq;	/* the answer is about so many words on quorum */
	bool partition_logged;	/* it waits for a broken link, and that was logged */
	bool nodelist_logged;	/* it waits for its table, and that was logged */
	bool duplicate_logged;	/* it waits for an earlier incarnation to fall silent */
};

struct cman_admit {
	struct cman_joiner joiners[CMAN_NODES_MAX];
	cman_set unbound;	/* by the last JOIN; see admit.h */
};

/* A node that must be fenced before a view without it can be decided. */
struct cman_prequorum_fence {
	u64 incarnation;	/* 0: every earlier one */
	u64 cookie;		/* of the question under way; 0 none */
	u64 retry_ms;
	bool covers_all;	/* for every earlier incarnation, and not void since */
};

/* Deciding with fewer than a majority; accounts.c says what must hold. */
struct cman_recover {
	u64 lost_since_ms;	/* there is no majority; 0: there is one */
	cman_set ended;		/* silent acceptors that are fenced or superseded */
	u64 ended_ms;		/* when @ended grew last */
	cman_set base;		/* here without a break, since before @fenced_all */
	cman_set fenced;	/* the incarnations that are known here are fenced */
	cman_set fenced_all;	/* every earlier one is: a fence that @covers_all was successful */
	struct cman_prequorum_fence fences[CMAN_NODES_MAX];
};

/* Leading the members from one decision to the next. */
struct cman_consensus {
	u64 not_before_ms;	/* back off after a newer ballot */
	u64 started_ms;		/* this ballot or proposal */
	cman_set ended;		/* acceptors that have ended, says a proposal accepted here */
	cman_set unnotified;	/* who may not know the last decision; 0 between events */
};

struct cman_submit {
	u64 seq;
	u32 len;
	u8 data[VCS_MSG_MAX];
};

struct cman_batch {
	u32 len;
	u8 data[CMAN_BATCH_MAX];
};

struct cman_agreed {
	u64 next_seq;
	u32 nr_submits;
	u32 first_submit;
	bool submit_full;
	struct cman_submit submits[CMAN_SUBMIT_MAX];
	struct cman_batch batches[CMAN_NODES_MAX];	/* at the coordinator */
};

struct cman_leave {
	bool requested;		/* by this node */
	cman_set leavers;	/* members that asked to leave */
	bool lingering;		/* left; tells members that have not heard */
	u64 until_ms;		/* it lingers no longer than this */
	bool mutually_fenced;	/* two_node: fenced, and told so by the other */
	u64 stronger_rx_ms;	/* last heard a larger cluster with the same key */
	u64 stronger_since_ms;
	u32 evicted_by;		/* nodeid of the node that said: this incarnation has ended */
};

/* Whether the view may act, as last said. */
struct cman_quorate {
	bool is_quorate;
	enum cman_quorum_reason reason;
	u64 generation;
	u32 votes;		/* of the members that are here */
	u64 seq;		/* how often it was said */
	u64 last_ms;		/* when it was so last */
};

/* A node without history that looks for a cluster. */
struct cman_joining {
	u64 discovery_start_ms;
	u64 cluster_rx_ms;	/* last heard a node with history */
	u64 since_ms;		/* asks to be let in */
	bool no_reply;		/* it asks in vain: history is no reason to wait */
	u64 bound;		/* the challenge answered last; 0 none */
	u32 nr_responses;	/* how often @bound has changed */
};

/* Of a formation: incarnations make the ballots of nodes without history unique. */
struct cman_form_ballot {
	u64 ballot;
	u64 incarnation;
};

struct cman_bootstrap {
	struct cman_form_ballot promised;
	struct cman_form_ballot accepted;
	u32 len;		/* of the accepted value */
	u8 value[CMAN_VALUE_MAX];
	/* As proposer: */
	enum cman_leader_phase phase;
	u64 ballot;
	cman_set answered;
	struct cman_form_ballot best;
	u64 not_before_ms;
	u64 started_ms;
	u32 ballot_nr;
	u32 need;		/* votes that must accept */
	u32 proposal_len;
	u8 proposal[CMAN_VALUE_MAX];
	struct vcs_join_info join_info[CMAN_NODES_MAX];
	u64 incarnation[CMAN_NODES_MAX];
	/* The nodes that are there, and since when: */
	cman_set powered_off;			/* off for certain, by an administrator's word */
	u64 majority_ms;			/* a majority; 0 no */
	u64 all_ms;				/* everybody; 0 no */
	struct cman_wait_status reported;	/* last */
	u64 reported_ms;
};

/* The next table. */
struct cman_reconfig {
	u64 stored;		/* one more than the number of the table on the disk; 0: unknown */
	u64 removed_in;		/* this node is removed in that table, says a notice */
	cman_set answered;	/* nodes that are gone, and were sent the table */
	u64 answered_ms;	/* since then */
	struct cman_nodelist requested;	/* joint; at the coordinator, */
	u64 until_ms;		/* for so long */
	struct cman_nodelist scratch;
};

struct cman_sm {
	struct cman_config config;
	struct cman_options options;
	struct vcs_join_info join_info;
	struct vcs_uuid new_uuid;	/* of a cluster that this node forms */
	u64 incarnation;
	u32 self;		/* index */
	u32 quorum;		/* votes that decide */
	u32 need;		/* votes that must be present; 1 with two_node */
	cman_set all;		/* the configured nodes */
	cman_set eligible;	/* of those: they may become members */

	/* The event at hand. */
	u64 now;
	u64 random;
	bool busy;
	bool more_events;
	bool link_unstable;
	struct cman_actions *out;

	enum cman_role role;
	u32 last_progress_age_ms;	/* as the last tick had it */
	u32 paused_ms;			/* the whole machine, since the last progress */
	u64 progress_age_ms;		/* without that time */
	u64 cookie;			/* last one given out */
	u64 learn_request_ms;		/* when others were last asked for decisions */

	/* The view that this node is in; members.c. */
	struct cman_state state;
	u64 view_slot;		/* where it was decided */
	cman_set members;
	u8 entry_of[CMAN_NODES_MAX];	/* index in config to one in @state */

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

	/* Scratch; large objects do not go on the stack. */
	struct cman_state next;
	u8 buf[CMAN_MSG_MAX];
};

#endif /* _CMAN_STATE_H */
