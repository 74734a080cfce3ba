/* SPDX-License-Identifier: GPL-2.0-only */
/* Read-only queries about the peer state that detect.c maintains. */
#ifndef _CMAN_PROTO_LIVENESS_H
#define _CMAN_PROTO_LIVENESS_H

#include "members.h"

/* Return the failure detection time. A node that is silent for this long becomes suspect. */
static inline u64 cman_failure_timeout_ms(const struct cman_sm *sm)
{
	return cman_config_failure_timeout_ms(&sm->config);
}

/*
 * Return how long to look for an existing cluster. config.formation_wait_ms is based on the failure
 * detection time given at join. Adjust the wait if the nodelist sets a different failure detection
 * time.
 */
static inline u64 cman_formation_wait_ms(const struct cman_sm *sm)
{
	const struct cman_config *config = &sm->config;

	return config->formation_wait_ms - config->heartbeat_ms * config->dead_threshold +
	       cman_failure_timeout_ms(sm);
}

/* Return the heartbeat timeout: the failure detection time, or config.hold_ms if longer. */
static inline u64 cman_heartbeat_timeout_ms(const struct cman_sm *sm)
{
	return max_t(u64, sm->config.hold_ms, cman_failure_timeout_ms(sm));
}

/* True if the packet received at @last_rx_ms is younger than the heartbeat timeout. */
static inline bool cman_rx_is_recent(const struct cman_sm *sm, u64 last_rx_ms)
{
	return last_rx_ms && sm->now - last_rx_ms < cman_heartbeat_timeout_ms(sm);
}

/* Return the timestamp @since_ms moved forward by @late_ms, the length of a local pause. */
static inline u64 cman_shift_timestamp(const struct cman_sm *sm, u64 since_ms, u32 late_ms)
{
	return since_ms ? min_t(u64, since_ms + late_ms, sm->now) : 0;
}

/* Return the nodes whose heartbeats this node monitors: all configured nodes except itself. */
static inline cman_set cman_monitored_nodes(const struct cman_sm *sm)
{
	return sm->all & ~cman_self_bit(sm);
}

/* Return the reachable members, excluding this node. */
static inline cman_set cman_reachable_members(const struct cman_sm *sm)
{
	return sm->members & cman_monitored_nodes(sm) & ~sm->detect.unreachable;
}

/* True if the peer's nodelist and ours derive from the same initial nodelist (version 0). */
static inline bool cman_has_same_initial_nodelist(const struct cman_sm *sm,
						  const struct cman_track *track)
{
	return track->origin == cman_initial_nodelist_digest(sm);
}

bool cman_peer_is_in_other_cluster(const struct cman_sm *sm, const struct cman_track *track);
bool cman_peer_is_in_same_view(const struct cman_sm *sm, const struct cman_track *track);
/* Return this node and every node that has recently sent a heartbeat, from any incarnation. */
cman_set cman_live_nodes(const struct cman_sm *sm);
/* True if this node still receives heartbeats from an older incarnation of node @index. */
bool cman_prev_incarnation_is_alive(const struct cman_sm *sm, u32 index);
/*
 * Return the ID of a node that has sent us a HELLO but is missing from our nodelist or has an
 * incompatible nodelist, or 0. No cluster may form while such a node exists (safety.rst, P9).
 */
u32 cman_find_unknown_node_seen_locally(const struct cman_sm *sm);
/*
 * Like cman_find_unknown_node_seen_locally(), but also consider the node IDs that other
 * bootstrapping nodes report in their HELLOs.
 */
u32 cman_find_any_unknown_node(const struct cman_sm *sm);
/*
 * True if all older incarnations of node @index have stopped sending heartbeats (safety.rst, S5).
 */
bool cman_prev_incarnation_is_silent(const struct cman_sm *sm, u32 index);
/* Return the highest Paxos slot that all reachable members have learned. */
u64 cman_min_learned_slot(const struct cman_sm *sm);
/* Return the last Paxos slot that member @index is known to have learned. */
u64 cman_member_learned_slot(const struct cman_sm *sm, u32 index);

/*
 * Return the index of the coordinator, or CMAN_NO_INDEX. The coordinator is the lowest-indexed
 * member that is not dead, silent, stalled or about to be evicted. A member that has asked to leave
 * can still be the coordinator.
 */
u32 cman_coordinator(const struct cman_sm *sm);

#endif /* _CMAN_PROTO_LIVENESS_H */
