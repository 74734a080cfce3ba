// SPDX-License-Identifier: GPL-2.0-only
/*
 * Records the nodes that a manual override, such as "vcsctl fence confirm", has declared powered
 * off, so that vcs-fenced does not power them on again after a fence with action=reboot. A record
 * is an empty file. vcs-fenced removes the file when the node rejoins.
 *
 * While the safety checks of an override are running, the node has no record yet. vcsctl instead
 * locks one byte of the cluster's lock file, at the offset that equals the node ID. The kernel
 * releases that lock even if vcsctl is killed.
 */
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>
#include "lib/sys/file.h"
#include "lib/sys/record_dirs.h"
#include "declared_off.h"

/* Returns the path of a node's record, in a static buffer. */
static const char *declared_off_path(const char *directory, const char *cluster, uint32_t nodeid)
{
	static char path[PATH_MAX];

	snprintf(path, sizeof(path), "%s/%s.%u.off", directory, cluster, nodeid);
	return path;
}

static int declared_off_open_lock_file(const char *cluster, int flags)
{
	char path[PATH_MAX];

	snprintf(path, sizeof(path), "%s/%s.off.lock", record_dirs[0], cluster);
	return open(path, flags | O_CLOEXEC, 0600);
}

bool declared_off_hold(const char *cluster, uint32_t nodeid)
{
	struct flock lock = { .l_type = F_RDLCK, .l_start = nodeid, .l_len = 1 };
	int fd;

	mkdir(record_dirs[0], 0755);
	/* Leave the file open, because closing it would release the locks of this process. */
	fd = declared_off_open_lock_file(cluster, O_RDONLY | O_CREAT);
	return fd >= 0 && !fcntl(fd, F_SETLK, &lock);
}

static bool declared_off_is_held(const char *cluster, uint32_t nodeid)
{
	struct flock lock = { .l_type = F_WRLCK, .l_start = nodeid, .l_len = 1 };
	int fd = declared_off_open_lock_file(cluster, O_RDONLY);
	bool held;

	if (fd < 0)
		return false;
	held = !fcntl(fd, F_GETLK, &lock) && lock.l_type != F_UNLCK;
	close(fd);
	return held;
}

bool declared_off_add(const char *cluster, uint32_t nodeid)
{
	bool saved = false;
	size_t i;

	for (i = 0; i < NR_RECORD_DIRS; i++) {
		mkdir(record_dirs[i], 0755);
		saved |= file_write_synced(declared_off_path(record_dirs[i], cluster, nodeid),
					   0644, "", 0);
	}
	return saved;
}

void declared_off_remove_record(const char *cluster, uint32_t nodeid)
{
	size_t i;

	for (i = 0; i < NR_RECORD_DIRS; i++)
		if (!unlink(declared_off_path(record_dirs[i], cluster, nodeid)))
			file_sync(record_dirs[i]);
}

bool declared_off_is_recorded(const char *cluster, uint32_t nodeid)
{
	size_t i;

	/* Test the lock first, because vcsctl adds the record before it releases the lock. */
	if (declared_off_is_held(cluster, nodeid))
		return true;
	for (i = 0; i < NR_RECORD_DIRS; i++)
		if (!access(declared_off_path(record_dirs[i], cluster, nodeid), F_OK))
			return true;
	return false;
}
