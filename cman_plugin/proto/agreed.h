/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Records: each node numbers its own, and sends those that are not delivered yet
 * to the coordinator, again with each tick. The coordinator proposes what comes
 * next of each node. The last number of each is part of every view, so that all
 * members agree on what was delivered, and skip it.
 */
#ifndef _CMAN_RECORD_H
#define _CMAN_RECORD_H

#include "state.h"

/* 0, -EAGAIN, -ENOTCONN or -EMSGSIZE; see cman_actions.result. */
int cman_agreed_submit(struct cman_sm *sm, const u8 *data, size_t len);
void cman_agreed_tick(struct cman_sm *sm);
/* A SUBMIT reaches the coordinator. */
enum cman_drop cman_agreed_recv_submit(struct cman_sm *sm, u32 index,
				       const struct cman_msg *msg);
/* The next batch to propose, in @buf; 0 if there is nothing, or no room. */
u32 cman_agreed_next_batch(struct cman_sm *sm, u8 *buf, size_t max);
/* A batch is decided. It must stay where it is for this event. */
void cman_agreed_deliver_batch(struct cman_sm *sm, const u8 *value, u32 len);
void cman_agreed_view_changed(struct cman_sm *sm);

#endif /* _CMAN_RECORD_H */
