/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Whom corosync reaches: from the changes of its ring and of the CPG group, the
 * nodes that are lost. A node in the ring whose daemon has died is not: its
 * kernel is frozen, and its incarnation may go on with another daemon.
 */
#ifndef COROSYNCD_RING_H
#define COROSYNCD_RING_H

#include "../../cman_plugin/proto/types.h"

/* How a daemon left the group. */
enum ring_leave_reason {
	RING_PROC_DOWN,		/* the process alone */
	RING_LEFT,		/* it said so: its incarnation is over */
	RING_NODE_DOWN,
};

/* One that left. */
struct ring_departure {
	u32 nodeid;
	enum ring_leave_reason reason;
};

/* The configured nodes that are not in the ring, but for the local one. */
cman_set ring_absent_nodes(const struct cman_config *config, const u32 *ring, size_t nr);

/*
 * The configured nodes that are lost by this change of the group: @members are
 * the nodeids of all who are in it now, @departed those who left.
 */
cman_set ring_lost_nodes(const struct cman_config *config, const u32 *members, size_t nr_members,
			 const struct ring_departure *departed, size_t nr_departed);

#endif
