/* SPDX-License-Identifier: GPL-2.0-only */
/* The block devices of this host, and its paths to SCSI and NVMe disks, as sysfs lists them. */
#ifndef LIB_DISK_PATHS_H
#define LIB_DISK_PATHS_H

#include <limits.h>
#include <linux/vcs_reserve.h>
#include "lib/sys/file.h"

#define PATH_NAME_SIZE	32
#define MAP_UUID_PREFIX	"mpath-"

/* A disk, or a device that is stacked on others. */
struct block_device {
	char dir[PATH_MAX];
	const char *name;		/* the end of @dir */
	unsigned int partition;		/* through which the device was reached, or 0 */
	char dm_uuid[256];		/* "" unless the device mapper provides the device */
	const char **slaves;		/* links to the devices below, ending with NULL */
};

struct sysfs_link {
	char text[40];
};

#define DEFINE_BLOCK_DEVICE(name) \
	struct block_device name __attribute__((cleanup(block_device_release))) = {}

static inline void block_device_release(struct block_device *device)
{
	free(device->slaves);
}

struct sysfs_link sysfs_link(dev_t device);
/* @link leads to a directory in sysfs. For a partition, this reads the device that contains it. */
[[nodiscard]] bool block_device_read(struct block_device *device, const char *link);

struct path {
	char name[PATH_NAME_SIZE];		/* such as "sdb" */
	char wwid[VCS_RESERVE_WWID_SIZE];	/* same format as "disk =" in NAME.conf */
	dev_t device;
	bool is_nvme;
};

struct path_list {
	struct path *paths;
	size_t nr;
};

#define for_each_path(path, list) \
	for ((path) = (list)->paths; (path) < (list)->paths + (list)->nr; (path)++)

/* Fills in @path from sysfs. Fails unless @name is a SCSI disk or NVMe namespace with a WWID. */
[[nodiscard]] bool path_init_from_sysfs(struct path *path, const char *name);
/* Returns false if the path has been deleted, or its name reused for another disk. */
[[nodiscard]] bool path_is_unchanged(const struct path *path);
/* List all paths, sorted by WWID. The caller frees @list->paths. Returns false on failure. */
bool path_list_read(struct path_list *list);
/* Return the sublist of @list that contains the paths to the disk @wwid. */
struct path_list path_list_filter_by_wwid(const struct path_list *list, const char *wwid);
/* If a multipath device uses @path, copy that device's name, such as "dm-0", to @map. */
bool path_find_multipath_map(const struct path *path, char map[PATH_NAME_SIZE]);

#endif
