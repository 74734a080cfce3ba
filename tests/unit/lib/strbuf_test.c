// SPDX-License-Identifier: GPL-2.0-only
/* Tests of the string builder, and of the variables that release themselves. */
#include <fcntl.h>
#include <string.h>
#include "lib/sys/cleanup.h"
#include "lib/sys/strbuf.h"
#include "test.h"

static void test_list_grows_without_a_limit(void **state)
{
	DEFINE_STRBUF(list);

	assert_string_equal(strbuf_text(&list), "");
	for (int i = 0; i < 100000; i++)
		strbuf_join(&list, ", ", "%05d", i);
	assert_int_equal(list.len, 100000 * 7 - 2);
	assert_memory_equal(list.text, "00000, 00001, ", 14);
	assert_string_equal(list.text + list.len - 12, "99998, 99999");
}

static void test_taking_the_text_empties_the_buffer(void **state)
{
	DEFINE_STRBUF(buf);

	errno = ENOENT;
	strbuf_add(&buf, "%s: %m", "file");

	autofree char *text = strbuf_take(&buf);
	autofree char *empty = strbuf_take(&buf);

	assert_string_equal(text, "file: No such file or directory");
	assert_string_equal(empty, "");
}

static int open_and_return(bool keep)
{
	autoclose int fd = open("/dev/null", O_RDONLY);

	errno = EXDEV;
	return keep ? take_fd(fd) : fd;
}

static void test_descriptor_is_closed_unless_taken(void **state)
{
	int closed = open_and_return(false);

	assert_int_equal(errno, EXDEV);
	assert_int_equal(close(closed), -1);
	assert_int_equal(close(open_and_return(true)), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_list_grows_without_a_limit),
		cmocka_unit_test(test_taking_the_text_empties_the_buffer),
		cmocka_unit_test(test_descriptor_is_closed_unless_taken),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
