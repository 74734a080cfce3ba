/* SPDX-License-Identifier: GPL-2.0-only */
#ifndef _VCS_START_H
#define _VCS_START_H

#include "fence/table.h"
#include "group.h"

enum vcs_wait_cond {
	VCS_WAIT_NONE,
	VCS_WAIT_STOP,		/* a member has not stopped */
	VCS_WAIT_FENCE,		/* a node is not fenced yet */
	VCS_WAIT_LOWER_LEVEL,	/* a lower-level group is still recovering */
};

/*
 * Return what prevents the members of @group from starting. Sets *@nodeid (0 if unknown) or *@lower
 * to the node or group that they wait for.
 */
enum vcs_wait_cond vcs_group_wait_cond(const struct vcs_groups *groups,
				       const struct vcs_group *group,
				       struct vcs_fence_list *fences,
				       u32 *nodeid, const char **lower);

#endif /* _VCS_START_H */
