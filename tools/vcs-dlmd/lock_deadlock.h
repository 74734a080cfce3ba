/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Detection of locks that the stock DLM has deadlocked during a recovery (kernel-bugs.rst). The
 * kernel log of the lock's master is the only affordable source: debugfs would show the deadlock
 * too, but only by listing every lock after every recovery.
 */
#ifndef DLMD_LOCK_DEADLOCK_H
#define DLMD_LOCK_DEADLOCK_H

#include <stdbool.h>

/* Start following the kernel log. If that fails, log a warning; nothing is detected then. */
void lock_deadlock_init(void);
/* Return true if the DLM has logged a deadlock since the previous call. Never blocks. */
bool lock_deadlock_was_logged(void);

#endif
