/* SPDX-License-Identifier: GPL-2.0-only */
/* Internal interfaces of the parts of vcs-guestd that perform I/O. */
#ifndef GUESTD_H
#define GUESTD_H

#include <netinet/in.h>
#include "storage.h"

#define RESTART_TIMEOUT_MS	30000	/* time allowed for restarting the daemon */

struct job_context {
	struct job job;
	const char *cluster;
	const char *scheme;		/* libvirt URI scheme for reaching other hosts */
	char address[INET6_ADDRSTRLEN + 2];	/* address of job.target, in URI syntax */
	unsigned int link;		/* cluster link that carries the migration data */
	char data_address[INET6_ADDRSTRLEN + 2];	/* address of job.target on @link */
	int client;			/* socket of the client that requested the job */
};

/* Runs @ctx->job and stores the results in the job. May block on libvirt or a filesystem. */
void job_run(struct job_context *ctx);

/*
 * The main thread must never block, because group recovery and the libvirt hook depend on that
 * thread. Blocking work runs in other threads, which post events through a pipe, and never access
 * struct node.
 */

struct event {
	enum {
		EVENT_JOB_DONE,
		EVENT_LIFECYCLE,	/* a domain was defined, or changed its state */
		EVENT_STARTED,		/* a domain has finished starting */
		EVENT_TERMINATED,	/* QEMU exits because of a signal such as SIGTERM */
		EVENT_LIVE_CHANGE,	/* a domain's live XML or firmware state changed */
		EVENT_LIBVIRT_STATUS,
	} kind;
	/* For EVENT_JOB_DONE, the finished job, which the main thread must free. */
	struct job_context *ctx;
	/*
	 * The name of the guest. For EVENT_LIBVIRT_STATUS, this is instead an error message, which
	 * is empty if libvirt is usable.
	 */
	char text[TEXT_SIZE];
};

/* Creates the event pipe and returns its read end. Exits on failure. */
int threads_open_event_pipe(void);
bool threads_spawn(void *(*run)(void *arg), void *arg);
void threads_post_event(const struct event *event);

/* workers.c: runs each job in its own thread. */

/* Records the addresses of the hosts, for migrations. */
void workers_set_members(const struct vcs_change *change);
/* Runs a copy of the job @ctx in a new thread. Fills in the address of a migration target. */
bool workers_start_job(const struct job_context *ctx);

/* events.c: monitors libvirt in a thread. */

/* Initializes libvirt and starts the event thread. Call before any other use of libvirt. */
bool events_start(void);
/* Starts monitoring the firmware files of the guest in @slot. May be called from any thread. */
void events_watch_firmware(const struct shared_mounts *shared, uint32_t slot, const char *name,
			   const char *xml);

/* server.c: the control socket. A client is identified by its file descriptor. */

/* Opens the control socket. Returns a descriptor to poll, or logs an error and returns -1. */
int server_open(void);
/* Handles one socket event. @ctx is the template for new jobs. */
void server_dispatch(struct node *node, const struct job_context *ctx);
/* Replies to the client whose job has finished. */
void server_reply_with_job_result(struct node *node, const struct job_context *ctx);
/* Sends the reply to the client @id, and closes its socket. */
void server_reply(struct node *node, int id, enum reply_code code, const char *text);

void log_guest_change(struct node *node, const struct guest *before, const struct guest *guest);

/* hook.c: the hook that libvirt calls before it starts any QEMU process. */

/* The daemon tries to start a domain with this name, to verify that libvirt calls the hook. */
#define HOOK_PROBE		"vcs-guestd-probe"
/* The hook rejects HOOK_PROBE with this text, which libvirt includes in its error message. */
#define HOOK_PROBE_TOKEN	"vcs-hook-probe-ok"

/* Runs the libvirt hook for guest @name. Returns the exit status; 0 allows @operation. */
int hook_run(const char *name, const char *operation);

#endif
