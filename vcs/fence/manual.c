// SPDX-License-Identifier: GPL-2.0-only
/*
 * The fence method "manual".
 *
 * The manual method comes last in a cluster's method list. The method logs instructions for the
 * administrator and times out quickly, so that the fence is retried with the other methods and on
 * the other members. The manual method never succeeds by itself: VCS_CMD_FENCE_CONFIRM completes
 * the fence, whether or not the method is running.
 */
#include <linux/module.h>

#include "job.h"
#include "methods.h"

#define MANUAL_TIMEOUT_MS	1000

static int manual_fence_begin(struct vcs_fence_request *request)
{
	vcs_log(request->cluster, VCS_LOG_FENCE_ATTEMPT, request->nodeid,
		request->incarnation,
		"verify that the node is powered off, then run \"vcsctl fence confirm\"");
	request->timeout_ms = MANUAL_TIMEOUT_MS;
	return 0;
}

static void manual_fence_cancel(struct vcs_fence_request *request)
{
}

/* Never ready: this method cannot fence by itself, so it must not make this node a fence actor. */
static bool manual_method_is_ready(struct vcs_cluster *cluster)
{
	return false;
}

struct vcs_fence_method vcs_fence_manual = {
	.name = "manual",
	.owner = THIS_MODULE,
	.begin = manual_fence_begin,
	.cancel = manual_fence_cancel,
	.ready = manual_method_is_ready,
	.handles_delay = true,
};
