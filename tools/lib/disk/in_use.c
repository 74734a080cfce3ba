// SPDX-License-Identifier: GPL-2.0-only
/* Looks for the holders and mounts of a disk's paths, and of its multipath device. */
#include <fcntl.h>
#include <libmount.h>
#include <string.h>
#include <sys/sysmacros.h>
#include "lib/sys/file.h"
#include "in_use.h"
#include "paths.h"

static bool device_is_held_exclusively(const char *name)
{
	autoclose int fd = file_open(O_RDONLY | O_EXCL | O_NONBLOCK, "/dev/%s", name);

	return fd < 0 && errno != ENXIO;
}

/* Whether @device is the disk @name or a partition of it. */
static bool device_is_on_disk(dev_t device, const char *name)
{
	dev_t other;

	for_each_file(path, "/sys/block/%s/{,*/}dev", name)
		if (file_read_devno(&other, path) && other == device)
			return true;
	return false;
}

/*
 * An exclusive open cannot show whether a path is in use, because vcs_reserve itself keeps a path
 * open exclusively while the path has no registered key.
 */
static bool path_is_in_use(const struct path *path)
{
	autofree const char **holders = file_glob("/sys/block/%s/{,*/}holders/*", path->name);
	struct libmnt_table *table = mnt_new_table_from_file("/proc/self/mountinfo");
	struct libmnt_iter *iter = mnt_new_iter(MNT_ITER_FORWARD);
	bool in_use = *holders || !table || !iter;
	dev_t device;

	for (struct libmnt_fs *fs; !in_use && !mnt_table_next_fs(table, iter, &fs);)
		in_use = device_is_on_disk(mnt_fs_get_devno(fs), path->name);
	mnt_free_iter(iter);
	mnt_unref_table(table);
	/* GFS2 may also be mounted in another namespace, or have been unmounted lazily. */
	for_each_file(id, "/sys/fs/gfs2/*/id")
		in_use |= file_read_devno(&device, id) && device_is_on_disk(device, path->name);
	return in_use;
}

/*
 * A multipath device can exist even after all of its paths are gone. Its UUID ends with the part of
 * the WWID that follows the last dot.
 */
static bool multipath_map_is_held(const char *wwid)
{
	const char *number = strrchr(wwid, '.') + 1;
	char uuid[160];

	for_each_file(map, "/sys/block/dm-*") {
		file_read_line(uuid, sizeof(uuid), "%s/dm/uuid", map);
		if (!strncmp(uuid, MAP_UUID_PREFIX, strlen(MAP_UUID_PREFIX)) &&
		    strlen(uuid) > strlen(number) &&
		    !strcmp(strchr(uuid, '\0') - strlen(number), number))
			return device_is_held_exclusively(basename(map));
	}
	return false;
}

bool disk_is_in_use(const char *wwid)
{
	struct path_list all, paths;
	char map[PATH_NAME_SIZE];
	const struct path *path;
	bool in_use = false;

	if (multipath_map_is_held(wwid) || !path_list_read(&all))
		return true;
	paths = path_list_filter_by_wwid(&all, wwid);
	for_each_path(path, &paths)
		in_use |= path_find_multipath_map(path, map) ? device_is_held_exclusively(map) :
							       path_is_in_use(path);
	free(all.paths);
	return in_use;
}
