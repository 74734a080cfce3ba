/* SPDX-License-Identifier: GPL-2.0-only */
/* Fence operations that the local node executes as the fence actor. */
#ifndef _VCS_FENCE_ACTOR_H
#define _VCS_FENCE_ACTOR_H

#include "priv.h"

void vcs_fence_actor_init(struct vcs_fencing *fencing);
/* Return this node's fence operation against the given incarnation of @nodeid, or NULL. */
struct vcs_fence_op *vcs_fence_op_find(struct vcs_fencing *fencing,
				       u32 nodeid, u64 incarnation);
/* True if a local fence operation against @nodeid is running, even if its attempt has timed out. */
bool vcs_fence_op_is_running(struct vcs_fencing *fencing, u32 nodeid);

#endif /* _VCS_FENCE_ACTOR_H */
