/* SPDX-License-Identifier: GPL-2.0-only */
/* Fencing of other nodes by preempting their reservation keys. */
#ifndef RESERVE_FENCE_H
#define RESERVE_FENCE_H

#include "reserve.h"

/* Work item that completes fence requests. It requeues itself while any request is pending. */
extern struct delayed_work reserve_fence_work;

/* Callbacks of struct vcs_fence_method. */
int reserve_fence_begin(struct vcs_fence_request *request);
void reserve_fence_cancel(struct vcs_fence_request *request);
bool reserve_fence_is_ready(struct vcs_cluster *cluster);

/*
 * Send READ KEYS and, if needed, PREEMPT AND ABORT for a pending fence request. The worker's path
 * must be usable. Returns 0, -ENODATA if there is nothing to send, or another errno.
 */
int reserve_try_preempt_relock(struct reserve_worker *worker);

#endif
