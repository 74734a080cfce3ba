/* SPDX-License-Identifier: GPL-2.0-only */
/* Selecting, starting and stopping a watchdog that can enforce the lease of vcs_reserve. */
#ifndef WATCHDOGD_WATCHDOG_H
#define WATCHDOGD_WATCHDOG_H

#include <stdbool.h>

/*
 * Returns true if this daemon or an earlier instance has started a watchdog that is still running.
 */
bool watchdog_is_running(void);
/* Returns the descriptor of a running watchdog, or -1 with the reason in @problem. */
int watchdog_start(const char **problem);
void watchdog_stop(int fd);
/* Record on disk that the watchdog fires too late, so that watchdog_start() fails from now on. */
void watchdog_mark_too_slow(void);

#endif
