/* SPDX-License-Identifier: GPL-2.0-only */
/* The names by which a GFS2 superblock ties its filesystem to a cluster. */
#ifndef LIB_GFS2_SUPER_H
#define LIB_GFS2_SUPER_H

#include <linux/gfs2_ondisk.h>
#include "gfs2_disk.h"

struct gfs2_super {
	enum {
		SUPER_NONE,	/* the device has no GFS2 superblock */
		SUPER_LOCAL,	/* the lock protocol is lock_nolock */
		SUPER_SHARED,
	} kind;
	/* The two parts of the lock table, CLUSTER:NAME. They are safe to print. */
	char cluster[GFS2_LOCKNAME_LEN + 1];
	char name[GFS2_LOCKNAME_LEN + 1];
	uint8_t uuid[16];
};

/*
 * Read the superblock, bypassing the page cache. Results can be compared with memcmp(). On failure,
 * returns false and sets errno.
 */
[[nodiscard]] bool gfs2_super_read(dev_t device, struct gfs2_super *super);
[[nodiscard]] bool gfs2_super_read_disk(struct disk *disk, struct gfs2_super *super);

#endif
