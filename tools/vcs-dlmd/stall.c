// SPDX-License-Identifier: GPL-2.0-only
/* Detects a deadlock between a journal replay and a freeze, by sampling the disk's activity. */
#include "stall.h"

#define RETRY_LATE_MS	1500

void stall_note_uevent(struct stall_monitor *monitor)
{
	*monitor = (struct stall_monitor){ .freeze_seen = monitor->freeze_seen };
}

void stall_note_sample(struct stall_monitor *monitor, const struct stall_sample *sample)
{
	uint64_t now = sample->now_ms;

	if (!monitor->quiet_ms) {
		monitor->quiet_ms = now;
		monitor->window_ms = now;
	}
	monitor->freeze_seen |= sample->freezing;
	monitor->samples++;
	monitor->busy += sample->busy;

	/*
	 * Do not require a fully idle disk: reads and freeze retries cause I/O in a deadlock too.
	 */
	if (now - monitor->window_ms >= STALL_WINDOW_MS) {
		bool mostly_idle = 2 * monitor->busy < monitor->samples;

		monitor->stall = monitor->freeze_seen && mostly_idle ? STALL_DEADLOCK : STALL_NONE;
		monitor->window_ms = now;
		monitor->samples = 0;
		monitor->busy = 0;
	}
}

bool stall_is_suspected(const struct stall_monitor *monitor, uint64_t now_ms)
{
	return monitor->quiet_ms && now_ms - monitor->quiet_ms >= RETRY_LATE_MS;
}
