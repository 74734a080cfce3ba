/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * R6. A node with a watchdog promises, by a bit of its key, to be off RESERVE_OFF_MS after its key
 * was taken. The lease runs from the last question that a disk, or the majority, has answered:
 *
 *	0	the question is sent; the fence comes later, or the answer would have been "no"
 *	1.5 s	the watchdog is fed for the last time
 *	7 s	the kernel restarts the machine, if it can
 *	8.5 s	the watchdog resets it
 *	9.5 s	the others call it off
 */
#ifndef RESERVE_LEASE_H
#define RESERVE_LEASE_H

#include <vcs_lease.h>

#include "reserve.h"

#define RESERVE_FRESH_MS	1500
#define RESERVE_LEASE_MS	(VCS_WATCHDOG_S * MSEC_PER_SEC)
#define RESERVE_OFF_MS		(RESERVE_FRESH_MS + RESERVE_LEASE_MS + 1000)

bool reserve_lease_has_watchdog_locked(void);
/* There is a guard, and its lease begins. */
void reserve_lease_schedule(void);
/* A guard has ended. After the last one the watchdog stops. */
void reserve_lease_release_watchdog_locked(void);
int reserve_lease_init(void);
void reserve_lease_exit(void);

#endif
