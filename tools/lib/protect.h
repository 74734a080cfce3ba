/* SPDX-License-Identifier: GPL-2.0-only */
/* A daemon that filesystems of the cluster wait for must work when the machine is in trouble. */
#ifndef LIB_PROTECT_H
#define LIB_PROTECT_H

#include <stdbool.h>

/* Detach unless @foreground, and open the log. Exits on failure. */
void daemon_init(const char *name, bool foreground);

/*
 * Lock the daemon's memory, keep its allocations from waiting for cluster I/O, exempt it from the
 * OOM killer and set nice -20. Failures are logged. Threads and processes that it creates later
 * inherit the nice value; those that run other programs choose their own.
 */
void protect(void);

#endif
