// SPDX-License-Identifier: GPL-2.0-only
/*
 * Module-wide setup of fencing, and the fence method "manual".
 *
 * The manual method comes last in a cluster's method list. It logs instructions for the
 * administrator and times out quickly, so that the other methods and members are retried. It never
 * succeeds by itself: VCS_CMD_FENCE_CONFIRM completes the fence, whether or not the method is
 * running.
 */
#include <linux/module.h>
#include <linux/workqueue.h>

#include "job.h"
#include "methods.h"
#include "upcall.h"

#define MANUAL_TIMEOUT_MS	1000

static int manual_begin(struct vcs_fence_request *request)
{
	vcs_log(request->cluster, VCS_LOG_FENCE_ATTEMPT, request->nodeid,
		request->incarnation,
		"verify that the node is powered off, then run: vcsctl confirm %s %u",
		vcs_cluster_name(request->cluster), request->nodeid);
	request->timeout_ms = MANUAL_TIMEOUT_MS;
	return 0;
}

static void manual_cancel(struct vcs_fence_request *request)
{
}

/* Never report this method as ready, because a manual confirmation needs no fence actor. */
static bool manual_ready(struct vcs_cluster *cluster)
{
	return false;
}

static struct vcs_fence_method vcs_fence_manual = {
	.name = "manual",
	.owner = THIS_MODULE,
	.api = VCS_PROVIDER_API,
	.size = sizeof(struct vcs_fence_method),
	.begin = manual_begin,
	.cancel = manual_cancel,
	.ready = manual_ready,
	.handles_delay = true,
};

/* Separate from the listeners' workqueue, because a blocked listener may be waiting for a fence. */
struct workqueue_struct *vcs_fence_wq;

int vcs_fence_methods_init(void)
{
	int err;

	vcs_fence_wq = alloc_workqueue("vcs_fence",
				       WQ_UNBOUND | WQ_MEM_RECLAIM |
				       WQ_HIGHPRI, 0);
	if (!vcs_fence_wq)
		return -ENOMEM;
	err = vcs_fence_upcall_init();
	if (err)
		goto destroy_wq;
	err = vcs_register_fence_method(&vcs_fence_upcall);
	if (err)
		goto stop_upcall;
	err = vcs_register_fence_method(&vcs_fence_manual);
	if (err)
		goto unregister_upcall;
	return 0;

unregister_upcall:
	vcs_unregister_fence_method(&vcs_fence_upcall);
stop_upcall:
	vcs_fence_upcall_exit();
destroy_wq:
	destroy_workqueue(vcs_fence_wq);
	return err;
}

void vcs_fence_methods_exit(void)
{
	vcs_unregister_fence_method(&vcs_fence_manual);
	vcs_unregister_fence_method(&vcs_fence_upcall);
	vcs_fence_upcall_exit();
	destroy_workqueue(vcs_fence_wq);
}
