// SPDX-License-Identifier: GPL-2.0-only
/*
 * Records the nodes that "vcsctl fence confirm" or "vcsctl node remove --powered-off" has declared
 * powered off, so that vcs-fenced does not power them on again after a fence with action=reboot. A
 * record is an empty file. vcs-fenced removes it when the node is a member again.
 */
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>
#include "declared_off.h"
#include "file.h"

/* Each record is stored twice: /run works even if the disk is full, and /var survives a reboot. */
static const char *const directories[] = { "/run/vcs", "/var/lib/vcs" };

#define NR_DIRECTORIES	(sizeof(directories) / sizeof(*directories))

/* Returns the path of a node's record, in a static buffer. */
static const char *record_path(const char *directory, const char *cluster, uint32_t nodeid)
{
	static char path[PATH_MAX];

	snprintf(path, sizeof(path), "%s/%s.%u.off", directory, cluster, nodeid);
	return path;
}

bool declared_off_add(const char *cluster, uint32_t nodeid)
{
	bool saved = false;
	size_t i;

	for (i = 0; i < NR_DIRECTORIES; i++) {
		mkdir(directories[i], 0755);
		saved |= file_write_new(record_path(directories[i], cluster, nodeid), 0644, "", 0);
	}
	return saved;
}

void declared_off_remove(const char *cluster, uint32_t nodeid)
{
	size_t i;

	for (i = 0; i < NR_DIRECTORIES; i++)
		unlink(record_path(directories[i], cluster, nodeid));
}

bool declared_off_lookup(const char *cluster, uint32_t nodeid)
{
	size_t i;

	for (i = 0; i < NR_DIRECTORIES; i++)
		if (!access(record_path(directories[i], cluster, nodeid), F_OK))
			return true;
	return false;
}
