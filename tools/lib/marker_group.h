/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * A marker group is a group without messages or state, which acts as a cluster-wide flag: a node
 * sets its flag by joining the group. All nodes see the joins and leaves in the same order.
 */
#ifndef LIB_MARKER_GROUP_H
#define LIB_MARKER_GROUP_H

#include <libvcs.h>

struct marker_group {
	const char *name;
	struct vcs_listener_options options;
	/* The listener, which is NULL unless this node is joining or has joined the group. */
	struct vcs_listener *handle;
	bool is_member;			/* the cluster has agreed on the join */
	int rejection;			/* the error with which the last join was rejected, or 0 */
	/* The earliest time at which a rejected join is retried. */
	uint64_t retry_at_ms;
};

/*
 * Starts joining the group, unless this node is already joining or has joined. Returns 0 or a
 * negative errno. After a rejection, repeated calls retry the join at intervals, and return the
 * rejection's error until an attempt has succeeded.
 */
int marker_group_start_join(struct marker_group *marker, const char *cluster);
/* Leaves the group, if this node has joined it. Returns false if the caller must retry. */
bool marker_group_leave(struct marker_group *marker);
/* Returns the descriptor to poll for marker_group_dispatch(), or -1. */
int marker_group_fd(const struct marker_group *marker);
/* Processes pending listener events. Clears @marker->handle if the membership was lost. */
void marker_group_dispatch(struct marker_group *marker);

#endif
