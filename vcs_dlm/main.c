// SPDX-License-Identifier: GPL-2.0-only
/*
 * vcs_dlm: the cluster manager of the kernel's DLM, implemented as a VCS consumer.
 *
 * The DLM serves one cluster at a time. A filesystem names its cluster, but a program cannot, so
 * the lockspaces of programs need the parameter "cluster".
 */
#define pr_fmt(fmt) KBUILD_MODNAME ": " fmt

#include <linux/module.h>
#include <linux/proc_fs.h>
#include <vcs_private.h>
#include <vcs_version.h>

#include "admit.h"
#include "configfs.h"
#include "lockspace.h"
#include "nodes.h"
#include "report.h"
#include "transport.h"

#define PROC_DIRECTORY	"fs/" KBUILD_MODNAME

/* Protects the next three. @cluster_in_use does not change while there is a lockspace. */
static DEFINE_MUTEX(cluster_lock);
static char chosen_cluster[VCS_NAME_MAX + 1];
static char cluster_in_use[VCS_NAME_MAX + 1];
static bool is_initialized;	/* the DLM can call this module before that */
static u32 local_nodeid;

static int cluster_param_set(const char *value, const struct kernel_param *param)
{
	char name[sizeof(chosen_cluster) + 1];
	int err = 0;

	if (strscpy(name, value, sizeof(name)) < 0)
		return -EINVAL;
	strreplace(name, '\n', '\0');
	if (*name && vcs_check_name(name))
		return -EINVAL;

	mutex_lock(&cluster_lock);
	if (*cluster_in_use && strcmp(name, cluster_in_use))
		err = -EBUSY;
	else
		strscpy(chosen_cluster, name, sizeof(chosen_cluster));
	configfs_tree_set_cluster(chosen_cluster);
	mutex_unlock(&cluster_lock);
	return err;
}

static int cluster_param_get(char *buffer, const struct kernel_param *param)
{
	return sysfs_emit(buffer, "%s\n", chosen_cluster);
}

static const struct kernel_param_ops cluster_param_ops = {
	.set = cluster_param_set,
	.get = cluster_param_get,
};

module_param_cb(cluster, &cluster_param_ops, NULL, 0644);
MODULE_PARM_DESC(cluster, "The only cluster to use; lvmlockd and libdlm need this");

/* Copy the name of the cluster for a new lockspace, which has asked for @wanted, to @name. */
static int choose_cluster_locked(const char *wanted, char name[VCS_NAME_MAX + 1])
{
	const char *fixed = *chosen_cluster ? chosen_cluster : cluster_in_use;

	if (!wanted && !*chosen_cluster) {
		pr_err("no cluster has been chosen for the lockspaces of programs; start vcs-dlmd@CLUSTER\n");
		return -ENOTCONN;
	}
	if (wanted && vcs_check_name(wanted)) {
		pr_err("the lock table names no valid cluster; correct it with tunegfs2\n");
		return -EBADR;
	}
	if (wanted && *fixed && strcmp(wanted, fixed)) {
		pr_err("the lock table names the cluster \"%s\", but the DLM serves \"%s\"; correct it with tunegfs2\n",
		       wanted, fixed);
		return -EBADR;
	}
	strscpy(name, wanted ?: fixed, VCS_NAME_MAX + 1);
	return 0;
}

static int vcs_dlm_admit(const char *wanted, const char *lockspace)
{
	char cluster[VCS_NAME_MAX + 1];
	int err;

	mutex_lock(&cluster_lock);
	err = is_initialized ? choose_cluster_locked(wanted, cluster) : -EUNATCH;
	mutex_unlock(&cluster_lock);
	return err ?: admit_run("--admit", cluster, lockspace);
}

static void forget_cluster(void)
{
	mutex_lock(&cluster_lock);
	*cluster_in_use = '\0';
	mutex_unlock(&cluster_lock);
}

static int vcs_dlm_open(const char *wanted, struct dlm_manager_node *local)
{
	int err;

	mutex_lock(&cluster_lock);
	err = choose_cluster_locked(wanted, cluster_in_use);
	mutex_unlock(&cluster_lock);
	err = err ?: nodes_join(cluster_in_use, &local_nodeid);
	if (err) {
		forget_cluster();
		return err;
	}
	configfs_tree_add_local_node(local_nodeid);
	local->nodeid = local_nodeid;
	strscpy(local->cluster, cluster_in_use, sizeof(local->cluster));
	return 0;
}

static void vcs_dlm_close(void)
{
	nodes_leave();
	configfs_tree_remove_local_node();
	forget_cluster();
}

static int vcs_dlm_join(dlm_lockspace_t *lockspace, const char *name, void **data)
{
	return lockspace_join(lockspace, name, cluster_in_use, local_nodeid, data);
}

#ifdef DLM_RELEASE_RECOVER
/*
 * Writes may still be in flight, so the locks must be kept until this node has been fenced. The
 * fixed GFS2 never gets here, because it panics for the same reason.
 */
static void vcs_dlm_fail(void *data)
{
	panic(KBUILD_MODNAME ": the user of a lockspace has failed\n");
}
#endif

static const struct dlm_manager_ops vcs_dlm_ops = {
	.owner = THIS_MODULE,
	.admit = vcs_dlm_admit,
	.open = vcs_dlm_open,
	.close = vcs_dlm_close,
	.join = vcs_dlm_join,
#ifdef DLM_RELEASE_RECOVER
	.fail = vcs_dlm_fail,
#endif
	.leave = lockspace_leave,
	.release = lockspace_release,
	.recovered = lockspace_on_recovered,
	.new_msg = transport_new_msg,
	.send_msg = transport_send_msg,
	.plock = lockspace_posix_lock,
	.user_recovering = lockspace_on_user_recovering,
	.check_disk = lockspace_check_disk,
};

static int __init vcs_dlm_init(void)
{
	struct proc_dir_entry *directory = proc_mkdir(PROC_DIRECTORY, NULL);
	int err = -ENOMEM;

	if (!directory)
		return err;
	if (proc_create_single("peers", 0444, directory, transport_show) &&
	    report_create_files(directory))
		err = dlm_register_manager(&vcs_dlm_ops);
	if (err == -EBUSY)
		pr_err("the DLM already has a cluster manager: stop dlm_controld, and remove /sys/kernel/config/dlm/cluster\n");
	if (!err) {
		err = configfs_tree_create();
		if (err)
			dlm_unregister_manager(&vcs_dlm_ops);
	}
	if (err) {
		remove_proc_subtree(PROC_DIRECTORY, NULL);
		report_exit();
	}

	mutex_lock(&cluster_lock);
	is_initialized = !err;
	mutex_unlock(&cluster_lock);
	return err;
}

static void __exit vcs_dlm_exit(void)
{
	configfs_tree_remove();
	dlm_unregister_manager(&vcs_dlm_ops);
	remove_proc_subtree(PROC_DIRECTORY, NULL);
	report_exit();
}

module_init(vcs_dlm_init);
module_exit(vcs_dlm_exit);
MODULE_DESCRIPTION("Virtual Cluster Switch: cluster manager for the DLM");
MODULE_LICENSE("GPL");
MODULE_VERSION(VCS_VERSION);
