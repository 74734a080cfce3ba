/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Detection of lock deadlocks that the unpatched DLM can cause during a recovery (kernel-bugs.rst).
 * The daemon reads the kernel log, where the DLM on the lock's master node reports the deadlock.
 * debugfs shows the deadlock too, but listing every lock after every recovery would be too
 * expensive.
 *
 * Any thread may call these functions. None of them waits for I/O.
 */
#ifndef DLMD_LOCK_DEADLOCK_H
#define DLMD_LOCK_DEADLOCK_H

#include <stdbool.h>
#include "handover.h"

/* Open the kernel log. On failure, log a warning; deadlocks then go undetected. */
void lock_deadlock_init(void);
/* Ignore everything that has been logged so far. Call only while the node has no locks. */
void lock_deadlock_reset(void);
/*
 * Return true if the DLM has logged a deadlock since the last reset. The DLM logs nothing when a
 * deadlock ends, so the result stays true until the next reset.
 */
bool lock_deadlock_was_logged(void);
void lock_deadlock_save_or_restore(struct handover *h);

#endif
