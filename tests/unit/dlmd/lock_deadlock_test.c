// SPDX-License-Identifier: GPL-2.0-only
/* Tests which kernel log messages are recognized as a deadlocked DLM lock. */
#include <errno.h>
#include <string.h>
#include <unistd.h>
#include "vcs-dlmd/lock_deadlock.h"
#include "test.h"

#define DEADLOCK(seq)	"3," #seq ",900,-;dlm: WARN: pending deadlock 8e node 3      2   1a\n"
#define OTHER(seq)	"6," #seq ",950,-;dlm: gfs: dlm_recover_grant 2 locks on 2 resources\n"

static const char overrun[] = "";
/* The unread kernel log records, terminated by NULL. */
static const char *const *records;
static bool flooded;

ssize_t __wrap_read(int fd, void *buffer, size_t size)
{
	const char *record = flooded ? OTHER(0) : *records;

	records += record && !flooded;
	if (!record || record == overrun) {
		errno = record ? EPIPE : EAGAIN;
		return -1;
	}
	memcpy(buffer, record, strlen(record));
	return strlen(record);
}

/*
 * The code under test remembers the last sequence number that it has read, so the tests share one
 * increasing series of sequence numbers.
 */
static int setup(void **state)
{
	records = (const char *const[]){ NULL };
	lock_deadlock_reset();
	return 0;
}

static void logged_deadlock_is_reported_until_reset(void **state)
{
	records = (const char *const[]){ OTHER(1), DEADLOCK(2), OTHER(3), NULL };
	assert_true(lock_deadlock_was_logged());
	assert_true(lock_deadlock_was_logged());
	records = (const char *const[]){ DEADLOCK(4), NULL };
	lock_deadlock_reset();
	assert_false(lock_deadlock_was_logged());
}

static void already_seen_kernel_log_records_are_ignored(void **state)
{
	records = (const char *const[]){ DEADLOCK(2), OTHER(3), DEADLOCK(4), NULL };
	assert_false(lock_deadlock_was_logged());
	records = (const char *const[]){ DEADLOCK(5), NULL };
	assert_true(lock_deadlock_was_logged());
}

static void deadlock_is_found_after_kernel_log_overrun(void **state)
{
	records = (const char *const[]){ overrun, DEADLOCK(100), NULL };
	assert_true(lock_deadlock_was_logged());
}

static void deadlock_message_forged_by_user_space_is_ignored(void **state)
{
	records = (const char *const[]){
		"11,101,1,-;dlm: WARN: pending deadlock 8e node 3\n",
		"6,102,2,-;process '/tmp/;dlm: WARN: pending deadlock ' started\n",
		NULL
	};
	assert_false(lock_deadlock_was_logged());
}

static void kernel_log_flood_does_not_block_the_daemon(void **state)
{
	flooded = true;
	assert_false(lock_deadlock_was_logged());
	flooded = false;
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(logged_deadlock_is_reported_until_reset, setup),
		cmocka_unit_test_setup(already_seen_kernel_log_records_are_ignored, setup),
		cmocka_unit_test_setup(deadlock_is_found_after_kernel_log_overrun, setup),
		cmocka_unit_test_setup(deadlock_message_forged_by_user_space_is_ignored, setup),
		cmocka_unit_test_setup(kernel_log_flood_does_not_block_the_daemon, setup),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
