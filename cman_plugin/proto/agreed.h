/* SPDX-License-Identifier: GPL-2.0-only */
/* Agreed (totally ordered) messages. */
#ifndef _CMAN_PROTO_AGREED_H
#define _CMAN_PROTO_AGREED_H

#include "state.h"

/*
 * Queue a local message for delivery to all members. Return 0, -EAGAIN (queue full), -ENOTCONN or
 * -EMSGSIZE.
 */
int cman_agreed_submit(struct cman_sm *sm, const u8 *data, size_t len);
void cman_agreed_tick(struct cman_sm *sm);
/* On the coordinator, queue the messages in a SUBMIT packet from member @index. */
enum cman_drop cman_agreed_recv_submit(struct cman_sm *sm, u32 index, const struct cman_msg *msg);
/* Build the next batch in @buf. Return its length, or 0 if no message can be proposed now. */
u32 cman_agreed_build_next_batch(struct cman_sm *sm, u8 *buf, size_t max);
/* Emit a delivery action for each message in the decided batch @value, without copying data. */
void cman_agreed_deliver_batch(struct cman_sm *sm, const u8 *value, u32 len);
void cman_agreed_view_changed(struct cman_sm *sm);

#endif /* _CMAN_PROTO_AGREED_H */
