/* SPDX-License-Identifier: GPL-2.0-only */
/* The rule by which the tools predict whether some nodes would be quorate. */
#ifndef LIB_QUORUM_H
#define LIB_QUORUM_H

#include <stdint.h>

static inline bool votes_are_quorum(int64_t votes, bool with_tie_breaker, int64_t quorum,
				    int64_t expected_votes)
{
	return votes >= quorum || (with_tie_breaker && 2 * votes == expected_votes);
}

#endif
