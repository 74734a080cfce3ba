/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Rules that distinguish a stalled journal replay from a slow replay. This file does no I/O.
 *
 * While GFS2 blocks locking, one node replays the journal. Every other node attempts the same
 * replay each second, and emits a uevent with the result. So a node that emits no such uevents is
 * the replaying node, and its disk should be busy. A hung disk is treated as busy here; fs_health.c
 * detects hung disks.
 *
 * The disk's statistics are not sufficient. They omit requests that multipath has queued, and a
 * recovery may wait for the replay of another filesystem. So a sample is also treated as busy if
 * any replay is running on the node, unless that replay is known to wait for a freeze.
 */
#ifndef DLMD_STALL_H
#define DLMD_STALL_H

#include <stdbool.h>
#include <stdint.h>

#define STALL_WINDOW_MS	3000

/* The ways in which a node can stall a filesystem, in ascending order of severity. */
enum stall {
	STALL_NONE,
	STALL_NO_REPLAY,	/* the daemon's replay failed, and GFS2 may skip the journal */
	STALL_REPLAY,		/* a journal replay on this node delays the DLM's recovery */
	STALL_DLM_DEADLOCK,	/* this node is the master of a deadlocked lock */
	STALL_FROZEN,		/* fsfreeze was run on this node */
	STALL_DISK,		/* the disk completes no requests */
	STALL_DEADLOCK,		/* a journal replay and a freeze wait for each other */
};

struct stall_sample {
	uint64_t now_ms;
	bool in_flight;		/* the filesystem's disk has a request in flight */
	bool freezing;		/* a freeze is in progress and not complete on this node */
	/* The fields below cover all local filesystems, and may be 0 until a freeze is seen. */

	/* GFS2 is replaying a journal, according to replay_is_in_progress(). */
	bool replaying;
	/* That replay is waiting for the freeze mutex or the log flush lock. */
	bool replay_waits;
	/* Bitmap of the filesystems whose log flush lock is held. */
	uint64_t locked_logs;
};

/*
 * Tracks the disk activity during one journal recovery. If a freeze overlaps the recovery, tracking
 * continues until the freeze is complete.
 */
struct stall_monitor {
	enum stall stall;
	/*
	 * True if any sample has shown a freeze. A thaw does not clear this flag, because GFS2
	 * thaws the filesystem between attempts to freeze it.
	 */
	bool freeze_seen;
	uint64_t quiet_ms;	/* time of the first sample after the last uevent */
	uint64_t window_ms;	/* start of the current sampling window */
	unsigned int samples;	/* number of samples in the current window */
	unsigned int busy;	/* number of busy samples among them */
	/* Filesystems whose sd_log_flush_lock was seen unlocked while a replay was blocked. */
	uint64_t unlocked_once, unlocked_twice;
};

/* Record a GFS2 recovery uevent. @replayed is false if GFS2 has skipped the journal. */
void stall_reset_on_uevent(struct stall_monitor *monitor, bool replayed);
void stall_add_sample(struct stall_monitor *monitor, const struct stall_sample *sample);
/*
 * Return true if, during a freeze, the recovery uevent that GFS2 normally sends every second is
 * late. The caller must then sample the disk's activity more often.
 */
bool stall_freeze_deadlock_is_suspected(const struct stall_monitor *monitor, uint64_t now_ms);

#endif
