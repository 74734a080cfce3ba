/* SPDX-License-Identifier: GPL-2.0-only */
/* File descriptor watches and one-shot timers on top of sd-event. */
#ifndef LIB_LOOP_H
#define LIB_LOOP_H

#include <stddef.h>
#include <stdint.h>
#include <systemd/sd-event.h>

#define watch_owner(watch, type, member) ((type *)((char *)(watch) - offsetof(type, member)))

struct loop;

/*
 * A watched file descriptor, or a timer. Embed it, zeroed, in the object that handles the events.
 * A callback may stop any watch, including its own.
 */
struct watch {
	sd_event_source *source;	/* NULL if stopped */
	int fd;				/* not used by a timer */
	void (*ready)(struct watch *watch);
};

struct loop *loop_new(void);
void loop_free(struct loop *loop);
/* Waits up to @ms (-1: without limit) or until a signal handler runs, and calls one callback. */
void loop_run_once(struct loop *loop, int ms);
/* Runs until loop_stop(). */
void loop_run(struct loop *loop);
void loop_stop(struct loop *loop);

/* Calls @ready whenever @fd is readable; NULL only wakes the loop. Exits the process on failure. */
void loop_watch(struct loop *loop, struct watch *watch, int fd, void (*ready)(struct watch *watch));
/* The same, but returns false with errno set. For a daemon that is already serving. */
[[nodiscard]] bool loop_try_watch(struct loop *loop, struct watch *watch, int fd,
				  void (*ready)(struct watch *watch));
/* Starts or restarts a one-shot timer. Only the first start after watch_stop() allocates memory. */
void loop_start_timer(struct loop *loop, struct watch *timer, uint64_t ms,
		      void (*ready)(struct watch *timer));

/* Stops a watch or a timer, if it was started. A watched file descriptor stays open. */
void watch_stop(struct watch *watch);
/* Like watch_stop(), but also closes the file descriptor. Not for timers. */
void watch_close(struct watch *watch);

#endif
