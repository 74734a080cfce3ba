// SPDX-License-Identifier: GPL-2.0-only
/*
 * An observer that timestamps its callbacks for each view change. Reading its debugfs file blocks
 * until the next finish(), and returns a struct bench_change. The callbacks never wait for the
 * reader.
 *
 * Locking: lock gives the reader a consistent copy of the change.
 */
#include <linux/debugfs.h>
#include <linux/ktime.h>
#include <linux/module.h>
#include <linux/nsproxy.h>
#include <linux/sched.h>
#include <linux/spinlock.h>
#include <linux/uaccess.h>
#include <linux/vcs.h>
#include <linux/wait.h>

#include "change.h"

static char *cluster_name;
module_param_named(cluster, cluster_name, charp, 0444);
MODULE_PARM_DESC(cluster, "name of the cluster");

static DEFINE_SPINLOCK(lock);
static DECLARE_WAIT_QUEUE_HEAD(finished);
static struct bench_change change;	/* protected by lock */
static bool fresh;			/* not read yet; protected by lock */
static struct vcs_cluster *cluster;
static struct dentry *file;

static int bench_stop(struct vcs_listener *listener)
{
	spin_lock(&lock);
	change.stop_ns = ktime_get_ns();
	spin_unlock(&lock);
	return 0;
}

static int bench_start(struct vcs_listener *listener,
		       const struct vcs_change *info)
{
	spin_lock(&lock);
	change.generation = info->view->generation;
	change.start_ns = ktime_get_ns();
	spin_unlock(&lock);
	return 0;
}

static void bench_finish(struct vcs_listener *listener, u64 recovery_seq)
{
	spin_lock(&lock);
	change.finish_ns = ktime_get_ns();
	fresh = true;
	spin_unlock(&lock);
	wake_up_interruptible(&finished);
}

static const struct vcs_listener_ops bench_ops = {
	.stop = bench_stop,
	.start = bench_start,
	.finish = bench_finish,
};

static struct vcs_listener bench_listener = {
	.name = "bench",
	.level = VCS_LEVEL_OBSERVER,
	.owner = THIS_MODULE,
	.ops = &bench_ops,
};

static bool change_fetch(struct bench_change *to)
{
	bool taken;

	spin_lock(&lock);
	taken = fresh;
	fresh = false;
	*to = change;
	spin_unlock(&lock);
	return taken;
}

static ssize_t changes_read(struct file *f, char __user *buf, size_t len,
			    loff_t *pos)
{
	struct bench_change next;

	if (len < sizeof(next))
		return -EINVAL;
	if (wait_event_interruptible(finished, change_fetch(&next)))
		return -ERESTARTSYS;
	return copy_to_user(buf, &next, sizeof(next)) ? -EFAULT : sizeof(next);
}

static const struct file_operations changes_fops = {
	.owner = THIS_MODULE,
	.open = simple_open,
	.read = changes_read,
};

static int __init bench_init(void)
{
	int err;

	if (!cluster_name)
		return -EINVAL;
	cluster = vcs_cluster_get(current->nsproxy->net_ns, cluster_name);
	if (!cluster)
		return -ENOENT;
	file = debugfs_create_file(KBUILD_MODNAME, 0400, NULL, NULL,
				   &changes_fops);
	err = vcs_register_listener(cluster, &bench_listener);
	if (!err)
		return 0;
	debugfs_remove(file);
	vcs_cluster_put(cluster);
	return err;
}
module_init(bench_init);

static void __exit bench_exit(void)
{
	vcs_unregister_listener(&bench_listener);
	debugfs_remove(file);
	vcs_cluster_put(cluster);
}
module_exit(bench_exit);

MODULE_DESCRIPTION("Virtual Cluster Switch: listener latency benchmark");
MODULE_LICENSE("GPL");
