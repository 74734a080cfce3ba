/* SPDX-License-Identifier: GPL-2.0-only */
/* The quorum rule, in a form that both the kernel modules and the user-space tools can include. */
#ifndef _VCS_QUORUM_H
#define _VCS_QUORUM_H

#include <linux/types.h>

/* Return the number of votes that make a cluster quorate even without the tie-breaker. */
static inline __u32 vcs_quorum_votes(__u32 expected_votes, bool two_node)
{
	return two_node ? 1 : expected_votes / 2 + 1;
}

/*
 * Return true if nodes that have @votes together are quorate. Exactly half of @expected_votes is
 * enough if one of the nodes is the tie-breaker (safety.rst, P2).
 */
static inline bool vcs_votes_are_quorum(__s64 votes, bool has_tie_breaker, __u32 quorum,
					__u32 expected_votes)
{
	return votes >= quorum || (has_tie_breaker && 2 * votes == expected_votes);
}

#endif
