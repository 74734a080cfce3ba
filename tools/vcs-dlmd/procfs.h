/* SPDX-License-Identifier: GPL-2.0-only */
/* Information about local POSIX locks and processes. */
#ifndef DLMD_PROCFS_H
#define DLMD_PROCFS_H

#include <linux/dlm_plock.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

/*
 * Call @fn with the inode, range and mode of each POSIX lock on @device (on any device if 0). The
 * kernel does not report owners. The walk takes milliseconds, and its cost is quadratic in the
 * number of locks in the system. Returns false if the list cannot be read completely by @until_ms.
 */
bool proc_walk_locks(dev_t device, uint64_t until_ms,
		     void (*fn)(const struct dlm_plock_info *lock, void *arg), void *arg);
/*
 * Return true if the kernel sends a close request when a thread is killed in F_SETLKW, as kernels
 * before Linux 6.6 do, or if the kernel version is unknown.
 */
bool kernel_reports_kill_as_close(void);
/* Return the UID of process @pid, or -1 if it has exited. */
uid_t proc_get_uid(unsigned int pid);

#endif
