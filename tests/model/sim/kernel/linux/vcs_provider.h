/* SPDX-License-Identifier: GPL-2.0-only */
/* The kernel definitions that the core's group and fence code needs to compile in user space. */
#ifndef _SIM_VCS_PROVIDER_H
#define _SIM_VCS_PROVIDER_H

#include "cman_plugin/proto/portability.h"

#define VCS_MEMBERS_MAX 64
#define U64_MAX (~0ULL)
#define fallthrough __attribute__((fallthrough))

struct vcs_view {
	u64 generation;
	u32 nr_members;
	const struct vcs_member *members;
};

#define vcs_view_for_each(m, view)					\
	for ((m) = (view)->members;					\
	     (m) < (view)->members + (view)->nr_members; (m)++)

static inline const struct vcs_member *
vcs_view_member(const struct vcs_view *view, u32 nodeid)
{
	const struct vcs_member *m;

	vcs_view_for_each(m, view)
		if (m->nodeid == nodeid)
			return m;
	return NULL;
}

#endif /* _SIM_VCS_PROVIDER_H */
