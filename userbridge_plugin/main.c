// SPDX-License-Identifier: GPL-2.0-only
/*
 * The provider "userbridge": provider ops and module initialization. The only op that waits for the
 * daemon is leave(), which waits for less than two seconds.
 *
 * The netlink family is registered before the provider, so that the family is available as soon as
 * a cluster can exist. Registering the family cannot deadlock on the generic netlink locks, because
 * the core loads this module from a work item, never from a netlink handler.
 */
#include <linux/module.h>
#include <linux/netlink.h>
#include <linux/notifier.h>
#include <linux/seq_file.h>
#include <linux/suspend.h>
#include <vcs_version.h>

#include "bridge.h"

static int bridge_join(struct vcs_cluster *cluster,
		       const struct vcs_join_args *args)
{
	if (args->key) {
		vcs_join_failed(cluster, -EINVAL,
				"userbridge does not accept a cluster key; the daemon handles authentication");
		return -EINVAL;
	}
	vcs_report_waiting(cluster,
			   "waiting for the first view from the membership daemon; check the daemon's status and log");
	return ub_bridge_start(cluster, args->options);
}

static void bridge_leave(struct vcs_cluster *cluster, enum vcs_leave_how how)
{
	ub_bridge_stop(vcs_provider_data(cluster), how);
}

static int bridge_submit_msg(struct vcs_cluster *cluster, const void *data,
			     size_t len)
{
	struct ub_bridge *bridge = vcs_provider_data(cluster);
	int err;

	mutex_lock(&bridge->lock);
	err = ub_queue_submit_request(&bridge->state, data, len);
	ub_send_requests_locked(bridge);
	mutex_unlock(&bridge->lock);
	return err;
}

static void bridge_report_fence_result(struct vcs_cluster *cluster, u64 cookie,
				       enum vcs_fence_result result)
{
	struct ub_bridge *bridge = vcs_provider_data(cluster);

	mutex_lock(&bridge->lock);
	ub_queue_fence_result(&bridge->state, cookie, result);
	ub_send_requests_locked(bridge);
	mutex_unlock(&bridge->lock);
}

static void bridge_show_status(struct vcs_cluster *cluster, struct seq_file *seq)
{
	struct ub_bridge *bridge = vcs_provider_data(cluster);
	const struct ub_state *state = &bridge->state;
	u64 now = ub_now_ms();

	mutex_lock(&bridge->lock);
	seq_printf(seq, "owner: %u\n", bridge->portid);
	seq_printf(seq, "deadline_ms: %u\n", state->deadline_ms);
	seq_printf(seq, "suspended: %d\n", state->suspended);
	seq_printf(seq, "grace_left_ms: %llu\n", ub_grace_left_ms(state, now));
	seq_printf(seq, "position: %llu\n", state->position);
	seq_printf(seq, "pending: %u\n", ub_nr_pending_requests(state));
	mutex_unlock(&bridge->lock);
}

static const struct vcs_provider_ops bridge_ops = {
	.join = bridge_join,
	.leave = bridge_leave,
	.submit = bridge_submit_msg,
	.fenced = bridge_report_fence_result,
	.show = bridge_show_status,
};

static struct vcs_provider bridge_provider = {
	.name = "userbridge",
	.owner = THIS_MODULE,
	.features = VCS_FEATURE_AGREED_MSGS | VCS_FEATURE_PREQUORUM_FENCE,
	.ops = &bridge_ops,
};

static int bridge_on_socket_release(struct notifier_block *nb, unsigned long event,
				    void *data)
{
	const struct netlink_notify *notify = data;

	if (event == NETLINK_URELEASE && notify->protocol == NETLINK_GENERIC)
		ub_bridges_disconnect_closed_sockets(notify->net);
	return NOTIFY_DONE;
}

static struct notifier_block netlink_notifier = {
	.notifier_call = bridge_on_socket_release,
};

/* Recheck the deadlines on system resume, because a deadline may have passed during suspend. */
static int bridge_pm_notify(struct notifier_block *nb, unsigned long action,
			    void *data)
{
	if (action == PM_POST_SUSPEND || action == PM_POST_HIBERNATION)
		ub_bridges_reschedule_ticks();
	return NOTIFY_DONE;
}

static struct notifier_block suspend_notifier = {
	.notifier_call = bridge_pm_notify,
};

static int __init userbridge_init(void)
{
	int err;

	ub_wq = alloc_workqueue("vcs_userbridge",
				WQ_UNBOUND | WQ_MEM_RECLAIM | WQ_HIGHPRI, 0);
	if (!ub_wq)
		return -ENOMEM;
	err = netlink_register_notifier(&netlink_notifier);
	if (err)
		goto destroy_wq;
	err = register_pm_notifier(&suspend_notifier);
	if (err)
		goto unregister_notifier;
	err = genl_register_family(&ub_genl_family);
	if (err)
		goto unregister_pm;
	err = vcs_register_provider(&bridge_provider);
	if (err)
		goto unregister_family;
	return 0;

unregister_family:
	genl_unregister_family(&ub_genl_family);
unregister_pm:
	unregister_pm_notifier(&suspend_notifier);
unregister_notifier:
	netlink_unregister_notifier(&netlink_notifier);
destroy_wq:
	destroy_workqueue(ub_wq);
	return err;
}

static void __exit userbridge_exit(void)
{
	/* No clusters remain, because each cluster holds a reference on this module. */
	vcs_unregister_provider(&bridge_provider);
	genl_unregister_family(&ub_genl_family);
	unregister_pm_notifier(&suspend_notifier);
	netlink_unregister_notifier(&netlink_notifier);
	destroy_workqueue(ub_wq);
}

module_init(userbridge_init);
module_exit(userbridge_exit);
MODULE_DESCRIPTION("Virtual Cluster Switch: bridge to a user-space membership daemon");
MODULE_LICENSE("GPL");
MODULE_VERSION(VCS_VERSION);
MODULE_ALIAS_VCS_PROVIDER("userbridge");
MODULE_ALIAS_GENL_FAMILY(VCS_UB_GENL_NAME);
