// SPDX-License-Identifier: GPL-2.0-only
/* The creation of threads, and the pipe that carries their events to the main thread. */
#include <err.h>
#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <unistd.h>
#include "guestd.h"

#define STACK_SIZE	(512 << 10)	/* small, because thread stacks are locked into RAM */

_Static_assert(sizeof(struct event) <= PIPE_BUF, "pipe writes must be atomic");

static int event_pipe[2];

int threads_open_event_pipe(void)
{
	if (pipe2(event_pipe, O_CLOEXEC) || fcntl(event_pipe[0], F_SETFL, O_NONBLOCK))
		err(1, "cannot create the event pipe");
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
		err(1, "cannot write to the event pipe");
}
