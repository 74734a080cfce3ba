// SPDX-License-Identifier: GPL-2.0-only
/*
 * S10: the fence devices that have reported "off" while their node was running.
 *
 * A record is a symbolic link, which cannot be half written. Its name
 * identifies the node and the device, so a device that gets another agent,
 * address or plug in fence.conf has no record. Its target is the incarnation of
 * the node.
 */
#include <glob.h>
#include <inttypes.h>
#include <sys/stat.h>
#include <syslog.h>
#include <unistd.h>
#include "log.h"
#include "fence_distrust.h"

#define PATH_LEN	128

/* The first works with a full or read-only disk, and the second survives a reboot. */
static const char *const directories[] = { "/run/vcs", "/var/lib/vcs" };

#define NR_DIRECTORIES	(sizeof(directories) / sizeof(*directories))

static void record_path(char *path, const char *directory, const char *cluster, uint32_t nodeid,
			const struct device *device)
{
	snprintf(path, PATH_LEN, "%s/%s.%u.%016" PRIx64 ".distrusted", directory, cluster, nodeid,
		 device_address_digest(device));
}

const char *distrust_lookup(const char *cluster, uint32_t nodeid, const struct device *device)
{
	static char incarnation[32];
	char path[PATH_LEN];
	ssize_t len = -1;
	glob_t found;
	size_t i;

	for (i = 0; i < NR_DIRECTORIES && len < 0; i++) {
		record_path(path, directories[i], cluster ?: "*", nodeid, device);
		if (cluster) {
			len = readlink(path, incarnation, sizeof(incarnation) - 1);
		} else if (!glob(path, 0, NULL, &found)) {
			len = readlink(found.gl_pathv[0], incarnation, sizeof(incarnation) - 1);
			globfree(&found);
		}
	}
	if (len < 0)
		return NULL;
	incarnation[len] = '\0';
	return incarnation;
}

void distrust_add(const char *cluster, uint32_t nodeid, const struct device *device,
		  const char *incarnation)
{
	char path[PATH_LEN];
	size_t i;

	for (i = 0; i < NR_DIRECTORIES; i++) {
		mkdir(directories[i], 0755);
		record_path(path, directories[i], cluster, nodeid, device);
		unlink(path);
		if (symlink(incarnation, path))
			log_text(LOG_ERR, "cannot create %s: %m", path);
	}
}

void distrust_remove(const char *cluster, uint32_t nodeid, const struct device *device)
{
	char path[PATH_LEN];
	size_t i;

	for (i = 0; i < NR_DIRECTORIES; i++) {
		record_path(path, directories[i], cluster, nodeid, device);
		unlink(path);
	}
}
