/* SPDX-License-Identifier: GPL-2.0-only */
/* Recovery from the loss of a majority, including pre-quorum fencing (safety.rst, P7). */
#ifndef _CMAN_PROTO_RECOVER_H
#define _CMAN_PROTO_RECOVER_H

#include "state.h"

/* Handle a tick or a fence result. Return the nodes that must be sent a new join challenge. */
cman_set cman_recover_tick(struct cman_sm *sm);
cman_set cman_recover_handle_fence_result(struct cman_sm *sm, u64 cookie, bool success);
/*
 * Call for each message from member @index. The message shows that the member is still running, so
 * stop treating the member as fenced, unless it is already excluded from voting.
 */
void cman_recover_clear_fenced_flag(struct cman_sm *sm, u32 index);
/* Remove @set from recover.base, the nodes that have been present throughout pre-quorum fencing. */
void cman_recover_clear_continuously_present(struct cman_sm *sm, cman_set set);
void cman_recover_extend_timeouts(struct cman_sm *sm, u32 late_ms);
void cman_recover_view_changed(struct cman_sm *sm);
/* Restart the fences and the proposal in progress, which relied on the previous votes. */
void cman_recover_nodelist_changed(struct cman_sm *sm);
/* Record that @members can never vote again: the administrator has declared them powered off. */
void cman_recover_exclude_acceptors(struct cman_sm *sm, cman_set members);

#endif /* _CMAN_PROTO_RECOVER_H */
