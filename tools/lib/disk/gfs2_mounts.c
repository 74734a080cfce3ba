// SPDX-License-Identifier: GPL-2.0-only
/* Lists GFS2 mounts with libmount. Never accesses the filesystems, which could block. */
#include <ctype.h>
#include <libmount.h>
#include <string.h>
#include <sys/stat.h>
#include "lib/sys/cleanup.h"
#include "lib/sys/strbuf.h"
#include "gfs2_mounts.h"

#define MOUNTINFO	"/proc/self/mountinfo"

DEFINE_RELEASE(struct libmnt_iter *, mnt_free_iter)
DEFINE_RELEASE(struct libmnt_table *, mnt_unref_table)

bool gfs2_mounts_find(bool (*fn)(const struct gfs2_mount *mount, void *arg), void *arg)
{
	auto_release(mnt_free_iter) struct libmnt_iter *iter = mnt_new_iter(MNT_ITER_FORWARD);
	auto_release(mnt_unref_table) struct libmnt_table *table = mnt_new_table();
	auto_release(fclose) FILE *file = fopen(MOUNTINFO, "re");
	struct libmnt_fs *fs;

	if (!iter || !table || !file || mnt_table_parse_stream(table, file, MOUNTINFO))
		return false;
	while (!mnt_table_next_fs(table, iter, &fs)) {
		if (!mnt_fs_match_fstype(fs, "gfs2"))
			continue;

		const struct gfs2_mount mount = {
			.dev = mnt_fs_get_devno(fs),
			.device = mnt_fs_get_source(fs) ?: "",
			.path = mnt_fs_get_target(fs),
			.subtree = strcmp(mnt_fs_get_root(fs), "/"),
			.read_only = !strncmp(mnt_fs_get_fs_options(fs), "ro", 2),
			.local_locks = mnt_fs_match_options(fs, "localflocks"),
		};

		if (fn(&mount, arg))
			return true;
	}
	return false;
}

/*
 * Resolve a tag such as UUID= through udev's symlinks in /dev/disk. Resolving the tag with libmount
 * would probe the disks, which could hang.
 */
static dev_t fstab_entry_device(struct libmnt_fs *fs)
{
	const char *path = mnt_fs_get_srcpath(fs), *tag, *value;
	autofree char *link = NULL;
	struct stat st;

	if (!mnt_fs_get_tag(fs, &tag, &value)) {
		link = format("/dev/disk/by-%s/%s", tag, value);
		for (char *c = link + strlen("/dev/disk/by-"); *c != '/'; c++)
			*c = tolower(*c);
		path = link;
	}
	return path && !stat(path, &st) && S_ISBLK(st.st_mode) ? st.st_rdev : 0;
}

bool gfs2_fstab_find(bool (*fn)(const char *source, dev_t device, void *arg), void *arg)
{
	auto_release(mnt_free_iter) struct libmnt_iter *iter = mnt_new_iter(MNT_ITER_FORWARD);
	auto_release(mnt_unref_table) struct libmnt_table *table = mnt_new_table();
	struct libmnt_fs *fs;

	if (!iter || !table || mnt_table_parse_fstab(table, NULL))
		return false;
	while (!mnt_table_next_fs(table, iter, &fs))
		if (mnt_fs_match_fstype(fs, "gfs2") &&
		    !strstr(mnt_fs_get_options(fs) ?: "", "lockproto=lock_nolock") &&
		    fn(mnt_fs_get_source(fs) ?: "none", fstab_entry_device(fs), arg))
			return true;
	return false;
}
