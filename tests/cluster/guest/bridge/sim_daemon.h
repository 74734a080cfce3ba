/* SPDX-License-Identifier: GPL-2.0-only */
/* A simulated daemon in a timeline: its bridge socket and its pending requests. */
#ifndef VCS_SCRIPTED_SIM_DAEMON_H
#define VCS_SCRIPTED_SIM_DAEMON_H

#include <libvcs.h>
#include "timeline.h"

/* The kernel's limit on the number of requests that await a reply from the daemon. */
#define REQUESTS_MAX	128

/* A request from the kernel. */
struct kernel_request {
	uint64_t seq;
	uint64_t generation;	/* for SUBMIT */
	uint64_t fence_cookie;	/* for FENCED */
	uint32_t value;		/* FENCED: the result. LEAVE: enum vcs_ub_how */
	size_t len;		/* for SUBMIT: length of data */
	unsigned char data[VCS_USERBRIDGE_DATA_MAX];
};

struct sim_daemon {
	const char *name;
	struct vcs_bridge *bridge;	/* NULL if not open */
	uint32_t port;			/* port ID of the socket */
	uint32_t dead_port;		/* port ID of the closed socket */
	uint64_t incarnation;		/* of the local node, from CLAIM */
	uint8_t uuid[VCS_UUID_LEN];
	uint64_t generation;		/* of the last view that the kernel accepted */
	uint64_t position;
	struct kernel_request request[VCS_UB_CMD_MAX + 1];	/* last dequeued, by type */

	/* Requests that were received but not yet awaited, oldest first. */
	struct {
		int cmd;
		struct kernel_request request;
	} inbox[REQUESTS_MAX];
	unsigned int nr;
};

/* Returns the command for "join", "leave", "submit" or "fenced"; exits for other names. */
int parse_request_name(const char *name);
/* Finds or creates the daemon @name, and opens its socket if necessary. Exits on failure. */
struct sim_daemon *sim_daemon_get(const char *name, const char *cluster);
void sim_daemon_close(struct sim_daemon *sim);
/* Waits up to @ms for the next request @cmd, and stores it in request[@cmd]. False on timeout. */
bool sim_daemon_await(struct sim_daemon *sim, int cmd, int ms);

/* verbs.c: the timeline verbs that call libvcs. Each returns 0 or a negative errno. */
typedef int (*verb_fn)(struct sim_daemon *sim, const struct step *step);
verb_fn verb_find(const char *verb);

/* malformed.c: messages that libvcs would not send. */
int verb_malformed(struct sim_daemon *sim, const struct step *step);

#endif
