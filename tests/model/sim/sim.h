/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * A whole cluster of the pure core on a virtual clock, everything from one
 * seed. An "inc" is one incarnation of a node; a machine has one after the
 * other. Single-threaded; the same seed and sources replay bit for bit.
 */
#ifndef _SIM_H
#define _SIM_H

#include <stdio.h>
#include "cman_plugin/proto/checkpoint.h"
#include "cman_plugin/proto/members.h"
#include "cman_plugin/proto/replay.h"
#include "cman_plugin/proto/sm.h"
#include "vcs/listener/group.h"
#include "../driver.h"

#define SIM_NODES 16
#define SIM_INCARNATIONS 4096
#define SIM_FENCES 256
#define SIM_PAST 64
#define SIM_BALLOTS 512		/* lists of them */
#define SIM_OUTBOX 64

/* Records of the core. */
enum {
	SIM_REC_APP = 1,
	SIM_REC_SYNC,
	SIM_REC_FENCED,
	SIM_REC_GROUP,
};

enum { SIM_LOCK, SIM_FS, SIM_GROUPS };

enum sim_type {
	SIM_TICK,
	SIM_PACKET,
	SIM_WORK,		/* perform ordered actions */
	SIM_ADMIT,		/* cookie: answer */
	SIM_AGENT,		/* a fence agent is done */
	SIM_WRITE,		/* an incarnation writes if its gate is open */
	SIM_LAND,		/* a write reaches the disk */
	SIM_START,		/* a machine boots */
	SIM_REJOIN,		/* the same kernel joins again */
	SIM_SUBMIT,
	SIM_LEAVE,
	SIM_CHAOS,
	SIM_MEND,
	SIM_SIDES,		/* see adversary.c */
	SIM_HEAL,
	SIM_JUDGE,
	SIM_ALONE,		/* see alone.c */
	SIM_PORTS,		/* see ports.c */
	SIM_ADMIN,		/* see tables.c */
	SIM_STORE,		/* the table of an incarnation reaches its disk */
};

struct sim_event {
	u64 at;
	u64 order;		/* first come, first served */
	enum sim_type type;
	u32 inc;
	u32 node;
	u64 a;
	u64 b;
	u32 from;
	u64 incarnation;
	u32 len;
	u8 *data;
};

struct sim_heap {
	struct sim_event *events;
	u32 nr;
	u32 max;
	u64 order;
};

/* A view as published; two versions of one generation are a fork. */
struct sim_view {
	u32 uuid;		/* index */
	u64 generation;
	u32 nr_members;
	u32 nodes[SIM_NODES];	/* indexes */
	u64 incarnations[SIM_NODES];
	u64 digest;
	bool is_majority;	/* by the table that it had */
	bool started;		/* somebody's gate opened in it */
	u64 started_at;		/* when a gate opened last */
	u32 started_incs;	/* how many incarnations there had been by then */
	bool passed;		/* a member of the one before came through */
	u64 records;		/* digest of what it had delivered there */
	u64 *log;		/* digests of what was delivered in it */
	u32 nr_log;
	u32 max_log;
	u32 publishers[32];	/* incarnations */
	u32 nr_publishers;
	struct sim_view *next;
};

struct sim_fence {
	u32 nodeid;
	u64 incarnation;
	bool fenced;		/* by a record, the same for all */
	bool mine;		/* this node had it fenced, and says so */
};

/* Of one incarnation; see group.c. */
struct sim_listener {
	enum vcs_phase phase;
	u64 round;
	u64 until;		/* its callback takes so long */
	bool registered;
	u64 asked, asked_freed;	/* what it said, and in which generation */
	u64 left;
	u64 said, said_round;
	enum vcs_slot_step said_step;
};

/* The model of the core above the provider, one for each incarnation. */
struct sim_core {
	bool joined;
	struct cman_view view;
	struct sim_view *info;
	bool quorate;
	bool synced;
	bool ever_synced;
	bool whole;		/* knows every fence that is pending */
	bool quorum_lost;	/* was told so, of this view */
	u32 agents[SIM_NODES];	/* of this node, at work against that one */
	struct vcs_groups groups;
	struct sim_listener listeners[SIM_GROUPS];
	bool gate;		/* it writes */
	u64 gate_generation;
	u64 records;		/* digest of those of this generation */
	u32 nr_records;
	u64 last_from[SIM_NODES];
	struct sim_fence fences[SIM_FENCES];
	u32 nr_fences;
	bool agent_busy;
	u64 agent_retry;
	u32 outbox_len;
	u8 outbox[SIM_OUTBOX][VCS_MSG_MAX];
	u32 outbox_lens[SIM_OUTBOX];
};

struct sim_work {
	struct cman_action action;
	struct cman_view view;
	bool is_majority;	/* of @view */
	u8 *data;
	u64 due;
	struct sim_work *next;
};

struct sim_inc {
	u32 id;
	u32 node;
	u64 incarnation;
	u64 load_id;
	bool up;
	u64 ended_at;
	bool fenced;
	bool dropped;		/* its queued I/O went with a restart */
	bool leaving;
	const struct sim_view *departed;	/* the view without it */
	u64 paused_until;
	u64 stalled_until;	/* process context */
	u64 progress_ms;
	u64 last_tick;
	u64 seq;
	u64 app_seq;		/* records it submitted */
	u32 inflight;
	u32 uuid;		/* index, once joined */
	struct cman_sm *sm;
	struct sim_core *core;
	struct cman_replay replay[SIM_NODES];
	u8 kept[CMAN_CHECKPOINT_MAX];	/* for its next process */
	size_t kept_len;
	bool kept_anew;		/* by the event before */
	u8 hello[512];		/* its last one, for outsiders */
	size_t hello_len;
	u64 returned_ms[SIM_NODES];	/* when that one was sent it last */
	struct vcs_join_info attest;
	struct sim_work *work, **work_tail;
	u32 nr_work;

	struct cman_nodelist table;	/* the last one that it has to store */
	bool is_majority;	/* the view that its core is given */

	/* votes.c: by what it said, in the order in which it said it. */
	u64 view;		/* digest of the one it is in; 0 none */
	u64 acceptors;		/* nodes in that */
	u64 told_slot;		/* the last decision that it told */
	u64 told;		/* views and records that its core was given */
	u64 asked[SIM_NODES];	/* @told when its core was asked about a joiner */
};

struct sim_machine {
	bool powered;
	u32 inc;		/* ~0 none */
	u64 load_id;
	u8 machine_id[VCS_MACHINE_ID_LEN];
	struct cman_nodelist disk;	/* with --tables; empty: it is not set up */
	bool is_away;			/* nobody switches it on */
};

struct sim_packet {
	u32 from;
	u32 to;
	u64 incarnation;
	u64 seq;
	u64 sent;
	u32 len;
	u8 *data;
};

struct sim {
	u64 seed;
	u64 rng;
	u64 now;
	u64 steps;
	u32 n;
	u32 force_nodes;
	bool keep;		/* processes die, and others go on for their nodes */
	bool tables;		/* the table changes; @config.nodes has all machines */
	struct cman_nodelist newest;	/* on any disk */
	u64 stored_most;	/* one more than the number of the last table on most disks */
	u64 away_ms;		/* most machines are gone; when that was, or the last forcing */
	u64 forced;		/* the number of a forced table that is on no disk yet */
	bool wipes;		/* the forcing node had an older table than they */
	struct cman_config config;
	struct sim_heap heap;
	struct sim_machine machines[SIM_NODES];
	struct sim_inc *incs[SIM_INCARNATIONS];
	u32 nr_incs;
	struct sim_view *views;
	struct sim_ballot *ballots[SIM_BALLOTS];	/* by slot */
	struct vcs_uuid lifetimes[256];
	u64 founders[256];	/* who vouched for what it did in other lifetimes */
	u32 nr_lifetimes;
	struct cman_actions actions;

	/* The network. */
	bool cut[SIM_NODES][SIM_NODES];
	u32 slow[SIM_NODES];	/* ms more for what a node sends */
	u32 loss;		/* per mille */
	u32 dup;
	u32 reorder;
	u32 delay_max;
	bool use_replay;
	struct sim_packet past[SIM_PAST];
	u32 nr_past;

	/* What may go wrong. */
	bool healed;
	u64 heal_at;
	u64 judge_from;
	u32 fence_fail;		/* per mille */
	u32 fence_min;		/* ms that a fence takes at least */
	u32 fence_ms;		/* ms that a fence takes at most in addition */
	u64 fence_fails;	/* set of those whom no fence reaches */
	bool cuts_only;		/* fences leave machines running */
	u32 slow_io;		/* per mille of writes that dawdle */
	u32 back_ms;		/* until who was fenced or evicted is back */
	u32 chaos_ms;
	bool adversary;
	u32 strike;		/* what it does next */
	u64 strike_at;		/* it does that no earlier */
	bool calm;		/* nothing fails, so nobody may be fenced */
	u64 alone;		/* set: has a table of its own */
	bool scripted;
	u32 step;		/* of the script */
	u32 fencing_sides;	/* two_node: whose FENCE is under way */
	u64 form_proposers;
	bool all_down;
	u32 settle_stage;
	u64 settled_at;
	u64 goal[SIM_NODES];	/* records that must still arrive everywhere */
};

/* rng.c */
u64 sim_mix(u64 v);
u64 sim_random(struct sim *sim);
u32 sim_below(struct sim *sim, u32 n);
bool sim_chance(struct sim *sim, u32 per_mille);

/* heap.c */
struct sim_event *sim_post(struct sim *sim, enum sim_type type, u64 at);
bool sim_pop(struct sim *sim, struct sim_event *event);
void sim_heap_free(struct sim *sim);

/* net.c */
void sim_transmit(struct sim *sim, struct sim_inc *from, u64 dst,
		  const u8 *data, size_t len);
void sim_arrive(struct sim *sim, const struct sim_event *event);
void sim_replay_past(struct sim *sim);

/* node.c */
void sim_boot(struct sim *sim, u32 node);
void sim_inc_start(struct sim *sim, u32 node);
void sim_inc_end(struct sim *sim, struct sim_inc *inc);
void sim_crash(struct sim *sim, u32 node);
void sim_rejoin(struct sim *sim, u32 node);
void sim_leave(struct sim *sim, const struct sim_event *event);
void sim_app(struct sim *sim, struct sim_inc *inc);
struct sim_inc *sim_inc_of(struct sim *sim, u32 node);
void sim_feed(struct sim *sim, struct sim_inc *inc, struct cman_event *event);
void sim_tick(struct sim *sim, const struct sim_event *event);
void sim_work_run(struct sim *sim, struct sim_inc *inc);

/* keep.c */
void sim_keep_note(struct sim_inc *inc, const struct cman_checkpoint_mark *mark);
void sim_keep_successor(struct sim *sim, struct sim_inc *inc);

/* core.c */
void sim_core_view(struct sim *sim, struct sim_inc *inc,
		   const struct cman_view *view);
void sim_core_quorate(struct sim *sim, struct sim_inc *inc, bool quorate);
void sim_core_record(struct sim *sim, struct sim_inc *inc, u32 from,
		     u64 generation, const u8 *data, size_t len);
void sim_core_submit(struct sim *sim, struct sim_inc *inc);
bool sim_core_may_join(struct sim *sim, struct sim_inc *inc, u32 nodeid,
		       bool settled);
void sim_core_poll(struct sim *sim, struct sim_inc *inc);
bool sim_core_post(struct sim_inc *inc, const u8 *data, size_t len);
void sim_core_fenced(struct sim_inc *inc, u32 nodeid);

/* group.c */
struct cman_writer;
struct cman_reader;
/* Those who held state, by index in view->departed. */
u64 sim_groups_holders(const struct sim_core *core,
		       const struct cman_view *view);
void sim_groups_view(struct sim_inc *inc, const struct cman_view *view);
void sim_groups_record(struct sim_inc *inc, u32 from, const u8 *data);
void sim_groups_drive(struct sim *sim, struct sim_inc *inc);
void sim_groups_pack(const struct sim_core *core, struct cman_writer *w);
void sim_groups_take(struct sim_inc *inc, struct cman_reader *r);
void sim_groups_check_land(struct sim *sim, const struct sim_inc *inc,
			   u64 round);

/* fence.c */
void sim_agent_start(struct sim *sim, struct sim_inc *inc, u32 node,
		     u64 incarnation, u64 cookie, u32 delay_ms);
void sim_agent_done(struct sim *sim, const struct sim_event *event);
void sim_write(struct sim *sim, struct sim_inc *inc);
void sim_land(struct sim *sim, const struct sim_event *event);

/* check.c */
__attribute__((format(printf, 3, 4)))
void sim_say(struct sim *sim, const struct sim_inc *inc, const char *fmt,
	     ...);
void sim_check_view(struct sim *sim, struct sim_inc *inc,
		    const struct cman_view *view);
void sim_check_record(struct sim *sim, struct sim_inc *inc, u64 digest);
void sim_check_start(struct sim *sim, struct sim_inc *inc);
void sim_check_quorate(struct sim *sim, const struct sim_inc *inc);
void sim_check_land(struct sim *sim, struct sim_inc *inc, u64 generation,
		    u64 begun);
u32 sim_lifetime(struct sim *sim, const struct vcs_uuid *lifetime);
u32 sim_node(const struct sim *sim, u32 nodeid);	/* its index */

/* votes.c */
void sim_votes(struct sim *sim, struct sim_inc *inc,
	       const struct cman_action *action);

/* chaos.c */
void sim_setup(struct sim *sim);
void sim_chaos(struct sim *sim);
void sim_heal(struct sim *sim);
void sim_cut(struct sim *sim, u64 from, u64 to);
void sim_mend(struct sim *sim);
bool sim_judge(struct sim *sim);

/* adversary.c */
void sim_adversary_setup(struct sim *sim);
void sim_adversary(struct sim *sim, u32 from, const u8 *data, size_t len);
void sim_change_sides(struct sim *sim, u64 joined, u64 stay);
u32 sim_echo_ms(struct sim *sim, u8 type);

/* script.c */
bool sim_scripted(const struct sim *sim);
void sim_script_setup(struct sim *sim);
void sim_script(struct sim *sim);

/* boot.c */
bool sim_starts_cold(const struct sim *sim);
void sim_cold_setup(struct sim *sim);

/* alone.c */
bool sim_has_one_alone(const struct sim *sim);
void sim_alone_setup(struct sim *sim);
void sim_alone(struct sim *sim);
void sim_alone_config(const struct sim *sim, u32 node, struct cman_config *config);
void sim_alone_heard(struct sim *sim, struct sim_inc *inc,
		     const struct sim_event *event);
bool sim_alone_may_form(const struct sim *sim, const struct sim_inc *inc);

/* ports.c */
bool sim_loses_ports(const struct sim *sim);
void sim_ports_setup(struct sim *sim);
void sim_ports(struct sim *sim, u64 ports);

/* tables.c */
void sim_tables_setup(struct sim *sim);
bool sim_tables_config(const struct sim *sim, u32 node, struct cman_config *config);
void sim_tables_notify(struct sim *sim, struct sim_inc *inc);
bool sim_tables_notice(struct sim *sim, struct sim_inc *inc, const struct sim_event *packet);
void sim_tables_admin(struct sim *sim);
void sim_tables_store(struct sim *sim, struct sim_inc *inc);
void sim_tables_stored(struct sim *sim, struct sim_inc *inc);
u64 sim_tables_welcome(const struct sim *sim);
u64 sim_machines(const struct sim *sim, const struct cman_nodelist *table, u64 indexes);

/* tables_check.c */
bool sim_is_majority(const struct sim *sim, const struct cman_nodelist *table, u64 machines);
void sim_check_table(struct sim *sim, const struct sim_inc *inc, const struct cman_nodelist *table);
void sim_check_disks(struct sim *sim);
void sim_check_members(const struct sim_inc *inc, const struct cman_view *view);

#endif /* _SIM_H */
