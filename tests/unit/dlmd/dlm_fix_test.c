// SPDX-License-Identifier: GPL-2.0-only
/* Tests how vcs-dlmd determines whether the DLM has the fix for direct I/O. */
#include "lib/direct_io.h"
#include "test.h"

static void dlm_version_vcs2_or_later_has_direct_io_fix(void **state)
{
	assert_true(dlm_version_has_direct_io_fix("vcs2\n"));
	assert_true(dlm_version_has_direct_io_fix("vcs10\n"));
}

static void dlm_version_vcs1_lacks_direct_io_fix(void **state)
{
	assert_false(dlm_version_has_direct_io_fix("vcs1\n"));
}

static void stock_or_unknown_dlm_lacks_direct_io_fix(void **state)
{
	assert_false(dlm_version_has_direct_io_fix(""));
	assert_false(dlm_version_has_direct_io_fix("vcs\n"));
	assert_false(dlm_version_has_direct_io_fix("7.0\n"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(dlm_version_vcs2_or_later_has_direct_io_fix),
		cmocka_unit_test(dlm_version_vcs1_lacks_direct_io_fix),
		cmocka_unit_test(stock_or_unknown_dlm_lacks_direct_io_fix),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
