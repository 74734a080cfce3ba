/* SPDX-License-Identifier: GPL-2.0-only */
/* The GFS2 mounts of this mount namespace. */
#ifndef LIB_GFS2_MOUNTS_H
#define LIB_GFS2_MOUNTS_H

#include <stdbool.h>
#include <sys/types.h>

/* The strings are valid only during the callback. */
struct gfs2_mount {
	dev_t dev;
	const char *device;
	const char *path;
	bool subtree;		/* a bind mount of a part of the filesystem */
	bool read_only;		/* the whole filesystem is read-only, not just this mount */
};

/* Call @fn for each mount, oldest first, until it returns true. Returns whether it did. */
bool gfs2_mounts_find(bool (*fn)(const struct gfs2_mount *mount, void *arg), void *arg);

#endif
