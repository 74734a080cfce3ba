/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * One daemon without its descriptors. The functions below note what has happened, and node_run()
 * acts on it by the functions of outside.h. None of them waits. The model in tests/model runs
 * several nodes in one process.
 */
#ifndef GUESTD_NODE_H
#define GUESTD_NODE_H

#include "reconcile.h"

#define JOBS_MAX	16	/* libvirtd has 20 workers */
#define REQUESTS_MAX	64

struct job {
	enum job_kind kind;
	struct guest guest;
	uint32_t target;		/* JOB_MIGRATE, JOB_CHECK_MIGRATION */
	uint32_t slot;			/* of the guest in the table */
	bool storage_failed;		/* JOB_LOOK: as the last survey has found */

	/* Results. */
	char error[TEXT_SIZE];		/* "": it has succeeded */
	struct domain_info info;	/* JOB_LOOK */
	struct host_scan {
		uint32_t capacity_mib;
		uint32_t nr_members;	/* of the cluster */
		bool storage_failed;
		bool has_unknown_qemu;	/* a guest runs here that is not among the files */
		char load_error[TEXT_SIZE];	/* a file that cannot be read, or "" */
		size_t nr_files;
		struct guest *files;	/* the node frees them */
	} scan;
};

/* One for each place in the table. */
struct local_guest {
	struct guest last_seen;	/* the entry when it was last compared */
	struct local_status status;
	bool info_valid;	/* nothing has happened since the last look began */
	bool job_running;	/* a job runs */
	uint64_t tag;		/* of a word on its way, or 0 */
	uint64_t recheck_ms;	/* when to look again, and to forget failures; 0: never */
	uint64_t seq_ms;	/* when its turn began */
	uint64_t incoming_ms;	/* until then a start is that of a migration */
};

/* Somebody waits for the table to take a word. */
struct request {
	int id;			/* 0: the place is free */
	uint64_t tag;
	uint64_t end_ms;
	struct guest_msg msg;
};

struct node {
	struct self self;
	uint64_t now_ms, time;
	uint64_t start_ms;
	uint64_t migration_end_ms;	/* until then a drain waits for its migration */
	uint64_t tag, delivered_tag;	/* of the last word that was sent, and that came back */
	uint64_t status_tag;		/* of the last WORD_ROOM */
	bool has_list;
	bool is_stopped;		/* between a stop and a finish */
	bool send_blocked;		/* the group takes no word now */
	unsigned int nr_jobs;
	struct recovery recovery;

	char libvirt[TEXT_SIZE];	/* why libvirt cannot be trusted with guests, or "" */
	char scan_error[TEXT_SIZE];	/* why the last survey has failed, or "" */
	struct host_scan scan;		/* the files that are yet to be told */
	uint32_t scan_removals;
	uint64_t next_scan_ms;		/* when the next one is due */
	bool scan_running;		/* one runs */
	bool is_ready;			/* it no longer waits for the daemons of other nodes */
	bool knows_all_guests;		/* the files of a complete survey have been told */
	bool resend_status;
	bool has_scanned;		/* a survey has ended */

	struct request requests[REQUESTS_MAX];
	struct local_guest locals[GUESTS_MAX];
	struct guest_list list;
};

/* @node is zeroed. Its words get the tags after @tag, which no daemon before has used. */
void node_init(struct node *node, uint64_t tag, uint64_t now_ms);
/* After everything that happens. Returns in how many ms it wants to run again. */
int node_run(struct node *node, uint64_t now_ms, uint64_t time);

/* Of the group. */
void node_recovery_stop(struct node *node);
void node_recovery_start(struct node *node, const struct vcs_group_change *change);
void node_recovery_finish(struct node *node);
/* False: it cannot be read. */
bool node_receive(struct node *node, uint32_t nodeid, const void *data, size_t len);

/* A job of env_queue_job() has ended. */
void node_job_done(struct node *node, const struct job *job);
/* Something has happened to this guest in libvirt; NULL: to any of them. */
void node_domain_changed(struct node *node, const char *name);
void node_set_libvirt_error(struct node *node, const char *error);
/* A person has added a guest. */
void node_rescan_now(struct node *node);

/* Begins a drain, or retries its failed migrations. @forced is as in struct self. */
void node_drain(struct node *node, bool forced);
/* The name of a guest that keeps this node; "": something else does; NULL: it may leave. */
const char *node_drain_waits_for(const struct node *node);

struct local_guest *node_local(struct node *node, const struct guest *guest);

/*
 * Questions that the table decides: those of libvirt's hook, and those of people. Each becomes a
 * word, and gets its env_reply() when that word has come back.
 */

/* @id: not 0. @kind: WORD_STARTS, WORD_REMOVE, or WORD_PREFER with @prefer. */
void request_submit(struct node *node, int id, enum guest_msg_kind kind, const char *name,
		    uint32_t prefer);
/* The next start of this guest is that of an incoming migration. Returns the verdict on it. */
enum reply_code node_expect_migration(struct node *node, const char *name);

/* What a node needs of the world. The daemon has these functions, and the model has its own. */

enum reply_code {
	REPLY_OK,
	REPLY_ERROR,
	REPLY_NO_GUEST,		/* the table has no such guest */
};

/* As vcs_group_send() and vcs_group_done(). */
int env_send_msg(struct node *node, uint64_t seq, const struct guest_msg *msg);
void env_recovery_done(struct node *node, uint64_t seq);
/* Copies the job. node_job_done() follows later, unless this returns false. */
bool env_queue_job(struct node *node, const struct job *job);
/* To an ask of ask.h. @text says why not. */
void env_reply(struct node *node, int id, enum reply_code code, const char *text);
/* An entry of the table has changed. One of the two may be a free place. */
void env_guest_changed(struct node *node, const struct guest *before, const struct guest *guest);

#endif
