/* SPDX-License-Identifier: GPL-2.0-only */
/* The GFS2 filesystems that this node shares with its cluster. */
#ifndef GUESTD_SHARED_H
#define GUESTD_SHARED_H

#include <stddef.h>
#include <sys/types.h>

struct shared {
	size_t nr;
	struct filesystem {
		dev_t dev;
		char *root;
	} *all;
};

/* It does not touch them, so it does not wait for one. @cluster may be "*". */
void shared_list(struct shared *shared, const char *cluster);
void shared_free(struct shared *shared);
/* The root of the one that has this file; NULL: none has. */
const char *shared_root_of(const struct shared *shared, const char *path);

#endif
