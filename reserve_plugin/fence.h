/* SPDX-License-Identifier: GPL-2.0-only */
/* Fences of other nodes; see fence.c. */
#ifndef RESERVE_FENCE_H
#define RESERVE_FENCE_H

#include "reserve.h"

/* Ops of the method. */
int reserve_fence_begin(struct vcs_fence_request *request);
void reserve_fence_cancel(struct vcs_fence_request *request);
bool reserve_fence_ready(struct vcs_cluster *cluster);

/* One step on a path that has the key. 0; -ENODATA none is due; else it has failed. */
int reserve_fence_step_relock(struct reserve_path *path);
void reserve_fence_stop(void);

#endif
