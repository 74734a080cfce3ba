/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * What vcs-watchdogd and "vcsctl fence test" agree on to time the watchdog. On SIGUSR1, the daemon
 * pings the watchdog for the last time. The times below count from that ping.
 */
#ifndef LIB_WATCHDOG_TEST_H
#define LIB_WATCHDOG_TEST_H

#include <linux/vcs_reserve.h>
#include "record_dirs.h"

/* The other nodes assume a reset by then: RESERVE_OFF_MS - RESERVE_FRESH_MS in lease.h. */
#define WATCHDOG_LIMIT_MS	((VCS_RESERVE_WATCHDOG_S + 1) * 1000)
/* The daemon stops waiting for the watchdog, and reboots the node. */
#define WATCHDOG_DEAD_MS	30000

/* A link to the running device, because a restarted daemon must continue with the same one. */
#define WATCHDOG_RUNNING_LINK	RUN_DIR "/watchdog"
/* While this file exists, the daemon uses no watchdog. */
#define WATCHDOG_TOO_SLOW_FILE	STATE_DIR "/watchdog-too-slow"

#endif
