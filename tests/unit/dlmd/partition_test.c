// SPDX-License-Identifier: GPL-2.0-only
/* Who has to go when nodes do not reach each other. */
#include <stdlib.h>
#include <string.h>
#include "vcs-dlmd/partition.h"
#include "test.h"

#define BIT(n)	(1ull << (n))
#define ALL	UINT64_MAX

static uint64_t broken[GROUP_NODES_MAX];

static int begin(void **state)
{
	memset(broken, 0, sizeof(broken));
	return 0;
}

static void test_all_reach_all(void **state)
{
	assert_int_equal(partition_choose_victims(broken, broken, 5, ALL, 0), 0);
	/* What is said of oneself means nothing. */
	broken[1] = BIT(1);
	assert_int_equal(partition_choose_victims(broken, broken, 5, ALL, 0), 0);
}

/* Whichever end says so. */
static void test_last_goes(void **state)
{
	broken[1] = BIT(3);
	assert_int_equal(partition_choose_victims(broken, broken, 5, ALL, 0), BIT(3));
	broken[1] = 0;
	broken[3] = BIT(1);
	assert_int_equal(partition_choose_victims(broken, broken, 5, ALL, 0), BIT(3));
}

/* The port of the first one is closed: the others go on without it. */
static void test_fewest_go(void **state)
{
	size_t i;

	for (i = 1; i < 5; i++)
		broken[i] = BIT(0);
	assert_int_equal(partition_choose_victims(broken, broken, 5, ALL, 0), BIT(0));
}

/* The others have noticed it later, and that counts all the same. */
static void test_one_way_is_due(void **state)
{
	uint64_t due[GROUP_NODES_MAX] = { [1] = BIT(0) };

	broken[1] = BIT(0);
	broken[2] = BIT(0);
	broken[3] = BIT(4);
	assert_int_equal(partition_choose_victims(broken, due, 5, ALL, 0), BIT(0));
}

static void test_suspect_goes_among_equals(void **state)
{
	broken[1] = BIT(0);
	assert_int_equal(partition_choose_victims(broken, broken, 3, ALL, BIT(0)), BIT(0));
	assert_int_equal(partition_choose_victims(broken, broken, 3, ALL, BIT(2)), BIT(1));
	broken[1] |= BIT(2);
	assert_int_equal(partition_choose_victims(broken, broken, 3, ALL, BIT(0) | BIT(2)), BIT(1));
}

static void test_only_some_may_go(void **state)
{
	broken[0] = BIT(1) | BIT(2);
	assert_int_equal(partition_choose_victims(broken, broken, 3, BIT(1) | BIT(2), 0),
			 BIT(1) | BIT(2));
	/* Node 2 has to go; then the way between the other two is no matter. */
	broken[0] = BIT(2);
	broken[1] = BIT(2);
	assert_int_equal(partition_choose_victims(broken, broken, 3, BIT(1) | BIT(2), 0), BIT(2));
	broken[0] = BIT(1);
	broken[1] = 0;
	assert_int_equal(partition_choose_victims(broken, broken, 3, BIT(2), 0), 0);
}

/* Whatever is broken: of those who may go and stay, none is left with a broken way. */
static void test_rest_is_whole(void **state)
{
	uint64_t may_go, gone;
	size_t i, j, nr;
	int round;

	for (round = 0; round < 20000; round++) {
		nr = 1 + random() % 9;
		may_go = random() % BIT(nr);
		for (i = 0; i < nr; i++)
			broken[i] = random() & random() & (BIT(nr) - 1);
		gone = partition_choose_victims(broken, broken, nr, may_go, 0);
		assert_int_equal(gone & ~may_go, 0);
		for (i = 0; i < nr; i++)
			for (j = 0; j < nr; j++)
				if (i != j && (may_go & ~gone & BIT(i)) && !(gone & BIT(j)))
					assert_false((broken[i] & BIT(j)) ||
						     (broken[j] & BIT(i)));
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(test_all_reach_all, begin),
		cmocka_unit_test_setup(test_last_goes, begin),
		cmocka_unit_test_setup(test_fewest_go, begin),
		cmocka_unit_test_setup(test_one_way_is_due, begin),
		cmocka_unit_test_setup(test_suspect_goes_among_equals, begin),
		cmocka_unit_test_setup(test_only_some_may_go, begin),
		cmocka_unit_test_setup(test_rest_is_whole, begin),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
