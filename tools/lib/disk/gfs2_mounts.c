// SPDX-License-Identifier: GPL-2.0-only
/* Lists GFS2 mounts with libmount. Never accesses the filesystems, which could block. */
#include <ctype.h>
#include <libmount.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include "gfs2_mounts.h"

#define MOUNTINFO	"/proc/self/mountinfo"

static struct gfs2_mount gfs2_mount_from_libmount(struct libmnt_fs *fs)
{
	return (struct gfs2_mount){
		.dev = mnt_fs_get_devno(fs),
		.device = mnt_fs_get_source(fs) ?: "",
		.path = mnt_fs_get_target(fs),
		.subtree = strcmp(mnt_fs_get_root(fs), "/"),
		.read_only = !strncmp(mnt_fs_get_fs_options(fs), "ro", 2),
		.local_locks = mnt_fs_match_options(fs, "localflocks"),
	};
}

bool gfs2_mounts_find(bool (*fn)(const struct gfs2_mount *mount, void *arg), void *arg)
{
	struct libmnt_iter *iter = mnt_new_iter(MNT_ITER_FORWARD);
	struct libmnt_table *table = mnt_new_table();
	FILE *file = fopen(MOUNTINFO, "re");
	struct gfs2_mount mount;
	struct libmnt_fs *fs;
	bool found = false;

	if (iter && table && file && !mnt_table_parse_stream(table, file, MOUNTINFO)) {
		while (!found && !mnt_table_next_fs(table, iter, &fs)) {
			if (!mnt_fs_match_fstype(fs, "gfs2"))
				continue;
			mount = gfs2_mount_from_libmount(fs);
			found = fn(&mount, arg);
		}
	}
	if (file)
		fclose(file);
	mnt_unref_table(table);
	mnt_free_iter(iter);
	return found;
}

/*
 * Resolve a tag such as UUID= through udev's symlinks in /dev/disk. Resolving the tag with libmount
 * would probe the disks, which could hang.
 */
static dev_t fstab_entry_device(struct libmnt_fs *fs)
{
	const char *path = mnt_fs_get_srcpath(fs), *tag, *value;
	char link[PATH_MAX], *c;
	struct stat st;

	if (!mnt_fs_get_tag(fs, &tag, &value)) {
		snprintf(link, sizeof(link), "/dev/disk/by-%s/%s", tag, value);
		for (c = link + strlen("/dev/disk/by-"); *c != '/'; c++)
			*c = tolower(*c);
		path = link;
	}
	return path && !stat(path, &st) && S_ISBLK(st.st_mode) ? st.st_rdev : 0;
}

bool gfs2_fstab_find(bool (*fn)(const char *source, dev_t device, void *arg), void *arg)
{
	struct libmnt_iter *iter = mnt_new_iter(MNT_ITER_FORWARD);
	struct libmnt_table *table = mnt_new_table();
	struct libmnt_fs *fs;
	bool found = false;

	if (iter && table && !mnt_table_parse_fstab(table, NULL))
		while (!found && !mnt_table_next_fs(table, iter, &fs))
			found = mnt_fs_match_fstype(fs, "gfs2") &&
				!strstr(mnt_fs_get_options(fs) ?: "", "lockproto=lock_nolock") &&
				fn(mnt_fs_get_source(fs) ?: "none", fstab_entry_device(fs), arg);
	mnt_unref_table(table);
	mnt_free_iter(iter);
	return found;
}
