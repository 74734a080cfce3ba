/* SPDX-License-Identifier: GPL-2.0-only */
/* Whether this host uses a shared disk. */
#ifndef LIB_DISK_IN_USE_H
#define LIB_DISK_IN_USE_H

/*
 * Returns true if the disk is mounted or held by another device, such as an active logical volume.
 * If the disk's paths cannot be listed, the disk is assumed to be in use.
 */
bool disk_is_in_use(const char *wwid);

#endif
