// SPDX-License-Identifier: GPL-2.0-only
/* The pipe that carries the events of the other threads to the main thread. */
#include <err.h>
#include <fcntl.h>
#include <limits.h>
#include "guestd.h"

static_assert(sizeof(struct event) <= PIPE_BUF, "pipe writes must be atomic");

static int event_pipe[2];

int threads_open_event_pipe(void)
{
	if (pipe2(event_pipe, O_CLOEXEC) || fcntl(event_pipe[0], F_SETFL, O_NONBLOCK))
		err(1, "cannot create the event pipe");
	return event_pipe[0];
}

void threads_post_event(const struct event *event)
{
	if (write(event_pipe[1], event, sizeof(*event)) < 0)
		err(1, "cannot write to the event pipe");
}
