/* SPDX-License-Identifier: GPL-2.0-only */
/* Views: making them, judging them, replacing one by the next. */
#ifndef _VCS_VIEW_H
#define _VCS_VIEW_H

#include <linux/vcs_provider.h>

/* Rounds of groups are counted within a generation: see vcs_first_recovery_seq(). */
#define VCS_GENERATION_MAX	((u64)U32_MAX)

/* With room for @nr_members; all else zero. NULL: no memory. */
struct vcs_view *vcs_view_alloc(u32 nr_members);

/*
 * Is @update one that may follow @old (NULL: none yet)? -EINVAL malformed,
 * -ESTALE an old generation, -EPROTO it contradicts what was published. *@reason
 * is set with each.
 */
int vcs_view_check(const struct vcs_view *old,
		   const struct vcs_view_update *update, u64 incarnation,
		   const char **reason);

const struct vcs_member *vcs_view_incarnation(const struct vcs_view *view,
					      u64 incarnation);
/* Is exactly this incarnation of this node a member? */
bool vcs_view_has(const struct vcs_view *view, u32 nodeid, u64 incarnation);

/* Of all members together. */
static inline u32 vcs_view_votes(const struct vcs_view *view)
{
	const struct vcs_member *m;
	u32 votes = 0;

	vcs_view_for_each(m, view)
		votes += m->votes;
	return votes;
}

struct vcs_view *vcs_view_locked(struct vcs_cluster *cluster);
/* Is the view of this lifetime and generation the one that holds? */
bool vcs_view_is_current_locked(struct vcs_cluster *cluster,
				const struct vcs_uuid *uuid,
				u64 generation);

/*
 * Room for the next view and some more, to be used without memory; without
 * cluster.lock. 0, or -ENOMEM with the old reserve.
 */
int vcs_view_reserve(struct vcs_cluster *cluster, u32 nr_members);
/* A view filled from @update: @fresh, or the reserve, or NULL. */
struct vcs_view *vcs_view_build_locked(struct vcs_cluster *cluster,
				       const struct vcs_view_update *update,
				       struct vcs_view **fresh);
/* Makes @new current; returns the old one, whose reference is the caller's. */
struct vcs_view *vcs_view_replace_locked(struct vcs_cluster *cluster,
					 struct vcs_view *new);

#endif /* _VCS_VIEW_H */
