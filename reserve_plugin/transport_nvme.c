// SPDX-License-Identifier: GPL-2.0-only
/*
 * The NVMe transport, which sends commands through the pr_ops of a namespace.
 *
 * NVMe registers a host rather than a path. With native multipathing, a namespace appears as a
 * single path, and the driver selects a controller for each command. A command for a controller
 * that has silently failed waits until the keep-alive timeout, which is longer than the lease.
 * vcs-pathd therefore requires the round-robin policy, and a path has enough workers to keep
 * sending probes while earlier ones are stuck.
 */
#include <linux/blkdev.h>
#include <linux/pr.h>

#include "transport.h"

#ifdef VCS_HAVE_PR_READ_KEYS

#define PR_TYPE		PR_WRITE_EXCLUSIVE_ALL_REGS
/*
 * Initial capacity of the key list for pr_read_keys(). The NVMe driver allocates a header plus 64
 * bytes per key, so 63 keys fill one page.
 */
#define USUAL_KEYS_MAX	63

static const struct pr_ops *pr_ops_of(struct block_device *bdev)
{
	return bdev->bd_disk->fops->pr_ops;
}

static int pr_status_to_errno(int status)
{
	if (status == PR_STS_RESERVATION_CONFLICT)
		return RESERVE_CONFLICT;
	if (status == -EINVAL)	/* invalid opcode or field */
		return -EOPNOTSUPP;
	return status > 0 ? -EIO : status;
}

static int nvme_path_read_keys(struct block_device *bdev, struct reserve_keys *keys)
{
	struct pr_keys *list = (void *)keys;
	u32 capacity, nr = USUAL_KEYS_MAX;
	int err;

	BUILD_BUG_ON(offsetof(struct pr_keys, keys) != offsetof(struct reserve_keys, keys));
	do {
		capacity = nr;
		list->num_keys = capacity;
		err = pr_status_to_errno(pr_ops_of(bdev)->pr_read_keys(bdev, list));
		nr = list->num_keys;
		if (err || nr > VCS_RESERVE_KEYS_MAX)
			return err ?: -E2BIG;
	} while (nr > capacity);
	keys->nr = nr;
	return 0;
}

static int nvme_path_register(struct block_device *bdev, u64 old, u64 new)
{
	/*
	 * Unregister by preempting our own key. pr_register() would only change the key to 0, which
	 * leaves the host registered and able to write.
	 */
	if (!new)
		return pr_status_to_errno(pr_ops_of(bdev)->pr_preempt(bdev, old, old, PR_TYPE,
								      false));
	return pr_status_to_errno(pr_ops_of(bdev)->pr_register(bdev, old, new, 0));
}

/*
 * Test the registration with a single command. The round-robin policy spreads commands over all
 * controllers, so a test with several commands would always fail once any controller had failed.
 */
static int nvme_path_test_registration(struct block_device *bdev, u64 key,
				       struct reserve_keys *keys)
{
	return nvme_path_read_keys(bdev, keys) ?:
	       reserve_keys_contain(keys, key) ? 0 : RESERVE_CONFLICT;
}

/*
 * Take the reservation first, in case it was released. Without a reservation, removing the victim's
 * key would not stop the victim's writes. NVMe probes do not restore the reservation.
 */
static int nvme_path_preempt(struct block_device *bdev, u64 key, u64 victim)
{
	int err = pr_status_to_errno(pr_ops_of(bdev)->pr_reserve(bdev, key, PR_TYPE, 0));

	if (err && err != RESERVE_CONFLICT)
		return err;
	return pr_status_to_errno(pr_ops_of(bdev)->pr_preempt(bdev, key, victim, PR_TYPE, true));
}

static const struct reserve_transport nvme_transport = {
	.nr_workers = 16,
	.read_keys = nvme_path_read_keys,
	.register_key = nvme_path_register,
	.test_key = nvme_path_test_registration,
	.preempt = nvme_path_preempt,
};

#endif

/* Accept only NVMe namespaces: the pr_ops of device mapper ignore a preempt's abort flag. */
const struct reserve_transport *reserve_get_nvme_transport(struct block_device *bdev)
{
#ifdef VCS_HAVE_PR_READ_KEYS
	if (str_has_prefix(bdev->bd_disk->disk_name, "nvme") && pr_ops_of(bdev) &&
	    pr_ops_of(bdev)->pr_read_keys)
		return &nvme_transport;
#endif
	return NULL;
}
