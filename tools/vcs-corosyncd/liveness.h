/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Functions that determine which nodes are reachable through corosync. They do no I/O.
 *
 * A node that is still in the totem ring is not considered lost, even if its daemon has died. The
 * node's kernel has suspended the cluster, and a new daemon may resume the same incarnation.
 */
#ifndef COROSYNCD_LIVENESS_H
#define COROSYNCD_LIVENESS_H

#include <corosync/cpg.h>
#include "../../cman_plugin/proto/types.h"

/* Return the configured nodes, other than the local node, that are not in the ring. */
cman_set nodes_outside_ring(const struct cman_config *config, const u32 *ring, size_t nr);

/* Return the nodes that are lost in a CPG membership change. @members is the new membership. */
cman_set nodes_lost_from_cpg(const struct cman_config *config, const struct cpg_address *members,
			     size_t nr_members, const struct cpg_address *left, size_t nr_left);

/*
 * Corosync delivers a node's own messages back to that node, in total order with all other
 * messages. This loopback shows whether corosync works. A looped-back message also serves as a
 * barrier against stale messages: messages that are delivered before the barrier may have been
 * queued for a long time, and are dropped.
 */
struct loopback {
	/* Number of messages that this node has sent since it joined the group. */
	u64 sent;
	u64 returned;
	u64 barrier;		/* received messages are stale until @returned reaches this value */
	u32 missed_ticks;	/* heartbeat intervals since a local message last came back */
	/* Corosync is considered stalled when @missed_ticks reaches this value. */
	u32 limit;
};

/* Reset @lb. Call after joining the CPG group, with no message in flight. */
void loopback_init(struct loopback *lb, u32 limit);
/* Mark all CPG messages as stale until the next message that this node sends has come back. */
void loopback_set_barrier(struct loopback *lb);
/* Count a looped-back message. Returns true if corosync was stalled and has now recovered. */
bool loopback_mark_received(struct loopback *lb);
/* Check for a corosync stall on each heartbeat. Returns true when a stall is first detected. */
bool loopback_tick(struct loopback *lb);
bool loopback_is_stalled(const struct loopback *lb);
bool loopback_is_past_barrier(const struct loopback *lb);

#endif
