/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Rules for which nodes are reachable through corosync. They do no I/O.
 *
 * A node that is in the ring but whose daemon has died is not lost: its kernel has suspended the
 * cluster, and a new daemon may continue the incarnation.
 */
#ifndef COROSYNCD_LIVENESS_H
#define COROSYNCD_LIVENESS_H

#include "../../cman_plugin/proto/types.h"

/* Why a daemon left the CPG group. */
enum ring_leave_reason {
	RING_PROC_DOWN,		/* only the process has died */
	RING_LEFT,		/* the daemon left because the incarnation ended */
	RING_NODE_DOWN,
};

struct ring_departure {
	u32 nodeid;
	enum ring_leave_reason reason;
};

/* Return the configured nodes, other than the local node, that are not in the ring. */
cman_set ring_absent_nodes(const struct cman_config *config, const u32 *ring, size_t nr);

/* Return the configured nodes lost in a group change. @members are the remaining node IDs. */
cman_set ring_lost_nodes(const struct cman_config *config, const u32 *members, size_t nr_members,
			 const struct ring_departure *departed, size_t nr_departed);

/*
 * Corosync delivers a node's own messages back to it, in total order with all other messages. This
 * loopback shows whether corosync works. It also provides a barrier: whatever is delivered before a
 * given local message is older, and may have been queued for arbitrarily long.
 */
struct loopback {
	u64 sent;		/* local messages sent since the group was joined */
	u64 returned;
	u64 barrier;		/* value of @returned at which delivery is current */
	u32 missed_ticks;	/* heartbeats since the last loopback */
	u32 limit;		/* value of @missed_ticks that indicates a stall */
};

/* Reset @lb. Call after joining the group, with no message in flight. */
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
