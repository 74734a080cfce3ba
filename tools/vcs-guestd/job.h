/* SPDX-License-Identifier: GPL-2.0-only */
/* Runs a job. This may block for a long time on libvirt or on a filesystem. */
#ifndef GUESTD_JOB_H
#define GUESTD_JOB_H

#include <netinet/in.h>
#include "node.h"

struct job_context {
	struct job job;
	const char *cluster;
	const char *scheme;		/* libvirt URI scheme for reaching other hosts */
	char address[INET6_ADDRSTRLEN + 2];	/* of job.target, in URI syntax */
	int client;			/* the socket of the waiting client */
};

/* Stores the results in @ctx->job. */
void job_run(struct job_context *ctx);

#endif
