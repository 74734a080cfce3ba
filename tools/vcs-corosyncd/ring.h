/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Rules for which nodes are reachable through corosync. Pure.
 *
 * A node that is in the ring but whose daemon has died is not lost: its kernel has suspended the
 * cluster, and a new daemon may continue the incarnation.
 */
#ifndef COROSYNCD_RING_H
#define COROSYNCD_RING_H

#include "../../cman_plugin/proto/types.h"

/* Why a daemon left the CPG group. */
enum ring_leave_reason {
	RING_PROC_DOWN,		/* only the process has died */
	RING_LEFT,		/* it left on purpose: the incarnation has ended */
	RING_NODE_DOWN,
};

struct ring_departure {
	u32 nodeid;
	enum ring_leave_reason reason;
};

/* Return the configured nodes, other than the local node, that are not in the ring. */
cman_set ring_absent_nodes(const struct cman_config *config, const u32 *ring, size_t nr);

/* Return the configured nodes lost in a group change. @members are the remaining node IDs. */
cman_set ring_lost_nodes(const struct cman_config *config, const u32 *members, size_t nr_members,
			 const struct ring_departure *departed, size_t nr_departed);

#endif
