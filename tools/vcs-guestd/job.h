/* SPDX-License-Identifier: GPL-2.0-only */
/* The jobs of a node. Each may wait long for libvirt or for a filesystem. */
#ifndef GUESTD_JOB_H
#define GUESTD_JOB_H

#include <netinet/in.h>
#include "node.h"

struct job_context {
	struct job job;
	const char *cluster;
	const char *scheme;		/* by which libvirt reaches another host */
	char address[INET6_ADDRSTRLEN + 2];	/* of job.target, as in a URI */
	int client;			/* that waits for it */
};

/* Fills in the results of the job. */
void job_run(struct job_context *ctx);

#endif
