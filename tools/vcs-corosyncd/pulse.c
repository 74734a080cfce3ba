// SPDX-License-Identifier: GPL-2.0-only
#include "pulse.h"

void loopback_init(struct loopback *lb, u32 limit)
{
	memset(lb, 0, sizeof(*lb));
	lb->limit = limit;
	loopback_set_barrier(lb);
}

void loopback_set_barrier(struct loopback *lb)
{
	lb->barrier = lb->sent + 1;
}

bool loopback_received(struct loopback *lb)
{
	bool was_stalled = loopback_is_stalled(lb);

	lb->returned++;
	/* Messages that were queued during the stall do not prove that it has ended. */
	if (!loopback_past_barrier(lb))
		return false;
	lb->missed_ticks = 0;
	return was_stalled;
}

bool loopback_tick(struct loopback *lb)
{
	if (loopback_is_stalled(lb) || ++lb->missed_ticks < lb->limit)
		return false;
	loopback_set_barrier(lb);
	return true;
}

bool loopback_is_stalled(const struct loopback *lb)
{
	return lb->missed_ticks >= lb->limit;
}

bool loopback_past_barrier(const struct loopback *lb)
{
	return lb->returned >= lb->barrier;
}
