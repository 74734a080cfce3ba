// SPDX-License-Identifier: GPL-2.0-only
/* Detects a deadlock between a journal replay and a freeze, by sampling the disk's activity. */
#include "stall.h"

#define RETRY_LATE_MS	1500

/*
 * Return true if a blocked replay is waiting for a freeze, and not for another replay.
 *
 * The replay waits for sd_log_flush_lock or sd_freeze_mutex; the worker's stack does not show
 * which. Another replay that held the mutex would also hold sd_log_flush_lock nearly all the time.
 * So if each filesystem's sd_log_flush_lock was seen unlocked twice during the wait, a freeze must
 * hold the mutex. Each filesystem is tracked separately, because under load the locks are rarely
 * all free at once.
 */
static bool replay_waits_for_freeze(const struct stall_monitor *monitor)
{
	return monitor->unlocked_twice == UINT64_MAX;
}

static void track_log_flush_lock_releases(struct stall_monitor *monitor,
					  const struct stall_sample *sample)
{
	if (sample->replay_waits) {
		monitor->unlocked_twice |= monitor->unlocked_once & ~sample->locked_logs;
		monitor->unlocked_once |= ~sample->locked_logs;
	} else {
		monitor->unlocked_twice = 0;
		monitor->unlocked_once = 0;
	}
}

void stall_reset_on_uevent(struct stall_monitor *monitor, bool replayed)
{
	/*
	 * While a replay is waiting for a freeze, a uevent for a skipped journal does not indicate
	 * progress: even a deadlocked node keeps retrying the journals that other nodes have
	 * locked.
	 */
	if (replayed || !replay_waits_for_freeze(monitor))
		*monitor = (struct stall_monitor){ .freeze_seen = monitor->freeze_seen };
}

void stall_add_sample(struct stall_monitor *monitor, const struct stall_sample *sample)
{
	uint64_t now = sample->now_ms;

	if (!monitor->quiet_ms) {
		monitor->quiet_ms = now;
		monitor->window_ms = now;
	}
	monitor->freeze_seen |= sample->freezing;
	track_log_flush_lock_releases(monitor, sample);
	monitor->samples++;
	monitor->busy += !monitor->freeze_seen || sample->in_flight ||
			 (sample->replaying && !replay_waits_for_freeze(monitor));

	/*
	 * Report a deadlock if the disk is mostly idle. Even in a deadlock, reads and freeze
	 * retries cause some I/O.
	 */
	if (now - monitor->window_ms >= STALL_WINDOW_MS) {
		bool mostly_idle = 2 * monitor->busy < monitor->samples;

		monitor->stall = mostly_idle ? STALL_DEADLOCK : STALL_NONE;
		monitor->window_ms = now;
		monitor->samples = 0;
		monitor->busy = 0;
	}
}

bool stall_freeze_deadlock_is_suspected(const struct stall_monitor *monitor, uint64_t now_ms)
{
	return monitor->freeze_seen && monitor->quiet_ms &&
	       now_ms - monitor->quiet_ms >= RETRY_LATE_MS;
}
