// SPDX-License-Identifier: GPL-2.0-only
/*
 * /dev/vcs_reserve; see <uapi/linux/vcs_reserve.h>. The device uses ioctls rather than netlink
 * commands because vcs-watchdogd must be able to read the lease state on a node that is out of
 * memory.
 */
#include <linux/fs.h>
#include <linux/module.h>
#include <linux/poll.h>
#include <linux/uaccess.h>

#include "device.h"
#include "lease.h"
#include "path.h"
#include "register.h"
#include "status.h"
#include "worker.h"

union ioctl_arg {
	struct vcs_reserve_watchdog watchdog;
	struct vcs_reserve_disk disk;
	struct vcs_reserve_path path;
	struct vcs_reserve_problem problem;
};

/*
 * Accept only NUL-terminated printable ASCII, because the text appears in the cluster log and in
 * sysfs.
 */
static bool text_is_printable_ascii(const char *text)
{
	for (u32 i = 0; i < VCS_RESERVE_TEXT_SIZE; i++)
		if (text[i] < ' ' || text[i] > '~')
			return !text[i];
	return false;
}

/*
 * Return the disk with the lowest ID that is at least @id, or NULL. Skip disks whose reservation
 * key is not final yet, so that user space never registers a key that might still change.
 */
static struct reserve_disk *disk_find_id_or_next_locked(u64 id)
{
	struct reserve_disk *disk, *lowest = NULL;
	struct reserve_ctx *ctx;

	list_for_each_entry(ctx, &reserve_contexts, node)
		reserve_for_each_disk(disk, ctx)
			if (ctx->key_is_final && disk->id >= id &&
			    (!lowest || disk->id < lowest->id))
				lowest = disk;
	return lowest;
}

static struct reserve_disk *disk_find_locked(u64 id)
{
	struct reserve_disk *disk = disk_find_id_or_next_locked(id);

	return disk && disk->id == id ? disk : NULL;
}

static int finalize_reservation_keys_locked(const struct vcs_reserve_watchdog *arg)
{
	struct reserve_ctx *ctx;

	if (!text_is_printable_ascii(arg->problem))
		return -EINVAL;
	list_for_each_entry(ctx, &reserve_contexts, node) {
		if (ctx->key_is_final)
			continue;
		ctx->key |= *arg->problem ? 0 : VCS_RESERVE_KEY_LEASE;
		ctx->key_is_final = true;
		strscpy(ctx->no_watchdog, arg->problem, sizeof(ctx->no_watchdog));
		reserve_notify_userspace_locked();
	}
	return 0;
}

static int ioctl_get_next_disk_locked(struct vcs_reserve_disk *arg)
{
	const struct reserve_disk *disk =
		arg->id + 1 ? disk_find_id_or_next_locked(arg->id + 1) : NULL;

	if (!disk)
		return -ENOENT;
	*arg = (struct vcs_reserve_disk){
		.id = disk->id,
		.key = disk->ctx->key,
		.state = disk->state,
		.flags = disk->unfenced * VCS_RESERVE_DISK_UNFENCED |
			 disk->ctx->disks_are_agreed * VCS_RESERVE_DISK_LIST_AGREED |
			 reserve_disk_is_registered_locked(disk) * VCS_RESERVE_DISK_REGISTERED,
		.detection_ms = disk->ctx->unfence ? disk->ctx->unfence->detection_ms : 0,
	};
	strscpy(arg->cluster, disk->ctx->cluster, sizeof(arg->cluster));
	strscpy(arg->wwid, disk->name, sizeof(arg->wwid));
	return 0;
}

static struct reserve_path *path_find_locked(struct reserve_disk *disk, dev_t dev)
{
	struct reserve_path *path;

	list_for_each_entry(path, &disk->paths, node)
		if (path->handle.bdev->bd_dev == dev && disk_live(path->handle.bdev->bd_disk))
			return path;
	return NULL;
}

static int path_apply_ioctl_flags_locked(struct reserve_path *path, u32 flags)
{
	if (flags & VCS_RESERVE_PATH_IN_SERVICE && reserve_path_is_usable(path))
		path->problem = NULL;
	if (flags & VCS_RESERVE_PATH_PROBE)
		reserve_disk_request_probe_locked(path->disk);
	return path->state;
}

static int add_path_relock(u64 disk_id, dev_t dev)
{
	struct reserve_disk *disk;
	struct reserve_path *path = reserve_call_unlocked(reserve_path_alloc(dev));

	if (IS_ERR(path))
		return PTR_ERR(path);
	disk = disk_find_locked(disk_id);
	if (disk && !path_find_locked(disk, dev)) {
		reserve_path_add_locked(path, disk);
	} else {
		mutex_unlock(&reserve_lock);
		reserve_path_free(path);
		mutex_lock(&reserve_lock);
	}
	return disk ? VCS_RESERVE_PATH_PENDING : -ENOENT;
}

static int path_ioctl_relock(unsigned int command, const struct vcs_reserve_path *arg)
{
	u32 valid = VCS_RESERVE_PATH_PROBE | VCS_RESERVE_PATH_IN_SERVICE;
	struct reserve_disk *disk = disk_find_locked(arg->disk_id);
	dev_t dev = MKDEV(arg->major, arg->minor);
	struct vcs_unfence *unfence;
	struct reserve_path *path;

	if ((command == VCS_RESERVE_ADD_PATH ? arg->flags & ~valid || arg->age_ms : arg->flags) ||
	    MAJOR(dev) != arg->major || MINOR(dev) != arg->minor)
		return -EINVAL;
	if (!disk)
		return -ENOENT;
	path = path_find_locked(disk, dev);
	if (command == VCS_RESERVE_ADD_PATH)
		return path ? path_apply_ioctl_flags_locked(path, arg->flags) :
			      add_path_relock(disk->id, dev);
	if (!path)
		return -ENOENT;
	if (disk->unfenced)
		return -EALREADY;
	unfence = disk->ctx->unfence;
	if (!unfence || !vcs_cluster_is_quorate(unfence->cluster))
		return -ENOLINK;
	/*
	 * vcs-pathd read the keys or registered the local key arg->age_ms ago. This node might
	 * already have been fenced at that time. To rule that out, require that a majority has
	 * confirmed this node's membership since then (reserve.rst, R5).
	 */
	if (vcs_fence_confirm_membership(unfence) + arg->age_ms <= reserve_now_ms())
		return -EAGAIN;
	return command == VCS_RESERVE_BEGIN_UNFENCE ? reserve_disk_begin_unfence_locked(path) :
						      reserve_disk_end_unfence_locked(path);
}

static int set_disk_error_text_locked(const struct vcs_reserve_problem *arg)
{
	struct reserve_disk *disk = disk_find_locked(arg->disk_id);

	if (!text_is_printable_ascii(arg->text))
		return -EINVAL;
	if (!disk)
		return -ENOENT;
	strscpy(disk->problem, arg->text, sizeof(disk->problem));
	return 0;
}

static int dispatch_ioctl_relock(unsigned int command, union ioctl_arg *arg)
{
	switch (command) {
	case VCS_RESERVE_GET_LEASE:
		return reserve_lease_state_locked();
	case VCS_RESERVE_SET_WATCHDOG:
		return finalize_reservation_keys_locked(&arg->watchdog);
	case VCS_RESERVE_GET_DISK:
		return ioctl_get_next_disk_locked(&arg->disk);
	case VCS_RESERVE_ADD_PATH:
	case VCS_RESERVE_BEGIN_UNFENCE:
	case VCS_RESERVE_END_UNFENCE:
		return path_ioctl_relock(command, &arg->path);
	case VCS_RESERVE_SET_PROBLEM:
		return set_disk_error_text_locked(&arg->problem);
	default:
		return -ENOTTY;
	}
}

static long reserve_dev_ioctl(struct file *file, unsigned int command, unsigned long address)
{
	void __user *user = (void __user *)address;
	size_t size = _IOC_SIZE(command);
	union ioctl_arg arg;
	int ret;

	if (_IOC_TYPE(command) != VCS_RESERVE_IOC_MAGIC || size > sizeof(arg))
		return -ENOTTY;
	if (size && copy_from_user(&arg, user, size))
		return -EFAULT;
	mutex_lock(&reserve_lock);
	ret = dispatch_ioctl_relock(command, &arg);
	mutex_unlock(&reserve_lock);
	if (!ret && _IOC_DIR(command) & _IOC_READ && copy_to_user(user, &arg, size))
		return -EFAULT;
	return ret;
}

/*
 * Report EPOLLPRI if the counter reserve_changes has advanced since this file was last polled.
 * file->private_data holds the counter's value at that poll.
 */
static __poll_t reserve_dev_poll(struct file *file, poll_table *table)
{
	bool changed;

	poll_wait(file, &reserve_change_wait, table);
	mutex_lock(&reserve_lock);
	changed = file->private_data != (void *)reserve_changes;
	file->private_data = (void *)reserve_changes;
	mutex_unlock(&reserve_lock);
	return changed ? EPOLLPRI : 0;
}

static int reserve_dev_open(struct inode *inode, struct file *file)
{
	file->private_data = NULL;
	return capable(CAP_SYS_ADMIN) ? nonseekable_open(inode, file) : -EPERM;
}

static const struct file_operations reserve_fops = {
	.owner = THIS_MODULE,
	.open = reserve_dev_open,
	.poll = reserve_dev_poll,
	.unlocked_ioctl = reserve_dev_ioctl,
	.compat_ioctl = compat_ptr_ioctl,
};

struct miscdevice reserve_device = {
	.minor = MISC_DYNAMIC_MINOR,
	.name = "vcs_reserve",
	.fops = &reserve_fops,
};
