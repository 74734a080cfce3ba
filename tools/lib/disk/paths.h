/* SPDX-License-Identifier: GPL-2.0-only */
/* The SCSI disks and NVMe namespaces of this host, as sysfs lists them. */
#ifndef LIB_DISK_PATHS_H
#define LIB_DISK_PATHS_H

#include <linux/vcs_reserve.h>
#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

#define PATH_NAME_SIZE	32
#define MAP_UUID_PREFIX	"mpath-"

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
bool path_init_from_sysfs(struct path *path, const char *name);
/*
 * Checks that a path has not been deleted, or its name reused for another disk. Returns true if the
 * device named @path->name still has the same device number and WWID.
 */
bool path_is_unchanged(const struct path *path);
/* List all paths, sorted by WWID. The caller frees @list->paths. Returns false on failure. */
bool path_list_read(struct path_list *list);
/* Return the sublist of @list that contains the paths to the disk @wwid. */
struct path_list path_list_filter_by_wwid(const struct path_list *list, const char *wwid);
/* If a multipath device uses @path, copy that device's name, such as "dm-0", to @map. */
bool path_find_multipath_map(const struct path *path, char map[PATH_NAME_SIZE]);

#endif
