/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The table of nodes changes. A view carries each step; nodes.h has the tables.
 *
 *	any member		coordinator			each member
 *	asked() -- joint ---->	offered()
 *				next(): a view with it -------> takes it, and stores it
 *				<-- HELLO: "stored" ----------
 *				next(): a view with the plain one -->
 *
 * T1: a joint table needs a majority of both tables, and lets no new node in. T2: a table is made
 * only when the one before it is on the disks of a majority. A node without history takes each
 * newer table that it hears of, and joins or forms a cluster only with nodes that have the same.
 *
 * These functions never install a table. They return it, and sm.c installs it.
 */
#ifndef _CMAN_CHANGE_H
#define _CMAN_CHANGE_H

#include "state.h"

/* An administrator wants this table. The answer is in sm->out->result. */
const struct cman_nodelist *cman_reconfig_request(struct cman_sm *sm,
						  const struct cman_nodelist *requested,
						  bool force);
/* A node of the table, or one that is gone, has said which table it has. */
void cman_reconfig_recv_hello(struct cman_sm *sm, u32 index, const struct cman_msg *msg);
/* Another node has sent a table. It need not be in this node's table. */
enum cman_drop cman_reconfig_recv_nodelist(struct cman_sm *sm, const struct cman_msg *msg,
					   const struct cman_nodelist **adopt);
/* The table for the next view, if the coordinator can take a step now. */
const struct cman_nodelist *cman_reconfig_next_nodelist(struct cman_sm *sm);
/* The members that have table @version on their disks, or a later one. */
cman_set cman_reconfig_stored_by(const struct cman_sm *sm, u64 version);
/* Has this member no quorum, while the nodes that could restore it have another table? */
bool cman_reconfig_is_outdated(const struct cman_sm *sm);

#endif /* _CMAN_CHANGE_H */
