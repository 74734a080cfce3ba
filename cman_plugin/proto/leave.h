/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * How a member ends. It leaves: that is a decision like any other, and the node
 * stays until those who remain have heard of it. Or another node tells it that it
 * has ended.
 */
#ifndef _CMAN_LEAVE_H
#define _CMAN_LEAVE_H

#include "state.h"

/* This node is to leave. */
void cman_leave_start(struct cman_sm *sm);
void cman_leave_tick(struct cman_sm *sm);
/* A LEAVE reaches the coordinator. */
void cman_leave_recv_request(struct cman_sm *sm, u32 index);
/* Another node says that this incarnation has ended. */
enum cman_drop cman_leave_recv_evicted(struct cman_sm *sm, const struct cman_from *from,
				       const struct cman_msg *msg);
/* A node of another cluster with the same key is heard: one of the two may have to end. */
void cman_leave_if_weaker_cluster(struct cman_sm *sm, const struct cman_msg *msg);
/* This node is not in the view that the others have decided. */
void cman_leave_handle_removal(struct cman_sm *sm);
/* Instead of a tick, from then on: does every member know that it has left? */
void cman_leave_linger(struct cman_sm *sm);
void cman_leave_view_changed(struct cman_sm *sm);

#endif /* _CMAN_LEAVE_H */
