/* SPDX-License-Identifier: GPL-2.0-only */
/* The GFS2 filesystems that use this node's lockspaces. Only sysfs is read, which never blocks. */
#ifndef DLMD_FILESYSTEMS_H
#define DLMD_FILESYSTEMS_H

#include <linux/vcs.h>
#include <stddef.h>
#include <sys/types.h>

/* The core's limit on groups. */
#define FILESYSTEMS_MAX	128

struct filesystem {
	char name[VCS_LISTENER_NAME_MAX + 1];
	dev_t device;
	bool has_journal;	/* @journal is valid; it is -1 for a spectator */
	int journal;
	bool may_write;		/* the mount has passed the checks of its disk */
	bool is_flushing_log;
	bool is_frozen_here;
};

struct filesystems {
	size_t nr;
	struct filesystem all[FILESYSTEMS_MAX];
};

#define filesystems_for_each(fs, list) \
	for (const struct filesystem *(fs) = (list)->all;	\
	     (fs) < (list)->all + (list)->nr; (fs)++)

void filesystems_read(struct filesystems *list, const char *cluster);
bool filesystem_is_still_mounted(const struct filesystem *fs, const char *cluster);

#endif
