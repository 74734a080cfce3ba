/* SPDX-License-Identifier: GPL-2.0-only */
/* Allocation, validation and replacement of views. */
#ifndef _VCS_VIEW_H
#define _VCS_VIEW_H

#include <linux/vcs_provider.h>

/* A generation must fit in 32 bits, because it is the upper half of a recovery sequence number. */
#define VCS_GENERATION_MAX	((u64)U32_MAX)

/* Returns a zeroed view with capacity for @nr_members, or NULL if out of memory. */
struct vcs_view *vcs_view_alloc(u32 nr_members);

/*
 * Checks that @update is a valid successor of @old, which is NULL before the first view. Returns 0,
 * -EINVAL if @update is malformed, -ESTALE if the generation of @update is old, or -EPROTO if
 * @update contradicts an earlier view. Sets *@reason on error.
 */
int vcs_view_check_update(const struct vcs_view *old,
			  const struct vcs_view_update *update, u64 incarnation,
			  const char **reason);

const struct vcs_member *vcs_view_find_incarnation(const struct vcs_view *view,
						   u64 incarnation);
/* Returns true if @view has a member with both this @nodeid and this @incarnation. */
bool vcs_view_has_incarnation(const struct vcs_view *view, u32 nodeid, u64 incarnation);

static inline u32 vcs_view_sum_votes(const struct vcs_view *view)
{
	const struct vcs_member *m;
	u32 votes = 0;

	vcs_view_for_each(m, view)
		votes += m->votes;
	return votes;
}

struct vcs_view *vcs_current_view_locked(struct vcs_cluster *cluster);
/* Returns true if @uuid and @generation identify the current view. */
bool vcs_view_is_current_locked(struct vcs_cluster *cluster,
				const struct vcs_uuid *uuid,
				u64 generation);

/*
 * Preallocates cluster->spare_view, with space for @nr_members plus some headroom. Call without
 * cluster.lock. Returns 0 or -ENOMEM. On failure, the existing spare view is kept.
 */
int vcs_view_prealloc_spare(struct vcs_cluster *cluster, u32 nr_members);
/*
 * Builds a view from @update and returns it. The memory for the view is taken from *@fresh or, if
 * that is NULL, from cluster->spare_view. Returns NULL if neither is usable.
 */
struct vcs_view *vcs_view_build_locked(struct vcs_cluster *cluster,
				       const struct vcs_view_update *update,
				       struct vcs_view **fresh);
/* Makes @new the current view. Returns the previous view, which the caller must put. */
struct vcs_view *vcs_view_replace_locked(struct vcs_cluster *cluster,
					 struct vcs_view *new);

#endif /* _VCS_VIEW_H */
