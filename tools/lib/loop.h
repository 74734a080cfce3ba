/* SPDX-License-Identifier: GPL-2.0-only */
/* An event loop for file descriptors and one-shot timers. */
#ifndef LIB_LOOP_H
#define LIB_LOOP_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define watch_owner(watch, type, member) ((type *)((char *)(watch) - offsetof(type, member)))

struct loop;

/* A watched file descriptor. Embed it in the object that handles the events. */
struct watch {
	int fd;			/* -1 if inactive */
	bool timer;		/* @fd is a timerfd, which the loop reads */
	void (*ready)(struct watch *watch);
};

struct loop *loop_new(void);
void loop_free(struct loop *loop);
/* Runs until loop_stop(). */
void loop_run(struct loop *loop);
void loop_stop(struct loop *loop);

/* Calls @ready whenever @fd is readable. Exits the process on failure. */
void loop_watch(struct loop *loop, struct watch *watch, int fd, void (*ready)(struct watch *watch));
/* Stops watching the file descriptor, but leaves it open. */
void loop_unwatch(struct loop *loop, struct watch *watch);
/* Stops watching the file descriptor and closes it. */
void loop_close(struct loop *loop, struct watch *watch);

/* Starts or restarts a one-shot timer. */
void loop_start_timer(struct loop *loop, struct watch *timer, uint64_t ms,
		      void (*ready)(struct watch *timer));

#endif
