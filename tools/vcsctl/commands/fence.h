/* SPDX-License-Identifier: GPL-2.0-only */
/* What "vcsctl fence test" shares with "vcsctl fence node". */
#ifndef VCSCTL_FENCE_H
#define VCSCTL_FENCE_H

#include "vcsctl/model/query.h"

#define NODE_HINT	"specify a node by name, address or ID"

/* Fence @nodeid in ctl->cluster, or only its incarnation @member. Returns an exit code. */
[[nodiscard]] int send_fence_request(struct vcsctl *ctl, uint32_t nodeid,
				     const struct member_info *member, const char *reason);

#endif
