/* SPDX-License-Identifier: GPL-2.0-only */
/* The daemon's end of lib/guestd.h. A client is known by its descriptor. */
#ifndef GUESTD_SERVER_H
#define GUESTD_SERVER_H

#include "job.h"

/* A descriptor to poll; -1, and logged: another daemon runs, or there is no socket. */
int server_open(void);
/* @ctx: what all jobs have in common. */
void server_dispatch(struct node *node, const struct job_context *ctx);
/* The job of a client has ended. */
void server_job_done(struct node *node, const struct job_context *ctx);

/* The table in words, for vcsctl and for the log. */

void log_guest_change(const struct guest_list *list, const struct guest *before,
		      const struct guest *guest);

#endif
