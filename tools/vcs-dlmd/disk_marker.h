/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The disk marker is a value that one node writes to the disk of a GFS2 filesystem, so that another
 * node can check whether both see the same disk. The marker is in the 4 KiB before the superblock,
 * which mkfs.gfs2 fills with zeros and GFS2 never uses. The functions below do synchronous I/O, so
 * they block indefinitely if the disk hangs.
 */
#ifndef DLMD_DISK_MARKER_H
#define DLMD_DISK_MARKER_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

struct disk_marker {
	char magic[16];
	/* These two fields identify the request that this marker answers; see disk_check.c. */
	uint64_t recovery_seq;
	uint32_t position;
	/* Makes the marker unique: @recovery_seq and @position repeat if the cluster re-forms. */
	uint32_t random;
};

/* Read the marker from the disk, bypassing the page cache. The contents are not validated. */
bool disk_marker_read(dev_t device, struct disk_marker *marker);
/* Write a marker that differs from all earlier ones. Returns NULL or an error message. */
const char *disk_marker_write(dev_t device, uint64_t recovery_seq, uint32_t position);

#endif
