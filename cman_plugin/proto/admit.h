/* SPDX-License-Identifier: GPL-2.0-only */
/* Admission of joining nodes (joiners) by the coordinator, and queries about their state. */
#ifndef _CMAN_PROTO_ADMIT_H
#define _CMAN_PROTO_ADMIT_H

#include "state.h"

/*
 * The next three functions consider only joiners that are still sending JOINs. They return:
 * - the joiners that have answered any challenge from this node;
 * - the joiners that have answered this node's latest challenge;
 * - the joiners whose latest answer went to this node, and not to another coordinator.
 */
cman_set cman_joiners_answered_any_challenge(const struct cman_sm *sm);
cman_set cman_joiners_answered_last_challenge(const struct cman_sm *sm);
cman_set cman_joiners_last_answered_this_node(const struct cman_sm *sm);
/* Return the joiners that the core refuses to admit until a fence has completed. */
cman_set cman_joiners_awaiting_fence(const struct cman_sm *sm);

/* Return the last incarnation of former member @nodeid, or NULL if none is recorded. */
const struct cman_former_member *cman_find_former_member(const struct cman_sm *sm, u32 nodeid);
/* True if the core has permitted the joiner to join, and that permission is still valid. */
bool cman_joiner_is_admitted(const struct cman_sm *sm, u32 index);
/* True if the JOIN shows that the joiner's previous incarnations can no longer do I/O. */
bool cman_prev_incarnation_cannot_do_io(const struct cman_sm *sm, u32 index);
/*
 * True if the joiner's previous incarnations need no further fencing (safety.rst, S5). Either a
 * pre-quorum fence has succeeded, or those incarnations have stopped sending heartbeats and the
 * JOIN shows that they can no longer do I/O.
 */
bool cman_prev_incarnation_is_fenced(const struct cman_sm *sm, u32 index);

/*
 * Handle a JOIN. On return, sm->admit.unbound contains the sender if another coordinator may have
 * admitted the sender since the previous JOIN.
 */
enum cman_drop cman_admit_recv_join(struct cman_sm *sm,
				    const struct cman_from *from,
				    const struct cman_msg *msg);
void cman_admit_tick(struct cman_sm *sm);
/* Record whether the core permits the join. @cookie identifies the CMAN_ACT_QUERY_ADMIT. */
void cman_admit_record_join_permission(struct cman_sm *sm, u64 cookie, bool granted);
/* Treat the joiners in @set as absent until they have responded to a new challenge. */
void cman_admit_require_new_challenge(struct cman_sm *sm, cman_set set);
void cman_admit_forget_joiners(struct cman_sm *sm, cman_set set);
void cman_admit_view_changed(struct cman_sm *sm);

#endif /* _CMAN_PROTO_ADMIT_H */
