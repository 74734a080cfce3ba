// SPDX-License-Identifier: GPL-2.0-only
/* Tests for how long a node counts as declared off. */
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include "lib/sys/record_dirs.h"

static const char *const test_dirs[NR_RECORD_DIRS] = { "run", "var" };

#define record_dirs test_dirs
#include "lib/cluster/declared_off.c"
#include "test.h"

static void hold_ends_when_its_process_is_killed(void **state)
{
	bool held[3];
	pid_t pid = fork();

	assert_true(pid >= 0);
	if (!pid) {
		declared_off_hold("alpha", 1);
		declared_off_hold("alpha", 3);
		_exit(raise(SIGSTOP));
	}
	waitpid(pid, NULL, WUNTRACED);
	for (size_t i = 0; i < ARRAY_SIZE(held); i++)
		held[i] = declared_off_is_recorded("alpha", i + 1);
	kill(pid, SIGKILL);
	waitpid(pid, NULL, 0);
	assert_true(held[0]);
	assert_false(held[1]);
	assert_true(held[2]);
	assert_false(declared_off_is_recorded("alpha", 1));
	assert_false(declared_off_is_recorded("alpha", 3));
}

static char directory[32];

static int enter_temp_dir(void **state)
{
	strcpy(directory, "/tmp/declared_off_test.XXXXXX");
	return !mkdtemp(directory) || chdir(directory);
}

static int remove_temp_dir(void **state)
{
	return system("rm -rf run var") || rmdir(directory);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(hold_ends_when_its_process_is_killed),
	};

	return cmocka_run_group_tests(tests, enter_temp_dir, remove_temp_dir);
}
