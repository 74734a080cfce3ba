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

static bool occurs_at(unsigned int tick, unsigned int period)
{
	return period && tick % period == 0;
}

/* Feeds @pattern to the monitor for @seconds. Returns the most severe stall that it reported. */
static enum stall run_for(unsigned int seconds, struct pattern pattern)
{
	enum stall worst = STALL_NONE;

	for (unsigned int tick = 0; tick < seconds * TICKS_PER_S; tick++) {
		if (occurs_at(tick, pattern.uevent))
			stall_reset_on_uevent(&monitor, false);
		sample.now_ms += TICK_MS;
		sample.in_flight = occurs_at(tick, pattern.in_flight);
		sample.freezing = occurs_at(tick, pattern.freezing);
		sample.replaying = occurs_at(tick, pattern.replaying);
		sample.replay_waits = occurs_at(tick, pattern.replay_waits);
		/* Unlock the two logs in different ticks, unless the period is 1. */
		sample.locked_logs = (occurs_at(tick, pattern.log_unlocked) ? 0 : 1) |
				     (occurs_at(tick + 1, pattern.log_unlocked) ? 0 : 2);
		stall_add_sample(&monitor, &sample);
		if (monitor.stall > worst)
			worst = monitor.stall;
	}
	return worst;
}

static void test_slow_or_hung_disk_is_no_deadlock(void **state)
{
	const struct pattern slow = { .in_flight = 1, .freezing = 1 };

	assert_int_equal(run_for(600, slow), STALL_NONE);
}

static void test_frozen_node_that_waits_for_another_is_no_stall(void **state)
{
	const struct pattern retrying = { .freezing = 1, .uevent = TICKS_PER_S };

	assert_int_equal(run_for(600, retrying), STALL_NONE);
	assert_false(stall_is_suspected(&monitor, sample.now_ms));
}

static void test_idle_disk_without_a_freeze_is_no_deadlock(void **state)
{
	assert_int_equal(run_for(600, (struct pattern){ 0 }), STALL_NONE);
}

static void test_deadlock_lasts_until_gfs2_reports_a_result(void **state)
{
	assert_int_equal(run_for(2, (struct pattern){ .freezing = 1 }), STALL_NONE);
	assert_int_equal(run_for(2, (struct pattern){ .freezing = 1 }), STALL_DEADLOCK);
	stall_reset_on_uevent(&monitor, false);
	assert_int_equal(monitor.stall, STALL_NONE);
}

static void test_freeze_that_retries_every_second_is_a_deadlock(void **state)
{
	const struct pattern retrying = { .in_flight = TICKS_PER_S, .freezing = TICKS_PER_S };

	assert_int_equal(run_for(4, retrying), STALL_DEADLOCK);
}

/* The replay may belong to another filesystem, or multipath may have queued its I/O. */
static void test_replay_that_waits_for_io_is_no_deadlock(void **state)
{
	const struct pattern reading = { .freezing = 1, .replaying = 1, .log_unlocked = 1 };

	assert_int_equal(run_for(600, reading), STALL_NONE);
}

/*
 * A held sd_log_flush_lock can explain the wait without a deadlock: a slow log flush holds that
 * lock, and so does the replay of a second journal.
 */
static void test_replay_that_waits_while_a_log_is_locked_is_no_deadlock(void **state)
{
	const struct pattern waiting = { .freezing = 1, .replaying = 1, .replay_waits = 1 };

	/* In one sample, the second replay has taken the freeze mutex, but not yet the log lock. */
	stall_add_sample(&monitor, &(struct stall_sample){ .replay_waits = true });
	assert_int_equal(run_for(600, waiting), STALL_NONE);
}

static const struct pattern frozen_replay = {
	.freezing = 1, .replaying = 1, .replay_waits = 1, .log_unlocked = TICKS_PER_S / 4,
};

static void test_frequent_log_flushes_do_not_hide_a_deadlock(void **state)
{
	run_for(7, frozen_replay);
	assert_int_equal(monitor.stall, STALL_DEADLOCK);
	run_for(7, (struct pattern){ .freezing = 1, .replaying = 1 });
	run_for(7, (struct pattern){ .freezing = 1, .replaying = 1, .replay_waits = 1 });
	assert_int_equal(monitor.stall, STALL_NONE);
}

static void test_retries_of_another_journal_do_not_hide_a_deadlock(void **state)
{
	struct pattern retrying = frozen_replay;

	retrying.uevent = TICKS_PER_S;
	run_for(7, retrying);
	assert_int_equal(monitor.stall, STALL_DEADLOCK);
	stall_reset_on_uevent(&monitor, true);
	assert_int_equal(monitor.stall, STALL_NONE);
}

int main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(test_slow_or_hung_disk_is_no_deadlock, setup),
		cmocka_unit_test_setup(test_frozen_node_that_waits_for_another_is_no_stall, setup),
		cmocka_unit_test_setup(test_idle_disk_without_a_freeze_is_no_deadlock, setup),
		cmocka_unit_test_setup(test_deadlock_lasts_until_gfs2_reports_a_result, setup),
		cmocka_unit_test_setup(test_freeze_that_retries_every_second_is_a_deadlock, setup),
		cmocka_unit_test_setup(test_replay_that_waits_for_io_is_no_deadlock, setup),
		cmocka_unit_test_setup(test_replay_that_waits_while_a_log_is_locked_is_no_deadlock,
				       setup),
		cmocka_unit_test_setup(test_frequent_log_flushes_do_not_hide_a_deadlock, setup),
		cmocka_unit_test_setup(test_retries_of_another_journal_do_not_hide_a_deadlock,
				       setup),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
