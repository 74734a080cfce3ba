/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Corosync delivers a node's own messages back to it, in total order with all other messages. This
 * loopback shows whether corosync works. It also provides a barrier: whatever is delivered before a
 * given local message is older, and may have been queued for arbitrarily long.
 */
#ifndef COROSYNCD_PULSE_H
#define COROSYNCD_PULSE_H

#include "../../cman_plugin/proto/types.h"

struct loopback {
	u64 sent;		/* local messages since the group was joined */
	u64 returned;
	u64 barrier;		/* messages before this local one are stale */
	u32 missed_ticks;	/* heartbeats since the last loopback */
	u32 limit;		/* missed ticks that indicate a stall */
};

/* Call after joining the group, with no message in flight. */
void loopback_init(struct loopback *lb, u32 limit);
/* Treat all messages sent so far, by any node, as stale. */
void loopback_set_barrier(struct loopback *lb);
/* Count a delivered local message. Returns true if it ends a stall. */
bool loopback_received(struct loopback *lb);
/* Call on every heartbeat. Returns true when a stall is first detected. */
bool loopback_tick(struct loopback *lb);
bool loopback_is_stalled(const struct loopback *lb);
bool loopback_past_barrier(const struct loopback *lb);

#endif
