// SPDX-License-Identifier: GPL-2.0-only
/* Computes each survivor's journal replay delay, to spread the replays over the survivors. */
#include "replay_order.h"

unsigned int replay_delay_ms(const struct vcs_change *change, uint32_t ls_id,
			     bool can_replay)
{
	if (!change->nr_failed)
		return 0;
	/*
	 * A read-only mount cannot replay, so it gets the longest delay. If it locked the journal
	 * first, the other nodes would have to retry a second later.
	 */
	if (!can_replay)
		return 2 * REPLAY_STEP_MS;
	if (change->members[ls_id % change->nr_members].nodeid == change->local->nodeid)
		return 0;
	return REPLAY_STEP_MS;
}
