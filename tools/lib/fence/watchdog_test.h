/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Definitions that vcs-watchdogd and "vcsctl fence test" share for measuring how long the watchdog
 * takes to reset the node. On SIGUSR1, the daemon pings the watchdog for the last time. The times
 * below are measured from that ping.
 */
#ifndef LIB_WATCHDOG_TEST_H
#define LIB_WATCHDOG_TEST_H

#include <linux/vcs_reserve.h>
#include "lib/sys/record_dirs.h"

/*
 * The other nodes assume that the watchdog resets the node within this time of the last ping. The
 * value equals RESERVE_OFF_MS - RESERVE_FRESH_MS in lease.h.
 */
#define WATCHDOG_LIMIT_MS	((VCS_RESERVE_WATCHDOG_S + 1) * 1000)
/* After this time, vcs-watchdogd stops waiting for the watchdog, and reboots the node itself. */
#define WATCHDOG_DEAD_MS	30000

/* A symlink to the watchdog device in use, so that a restarted daemon opens the same device. */
#define WATCHDOG_RUNNING_LINK	RUN_DIR "/watchdog"
/*
 * Records that the watchdog took too long to reset the node in a fence test. While this file
 * exists, the daemon does not use a watchdog.
 */
#define WATCHDOG_TOO_SLOW_FILE	STATE_DIR "/watchdog-too-slow"

#endif
