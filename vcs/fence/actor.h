/* SPDX-License-Identifier: GPL-2.0-only */
/* What this node does about the table of fences; see actor.c. */
#ifndef _VCS_FENCE_ACTOR_H
#define _VCS_FENCE_ACTOR_H

#include "priv.h"

void vcs_fence_actor_init(struct vcs_fencing *fencing);
/* What this node has under way for an incarnation; NULL: nothing. */
struct vcs_fence_op *vcs_fence_op_find(struct vcs_fencing *fencing,
				       u32 nodeid, u64 incarnation);
/* Does an attempt of this node run, though its turn may be over? */
bool vcs_fence_op_busy(struct vcs_fencing *fencing, u32 nodeid);

#endif /* _VCS_FENCE_ACTOR_H */
