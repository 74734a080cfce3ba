/* SPDX-License-Identifier: GPL-2.0-only */
/* The GFS2 mounts of this mount namespace, and those that /etc/fstab configures. */
#ifndef LIB_GFS2_MOUNTS_H
#define LIB_GFS2_MOUNTS_H

#include <sys/types.h>

/* A GFS2 mount. The strings are valid only during the gfs2_mounts_find() callback. */
struct gfs2_mount {
	dev_t dev;
	const char *device;
	const char *path;
	bool subtree;		/* a bind mount of a part of the filesystem */
	bool read_only;		/* the whole filesystem is read-only, not just this mount */
	bool local_locks;	/* "localflocks": POSIX locks are not visible to other nodes */
};

/* Calls @fn for each GFS2 mount, oldest first. Stops and returns true when @fn returns true. */
bool gfs2_mounts_find(bool (*fn)(const struct gfs2_mount *mount, void *arg), void *arg);

/*
 * Calls @fn for each GFS2 entry of /etc/fstab that uses a lock manager. @source is the first field
 * of the entry. @device is what that field refers to, or 0 if this host has no such block device.
 * Stops and returns true when @fn returns true.
 */
bool gfs2_fstab_find(bool (*fn)(const char *source, dev_t device, void *arg), void *arg);

#endif
