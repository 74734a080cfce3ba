/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * A set of nodes, as a bitmask of nodelist indexes. Use |, &, ~ and ==; the empty set is 0. The
 * type is __bitwise so that sparse catches confusion with node IDs, indexes and votes.
 */
#ifndef _CMAN_PROTO_SET_H
#define _CMAN_PROTO_SET_H

#include "portability.h"

#define CMAN_NODES_MAX	64

typedef u64 __bitwise cman_set;

/* Packets and log entries carry sets as plain integers. */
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

/* Return the set of all indexes below @index, which may be CMAN_NODES_MAX. */
static inline cman_set cman_indexes_below(u32 index)
{
	return cman_set_from_u64(index < CMAN_NODES_MAX ? BIT_ULL(index) - 1 : U64_MAX);
}

static inline u32 cman_set_weight(cman_set set)
{
	return hweight64(cman_set_to_u64(set));
}

/* Return the lowest index in @set, which must not be empty. */
static inline u32 cman_set_first(cman_set set)
{
	return __ffs64(cman_set_to_u64(set));
}

/* Iterate over @set in ascending order. @set is evaluated once. */
#define cman_for_each(index, set)					\
	for (u64 index##_left = cman_set_to_u64(set);			\
	     index##_left && (index = __ffs64(index##_left), true);	\
	     index##_left &= index##_left - 1)

#endif /* _CMAN_PROTO_SET_H */
