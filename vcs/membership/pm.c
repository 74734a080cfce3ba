// SPDX-License-Identifier: GPL-2.0-only
/*
 * Notifiers for reboot, suspend, and VM restore or cloning. The notifiers apply to all clusters,
 * regardless of the provider.
 *
 * Locking: net_rwsem protects the list of namespaces, and vcs_net.lock protects each namespace's
 * clusters. Neither lock is held while waiting for a leave.
 */
#define pr_fmt(fmt) KBUILD_MODNAME ": " fmt

#include <kunit/visibility.h>
#include <linux/notifier.h>
#include <linux/random.h>
#include <linux/reboot.h>
#include <linux/rtnetlink.h>
#include <linux/suspend.h>

#include "leave.h"
#include "pm.h"

#define REBOOT_LEAVE_TIMEOUT_MS	1000

typedef void (*cluster_fn)(struct vcs_cluster *cluster, void *arg);

static void for_all_clusters(cluster_fn fn, void *arg)
{
	struct vcs_cluster *cluster;
	struct vcs_net *vn;
	struct net *net;

	down_read(&net_rwsem);
	for_each_net(net) {
		vn = vcs_net(net);
		mutex_lock(&vn->lock);
		list_for_each_entry(cluster, &vn->clusters, node)
			fn(cluster, arg);
		mutex_unlock(&vn->lock);
	}
	up_read(&net_rwsem);
}

/*
 * Starts leaving @cluster, and makes the reboot wait for the leave. If a leave is already in
 * progress (-ESHUTDOWN), the reboot waits for that leave.
 */
static void request_leave_for_reboot(struct vcs_cluster *cluster, void *arg)
{
	int err;

	if (!vcs_reboot_blocker_add(cluster))
		return;
	err = vcs_cluster_leave(cluster, false);
	if (err && err != -ESHUTDOWN)
		vcs_reboot_blocker_del(cluster);
}

/*
 * Before a reboot, cleanly leave each cluster that has no stateful listeners. Stay in the other
 * clusters: a stateful listener may do I/O until the host stops, so the other members must treat
 * the reboot as a failure.
 */
static int reboot_notify(struct notifier_block *nb, unsigned long action, void *data)
{
	for_all_clusters(request_leave_for_reboot, NULL);
	vcs_wait_for_reboot_blockers(REBOOT_LEAVE_TIMEOUT_MS);
	return NOTIFY_DONE;
}

VISIBLE_IF_KUNIT struct notifier_block vcs_reboot_notifier = {
	.notifier_call = reboot_notify,
	.priority = INT_MAX,	/* run before the network goes down */
};
EXPORT_SYMBOL_IF_KUNIT(vcs_reboot_notifier);

static void veto_suspend_if_in_use(struct vcs_cluster *cluster, void *arg)
{
	bool *stateful = arg;

	if (!vcs_has_stateful_listeners(cluster))
		return;
	*stateful = true;
	pr_warn_ratelimited("cluster %s is in use; refusing to suspend, hibernate or restore\n",
			    cluster->name);
}

/* Vetoes suspend while there are stateful listeners, because a suspended node would be fenced. */
static int suspend_notify(struct notifier_block *nb, unsigned long action, void *data)
{
	bool stateful = false;

	/* Also veto restoring a hibernation image, which replaces the running kernel. */
	if (action == PM_SUSPEND_PREPARE || action == PM_HIBERNATION_PREPARE ||
	    action == PM_RESTORE_PREPARE)
		for_all_clusters(veto_suspend_if_in_use, &stateful);
	return notifier_from_errno(stateful ? -EBUSY : 0);
}

VISIBLE_IF_KUNIT struct notifier_block vcs_suspend_notifier = {
	.notifier_call = suspend_notify,
};
EXPORT_SYMBOL_IF_KUNIT(vcs_suspend_notifier);

static void evict_after_vmfork(struct vcs_cluster *cluster, void *arg)
{
	mutex_lock(&cluster->lock);
	vcs_evict_after_vmfork_locked(cluster);
	mutex_unlock(&cluster->lock);
}

/*
 * Called after this VM was restored from a snapshot or cloned. Evicts this node from all clusters,
 * because the original VM may still be running or may have been fenced (safety.rst, S6). Eviction
 * cannot stop writes that were already queued or issued; only a storage reservation blocks them.
 */
static int vmfork_notify(struct notifier_block *nb, unsigned long action, void *data)
{
	vcs_incarnation_tracking_reset();
	for_all_clusters(evict_after_vmfork, NULL);
	return NOTIFY_DONE;
}

VISIBLE_IF_KUNIT struct notifier_block vcs_vmfork_notifier = {
	.notifier_call = vmfork_notify,
};
EXPORT_SYMBOL_IF_KUNIT(vcs_vmfork_notifier);

int vcs_pm_init(void)
{
	int err;

	err = register_reboot_notifier(&vcs_reboot_notifier);
	if (err)
		return err;
	err = register_pm_notifier(&vcs_suspend_notifier);
	if (err)
		goto unregister_reboot;
	/* The vmfork notifier is called only in kernels with CONFIG_VMGENID. */
	err = register_random_vmfork_notifier(&vcs_vmfork_notifier);
	if (err)
		goto unregister_pm;
	return 0;

unregister_pm:
	unregister_pm_notifier(&vcs_suspend_notifier);
unregister_reboot:
	unregister_reboot_notifier(&vcs_reboot_notifier);
	return err;
}

void vcs_pm_exit(void)
{
	unregister_random_vmfork_notifier(&vcs_vmfork_notifier);
	unregister_pm_notifier(&vcs_suspend_notifier);
	unregister_reboot_notifier(&vcs_reboot_notifier);
}
