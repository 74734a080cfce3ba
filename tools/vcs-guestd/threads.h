/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The main thread must never block, because the group and the libvirt hook wait for it. Blocking
 * work runs in other threads, which share no memory with the node and post events through a pipe.
 */
#ifndef GUESTD_THREADS_H
#define GUESTD_THREADS_H

#include "job.h"

struct event {
	enum {
		EVENT_JOB_DONE,
		EVENT_LIFECYCLE,	/* a domain was defined, started or stopped */
		EVENT_LIVE_CHANGE,	/* its live XML or firmware state changed */
		EVENT_LIBVIRT_STATUS,
	} kind;
	struct job_context *order;	/* the finished job; the reader frees it */
	char text[TEXT_SIZE];		/* a guest name, or a libvirt error that may be empty */
};

/* Returns the file descriptor from which to read events. Exits on failure. */
int threads_open(void);
bool threads_start(void *(*run)(void *arg), void *arg);
void threads_post_event(const struct event *event);
/* Records the addresses of the hosts, for migrations. */
void threads_set_members(const struct vcs_group_change *change);
/* Runs a copy of @ctx in a new thread, after filling in the address of the target. */
bool threads_queue_job(const struct job_context *ctx);

#endif
