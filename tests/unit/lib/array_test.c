// SPDX-License-Identifier: GPL-2.0-only
/* Tests of growing arrays, and of the loops over elements and words. */
#include "lib/sys/array.h"
#include "lib/sys/strbuf.h"
#include "test.h"

static void test_added_elements_are_zeroed_and_keep_their_order(void **)
{
	autofree int *numbers = NULL;
	size_t nr = 0;
	int expected = 0;

	for_each_in(number, numbers, nr)
		fail();
	for (int i = 0; i < 1000; i++)
		*array_add(numbers, nr) += i;
	for_each_in(number, numbers, nr)
		assert_int_equal(*number, expected++);
	assert_int_equal(expected, 1000);
}

static void test_empty_words_are_skipped(void **)
{
	static const char *const texts[] = { " a,, bc ,d,", "", ", " };
	DEFINE_STRBUF(words);

	for_each_of(text, texts)
		for_each_word(word, *text, ", ")
			strbuf_add(&words, "<%s>", word);
	assert_string_equal(words.text, "<a><bc><d>");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_added_elements_are_zeroed_and_keep_their_order),
		cmocka_unit_test(test_empty_words_are_skipped),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
