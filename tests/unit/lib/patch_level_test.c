// SPDX-License-Identifier: GPL-2.0-only
/* Tests which versions of dlm.ko and gfs2.ko count as fixed (safety.rst, D5). */
#include "lib/cluster/patch_level.h"
#include "test.h"

static void level_4_or_later_has_the_fixes(void **state)
{
	assert_true(module_version_has_fixes("vcs4"));
	assert_true(module_version_has_fixes("vcs10"));
}

static void earlier_level_lacks_the_fixes(void **state)
{
	assert_false(module_version_has_fixes("vcs1"));
	assert_false(module_version_has_fixes("vcs3"));
}

static void stock_or_unknown_module_lacks_the_fixes(void **state)
{
	assert_false(module_version_has_fixes(""));
	assert_false(module_version_has_fixes("vcs"));
	assert_false(module_version_has_fixes("vcs-1"));
	assert_false(module_version_has_fixes("7.0"));
	assert_false(loaded_module_has_fixes("no_such_module"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(level_4_or_later_has_the_fixes),
		cmocka_unit_test(earlier_level_lacks_the_fixes),
		cmocka_unit_test(stock_or_unknown_module_lacks_the_fixes),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
