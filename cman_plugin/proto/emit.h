/* SPDX-License-Identifier: GPL-2.0-only */
/* Helpers that append actions and messages to the output of the current event. */
#ifndef _CMAN_PROTO_EMIT_H
#define _CMAN_PROTO_EMIT_H

#include "state.h"

/* Pack a peer's heartbeat and dead_threshold options into one log argument. */
static inline u64 cman_pack_heartbeat_options(const struct cman_track *track)
{
	return (u64)track->heartbeat_ms << 32 | track->dead_threshold;
}

/*
 * Append an action to the output. Return NULL if the output is full, or if the caller's action
 * queue is full (event.busy) and @type is neither LOG nor SEND.
 */
struct cman_action *cman_emit_action(struct cman_sm *sm, enum cman_action_type type);
void cman_log(struct cman_sm *sm, enum cman_log_code code, u32 index, u64 a, u64 b);
/* Initialize @msg. If this node is a member, also set the cluster UUID, generation and slot. */
void cman_msg_init(struct cman_sm *sm, struct cman_msg *msg, u8 type);
void cman_send(struct cman_sm *sm, cman_set dst, const struct cman_msg *msg);

/* Emit CMAN_ACT_LEFT or CMAN_ACT_EVICTED, and stop the state machine permanently. */
void cman_sm_terminate(struct cman_sm *sm, enum cman_action_type type,
		       enum vcs_leave_reason reason);
/*
 * Emit CMAN_ACT_JOIN_REFUSED and stop the state machine permanently. @index is the node that
 * refused our join.
 */
void cman_sm_terminate_join_refused(struct cman_sm *sm, enum cman_option option, u32 index);

/* Request from node @index the decisions that this node has not learned yet. Rate limited. */
void cman_request_decisions(struct cman_sm *sm, u32 index);
/* Send @dst the decisions after @slot, up to about CMAN_VALUE_MAX bytes or one wide batch. */
void cman_send_decisions(struct cman_sm *sm, cman_set dst, u64 slot);
/* Notify the sender of a packet that its incarnation is no longer a member. */
void cman_send_evicted_msg(struct cman_sm *sm, const struct cman_from *from);

#endif /* _CMAN_PROTO_EMIT_H */
