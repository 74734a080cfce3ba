// SPDX-License-Identifier: GPL-2.0-only
/* Tests the heartbeat timer: when its periodic callbacks run, and the delay that they report. */
#include <linux/completion.h>
#include <linux/ktime.h>

#include "cman_plugin/timer.h"
#include "suite.h"

#define MS NSEC_PER_MSEC

struct test_clock {
	struct cman_ticker ticker;
	struct completion ticked;
	u32 calls;
	u32 late_ms;		/* argument of the last tick callback */
	u64 first_ns;		/* time of the first tick callback */
};

static void test_clock_tick(struct cman_ticker *ticker, u32 late_ms)
{
	struct test_clock *clock = container_of(ticker, struct test_clock, ticker);

	if (!clock->calls++)
		clock->first_ns = ktime_get_ns();
	clock->late_ms = late_ms;
	complete(&clock->ticked);
}

static void test_clock_init(struct test_clock *clock, u64 period_ns)
{
	memset(clock, 0, sizeof(*clock));
	init_completion(&clock->ticked);
	clock->ticker.tick = test_clock_tick;
	clock->ticker.period_ns = period_ns;
}

/* Initialize as if the last tick had been at 1000 ms. */
static void test_clock_init_running(struct test_clock *clock, u64 period_ns)
{
	test_clock_init(clock, period_ns);
	atomic64_set(&clock->ticker.last_ns, 1000 * MS);
	atomic64_set(&clock->ticker.due_ns, 1000 * MS + period_ns);
}

static void tick_runs_when_due_test(struct kunit *test)
{
	struct test_clock clock;

	test_clock_init_running(&clock, 100 * MS);
	cman_ticker_run_if_due(&clock.ticker, 1100 * MS - 1);
	KUNIT_EXPECT_EQ(test, clock.calls, 0);
	cman_ticker_run_if_due(&clock.ticker, 1100 * MS);
	cman_ticker_run_if_due(&clock.ticker, 1101 * MS);
	KUNIT_EXPECT_EQ(test, clock.calls, 1);
	KUNIT_EXPECT_EQ(test, clock.late_ms, 0);
	cman_ticker_run_if_due(&clock.ticker, 1230 * MS);
	KUNIT_EXPECT_EQ(test, clock.calls, 2);
	KUNIT_EXPECT_EQ(test, clock.late_ms, 30);
}

static void missed_ticks_are_skipped_test(struct kunit *test)
{
	struct test_clock clock;

	test_clock_init_running(&clock, 100 * MS);
	cman_ticker_run_if_due(&clock.ticker, 6100 * MS);
	KUNIT_EXPECT_EQ(test, clock.calls, 1);
	KUNIT_EXPECT_EQ(test, clock.late_ms, 5000);
	/* Missed ticks are not repeated. */
	cman_ticker_run_if_due(&clock.ticker, 6199 * MS);
	KUNIT_EXPECT_EQ(test, clock.calls, 1);
	cman_ticker_run_if_due(&clock.ticker, 6200 * MS);
	KUNIT_EXPECT_EQ(test, clock.calls, 2);
	KUNIT_EXPECT_EQ(test, clock.late_ms, 0);
}

/*
 * The hypervisor pauses a CPU that is about to run a tick. Meanwhile, another CPU runs the next
 * tick. The delayed tick must not be reported as late.
 */
static void out_of_order_tick_is_not_reported_late_test(struct kunit *test)
{
	struct test_clock clock;

	test_clock_init_running(&clock, 100 * MS);
	atomic64_set(&clock.ticker.last_ns, 1200 * MS);
	cman_ticker_run_if_due(&clock.ticker, 1100 * MS);
	KUNIT_EXPECT_EQ(test, clock.calls, 1);
	KUNIT_EXPECT_EQ(test, clock.late_ms, 0);
}

/* An existing ticker with a long period does not delay a new ticker with a short period. */
static void slow_ticker_does_not_delay_fast_ticker_test(struct kunit *test)
{
	struct test_clock slow, fast;
	u64 start;

	test_clock_init(&slow, 10000 * MS);
	test_clock_init(&fast, 20 * MS);
	KUNIT_ASSERT_EQ(test, cman_ticker_add(&slow.ticker), 0);
	start = ktime_get_ns();
	KUNIT_EXPECT_EQ(test, cman_ticker_add(&fast.ticker), 0);
	wait_for_completion_timeout(&fast.ticked, 20 * HZ);
	cman_ticker_del(&fast.ticker);
	cman_ticker_del(&slow.ticker);
	KUNIT_ASSERT_GT(test, fast.calls, 0);
	KUNIT_EXPECT_LE(test, fast.first_ns - start, 200 * MS);
	KUNIT_EXPECT_EQ(test, slow.calls, 0);
}

static void deleted_ticker_stops_test(struct kunit *test)
{
	struct test_clock clock, other;
	u32 calls;

	test_clock_init(&clock, 20 * MS);
	test_clock_init(&other, 20 * MS);
	KUNIT_ASSERT_EQ(test, cman_ticker_add(&clock.ticker), 0);
	KUNIT_EXPECT_NE(test, 0, wait_for_completion_timeout(&clock.ticked, HZ));
	KUNIT_EXPECT_EQ(test, cman_ticker_add(&other.ticker), 0);
	cman_ticker_del(&clock.ticker);
	calls = clock.calls;
	reinit_completion(&other.ticked);
	KUNIT_EXPECT_NE(test, 0, wait_for_completion_timeout(&other.ticked, HZ));
	cman_ticker_del(&other.ticker);
	KUNIT_EXPECT_EQ(test, clock.calls, calls);
	KUNIT_EXPECT_NULL(test, cman_timer_degraded_reason());
}

static struct kunit_case cman_timer_cases[] = {
	KUNIT_CASE(tick_runs_when_due_test),
	KUNIT_CASE(missed_ticks_are_skipped_test),
	KUNIT_CASE(out_of_order_tick_is_not_reported_late_test),
	KUNIT_CASE(slow_ticker_does_not_delay_fast_ticker_test),
	KUNIT_CASE(deleted_ticker_stops_test),
	{}
};

VCS_TEST_SUITE(cman_timer, cman_timer_cases);
