// SPDX-License-Identifier: GPL-2.0-only
/* Worker threads, and the pipe that carries their events to the main thread. */
#include <arpa/inet.h>
#include <err.h>
#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>
#include "guestd.h"

#define STACK_SIZE	(512 << 10)	/* small, because thread stacks are locked into RAM */

_Static_assert(sizeof(struct event) <= PIPE_BUF, "pipe writes must be atomic");

static int event_pipe[2];
static struct vcs_group_member members[HOSTS_MAX];	/* group members; main thread only */

int threads_open_event_pipe(void)
{
	if (pipe2(event_pipe, O_CLOEXEC) || fcntl(event_pipe[0], F_SETFL, O_NONBLOCK))
		err(1, "pipe");
	return event_pipe[0];
}

bool threads_spawn(void *(*run)(void *arg), void *arg)
{
	pthread_attr_t attr;
	pthread_t thread;
	int ret;

	pthread_attr_init(&attr);
	pthread_attr_setstacksize(&attr, STACK_SIZE);
	pthread_attr_setdetachstate(&attr, PTHREAD_CREATE_DETACHED);
	ret = pthread_create(&thread, &attr, run, arg);
	pthread_attr_destroy(&attr);
	return !ret;
}

void threads_post_event(const struct event *event)
{
	if (write(event_pipe[1], event, sizeof(*event)) < 0)
		err(1, "pipe");
}

void threads_set_members(const struct vcs_group_change *change)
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

bool threads_queue_job(const struct job_context *ctx)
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
