/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The ways between the DLMs of all nodes. Heartbeats do not take them: what closes one stops every
 * filesystem, and the switch does not notice. So the nodes whose DLM runs are a group. In it each
 * newcomer and each member try to reach each other, before a lockspace of the newcomer begins. From
 * then on each node watches its own connections. The group also carries each node's report of a
 * stalled filesystem, so that all nodes name the same cause.
 */
#ifndef DLMD_PATHS_H
#define DLMD_PATHS_H

#include <stdbool.h>
#include <stdint.h>
#include "handover.h"
#include "stall.h"

/*
 * Returns false after logging an error. @listed: is this incarnation in a lockspace here?
 * @stall: why does this node hold up a filesystem?
 */
bool health_group_init(const char *cluster, bool (*listed)(uint64_t incarnation),
		       enum stall (*stall)(void));
/* This node has one more lockspace; @admitted: the others know it already. */
void health_group_get(bool admitted);
/* After the last one this node is out of the group, and can leave the cluster at once. */
void health_group_put(void);
/*
 * May its lockspaces enter their groups? 0; -EAGAIN: that is being tried; or why not, and then
 * the log names port, host and remedy.
 */
int health_group_join_status(void);
void health_group_transfer(struct handover *h);

#endif
