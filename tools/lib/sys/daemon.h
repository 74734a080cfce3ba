/* SPDX-License-Identifier: GPL-2.0-only */
/* Process setup that the daemons share: scheduling, signals and the systemd watchdog. */
#ifndef LIB_DAEMON_H
#define LIB_DAEMON_H

#include <stdbool.h>
#include <stdint.h>

/* Daemonizes the process unless @foreground is set, and opens the log. Exits on failure. */
void daemon_init(const char *name, bool foreground);

/*
 * Lock the daemon's memory, keep memory reclaim in the daemon from waiting for I/O, exempt the
 * daemon from the OOM killer and set nice -20. Failures are logged. New threads and child processes
 * inherit the nice value, so they must set their own priority before running another program.
 */
void daemon_protect_from_starvation(void);

/*
 * Returns a signalfd for SIGINT, SIGTERM and (if @hangup) SIGHUP. Also ignores SIGPIPE. Exits on
 * failure.
 */
int daemon_open_signalfd(bool hangup);

/* Pings the systemd watchdog, at most six times per WatchdogSec=. Call it from the main loop. */
void notify_systemd_watchdog(uint64_t now_ms);
/* Returns true if @fd is connected to the systemd journal. */
bool fd_is_journal(int fd);

#endif
