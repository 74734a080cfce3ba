// SPDX-License-Identifier: GPL-2.0-only
/* Finds the paths to shared disks in sysfs. Nothing here sends a command to a disk. */
#include <glob.h>
#include <string.h>
#include <sys/sysmacros.h>
#include "paths.h"

#define NVME_PREFIX	"nvme-"

struct sysfs_link sysfs_link(dev_t device)
{
	struct sysfs_link link;

	snprintf(link.text, sizeof(link.text), "/sys/dev/block/%u:%u", major(device),
		 minor(device));
	return link;
}

bool block_device_read(struct block_device *device, const char *link)
{
	if (!realpath(link, device->dir))
		return false;
	device->partition = file_read_number(0, "%s/partition", device->dir);
	if (device->partition)
		*strrchr(device->dir, '/') = '\0';
	device->name = basename(device->dir);
	file_read_line(device->dm_uuid, sizeof(device->dm_uuid), "%s/dm/uuid", device->dir);
	device->slaves = file_glob("%s/slaves/*", device->dir);
	return true;
}

bool path_init_from_sysfs(struct path *path, const char *name)
{
	char file[64 + PATH_NAME_SIZE];
	size_t len;

	if (strlen(name) >= sizeof(path->name) || strchr(name, '/'))
		return false;
	strcpy(path->name, name);
	path->is_nvme = !strncmp(name, "nvme", 4);
	len = stpcpy(path->wwid, path->is_nvme ? NVME_PREFIX : "") - path->wwid;
	/*
	 * Native NVMe multipathing creates a hidden device for each controller. Such a device has
	 * no "dev" file, so it is rejected here.
	 */
	snprintf(file, sizeof(file), "/sys/block/%s/dev", name);
	return file_read_devno(&path->device, file) &&
	       file_read_line(path->wwid + len, sizeof(path->wwid) - len, "/sys/block/%s/%s", name,
			      path->is_nvme ? "wwid" : "device/wwid");
}

bool path_is_unchanged(const struct path *path)
{
	struct path current;

	return path_init_from_sysfs(&current, path->name) && current.device == path->device &&
	       !strcmp(current.wwid, path->wwid);
}

static int path_cmp_by_wwid_and_name(const void *a, const void *b)
{
	const struct path *first = a, *second = b;

	return strcmp(first->wwid, second->wwid) ?: strverscmp(first->name, second->name);
}

bool path_list_read(struct path_list *list)
{
	glob_t found = { 0 };
	int err = glob("/sys/block/{sd,nvme}*", GLOB_BRACE | GLOB_NOSORT, NULL, &found);

	list->nr = 0;
	list->paths = err && err != GLOB_NOMATCH ? NULL :
		      calloc(found.gl_pathc + 1, sizeof(*list->paths));
	for (size_t i = 0; list->paths && i < found.gl_pathc; i++)
		list->nr += path_init_from_sysfs(&list->paths[list->nr],
						 basename(found.gl_pathv[i]));
	globfree(&found);
	if (list->paths)
		qsort(list->paths, list->nr, sizeof(*list->paths), path_cmp_by_wwid_and_name);
	return list->paths;
}

struct path_list path_list_filter_by_wwid(const struct path_list *list, const char *wwid)
{
	struct path_list part = { list->paths, 0 };
	struct path *path;

	for_each_path(path, list)
		if (!strcmp(path->wwid, wwid) && !part.nr++)
			part.paths = path;
	return part;
}

bool path_find_multipath_map(const struct path *path, char map[PATH_NAME_SIZE])
{
	autofree const char **holders = file_glob("/sys/block/%s/holders/dm-*", path->name);
	char uuid[sizeof(MAP_UUID_PREFIX)];

	if (!*holders || !file_read_line(uuid, sizeof(uuid), "%s/dm/uuid", *holders) ||
	    strcmp(uuid, MAP_UUID_PREFIX))
		return false;
	snprintf(map, PATH_NAME_SIZE, "%s", basename(*holders));
	return true;
}
