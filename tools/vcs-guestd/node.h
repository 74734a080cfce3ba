/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The control logic of one daemon, free of I/O so that tests/model can run several in one process.
 * The node_*() functions record events, and node_run() acts through env_*(). None of them blocks.
 */
#ifndef GUESTD_NODE_H
#define GUESTD_NODE_H

#include "reconcile.h"

#define JOBS_MAX	16	/* concurrent jobs; libvirtd has 20 worker threads */
#define REQUESTS_MAX	64

struct job {
	enum job_kind kind;
	struct guest guest;
	uint32_t target;		/* target node of JOB_MIGRATE or JOB_CHECK_MIGRATION */
	uint32_t slot;			/* index in the guest list */
	bool storage_failed;		/* input to JOB_QUERY: the last scan found a failure */

	/* Results. */
	char error[TEXT_SIZE];		/* empty on success */
	struct domain_info info;	/* result of JOB_QUERY */
	struct host_scan {
		uint32_t capacity_mib;
		uint32_t nr_members;	/* number of cluster members */
		bool storage_failed;
		bool has_unknown_qemu;	/* a domain without a guest file is running */
		char load_error[TEXT_SIZE];	/* describes an unreadable file, or is empty */
		char unlisted[TEXT_SIZE];	/* names of the unmanaged domains that use GFS2 */
		size_t nr_files;
		struct guest *files;	/* guest file headers; freed by node.c */
	} scan;
};

/* Local state for each slot of the guest list. */
struct local_guest {
	struct guest last_seen;	/* copy of the entry, to detect changes */
	struct local_status status;
	bool info_valid;	/* nothing has changed since the last JOB_QUERY started */
	bool job_running;
	uint64_t tag;		/* tag of the message in flight, or 0 */
	uint64_t recheck_ms;	/* when to query again and retry failed jobs, or 0 */
	uint64_t seq_ms;	/* when guest.seq last changed */
	uint64_t incoming_ms;	/* a start before this time is an incoming migration */
};

/* A client request. It is answered when its message has been delivered and accepted. */
struct request {
	int id;			/* 0 if unused */
	uint64_t tag;
	uint64_t end_ms;
	struct guest_msg msg;
};

struct node {
	struct self self;
	uint64_t now_ms, time;
	uint64_t start_ms;
	uint64_t migration_end_ms;	/* when a drain stops waiting for its migration */
	uint64_t tag, delivered_tag;	/* tags of the last message sent and delivered */
	uint64_t status_tag;		/* tag of the last GMSG_HOST_STATUS sent */
	bool has_list;
	bool is_stopped;		/* a recovery is in progress */
	bool send_blocked;		/* the last send failed */
	unsigned int nr_jobs;
	struct recovery recovery;

	char libvirt[TEXT_SIZE];	/* why libvirt is unusable, or empty */
	char scan_error[TEXT_SIZE];	/* why the last scan failed, or empty */
	struct host_scan scan;		/* last scan; its @files are yet to be published */
	uint32_t scan_removals;
	uint64_t next_scan_ms;
	bool scan_running;
	bool is_ready;			/* no longer waiting for other hosts to start */
	bool knows_all_guests;		/* the files of a complete scan have been published */
	bool resend_status;
	bool has_scanned;

	struct request requests[REQUESTS_MAX];
	struct local_guest locals[GUESTS_MAX];
	struct guest_list list;
};

/* Initializes a zeroed @node. @tag must exceed all message tags of earlier daemons. */
void node_init(struct node *node, uint64_t tag, uint64_t now_ms);
/* Performs pending work; call after every event. Returns the ms until the next call is due. */
int node_run(struct node *node, uint64_t now_ms, uint64_t time);

/* Group callbacks. */
void node_recovery_stop(struct node *node);
void node_recovery_start(struct node *node, const struct vcs_group_change *change);
void node_recovery_finish(struct node *node);
/* Applies a group message. Returns false if the message is malformed. */
bool node_receive(struct node *node, uint32_t nodeid, const void *data, size_t len);

/* Records the result of a job that was started by env_queue_job(). */
void node_job_done(struct node *node, const struct job *job);
/* Records that domain @name, or every domain if @name is NULL, has changed in libvirt. */
void node_domain_changed(struct node *node, const char *name);
void node_set_libvirt_error(struct node *node, const char *error);
/* Scans for guest files without waiting for other hosts, for example after a guest was added. */
void node_rescan_now(struct node *node);

/* Starts a drain, or retries its failed migrations. @forced is as in struct self. */
void node_drain(struct node *node, bool forced);
/* Returns the guest that delays the drain, "" for another cause, or NULL if the node may leave. */
const char *node_drain_waits_for(const struct node *node);

struct local_guest *node_local(struct node *node, const struct guest *guest);

/* Submits GMSG_START, GMSG_REMOVE or GMSG_PREFER. env_reply() is called with the nonzero @id. */
void request_submit(struct node *node, int id, enum guest_msg_kind kind, const char *name,
		    uint32_t prefer);
/* Treats the next start of the guest as an incoming migration, if one is allowed. */
enum reply_code node_expect_migration(struct node *node, const char *name);

/* The environment of a node. The daemon and the model each implement the env_*() functions. */

enum reply_code {
	REPLY_OK,
	REPLY_ERROR,
	REPLY_NO_GUEST,
};

/* Equivalent to vcs_group_send() and vcs_group_done(). */
int env_send_msg(struct node *node, uint64_t seq, const struct guest_msg *msg);
void env_recovery_done(struct node *node, uint64_t seq);
/* Copies and starts the job. If it returns true, node_job_done() is called later. */
bool env_queue_job(struct node *node, const struct job *job);
/* Replies to a request. @text explains REPLY_ERROR. */
void env_reply(struct node *node, int id, enum reply_code code, const char *text);
/* Called when a guest list entry has changed. @before or @guest may be a free slot. */
void env_guest_changed(struct node *node, const struct guest *before, const struct guest *guest);

#endif
