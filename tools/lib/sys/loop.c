// SPDX-License-Identifier: GPL-2.0-only
/*
 * Adapts sd-event to the tools: timers are exact, a failure to add an event source ends the
 * process, and the loop remains usable after it has been stopped.
 */
#include <err.h>
#include <errno.h>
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

void loop_run_once(struct loop *loop, int ms)
{
	int ret = sd_event_run(loop->event, ms < 0 ? UINT64_MAX : ms * 1000ULL);

	/* sd-event enlarges its queues here for new sources. The events stay pending. */
	if (ret == -ENOMEM)
		usleep(10 * 1000);
	else
		exit_on_error(ret);
}

void loop_run(struct loop *loop)
{
	for (loop->stopped = false; !loop->stopped;)
		loop_run_once(loop, -1);
}

void loop_stop(struct loop *loop)
{
	loop->stopped = true;
}

static int on_timer_expired(sd_event_source *, uint64_t, void *arg)
{
	struct watch *watch = arg;

	if (watch->ready)
		watch->ready(watch);
	return 0;
}

static int on_fd_ready(sd_event_source *source, int, uint32_t, void *watch)
{
	return on_timer_expired(source, 0, watch);
}

bool loop_try_watch(struct loop *loop, struct watch *watch, int fd,
		    void (*ready)(struct watch *watch))
{
	watch->fd = fd;
	watch->ready = ready;

	int ret = sd_event_add_io(loop->event, &watch->source, fd, EPOLLIN, on_fd_ready, watch);

	errno = -ret;
	return ret >= 0;
}

void loop_watch(struct loop *loop, struct watch *watch, int fd, void (*ready)(struct watch *watch))
{
	if (!loop_try_watch(loop, watch, fd, ready))
		exit_on_error(-errno);
}

void loop_start_timer(struct loop *loop, struct watch *timer, uint64_t ms,
		      void (*ready)(struct watch *timer))
{
	/*
	 * Use an absolute time. sd-event would count a relative time from the loop's last wakeup,
	 * so the timer could expire early and shorten a fence delay.
	 */
	uint64_t usec = (now_ms() + ms) * 1000;

	timer->ready = ready;
	if (timer->source && sd_event_source_get_event(timer->source) == loop->event) {
		exit_on_error(sd_event_source_set_time(timer->source, usec));
		exit_on_error(sd_event_source_set_enabled(timer->source, SD_EVENT_ONESHOT));
		return;
	}
	watch_stop(timer);
	exit_on_error(sd_event_add_time(loop->event, &timer->source, CLOCK_MONOTONIC, usec,
					ACCURACY_US, on_timer_expired, timer));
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
