// SPDX-License-Identifier: GPL-2.0-only
/* The worker threads. Each runs one job, and posts the result to the main thread. */
#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include "guestd.h"

static struct vcs_group_member members[HOSTS_MAX];	/* group members; main thread only */

void workers_set_members(const struct vcs_change *change)
{
	memset(members, 0, sizeof(members));
	memcpy(members, change->members, change->nr_members * sizeof(*members));
}

static void format_uri_address(char *text, uint32_t nodeid)
{
	const struct vcs_group_member *m = members;
	char bare[INET6_ADDRSTRLEN] = "";

	while (m < members + HOSTS_MAX - 1 && m->nodeid != nodeid)
		m++;
	if (m->addr.ss_family == AF_INET6) {
		inet_ntop(AF_INET6, &((struct sockaddr_in6 *)&m->addr)->sin6_addr, bare,
			  sizeof(bare));
		sprintf(text, "[%s]", bare);
	} else {
		inet_ntop(AF_INET, &((struct sockaddr_in *)&m->addr)->sin_addr, text, sizeof(bare));
	}
}

static void *worker_main(void *ctx)
{
	/* Reset this thread's priority: libvirt may start ssh, which must not inherit nice -20. */
	setpriority(PRIO_PROCESS, 0, 0);
	job_run(ctx);
	threads_post_event(&(struct event){ .kind = EVENT_JOB_DONE, .ctx = ctx });
	return NULL;
}

bool workers_queue_job(const struct job_context *ctx)
{
	struct job_context *copy = malloc(sizeof(*copy));

	if (!copy)
		return false;
	*copy = *ctx;
	if (ctx->job.kind == JOB_MIGRATE || ctx->job.kind == JOB_CHECK_MIGRATION)
		format_uri_address(copy->address, ctx->job.target);
	if (threads_spawn(worker_main, copy))
		return true;
	free(copy);
	return false;
}
