/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Rules that tell a stalled journal recovery from a slow one. Pure.
 *
 * While GFS2 blocks its locks, each node that is not replaying the journal
 * retries every second and reports the result in a uevent. A node without such
 * uevents is the one that the others wait for, and it should keep its disk busy.
 * A hung disk counts as busy here; health.c detects that.
 */
#ifndef DLMD_STALL_H
#define DLMD_STALL_H

#include <stdbool.h>
#include <stdint.h>

#define STALL_WINDOW_MS	3000

/* Why a node holds up a filesystem, in ascending order of severity. */
enum stall {
	STALL_NONE,
	STALL_FROZEN,		/* it has frozen the filesystem on purpose */
	STALL_WITHDRAW,		/* it is withdrawing, and still has its locks */
	STALL_DISK,		/* its disk completes no request */
	STALL_DEADLOCK,		/* its replay and a freeze wait for each other */
};

struct stall_sample {
	uint64_t now_ms;
	bool in_flight;		/* the disk has a request */
	bool freezing;		/* a freeze has begun, and has not completed here */
};

/* Zeroed at the start of each recovery. */
struct stall_monitor {
	enum stall stall;
	bool freeze_seen;	/* latched: a freeze that retries thaws in between */
	uint64_t quiet_ms;	/* first sample since the last uevent */
	uint64_t window_ms;	/* start of the current window */
	unsigned int samples;	/* in this window */
	unsigned int busy;	/* those with a request in flight */
};

/* GFS2 has reported the result of a replay attempt. */
void stall_note_uevent(struct stall_monitor *monitor);
void stall_note_sample(struct stall_monitor *monitor, const struct stall_sample *sample);
/* True once a retry is overdue. From then on samples should be frequent. */
bool stall_is_suspected(const struct stall_monitor *monitor, uint64_t now_ms);

#endif
