/* SPDX-License-Identifier: GPL-2.0-only */
/* The interface for sending reservation commands on one path, implemented for SCSI and NVMe. */
#ifndef RESERVE_TRANSPORT_H
#define RESERVE_TRANSPORT_H

#include <linux/blkdev.h>
#include <linux/errno.h>
#include <uapi/linux/vcs_reserve.h>

/* the block layer's errno for a reservation conflict */
#define RESERVE_CONFLICT	(-EBADE)
/* the path's LUN is unmapped, or belongs to another disk */
#define RESERVE_UNMAPPED	(-ENXIO)
/* the array has no room for another registration */
#define RESERVE_NO_ROOM		(-ENOSPC)

/* The keys registered on a disk. A key appears once for each path on which it is registered. */
struct reserve_keys {
	u32 nr;
	u64 keys[VCS_RESERVE_KEYS_MAX] __aligned(8);
};

static inline bool reserve_keys_contain(const struct reserve_keys *keys, u64 key)
{
	for (u32 i = 0; i < keys->nr; i++)
		if (keys->keys[i] == key)
			return true;
	return false;
}

/**
 * struct reserve_transport - operations on the block device of one path
 * @nr_workers: how many commands may be outstanding on one path; at most BITS_PER_LONG
 * @target_port: identify the target port; paths to the same port may share a registration. NULL if
 *               the transport registers hosts rather than paths.
 * @read_keys: READ KEYS into @keys, which is from kmalloc(); -E2BIG if there are too many
 * @register_key: REGISTER; replace the key @old with @new; either @old or @new is 0. May also
 *                return RESERVE_NO_ROOM.
 * @test_identity: optional; fail unless the path still leads to the WWID @id. Overwrites @keys.
 * @test_key: succeed only if the path is registered with @key. May overwrite @keys.
 * @test_ready: optional; succeed only if the path can carry reads and writes now
 * @preempt: PREEMPT AND ABORT; returns once no command of @victim is in flight
 *
 * Commands sleep. Each returns 0, RESERVE_CONFLICT, RESERVE_UNMAPPED, -EOPNOTSUPP if the disk does
 * not implement the command, or another errno if the outcome is unknown.
 */
struct reserve_transport {
	u32 nr_workers;
	int (*target_port)(struct block_device *bdev);
	int (*read_keys)(struct block_device *bdev, struct reserve_keys *keys);
	int (*register_key)(struct block_device *bdev, u64 old, u64 new);
	int (*test_identity)(struct block_device *bdev, const char *id, struct reserve_keys *keys);
	int (*test_key)(struct block_device *bdev, u64 key, struct reserve_keys *keys);
	int (*test_ready)(struct block_device *bdev);
	int (*preempt)(struct block_device *bdev, u64 key, u64 victim);
};

/* Return the SCSI or NVMe transport if it supports @bdev, otherwise NULL. */
const struct reserve_transport *reserve_get_scsi_transport(struct block_device *bdev);
const struct reserve_transport *reserve_get_nvme_transport(struct block_device *bdev);

#endif
