// SPDX-License-Identifier: GPL-2.0-only
/* Tests which DLMs count as having the fix for direct I/O. */
#include "lib/direct_io.h"
#include "test.h"

static void patched_module_has_the_fix(void **state)
{
	assert_true(dlm_fix_is_in_version("vcs1\n", "6.1.0-59-amd64\n"));
	assert_true(dlm_fix_is_in_version("vcs2\n", "6.12.117+deb13-amd64\n"));
}

static void stock_module_has_the_fix_from_linux_7(void **state)
{
	assert_false(dlm_fix_is_in_version("", "6.1.0-59-amd64\n"));
	assert_false(dlm_fix_is_in_version("", "6.13.0\n"));
	assert_false(dlm_fix_is_in_version("", "6.19.7\n"));
	assert_true(dlm_fix_is_in_version("", "7.0.0\n"));
	assert_true(dlm_fix_is_in_version("", "10.1.0\n"));
}

static void unknown_module_lacks_the_fix(void **state)
{
	assert_false(dlm_fix_is_in_version("", ""));
	assert_false(dlm_fix_is_in_version("vcs\n", "6.1.0\n"));
	assert_false(dlm_fix_is_in_version("7.0\n", "6.1.0\n"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(patched_module_has_the_fix),
		cmocka_unit_test(stock_module_has_the_fix_from_linux_7),
		cmocka_unit_test(unknown_module_lacks_the_fix),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
