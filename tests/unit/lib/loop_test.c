// SPDX-License-Identifier: GPL-2.0-only
/*
 * Tests that a timer of the event loop never expires early, because that would shorten a fence
 * delay.
 */
#include <errno.h>
#include <unistd.h>
#include "lib/sys/clock.h"
#include "lib/sys/loop.h"
#include "test.h"

#define DELAY_MS	20

static struct loop *loop;
static struct watch timer;
static uint64_t started_ms;

static void stop_loop(struct watch *watch)
{
	loop_stop(loop);
}

static void start_delay_timer(void)
{
	started_ms = now_ms();
	loop_start_timer(loop, &timer, DELAY_MS, stop_loop);
}

static void start_delay_after_slow_work(struct watch *watch)
{
	usleep(DELAY_MS * 1000);
	start_delay_timer();
}

static void timer_delay_is_measured_from_the_start_call(void **state)
{
	loop_start_timer(loop, &timer, 0, start_delay_after_slow_work);
	loop_run(loop);
	assert_true(now_ms() - started_ms >= DELAY_MS);
}

static void restarting_a_timer_cancels_its_earlier_deadline(void **state)
{
	loop_start_timer(loop, &timer, 0, stop_loop);
	start_delay_timer();
	loop_run(loop);
	assert_true(now_ms() - started_ms >= DELAY_MS);
}

static void failure_to_watch_need_not_end_the_process(void **state)
{
	struct watch watch = {};
	int fds[2];

	assert_false(loop_try_watch(loop, &watch, -1, stop_loop));
	assert_int_equal(errno, EBADF);
	assert_false(pipe(fds) || close(fds[1]));
	assert_true(loop_try_watch(loop, &watch, fds[0], stop_loop));
	loop_run(loop);
	watch_close(&watch);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(timer_delay_is_measured_from_the_start_call),
		cmocka_unit_test(restarting_a_timer_cancels_its_earlier_deadline),
		cmocka_unit_test(failure_to_watch_need_not_end_the_process),
	};

	loop = loop_new();
	return cmocka_run_group_tests(tests, NULL, NULL);
}
