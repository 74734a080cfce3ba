/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * When batches may be wide, that is, longer than CMAN_BATCH_MAX. See "Throughput" in
 * Documentation/internals/protocol.rst.
 */
#ifndef _CMAN_PROTO_WIDE_H
#define _CMAN_PROTO_WIDE_H

#include "liveness.h"

/* After a suspected loss, batches stay narrow for this many failure timeouts. */
#define CMAN_WIDE_PAUSE_TIMEOUTS 3

static inline bool cman_is_wide_batch(const struct cman_sm *sm, const u8 *value, size_t len)
{
	return sm->config.wide_batches && len > CMAN_BATCH_MAX && value[0] == CMAN_VALUE_BATCH;
}

/* True if both this node and the member @index know wide batches and COMMIT. */
static inline bool cman_member_knows_wide_batches(const struct cman_sm *sm, u32 index)
{
	return sm->config.wide_batches &&
	       (index == sm->self || sm->detect.peers[index].member.knows_wide_batches);
}

/*
 * Return the length limit of wide batches in the current view. The copies that the leader sends of
 * one batch, and the SUBMITs that it receives at once, each stay within CMAN_BURST_BYTES.
 */
static inline size_t cman_wide_batch_max_len(const struct cman_sm *sm)
{
	return min_t(size_t, CMAN_WIDE_BATCH_MAX, CMAN_BURST_BYTES / sm->state.nr_members);
}

/* True if this node may create a wide batch now (safety.rst, P12). */
static inline bool cman_may_use_wide_batches(const struct cman_sm *sm)
{
	u32 i;

	cman_for_each(i, sm->members)
		if (!cman_member_knows_wide_batches(sm, i))
			return false;
	return sm->now >= sm->wide_resume_ms;
}

/* Call before resending a wide batch: the network is congested, or drops large packets. */
static inline void cman_pause_wide_batches(struct cman_sm *sm)
{
	sm->wide_resume_ms = sm->now + CMAN_WIDE_PAUSE_TIMEOUTS * cman_failure_timeout_ms(sm);
}

#endif /* _CMAN_PROTO_WIDE_H */
