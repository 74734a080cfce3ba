// SPDX-License-Identifier: GPL-2.0-only
/*
 * See lease.h. Only a process can set the timeout of a watchdog, and allow that it stops. So vcsctl
 * opens it, and hands it over by writing its descriptor to the parameter "watchdog". From then on
 * no process is needed, and no other can open it.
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
/* A question has had its time. */
#define SILENT_MS	(TICK_MS / 2)

static struct file *watchdog;			/* reserve_lock */
static struct workqueue_struct *lease_wq;	/* no command waits on it */

static void tick(struct work_struct *work);
static DECLARE_DELAYED_WORK(tick_work, tick);

static int feed(struct file *file)
{
	return file->f_op->unlocked_ioctl(file, WDIOC_KEEPALIVE, 0);
}

/* An array has other work than questions: one disk a tick, in turn, as long as all answer. */
static void ask_locked(struct reserve_guard *guard)
{
	bool all = reserve_now_ms() - guard->answered_ms > TICK_MS + SILENT_MS;
	struct reserve_disk *disk;

	guard->asks_next = (guard->asks_next + 1) % guard->nr_disks;
	reserve_for_each_disk(disk, guard)
		if (all || disk->waits_since_ms || disk == &guard->disks[guard->asks_next])
			reserve_path_ask_locked(disk);
}

static void vouch_locked(struct reserve_guard *guard)
{
	const struct reserve_disk *silent = reserve_lease_silent_locked(guard, SILENT_MS);
	u64 silent_ms = silent ? reserve_now_ms() - silent->waits_since_ms : 0;

	guard->vouched_ms = vcs_fence_renew_lease(guard->arming, silent_ms);
}

/* The others can fence the node from then on, though a path may still keep it from being armed. */
static bool is_on_all_disks(const struct reserve_guard *guard)
{
	const struct reserve_disk *disk;

	reserve_for_each_disk(disk, guard)
		if (!disk->armed)
			return false;
	return true;
}

static bool has_promised(const struct reserve_guard *guard)
{
	return (guard->key & RESERVE_KEY_LEASE) && is_on_all_disks(guard);
}

/* May the watchdog be fed? */
static bool enforce_locked(const struct reserve_guard *guard)
{
	u64 age_ms = reserve_now_ms() - max(guard->answered_ms, guard->vouched_ms);

	if (!has_promised(guard))
		return true;
	if (age_ms >= RESERVE_LEASE_MS)
		reserve_reboot(guard, "neither a disk nor a majority answers", "");
	return age_ms <= RESERVE_FRESH_MS;
}

static void tick(struct work_struct *work)
{
	struct reserve_guard *guard;
	bool feeds = true;

	mutex_lock(&reserve_lock);
	list_for_each_entry(guard, &reserve_guards, node) {
		if (guard->arming && is_on_all_disks(guard))
			vouch_locked(guard);
		ask_locked(guard);
		reserve_scan_if_needed_locked(guard);
		reserve_report_status_locked(guard);
	}
	/* Nothing that sleeps comes between the look at the clock and the watchdog. */
	list_for_each_entry(guard, &reserve_guards, node)
		feeds &= enforce_locked(guard);
	if (feeds && watchdog && feed(watchdog))
		list_for_each_entry(guard, &reserve_guards, node)
			if (has_promised(guard))
				reserve_reboot(guard, "the watchdog has failed", "");
	if (watchdog || !list_empty(&reserve_guards))
		queue_delayed_work(lease_wq, &tick_work, msecs_to_jiffies(TICK_MS));
	mutex_unlock(&reserve_lock);
}

bool reserve_lease_has_watchdog_locked(void)
{
	lockdep_assert_held(&reserve_lock);
	return watchdog;
}

void reserve_lease_begin(void)
{
	queue_delayed_work(lease_wq, &tick_work, 0);
}

void reserve_lease_end_locked(void)
{
	if (!watchdog || !list_empty(&reserve_guards))
		return;
	fput(watchdog);
	watchdog = NULL;
}

static int take_watchdog(struct file *file)
{
	if (!S_ISCHR(file_inode(file)->i_mode) || !file->f_op->unlocked_ioctl || feed(file))
		return -ENOTTY;
	if (watchdog)
		return -EBUSY;
	watchdog = get_file(file);
	reserve_lease_begin();
	return 0;
}

static int set_watchdog(const char *text, const struct kernel_param *param)
{
	struct file *file;
	unsigned int fd;
	int err;

	/* Not as an option of modprobe. */
	if (!lease_wq || kstrtouint(text, 10, &fd))
		return -EINVAL;
	if (!capable(CAP_SYS_BOOT))
		return -EPERM;
	file = fget(fd);
	if (!file)
		return -EBADF;
	mutex_lock(&reserve_lock);
	err = take_watchdog(file);
	mutex_unlock(&reserve_lock);
	fput(file);
	return err;
}

static int get_watchdog(char *text, const struct kernel_param *param)
{
	int len;

	mutex_lock(&reserve_lock);
	len = watchdog ? sysfs_emit(text, "%pD\n", watchdog) : sysfs_emit(text, "\n");
	mutex_unlock(&reserve_lock);
	return len;
}

module_param_call(watchdog, set_watchdog, get_watchdog, NULL, 0644);
MODULE_PARM_DESC(watchdog, "The watchdog behind the lease; vcsctl writes its descriptor here");

int reserve_lease_start(void)
{
	lease_wq = alloc_ordered_workqueue("vcs_lease", WQ_MEM_RECLAIM | WQ_HIGHPRI);
	return lease_wq ? 0 : -ENOMEM;
}

void reserve_lease_stop(void)
{
	/* The parameter outlives the module's exit. */
	kernel_param_lock(THIS_MODULE);
	mutex_lock(&reserve_lock);
	reserve_lease_end_locked();
	mutex_unlock(&reserve_lock);
	cancel_delayed_work_sync(&tick_work);
	destroy_workqueue(lease_wq);
	lease_wq = NULL;
	kernel_param_unlock(THIS_MODULE);
}
