/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * A set of nodes. Each node has an index in the table (nodes.h), and that is its bit.
 *
 * Sets are combined with |, & and ~, and compared with ==. The empty set is 0. Sparse refuses
 * everything else, and knows a set from a nodeid, an index and a number of votes.
 */
#ifndef _CMAN_SET_H
#define _CMAN_SET_H

#include "portability.h"

#define CMAN_NODES_MAX	64

typedef u64 __bitwise cman_set;

/* A set travels as a number in packets and in the log. */
static inline u64 cman_set_to_u64(cman_set set)
{
	return (__force u64)set;
}

static inline cman_set cman_set_from_u64(u64 mask)
{
	return (__force cman_set)mask;
}

static inline cman_set cman_bit(u32 index)
{
	return cman_set_from_u64(BIT_ULL(index));
}

/* All indexes that are lower than @index, which may be CMAN_NODES_MAX. */
static inline cman_set cman_set_below(u32 index)
{
	return cman_set_from_u64(index < CMAN_NODES_MAX ? BIT_ULL(index) - 1 : U64_MAX);
}

static inline u32 cman_set_weight(cman_set set)
{
	return hweight64(cman_set_to_u64(set));
}

/* The lowest index of a set that is not empty. */
static inline u32 cman_set_first(cman_set set)
{
	return __ffs64(cman_set_to_u64(set));
}

/* Each index of @set, the lowest first. @set is read once. */
#define cman_for_each(index, set)					\
	for (u64 index##_left = cman_set_to_u64(set);			\
	     index##_left && (index = __ffs64(index##_left), true);	\
	     index##_left &= index##_left - 1)

#endif /* _CMAN_SET_H */
