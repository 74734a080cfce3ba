// SPDX-License-Identifier: GPL-2.0-only
/* Tests the choice of nodes to evict when some nodes cannot reach each other. */
#include <stdlib.h>
#include <string.h>
#include "vcs-dlmd/partition.h"
#include "test.h"

#define BIT(n)	(1ull << (n))
#define ALL	UINT64_MAX

static uint64_t broken[GROUP_NODES_MAX];

static int setup(void **state)
{
	memset(broken, 0, sizeof(broken));
	return 0;
}

static void test_full_connectivity_evicts_none(void **state)
{
	assert_int_equal(partition_choose_victims(broken, broken, 5, ALL, 0), 0);
	/* A node's report about itself is ignored. */
	broken[1] = BIT(1);
	assert_int_equal(partition_choose_victims(broken, broken, 5, ALL, 0), 0);
}

/* It does not matter which of the two nodes reports the broken link. */
static void test_broken_link_evicts_the_node_with_higher_index(void **state)
{
	broken[1] = BIT(3);
	assert_int_equal(partition_choose_victims(broken, broken, 5, ALL, 0), BIT(3));
	broken[1] = 0;
	broken[3] = BIT(1);
	assert_int_equal(partition_choose_victims(broken, broken, 5, ALL, 0), BIT(3));
}

/* The DLM port of the first node is blocked, so the other nodes continue without that node. */
static void test_fewest_nodes_are_evicted(void **state)
{
	size_t i;

	for (i = 1; i < 5; i++)
		broken[i] = BIT(0);
	assert_int_equal(partition_choose_victims(broken, broken, 5, ALL, 0), BIT(0));
}

/* A broken link affects the choice of the node to evict, even before that link has timed out. */
static void test_unexpired_link_faults_affect_the_choice_of_victim(void **state)
{
	uint64_t expired[GROUP_NODES_MAX] = { [1] = BIT(0) };

	broken[1] = BIT(0);
	broken[2] = BIT(0);
	broken[3] = BIT(4);
	assert_int_equal(partition_choose_victims(broken, expired, 5, ALL, 0), BIT(0));
}

static void test_suspected_node_is_evicted_in_a_tie(void **state)
{
	broken[1] = BIT(0);
	assert_int_equal(partition_choose_victims(broken, broken, 3, ALL, BIT(0)), BIT(0));
	assert_int_equal(partition_choose_victims(broken, broken, 3, ALL, BIT(2)), BIT(1));
	broken[1] |= BIT(2);
	assert_int_equal(partition_choose_victims(broken, broken, 3, ALL, BIT(0) | BIT(2)), BIT(1));
}

static void test_only_candidates_are_evicted(void **state)
{
	broken[0] = BIT(1) | BIT(2);
	assert_int_equal(partition_choose_victims(broken, broken, 3, BIT(1) | BIT(2), 0),
			 BIT(1) | BIT(2));
	/* Both broken links lead to node 2, so evicting that node is enough. */
	broken[0] = BIT(2);
	broken[1] = BIT(2);
	assert_int_equal(partition_choose_victims(broken, broken, 3, BIT(1) | BIT(2), 0), BIT(2));
	broken[0] = BIT(1);
	broken[1] = 0;
	assert_int_equal(partition_choose_victims(broken, broken, 3, BIT(2), 0), 0);
}

/* For any set of broken links, no surviving candidate is left with a broken link. */
static void test_no_broken_link_remains_between_survivors(void **state)
{
	uint64_t candidates, victims;
	size_t i, j, nr;
	int pass;

	for (pass = 0; pass < 20000; pass++) {
		nr = 1 + random() % 9;
		candidates = random() % BIT(nr);
		for (i = 0; i < nr; i++)
			broken[i] = random() & random() & (BIT(nr) - 1);
		victims = partition_choose_victims(broken, broken, nr, candidates, 0);
		assert_int_equal(victims & ~candidates, 0);
		for (i = 0; i < nr; i++)
			for (j = 0; j < nr; j++)
				if (i != j && (candidates & ~victims & BIT(i)) &&
				    !(victims & BIT(j)))
					assert_false((broken[i] & BIT(j)) ||
						     (broken[j] & BIT(i)));
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(test_full_connectivity_evicts_none, setup),
		cmocka_unit_test_setup(test_broken_link_evicts_the_node_with_higher_index, setup),
		cmocka_unit_test_setup(test_fewest_nodes_are_evicted, setup),
		cmocka_unit_test_setup(test_unexpired_link_faults_affect_the_choice_of_victim,
				       setup),
		cmocka_unit_test_setup(test_suspected_node_is_evicted_in_a_tie, setup),
		cmocka_unit_test_setup(test_only_candidates_are_evicted, setup),
		cmocka_unit_test_setup(test_no_broken_link_remains_between_survivors, setup),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
