/* SPDX-License-Identifier: GPL-2.0-only */
/* Bootstrap: forming a new cluster. */
#ifndef _CMAN_PROTO_BOOTSTRAP_H
#define _CMAN_PROTO_BOOTSTRAP_H

#include "state.h"

void cman_bootstrap_tick(struct cman_sm *sm);
void cman_bootstrap_extend_timeouts(struct cman_sm *sm, u32 late_ms);
/*
 * Advance this node's proposal for the first view. Once that view is decided, fill in @decision and
 * return true.
 */
bool cman_bootstrap_advance(struct cman_sm *sm, struct cman_msg *decision);
enum cman_drop cman_bootstrap_recv(struct cman_sm *sm,
				   const struct cman_from *from,
				   const struct cman_msg *msg);
/* Abandon the current ballot, for example because an existing cluster was found. */
void cman_bootstrap_abort(struct cman_sm *sm);
/* Record that the administrator confirmed @nodeid as powered off. Return 0 or a negative errno. */
int cman_bootstrap_confirm_powered_off(struct cman_sm *sm, u32 nodeid);
/* Restart the bootstrap after a nodelist change, with the nodes in @off confirmed powered off. */
void cman_bootstrap_reset(struct cman_sm *sm, cman_set off);
/*
 * Cancel the power-off confirmations that a heartbeat from @from makes unreliable. Call before the
 * heartbeat is recorded.
 */
void cman_bootstrap_cancel_confirmations(struct cman_sm *sm, const struct cman_from *from);

#endif /* _CMAN_PROTO_BOOTSTRAP_H */
