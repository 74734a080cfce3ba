/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Formation: nodes without history agree on the first view of a new lifetime.
 * The nodes that promise a ballot are its founders. The view is decided when founders
 * with a majority of the configured votes have accepted it. A formation that was
 * accepted before is finished if enough of its founders are still there.
 *
 * Two lifetimes may be decided, for a node that restarts has forgotten what it
 * accepted. That is why every configured node that is no founder is listed as to
 * be fenced (Documentation/protocol.rst, "Formation").
 */
#ifndef _CMAN_FORM_H
#define _CMAN_FORM_H

#include "state.h"

void cman_form_tick(struct cman_sm *sm);
/* This node stood still for so long. */
void cman_form_late(struct cman_sm *sm, u32 late_ms);
/* True: the first view is decided, and @decision was sent to all. */
bool cman_form_drive(struct cman_sm *sm, struct cman_msg *decision);
enum cman_drop cman_form_packet(struct cman_sm *sm,
				const struct cman_from *from,
				const struct cman_msg *msg);
/* There is a cluster: this node does not form one. */
void cman_form_stop(struct cman_sm *sm);
/* An administrator says that a node is off. As cman_actions.result. */
int cman_form_off(struct cman_sm *sm, u32 nodeid);
/* Begins anew with another table. @off: the nodes that are off, by an administrator's word. */
void cman_form_table(struct cman_sm *sm, cman_set off);
/* A node is not off: it was heard. */
void cman_form_heard(struct cman_sm *sm, u32 index);

#endif /* _CMAN_FORM_H */
