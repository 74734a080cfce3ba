/* SPDX-License-Identifier: GPL-2.0-only */
/* Reservation commands on one path, for SCSI and NVMe. */
#ifndef PATHD_TRANSPORT_H
#define PATHD_TRANSPORT_H

#include <stdint.h>
#include "lib/disk/paths.h"

/* The keys registered on a disk. A key is listed once for each registration. */
struct key_list {
	size_t nr;
	uint64_t keys[VCS_RESERVE_KEYS_MAX];
};

/*
 * @open: returns a descriptor, or -1 if the path is offline.
 * @leads_to: optional; returns true if the path still leads to the disk @wwid.
 * @can_persist: returns 1 if the keys survive a power loss, otherwise 0.
 * @register_key: replaces the key @old with @new. Either may be 0.
 * @reserve: takes a Write Exclusive, All Registrants reservation. Also succeeds if that
 *	reservation exists and @key is registered.
 * @preempt: sends PREEMPT AND ABORT.
 *
 * Commands fail with -EBADE on a reservation conflict, with -EOPNOTSUPP if the disk does not
 * implement them, with -E2BIG if there are too many keys to list, with -ENOSPC if the disk has no
 * room for another key, and with -EIO if the outcome is unknown.
 */
struct transport {
	int (*open)(const char *name);
	bool (*leads_to)(int fd, const char *wwid);
	int (*can_persist)(int fd);
	int (*read_keys)(int fd, struct key_list *list);
	int (*register_key)(int fd, uint64_t old, uint64_t new);
	int (*reserve)(int fd, uint64_t key);
	int (*preempt)(int fd, uint64_t key, uint64_t victim);
};

extern const struct transport scsi_transport, nvme_transport;

static inline const struct transport *path_transport(const struct path *path)
{
	return path->is_nvme ? &nvme_transport : &scsi_transport;
}

#endif
