// SPDX-License-Identifier: GPL-2.0-only
/*
 * An observer that timestamps each view change. Reading the module's debugfs file blocks until the
 * next view, and returns a struct bench_change. The callback never waits for the reader.
 *
 * Locking: @lock protects @change and @fresh, so that the reader gets a consistent copy.
 */
#include <linux/debugfs.h>
#include <linux/ktime.h>
#include <linux/module.h>
#include <linux/spinlock.h>
#include <linux/uaccess.h>
#include <linux/vcs.h>
#include <linux/wait.h>
#include <net/net_namespace.h>

#include "change.h"

static char *cluster_name;
module_param_named(cluster, cluster_name, charp, 0444);
MODULE_PARM_DESC(cluster, "name of the cluster");

static DEFINE_SPINLOCK(lock);
static DECLARE_WAIT_QUEUE_HEAD(changed);
static struct bench_change change;	/* protected by lock */
static bool fresh;			/* not read yet; protected by lock */
static struct dentry *file;

static void bench_cluster_changed(struct vcs_listener *listener, bool quorate)
{
	const struct vcs_view *view = vcs_view_get(listener);

	spin_lock(&lock);
	if (change.generation != view->generation) {
		change.generation = view->generation;
		change.notified_ns = ktime_get_ns();
		fresh = true;
	}
	spin_unlock(&lock);
	vcs_view_put(view);
	wake_up_interruptible(&changed);
}

/* Nothing to do: the bridge already notifies viewbench when the node leaves the cluster. */
static void bench_ended(struct vcs_listener *listener, int error)
{
}

static const struct vcs_listener_ops bench_ops = {
	.cluster_changed = bench_cluster_changed,
	.ended = bench_ended,
};

static struct vcs_listener bench_listener = {
	.net = &init_net,
	.name = "bench",
	.level = VCS_LEVEL_OBSERVER,
	.owner = THIS_MODULE,
	.ops = &bench_ops,
};

static bool fetch_unread_change(struct bench_change *to)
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
	if (wait_event_interruptible(changed, fetch_unread_change(&next)))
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

	bench_listener.cluster = cluster_name;
	err = vcs_register_listener(&bench_listener);
	if (err)
		return err;
	file = debugfs_create_file(KBUILD_MODNAME, 0400, NULL, NULL,
				   &changes_fops);
	return 0;
}
module_init(bench_init);

static void __exit bench_exit(void)
{
	vcs_unregister_listener(&bench_listener);
	debugfs_remove(file);
}
module_exit(bench_exit);

MODULE_DESCRIPTION("Virtual Cluster Switch: listener latency benchmark");
MODULE_LICENSE("GPL");
