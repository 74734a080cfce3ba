// SPDX-License-Identifier: GPL-2.0-only
/*
 * Records the nodes that "vcsctl fence confirm" or "vcsctl node remove --powered-off" has declared
 * powered off, so that vcs-fenced does not power them on again after a fence with action=reboot. A
 * record is an empty file. vcs-fenced removes the file when the node rejoins.
 */
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>
#include "declared_off.h"
#include "file.h"
#include "record_dirs.h"

/* Returns the path of a node's record, in a static buffer. */
static const char *declared_off_path(const char *directory, const char *cluster, uint32_t nodeid)
{
	static char path[PATH_MAX];

	snprintf(path, sizeof(path), "%s/%s.%u.off", directory, cluster, nodeid);
	return path;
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

	for (i = 0; i < NR_RECORD_DIRS; i++)
		if (!access(declared_off_path(record_dirs[i], cluster, nodeid), F_OK))
			return true;
	return false;
}
