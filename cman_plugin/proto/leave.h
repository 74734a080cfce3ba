/* SPDX-License-Identifier: GPL-2.0-only */
/* Leaving the cluster, voluntarily or by eviction. */
#ifndef _CMAN_PROTO_LEAVE_H
#define _CMAN_PROTO_LEAVE_H

#include "state.h"

void cman_leave_start(struct cman_sm *sm);
void cman_leave_tick(struct cman_sm *sm);
/* On the coordinator, record that member @index has asked to leave. */
void cman_leave_record_request(struct cman_sm *sm, u32 index);
enum cman_drop cman_leave_recv_evicted(struct cman_sm *sm, const struct cman_from *from,
				       const struct cman_msg *msg);
/* Handle a HELLO that may come from another cluster with the same key (safety.rst, P10). */
void cman_leave_if_other_cluster_wins(struct cman_sm *sm, const struct cman_msg *msg);
/* Handle a decided view that no longer contains this node. */
void cman_leave_handle_own_removal(struct cman_sm *sm);
/*
 * Called on each tick after this node's clean leave. Resend the view that omits this node, until
 * all remaining members have learned that view.
 */
void cman_leave_resend_view_or_finish(struct cman_sm *sm);
void cman_leave_if_only_witnesses_remain(struct cman_sm *sm);
void cman_leave_view_changed(struct cman_sm *sm);

#endif /* _CMAN_PROTO_LEAVE_H */
