/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * A deterministic, single-threaded simulation of a whole cluster on a virtual clock. The same seed
 * and sources give an identical run. "inc" is short for an incarnation of a node. A machine runs
 * one incarnation at a time.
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
#define SIM_BALLOTS 512		/* hash buckets */
#define SIM_OUTBOX 64

/* Types of the core's agreed messages. */
enum {
	SIM_MSG_APP = 1,
	SIM_MSG_SYNC,
	SIM_MSG_FENCED,
	SIM_MSG_GROUP,
};

enum { SIM_LOCK, SIM_FS, SIM_GROUPS };

enum sim_type {
	SIM_TICK,
	SIM_DEADLINE,
	SIM_PACKET,
	SIM_WORK,		/* run a node's queued cman actions */
	SIM_ADMIT,		/* the core replies to an admission query */
	SIM_AGENT,		/* a fence agent finishes */
	SIM_WRITE,		/* an incarnation issues a write, if allowed */
	SIM_WRITE_DONE,		/* a write reaches the disk */
	SIM_START,		/* a machine boots */
	SIM_REJOIN,		/* a node rejoins without a reboot */
	SIM_SUBMIT,
	SIM_LEAVE,
	SIM_CHAOS,
	SIM_RESTORE_LINKS,
	SIM_REPARTITION,	/* see adversary.c */
	SIM_HEAL,
	SIM_CHECK_PROGRESS,
	SIM_LONE_RESTART,	/* see lone_node.c */
	SIM_PORTS,		/* see switch_restart.c */
	SIM_ADMIN,		/* see reconfig.c */
	SIM_STORE,		/* a nodelist reaches the node's disk */
	SIM_POWER_CUT,		/* see power_cut.c */
	SIM_LOST_WITNESS,	/* see lost_witness.c */
	SIM_DETECTION,		/* see detection.c */
	SIM_CHECK_REMOVAL,
};

struct sim_event {
	u64 at;
	u64 order;		/* keeps simultaneous events in FIFO order */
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

/* A published view. Different views with the same UUID and generation indicate a split brain. */
struct sim_view {
	u32 uuid;		/* index into sim->uuids */
	u64 generation;
	u32 nr_members;
	u32 nodes[SIM_NODES];	/* machine indexes */
	u64 incarnations[SIM_NODES];
	u64 digest;
	bool is_majority;	/* the view's members hold a majority of the votes */
	bool started;		/* a member started writing in this view */
	u64 started_at;		/* when a member last started to write */
	u32 started_incs;	/* sim->nr_incs at @started_at */
	bool has_prev_digest;	/* @msg_digest is valid */
	u64 msg_digest;		/* digest of the previous view's messages */
	u64 *log;		/* running digest after each delivered message */
	u32 nr_log;
	u32 max_log;
	u32 publishers[32];	/* indexes into sim->incs */
	u32 nr_publishers;
	struct sim_view *next;
};

struct sim_fence {
	u32 nodeid;
	u64 incarnation;
	bool fenced;		/* the result was delivered to all members */
	bool by_this_node;	/* this node fenced the target and must send the result */
};

/* A listener of one incarnation; see group.c. */
struct sim_listener {
	enum vcs_phase phase;
	u64 recovery_seq;
	u64 until;		/* when the running callback returns */
	bool registered;
	u64 join_gen;		/* *_gen: generation in which the request was last sent */
	u64 leave_gen;
	u64 step_gen, step_seq;
	enum vcs_slot_step step_sent;
};

/* The model of the core (vcs.ko). Each incarnation has one instance. */
struct sim_core {
	bool joined;
	struct cman_view view;
	struct sim_view *info;
	bool quorate;
	bool synced;
	bool ever_synced;
	bool has_state;		/* has the complete list of pending fences */
	bool quorum_lost;	/* loss of quorum was reported in this view */
	u32 agents[SIM_NODES];	/* running local fence agents, by target */
	struct vcs_groups groups;
	struct sim_listener listeners[SIM_GROUPS];
	bool writing;		/* the "fs" listener issues writes */
	u64 write_generation;
	u64 msg_digest;		/* digest of the messages in this generation */
	u32 nr_msgs;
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
	bool is_majority;	/* @view has a majority */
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
	bool dropped;		/* a reboot discarded the queued writes */
	bool leaving;
	bool witness;
	bool excused;		/* a witness that a minority has passed over */
	bool unmounted;		/* has no listeners */
	const struct sim_view *departed;	/* the view that removed this incarnation */
	u64 paused_until;
	u64 stalled_until;	/* until then, only timers and packets are processed */
	u64 progress_ms;
	u64 last_tick;
	u64 seq;
	u64 app_seq;		/* number of submitted messages */
	u32 inflight;
	u32 uuid;		/* index into sim->uuids, or ~0 */
	struct cman_sm *sm;
	struct sim_core *core;
	struct cman_replay replay[SIM_NODES];
	struct cman_reassembly *reassembly;	/* one for each sender, if it knows wide batches */
	u8 checkpoint[CMAN_CHECKPOINT_MAX];	/* restored after a daemon restart */
	size_t checkpoint_len;
	bool just_saved;	/* the last event saved a checkpoint */
	u8 hello[512];		/* last HELLO sent; resent to unknown nodes */
	size_t hello_len;
	u64 hello_sent_ms[SIM_NODES];	/* when @hello was last sent to each node */
	struct vcs_join_info join_info;
	struct sim_work *work, **work_tail;
	u32 nr_work;

	struct cman_nodelist nodelist;	/* from the last CMAN_ACT_STORE_NODELIST */
	u64 refused;		/* version of a refused forced nodelist; 0 if none */
	bool is_majority;	/* the view being published has a majority */

	/* Derived by paxos_check.c from the node's actions. */
	u64 view;			/* digest of the current view, or 0 */
	u64 acceptors;			/* mask of the members of the current view */
	u64 acceptor_incs[SIM_NODES];	/* their incarnations */
	u64 announced_slot;		/* slot of the last DECIDE sent */
	u64 nr_reported;		/* views and messages passed to the core */
	u64 query_reported[SIM_NODES];	/* @nr_reported at each node's admission query */
};

struct sim_machine {
	bool powered;
	u32 inc;		/* index into sim->incs, or ~0 */
	u64 load_id;
	u8 machine_id[VCS_MACHINE_ID_LEN];
	struct cman_nodelist disk;	/* the stored nodelist; empty if not provisioned */
	bool out_of_service;		/* stays powered off */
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
	bool daemon;		/* --daemon */
	bool reconfig;		/* --reconfig; @config.nodes then lists all machines */
	bool links;		/* --links: nodelist changes add and remove links */
	bool timeouts;		/* --timeouts: nodelist changes set the failure timeout */
	bool even_splits;	/* --even-splits: the nodes use the tie-breaker */
	bool power_cuts;	/* --power-cuts; implies @reconfig */
	bool witness;		/* --witness */
	bool wide;		/* --wide */
	u32 old_release;	/* incarnations that do not know wide batches, per mille */
	bool lost_witness;	/* --lost-witness; implies @reconfig */
	bool detection;		/* --detection */
	u64 witnesses;		/* the machines that start as witnesses */
	u64 unmounted;		/* the machines that start without listeners */
	u64 slow_disks;		/* machines that take seconds to store a nodelist */
	struct cman_nodelist newest;	/* the newest nodelist on any disk */
	u64 majority_stored;	/* 1 + newest nodelist version that a majority has stored */
	u64 disaster_ms;	/* time of the last majority loss or forced nodelist */
	u64 forced;		/* version of a forced nodelist that is not yet stored */
	u64 forced_from;	/* lowest nodelist version from which quorum was forced */
	bool was_forced;	/* quorum or a nodelist has been forced at least once */
	bool must_wipe;		/* the forced nodelist is based on an outdated version */
	struct cman_config config;
	struct sim_heap heap;
	struct sim_machine machines[SIM_NODES];
	struct sim_inc *incs[SIM_INCARNATIONS];
	u32 nr_incs;
	struct sim_view *views;
	struct sim_ballot *ballots[SIM_BALLOTS];	/* hashed by slot */
	struct vcs_uuid uuids[256];
	u64 founders[256];	/* per UUID: nodes that joined with no old I/O in flight */
	u32 nr_uuids;
	struct cman_actions actions;

	/* The network. */
	bool cut[SIM_NODES][SIM_NODES];
	u32 slow[SIM_NODES];	/* extra delay in ms, by sender */
	u32 loss;		/* packet loss, per mille */
	u64 small_mtu;		/* machines that never receive a large packet */
	u32 dup;
	u32 reorder;
	u32 delay_max;
	bool use_replay;
	struct sim_packet past[SIM_PAST];
	u32 nr_past;

	/* Fault injection. */
	bool healed;
	u64 heal_at;
	u64 calm_at;		/* if set, when the faults of --daemon end */
	u32 fence_fail;		/* fence failure rate, per mille */
	u32 fence_min;		/* minimum duration of a fence, in ms */
	u32 fence_ms;		/* maximum random addition to @fence_min */
	u64 unfenceable;	/* set of nodes whose fences always fail */
	bool storage_fence;	/* fences leave machines running */
	u32 slow_io;		/* delayed writes, per mille */
	u32 rejoin_ms;		/* maximum random delay before a fenced/evicted node rejoins */
	u32 chaos_ms;
	bool adversary;
	u32 attack;		/* the adversary's next attack */
	u64 attack_at;		/* earliest time of the next attack */
	bool fault_free;	/* nothing fails, so no node may be fenced */
	u64 lone_node;		/* bit of the machine whose nodelist lists only itself */
	bool scripted;
	u32 step;		/* index of the next step of the scenario */
	u32 fencing_sides;	/* two_node: nodes with a fence in progress */
	u64 form_proposers;
	bool all_down;
	u32 converged;
	u64 converged_at;
	u64 goal[SIM_NODES];	/* per sender: number of a message that all must receive */
};

/* rng.c */
u64 sim_hash64(u64 v);
u64 sim_random(struct sim *sim);
u32 sim_random_below(struct sim *sim, u32 n);
bool sim_chance(struct sim *sim, u32 per_mille);

/* heap.c */
struct sim_event *sim_schedule_event(struct sim *sim, enum sim_type type, u64 at);
bool sim_pop_event(struct sim *sim, struct sim_event *event);
void sim_heap_free(struct sim *sim);

/* net.c */
void sim_transmit(struct sim *sim, struct sim_inc *from, u64 dst, const u8 *data, size_t len);
void sim_transmit_chunks(struct sim *sim, struct sim_inc *from, u64 dst,
			 const struct cman_action *action);
void sim_receive(struct sim *sim, const struct sim_event *event);
void sim_send_death_notice(struct sim *sim, u32 node, u64 dst);
void sim_replay_captured(struct sim *sim);

/* node.c */
void sim_boot(struct sim *sim, u32 node);
void sim_incarnation_start(struct sim *sim, u32 node);
void sim_incarnation_end(struct sim *sim, struct sim_inc *inc);
void sim_crash(struct sim *sim, u32 node);
void sim_rejoin(struct sim *sim, u32 node);
void sim_leave(struct sim *sim, const struct sim_event *event);
void sim_submit_consumer_msg(struct sim *sim, struct sim_inc *inc);
struct sim_inc *sim_current_incarnation(struct sim *sim, u32 node);
void sim_feed_event(struct sim *sim, struct sim_inc *inc, struct cman_event *event);
void sim_tick(struct sim *sim, const struct sim_event *event);
void sim_deadline(struct sim *sim, struct sim_inc *inc);
void sim_run_queued_actions(struct sim *sim, struct sim_inc *inc);

/* daemon.c */
void sim_daemon_save_checkpoint(struct sim_inc *inc, const struct cman_checkpoint_mark *mark);
void sim_daemon_restart(struct sim *sim, struct sim_inc *inc);

/* core.c */
void sim_core_install_view(struct sim *sim, struct sim_inc *inc, const struct cman_view *view);
void sim_core_set_quorate(struct sim *sim, struct sim_inc *inc, bool quorate);
void sim_core_deliver(struct sim *sim, struct sim_inc *inc, u32 from,
		      u64 generation, const u8 *data, size_t len);
void sim_core_submit_queued_msgs(struct sim *sim, struct sim_inc *inc);
bool sim_core_may_join(struct sim *sim, struct sim_inc *inc, u32 nodeid, bool prev_fenced);
void sim_core_poll(struct sim *sim, struct sim_inc *inc);
bool sim_core_queue_msg(struct sim_inc *inc, const u8 *data, size_t len);
void sim_core_report_fence_success(struct sim_inc *inc, u32 nodeid);

/* group.c */
struct cman_writer;
struct cman_reader;
/*
 * Returns the departed members that may have been in a group, as a bitmap of indexes into
 * view->departed.
 */
u64 sim_departed_group_members(const struct sim_core *core, const struct cman_view *view);
void sim_groups_install_view(struct sim_inc *inc, const struct cman_view *view);
void sim_groups_deliver(struct sim_inc *inc, u32 from, const u8 *data);
void sim_listeners_advance(struct sim *sim, struct sim_inc *inc);
void sim_groups_pack(const struct sim_core *core, struct cman_writer *w);
void sim_groups_unpack(struct sim_inc *inc, struct cman_reader *r);
void sim_groups_check_write(struct sim *sim, const struct sim_inc *inc, u64 seq);

/* fence.c */
void sim_agent_start(struct sim *sim, struct sim_inc *inc, u32 nodeid,
		     u64 incarnation, u64 cookie, u32 delay_ms);
bool sim_agent_runs_for(struct sim *sim, u32 node);
void sim_agent_complete(struct sim *sim, const struct sim_event *event);
void sim_issue_disk_write(struct sim *sim, struct sim_inc *inc);
void sim_complete_disk_write(struct sim *sim, const struct sim_event *event);

/* check.c */
__attribute__((format(printf, 3, 4)))
void sim_trace(struct sim *sim, const struct sim_inc *inc, const char *fmt, ...);
void sim_check_view(struct sim *sim, struct sim_inc *inc, const struct cman_view *view);
void sim_check_msg_order(struct sim *sim, struct sim_inc *inc, u64 digest);
void sim_check_fs_start(struct sim *sim, struct sim_inc *inc);
void sim_check_dying_members(struct sim *sim, const struct sim_inc *inc);
void sim_check_quorate(struct sim *sim, const struct sim_inc *inc);
void sim_check_write(struct sim *sim, struct sim_inc *inc, u64 generation, u64 begun);
u32 sim_find_or_add_uuid(struct sim *sim, const struct vcs_uuid *uuid);
u32 sim_node_index(const struct sim *sim, u32 nodeid);	/* returns the machine index */

/* paxos_check.c */
u64 sim_digest_bytes(const u8 *data, size_t len);
void sim_check_action(struct sim *sim, struct sim_inc *inc, const struct cman_action *action);

/* chaos.c */
void sim_setup(struct sim *sim);
void sim_disable_random_faults(struct sim *sim);
void sim_inject_next_fault(struct sim *sim);
void sim_stop_faults(struct sim *sim);
void sim_cut_links(struct sim *sim, u64 from, u64 to);
void sim_restore_links(struct sim *sim);
bool sim_is_in_service(const struct sim_inc *inc);
void sim_trace_cluster_state(struct sim *sim);
bool sim_poll_convergence(struct sim *sim);

/* adversary.c */
void sim_adversary_setup(struct sim *sim);
void sim_adversary_inspect_msg(struct sim *sim, u32 from, const u8 *data, size_t len);
void sim_repartition(struct sim *sim, u64 joined, u64 stay);
u32 sim_duplicate_delay_ms(struct sim *sim, u8 type);

/* script.c */
bool sim_is_scripted_seed(const struct sim *sim);
void sim_script_setup(struct sim *sim);
void sim_script_try_next_step(struct sim *sim);

/* cold_start.c */
bool sim_is_cold_start_seed(const struct sim *sim);
void sim_cold_start_setup(struct sim *sim);

/* lone_node.c */
bool sim_is_lone_node_seed(const struct sim *sim);
void sim_lone_node_setup(struct sim *sim);
void sim_lone_node_rejoin(struct sim *sim);
void sim_lone_node_set_nodelist(const struct sim *sim, u32 node, struct cman_config *config);
void sim_reply_to_unknown_node(struct sim *sim, struct sim_inc *inc, const struct sim_event *event);
bool sim_may_form_cluster(const struct sim *sim, const struct sim_inc *inc);

/* switch_restart.c */
bool sim_is_switch_restart_seed(const struct sim *sim);
void sim_switch_restart_setup(struct sim *sim);
void sim_switch_set_ports(struct sim *sim, u64 ports);

/* detection.c */
void sim_detection_setup(struct sim *sim);
void sim_detection_inject_fault(struct sim *sim);
void sim_detection_check_removal(struct sim *sim, u64 victims, bool removed);

/* lost_witness.c */
void sim_lost_witness_setup(struct sim *sim);
void sim_lost_witness_step(struct sim *sim);

/* power_cut.c */
void sim_power_cut_setup(struct sim *sim);
void sim_power_cut_step(struct sim *sim);

/* reconfig.c */
void sim_reconfig_setup(struct sim *sim);
void sim_start_first_machines(struct sim *sim, u32 nr);
bool sim_nodelist_load(const struct sim *sim, u32 node, struct cman_config *config);
void sim_send_removal_notices(struct sim *sim, struct sim_inc *inc);
bool sim_recv_removal_notice(struct sim *sim, struct sim_inc *inc, const struct sim_event *packet);
void sim_reconfig_admin_step(struct sim *sim);
void sim_provision_new_hosts(struct sim *sim);
void sim_nodelist_store(struct sim *sim, struct sim_inc *inc);
void sim_nodelist_report_stored(struct sim *sim, struct sim_inc *inc);
u64 sim_machines_eligible_to_join(const struct sim *sim);
u64 sim_indexes_to_machines(const struct sim *sim, const struct cman_nodelist *list, u64 indexes);

/* reconfig_check.c */
bool sim_is_majority(const struct sim *sim, const struct cman_nodelist *nodelist, u64 machines);
void sim_check_nodelist(struct sim *sim, const struct sim_inc *inc,
			const struct cman_nodelist *nodelist);
bool sim_witness_is_proven(const struct sim *sim, u64 machines);
void sim_update_majority_stored_version(struct sim *sim);
void sim_check_view_vs_nodelist(const struct sim_inc *inc, const struct cman_view *view);

#endif /* _SIM_H */
