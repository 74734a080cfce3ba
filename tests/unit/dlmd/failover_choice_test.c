// SPDX-License-Identifier: GPL-2.0-only
/* Tests the choice of the link for the DLM's traffic. */
#include "vcs-dlmd/failover_choice.h"
#include "test.h"

#define LINK0	1
#define LINK1	2
#define LINK2	4
#define BOTH	(LINK0 | LINK1)

/*
 * Runs @rounds probe rounds in which only the links in the bitmap @replied get a reply. Returns the
 * link that is then chosen.
 */
static unsigned int run_probe_rounds(struct failover_choice *choice, unsigned int replied,
				     unsigned int rounds)
{
	while (rounds--)
		failover_choice_update(choice, replied);
	return choice->link;
}

static void test_failover_after_one_loss_and_delayed_failback(void **state)
{
	struct failover_choice choice = { 0 };

	assert_int_equal(run_probe_rounds(&choice, BOTH, 10), 0);
	assert_int_equal(run_probe_rounds(&choice, LINK1, 1), 1);
	assert_int_equal(run_probe_rounds(&choice, BOTH, FAILBACK_ROUNDS), 1);
	assert_int_equal(run_probe_rounds(&choice, BOTH, 1), 0);
}

static void test_no_failback_to_a_flapping_link(void **state)
{
	struct failover_choice choice = { 0 };

	for (int i = 0; i < 10; i++) {
		assert_int_equal(run_probe_rounds(&choice, LINK1, 3), 1);
		assert_int_equal(run_probe_rounds(&choice, BOTH, FAILBACK_ROUNDS / 2), 1);
	}
}

static void test_single_loss_does_not_move_to_a_worse_link(void **state)
{
	struct failover_choice choice = { 0 };

	assert_int_equal(run_probe_rounds(&choice, LINK1, 1), 1);
	assert_int_equal(run_probe_rounds(&choice, LINK0, 1), 1);
	assert_int_equal(run_probe_rounds(&choice, LINK0, 1), 0);
}

static void test_most_reliable_link_is_chosen(void **state)
{
	struct failover_choice choice = { 0 };

	assert_int_equal(run_probe_rounds(&choice, LINK0 | LINK2, 1), 0);
	assert_int_equal(run_probe_rounds(&choice, LINK1 | LINK2, 1), 2);
}

static void test_silent_peer_changes_nothing(void **state)
{
	struct failover_choice choice = { 0 };

	assert_int_equal(run_probe_rounds(&choice, 0, 100), 0);
	assert_int_equal(choice.penalty[0] + choice.penalty[1], 0);
}

static void test_link_without_tcp_is_not_chosen_for_a_single_loss(void **state)
{
	struct failover_choice choice = { 0 };

	assert_int_equal(run_probe_rounds(&choice, LINK1, 1), 1);
	failover_choice_reject(&choice, LINK0);
	assert_int_equal(run_probe_rounds(&choice, BOTH, 1), 0);
	assert_int_equal(run_probe_rounds(&choice, LINK1, 1), 0);
}

static void test_no_failback_to_a_link_without_tcp(void **state)
{
	struct failover_choice choice = { 0 };

	failover_choice_reject(&choice, LINK1);
	assert_int_equal(run_probe_rounds(&choice, BOTH, 2 * FAILBACK_ROUNDS), 1);
	/* The link is tried again when the other one fails, and is then preferred as usual. */
	assert_int_equal(run_probe_rounds(&choice, LINK0, 1), 0);
	assert_int_equal(run_probe_rounds(&choice, LINK1, 2), 1);
	assert_int_equal(run_probe_rounds(&choice, BOTH, 2 * FAILBACK_ROUNDS), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_failover_after_one_loss_and_delayed_failback),
		cmocka_unit_test(test_no_failback_to_a_flapping_link),
		cmocka_unit_test(test_single_loss_does_not_move_to_a_worse_link),
		cmocka_unit_test(test_most_reliable_link_is_chosen),
		cmocka_unit_test(test_silent_peer_changes_nothing),
		cmocka_unit_test(test_link_without_tcp_is_not_chosen_for_a_single_loss),
		cmocka_unit_test(test_no_failback_to_a_link_without_tcp),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
