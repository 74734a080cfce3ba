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
#include <stdint.h>

/* Initialize with zeroes. This remembers a replay even if the log loses its first message. */
struct replay_monitor {
	uint64_t jids;		/* bitmap of the journals that are being replayed */
	bool is_open;
	int kmsg_fd;
};

/* Read the new messages before the kernel overwrites them. Returns false if that is impossible. */
bool replay_monitor_update(struct replay_monitor *monitor, const char *cluster,
			   const char *ls_name);
/*
 * Return true if GFS2 has begun to read a journal, and has not finished with it. Returns false if
 * the log is unreadable, or lost the beginning of that replay before the monitor had read it.
 */
bool replay_is_in_progress(struct replay_monitor *monitor, const char *cluster,
			   const char *ls_name);
/* Stop following the log. The next update reads it from its beginning. */
void replay_monitor_reset(struct replay_monitor *monitor);

#endif
