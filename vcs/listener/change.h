/* SPDX-License-Identifier: GPL-2.0-only */
/* Construction of the membership change that is passed to a listener's start(). */
#ifndef _VCS_LISTENER_CHANGE_H
#define _VCS_LISTENER_CHANGE_H

#include <linux/vcs.h>

struct vcs_group;

/* A struct vcs_change and the storage for its arrays. */
struct vcs_change_buf {
	struct vcs_change change;
	u32 nr_members;		/* capacity of @members, which also holds the change.joined array */
	u32 nr_departed;
	struct vcs_departed *departed;
	struct vcs_member members[];
};

struct vcs_change_buf *vcs_change_alloc(u32 nr_members, u32 nr_departed, gfp_t gfp);
/* Allocate a buffer that is large enough for any membership change of a group. */
struct vcs_change_buf *vcs_change_alloc_group(gfp_t gfp);

/*
 * Fill @buf with the changes since @group last finished a recovery. @view must contain all members
 * of @group.
 */
void vcs_change_from_group(struct vcs_change_buf *buf,
			   const struct vcs_group *group,
			   const struct vcs_view *view, u32 local_nodeid);
/*
 * Describe the difference between @old, which may be NULL, and @new. @gone gives the reasons for
 * recent departures; a node that is not listed is reported as failed. @buf must have space for all
 * members of @new, and for all members of @old as departed.
 */
void vcs_change_from_views(struct vcs_change_buf *buf,
			   const struct vcs_view *old, const struct vcs_view *new,
			   const struct vcs_departed *gone, u32 nr_gone,
			   u32 local_nodeid);

#endif /* _VCS_LISTENER_CHANGE_H */
