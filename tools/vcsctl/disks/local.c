// SPDX-License-Identifier: GPL-2.0-only
/* Compares the disk list in NAME.conf with the kernel's, and finds out whether a disk is in use. */
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <libgen.h>
#include <libmount.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/sysmacros.h>
#include <unistd.h>
#include "../../../include/vcs_disk_list.h"
#include "lib/disk/paths.h"
#include "lib/sys/file.h"
#include "lib/fence/reserve_device.h"
#include "local.h"

static bool device_is_held_exclusively(const char *name)
{
	char node[8 + PATH_NAME_SIZE];
	int fd;

	snprintf(node, sizeof(node), "/dev/%s", name);
	fd = open(node, O_RDONLY | O_EXCL | O_NONBLOCK | O_CLOEXEC);
	if (fd < 0)
		return errno != ENXIO;
	close(fd);
	return false;
}

/* Returns true if @device is the disk @name or a partition of it. */
static bool device_is_on_disk(dev_t device, const char *name)
{
	char link[64], directory[PATH_MAX];

	snprintf(link, sizeof(link), "/sys/dev/block/%u:%u", major(device), minor(device));
	if (!realpath(link, directory))
		return false;
	return !strcmp(basename(directory), name) || !strcmp(basename(dirname(directory)), name);
}

static bool path_is_mounted(const struct path *path)
{
	struct libmnt_table *table = mnt_new_table_from_file("/proc/self/mountinfo");
	struct libmnt_iter *iter = mnt_new_iter(MNT_ITER_FORWARD);
	bool mounted = !table || !iter;
	struct libmnt_fs *fs;
	glob_t ids = { 0 };
	dev_t device;

	while (!mounted && !mnt_table_next_fs(table, iter, &fs))
		mounted = device_is_on_disk(mnt_fs_get_devno(fs), path->name);
	mnt_free_iter(iter);
	mnt_unref_table(table);
	/* GFS2 may also be mounted in another namespace, or have been unmounted lazily. */
	glob("/sys/fs/gfs2/*/id", 0, NULL, &ids);
	for (size_t i = 0; !mounted && i < ids.gl_pathc; i++)
		mounted = file_read_devno(&device, ids.gl_pathv[i]) &&
			  device_is_on_disk(device, path->name);
	globfree(&ids);
	return mounted;
}

/*
 * Returns true if @path has a holder or is mounted. An exclusive open (O_EXCL) cannot show whether
 * a path is in use, because vcs_reserve itself keeps a path open exclusively while the path has no
 * registered key.
 */
static bool path_is_in_use(const struct path *path)
{
	char pattern[64 + PATH_NAME_SIZE];
	glob_t holders = { 0 };
	bool has_holder;

	snprintf(pattern, sizeof(pattern), "/sys/block/%s/{,*/}holders/*", path->name);
	has_holder = !glob(pattern, GLOB_BRACE, NULL, &holders);
	globfree(&holders);
	return has_holder || path_is_mounted(path);
}

/*
 * Find a disk's multipath device, which can exist even after all of its paths are gone. The
 * device's UUID ends with the part of the WWID that follows the last dot.
 */
static bool find_multipath_map_by_wwid(const char *wwid, char map[PATH_NAME_SIZE])
{
	const char *number = strrchr(wwid, '.') + 1;
	bool found = false;
	char uuid[160];
	glob_t maps;

	if (glob("/sys/block/dm-*", 0, NULL, &maps))
		return false;
	for (size_t i = 0; !found && i < maps.gl_pathc; i++) {
		file_read_line(uuid, sizeof(uuid), "%s/dm/uuid", maps.gl_pathv[i]);
		found = !strncmp(uuid, MAP_UUID_PREFIX, strlen(MAP_UUID_PREFIX)) &&
			strlen(uuid) > strlen(number) &&
			!strcmp(strchr(uuid, '\0') - strlen(number), number);
		snprintf(map, PATH_NAME_SIZE, "%s", basename(maps.gl_pathv[i]));
	}
	globfree(&maps);
	return found;
}

bool disk_is_in_use(const char *wwid)
{
	struct path_list all, paths;
	char map[PATH_NAME_SIZE];
	const struct path *path;
	bool in_use = false;

	if ((find_multipath_map_by_wwid(wwid, map) && device_is_held_exclusively(map)) ||
	    !path_list_read(&all))
		return true;
	paths = path_list_filter_by_wwid(&all, wwid);
	for_each_path(path, &paths)
		in_use |= path_find_multipath_map(path, map) ? device_is_held_exclusively(map) :
							       path_is_in_use(path);
	free(all.paths);
	return in_use;
}

/* Query vcs_reserve for disk @wwid. Returns false if the module does not know the disk. */
static bool get_disk_from_reserve_module(const struct conf *conf, const char *wwid,
					 struct vcs_reserve_disk *info)
{
	int fd = open(RESERVE_DEVICE_PATH, O_RDWR | O_CLOEXEC);
	bool found = false;

	info->id = 0;
	while (!found && !ioctl(fd, VCS_RESERVE_GET_DISK, info))
		found = !strcmp(info->cluster, conf->cluster) && !strcmp(info->wwid, wwid);
	close(fd);
	return found;
}

/*
 * Returns true if this node has applied @disk->state. The kernel must have the same state. In
 * addition, a disk in state REMOVING must be unused, and a disk that is active or being added must
 * have this node's key registered.
 */
static bool disk_state_is_applied(const struct conf *conf, const struct vcs_disk *disk)
{
	struct vcs_reserve_disk info;

	if (!get_disk_from_reserve_module(conf, disk->name, &info) || info.state != disk->state)
		return false;
	if (disk->state == VCS_DISK_STATE_REMOVING)
		return !disk_is_in_use(disk->name);
	return disk->state == VCS_DISK_STATE_UNREGISTERING ||
	       info.flags & VCS_RESERVE_DISK_REGISTERED;
}

static bool read_cluster_disk_from_sysfs(const struct conf *conf, unsigned int index,
					 struct vcs_disk *disk)
{
	return file_read_line(disk->name, sizeof(disk->name), "/sys/cluster/%s/disks/%u",
			      conf->cluster, index);
}

bool disk_list_is_applied(const struct conf *conf)
{
	struct vcs_disk disk, listed;
	unsigned int nr_active;

	for (nr_active = 0; read_cluster_disk_from_sysfs(conf, nr_active, &disk); nr_active++)
		if (!vcs_disk_list_find(conf->disks, disk.name, &listed) ||
		    listed.state != VCS_DISK_STATE_ACTIVE)
			return false;
	if (!nr_active)
		return true;
	vcs_for_each_disk(&disk, conf->disks)
		if (disk.state == VCS_DISK_STATE_ACTIVE ? !nr_active-- :
							  !disk_state_is_applied(conf, &disk))
			return false;
	return true;
}
