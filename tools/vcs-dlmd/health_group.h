/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The health group, in which all nodes with a running DLM report what stalls their filesystems:
 * broken TCP links, hung disks, deadlocks and freezes. Cluster heartbeats reveal none of these
 * faults. From the reports, all nodes derive the same stall cause and the same nodes to evict. A
 * new node may start a lockspace only after it has passed a connection test with every member, and
 * every member has reset its own DLM connection to the new node. The group also carries the
 * messages of disk_check.c.
 */
#ifndef DLMD_HEALTH_GROUP_H
#define DLMD_HEALTH_GROUP_H

#include <stdbool.h>
#include <stdint.h>
#include "handover.h"
#include "stall.h"

/*
 * Start the health thread. @listed returns true if an incarnation is a member of a local lockspace.
 * @in_group returns true if an incarnation is in the group of a local lockspace. @stall returns the
 * current stall cause on this node. Returns false after logging an error.
 */
bool health_group_init(const char *cluster, bool (*listed)(uint64_t incarnation),
		       bool (*in_group)(uint64_t incarnation), enum stall (*stall)(void));
/* Take a reference on the health group for a lockspace. @admitted is true after a handover. */
void health_group_get(bool admitted);
/* Undo health_group_get(). For the last lockspace, wait until this node has left the group. */
void health_group_put(void);
/*
 * Return 0 if lockspaces may join their groups, -EAGAIN while admission is in progress, or
 * -ECONNABORTED after an eviction. Any other error means that admission has failed; the reason has
 * been logged.
 */
int health_group_admission_status(void);
void health_group_save_or_restore(struct handover *h);

#endif
