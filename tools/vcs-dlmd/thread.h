/* SPDX-License-Identifier: GPL-2.0-only */
/* Starts the daemon's threads, and keeps their disk I/O from overlapping a handover. */
#ifndef DLMD_THREAD_H
#define DLMD_THREAD_H

#include <stdbool.h>
#include <stddef.h>

/* The stacks are kept small, because they are locked into RAM. */
#define GROUP_THREAD_STACK	(256 * 1024)	/* for a thread that serves a group */
#define DISK_THREAD_STACK	(128 * 1024)	/* for a thread that only accesses a disk */

/* Start a detached thread. Returns 0 or a positive error number, like pthread_create(). */
int thread_start(void *(*run)(void *arg), void *arg, size_t stack_size);

/*
 * A disk thread calls these around its I/O, with no lock held. disk_io_begin() blocks while disk
 * I/O is paused for a handover.
 */
void disk_io_begin(void);
void disk_io_end(void);
/*
 * Prevent the I/O of disk threads until disk_io_resume(). Returns false if I/O is in progress. The
 * handover must then be postponed, because exec() would wait for that I/O, and a hung disk would
 * hang the whole daemon.
 */
bool disk_io_try_pause(void);
void disk_io_resume(void);

#endif
