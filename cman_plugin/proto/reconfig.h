/* SPDX-License-Identifier: GPL-2.0-only */
/* Online changes of the nodelist. The caller installs any nodelist that these functions return. */
#ifndef _CMAN_PROTO_RECONFIG_H
#define _CMAN_PROTO_RECONFIG_H

#include "state.h"

/*
 * Start a nodelist change and set sm->out->result. If a forced change succeeds, return the new
 * nodelist. Otherwise, return NULL.
 */
const struct cman_nodelist *cman_reconfig_handle_request(struct cman_sm *sm,
							 const struct cman_nodelist *requested,
							 bool force);
/* If the HELLO from node @index shows an older nodelist, send our nodelist to that node. */
void cman_reconfig_recv_hello(struct cman_sm *sm, u32 index, const struct cman_msg *msg);
bool cman_self_predates_forced_quorum(const struct cman_sm *sm, const struct cman_nodelist *forced);
/* Handle a NODELIST or RECONFIG message, even from a node that is not in the local nodelist. */
enum cman_drop cman_reconfig_recv_nodelist(struct cman_sm *sm, const struct cman_msg *msg,
					   const struct cman_nodelist **adopt);
/* Return the new nodelist that the next view should carry, or NULL if no change is ready. */
const struct cman_nodelist *cman_reconfig_next_nodelist(struct cman_sm *sm);
/* Return the members that have stored version @version of the nodelist, or a later version. */
cman_set cman_members_with_stored_version(const struct cman_sm *sm, u64 version);
/*
 * Handle a tick on a member. Return true if the member must leave, because it cannot regain quorum:
 * for two heartbeat timeouts, a node that is needed for quorum has been running as a non-member,
 * with a newer or conflicting nodelist that this member cannot adopt.
 */
bool cman_reconfig_tick(struct cman_sm *sm);
/* Return the value of cman_msg.stored for this node's HELLO. */
u64 cman_reconfig_stored_version_to_report(const struct cman_sm *sm);

/* Return true if @nodes, once encoded, fits both in a worst-case view and in the on-disk format. */
bool cman_nodelist_is_within_size_limit(struct cman_sm *sm, const struct cman_nodelist *nodes);

#endif /* _CMAN_PROTO_RECONFIG_H */
