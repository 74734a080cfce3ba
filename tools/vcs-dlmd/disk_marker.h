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

/* On the disk, the integers are little-endian. Every version begins with the first two fields. */
struct disk_marker {
	char magic[15];
	uint8_t revision;	/* the version of the format, minus 1 */
	/* These two fields identify the request that this marker answers; see disk_check.c. */
	uint64_t recovery_seq;
	uint32_t position;
	/* Makes the marker unique: @recovery_seq and @position repeat if the cluster re-forms. */
	uint32_t random;
};

/*
 * Read the marker from the disk, bypassing the page cache. Sets errno on failure, to
 * EPROTONOSUPPORT for a marker of a later version. Other contents are not validated.
 */
bool disk_marker_read(dev_t device, struct disk_marker *marker);
/* Write a marker that differs from all earlier ones. Returns NULL or an error message. */
const char *disk_marker_write(dev_t device, uint64_t recovery_seq, uint32_t position);

#endif
