// SPDX-License-Identifier: GPL-2.0-only
/* Tests when a distrusted fence device becomes trusted again (safety.rst, S10). */
#include "lib/sys/record_dirs.h"

static const char *const test_dirs[NR_RECORD_DIRS] = { "run", "var" };

#define record_dirs test_dirs
#include "lib/fence/distrust.c"
#include "test.h"

static const struct device device = { .agent = "/bin/true", .plug = "3" };
static char directory[32];
static bool record_is_synced;

bool __wrap_file_sync(const char *path)
{
	record_is_synced |= !strcmp(path, "var");
	return true;
}

static void device_stays_distrusted_after_a_reboot(void **state)
{
	distrust_add("alpha", 3, &device, "a1");
	assert_true(record_is_synced);
	assert_int_equal(system("rm -r run"), 0);
	assert_non_null(distrust_lookup("alpha", 3, &device));
}

static void clearing_an_old_distrust_record_keeps_a_newer_one(void **state)
{
	distrust_add("alpha", 3, &device, "a2");
	distrust_mark_cleared("alpha", 3, &device, "a1");
	assert_non_null(distrust_lookup("alpha", 3, &device));
	assert_false(distrust_is_cleared("alpha", 3, &device, "a2"));
	distrust_mark_cleared("alpha", 3, &device, "a2");
	assert_null(distrust_lookup("alpha", 3, &device));
	assert_true(distrust_is_cleared("alpha", 3, &device, "a2"));
}

static int enter_temp_dir(void **state)
{
	strcpy(directory, "/tmp/distrust_test.XXXXXX");
	return !mkdtemp(directory) || chdir(directory);
}

static int remove_temp_dir(void **state)
{
	return system("rm -rf run var") || rmdir(directory);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, enter_temp_dir, remove_temp_dir)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(device_stays_distrusted_after_a_reboot),
		TEST(clearing_an_old_distrust_record_keeps_a_newer_one),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
