// SPDX-License-Identifier: GPL-2.0-only
/*
 * Measures the throughput of agreed messages. Like the core, this module submits the messages to
 * the provider from a work item. The module counts deliveries with the vcs_msg tracepoint. Load the
 * module on all nodes, then read its debugfs file on each node. The read submits this node's
 * messages, waits until all nodes' messages are delivered, and returns the start and end times in
 * nanoseconds of CLOCK_MONOTONIC. Timing starts when one message from each node has been delivered,
 * which is the same point in the message order on all nodes.
 *
 * Each message is a fence request that is stamped with an earlier view, so the core decodes and
 * ignores it.
 *
 * Locking: @lock protects the counters and timestamps, which the tracepoint probe updates and other
 * threads read. The probe runs under cluster.lock, so @lock nests inside cluster.lock.
 */
#include <linux/debugfs.h>
#include <linux/ktime.h>
#include <linux/module.h>
#include <linux/spinlock.h>
#include <linux/tracepoint.h>
#include <linux/wait.h>
#include <linux/workqueue.h>
#include <net/net_namespace.h>

#include "listener/state.h"
#include "msg/codec.h"
#include "msg/order.h"

#define HEADER_LEN	17	/* bytes before the message's text */
#define SIZE_MIN	(HEADER_LEN + sizeof(struct vcs_order_stamp))
#define WINDOW_MAX	16	/* half of the bridge's limit of pending requests */

static char *cluster_name;
module_param_named(cluster, cluster_name, charp, 0444);
MODULE_PARM_DESC(cluster, "name of the cluster");
static uint nodes = 1;
module_param(nodes, uint, 0444);
MODULE_PARM_DESC(nodes, "number of nodes that submit messages");
static uint count = 1000;
module_param(count, uint, 0444);
MODULE_PARM_DESC(count, "number of messages per node");
static uint size = 64;
module_param(size, uint, 0444);
MODULE_PARM_DESC(size, "message size in bytes");
static uint window = WINDOW_MAX;
module_param(window, uint, 0444);
MODULE_PARM_DESC(window, "maximum number of messages in flight per node");

static DEFINE_SPINLOCK(lock);
static DECLARE_WAIT_QUEUE_HEAD(delivered);
static u32 nr_all, nr_own;		/* protected by lock */
static u64 begin_ns, end_ns;		/* protected by lock */
static u32 submitted;			/* written only by the work item */
static int submit_error;		/* written only by the work item */
static struct vcs_cluster *cluster;
static struct tracepoint *point;
static struct dentry *file;

static bool window_allows_submit(void)
{
	bool may;

	spin_lock(&lock);
	may = !submitted || (nr_all >= nodes && submitted - nr_own < window);
	spin_unlock(&lock);
	return may && submitted < count;
}

static void build_message(u8 *data)
{
	memset(data, 0, size);
	memset(data + HEADER_LEN, 'x', size - SIZE_MIN);
	data[0] = VCS_MSG_FENCE_REQUEST;
	data[1] = VCS_FORMAT_FIRST;
	data[2] = VCS_FORMAT_FIRST;
	memset(data + 3, 0xff, 4);	/* a nonexistent node ID */
	data[16] = size - SIZE_MIN;
}

static void submit_messages(struct work_struct *work)
{
	u8 data[SIZE_MIN + VCS_REASON_MAX];

	build_message(data);
	while (!submit_error && window_allows_submit()) {
		submit_error = cluster->provider->ops->submit(cluster, data,
							      size);
		submitted += !submit_error;
	}
	if (submit_error)
		wake_up_interruptible(&delivered);
}

static DECLARE_WORK(submitter, submit_messages);

static void probe_vcs_msg(void *data, const char *name, u32 from, const char *kind,
			  u32 format, size_t len, int error)
{
	bool own, all;

	/* Count only deliveries of the benchmark's own messages in this cluster. */
	if (!from || error || len != size || strcmp(name, cluster_name))
		return;
	own = from == vcs_cluster_local_nodeid(cluster);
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

static bool benchmark_is_finished(void)
{
	bool over;

	spin_lock(&lock);
	over = nr_all == nodes * count;
	spin_unlock(&lock);
	return over || READ_ONCE(submit_error);
}

static ssize_t messages_read(struct file *f, char __user *buf, size_t len,
			     loff_t *pos)
{
	char text[64];
	int used;

	if (*pos)
		return 0;
	queue_work(system_unbound_wq, &submitter);
	if (wait_event_interruptible(delivered, benchmark_is_finished()))
		return -EINTR;
	if (submit_error)
		return submit_error;
	used = scnprintf(text, sizeof(text), "%llu %llu\n", begin_ns, end_ns);
	return simple_read_from_buffer(buf, len, pos, text, used);
}

static const struct file_operations messages_fops = {
	.owner = THIS_MODULE,
	.open = simple_open,
	.read = messages_read,
};

static int find_tracepoint(struct notifier_block *nb, unsigned long action,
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

/*
 * On registration, this notifier is called once for every loaded module. The vcs_msg tracepoint
 * stays valid afterwards, because this module keeps vcs.ko loaded.
 */
static struct notifier_block finder = {
	.notifier_call = find_tracepoint,
};

static int probe_register(void)
{
	int err = register_tracepoint_module_notifier(&finder);

	if (err)
		return err;
	unregister_tracepoint_module_notifier(&finder);
	return point ? tracepoint_probe_register(point, probe_vcs_msg, NULL) :
		       -ENOENT;
}

static void bench_ended(struct vcs_listener *listener, int error)
{
}

static const struct vcs_listener_ops observer_ops = {
	.ended = bench_ended,
};

/*
 * The core exports no function that looks up a cluster. Register an observer only to obtain a
 * reference to the cluster.
 */
static struct vcs_listener observer = {
	.net = &init_net,
	.name = KBUILD_MODNAME,
	.level = VCS_LEVEL_OBSERVER,
	.owner = THIS_MODULE,
	.ops = &observer_ops,
};

static int __init bench_init(void)
{
	int err;

	if (!nodes || !count || size < SIZE_MIN ||
	    size > SIZE_MIN + VCS_REASON_MAX || !window || window > WINDOW_MAX)
		return -EINVAL;
	observer.cluster = cluster_name;
	err = vcs_register_listener(&observer);
	if (err)
		return err;
	cluster = vcs_listener_cluster(&observer);
	err = cluster ? probe_register() : -ENOTCONN;
	if (err) {
		vcs_unregister_listener(&observer);
		return err;
	}
	file = debugfs_create_file(KBUILD_MODNAME, 0400, NULL, NULL,
				   &messages_fops);
	return 0;
}
module_init(bench_init);

static void __exit bench_exit(void)
{
	debugfs_remove(file);
	tracepoint_probe_unregister(point, probe_vcs_msg, NULL);
	tracepoint_synchronize_unregister();
	cancel_work_sync(&submitter);
	vcs_unregister_listener(&observer);
}
module_exit(bench_exit);

MODULE_DESCRIPTION("Virtual Cluster Switch: agreed message throughput benchmark");
MODULE_LICENSE("GPL");
