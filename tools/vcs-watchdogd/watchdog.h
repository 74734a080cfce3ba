/* SPDX-License-Identifier: GPL-2.0-only */
/* Selecting, starting and stopping a watchdog that can enforce the lease of vcs_reserve. */
#ifndef WATCHDOGD_WATCHDOG_H
#define WATCHDOGD_WATCHDOG_H

/* An earlier instance of this daemon may have started the watchdog. */
bool watchdog_is_running(void);
/* Returns the descriptor of a running watchdog, or -1 with the reason in @problem. */
[[nodiscard]] int watchdog_start(const char **problem);
void watchdog_stop(int fd);
/* Record on disk that the watchdog fires too late, so that watchdog_start() fails from now on. */
void watchdog_mark_too_slow(void);

#endif
