// SPDX-License-Identifier: GPL-2.0-only
/*
 * The nodes use a group to tell each other which fence devices are distrusted. Tests what
 * vcs-fenced does if it cannot join that group.
 */
#include "vcs-fenced/distrust_share.c"
#include "fake_kernel.h"
#include "test.h"

static unsigned int nr_errors;

void __wrap_log_text(int priority, const char *fmt, ...)
{
	nr_errors += priority == LOG_ERR;
}

static void reply_that_group_is_full(void)
{
	assert_true(fake_reply_with_rejection(-ENOSPC));
}

static void rejected_group_join_is_logged_once_and_retried(void **state)
{
	struct loop *loop = loop_new();

	for (int attempt = 0; attempt < 2; attempt++) {
		fake_reset();
		fake_set_responder(reply_that_group_is_full);
		announce(loop, "alpha", "record");
		assert_true(fake_nr_sent());
		assert_null(announcements->listener);
		assert_int_equal(nr_errors, 1);
	}
	distrust_share_stop();
	loop_free(loop);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(rejected_group_join_is_logged_once_and_retried),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
