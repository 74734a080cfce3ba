/* SPDX-License-Identifier: GPL-2.0-only */
/* What the members of a group wait for before they start, as a rule on plain data. */
#ifndef _VCS_START_H
#define _VCS_START_H

#include "fence/table.h"
#include "group.h"

enum vcs_wait_cond {
	VCS_WAIT_NONE,
	VCS_WAIT_STOP,		/* for a member that has not stopped */
	VCS_WAIT_FENCE,		/* for the fence of a node */
	VCS_WAIT_LOWER_LEVEL,	/* for a group on a lower level */
};

/* @nodeid or @lower says for which; a nodeid of 0 that it is not known. */
enum vcs_wait_cond vcs_group_wait_cond(const struct vcs_groups *groups,
				       const struct vcs_group *group,
				       struct vcs_fence_list *fences,
				       u32 *nodeid, const char **lower);

#endif /* _VCS_START_H */
