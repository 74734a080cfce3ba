/* SPDX-License-Identifier: GPL-2.0-only */
/* Queries to the kernel's device mapper. */
#ifndef LIB_DEVICE_MAPPER_H
#define LIB_DEVICE_MAPPER_H

#include <linux/dm-ioctl.h>

enum dm_query { DM_QUERY_STATUS, DM_QUERY_TABLE };

/* The first target of a device. @text is the end of its line in "dmsetup status" or "table". */
struct dm_target {
	struct dm_target_spec spec;
	char text[16384];
};

/*
 * Query the device @name. Returns 0 or a negative errno. Some targets, but not multipath, block on
 * disk I/O when they report their status.
 */
[[nodiscard]] int dm_query_target(const char *name, enum dm_query query, struct dm_target *target);

#endif
