// SPDX-License-Identifier: GPL-2.0-only
/*
 * Mount and unmount. Loading the module mounts the disk, and unloading it unmounts.
 *
 *	modprobe minigfs cluster=NAME device=/dev/vda [rate=50] [batch=8]
 *
 * The mount waits until this node has joined the cluster, in the network namespace of the process
 * that loads the module. An unmount leaves nothing to replay, unless the disk has failed. In that
 * case the listener withdraws, and another node replays the journal.
 */
#include <linux/module.h>
#include <linux/nsproxy.h>
#include <linux/sched.h>
#include <linux/slab.h>
#include "minigfs.h"

struct minigfs *minigfs_mounted;

static char *cluster;
module_param(cluster, charp, 0444);
MODULE_PARM_DESC(cluster, "name of the cluster");

static char *device;
module_param(device, charp, 0444);
MODULE_PARM_DESC(device, "path of the shared block device");

static unsigned int rate = 50;
module_param(rate, uint, 0444);
MODULE_PARM_DESC(rate, "transactions per second, 1 to 1000 (default 50)");

static unsigned int batch = 8;
module_param(batch, uint, 0444);
MODULE_PARM_DESC(batch, "transactions between writebacks, 1 to 32 (default 8)");

static int __init minigfs_check_params(void)
{
	if (!cluster || !device) {
		pr_err("minigfs: the cluster= and device= parameters are required\n");
		return -EINVAL;
	}
	if (!rate || rate > 1000) {
		pr_err("minigfs: invalid rate=%u: must be 1 to 1000\n", rate);
		return -EINVAL;
	}
	if (!batch || batch > MINIGFS_BATCH_MAX) {
		pr_err("minigfs: invalid batch=%u: must be 1 to %u\n", batch, MINIGFS_BATCH_MAX);
		return -EINVAL;
	}
	return 0;
}

/* Open the device and read the geometry from its superblock. */
static int __init minigfs_open_device(struct minigfs *fs)
{
	int err;

	err = minigfs_bdev_open(&fs->bdev, device, fs);
	if (err) {
		pr_err("minigfs: cannot open %s: error %d\n", device, err);
		return err;
	}
	if (bdev_logical_block_size(fs->bdev.dev) > MINIGFS_BLOCK) {
		pr_err("minigfs: %s: cannot mount: logical block size exceeds %u bytes\n", device,
		       MINIGFS_BLOCK);
		err = -EINVAL;
		goto err_close;
	}
	err = minigfs_read_super(fs);
	if (err) {
		pr_err("minigfs: %s: no valid superblock (error %d)\n", device, err);
		goto err_close;
	}
	return 0;

err_close:
	minigfs_bdev_close(&fs->bdev, fs);
	return err;
}

static void minigfs_free_caches(struct minigfs *fs)
{
	kvfree(fs->ranges);
	kvfree(fs->journals);
	kvfree(fs->slot_cache);
	bitmap_free(fs->loaded_ranges);
}

static int __init minigfs_alloc_caches(struct minigfs *fs)
{
	u32 n = fs->nr_journals;

	fs->loaded_ranges = bitmap_zalloc(n, GFP_KERNEL);
	fs->slot_cache = kvcalloc((size_t)n * fs->range_slots, sizeof(*fs->slot_cache), GFP_KERNEL);
	fs->journals = kvcalloc(n, sizeof(*fs->journals), GFP_KERNEL);
	fs->ranges = kvcalloc(n, sizeof(*fs->ranges), GFP_KERNEL);
	if (fs->loaded_ranges && fs->slot_cache && fs->journals && fs->ranges)
		return 0;
	minigfs_free_caches(fs);
	return -ENOMEM;
}

/* Read which node each journal belongs to. This assignment never changes after mkfs. */
static int __init minigfs_read_journal_nodeids(struct minigfs *fs)
{
	int err;
	u32 i;

	err = minigfs_read_metadata(fs);
	if (err) {
		pr_err("minigfs: %s: cannot read the journal headers: error %d\n", device, err);
		return err;
	}
	for (i = 0; i < fs->nr_journals; i++)
		fs->nodeids[i] = le32_to_cpu(fs->journals[i].journal.nodeid);
	return 0;
}

static int __init minigfs_register_listener(struct minigfs *fs)
{
	int err;

	fs->listener.net = current->nsproxy->net_ns;
	fs->listener.cluster = cluster;
	fs->listener.name = fs->name;
	fs->listener.level = VCS_LEVEL_FS;
	fs->listener.storage_fence_ok = true;
	fs->listener.owner = THIS_MODULE;
	fs->listener.ops = &minigfs_listener_ops;
	err = vcs_register_listener(&fs->listener);
	if (err)
		pr_err("minigfs: cannot register a listener for cluster \"%s\": error %d\n",
		       cluster, err);
	return err;
}

static struct minigfs * __init minigfs_alloc(void)
{
	struct minigfs *fs = kzalloc(sizeof(*fs), GFP_KERNEL);

	if (!fs)
		return NULL;
	fs->page = alloc_page(GFP_KERNEL);
	fs->wq = alloc_ordered_workqueue("minigfs", WQ_MEM_RECLAIM);
	if (!fs->page || !fs->wq)
		goto err_free;
	fs->rate = rate;
	fs->batch = batch;
	fs->jid = -1;
	spin_lock_init(&fs->lock);
	init_completion(&fs->unmounted);
	init_waitqueue_head(&fs->wait);
	INIT_DELAYED_WORK(&fs->work, minigfs_work);
	return fs;

err_free:
	if (fs->wq)
		destroy_workqueue(fs->wq);
	if (fs->page)
		__free_page(fs->page);
	kfree(fs);
	return NULL;
}

static void minigfs_free(struct minigfs *fs)
{
	destroy_workqueue(fs->wq);
	__free_page(fs->page);
	kfree(fs);
}

static int __init minigfs_init(void)
{
	struct minigfs *fs;
	int err;

	err = minigfs_check_params();
	if (err)
		return err;
	fs = minigfs_alloc();
	if (!fs)
		return -ENOMEM;
	err = minigfs_open_device(fs);
	if (err)
		goto err_free;
	err = minigfs_alloc_caches(fs);
	if (err)
		goto err_close;
	err = minigfs_read_journal_nodeids(fs);
	if (err)
		goto err_caches;
	minigfs_mounted = fs;
	err = minigfs_sysfs_add(fs);
	if (err)
		goto err_caches;
	err = minigfs_register_listener(fs);
	if (err)
		goto err_stats;
	return 0;

err_stats:
	minigfs_sysfs_del(fs);
err_caches:
	minigfs_free_caches(fs);
err_close:
	minigfs_bdev_close(&fs->bdev, fs);
err_free:
	minigfs_free(fs);
	return err;
}
module_init(minigfs_init);

/* Make the work item close the journal if it may still do I/O. Then forbid all further I/O. */
static void minigfs_unmount(struct minigfs *fs)
{
	spin_lock(&fs->lock);
	WRITE_ONCE(fs->unmounting, true);
	spin_unlock(&fs->lock);
	wake_up_all(&fs->wait);
	mod_delayed_work(fs->wq, &fs->work, 0);
	wait_for_completion(&fs->unmounted);
	spin_lock(&fs->lock);
	minigfs_set_phase_locked(fs, MINIGFS_UNMOUNTED);
	spin_unlock(&fs->lock);
	cancel_delayed_work_sync(&fs->work);
	if (fs->mounted)
		pr_warn("minigfs: node %u: unclean unmount; another node will replay this node's journal\n",
			fs->self.nodeid);
	else if (fs->self.nodeid)
		pr_info("minigfs: node %u has unmounted\n", fs->self.nodeid);
}

static void __exit minigfs_exit(void)
{
	struct minigfs *fs = minigfs_mounted;

	minigfs_unmount(fs);
	/* If the journal is still dirty, withdraw, so that another node replays the journal. */
	if (fs->mounted)
		vcs_listener_withdraw(&fs->listener);
	vcs_unregister_listener(&fs->listener);
	minigfs_sysfs_del(fs);
	minigfs_free_caches(fs);
	minigfs_bdev_close(&fs->bdev, fs);
	minigfs_free(fs);
}
module_exit(minigfs_exit);

MODULE_DESCRIPTION("Virtual Cluster Switch: sample cluster filesystem");
MODULE_LICENSE("GPL");
