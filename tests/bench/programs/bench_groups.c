// SPDX-License-Identifier: GPL-2.0-only
/*
 * Measures the recovery of groups, using one listener per group. The listeners do no recovery work.
 * Reading bench_groups in debugfs makes all listeners leave and rejoin repeatedly, and returns for
 * each repetition the nanoseconds from the first registration to the last finish(). The other nodes
 * only load the module, so that their listeners take part in the recoveries. On those nodes,
 * bench_recoveries lists the time from stop() to finish() of the first listener for each recovery
 * that added a member.
 *
 * Locking: the mutex @reader protects the listeners. The recoveries array has a single writer, and
 * is read only after the benchmark.
 */
#include <linux/debugfs.h>
#include <linux/delay.h>
#include <linux/ktime.h>
#include <linux/module.h>
#include <linux/mutex.h>
#include <linux/seq_file.h>
#include <linux/slab.h>
#include <linux/vcs.h>
#include <linux/wait.h>
#include <net/net_namespace.h>

static char *cluster_name;
module_param_named(cluster, cluster_name, charp, 0444);
MODULE_PARM_DESC(cluster, "name of the cluster");

static unsigned int groups = 1;
module_param(groups, uint, 0444);
MODULE_PARM_DESC(groups, "number of groups");

static unsigned int times = 20;
module_param(times, uint, 0444);
MODULE_PARM_DESC(times, "number of joins per read");

/* Delay after leaving the groups, so that the other nodes can finish their recoveries. */
#define PAUSE_MS	200

struct bench_group {
	struct vcs_listener listener;
	char name[24];
	bool finished;		/* finish() was called since the last registration */
};

/* Recovery times, measured on the listener of the first group. */
static u64 stopped_ns, recoveries[1000];
static unsigned int nr_recoveries;

static struct bench_group *all;
static struct dentry *file, *recoveries_file;
static atomic_t unfinished;
static int ended_error;
static DECLARE_WAIT_QUEUE_HEAD(waiters);
static DEFINE_MUTEX(reader);

static void bench_stop(struct vcs_listener *listener)
{
	if (listener == &all->listener)
		stopped_ns = ktime_get_ns();
	vcs_listener_stopped(listener);
}

static bool change_adds_member(const struct vcs_change *change)
{
	u32 i;

	for (i = 0; i < change->nr_members; i++)
		if (change->members[i].joined)
			return true;
	return false;
}

static void bench_start(struct vcs_listener *listener,
			const struct vcs_change *change)
{
	if (listener == &all->listener && !change_adds_member(change))
		stopped_ns = 0;
	vcs_listener_done(listener, change->id, 0);
}

static void bench_finish(struct vcs_listener *listener)
{
	struct bench_group *group = container_of(listener, struct bench_group,
						 listener);

	if (!group->finished && atomic_dec_and_test(&unfinished))
		wake_up_interruptible(&waiters);
	group->finished = true;
	if (group == all && stopped_ns && nr_recoveries < ARRAY_SIZE(recoveries))
		recoveries[nr_recoveries++] = ktime_get_ns() - stopped_ns;
}

static void bench_ended(struct vcs_listener *listener, int error)
{
	WRITE_ONCE(ended_error, error);
	wake_up_interruptible(&waiters);
}

static const struct vcs_listener_ops bench_ops = {
	.stop = bench_stop,
	.start = bench_start,
	.finish = bench_finish,
	.ended = bench_ended,
};

static void unregister_listeners(unsigned int nr)
{
	while (nr--)
		vcs_unregister_listener(&all[nr].listener);
}

static int register_all_listeners(void)
{
	unsigned int i;
	int err;

	atomic_set(&unfinished, groups);
	for (i = 0; i < groups; i++) {
		all[i].finished = false;
		err = vcs_register_listener(&all[i].listener);
		if (err) {
			unregister_listeners(i);
			return err;
		}
	}
	return 0;
}

static int groups_show(struct seq_file *seq, void *data)
{
	unsigned int i;
	int err = 0;
	u64 begin;

	mutex_lock(&reader);
	for (i = 0; i < times && !err; i++) {
		unregister_listeners(groups);
		msleep(PAUSE_MS);
		begin = ktime_get_ns();
		err = register_all_listeners();
		if (!err)
			err = wait_event_interruptible(waiters, !atomic_read(&unfinished) ||
						       READ_ONCE(ended_error));
		if (!err)
			err = READ_ONCE(ended_error);
		if (!err)
			seq_printf(seq, "%llu\n", ktime_get_ns() - begin);
	}
	mutex_unlock(&reader);
	return err;
}
DEFINE_SHOW_ATTRIBUTE(groups);

static int recoveries_show(struct seq_file *seq, void *data)
{
	unsigned int i;

	for (i = 0; i < nr_recoveries; i++)
		seq_printf(seq, "%llu\n", recoveries[i]);
	return 0;
}
DEFINE_SHOW_ATTRIBUTE(recoveries);

static int __init bench_init(void)
{
	unsigned int i;
	int err;

	all = kvcalloc(groups, sizeof(*all), GFP_KERNEL);
	if (!all)
		return -ENOMEM;
	for (i = 0; i < groups; i++) {
		snprintf(all[i].name, sizeof(all[i].name), "bench:%u", i);
		all[i].listener = (struct vcs_listener) {
			.net = &init_net,
			.cluster = cluster_name,
			.name = all[i].name,
			.level = VCS_LEVEL_FS,
			.owner = THIS_MODULE,
			.ops = &bench_ops,
		};
	}
	err = register_all_listeners();
	if (err) {
		kvfree(all);
		return err;
	}
	file = debugfs_create_file("bench_groups", 0400, NULL, NULL, &groups_fops);
	recoveries_file = debugfs_create_file("bench_recoveries", 0400, NULL, NULL,
					      &recoveries_fops);
	return 0;
}
module_init(bench_init);

static void __exit bench_exit(void)
{
	debugfs_remove(file);
	debugfs_remove(recoveries_file);
	unregister_listeners(groups);
	kvfree(all);
}
module_exit(bench_exit);

MODULE_DESCRIPTION("Virtual Cluster Switch: group recovery benchmark");
MODULE_LICENSE("GPL");
