// SPDX-License-Identifier: GPL-2.0-only
/* Finds the mounted GFS2 filesystems of a cluster, and detects their failure on this host. */
#include <fcntl.h>
#include <sys/sysmacros.h>
#include "lib/disk/gfs2_mounts.h"
#include "storage.h"

#define PROBE_SIZE	4096

struct mount_scan {
	struct shared_mounts *shared;
	const char *cluster;
};

static bool attr_equals(const char *dir, const char *name, const char *value)
{
	char line[64];

	return file_read_line(line, sizeof(line), "%s/%s", dir, name) && !strcmp(line, value);
}

/* Returns NULL for a filesystem of another cluster, or one that is mounted with lock_nolock. */
static char *find_sysfs_directory(const char *cluster, dev_t dev)
{
	autofree char *id = format("%u:%u", major(dev), minor(dev));

	for_each_file(dir, "/sys/fs/gfs2/%s:*", cluster)
		if (attr_equals(dir, "id", id) &&
		    attr_equals(dir, "lock_module/proto_name", "lock_dlm"))
			return copy_string(dir);
	return NULL;
}

static const char *device_mount_point(const struct shared_mounts *shared, dev_t dev)
{
	for_each_in(fs, shared->all, shared->nr)
		if (fs->dev == dev)
			return fs->root;
	return NULL;
}

static bool add_mount_if_shared(const struct gfs2_mount *mount, void *arg)
{
	struct mount_scan *scan = arg;
	struct shared_mounts *shared = scan->shared;
	autofree char *sysfs = find_sysfs_directory(scan->cluster, mount->dev);

	if (!sysfs || mount->subtree || device_mount_point(shared, mount->dev))
		return false;
	shared->has_local_locks |= mount->local_locks;
	*array_add(shared->all, shared->nr) = (struct filesystem){
		.dev = mount->dev,
		.root = copy_string(mount->path),
		.device = copy_string(mount->device),
		.withdrawn = attr_equals(sysfs, "withdraw", "1"),
	};
	return false;
}

void shared_mounts_find(struct shared_mounts *shared, const char *cluster)
{
	*shared = (struct shared_mounts){};
	gfs2_mounts_find(add_mount_if_shared, &(struct mount_scan){ shared, cluster });
}

void shared_mounts_free(struct shared_mounts *shared)
{
	for_each_in(fs, shared->all, shared->nr) {
		free(fs->root);
		free(fs->device);
	}
	free(shared->all);
}

FILE *shared_fs_open_failed_locks(dev_t dev)
{
	autofree char *sysfs = find_sysfs_directory("*", dev);

	if (!sysfs)
		return NULL;

	autofree char *path = format("/proc/fs/vcs_dlm/%s.failed", strchr(sysfs, ':') + 1);

	return fopen(path, "re");
}

const char *shared_mount_point_of(const struct shared_mounts *shared, const char *path)
{
	autofree char *directory = directory_of(path);
	struct stat status;

	/* @path may be an NVRAM file that libvirt has not created yet. */
	if (stat(path, &status) && (!strchr(path, '/') || stat(directory, &status)))
		return NULL;
	return device_mount_point(shared, status.st_dev);
}

/*
 * Checking for a GFS2 withdrawal is not enough, because GFS2 withdraws only after a failed metadata
 * write, which a guest may never cause.
 */
static bool device_is_unreadable(const char *device)
{
	alignas(PROBE_SIZE) char block[PROBE_SIZE];
	autoclose int fd = device ? open(device, O_RDONLY | O_DIRECT | O_CLOEXEC) : -1;

	return fd >= 0 && read(fd, block, sizeof(block)) < 0 && errno == EIO;
}

bool shared_mounts_probe(struct shared_mounts *shared, char *error)
{
	bool healthy = true;

	for_each_in(fs, shared->all, shared->nr) {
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

	for_each_in(fs, shared->all, shared->nr)
		if ((fs->withdrawn || fs->unreadable) &&
		    (error ? error == EIO : status.st_dev == fs->dev))
			return true;
	return false;
}
