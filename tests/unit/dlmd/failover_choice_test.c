// SPDX-License-Identifier: GPL-2.0-only
/* Tests the choice of the link for the DLM's traffic. */
#include <stdlib.h>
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
		failover_choose_link(choice, replied);
	return choice->link;
}

/*
 * Runs @rounds rounds in which both links reply, but only the links in the bitmap @tcp carry TCP.
 * Returns the number of TCP tests.
 */
static unsigned int run_tcp_rounds(struct failover_choice *choice, unsigned int tcp,
				   unsigned int rounds)
{
	unsigned int tests = 0;

	while (rounds--) {
		if (failover_count_down_to_tcp_test(choice, BOTH)) {
			failover_record_tcp_test(choice, BOTH, tcp & 1U << choice->link);
			tests++;
		}
		failover_choose_link(choice, BOTH);
	}
	return tests;
}

static void test_failover_is_immediate_and_failback_is_delayed(void **state)
{
	struct failover_choice choice = { 0 };

	assert_int_equal(run_probe_rounds(&choice, BOTH, 10), 0);
	assert_int_equal(run_probe_rounds(&choice, LINK1, 1), 1);
	assert_int_equal(run_probe_rounds(&choice, BOTH, FAILBACK_ROUNDS), 1);
	assert_int_equal(run_probe_rounds(&choice, BOTH, 1), 0);
}

/*
 * Link 1 loses a quarter of the pings and of the replies. Link 0 has failed recently, so a single
 * lost probe does not move the traffic. After 600 ms, TCP has timed out twice and waits for another
 * 800 ms, so fewer than one in 1,000 such faults may take that long to detect.
 */
static void test_lossy_link_fails_over_before_tcp_times_out_twice(void **state)
{
	unsigned int seed = 1, nr_late = 0;

	for (int fault = 0; fault < 10000; fault++) {
		struct failover_choice choice = { 0 };

		run_probe_rounds(&choice, LINK1, 1);
		for (int ms = 0; ms < 600 && choice.link == 1; ms += FAILOVER_ROUND_MS)
			failover_choose_link(&choice, rand_r(&seed) % 16 < 3 * 3 ? BOTH : LINK0);
		nr_late += choice.link == 1;
	}
	assert_in_range(nr_late, 0, 9);
}

static void test_no_failback_to_a_flapping_link(void **state)
{
	struct failover_choice choice = { 0 };

	for (int i = 0; i < 10; i++) {
		assert_int_equal(run_probe_rounds(&choice, LINK1, 3), 1);
		assert_int_equal(run_probe_rounds(&choice, BOTH, FAILBACK_ROUNDS / 2), 1);
	}
}

static void test_one_lost_probe_does_not_select_a_worse_link(void **state)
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

static void test_link_without_a_reply_is_never_chosen(void **state)
{
	struct failover_choice choice = { 0 };

	/* Link 2 has the best record, but fails together with link 0. */
	assert_int_equal(run_probe_rounds(&choice, LINK0 | LINK2, 1), 0);
	assert_int_equal(run_probe_rounds(&choice, LINK1, 1), 0);
	assert_int_equal(run_probe_rounds(&choice, LINK1, 1), 1);
}

static void test_link_is_kept_if_peer_replies_on_no_link(void **state)
{
	struct failover_choice choice = { 0 };

	assert_int_equal(run_probe_rounds(&choice, 0, 100), 0);
	assert_int_equal(choice.penalty[0] + choice.penalty[1], 0);
}

static void test_one_lost_probe_does_not_select_link_that_blocks_tcp(void **state)
{
	struct failover_choice choice = { 0 };

	assert_int_equal(run_probe_rounds(&choice, LINK1, 1), 1);
	run_tcp_rounds(&choice, LINK0, TCP_TEST_ROUNDS + TCP_RETEST_ROUNDS);
	assert_int_equal(choice.link, 0);
	assert_int_equal(run_probe_rounds(&choice, LINK1, 1), 0);
}

static void test_no_failback_to_a_link_that_blocks_tcp(void **state)
{
	struct failover_choice choice = { .is_stalled = true };

	run_tcp_rounds(&choice, LINK1, 1 + TCP_RETEST_ROUNDS);
	assert_int_equal(run_probe_rounds(&choice, BOTH, 2 * FAILBACK_ROUNDS), 1);
	/* Link 0 is tried again when link 1 fails. After that, failback to link 0 works again. */
	assert_int_equal(run_probe_rounds(&choice, LINK0, 1), 0);
	assert_int_equal(run_probe_rounds(&choice, LINK1, 2), 1);
	assert_int_equal(run_probe_rounds(&choice, BOTH, 2 * FAILBACK_ROUNDS), 0);
}

static void test_tcp_is_tested_once_after_a_link_switch(void **state)
{
	struct failover_choice choice = { 0 };

	assert_int_equal(run_tcp_rounds(&choice, BOTH, 100), 0);
	assert_int_equal(run_probe_rounds(&choice, LINK1, 1), 1);
	assert_int_equal(run_tcp_rounds(&choice, BOTH, TCP_TEST_ROUNDS - 1), 0);
	assert_int_equal(run_tcp_rounds(&choice, BOTH, 1), 1);
	assert_int_equal(run_tcp_rounds(&choice, BOTH, 100), 0);
}

static void test_missed_round_does_not_cancel_a_tcp_retest(void **state)
{
	struct failover_choice choice = { .is_stalled = true };

	assert_int_equal(run_tcp_rounds(&choice, LINK1, 1), 1);
	assert_false(failover_count_down_to_tcp_test(&choice, LINK0));
	assert_int_equal(run_tcp_rounds(&choice, LINK1, TCP_RETEST_ROUNDS), 1);
	assert_int_equal(choice.link, 1);
}

static void test_unverified_link_is_a_last_resort(void **state)
{
	struct failover_choice choice = { .routed = LINK1 };

	assert_int_equal(run_probe_rounds(&choice, LINK1 | LINK2, 1), 2);

	choice = (struct failover_choice){ .routed = LINK1 };
	for (int i = 0; i < 3; i++) {
		assert_int_equal(run_probe_rounds(&choice, LINK1, LAST_RESORT_ROUNDS - 1), 0);
		assert_int_equal(run_probe_rounds(&choice, BOTH, 1), 0);
	}
	assert_int_equal(run_probe_rounds(&choice, LINK1, LAST_RESORT_ROUNDS), 1);
	/* After the link has passed a TCP test, one lost probe is enough. */
	run_tcp_rounds(&choice, BOTH, 2 * FAILBACK_ROUNDS);
	assert_int_equal(choice.link, 0);
	assert_int_equal(run_probe_rounds(&choice, LINK1, 1), 1);
}

static void test_stall_is_forgotten_while_no_other_link_replies(void **state)
{
	struct failover_choice choice = { 0 };

	assert_int_equal(run_probe_rounds(&choice, LINK1, 1), 1);
	choice.is_stalled = true;
	assert_false(failover_count_down_to_tcp_test(&choice, LINK1));
	assert_false(choice.is_stalled);
}

static void test_one_failed_tcp_test_does_not_switch_links(void **state)
{
	struct failover_choice choice = { 0 };

	for (int i = 0; i < 2; i++) {
		choice.is_stalled = true;
		assert_int_equal(run_tcp_rounds(&choice, 0, TCP_RETEST_ROUNDS), 1);
		assert_int_equal(run_tcp_rounds(&choice, BOTH, 100), 1);
		assert_int_equal(choice.link, 0);
	}
}

static void test_blocked_links_are_retried_only_while_the_dlm_is_stalled(void **state)
{
	struct failover_choice choice = { .is_stalled = true };

	assert_int_equal(run_tcp_rounds(&choice, 0, 100), 2);
	assert_int_equal(choice.link, 1);
	choice.is_stalled = true;
	assert_int_equal(run_tcp_rounds(&choice, 0, 100), 2);
	assert_int_equal(choice.link, 0);
}

static void test_tcp_is_not_tested_without_another_link(void **state)
{
	struct failover_choice choice = { .is_stalled = true };

	assert_false(failover_count_down_to_tcp_test(&choice, LINK0));
}

static void test_peer_fault_report_rules_out_each_link_only_once(void **state)
{
	struct failover_choice choice = { 0 };

	assert_false(failover_handle_peer_report(&choice, BOTH));
	choice.peer_reports_fault = true;
	assert_true(failover_handle_peer_report(&choice, BOTH));
	assert_int_equal(choice.link, 1);
	choice.peer_reports_fault = true;
	assert_false(failover_handle_peer_report(&choice, BOTH));
	assert_int_equal(choice.link, 1);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_failover_is_immediate_and_failback_is_delayed),
		cmocka_unit_test(test_lossy_link_fails_over_before_tcp_times_out_twice),
		cmocka_unit_test(test_no_failback_to_a_flapping_link),
		cmocka_unit_test(test_one_lost_probe_does_not_select_a_worse_link),
		cmocka_unit_test(test_most_reliable_link_is_chosen),
		cmocka_unit_test(test_link_without_a_reply_is_never_chosen),
		cmocka_unit_test(test_link_is_kept_if_peer_replies_on_no_link),
		cmocka_unit_test(test_one_lost_probe_does_not_select_link_that_blocks_tcp),
		cmocka_unit_test(test_no_failback_to_a_link_that_blocks_tcp),
		cmocka_unit_test(test_tcp_is_tested_once_after_a_link_switch),
		cmocka_unit_test(test_missed_round_does_not_cancel_a_tcp_retest),
		cmocka_unit_test(test_unverified_link_is_a_last_resort),
		cmocka_unit_test(test_stall_is_forgotten_while_no_other_link_replies),
		cmocka_unit_test(test_one_failed_tcp_test_does_not_switch_links),
		cmocka_unit_test(test_blocked_links_are_retried_only_while_the_dlm_is_stalled),
		cmocka_unit_test(test_tcp_is_not_tested_without_another_link),
		cmocka_unit_test(test_peer_fault_report_rules_out_each_link_only_once),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
