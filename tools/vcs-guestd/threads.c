// SPDX-License-Identifier: GPL-2.0-only
/* See threads.h. */
#include <err.h>
#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <stdlib.h>
#include <unistd.h>
#include "threads.h"

#define STACK_SIZE	(512 << 10)	/* all memory is locked */

_Static_assert(sizeof(struct news) <= PIPE_BUF, "news of two threads do not mix");

static int ends[2];

int threads_open(void)
{
	if (pipe2(ends, O_CLOEXEC) || fcntl(ends[0], F_SETFL, O_NONBLOCK))
		err(1, "pipe");
	return ends[0];
}

bool threads_start(void *(*run)(void *arg), void *arg)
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

void threads_tell(const struct news *news)
{
	if (write(ends[1], news, sizeof(*news)) < 0)
		err(1, "pipe");
}

static void *work(void *order)
{
	job_run(order);
	threads_tell(&(struct news){ .kind = NEWS_JOB, .order = order });
	return NULL;
}

bool threads_work(const struct job_order *order)
{
	struct job_order *copy = malloc(sizeof(*copy));

	if (!copy)
		return false;
	*copy = *order;
	if (threads_start(work, copy))
		return true;
	free(copy);
	return false;
}
