/* SPDX-License-Identifier: GPL-2.0-only */
#ifndef _CMAN_PLUGIN_PROTO_EMIT_H
#define _CMAN_PLUGIN_PROTO_EMIT_H

#include "state.h"

/* What an event leads to: actions for the shell, and messages among them. */

/* A node's heartbeat= and dead_threshold= in one number, for the log. */
static inline u64 cman_pack_timing(const struct cman_track *track)
{
	return (u64)track->heartbeat_ms << 32 | track->dead_threshold;
}

/* NULL: not now. The caller must try again later, and change nothing. */
struct cman_action *cman_emit(struct cman_sm *sm, enum cman_action_type type);
void cman_log(struct cman_sm *sm, enum cman_log_code code, u32 index, u64 a,
	      u64 b);
/* A message of this type that says where this node is in the history. */
void cman_msg_init(struct cman_sm *sm, struct cman_msg *msg, u8 type);
void cman_send(struct cman_sm *sm, cman_set dst, const struct cman_msg *msg);

/* LEFT or EVICTED: this incarnation says and does nothing from now on. */
void cman_terminate(struct cman_sm *sm, enum cman_action_type type,
		    enum vcs_leave_reason reason);
/* The same, and it never was a member; @index: the node that says so. */
void cman_terminate_refused(struct cman_sm *sm, enum cman_option option, u32 index);

/* Members tell decisions to nodes that are behind, and ask nodes that are ahead. */

/* For the decisions after the last one that this node knows. */
void cman_request_decisions(struct cman_sm *sm, u32 index);
/* A few decisions after @slot, for the nodes in @dst that stand there. */
void cman_send_decisions(struct cman_sm *sm, cman_set dst, u64 slot);
/* To an incarnation that takes itself for a member, or wants to be one again. */
void cman_send_evicted(struct cman_sm *sm, const struct cman_from *from);

#endif
