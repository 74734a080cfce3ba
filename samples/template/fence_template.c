// SPDX-License-Identifier: GPL-2.0-only
/*
 * A minimal fence method that always fails. Copy it to start your own.
 *
 * - begin() starts an attempt and returns. Report the result exactly once with vcs_fence_done(),
 *   from any context, even from within begin().
 * - VCS_FENCE_SUCCESS guarantees that the target can no longer do I/O; other nodes will then write
 *   to the storage that the target was using. If in doubt, report VCS_FENCE_FAILED or
 *   VCS_FENCE_UNKNOWN.
 * - cancel() aborts an attempt that has no result yet. After cancel() returns, the method must not
 *   access the request.
 *
 * Joining with fence=template+... selects this method and autoloads the module.
 */
#include <linux/module.h>
#include <linux/vcs_fence.h>

static int template_begin(struct vcs_fence_request *request)
{
	vcs_fence_done(request, VCS_FENCE_FAILED, "this template does not implement fencing");
	return 0;
}

/* begin() completes every attempt, so there is nothing to cancel. */
static void template_cancel(struct vcs_fence_request *request)
{
}

static struct vcs_fence_method template_method = {
	.name = "template",
	.owner = THIS_MODULE,
	.begin = template_begin,
	.cancel = template_cancel,
};

static int __init template_init(void)
{
	return vcs_register_fence_method(&template_method);
}
module_init(template_init);

static void __exit template_exit(void)
{
	vcs_unregister_fence_method(&template_method);
}
module_exit(template_exit);

MODULE_DESCRIPTION("Virtual Cluster Switch: fence method template");
MODULE_LICENSE("GPL");
MODULE_ALIAS_VCS_FENCE("template");
