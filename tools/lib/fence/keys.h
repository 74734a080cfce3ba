/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The part of fence_scsi that VCS performs itself. The functions block, and so run in place of an
 * agent: they print their errors, and return an exit status.
 */
#ifndef LIB_FENCE_KEYS_H
#define LIB_FENCE_KEYS_H

#include "settings.h"

#define DISK_SEPARATORS	", \t"	/* in option.devices */

/* Fails if reservations on the disks of @device cannot be trusted. */
int fence_keys_check_disks(const struct device *device);
/* Removes @device->key from all disks, and verifies that only registered hosts can write. */
int fence_keys_preempt(const struct device *device);

#endif
