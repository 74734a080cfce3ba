/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Evidence from the image files themselves. QEMU switches a disk to another image before libvirt
 * or this daemon can record that, so any stored definition may be stale after a failure. But the
 * image that a guest wrote to last is newer than its backing files and its overlays.
 */
#ifndef GUESTD_IMAGES_H
#define GUESTD_IMAGES_H

#include <stdbool.h>
#include <time.h>
#include "filesystems.h"

/* The files and directories per filesystem that the search for overlays examines. */
#define IMAGES_SEARCH_MAX	10000

/* Checks the backing files that only the headers of the images name. */
bool images_are_shared(const struct shared_mounts *shared, const char *xml, char *error);
/*
 * All checks before guest @name boots. Beyond disks_check(), firmware_check() and
 * images_are_shared(), it fails if a writable image has a newer backing file, or a newer overlay
 * on a shared filesystem.
 */
bool images_check_boot(const struct shared_mounts *shared, const char *name, const char *xml,
		       char *error);
/*
 * QEMU had the images of @live open at @time. Advances their modification times to that if a
 * backing file is newer, or if @changed, because a commit leaves its overlay behind.
 */
void images_mark_current(const char *live, const struct timespec *time, bool changed);

#endif
