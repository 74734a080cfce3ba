/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The control logic of vcs-guestd. This code does no I/O and never blocks, so that tests/model can
 * run several nodes in one process. The node_*() functions record events. node_run_pending_work()
 * then acts on the events by calling the functions in struct node_ops.
 */
#ifndef GUESTD_NODE_H
#define GUESTD_NODE_H

#include "reconcile.h"

/* Maximum number of concurrent jobs, chosen to stay below libvirtd's 20 worker threads. */
#define JOBS_MAX	16
#define REQUESTS_MAX	64

struct job {
	enum job_kind kind;
	struct guest guest;
	uint32_t target;		/* target node of JOB_MIGRATE or JOB_CHECK_MIGRATION */
	uint32_t slot;			/* index of @guest in the guest list */
	/* Input to JOB_QUERY. True if the last scan found a failed filesystem. */
	bool storage_failed;

	/* The remaining fields are the results of the job. */
	char error[TEXT_SIZE];		/* empty on success */
	struct domain_info info;	/* result of JOB_QUERY */
	struct host_scan {
		uint32_t capacity_mib;
		uint32_t nr_members;
		bool storage_failed;
		bool has_unknown_qemu;	/* a domain without a guest file is running */
		char load_error[TEXT_SIZE];	/* error for an unreadable guest file, or empty */
		char unmanaged[TEXT_SIZE];	/* names of the unmanaged domains that use GFS2 */
		size_t nr_files;
		/* The headers of the guest files that the scan found. node.c frees the array. */
		struct guest *files;
	} scan;
};

/* This host's private state for one guest. */
struct local_guest {
	/* Copy of the guest's previous entry in the guest list, used to detect changes. */
	struct guest last_seen;
	struct local_status status;
	bool info_valid;	/* status.info is current, or a JOB_QUERY is refreshing it */
	bool job_running;	/* a job other than JOB_MIGRATE is running */
	bool migrating;		/* a JOB_MIGRATE is running */
	uint64_t tag;		/* tag of this host's last message about the guest */
	/* Time at which to query libvirt again and retry failed jobs, or 0 if not scheduled. */
	uint64_t recheck_ms;
	uint64_t seq_ms;	/* when guest.seq last changed */
	/* Until this time, a start of QEMU is treated as an incoming migration. */
	uint64_t incoming_ms;
};

/* A client request. The reply is sent once @msg has been applied to the guest list. */
struct request {
	/* The client's ID, which is passed to node_ops.reply(). 0 marks a free slot. */
	int id;
	uint64_t tag;
	uint64_t start_ms;
	struct guest_msg msg;
};

enum reply_code {
	REPLY_OK,
	REPLY_ERROR,
	REPLY_NO_GUEST,
};

struct node;

/* Callbacks through which the control logic performs all I/O. */
struct node_ops {
	/* These correspond to vcs_listener_send() and vcs_listener_done(), respectively. */
	int (*send_msg)(struct node *node, uint64_t seq, const struct guest_msg *msg);
	void (*recovery_done)(struct node *node, uint64_t seq);
	/*
	 * Runs a copy of @job asynchronously. If this returns true, node_apply_job_result() must be
	 * called when the job has finished.
	 */
	bool (*queue_job)(struct node *node, const struct job *job);
	/* Replies to a request. @text explains REPLY_ERROR. */
	void (*reply)(struct node *node, int id, enum reply_code code, const char *text);
	/* A guest list entry has changed. An empty name means that the slot is or was free. */
	void (*guest_changed)(struct node *node, const struct guest *before,
			      const struct guest *guest);
};

#define GUEST_SET_WORDS	((GUESTS_MAX + 63) / 64)

struct node {
	const struct node_ops *ops;
	struct self self;
	uint64_t now_ms, time;
	uint64_t start_ms;
	uint64_t migration_end_ms;	/* when a drain may start another migration */
	uint64_t tag, delivered_tag;	/* tags of our last sent and last delivered message */
	uint64_t status_tag;		/* tag of the last GMSG_HOST_STATUS sent */
	bool has_list;
	bool is_stopped;		/* a recovery is in progress */
	bool send_blocked;		/* the last send failed */
	unsigned int nr_jobs;
	struct recovery recovery;

	char libvirt[TEXT_SIZE];	/* why libvirt is unusable, or empty */
	char scan_error[TEXT_SIZE];	/* why the last scan failed, or empty */
	/*
	 * The result of the last scan. scan.files lists only the guests that this host has not yet
	 * announced to the group.
	 */
	struct host_scan scan;
	uint32_t scan_removals;
	uint64_t next_scan_ms;
	bool scan_running;
	bool is_ready;			/* the startup wait for other hosts has ended */
	bool knows_all_guests;		/* all guest files have been sent as GMSG_DISCOVERED */
	bool resend_status;
	bool has_scanned;

	/*
	 * Bitmaps of the slots to reconcile: at once, when a job can start, and when a message can
	 * be sent. Whatever changes an input of reconcile_guest() must set the bit in @changed.
	 */
	uint64_t changed[GUEST_SET_WORDS];
	uint64_t awaiting_worker[GUEST_SET_WORDS];
	uint64_t awaiting_send[GUEST_SET_WORDS];
	uint64_t next_tick_ms;		/* when the guests' timers are next examined */

	struct request requests[REQUESTS_MAX];
	struct local_guest locals[GUESTS_MAX];
	struct guest_list list;
};

/* Initializes a zeroed @node. @tag must exceed all message tags that this host has used before. */
void node_init(struct node *node, const struct node_ops *ops, uint64_t tag, uint64_t now_ms);
/* Performs pending work. Call after every event, and again within the returned number of ms. */
int node_run_pending_work(struct node *node, uint64_t now_ms, uint64_t time);

/* Handlers for the stop, start and finish phases of a recovery of the vcs-guestd group. */
void node_stop_for_recovery(struct node *node);
void node_recovery_start(struct node *node, const struct vcs_change *change);
void node_recovery_finish(struct node *node);
/* Applies a group message. Returns false if guest_msg_decode() rejects the message. */
[[nodiscard]] bool node_receive(struct node *node, uint32_t nodeid, const void *data, size_t len);

/* Records the result of a job that was started by node_ops.queue_job(). */
void node_apply_job_result(struct node *node, const struct job *job);
/* Records that domain @name has changed in libvirt. */
void node_invalidate_domain_info(struct node *node, const char *name);
/*
 * Invalidates the cached state of domain @name, and records whether a signal has terminated its
 * QEMU process. @terminated is false when QEMU has just started.
 */
void node_set_qemu_terminated(struct node *node, const char *name, bool terminated);
void node_set_libvirt_error(struct node *node, const char *error);
/* Triggers a scan for guest files, and ends the startup wait for other hosts. */
void node_request_rescan(struct node *node);

/*
 * Starts a drain, or retries the failed migrations of a drain in progress. With @forced, the drain
 * shuts down the guests that cannot migrate.
 */
void node_start_drain(struct node *node, bool forced);
/*
 * Returns NULL if the drain is complete. Otherwise, returns the name of a guest that the drain is
 * waiting for, or "" if the drain is waiting for something else.
 */
const char *node_find_guest_blocking_drain(const struct node *node);

struct local_guest *node_local_guest(struct node *node, const struct guest *guest);

/* Submits a GMSG_START, _REMOVE or _PREFER request. @id (nonzero) identifies the reply. */
void request_submit(struct node *node, int id, enum guest_msg_kind kind, const char *name,
		    uint32_t prefer);
/* Treats the next start of guest @name as an incoming migration. Fails for a stopped guest. */
enum reply_code node_expect_migration(struct node *node, const char *name);

#endif
