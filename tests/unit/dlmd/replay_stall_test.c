// SPDX-License-Identifier: GPL-2.0-only
/* Tests how a stalled journal replay is distinguished from a slow one. */
#include "vcs-dlmd/stall.h"
#include "test.h"

#define TICK_MS		50
#define TICKS_PER_S	(1000 / TICK_MS)

/* Each field specifies how often a condition holds: every Nth tick, or never if 0. */
struct pattern {
	unsigned int in_flight, freezing, uevent, replaying, replay_waits, log_unlocked;
};

static struct stall_monitor monitor;
static struct stall_sample sample;

static int setup(void **state)
{
	monitor = (struct stall_monitor){ 0 };
	return 0;
}

static bool occurs_at_tick(unsigned int tick, unsigned int period)
{
	return period && tick % period == 0;
}

/* Feeds @pattern to the monitor for @seconds. Returns the most severe stall reported. */
static enum stall feed_stall_monitor(unsigned int seconds, struct pattern pattern)
{
	enum stall worst = STALL_NONE;

	for (unsigned int tick = 0; tick < seconds * TICKS_PER_S; tick++) {
		if (occurs_at_tick(tick, pattern.uevent))
			stall_reset_on_uevent(&monitor, false);
		sample.now_ms += TICK_MS;
		sample.in_flight = occurs_at_tick(tick, pattern.in_flight);
		sample.freezing = occurs_at_tick(tick, pattern.freezing);
		sample.replaying = occurs_at_tick(tick, pattern.replaying);
		sample.replay_waits = occurs_at_tick(tick, pattern.replay_waits);
		/* Unlock the two logs in different ticks, unless the period is 1. */
		sample.locked_logs = (occurs_at_tick(tick, pattern.log_unlocked) ? 0 : 1) |
				     (occurs_at_tick(tick + 1, pattern.log_unlocked) ? 0 : 2);
		stall_add_sample(&monitor, &sample);
		if (monitor.stall > worst)
			worst = monitor.stall;
	}
	return worst;
}

static void test_slow_disk_is_not_reported_as_deadlock(void **state)
{
	const struct pattern slow = { .in_flight = 1, .freezing = 1 };

	assert_int_equal(feed_stall_monitor(600, slow), STALL_NONE);
}

static void test_frozen_node_with_regular_uevents_is_not_stalled(void **state)
{
	const struct pattern retrying = { .freezing = 1, .uevent = TICKS_PER_S };

	assert_int_equal(feed_stall_monitor(600, retrying), STALL_NONE);
	assert_false(stall_freeze_deadlock_is_suspected(&monitor, sample.now_ms));
}

static void test_idle_unfrozen_filesystem_is_not_deadlocked(void **state)
{
	assert_int_equal(feed_stall_monitor(600, (struct pattern){ 0 }), STALL_NONE);
}

static void test_deadlock_is_reported_until_next_gfs2_uevent(void **state)
{
	assert_int_equal(feed_stall_monitor(2, (struct pattern){ .freezing = 1 }), STALL_NONE);
	assert_int_equal(feed_stall_monitor(2, (struct pattern){ .freezing = 1 }), STALL_DEADLOCK);
	stall_reset_on_uevent(&monitor, false);
	assert_int_equal(monitor.stall, STALL_NONE);
}

static void test_endlessly_retried_freeze_is_reported_as_deadlock(void **state)
{
	const struct pattern retrying = { .in_flight = TICKS_PER_S, .freezing = TICKS_PER_S };

	assert_int_equal(feed_stall_monitor(4, retrying), STALL_DEADLOCK);
}

/*
 * The disk can look idle during a healthy replay: the replay may be for another filesystem, or
 * multipath may have queued the replay's I/O.
 */
static void test_replay_waiting_for_io_is_not_deadlocked(void **state)
{
	const struct pattern reading = { .freezing = 1, .replaying = 1, .log_unlocked = 1 };

	assert_int_equal(feed_stall_monitor(600, reading), STALL_NONE);
}

/*
 * While sd_log_flush_lock is held, a waiting replay is not necessarily deadlocked. The holder can
 * be a slow log flush or the replay of a second journal.
 */
static void test_replay_waiting_for_log_flush_is_not_deadlocked(void **state)
{
	const struct pattern waiting = { .freezing = 1, .replaying = 1, .replay_waits = 1 };

	/* In one sample, the second replay has taken the freeze mutex, but not yet the log lock. */
	stall_add_sample(&monitor, &(struct stall_sample){ .replay_waits = true });
	assert_int_equal(feed_stall_monitor(600, waiting), STALL_NONE);
}

static const struct pattern frozen_replay = {
	.freezing = 1, .replaying = 1, .replay_waits = 1, .log_unlocked = TICKS_PER_S / 4,
};

static void test_frequent_log_flushes_do_not_hide_a_deadlock(void **state)
{
	feed_stall_monitor(7, frozen_replay);
	assert_int_equal(monitor.stall, STALL_DEADLOCK);
	feed_stall_monitor(7, (struct pattern){ .freezing = 1, .replaying = 1 });
	feed_stall_monitor(7, (struct pattern){ .freezing = 1, .replaying = 1, .replay_waits = 1 });
	assert_int_equal(monitor.stall, STALL_NONE);
}

static void test_retries_on_another_journal_do_not_hide_deadlock(void **state)
{
	struct pattern retrying = frozen_replay;

	retrying.uevent = TICKS_PER_S;
	feed_stall_monitor(7, retrying);
	assert_int_equal(monitor.stall, STALL_DEADLOCK);
	stall_reset_on_uevent(&monitor, true);
	assert_int_equal(monitor.stall, STALL_NONE);
}

int main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(test_slow_disk_is_not_reported_as_deadlock, setup),
		cmocka_unit_test_setup(test_frozen_node_with_regular_uevents_is_not_stalled, setup),
		cmocka_unit_test_setup(test_idle_unfrozen_filesystem_is_not_deadlocked, setup),
		cmocka_unit_test_setup(test_deadlock_is_reported_until_next_gfs2_uevent, setup),
		cmocka_unit_test_setup(test_endlessly_retried_freeze_is_reported_as_deadlock,
				       setup),
		cmocka_unit_test_setup(test_replay_waiting_for_io_is_not_deadlocked, setup),
		cmocka_unit_test_setup(test_replay_waiting_for_log_flush_is_not_deadlocked, setup),
		cmocka_unit_test_setup(test_frequent_log_flushes_do_not_hide_a_deadlock, setup),
		cmocka_unit_test_setup(test_retries_on_another_journal_do_not_hide_deadlock, setup),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
