// SPDX-License-Identifier: GPL-2.0-only
/*
 * The fence method "reserve". Surviving nodes revoke a failed node's access to the shared disks by
 * preempting its persistent reservation key. A watchdog-backed lease determines when the failed
 * node has stopped. See reserve.h for an overview of the data structures.
 */
#include <linux/module.h>
#include <scsi/scsi_driver.h>
#include <vcs_version.h>

#include "context.h"
#include "device.h"
#include "fence.h"
#include "lease.h"
#include "register.h"

static struct vcs_fence_method reserve_method = {
	.name = "reserve",
	.owner = THIS_MODULE,
	.begin = reserve_fence_begin,
	.cancel = reserve_fence_cancel,
	.ready = reserve_fence_is_ready,
	.unfence = reserve_unfence,
	.update_disks = reserve_update_disks,
	.unfence_end = reserve_unfence_end,
	.resolves_race = true,
	.handles_delay = true,
};

static int __init reserve_init(void)
{
	int err = -ENOMEM;

	/* Allow maximum concurrency, because all path workers may block at the same time. */
	reserve_wq = alloc_workqueue("vcs_reserve", WQ_UNBOUND | WQ_MEM_RECLAIM | WQ_HIGHPRI,
				     WQ_MAX_ACTIVE);
	if (!reserve_wq)
		return -ENOMEM;
	reserve_timer_wq = alloc_ordered_workqueue("vcs_lease", WQ_MEM_RECLAIM | WQ_HIGHPRI);
	if (!reserve_timer_wq)
		goto destroy_wq;
	err = scsi_register_interface(&reserve_scsi_interface);
	if (err)
		goto destroy_timer_wq;
	err = misc_register(&reserve_device);
	if (err)
		goto unregister_interface;
	err = vcs_register_fence_method(&reserve_method);
	if (err)
		goto deregister_device;
	return 0;

deregister_device:
	misc_deregister(&reserve_device);
unregister_interface:
	scsi_unregister_interface(&reserve_scsi_interface);
destroy_timer_wq:
	destroy_workqueue(reserve_timer_wq);
destroy_wq:
	destroy_workqueue(reserve_wq);
	return err;
}

static void __exit reserve_exit(void)
{
	misc_deregister(&reserve_device);
	vcs_unregister_fence_method(&reserve_method);
	scsi_unregister_interface(&reserve_scsi_interface);
	destroy_workqueue(reserve_wq);
	cancel_delayed_work_sync(&reserve_lease_work);
	cancel_delayed_work_sync(&reserve_fence_work);
	destroy_workqueue(reserve_timer_wq);
}

module_init(reserve_init);
module_exit(reserve_exit);

MODULE_DESCRIPTION("Virtual Cluster Switch: fencing by SCSI and NVMe reservations");
MODULE_LICENSE("GPL");
MODULE_VERSION(VCS_VERSION);
MODULE_ALIAS_VCS_FENCE("reserve");
