/* SPDX-License-Identifier: GPL-2.0-only */
/* The GFS2 filesystems that this node shares with its cluster. */
#ifndef GUESTD_FILESYSTEMS_H
#define GUESTD_FILESYSTEMS_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

struct shared_mounts {
	size_t nr;
	struct filesystem {
		dev_t dev;
		char *root;
		char *device;		/* path, or NULL if unknown */
		bool withdrawn;
		bool unreadable;	/* set by shared_probe() */
	} *all;
};

/* Does not access the filesystems, so it never blocks. @cluster may be "*". */
void shared_list(struct shared_mounts *shared, const char *cluster);
void shared_free(struct shared_mounts *shared);
/* Returns the mount point of the shared filesystem that contains @path, or NULL. */
const char *shared_root_of(const struct shared_mounts *shared, const char *path);

/* Reads from each device, and may block. Returns false if a filesystem has failed. */
bool shared_probe(struct shared_mounts *shared, char *error);
/* Returns true if @path is on a failed filesystem. Call shared_probe() first. */
bool shared_path_is_lost(const struct shared_mounts *shared, const char *path);

#endif
