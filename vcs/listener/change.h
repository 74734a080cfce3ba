/* SPDX-License-Identifier: GPL-2.0-only */
/* What start() is told, made of what is known. Pure but for the memory. */
#ifndef _VCS_CHANGE_H
#define _VCS_CHANGE_H

#include <linux/vcs.h>

struct vcs_group;		/* group.h */

/* A change with the memory that its lists need. */
struct vcs_change_buf {
	struct vcs_change change;
	u32 nr_members;		/* how many fit, those that joined among them */
	u32 nr_departed;
	struct vcs_departed *departed;
	struct vcs_member members[];
};

/* NULL: no memory. */
struct vcs_change_buf *vcs_change_alloc(u32 nr_members, u32 nr_departed,
					gfp_t gfp);
/* For any change of a group. */
struct vcs_change_buf *vcs_change_alloc_group(gfp_t gfp);

/* All since the last round of @group that has finished; each member is in @view. */
void vcs_change_from_group(struct vcs_change_buf *buf,
			   const struct vcs_group *group,
			   const struct vcs_view *view, u32 local_nodeid);
/*
 * From @old (NULL: none) to @new; a node that came and went in between is not in it. @gone:
 * the last that departed, and why; one that is not there has failed. There is room for all
 * members of @new, and for all of @old as departed.
 */
void vcs_change_from_views(struct vcs_change_buf *buf,
			   const struct vcs_view *old, const struct vcs_view *new,
			   const struct vcs_departed *gone, u32 nr_gone,
			   u32 local_nodeid);

#endif /* _VCS_CHANGE_H */
