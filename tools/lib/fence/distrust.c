// SPDX-License-Identifier: GPL-2.0-only
/*
 * Records the fence devices that have failed a fence test, or have reported "off" while their node
 * was running. Such a device is distrusted (safety.rst, S10).
 *
 * A distrust record is a symlink, because a symlink is created atomically. The symlink's target is
 * the record's ID: the node's incarnation number or, if a fence test created the record, the start
 * time of that test. The symlink's name identifies the node and the device, so changing the agent,
 * address or plug in fence.conf invalidates the record.
 *
 * A successful fence test creates a clearance: an empty file that cancels the distrust record with
 * a given ID. A clearance cannot cancel a later record, because the test powers the node off, and
 * the node gets a new incarnation number when it rejoins.
 */
#include <err.h>
#include <glob.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <syslog.h>
#include <unistd.h>
#include "lib/sys/file.h"
#include "lib/sys/log.h"
#include "lib/cluster/record_dirs.h"
#include "distrust.h"

#define PATH_LEN	128

/* A distrust record that is kept in memory because it could not be written to disk or /run. */
struct unsaved_record {
	struct unsaved_record *next;
	char path[PATH_LEN];	/* the record's path under /run/vcs */
	char incarnation[DISTRUST_INCARNATION_SIZE];
};

static struct unsaved_record *unsaved_records;

static void format_distrust_path(char *path, const char *directory, const char *cluster,
				 uint32_t nodeid, const struct device *device)
{
	snprintf(path, PATH_LEN, "%s/%s.%u.%016" PRIx64 ".distrusted", directory, cluster, nodeid,
		 device_address_digest(device));
}

static void format_clearance_path(char *path, const char *directory, const char *cluster,
				  uint32_t nodeid, const struct device *device,
				  const char *incarnation)
{
	snprintf(path, PATH_LEN, "%s/%s.%u.%016" PRIx64 ".%s.cleared", directory, cluster, nodeid,
		 device_address_digest(device), incarnation);
}

/*
 * Looks up the in-memory distrust record of @device. Returns the address of the list pointer that
 * points to the record. If there is no record, that list pointer is NULL.
 */
static struct unsaved_record **distrust_find_in_memory(const char *cluster, uint32_t nodeid,
						       const struct device *device)
{
	struct unsaved_record **link = &unsaved_records;
	char path[PATH_LEN];

	format_distrust_path(path, record_dirs[0], cluster, nodeid, device);
	while (*link && strcmp((*link)->path, path))
		link = &(*link)->next;
	return link;
}

static void distrust_remove_from_memory(const char *cluster, uint32_t nodeid,
					const struct device *device)
{
	struct unsaved_record **link = distrust_find_in_memory(cluster, nodeid, device),
			      *unsaved = *link;

	if (unsaved) {
		*link = unsaved->next;
		free(unsaved);
	}
}

const char *distrust_lookup(const char *cluster, uint32_t nodeid, const struct device *device)
{
	const struct unsaved_record *unsaved = *distrust_find_in_memory(cluster ?: "*", nodeid,
									device);
	static char incarnation[DISTRUST_INCARNATION_SIZE];
	char path[PATH_LEN];
	ssize_t len = -1;
	glob_t found;
	size_t i;

	if (unsaved)
		return unsaved->incarnation;
	for (i = 0; i < NR_RECORD_DIRS && len < 0; i++) {
		format_distrust_path(path, record_dirs[i], cluster ?: "*", nodeid, device);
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

void distrust_walk_records(const char *cluster, void (*fn)(uint32_t nodeid, void *arg), void *arg)
{
	char pattern[PATH_LEN];
	glob_t found;
	int prefix;

	for (size_t i = 0; i < NR_RECORD_DIRS; i++) {
		snprintf(pattern, sizeof(pattern), "%s/%s.[1-9]*.distrusted", record_dirs[i],
			 cluster);
		prefix = strcspn(pattern, "[");
		if (glob(pattern, 0, NULL, &found))
			continue;
		for (size_t j = 0; j < found.gl_pathc; j++)
			fn(strtoul(found.gl_pathv[j] + prefix, NULL, 10), arg);
		globfree(&found);
	}
}

void distrust_add(const char *cluster, uint32_t nodeid, const struct device *device,
		  const char *incarnation)
{
	struct unsaved_record *unsaved;
	char path[PATH_LEN];
	bool saved = false;
	size_t i;

	distrust_remove_from_memory(cluster, nodeid, device);
	for (i = 0; i < NR_RECORD_DIRS; i++) {
		mkdir(record_dirs[i], 0755);
		format_distrust_path(path, record_dirs[i], cluster, nodeid, device);
		unlink(path);
		if (symlink(incarnation, path)) {
			log_text(LOG_ERR, "cannot create %s: %m", path);
			continue;
		}
		saved = true;
		if (!file_sync(record_dirs[i]))
			log_text(LOG_ERR, "cannot sync %s: %m", record_dirs[i]);
	}
	if (saved)
		return;
	unsaved = malloc(sizeof(*unsaved));
	if (!unsaved)
		err(1, "cannot record a distrusted fence device");
	format_distrust_path(unsaved->path, record_dirs[0], cluster, nodeid, device);
	snprintf(unsaved->incarnation, sizeof(unsaved->incarnation), "%s", incarnation);
	unsaved->next = unsaved_records;
	unsaved_records = unsaved;
}

void distrust_remove(const char *cluster, uint32_t nodeid, const struct device *device)
{
	char path[PATH_LEN];
	size_t i;

	distrust_remove_from_memory(cluster, nodeid, device);
	for (i = 0; i < NR_RECORD_DIRS; i++) {
		format_distrust_path(path, record_dirs[i], cluster, nodeid, device);
		/* A record that returned after a power failure would spread to all nodes. */
		if (!unlink(path) && !file_sync(record_dirs[i]))
			log_text(LOG_ERR, "cannot sync %s: %m", record_dirs[i]);
	}
}

void distrust_mark_cleared(const char *cluster, uint32_t nodeid, const struct device *device,
			   const char *incarnation)
{
	char path[PATH_LEN];
	const char *known;
	size_t i;

	for (i = 0; i < NR_RECORD_DIRS; i++) {
		mkdir(record_dirs[i], 0755);
		format_clearance_path(path, record_dirs[i], cluster, nodeid, device, incarnation);
		if (access(path, F_OK) && !file_write_synced(path, 0644, "", 0))
			log_text(LOG_ERR, "cannot create %s: %m", path);
	}
	known = distrust_lookup(cluster, nodeid, device);
	if (known && !strcmp(known, incarnation))
		distrust_remove(cluster, nodeid, device);
}

bool distrust_is_cleared(const char *cluster, uint32_t nodeid, const struct device *device,
			 const char *incarnation)
{
	char path[PATH_LEN];
	size_t i;

	for (i = 0; i < NR_RECORD_DIRS; i++) {
		format_clearance_path(path, record_dirs[i], cluster, nodeid, device, incarnation);
		if (!access(path, F_OK))
			return true;
	}
	return false;
}
