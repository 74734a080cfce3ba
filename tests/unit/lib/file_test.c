// SPDX-License-Identifier: GPL-2.0-only
/* Tests the helpers that take a path as a format. */
#include <fcntl.h>
#include <limits.h>
#include <string.h>
#include "lib/sys/file.h"
#include "lib/sys/strbuf.h"
#include "test.h"

static char directory[sizeof("/tmp/file_test.XXXXXX")];

static void create(const char *name, const char *text)
{
	autoclose int fd = file_open(O_WRONLY | O_CREAT | O_TRUNC, "%s/%s", directory, name);

	assert_true(fd >= 0);
	assert_true(file_write_value(text, "%s/%s", directory, name));
}

static void matches_are_visited_in_order(void **state)
{
	DEFINE_STRBUF(names);

	create("b1", "");
	create("a2", "");
	create("a1", "");
	for_each_file(path, "%s/{a,b}*", directory)
		for_each_file(same, "%s", path)
			strbuf_join(&names, " ", "%s", same + sizeof(directory));
	assert_string_equal(strbuf_text(&names), "a1 a2 b1");
	for_each_file(path, "%s/missing*", directory)
		fail();
}

static void only_a_number_replaces_the_fallback(void **state)
{
	create("number", "-12\n");
	create("word", "none\n");
	assert_int_equal(file_read_number(7, "%s/number", directory), -12);
	assert_int_equal(file_read_number(7, "%s/word", directory), 7);
	assert_int_equal(file_read_number(7, "%s/missing", directory), 7);
}

static void a_value_creates_no_file(void **state)
{
	assert_false(file_write_value("1", "%s/missing", directory));
	assert_int_equal(errno, ENOENT);
	assert_false(file_exists("%s/missing", directory));
	assert_true(file_exists("%s", directory));
}

static void an_overlong_path_does_not_name_its_prefix(void **state)
{
	char slashes[PATH_MAX + 1] = "";

	memset(slashes, '/', PATH_MAX);
	assert_false(file_exists("%smissing", slashes));
}

static int teardown(void **state)
{
	for_each_file(path, "%s/*", directory)
		unlink(path);
	return rmdir(directory);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(matches_are_visited_in_order),
		cmocka_unit_test(only_a_number_replaces_the_fallback),
		cmocka_unit_test(a_value_creates_no_file),
		cmocka_unit_test(an_overlong_path_does_not_name_its_prefix),
	};

	strcpy(directory, "/tmp/file_test.XXXXXX");
	return !mkdtemp(directory) || cmocka_run_group_tests(tests, NULL, teardown);
}
