/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * A model that runs the real vcs-dlmd on the real core of four nodes. The DLM, GFS2 and the
 * programs that use files are simulated, and check the safety rules as they run.
 */
#ifndef _MODEL_DLMD_H
#define _MODEL_DLMD_H

#include <linux/dlm_plock.h>
#include <stdio.h>
#include "cluster/process.h"

#define NODES		4
#define LOCKSPACES	2
#define JOURNALS	(NODES + 1)
#define BLOCKS		3	/* blocks per filesystem; each has its own lock */

enum lock_mode { MODE_NONE, MODE_SHARED, MODE_EXCLUSIVE };

/* The DLM locks of a filesystem. */
enum {
	LOCK_CONTROL,		/* guards the set of journals to replay */
	LOCK_MOUNTED,		/* held shared by each node that has the filesystem mounted */
	LOCK_JOURNAL,
	LOCK_BLOCK = LOCK_JOURNAL + JOURNALS,
	LOCKS = LOCK_BLOCK + BLOCKS
};

/* A configfs directory in comms/: the address of a node. */
struct comm {
	bool exists;
	uint32_t nodeid;
	uint32_t seq;		/* unique for each directory */
};

/* A configfs directory in spaces/: a member of a lockspace. */
struct config_node {
	bool exists;
	bool is_new;		/* created since the last start of the DLM */
	uint32_t nodeid;
	uint32_t comm_seq;
};

struct config_space {
	bool exists;
	struct config_node nodes[NODES];
};

struct dlm_member {
	bool present;
	uint32_t comm_seq;
	int slot;		/* journal number plus one; -1: reset by a recovery */
	uint64_t instance;	/* lockspace.instance on that member */
};

struct lockspace {
	struct node *node;
	unsigned int number;	/* index into ls_names */
	struct task_group tasks;
	bool exists;
	uint64_t instance;	/* unique for each lockspace that is created */
	uint32_t id;
	bool event_done;
	int event_result;
	bool has_left;		/* the daemon has confirmed the leave */
	bool is_unused;		/* GFS2 no longer uses this lockspace's locks */

	bool running;		/* the lockspace grants locks */
	bool recovering;	/* the recovery thread is running a recovery */
	bool recovered;		/* at least one recovery has completed */
	uint64_t seq;		/* incremented by each stop and start */
	uint64_t started;	/* VCS recovery number at the last start; 0: stopped */
	struct {
		bool exists;	/* a start is queued for the recovery thread */
		uint64_t seq;
		struct config_node nodes[NODES];
	} start;
	unsigned int status;
	unsigned int done_delay_ms;
	uint32_t generation;
	int slot;
	struct dlm_member members[NODES];

	enum lock_mode held[LOCKS];
	enum lock_mode known[NODES][LOCKS];	/* locks of the other members */
	enum lock_mode wanted[LOCKS];
};

struct dlm {
	struct comm comms[NODES];
	uint32_t sessions[NODES];	/* ID of the session with each node; 0: none */
	bool addresses[NODES];		/* per node: an address was ever configured */
	uint32_t last_seq;
	struct config_space config[LOCKSPACES];
	struct lockspace lockspaces[LOCKSPACES];
	bool busy;		/* a lockspace is being created or released */
	bool has_monitor;
	bool patched;		/* the DLM supports "recover_done_delay_ms" */
	bool loses_handshake;	/* the DLM's shutdown handshake never reaches the peers */
	uint64_t stop_ns;	/* additional duration of each stop of a lockspace */
};

enum mount_state { NOT_MOUNTED, MOUNTING, MOUNTED, UNMOUNTING, WITHDRAWING, WITHDRAWN };

struct gfs2 {
	struct node *node;
	unsigned int number;
	struct task_group tasks;
	struct task_group files;	/* the programs that use the filesystem */
	enum mount_state state;
	int error;
	bool on_copy;		/* the node mounts a copy of the disk; see marker.c */
	int journal;		/* journal number; -1 until it is known */
	unsigned int journals;	/* number of journals at mount time */
	bool checked;		/* the mount has replayed its own journal */
	bool daemon_cannot_write;

	/* The DLM generation at mount time, at the last start and at the last stop. */
	uint32_t mount_gen, start_gen, stop_gen;
	bool joined;				/* this mount takes part in journal recovery */
	bool first;				/* first mounter, which replays all journals */
	bool blocked;				/* GFS2 must not use its locks */
	bool frozen;				/* the last thaw left a glock frozen */
	bool freezing;		/* sysfs "freeze" reads 1, so vcs-dlmd replays journals itself */
	bool unblocked;				/* unblocked by the daemon, not blocked since */
	bool work_pending, work_running;	/* state of the control task */
	uint32_t failed[JOURNALS];	/* per journal: DLM generation when its owner failed */
	bool replaying[JOURNALS];	/* a replay is in progress */
	unsigned int nr_reading;	/* replays that have locked their journal */
	bool replayed[JOURNALS];

	bool cached[BLOCKS];	/* cached locks, which allow writes */
	uint64_t writes[BLOCKS];
	uint64_t locks;		/* number of granted POSIX locks */
};

struct node {
	uint32_t nodeid;
	struct cluster_node *host;
	struct process *daemon;		/* NULL if vcs-dlmd is not running */
	uint64_t exec_ns;		/* if not 0, each handover succeeds and takes this long */
	char fault[32];			/* waiting_for text of the "dlm" listener */
	struct sim_file *uevents;
	struct dlm dlm;
	struct gfs2 gfs2[LOCKSPACES];
};

extern struct node nodes[NODES];
extern const char *const ls_names[LOCKSPACES];

#define for_each_node(node) \
	for ((node) = nodes; (node) < nodes + NODES; (node)++)

#define node_log(node, fmt, ...) model_log("node %u: " fmt, (node)->nodeid, ##__VA_ARGS__)

/* main.c */
extern bool faults_over;
extern bool reloads_over;	/* stop sending SIGHUP: each reload postpones link resets */

/* daemon.c */
void daemon_start(struct node *node);
/* These two functions may be called only from a task of the daemon. */
struct node *current_node(void);
struct group_state lockspace_group_state(unsigned int ls_index);
/* Sends a uevent. The formatted text consists of NUL-separated KEY=VALUE strings. */
void post_uevent(struct node *node, const char *fmt, ...) __attribute__((format(printf, 2, 3)));

/* dlm.c */
uint32_t dlm_comm_seq(const struct node *node, uint32_t nodeid);
void dlm_stop(struct lockspace *ls);
void dlm_start(struct lockspace *ls);
/* Called when the daemon writes @result to "event_done". */
void dlm_write_event_done(struct lockspace *ls, int result);
void dlm_close_monitor(struct node *node);
int dlm_new_lockspace(struct lockspace *ls);
void dlm_release_lockspace(struct lockspace *ls);
bool dlm_try_lock(struct lockspace *ls, unsigned int lock, enum lock_mode mode);
void dlm_lock(struct lockspace *ls, unsigned int lock, enum lock_mode mode);
bool dlm_lock_has_waiter(struct lockspace *ls, unsigned int lock);

/* gfs2.c */
extern bool delay_next_replay;	/* delay the next replay of the first filesystem by 30 s */
/*
 * Returns the node that masters LOCK_CONTROL, or NULL if the master has departed and no node has
 * requested the lock since.
 */
struct node *gfs2_control_lock_master(const struct gfs2 *fs);
void gfs2_mount(struct gfs2 *fs, bool on_copy);
void gfs2_unmount(struct gfs2 *fs);
void gfs2_withdraw(struct gfs2 *fs);
/* Gives the first filesystem only two journals. A mount that needs another journal adds it. */
void gfs2_limit_to_two_journals(void);
unsigned int gfs2_nr_journals(const struct gfs2 *fs);
/* Called when the daemon writes to "lock_module/block". */
void gfs2_set_blocked(struct gfs2 *fs, bool blocked);
/* Simulates the daemon's replay of all journals that are not in the bitmap @used. */
void gfs2_replay_journals_not_in_use(struct gfs2 *fs, uint64_t used);
/* Fails unless the journals in the bitmap @jids are unused, and have nothing left to replay. */
void gfs2_check_journals_are_replayed(struct gfs2 *fs, uint64_t jids);
void gfs2_recover_prep(struct lockspace *ls);
void gfs2_remove_member(struct lockspace *ls, const struct node *node);
void gfs2_recover_slot(struct lockspace *ls, uint32_t nodeid, int slot);
void gfs2_recover_done(struct lockspace *ls);

/* replay.c */
extern uint32_t replay_failure_rate;	/* failure rate of the daemons' replays, per mille */

/* marker.c */
/*
 * Call marker_record_copy_use() when a mount begins, and marker_check_mount_result() once vcs-dlmd
 * has accepted or refused the mount.
 */
void marker_record_copy_use(const struct gfs2 *fs);
void marker_check_mount_result(const struct gfs2 *fs);

/* ports.c */
/* Returns true if the DLMs of these two nodes can communicate. */
bool port_is_usable(const struct node *a, const struct node *b);
bool connection_is_stalled(const struct node *a, const struct node *b);
void port_block(struct node *a, struct node *b);
void stall_node_connections(const struct node *node);
void ports_unblock_all(void);

/* locks.c */
extern uint64_t locks_pause_ns;	/* maximum pause between a program's lock requests */
bool plock_dev_readable(const struct sim_file *device);
ssize_t plock_dev_read(struct sim_file *device, void *info);
void plock_dev_write(struct sim_file *device, const void *data);
void lock_programs_start(struct node *node, unsigned int ls_index, struct task_group *tasks);
void lock_programs_stop(struct node *node, unsigned int ls_index, bool closes);
void discard_node_plocks(struct node *node);

#endif /* _MODEL_DLMD_H */
