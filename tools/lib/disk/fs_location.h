/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The location record says on which disks a GFS2 filesystem belongs (safety.rst, D7).
 *
 * The record is stored with the filesystem, so a copy names the disks of its original, and a node
 * needs no history to notice that. Nodes may know one disk by different identifiers, so each node
 * adds its own once its mount has been admitted.
 *
 * The disks that a filesystem has moved away from still name themselves, and fsck.gfs2 erases the
 * record. Each node therefore also remembers its last mount, in the same format, in
 * /var/lib/vcs/CLUSTER.NAME.location. A move raises the generation, which tells the newer of the
 * two records. A node whose file is missing or damaged relies on the disk alone.
 *
 * The functions keep no state, and block for as long as the disk does. They return NULL on success,
 * and otherwise the cause.
 */
#ifndef LIB_FS_LOCATION_H
#define LIB_FS_LOCATION_H

#include <sys/types.h>

/* May @device be mounted although no other node can confirm that it is the right disk? */
[[nodiscard]] const char *fs_location_check(dev_t device);
/* Add @device to the record. Call this only if it has passed the check, or has been confirmed. */
[[nodiscard]] const char *fs_location_add(dev_t device);
/* Make @device the only location. The caller must have claimed the filesystem. */
[[nodiscard]] const char *fs_location_move(dev_t device);

#endif
