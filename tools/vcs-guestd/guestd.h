/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The parts of vcs-guestd that perform I/O.
 *
 * The main thread must never block, because group recovery and the libvirt hook depend on that
 * thread. Blocking work runs in other threads, which post events through a pipe, and never access
 * struct node.
 */
#ifndef GUESTD_H
#define GUESTD_H

#include <netinet/in.h>
#include <stdarg.h>
#include "lib/cluster/guestd_client.h"
#include "lib/sys/daemon.h"
#include "lib/sys/text.h"
#include "node.h"

struct job_context {
	struct job job;
	int client;			/* socket of the client that requested the job */
	char address[INET6_ADDRSTRLEN + 2];		/* of job.target, in URI syntax */
	char data_address[INET6_ADDRSTRLEN + 2];	/* the same, on @link */

	/* From the command line: */
	const char *cluster;
	const char *scheme;		/* libvirt URI scheme for reaching other hosts */
	unsigned int link;		/* cluster link that carries the migration data */
};

struct event {
	enum event_kind : uint8_t {
		EVENT_JOB_DONE,
		EVENT_LIFECYCLE,	/* a domain was defined, or changed its state */
		EVENT_STARTED,		/* a domain has finished starting */
		EVENT_TERMINATED,	/* QEMU exits because of a signal such as SIGTERM */
		EVENT_LIVE_CHANGE,	/* a domain's live XML or firmware state changed */
		EVENT_LIBVIRT_STATUS,	/* @text is why libvirt is unusable, or empty */
	} kind;
	struct job_context *ctx;	/* the finished job, for the main thread to free; or NULL */
	char text[TEXT_SIZE];		/* the name of the guest */
};

/* Formats a printable message into @error, of TEXT_SIZE bytes. Returns false. */
[[gnu::format(printf, 2, 3)]]
static inline bool set_error(char *error, const char *fmt, ...)
{
	va_list args;

	va_start(args);
	vsnprintf(error, TEXT_SIZE, fmt, args);
	va_end(args);
	text_sanitize(error);
	return false;
}

/* Returns the read end of the pipe. Exits on failure. */
int threads_open_event_pipe(void);
void threads_post_event(const struct event *event);

/* Records the addresses of the hosts, for migrations. */
void workers_set_members(const struct vcs_change *change);
/* Runs a copy of @job in a new thread, with the settings of @template. */
[[nodiscard]] bool workers_start_job(const struct job_context *template, const struct job *job,
				     int client);

/* The control socket. A client is identified by its descriptor, which the reply closes. */
[[nodiscard]] bool server_open(struct loop *loop, struct node *node,
			       const struct job_context *template);
void server_handle_request(struct node *node, const struct job_context *template, int client);
void server_reply_with_job_result(struct node *node, const struct job_context *ctx);
void server_reply(struct node *node, int client, enum reply_code code, const char *text);

/* report.c */
[[nodiscard]] json_t *guest_list_to_json(const struct node *node, const char *cluster);
void log_guest_change(struct node *node, const struct guest *before, const struct guest *guest);

/* The driver, in virt/. No other file knows libvirt, domain XML or GFS2. */

/* Starts the thread that posts the changes of the domains. Call before job_run(). */
[[nodiscard]] bool events_start(void);
/* Runs @ctx->job and stores the results in the job. May block on libvirt or a filesystem. */
void job_run(struct job_context *ctx);
/* libvirt calls the hook before it starts any QEMU. The exit status 0 allows @operation. */
int hook_run(const char *name, const char *operation);

#endif
