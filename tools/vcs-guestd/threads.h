/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The group waits for the main thread, and libvirt waits for it in the hook. So other threads do
 * all that may wait, and send their news through a pipe. They share no memory with the node.
 */
#ifndef GUESTD_THREADS_H
#define GUESTD_THREADS_H

#include "job.h"

struct event {
	enum {
		EVENT_JOB_DONE,
		EVENT_LIFECYCLE,	/* it was defined, started or stopped */
		EVENT_LIVE_CHANGE,	/* its live definition or firmware state has changed */
		EVENT_LIBVIRT_STATUS,
	} kind;
	struct job_context *order;	/* that has ended; the reader frees it */
	char text[TEXT_SIZE];		/* the name of a guest; the trouble with libvirt, or "" */
};

/* The descriptor from which news are read, one at a time. Ends the program if there is none. */
int threads_open(void);
bool threads_start(void *(*run)(void *arg), void *arg);
void threads_post_event(const struct event *event);
/* The addresses of the hosts. */
void threads_set_members(const struct vcs_group_change *change);
/* Runs a copy of @ctx, with the address of its target. */
bool threads_queue_job(const struct job_context *ctx);

#endif
