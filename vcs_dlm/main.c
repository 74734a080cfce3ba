// SPDX-License-Identifier: GPL-2.0-only
/*
 * vcs_dlm: a cluster manager for the kernel's DLM, implemented as a VCS consumer.
 *
 * The first lockspace that is joined determines which cluster the DLM uses. For as long as the DLM
 * is in use, an observer tracks that cluster's view. The lockspaces' listeners cannot replace the
 * observer: the DLM shuts down its connections after the last lockspace has left, and must not wait
 * for a node that fails during the shutdown.
 *
 * Locking: the DLM serializes the operations open, close and join.
 */
#define pr_fmt(fmt) KBUILD_MODNAME ": " fmt

#include <linux/module.h>
#include <net/net_namespace.h>
#include <vcs_version.h>

#include "lockspace.h"
#include "nodes.h"

static char cluster_name[DLM_LOCKSPACE_LEN + 1];
static u32 local_nodeid;
static bool has_left_cluster;

static void observer_on_cluster_changed(struct vcs_listener *listener, bool quorate)
{
	lockspaces_remove_departed_nodes(listener);
}

static void observer_on_ended(struct vcs_listener *listener, int error)
{
	WRITE_ONCE(has_left_cluster, true);
	lockspaces_remove_departed_nodes(NULL);
}

static const struct vcs_listener_ops observer_ops = {
	.cluster_changed = observer_on_cluster_changed,
	.ended = observer_on_ended,
};

static struct vcs_listener observer = {
	.net = &init_net,
	.cluster = cluster_name,
	.name = KBUILD_MODNAME,
	.level = VCS_LEVEL_OBSERVER,
	.owner = THIS_MODULE,
	.ops = &observer_ops,
};

static int log_not_in_cluster_error(void)
{
	pr_err("this node is not a member of the cluster \"%s\" named in the lock table; join that cluster first\n",
	       cluster_name);
	return -ENOTCONN;
}

static int get_local_node(struct dlm_manager_node *local)
{
	const struct vcs_view *view = vcs_view_get(&observer);

	if (!view)
		return log_not_in_cluster_error();
	local_nodeid = view->local_nodeid;
	local->nodeid = local_nodeid;
	local->addr = vcs_view_member(view, local_nodeid)->addr;
	vcs_view_put(view);

	if (local->nodeid > 0 && local->addr.ss_family != AF_UNSPEC)
		return 0;
	pr_err("cannot start the DLM: this node needs an address and a node ID below 2^31; correct the nodelist\n");
	return -EADDRNOTAVAIL;
}

static void vcs_dlm_close(void)
{
	vcs_unregister_listener(&observer);
	/* No callback can run any more, so lockspaces_lock is not needed to serialize this call. */
	nodes_remove_departed(NULL);
}

static int vcs_dlm_open(const char *cluster, struct dlm_manager_node *local)
{
	int err;

	strscpy(cluster_name, cluster, sizeof(cluster_name));
	has_left_cluster = false;
	err = vcs_register_listener(&observer);
	if (err)
		return err == -EINVAL ? log_not_in_cluster_error() : err;
	err = get_local_node(local);
	if (err)
		vcs_dlm_close();
	return err;
}

static int vcs_dlm_join(dlm_lockspace_t *lockspace, const char *name, void **data)
{
	if (READ_ONCE(has_left_cluster))
		return log_not_in_cluster_error();
	return lockspace_join(lockspace, name, cluster_name, local_nodeid, data);
}

static const struct dlm_manager_ops vcs_dlm_ops = {
	.owner = THIS_MODULE,
	.open = vcs_dlm_open,
	.close = vcs_dlm_close,
	.join = vcs_dlm_join,
	.leave = lockspace_leave,
	.release = lockspace_release,
	.recovered = lockspace_on_recovered,
	.plock = lockspace_posix_lock,
	.user_state = lockspace_on_fs_state_change,
};

static int __init vcs_dlm_init(void)
{
	int err = dlm_register_manager(&vcs_dlm_ops);

	if (err == -EBUSY)
		pr_err("the DLM already has a cluster manager: stop vcs-dlmd or dlm_controld, and remove /sys/kernel/config/dlm/cluster\n");
	return err;
}

static void __exit vcs_dlm_exit(void)
{
	dlm_unregister_manager(&vcs_dlm_ops);
}

module_init(vcs_dlm_init);
module_exit(vcs_dlm_exit);
MODULE_DESCRIPTION("Virtual Cluster Switch: cluster manager for the DLM (experimental)");
MODULE_LICENSE("GPL");
MODULE_VERSION(VCS_VERSION);
