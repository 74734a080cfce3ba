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

void cman_bootstrap_tick(struct cman_sm *sm);
/* This node stood still for so long. */
void cman_bootstrap_after_pause(struct cman_sm *sm, u32 late_ms);
/* True: the first view is decided, and @decision was sent to all. */
bool cman_bootstrap_advance(struct cman_sm *sm, struct cman_msg *decision);
enum cman_drop cman_bootstrap_recv(struct cman_sm *sm,
				   const struct cman_from *from,
				   const struct cman_msg *msg);
/* There is a cluster: this node does not form one. */
void cman_bootstrap_abort(struct cman_sm *sm);
/* An administrator says that a node is off. As cman_actions.result. */
int cman_bootstrap_confirm_off(struct cman_sm *sm, u32 nodeid);
/* Begins anew with another table. @off: the nodes that are off, by an administrator's word. */
void cman_bootstrap_reset(struct cman_sm *sm, cman_set off);
/* A node is not off: it was heard. */
void cman_bootstrap_node_alive(struct cman_sm *sm, u32 index);

#endif /* _CMAN_FORM_H */
