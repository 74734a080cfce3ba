// SPDX-License-Identifier: GPL-2.0-only
/*
 * Adapts sd-event to fencing: timers are exact, a failure to add an event source ends the process,
 * and the loop remains usable after it has been stopped.
 */
#include <err.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "clock.h"
#include "loop.h"

/* With sd-event's default accuracy, each timer could delay a fence by 250 ms. */
#define ACCURACY_US	1

struct loop {
	sd_event *event;
	bool stopped;
};

static void exit_on_error(int ret)
{
	if (ret < 0)
		errx(1, "event loop: %s", strerror(-ret));
}

struct loop *loop_new(void)
{
	struct loop *loop = calloc(1, sizeof(*loop));

	if (!loop)
		err(1, "event loop");
	exit_on_error(sd_event_new(&loop->event));
	return loop;
}

void loop_free(struct loop *loop)
{
	sd_event_unref(loop->event);
	free(loop);
}

void loop_run(struct loop *loop)
{
	for (loop->stopped = false; !loop->stopped;)
		exit_on_error(sd_event_run(loop->event, UINT64_MAX));
}

void loop_stop(struct loop *loop)
{
	loop->stopped = true;
}

static int on_timer_expired(sd_event_source *source, uint64_t usec, void *arg)
{
	struct watch *watch = arg;

	(void)source;
	(void)usec;
	watch->ready(watch);
	return 0;
}

static int on_fd_readable(sd_event_source *source, int fd, uint32_t events, void *arg)
{
	struct watch *watch = arg;

	(void)source;
	(void)fd;
	(void)events;
	watch->ready(watch);
	return 0;
}

void loop_watch(struct loop *loop, struct watch *watch, int fd, void (*ready)(struct watch *watch))
{
	watch->fd = fd;
	watch->ready = ready;
	exit_on_error(sd_event_add_io(loop->event, &watch->source, fd, EPOLLIN, on_fd_readable,
				      watch));
}

void loop_start_timer(struct loop *loop, struct watch *timer, uint64_t ms,
		      void (*ready)(struct watch *timer))
{
	watch_stop(timer);
	timer->ready = ready;
	/*
	 * Use an absolute time. sd-event would count a relative time from the loop's last wakeup,
	 * so the timer could expire early and shorten a fence delay.
	 */
	exit_on_error(sd_event_add_time(loop->event, &timer->source, CLOCK_MONOTONIC,
					(now_ms() + ms) * 1000, ACCURACY_US, on_timer_expired,
					timer));
}

void watch_stop(struct watch *watch)
{
	watch->source = sd_event_source_disable_unref(watch->source);
}

void watch_close(struct watch *watch)
{
	if (!watch->source)
		return;
	watch_stop(watch);
	close(watch->fd);
}
