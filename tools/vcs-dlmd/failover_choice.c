// SPDX-License-Identifier: GPL-2.0-only
/* The choice of a link from the results of the probes. */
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

void failover_choose_link(struct failover_choice *choice, unsigned int replied)
{
	unsigned int best;

	/*
	 * If no link works, the peer is down or paused, so do not count the lost probes against any
	 * link.
	 */
	if (!replied)
		return;
	best = best_link(choice, replied);
	if (replied & 1U << choice->link) {
		if (best < choice->link && !choice->penalty[best] &&
		    !(choice->rejected & 1U << best))
			choice->link = best;
	} else if (choice->penalty[best] <= choice->penalty[choice->link]) {
		choice->link = best;
	}
	choice->rejected &= ~(1U << choice->link);
	for (unsigned int link = 0; link < VCS_LINKS_MAX; link++) {
		if (!(replied & 1U << link))
			choice->penalty[link] = FAILBACK_ROUNDS;
		else if (choice->penalty[link])
			choice->penalty[link]--;
	}
}

void failover_reject_current_link(struct failover_choice *choice, unsigned int others)
{
	choice->rejected |= 1U << choice->link;
	choice->penalty[choice->link] = FAILBACK_ROUNDS;
	choice->link = best_link(choice, others);
	choice->penalty[choice->link] = 0;
}
