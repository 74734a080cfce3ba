/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Corosync brings a node its own messages back, in one order with those of the
 * others. So it is known whether it works at all; and which messages are older
 * than a certain moment, for they may have waited for as long as somebody slept.
 */
#ifndef COROSYNCD_PULSE_H
#define COROSYNCD_PULSE_H

#include "../../cman_plugin/proto/types.h"

struct loopback {
	u64 sent;		/* own messages, since the group was joined */
	u64 returned;
	u64 barrier;		/* what comes before this one is old */
	u32 missed_ticks;	/* heartbeats since the last one returned */
	u32 limit;		/* so many are nothing unusual */
};

/* The group was joined anew, with nothing under way. */
void loopback_init(struct loopback *lb, u32 limit);
/* What was sent by anybody before now means nothing here. */
void loopback_set_barrier(struct loopback *lb);
/* An own message has come; true: the first one after the limit. */
bool loopback_received(struct loopback *lb);
/* Each heartbeat; true: that was the limit. */
bool loopback_tick(struct loopback *lb);
bool loopback_is_stalled(const struct loopback *lb);
/* Is what comes now younger than loopback_set_barrier()? */
bool loopback_past_barrier(const struct loopback *lb);

#endif
