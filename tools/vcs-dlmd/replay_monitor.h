/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Detection of a journal replay that the local GFS2 has in progress.
 *
 * Only the kernel log shows this. sysfs and uevents do not distinguish a replay that has read its
 * journal from one that waits for the journal's lock, and thus for the DLM to be started.
 */
#ifndef DLMD_REPLAY_MONITOR_H
#define DLMD_REPLAY_MONITOR_H

#include <stdbool.h>

/*
 * Return true if GFS2 has begun to read a journal, and has not finished with it. Returns false if
 * the log is unreadable, or no longer holds the beginning of that replay.
 */
bool replay_is_in_progress(const char *cluster, const char *ls_name);

#endif
