/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * A fence by reservations cuts a node off from the disks that the join has named, and from no
 * other. So a filesystem must lie on those alone (R1). A node that has named none has no key: it
 * cannot write to a disk that the others have reserved.
 */
#ifndef LIB_RESERVED_DISKS_H
#define LIB_RESERVED_DISKS_H

#include <stdbool.h>
#include <sys/types.h>

#define DISK_REASON_MAX	320

/* Is each disk below @device named that has to be? If not, @reason has the remedy. */
bool disks_are_listed(const char *cluster, dev_t device, char *reason);

#endif
