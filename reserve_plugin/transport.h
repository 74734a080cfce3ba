/* SPDX-License-Identifier: GPL-2.0-only */
/* How commands reach a disk by one path: scsi.c, nvme.c. */
#ifndef RESERVE_TRANSPORT_H
#define RESERVE_TRANSPORT_H

#include <linux/errno.h>

#include "key.h"

#define RESERVE_NAME_MAX	79
#define RESERVE_CONFLICT	(-EBADE)	/* as the block layer has it */

enum reserve_link {
	RESERVE_LINK_UP,
	RESERVE_LINK_DOWN,	/* no command can be sent now */
	RESERVE_LINK_GONE,
};

/**
 * struct reserve_transport - the commands, for a @device that was found
 * @link_state: does not sleep
 * @name: of the path, for people
 * @check_support: why this disk cannot prove a fence; NULL it can
 * @block_io: optional. Lets no I/O of others begin on this path, or again; does not sleep
 * @drain: required with @block_io. Waits for the I/O that has begun
 * @read_keys: -E2BIG there are too many. @keys is from kmalloc()
 * @register_ignore: registers @key in the place of whichever this path has
 * @register_key: registers @new in the place of @old; each may be 0
 * @reserve: Write Exclusive, All Registrants. Changes nothing if that holds already, and succeeds
 *	     only if this path has @key: so it is the question of the lease, too. May read @keys
 * @preempt: and abort; returns when no command of @victim is under way any longer
 * @put: gives the device back
 *
 * Commands sleep, and return 0, RESERVE_CONFLICT, or another errno: then the outcome is unknown.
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

/* For each path that is found. False: the caller does not keep @device. */
typedef bool (*reserve_found_fn)(void *arg, const char *disk,
				 const struct reserve_transport *transport, void *device);

/* For each new device. Nobody can use it before @before_add has returned. */
int reserve_scsi_init(void (*before_add)(const char *disk), void (*after_add)(void));
void reserve_scsi_exit(void);
/* Each path to each disk of this machine. */
void reserve_scsi_find(reserve_found_fn found, void *arg);

#define RESERVE_NVME_PREFIX	"nvme-"

/* The one path to @disk, if it is there. -EOPNOTSUPP: not with this kernel. */
int reserve_nvme_find(const char *disk, reserve_found_fn found, void *arg);

#endif
