/* SPDX-License-Identifier: GPL-2.0-only */
/* The GFS2 mounts of this mount namespace. */
#ifndef LIB_GFS2_MOUNTS_H
#define LIB_GFS2_MOUNTS_H

#include <stdbool.h>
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

#endif
