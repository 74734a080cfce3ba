/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Detects stale disks from the image files. QEMU switches a disk to another image before libvirt or
 * this daemon can record the change, so any stored definition may be stale after a failure.
 * However, the image that a guest last wrote to is newer than its backing files and overlays.
 */
#ifndef GUESTD_IMAGES_H
#define GUESTD_IMAGES_H

#include <stdbool.h>
#include <time.h>
#include "filesystems.h"

/* Maximum number of directory entries per filesystem to search for overlays. */
#define IMAGES_SEARCH_MAX	10000

/* Checks that all backing files are on GFS2, including those named only in image headers. */
bool images_are_shared(const struct shared_mounts *shared, const char *xml, char *error);
/*
 * Runs disks_check(), firmware_check() and images_are_shared() before guest @name boots. Also fails
 * if a writable image has a newer backing file, or a newer overlay on a shared filesystem.
 */
bool images_check_boot(const struct shared_mounts *shared, const char *name, const char *xml,
		       char *error);
/*
 * Records that QEMU had the images of @live open at @time, by advancing their mtime. This is done
 * if a backing file is newer, or if @changed, because a block commit leaves its overlay behind.
 */
void images_mark_current(const char *live, const struct timespec *time, bool changed);

#endif
