/* SPDX-License-Identifier: GPL-2.0-only */
/* Construction of the membership change that is passed to a listener's start(). */
#ifndef _VCS_LISTENER_CHANGE_H
#define _VCS_LISTENER_CHANGE_H

#include "group.h"
#include "hostname.h"

/* A struct vcs_change and the storage for its three arrays. */
struct vcs_change_buf {
	struct vcs_change change;
	struct vcs_group_member entries[VCS_GROUP_SLOTS];
};

/*
 * Fill @buf with the changes since @group last finished a recovery. @view must contain all members
 * of @group.
 */
void vcs_build_membership_change(struct vcs_change_buf *buf, const struct vcs_group *group,
				 const struct vcs_view *view,
				 const struct vcs_hostnames *hostnames);

#endif /* _VCS_LISTENER_CHANGE_H */
