// SPDX-License-Identifier: GPL-2.0-only
/* Tests marker_group_start_join() when the group rejects the local node. */
#include <errno.h>
#include "lib/marker_group.h"
#include "fake_kernel.h"
#include "test.h"

static void reply_that_group_is_full(void)
{
	assert_true(fake_reply_with_rejection(-ENOSPC));
}

static void rejected_join_returns_error_and_is_retried_later(void **state)
{
	struct marker_group marker = { .name = "marker", .options.size = sizeof(marker.options) };
	unsigned int nr_sent;

	fake_reset();
	fake_set_responder(reply_that_group_is_full);
	assert_int_equal(marker_group_start_join(&marker, "alpha"), -ENOSPC);
	assert_false(marker.is_member);
	assert_int_equal(marker_group_fd(&marker), -1);

	nr_sent = fake_nr_sent();
	assert_int_equal(marker_group_start_join(&marker, "alpha"), -ENOSPC);
	assert_int_equal(fake_nr_sent(), nr_sent);

	marker.retry_at_ms = 1;
	assert_int_equal(marker_group_start_join(&marker, "alpha"), -ENOSPC);
	assert_true(fake_nr_sent() > nr_sent);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(rejected_join_returns_error_and_is_retried_later),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
