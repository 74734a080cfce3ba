/* SPDX-License-Identifier: GPL-2.0-only */
#ifndef _CMAN_PLUGIN_PROTO_LIVENESS_H
#define _CMAN_PLUGIN_PROTO_LIVENESS_H

#include "members.h"
#include "state.h"

/*
 * Questions about what this node has heard of the others. detect.c writes it
 * down; these functions change nothing.
 */

/* A node that is silent for so long is suspect. */
static inline u64 cman_detection_ms(const struct cman_sm *sm)
{
	return (u64)sm->config.heartbeat_ms * sm->config.dead_threshold;
}

/* The same, or longer where the transport says at once which nodes are lost. */
static inline u64 cman_hold_ms(const struct cman_sm *sm)
{
	return max_t(u64, sm->config.hold_ms, cman_detection_ms(sm));
}

static inline bool cman_is_recent(const struct cman_sm *sm, u64 last_rx_ms)
{
	return last_rx_ms && sm->now - last_rx_ms < cman_hold_ms(sm);
}

/* @since_ms, without the time in which this node stood still. */
static inline u64 cman_postpone(const struct cman_sm *sm, u64 since_ms,
				u32 late_ms)
{
	return since_ms ? min_t(u64, since_ms + late_ms, sm->now) : 0;
}

/* Whose heartbeats this node watches: everybody's. */
static inline cman_set cman_monitored_nodes(const struct cman_sm *sm)
{
	return sm->all & ~cman_self(sm);
}

/* The other members that this node hears. */
static inline cman_set cman_reachable_members(const struct cman_sm *sm)
{
	return sm->members & cman_monitored_nodes(sm) & ~sm->detect.unreachable;
}

/* Do its table and that of this node come from the same table 0? */
static inline bool cman_has_same_origin(const struct cman_sm *sm, const struct cman_track *track)
{
	return track->origin == cman_origin(sm);
}

/* Is it a member of another lifetime? */
bool cman_in_other_cluster(const struct cman_sm *sm, const struct cman_track *track);
/* Is its word about the view that this node has? */
bool cman_in_same_view(const struct cman_sm *sm, const struct cman_track *track);
/* The nodes that were heard lately, whichever incarnation. */
cman_set cman_live_nodes(const struct cman_sm *sm);
/* Is an incarnation heard that came before the newest one of that node? */
bool cman_prev_incarnation_alive(const struct cman_sm *sm, u32 index);
/* P9: for whom does this node form no cluster, by what it heard itself? A nodeid; 0 nobody. */
u32 cman_local_unknown_node(const struct cman_sm *sm);
/* The same, also by the word of other nodes that look for a cluster. */
u32 cman_any_unknown_node(const struct cman_sm *sm);
/* S5: were these silent for long enough, here and at each node heard? */
bool cman_prev_incarnation_silent(const struct cman_sm *sm, u32 index);
/* All members that this node hears know what is decided up to here. */
u64 cman_min_reachable_slot(const struct cman_sm *sm);
/* The last decision that a member knows, as far as others can tell. */
u64 cman_member_slot(const struct cman_sm *sm, u32 index);

/* Which member proposes views and records: each node finds it by what it hears. */

/*
 * The lowest member that is not dead, silent or to be evicted, nor this node
 * while it is stalled; CMAN_NOBODY: there is none. A member that wants to leave
 * can still be it.
 */
u32 cman_coordinator(const struct cman_sm *sm);

#endif
