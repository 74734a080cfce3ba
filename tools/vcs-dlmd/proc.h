/* SPDX-License-Identifier: GPL-2.0-only */
/* What /proc says of a process. */
#ifndef DLMD_PROC_H
#define DLMD_PROC_H

#include <linux/dlm_plock.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

/*
 * Calls @fn for each POSIX lock that the kernel has on @device, with its file, range and mode. The
 * kernel names no owner. @device 0: on every device. This takes milliseconds, and grows with the
 * square of all locks of the machine. False: the list cannot be read, or not before @until_ms.
 */
bool proc_for_each_lock(dev_t device, uint64_t until_ms,
			void (*fn)(const struct dlm_plock_info *lock, void *arg), void *arg);
/* Does this kernel say the same of a thread that is killed as it waits, and of a close()? */
bool kernel_reports_kill_as_close(void);
/* All processes that have ended are of one user, -1. */
uid_t proc_get_uid(unsigned int pid);

#endif
