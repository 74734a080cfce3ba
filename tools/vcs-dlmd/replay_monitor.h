/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Detection of a journal replay that the local GFS2 has in progress.
 *
 * A replay may already have read its journal, or may still be waiting for the journal's lock, and
 * thus for the DLM to be started. sysfs and uevents do not distinguish these two states. The kernel
 * log shows the difference, but can lose messages. So the daemon inspects the kernel threads that
 * run GFS2's recovery work.
 */
#ifndef DLMD_REPLAY_MONITOR_H
#define DLMD_REPLAY_MONITOR_H

#include <stdbool.h>
#include <sys/types.h>

/* Return true if /proc shows the kernel threads and their stacks. Otherwise, log an error. */
bool replay_monitor_is_usable(void);
/*
 * Check whether GFS2 is replaying a journal of any filesystem. A recovery that is waiting for a
 * glock does not count. Returns true if a replay is running or cannot be ruled out.
 *
 * *@worker holds the PID of the thread that the previous call found, or 0. Checking that thread
 * first avoids repeated scans of all processes during a slow replay.
 */
bool replay_is_in_progress(pid_t *worker);
/*
 * Return true if @worker, which replay_is_in_progress() has found, is waiting for the freeze mutex
 * or for the log flush lock. The worker's stack shows neither the lock nor the filesystem.
 */
bool replay_waits_for_lock(pid_t worker);

#endif
