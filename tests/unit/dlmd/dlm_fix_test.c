// SPDX-License-Identifier: GPL-2.0-only
/* Tests how vcs-dlmd determines whether the DLM has the fix for direct I/O. */
#include "lib/direct_io.h"
#include "test.h"

static void patched_module_has_the_fix(void **state)
{
	assert_true(dlm_fix_is_in_version("vcs2\n"));
	assert_true(dlm_fix_is_in_version("vcs10\n"));
}

static void first_patch_level_lacks_the_fix(void **state)
{
	assert_false(dlm_fix_is_in_version("vcs1\n"));
}

static void stock_or_unknown_module_lacks_the_fix(void **state)
{
	assert_false(dlm_fix_is_in_version(""));
	assert_false(dlm_fix_is_in_version("vcs\n"));
	assert_false(dlm_fix_is_in_version("7.0\n"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(patched_module_has_the_fix),
		cmocka_unit_test(first_patch_level_lacks_the_fix),
		cmocka_unit_test(stock_or_unknown_module_lacks_the_fix),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
