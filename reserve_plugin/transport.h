/* SPDX-License-Identifier: GPL-2.0-only */
/* The interface for sending reservation commands on one path, implemented for SCSI and NVMe. */
#ifndef RESERVE_TRANSPORT_H
#define RESERVE_TRANSPORT_H

#include <linux/errno.h>

#include "key.h"

#define RESERVE_NAME_MAX	79
/* the block layer's errno for a reservation conflict */
#define RESERVE_CONFLICT	(-EBADE)

enum reserve_link {
	RESERVE_LINK_UP,
	RESERVE_LINK_DOWN,	/* the path is temporarily unable to carry commands */
	RESERVE_LINK_GONE,
};

/**
 * struct reserve_transport - operations on the @device of one path
 * @link_state: return the state of the path; does not sleep
 * @name: return a human-readable name of the path
 * @check_support: return NULL, or the reason why the disk is unsafe for fencing
 * @block_io: optional; block or unblock all other new I/O on the path; does not sleep
 * @drain: wait for I/O that has already started; required if @block_io is set
 * @read_keys: READ KEYS into @keys, which is from kmalloc(); -E2BIG if there are too many
 * @register_ignore: REGISTER AND IGNORE EXISTING KEY
 * @register_key: REGISTER; replace the key @old with @new, either of which may be 0
 * @reserve: RESERVE with type Write Exclusive, All Registrants. Has no effect if that reservation
 *           exists, and succeeds only if the path is registered with @key, so it also serves as the
 *           lease probe. May overwrite @keys.
 * @preempt: PREEMPT AND ABORT; returns once no command of @victim is in flight
 * @put: release the device
 *
 * Commands sleep. They return 0, RESERVE_CONFLICT, or another errno if the outcome is unknown.
 */
struct reserve_transport {
	enum reserve_link (*link_state)(void *device);
	const char *(*name)(void *device);
	const char *(*check_support)(void *device);
	void (*block_io)(void *device, bool block);
	void (*drain)(void *device);
	int (*read_keys)(void *device, struct reserve_keys *keys);
	int (*register_ignore)(void *device, u64 key);
	int (*register_key)(void *device, u64 old, u64 new);
	int (*reserve)(void *device, u64 key, struct reserve_keys *keys);
	int (*preempt)(void *device, u64 key, u64 victim);
	void (*put)(void *device);
};

/* Called for each path that a scan finds. Returns true to take over the reference on @device. */
typedef bool (*reserve_found_fn)(void *arg, const char *disk,
				 const struct reserve_transport *transport, void *device);

/* Watch for new SCSI devices. Each device is unusable until @before_add has returned for it. */
int reserve_scsi_init(void (*before_add)(const char *disk), void (*after_add)(void));
void reserve_scsi_exit(void);
/* Call @found for every path of every SCSI disk. Disks are identified by their sysfs wwid. */
void reserve_scsi_find(reserve_found_fn found, void *arg);

#define RESERVE_NVME_PREFIX	"nvme-"

/*
 * Call @found for the NVMe namespace named @disk in /dev/disk/by-id, if it exists. Returns
 * -EOPNOTSUPP if the kernel is too old.
 */
int reserve_nvme_find(const char *disk, reserve_found_fn found, void *arg);

#endif
