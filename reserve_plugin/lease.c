// SPDX-License-Identifier: GPL-2.0-only
/*
 * Renewal and enforcement of the lease. The timeline is described in lease.h.
 *
 * Only user space can set a watchdog's timeout and allow the watchdog to be stopped. vcsctl
 * therefore opens the device and hands it over by writing the file descriptor to the module
 * parameter "watchdog". From then on no process is needed, and no other process can open the
 * device.
 */
#include <linux/file.h>
#include <linux/fs.h>
#include <linux/module.h>
#include <linux/watchdog.h>

#include "lease.h"
#include "path.h"
#include "register.h"
#include "worker.h"

#define TICK_MS		500
/* A disk counts as unresponsive if a probe has been pending for this long. */
#define PROBE_TIMEOUT_MS	(TICK_MS / 2)

static struct file *watchdog;			/* protected by reserve_lock */
/* separate, so that disk commands cannot block it */
static struct workqueue_struct *lease_wq;

static void lease_tick(struct work_struct *work);
static DECLARE_DELAYED_WORK(lease_work, lease_tick);

static int watchdog_ping(struct file *file)
{
	return file->f_op->unlocked_ioctl(file, WDIOC_KEEPALIVE, 0);
}

/* To limit the load, probe one disk per call. If lease renewal is late, probe all disks. */
static void lease_probe_disks_locked(struct reserve_ctx *ctx)
{
	bool all = reserve_now_ms() - ctx->disk_renewed_ms > TICK_MS + PROBE_TIMEOUT_MS;
	struct reserve_disk *disk;

	ctx->probe_index = (ctx->probe_index + 1) % ctx->nr_disks;
	reserve_for_each_disk(disk, ctx)
		if (all || disk->probe_pending_ms || disk == &ctx->disks[ctx->probe_index])
			reserve_disk_probe_locked(disk);
}

static void lease_renew_by_quorum_locked(struct reserve_ctx *ctx)
{
	const struct reserve_disk *silent = reserve_find_unresponsive_disk_locked(ctx,
										  PROBE_TIMEOUT_MS);
	u64 silent_ms = silent ? reserve_now_ms() - silent->probe_pending_ms : 0;

	ctx->quorum_renewed_ms = vcs_fence_renew_lease(ctx->unfence, silent_ms);
}

/* Return true if this node's key is on every disk, which peers need in order to fence it. */
static bool ctx_is_registered_on_all_disks(const struct reserve_ctx *ctx)
{
	const struct reserve_disk *disk;

	reserve_for_each_disk(disk, ctx)
		if (!disk->unfenced)
			return false;
	return true;
}

static bool lease_is_enforced(const struct reserve_ctx *ctx)
{
	return (ctx->key & RESERVE_KEY_LEASE) && ctx_is_registered_on_all_disks(ctx);
}

/* Reboot if the lease has expired. Returns true if the watchdog may be pinged. */
static bool lease_check_or_reboot_locked(const struct reserve_ctx *ctx)
{
	u64 age_ms = reserve_now_ms() - max(ctx->disk_renewed_ms, ctx->quorum_renewed_ms);

	if (!lease_is_enforced(ctx))
		return true;
	if (age_ms >= RESERVE_LEASE_MS)
		reserve_reboot(ctx, "lease expired: no disk responds and no majority is reachable",
			       "");
	return age_ms <= RESERVE_FRESH_MS;
}

static void lease_tick(struct work_struct *work)
{
	struct reserve_ctx *ctx;
	bool may_ping = true;

	mutex_lock(&reserve_lock);
	list_for_each_entry(ctx, &reserve_contexts, node) {
		if (ctx->unfence && ctx_is_registered_on_all_disks(ctx))
			lease_renew_by_quorum_locked(ctx);
		lease_probe_disks_locked(ctx);
		reserve_scan_if_needed_locked(ctx);
		reserve_report_status_locked(ctx);
	}
	/* Nothing may sleep between reading the clock and pinging the watchdog. */
	list_for_each_entry(ctx, &reserve_contexts, node)
		may_ping &= lease_check_or_reboot_locked(ctx);
	if (may_ping && watchdog && watchdog_ping(watchdog))
		list_for_each_entry(ctx, &reserve_contexts, node)
			if (lease_is_enforced(ctx))
				reserve_reboot(ctx, "the watchdog has failed", "");
	if (watchdog || !list_empty(&reserve_contexts))
		queue_delayed_work(lease_wq, &lease_work, msecs_to_jiffies(TICK_MS));
	mutex_unlock(&reserve_lock);
}

bool reserve_lease_has_watchdog_locked(void)
{
	lockdep_assert_held(&reserve_lock);
	return watchdog;
}

void reserve_lease_schedule(void)
{
	queue_delayed_work(lease_wq, &lease_work, 0);
}

void reserve_lease_release_watchdog_locked(void)
{
	if (!watchdog || !list_empty(&reserve_contexts))
		return;
	fput(watchdog);
	watchdog = NULL;
}

static int watchdog_attach(struct file *file)
{
	if (!S_ISCHR(file_inode(file)->i_mode) || !file->f_op->unlocked_ioctl ||
	    watchdog_ping(file))
		return -ENOTTY;
	if (watchdog)
		return -EBUSY;
	watchdog = get_file(file);
	reserve_lease_schedule();
	return 0;
}

static int watchdog_param_set(const char *text, const struct kernel_param *param)
{
	struct file *file;
	unsigned int fd;
	int err;

	/* Reject a value given at module load time, when lease_wq does not exist yet. */
	if (!lease_wq || kstrtouint(text, 10, &fd))
		return -EINVAL;
	if (!capable(CAP_SYS_BOOT))
		return -EPERM;
	file = fget(fd);
	if (!file)
		return -EBADF;
	mutex_lock(&reserve_lock);
	err = watchdog_attach(file);
	mutex_unlock(&reserve_lock);
	fput(file);
	return err;
}

static int watchdog_param_get(char *text, const struct kernel_param *param)
{
	int len;

	mutex_lock(&reserve_lock);
	len = watchdog ? sysfs_emit(text, "%pD\n", watchdog) : sysfs_emit(text, "\n");
	mutex_unlock(&reserve_lock);
	return len;
}

module_param_call(watchdog, watchdog_param_set, watchdog_param_get, NULL, 0644);
MODULE_PARM_DESC(watchdog,
		 "File descriptor of the watchdog that enforces the lease (written by vcsctl)");

int reserve_lease_init(void)
{
	lease_wq = alloc_ordered_workqueue("vcs_lease", WQ_MEM_RECLAIM | WQ_HIGHPRI);
	return lease_wq ? 0 : -ENOMEM;
}

void reserve_lease_exit(void)
{
	/* Lock out writes to the parameter, which are still possible during module exit. */
	kernel_param_lock(THIS_MODULE);
	mutex_lock(&reserve_lock);
	reserve_lease_release_watchdog_locked();
	mutex_unlock(&reserve_lock);
	cancel_delayed_work_sync(&lease_work);
	destroy_workqueue(lease_wq);
	lease_wq = NULL;
	kernel_param_unlock(THIS_MODULE);
}
