/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The lease. A node with a watchdog sets a flag in its reservation key, and thereby promises to
 * reset itself within RESERVE_OFF_MS after the key is preempted (reserve.rst, R6). The lease is
 * renewed whenever a probe succeeds, that is, a disk confirms the node's key or a majority confirms
 * its membership. The timeline starts at the last successful probe:
 *
 *	0	the probe is sent; it succeeds, so the node had not been fenced yet
 *	1.5 s	vcs-watchdogd pings the watchdog for the last time
 *	7 s	the kernel reboots the node, if it is still able to
 *	8.5 s	the watchdog resets the node
 *	9.5 s	the other nodes consider the node powered off
 */
#ifndef RESERVE_LEASE_H
#define RESERVE_LEASE_H

#include "reserve.h"

#define RESERVE_FRESH_MS	1500
#define RESERVE_LEASE_MS	(VCS_RESERVE_WATCHDOG_S * MSEC_PER_SEC)
#define RESERVE_OFF_MS		(RESERVE_FRESH_MS + RESERVE_LEASE_MS + 1000)

/* Periodic work item that renews and enforces the lease. It runs while any context exists. */
extern struct delayed_work reserve_lease_work;

enum vcs_reserve_lease reserve_lease_state_locked(void);

#endif
