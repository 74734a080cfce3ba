// SPDX-License-Identifier: GPL-2.0-only
/*
 * The nodes use a group to tell each other which fence devices are distrusted. Tests what
 * vcs-fenced does if it cannot or must not join that group.
 */
#define local_node_is_witness	fake_node_is_witness
#include "vcs-fenced/distrust_share.c"
#include "fake_kernel.h"
#include "test.h"

static unsigned int nr_errors;
static bool is_witness;

bool fake_node_is_witness(const struct fenced *, const char *)
{
	return is_witness;
}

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

/* The kernel would allow it until the witness has rejoined with the option witness=1. */
static void witness_joins_no_group(void **)
{
	struct fenced fenced = { .loop = loop_new() };
	struct device device = { .agent = "/sbin/fence_apc", .plug = "1" };

	fake_reset();
	fake_set_responder(reply_that_group_is_full);
	is_witness = true;
	publish_distrust_record(&fenced, "alpha", 1, &device, "1", false);
	assert_false(fake_nr_sent());
	is_witness = false;
	publish_distrust_record(&fenced, "alpha", 1, &device, "1", false);
	assert_true(fake_nr_sent());
	distrust_share_stop();
	loop_free(fenced.loop);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(rejected_group_join_is_logged_once_and_retried),
		cmocka_unit_test(witness_joins_no_group),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
