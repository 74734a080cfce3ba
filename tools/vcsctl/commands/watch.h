/* SPDX-License-Identifier: GPL-2.0-only */
/* Following the state of a cluster, for example until a join or a leave is complete. */
#ifndef VCSCTL_WATCH_H
#define VCSCTL_WATCH_H

#include "service/service.h"
#include "vcsctl/model/query.h"

#define WATCH_CONTINUE		(-1)
#define WATCH_SIGNALLED		(-2)	/* the service was told to stop */

struct cluster_watch {
	const char *cluster;
	const char *activity;	/* for the timeout message, such as "joining" */
	unsigned int seconds;	/* 0 for no limit */
	/*
	 * Returns WATCH_CONTINUE, or the result. After an event, @cluster has only its state,
	 * error, reasons and quorate, as far as @cluster->has says.
	 */
	int (*check)(const struct cluster_info *cluster, const void *arg);
	void (*on_log)(const struct event_info *event);		/* optional */
	const void *arg;
	struct service *service;	/* if set, it works in the meantime */
	bool is_joining;	/* a "left" event may belong to an earlier incarnation */
	bool check_first;	/* do not wait for an event before the first check */
};

/*
 * Subscribe to events, before sending a request whose result is watched. On failure, the first
 * closes the client and returns a negative errno, and the second exits.
 */
int vcsctl_try_subscribe(struct vcsctl *ctl, struct vcs_error *e);
void vcsctl_subscribe(struct vcsctl *ctl);
/* Returns the result of @watch->check, an exit code or WATCH_SIGNALLED. */
[[nodiscard]] int cluster_watch_run(struct vcsctl *ctl, const struct cluster_watch *watch);

/* The options of the commands that join or leave. */
extern const char *wait_option;
extern bool no_wait_option;
#define OPTIONS_WAIT(lines)								\
	{ "wait", 0, "SECONDS", lines, .text = &wait_option },				\
	{ "no-wait", .help = "return as soon as the kernel has accepted the request",	\
	  .flag = &no_wait_option }
unsigned int wait_option_seconds(const struct vcsctl *ctl, unsigned int fallback);

#endif
