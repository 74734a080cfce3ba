// SPDX-License-Identifier: GPL-2.0-only
/*
 * The NVMe transport, which sends commands through the pr_ops of a namespace. NVMe registers a host
 * rather than a path, and the driver selects the path, so each disk appears to have a single path.
 */
#include <linux/blkdev.h>
#include <linux/file.h>
#include <linux/pr.h>

#include "compat.h"
#include "transport.h"

#if RESERVE_HAS_NVME

#define PR_TYPE	PR_WRITE_EXCLUSIVE_ALL_REGS

static const struct pr_ops *pr_ops_of(struct file *file)
{
	return file_bdev(file)->bd_disk->fops->pr_ops;
}

static int pr_errno(int status)
{
	if (status == PR_STS_RESERVATION_CONFLICT)
		return RESERVE_CONFLICT;
	return status > 0 ? -EIO : status;
}

static int nvme_path_read_keys(void *file, struct reserve_keys *keys)
{
	struct pr_keys *list = (void *)keys;
	u32 i, capacity, nr = 1, kept = 0;
	int err;

	BUILD_BUG_ON(offsetof(struct pr_keys, keys) != offsetof(struct reserve_keys, keys));
	/* Request no more keys than exist, because the driver allocates 64 bytes for each. */
	do {
		capacity = nr;
		list->num_keys = capacity;
		err = pr_errno(pr_ops_of(file)->pr_read_keys(file_bdev(file), list));
		nr = list->num_keys;
		if (err || nr > RESERVE_KEYS_MAX)
			return err ?: -E2BIG;
	} while (nr > capacity);
	/* Skip keys that are 0, because Linux unregisters a host by setting its key to 0. */
	for (i = 0; i < nr; i++)
		if (keys->keys[i])
			keys->keys[kept++] = keys->keys[i];
	keys->nr = kept;
	return 0;
}

static int nvme_path_register(void *file, u64 old, u64 new)
{
	return pr_errno(pr_ops_of(file)->pr_register(file_bdev(file), old, new, 0));
}

/* Register @key. If the host already has a key, replace it; that needs a nonzero old key. */
static int nvme_path_register_ignore(void *file, u64 key)
{
	int err = nvme_path_register(file, 0, key);

	if (err != RESERVE_CONFLICT)
		return err;
	return pr_errno(pr_ops_of(file)->pr_register(file_bdev(file), key, key, PR_FL_IGNORE_KEY));
}

/*
 * Take the reservation. Some controllers report a conflict if another host has already taken it, so
 * treat a conflict as success if the reservation exists and @key is registered.
 */
static int nvme_path_reserve(void *file, u64 key, struct reserve_keys *keys)
{
	int err = pr_errno(pr_ops_of(file)->pr_reserve(file_bdev(file), key, PR_TYPE, 0));
	struct pr_held_reservation held = { 0 };

	if (err != RESERVE_CONFLICT)
		return err;
	err = pr_errno(pr_ops_of(file)->pr_read_reservation(file_bdev(file), &held)) ?:
	      nvme_path_read_keys(file, keys);
	if (err)
		return err;
	return held.type == PR_TYPE && reserve_keys_contain(keys, key) ? 0 : RESERVE_CONFLICT;
}

static int nvme_path_preempt(void *file, u64 key, u64 victim)
{
	return pr_errno(pr_ops_of(file)->pr_preempt(file_bdev(file), key, victim, PR_TYPE, true));
}

static enum reserve_link nvme_path_link_state(void *file)
{
	return disk_live(file_bdev(file)->bd_disk) ? RESERVE_LINK_UP : RESERVE_LINK_GONE;
}

static const char *nvme_path_name(void *file)
{
	return file_bdev(file)->bd_disk->disk_name;
}

/* Accept only NVMe namespaces: the pr_ops of device mapper ignore a preempt's abort flag. */
static const char *nvme_path_check_support(void *file)
{
	if (str_has_prefix(nvme_path_name(file), "nvme") && pr_ops_of(file) &&
	    pr_ops_of(file)->pr_read_keys)
		return NULL;
	return "its name in /dev/disk/by-id does not refer to an NVMe namespace";
}

static void nvme_path_put(void *file)
{
	fput(file);
}

static const struct reserve_transport nvme_transport = {
	.link_state = nvme_path_link_state,
	.name = nvme_path_name,
	.check_support = nvme_path_check_support,
	.read_keys = nvme_path_read_keys,
	.register_ignore = nvme_path_register_ignore,
	.register_key = nvme_path_register,
	.reserve = nvme_path_reserve,
	.preempt = nvme_path_preempt,
	.put = nvme_path_put,
};

int reserve_nvme_find(const char *disk, reserve_found_fn found, void *arg)
{
	char path[sizeof("/dev/disk/by-id/") + RESERVE_NAME_MAX];
	struct file *file;

	snprintf(path, sizeof(path), "/dev/disk/by-id/%s", disk);
	file = bdev_file_open_by_path(path, BLK_OPEN_READ, NULL, NULL);
	if (IS_ERR(file))
		return PTR_ERR(file);
	if (!found(arg, disk, &nvme_transport, file))
		fput(file);
	return 0;
}

#else

int reserve_nvme_find(const char *disk, reserve_found_fn found, void *arg)
{
	return -EOPNOTSUPP;
}

#endif
