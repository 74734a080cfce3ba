/* SPDX-License-Identifier: GPL-2.0-only */
/* A daemon that filesystems of the cluster wait for must work when the machine is in trouble. */
#ifndef LIB_DAEMON_H
#define LIB_DAEMON_H

#include <stdbool.h>
#include <stdint.h>

/* Detach unless @foreground, and open the log. Exits on failure. */
void daemon_init(const char *name, bool foreground);

/*
 * Lock the daemon's memory, keep its allocations from waiting for cluster I/O, exempt it from the
 * OOM killer and set nice -20. Failures are logged. Threads and processes that it creates later
 * inherit the nice value; those that run other programs choose their own.
 */
void daemon_protect(void);

/* Signals of a daemon. */

/*
 * A signalfd for SIGINT and SIGTERM, with @hangup for SIGHUP, too; SIGPIPE is
 * ignored. Ends the program if there is no descriptor.
 */
int daemon_open_signalfd(bool hangup);

/* Words with systemd. */

/* "READY=1" and the like; nothing happens without a manager. */
void notify_systemd(const char *text);
/* What "systemctl status" shows, also after the end of the program. */
void notify_status(const char *text);
/*
 * To be called all the time, by the loop that must not stand still: a manager
 * that watches it (WatchdogSec=) is told six times within its limit.
 */
void notify_watchdog(uint64_t now_ms);
/* Whether what is written there is in the system's log already. */
bool fd_is_journal(int fd);

#endif
