/* SPDX-License-Identifier: GPL-2.0-only */
/* Path workers, and the device scan that creates them. */
#ifndef RESERVE_WORKER_H
#define RESERVE_WORKER_H

#include "reserve.h"

/* Without reserve_lock. */
void reserve_guard_put(struct reserve_guard *guard);
void reserve_scan_queue(void);
void reserve_scan_if_needed_locked(struct reserve_guard *guard);
/* A device has appeared. */
void reserve_guards_search(void);
void reserve_guards_stop(void);

#endif
