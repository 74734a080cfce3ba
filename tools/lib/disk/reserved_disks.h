/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Reservation fencing revokes access only to the disks in the cluster's disk list, so a filesystem
 * must not use any other disk (reserve.rst, R1). A node with an empty disk list may use only disks
 * that have no persistent reservation, because that node has no reservation key and so cannot write
 * to a reserved disk.
 */
#ifndef LIB_RESERVED_DISKS_H
#define LIB_RESERVED_DISKS_H

#include <sys/types.h>

#define DISK_REASON_MAX	320

/*
 * Checks that all disks under @device are listed as cluster disks. If this node lists no disks,
 * only a SCSI disk with a reservation is rejected. The check is skipped if the node has left
 * @cluster.
 *
 * Returns false, and sets @reason, if a disk is rejected or cannot be checked.
 */
[[nodiscard]] bool device_uses_only_cluster_disks(const char *cluster, dev_t device, char *reason);

#endif
