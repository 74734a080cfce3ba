/* SPDX-License-Identifier: GPL-2.0-only */
/* The server side of lib/guestd_client.h. A client is identified by its file descriptor. */
#ifndef GUESTD_SERVER_H
#define GUESTD_SERVER_H

#include "job.h"

/* Returns a file descriptor to poll, or logs an error and returns -1. */
int server_open(void);
/* Handles one socket event. @ctx is the template for new jobs. */
void server_dispatch(struct node *node, const struct job_context *ctx);
/* Replies to the client whose job has finished. */
void server_job_done(struct node *node, const struct job_context *ctx);

void log_guest_change(const struct guest_list *list, const struct guest *before,
		      const struct guest *guest);

#endif
