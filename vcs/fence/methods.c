// SPDX-License-Identifier: GPL-2.0-only
/* Module-wide setup of fencing: the workqueue and the built-in fence methods. */
#include <linux/workqueue.h>

#include "job.h"
#include "methods.h"
#include "upcall.h"

/* Fencing has its own workqueue, because blocked listener work may be waiting for a fence. */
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
