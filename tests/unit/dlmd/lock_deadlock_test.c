// SPDX-License-Identifier: GPL-2.0-only
/* Tests which records of the kernel log count as a deadlocked DLM lock. */
#include <errno.h>
#include <string.h>
#include <unistd.h>
#include "vcs-dlmd/lock_deadlock.h"
#include "test.h"

#define DEADLOCK	"3,812,5140900,-;dlm: WARN: pending deadlock 8e node 3        2      1a\n"
#define OTHER		"6,813,5140950,-;dlm: gfs: dlm_recover_grant 12 locks on 12 resources\n"

static const char overrun[] = "";
/* The unread records, up to a NULL. */
static const char *const *records;
static bool flooded;

ssize_t __wrap_read(int fd, void *buffer, size_t size)
{
	const char *record = flooded ? OTHER : *records;

	records += record && !flooded;
	if (!record || record == overrun) {
		errno = record ? EPIPE : EAGAIN;
		return -1;
	}
	memcpy(buffer, record, strlen(record));
	return strlen(record);
}

static void deadlock_is_reported_once(void **state)
{
	records = (const char *const[]){ OTHER, DEADLOCK, OTHER, NULL };
	assert_true(lock_deadlock_was_logged());
	assert_false(lock_deadlock_was_logged());
}

static void deadlock_is_found_after_an_overrun(void **state)
{
	records = (const char *const[]){ overrun, DEADLOCK, NULL };
	assert_true(lock_deadlock_was_logged());
}

static void copy_of_the_message_is_ignored(void **state)
{
	records = (const char *const[]){
		"11,1,1,-;dlm: WARN: pending deadlock 8e node 3\n",
		"6,2,2,-;process '/tmp/;dlm: WARN: pending deadlock ' started\n",
		NULL
	};
	assert_false(lock_deadlock_was_logged());
}

static void flood_does_not_block(void **state)
{
	flooded = true;
	assert_false(lock_deadlock_was_logged());
	flooded = false;
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(deadlock_is_reported_once),
		cmocka_unit_test(deadlock_is_found_after_an_overrun),
		cmocka_unit_test(copy_of_the_message_is_ignored),
		cmocka_unit_test(flood_does_not_block),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
