/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The lease (reserve.rst, R6). A node with a watchdog sets a bit in its key, promising to stop
 * within RESERVE_OFF_MS after the key is preempted. The lease is renewed whenever a disk or a
 * majority of the nodes confirms a probe. The timeline starts at the last confirmed probe:
 *
 *	0	the probe is sent; it succeeds, so the node had not been fenced yet
 *	1.5 s	the watchdog is pinged for the last time
 *	7 s	the kernel reboots the node, if it is still able to
 *	8.5 s	the watchdog resets the node
 *	9.5 s	the other nodes consider the node powered off
 */
#ifndef RESERVE_LEASE_H
#define RESERVE_LEASE_H

#include <vcs_lease.h>

#include "reserve.h"

#define RESERVE_FRESH_MS	1500
#define RESERVE_LEASE_MS	(VCS_WATCHDOG_S * MSEC_PER_SEC)
#define RESERVE_OFF_MS		(RESERVE_FRESH_MS + RESERVE_LEASE_MS + 1000)

bool reserve_lease_has_watchdog_locked(void);
/* Start the periodic lease work, unless it is already queued. */
void reserve_lease_schedule(void);
/* Close the watchdog device if no reservation context needs it any more. */
void reserve_lease_release_watchdog_locked(void);
int reserve_lease_init(void);
void reserve_lease_exit(void);

#endif
