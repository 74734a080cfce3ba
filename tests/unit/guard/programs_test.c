// SPDX-License-Identifier: GPL-2.0-only
/* Tests which command lines of gfs2-utils run without a claim (safety.rst, D6). */
#include <stdio.h>
#include <string.h>
#include "vcs-gfs2-guard/programs.h"
#include "test.h"

static bool is_read_only(const char *command)
{
	char line[128], *argv[16], *rest = line;
	int argc = 0;

	snprintf(line, sizeof(line), "%s", command);
	while ((argv[argc] = strsep(&rest, " ")))
		argc++;

	const struct program *program = program_find(argv[0]);

	assert_non_null(program);
	return program->is_read_only && program->is_read_only(argc, argv);
}

static void test_commands_that_only_read_need_no_claim(void **state)
{
	static const char *const commands[] = {
		"fsck.gfs2 -n /dev/a", "gfs2_fsck /dev/a -qn", "tunegfs2 -l /dev/a",
		"gfs2_edit -p sb /dev/a", "gfs2_edit savemeta /dev/a saved.gz",
	};

	for (size_t i = 0; i < ARRAY_SIZE(commands); i++)
		if (!is_read_only(commands[i]))
			fail_msg("%s", commands[i]);
}

static void test_commands_that_may_write_need_a_claim(void **state)
{
	static const char *const commands[] = {
		"fsck.gfs2 /dev/a", "fsck.gfs2 -a /dev/a", "fsck.gfs2 -ny /dev/a",
		"fsck.gfs2 -- /dev/a -n", "fsck.gfs2 -n --future /dev/a", "gfs2_mkfs -n /dev/a",
		"tunegfs2 -L -l /dev/a", "tunegfs2 -l -o locktable=a:b /dev/a", "gfs2_edit /dev/a",
		"gfs2_edit -p sb field sb_bsize 512 /dev/a",
		"gfs2_edit -p 99 blockalloc 0 /dev/a", "gfs2_edit -p sb rgflags 0 1 /dev/a",
		"gfs2_edit restoremeta savemeta /dev/a",
	};

	for (size_t i = 0; i < ARRAY_SIZE(commands); i++)
		if (is_read_only(commands[i]))
			fail_msg("%s", commands[i]);
}

int main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_commands_that_only_read_need_no_claim),
		cmocka_unit_test(test_commands_that_may_write_need_a_claim),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
