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
		char *device;		/* its path; NULL if unknown */
		bool withdrawn;
		bool unreadable;	/* set by shared_probe() */
	} *all;
};

/* It does not touch them, so it does not wait for one. @cluster may be "*". */
void shared_list(struct shared_mounts *shared, const char *cluster);
void shared_free(struct shared_mounts *shared);
/* The root of the one that has this file; NULL: none has. */
const char *shared_root_of(const struct shared_mounts *shared, const char *path);

/* Reads from each device, and may block. Returns false if a filesystem has failed. */
bool shared_probe(struct shared_mounts *shared, char *error);
/* Is @path on a filesystem that has failed? Call shared_probe() first. */
bool shared_path_is_lost(const struct shared_mounts *shared, const char *path);

#endif
