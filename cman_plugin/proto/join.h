/* SPDX-License-Identifier: GPL-2.0-only */
/* Joining an existing cluster. */
#ifndef _CMAN_PROTO_JOIN_H
#define _CMAN_PROTO_JOIN_H

#include "state.h"

/*
 * Return the nodes that keep this node from joining, or the empty set if there are none. The
 * blocking nodes were missing when quorum was forced, and could be running a second cluster.
 */
cman_set cman_nodes_blocking_join(const struct cman_sm *sm);
/* Return true if this node has recently received a HELLO from a member of a cluster. */
bool cman_join_sees_running_cluster(const struct cman_sm *sm);
/* Start or continue joining, because a HELLO shows that node @index is in a cluster. */
void cman_join_start_or_continue(struct cman_sm *sm, u32 index);
void cman_join_abort_if_bound_as_witness(struct cman_sm *sm);
void cman_join_tick(struct cman_sm *sm);
/* Handle the coordinator's reply to our JOIN: a CHALLENGE or REFUSED packet. */
enum cman_drop cman_join_recv(struct cman_sm *sm,
			      const struct cman_from *from,
			      const struct cman_msg *msg);
/* Check that @msg is a valid view that admits this node. The view is decoded into sm->next. */
enum cman_drop cman_join_validate_view_or_abort(struct cman_sm *sm, const struct cman_msg *msg);

#endif /* _CMAN_PROTO_JOIN_H */
