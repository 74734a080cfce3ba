// SPDX-License-Identifier: GPL-2.0-only
/* The choice of a link from the results of the probes and the TCP tests. */
#include "failover_choice.h"

/*
 * Returns the link in @replied with the smallest penalty; the lowest link number wins a tie.
 * @replied must not be empty.
 */
static unsigned int best_link(const struct failover_choice *choice, unsigned int replied)
{
	unsigned int best = __builtin_ctz(replied);

	for (unsigned int link = best + 1; link < VCS_LINKS_MAX; link++)
		if (replied & 1U << link && choice->penalty[link] < choice->penalty[best])
			best = link;
	return best;
}

static unsigned int unverified_links(const struct failover_choice *choice)
{
	return choice->routed & ~choice->tcp_passed;
}

static void switch_link(struct failover_choice *choice, unsigned int link)
{
	choice->link = link;
	choice->tcp_test_in = TCP_TEST_ROUNDS;
	choice->is_retest_due = false;
}

void failover_choose_link(struct failover_choice *choice, unsigned int replied)
{
	unsigned int verified = replied & (~unverified_links(choice) | 1U << choice->link);
	unsigned int best;

	/*
	 * If no link works, the peer is down or paused, so do not count the lost probes against any
	 * link.
	 */
	if (!replied)
		return;
	choice->unverified_rounds = verified ? 0 : choice->unverified_rounds + 1;
	best = best_link(choice, verified ?: replied);
	if (!verified) {
		if (choice->unverified_rounds >= LAST_RESORT_ROUNDS)
			switch_link(choice, best);
	} else if (replied & 1U << choice->link) {
		if (best < choice->link && !choice->penalty[best] &&
		    !(choice->rejected & 1U << best))
			switch_link(choice, best);
	} else if (choice->penalty[best] <= choice->penalty[choice->link]) {
		switch_link(choice, best);
	}
	choice->rejected &= ~(1U << choice->link);
	for (unsigned int link = 0; link < VCS_LINKS_MAX; link++) {
		if (!(replied & 1U << link))
			choice->penalty[link] = FAILBACK_ROUNDS;
		else if (choice->penalty[link])
			choice->penalty[link]--;
	}
}

/* Returns the links that the traffic may move to if the chosen link does not carry TCP. */
static unsigned int alternative_links(const struct failover_choice *choice, unsigned int replied)
{
	unsigned int others = replied & ~(1U << choice->link);

	/* Links that may not carry TCP are candidates only while the DLM is stalled. */
	return choice->is_stalled ? others : others & ~choice->rejected & ~unverified_links(choice);
}

bool failover_count_down_to_tcp_test(struct failover_choice *choice, unsigned int replied)
{
	bool is_requested = choice->is_stalled;

	if (choice->tcp_test_in && replied) {
		/*
		 * A TCP test delays the next pings, so a slow link then misses some rounds. Keep
		 * the test scheduled, but forget the stall: the other links may be down for hours.
		 */
		if (!(replied & ~(1U << choice->link))) {
			choice->is_stalled = false;
			return false;
		}
		if (--choice->tcp_test_in)
			return false;
		is_requested = true;
	}
	if (is_requested && alternative_links(choice, replied))
		return true;
	choice->is_retest_due = false;
	choice->is_stalled = false;
	return false;
}

static void reject_link(struct failover_choice *choice, unsigned int others)
{
	choice->rejected |= 1U << choice->link;
	choice->penalty[choice->link] = FAILBACK_ROUNDS;
	switch_link(choice, best_link(choice, others));
	choice->penalty[choice->link] = 0;
}

bool failover_handle_peer_report(struct failover_choice *choice, unsigned int replied)
{
	unsigned int others = replied & ~(1U << choice->link) & ~choice->rejected;
	bool rejects = choice->peer_reports_fault && others;

	choice->peer_reports_fault = false;
	if (rejects)
		reject_link(choice, others);
	return rejects;
}

bool failover_record_tcp_test(struct failover_choice *choice, unsigned int replied, bool passed)
{
	unsigned int others = alternative_links(choice, replied);

	choice->is_retest_due = !passed && !choice->is_retest_due;
	if (choice->is_retest_due) {
		choice->tcp_test_in = TCP_RETEST_ROUNDS;
		return false;
	}
	choice->is_stalled = false;
	if (passed) {
		choice->tcp_passed |= 1U << choice->link;
		return false;
	}
	reject_link(choice, others);
	return true;
}
