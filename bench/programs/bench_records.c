// SPDX-License-Identifier: GPL-2.0-only
/*
 * Submits records at the waist, from a work item as the core does, and counts
 * those that the core is given, by its tracepoint. Once the module is loaded on
 * all nodes, its file in debugfs is read on each: that submits this node's
 * records, returns when those of all nodes were delivered here, and tells when
 * the clock began and ended, in ns of CLOCK_MONOTONIC. It begins when one record
 * of each node was delivered: at the same record everywhere.
 *
 * A record asks for the fence of a node that nobody has: the core reads it, and
 * has nothing to do.
 *
 * Locking: lock for the counts, which the tracepoint changes under cluster.lock.
 */
#include <linux/debugfs.h>
#include <linux/ktime.h>
#include <linux/module.h>
#include <linux/nsproxy.h>
#include <linux/spinlock.h>
#include <linux/tracepoint.h>
#include <linux/wait.h>
#include <linux/workqueue.h>

#include "vcs/core/cluster.h"
#include "vcs/msg/codec.h"

#define HEAD		17	/* of the record, before its text */
#define WINDOW_MAX	16	/* half of what the bridge has under way */

static char *cluster_name;
module_param_named(cluster, cluster_name, charp, 0444);
MODULE_PARM_DESC(cluster, "the cluster that this node is a member of");
static uint nodes = 1;
module_param(nodes, uint, 0444);
MODULE_PARM_DESC(nodes, "how many submit records");
static uint count = 1000;
module_param(count, uint, 0444);
MODULE_PARM_DESC(count, "how many each of them submits");
static uint size = 64;
module_param(size, uint, 0444);
MODULE_PARM_DESC(size, "how long a record is, in bytes");
static uint window = WINDOW_MAX;
module_param(window, uint, 0444);
MODULE_PARM_DESC(window, "how many of its own each has under way");

static DEFINE_SPINLOCK(lock);
static DECLARE_WAIT_QUEUE_HEAD(delivered);
static u32 nr_all, nr_own;		/* lock */
static u64 begin_ns, end_ns;		/* lock */
static u32 submitted;			/* the work's */
static int submit_error;		/* likewise */
static struct vcs_cluster *cluster;
static struct tracepoint *point;
static struct dentry *file;

static bool may_submit(void)
{
	bool may;

	spin_lock(&lock);
	may = !submitted || (nr_all >= nodes && submitted - nr_own < window);
	spin_unlock(&lock);
	return may && submitted < count;
}

static void make_record(u8 *data)
{
	memset(data, 'x', size);
	data[0] = VCS_MSG_FENCE_REQUEST;
	data[1] = VCS_FORMAT_FIRST;
	data[2] = VCS_FORMAT_FIRST;
	memset(data + 3, 0xff, 4);	/* a node that nobody has */
	memset(data + 7, 0, 9);
	data[16] = size - HEAD;
}

static void submit_some(struct work_struct *work)
{
	u8 data[HEAD + VCS_REASON_MAX];

	make_record(data);
	while (!submit_error && may_submit()) {
		submit_error = cluster->provider->ops->submit(cluster, data,
							      size);
		submitted += !submit_error;
	}
	if (submit_error)
		wake_up_interruptible(&delivered);
}

static DECLARE_WORK(submitter, submit_some);

static void on_record(void *data, const char *name, u32 from, const char *kind,
		      u32 format, size_t len, int error)
{
	bool own, all;

	/* Submitted; or one of the core's own; or of another cluster. */
	if (!from || error || len != size || strcmp(name, cluster_name))
		return;
	own = from == vcs_local_nodeid(cluster);
	spin_lock(&lock);
	nr_all++;
	nr_own += own;
	if (nr_all == nodes)
		begin_ns = ktime_get_ns();
	all = nr_all == nodes * count;
	if (all)
		end_ns = ktime_get_ns();
	own |= nr_all == nodes;
	spin_unlock(&lock);
	if (own)
		queue_work(system_unbound_wq, &submitter);
	if (all)
		wake_up_interruptible(&delivered);
}

static bool is_over(void)
{
	bool over;

	spin_lock(&lock);
	over = nr_all == nodes * count;
	spin_unlock(&lock);
	return over || READ_ONCE(submit_error);
}

static ssize_t records_read(struct file *f, char __user *buf, size_t len,
			    loff_t *pos)
{
	char text[64];
	int used;

	if (*pos)
		return 0;
	queue_work(system_unbound_wq, &submitter);
	if (wait_event_interruptible(delivered, is_over()))
		return -EINTR;
	if (submit_error)
		return submit_error;
	used = scnprintf(text, sizeof(text), "%llu %llu\n", begin_ns, end_ns);
	return simple_read_from_buffer(buf, len, pos, text, used);
}

static const struct file_operations records_fops = {
	.owner = THIS_MODULE,
	.open = simple_open,
	.read = records_read,
};

static int find_point(struct notifier_block *nb, unsigned long action,
		      void *data)
{
	struct module *mod = ((struct tp_module *)data)->mod;
	struct tracepoint *tp;
	unsigned int i;

	if (action != MODULE_STATE_COMING)
		return NOTIFY_DONE;
	for (i = 0; i < mod->num_tracepoints; i++) {
		tp = tracepoint_ptr_deref(mod->tracepoints_ptrs + i);
		if (!strcmp(tp->name, "vcs_msg"))
			point = tp;
	}
	return NOTIFY_DONE;
}

/* Told of each module that is there; the symbols of vcs.ko keep it. */
static struct notifier_block finder = {
	.notifier_call = find_point,
};

static int count_records(void)
{
	int err = register_tracepoint_module_notifier(&finder);

	if (err)
		return err;
	unregister_tracepoint_module_notifier(&finder);
	return point ? tracepoint_probe_register(point, on_record, NULL) :
		       -ENOENT;
}

static int __init bench_init(void)
{
	int err;

	if (!cluster_name || !nodes || !count || size < HEAD ||
	    size > HEAD + VCS_REASON_MAX || !window || window > WINDOW_MAX)
		return -EINVAL;
	cluster = vcs_cluster_get(current->nsproxy->net_ns, cluster_name);
	if (!cluster || !vcs_local_nodeid(cluster)) {
		vcs_cluster_put(cluster);
		return -ENOENT;
	}
	err = count_records();
	if (err) {
		vcs_cluster_put(cluster);
		return err;
	}
	file = debugfs_create_file(KBUILD_MODNAME, 0400, NULL, NULL,
				   &records_fops);
	return 0;
}
module_init(bench_init);

static void __exit bench_exit(void)
{
	debugfs_remove(file);
	tracepoint_probe_unregister(point, on_record, NULL);
	tracepoint_synchronize_unregister();
	cancel_work_sync(&submitter);
	vcs_cluster_put(cluster);
}
module_exit(bench_exit);

MODULE_DESCRIPTION("Virtual Cluster Switch: how many records a provider carries");
MODULE_LICENSE("GPL");
