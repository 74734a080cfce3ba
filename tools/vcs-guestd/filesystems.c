// SPDX-License-Identifier: GPL-2.0-only
/* Finds the mounted GFS2 filesystems of a cluster, and detects their failure on this host. */
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>
#include "lib/sys/file.h"
#include "lib/disk/gfs2_mounts.h"
#include "storage.h"
#include "virt.h"

#define PROBE_SIZE	4096

struct mount_scan {
	struct shared_mounts *shared;
	glob_t dirs;		/* the cluster's filesystems in sysfs */
};

static bool sysfs_attr_equals(const char *dir, const char *name, const char *value)
{
	char line[64];

	return file_read_line(line, sizeof(line), "%s/%s", dir, name) && !strcmp(line, value);
}

static const char *find_sysfs_directory(const glob_t *dirs, dev_t dev)
{
	char id[32];
	size_t i;

	snprintf(id, sizeof(id), "%u:%u", major(dev), minor(dev));
	for (i = 0; i < dirs->gl_pathc; i++)
		if (sysfs_attr_equals(dirs->gl_pathv[i], "id", id))
			return dirs->gl_pathv[i];
	return NULL;
}

static const char *device_mount_point(const struct shared_mounts *shared, dev_t dev)
{
	size_t i;

	for (i = 0; i < shared->nr; i++)
		if (shared->all[i].dev == dev)
			return shared->all[i].root;
	return NULL;
}

static bool add_mount_if_shared(const struct gfs2_mount *mount, void *arg)
{
	struct mount_scan *scan = arg;
	struct shared_mounts *shared = scan->shared;
	struct filesystem *all;
	const char *sysfs;

	if (mount->subtree || device_mount_point(shared, mount->dev))
		return false;
	sysfs = find_sysfs_directory(&scan->dirs, mount->dev);
	/* A filesystem that is mounted with lock_nolock is not shared. */
	if (!sysfs || !sysfs_attr_equals(sysfs, "lock_module/proto_name", "lock_dlm"))
		return false;
	all = reallocarray(shared->all, shared->nr + 1, sizeof(*all));
	if (!all)
		return false;
	shared->all = all;
	shared->has_local_locks |= mount->local_locks;
	all[shared->nr] = (struct filesystem){
		.dev = mount->dev, .root = strdup(mount->path),
		.withdrawn = sysfs_attr_equals(sysfs, "withdraw", "1"),
	};
	if (all[shared->nr].root)
		all[shared->nr++].device = strdup(mount->device);
	return false;
}

void shared_mounts_find(struct shared_mounts *shared, const char *cluster)
{
	struct mount_scan scan = { .shared = shared };
	char pattern[PATH_MAX];

	*shared = (struct shared_mounts){ 0 };
	snprintf(pattern, sizeof(pattern), "/sys/fs/gfs2/%s:*", cluster);
	glob(pattern, 0, NULL, &scan.dirs);
	gfs2_mounts_find(add_mount_if_shared, &scan);
	globfree(&scan.dirs);
}

FILE *shared_fs_open_failed_locks(dev_t dev)
{
	char path[PATH_MAX] = "";
	glob_t dirs = { 0 };

	glob("/sys/fs/gfs2/*:*", 0, NULL, &dirs);
	const char *sysfs = find_sysfs_directory(&dirs, dev);

	if (sysfs && sysfs_attr_equals(sysfs, "lock_module/proto_name", "lock_dlm"))
		snprintf(path, sizeof(path), "/proc/fs/vcs_dlm/%s.failed", strchr(sysfs, ':') + 1);
	globfree(&dirs);
	return *path ? fopen(path, "re") : NULL;
}

void shared_mounts_free(struct shared_mounts *shared)
{
	while (shared->nr) {
		free(shared->all[--shared->nr].root);
		free(shared->all[shared->nr].device);
	}
	free(shared->all);
}

const char *shared_mount_point_of(const struct shared_mounts *shared, const char *path)
{
	char dir[PATH_MAX], *slash;
	struct stat status;

	if (!stat(path, &status))
		return device_mount_point(shared, status.st_dev);
	/* @path may be an NVRAM file that libvirt has not created yet, so try its directory. */
	snprintf(dir, sizeof(dir), "%s", path);
	slash = strrchr(dir, '/');
	if (!slash)
		return NULL;
	slash[1] = '\0';
	return stat(dir, &status) ? NULL : device_mount_point(shared, status.st_dev);
}

/*
 * Returns true if reading @device fails with EIO. Checking for a GFS2 withdrawal is not enough,
 * because GFS2 withdraws only after a failed metadata write, which a guest may never cause.
 */
static bool device_is_unreadable(const char *device)
{
	char block[PROBE_SIZE] __attribute__((aligned(PROBE_SIZE)));
	int fd = device ? open(device, O_RDONLY | O_DIRECT | O_CLOEXEC) : -1;
	bool unreadable;

	if (fd < 0)
		return false;
	unreadable = read(fd, block, sizeof(block)) < 0 && errno == EIO;
	close(fd);
	return unreadable;
}

bool shared_mounts_probe(struct shared_mounts *shared, char *error)
{
	bool healthy = true;

	for (struct filesystem *fs = shared->all; fs < shared->all + shared->nr; fs++) {
		fs->unreadable = !fs->withdrawn && device_is_unreadable(fs->device);
		if (fs->withdrawn)
			healthy = set_error(error,
					    "GFS2 on %s has withdrawn: check the storage and reboot the host",
					    fs->root);
		else if (fs->unreadable)
			healthy = set_error(error,
					    "cannot read %s, the device of %s: check the storage paths",
					    fs->device, fs->root);
	}
	return healthy;
}

bool path_is_on_failed_fs(const struct shared_mounts *shared, const char *path)
{
	struct stat status;
	int error = stat(path, &status) ? errno : 0;

	for (const struct filesystem *fs = shared->all; fs < shared->all + shared->nr; fs++)
		if ((fs->withdrawn || fs->unreadable) &&
		    (error ? error == EIO : status.st_dev == fs->dev))
			return true;
	return false;
}
