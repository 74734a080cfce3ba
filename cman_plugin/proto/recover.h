/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * When the acceptors that answer have no majority, the coordinator accounts for each
 * one that is silent: either the node is back and vouches for its earlier incarnation,
 * or it must be fenced. two_node is the smallest case of this.
 * accounts.h says when that is enough.
 */
#ifndef _CMAN_RECOVER_H
#define _CMAN_RECOVER_H

#include "state.h"

/* Both return the nodes that must answer a new challenge: cman_admit_renew(). */
cman_set cman_recover_tick(struct cman_sm *sm);
cman_set cman_recover_fence_result(struct cman_sm *sm, u64 cookie, bool success);
/* A member is heard, though its fence was reported as done. */
void cman_recover_member_alive(struct cman_sm *sm, u32 index);
/* These nodes were not here all the time. */
void cman_recover_remove_from_base(struct cman_sm *sm, cman_set set);
/* This node stood still for so long: that counts for no time limit. */
void cman_recover_after_pause(struct cman_sm *sm, u32 late_ms);
void cman_recover_view_changed(struct cman_sm *sm);
/* These members have ended, by an administrator's word. */
void cman_recover_mark_ended(struct cman_sm *sm, cman_set members);

#endif /* _CMAN_RECOVER_H */
