// SPDX-License-Identifier: GPL-2.0-only
/*
 * Module and network namespace initialization.
 *
 * The core registers as a pernet device, so that its namespace exit handler runs before the network
 * devices are removed. A provider can therefore still send its leave message during namespace exit.
 * Every active cluster pins this module. Work items that outlive their cluster are flushed when the
 * workqueues are destroyed.
 */
#include <linux/module.h>
#include <vcs_version.h>

#include "admin/netlink.h"
#include "admin/notify.h"
#include "admin/sysfs.h"
#include "core/incarnation.h"
#include "core/workqueue.h"
#include "fence/methods.h"
#include "membership/leave.h"
#include "membership/pm.h"

static int __net_init vcs_net_init(struct net *net)
{
	struct vcs_net *vn = vcs_net(net);

	mutex_init(&vn->lock);
	mutex_init(&vn->event_lock);
	INIT_LIST_HEAD(&vn->clusters);
	INIT_LIST_HEAD(&vn->ended);
	return vcs_sysfs_net_add(net);
}

static void __net_exit vcs_net_pre_exit(struct net *net)
{
	vcs_clusters_net_pre_exit(vcs_net(net));
}

static void __net_exit vcs_net_exit(struct net *net)
{
	vcs_clusters_net_exit(vcs_net(net));
	vcs_sysfs_net_del(net);
}

static struct pernet_operations vcs_net_ops = {
	.init = vcs_net_init,
	.pre_exit = vcs_net_pre_exit,
	.exit = vcs_net_exit,
	.id = &vcs_net_id,
	.size = sizeof(struct vcs_net),
};

static int __init vcs_module_init(void)
{
	int err;

	vcs_incarnation_tracking_reset();
	err = vcs_workqueues_init();
	if (err)
		return err;
	err = vcs_notify_init();
	if (err)
		goto err_workqueues;
	err = register_pernet_device(&vcs_net_ops);
	if (err)
		goto err_notify;
	err = vcs_fence_methods_init();
	if (err)
		goto err_pernet;
	err = vcs_pm_init();
	if (err)
		goto err_methods;
	err = vcs_netlink_init();
	if (err)
		goto err_pm;
	return 0;

err_pm:
	vcs_pm_exit();
err_methods:
	vcs_fence_methods_exit();
err_pernet:
	unregister_pernet_device(&vcs_net_ops);
err_notify:
	vcs_notify_exit();
err_workqueues:
	vcs_workqueues_exit();
	return err;
}

static void __exit vcs_module_exit(void)
{
	vcs_netlink_exit();
	vcs_pm_exit();
	vcs_fence_methods_exit();
	unregister_pernet_device(&vcs_net_ops);
	vcs_notify_exit();
	vcs_workqueues_exit();
	rcu_barrier();
}

module_init(vcs_module_init);
module_exit(vcs_module_exit);
MODULE_DESCRIPTION("Virtual Cluster Switch");
MODULE_LICENSE("GPL");
MODULE_VERSION(VCS_VERSION);
