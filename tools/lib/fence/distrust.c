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
#include <inttypes.h>
#include <sys/stat.h>
#include <syslog.h>
#include "lib/sys/file.h"
#include "lib/sys/log.h"
#include "lib/sys/record_dirs.h"
#include "distrust.h"

struct record_path {
	char text[128];
};

/* The records that could be written neither to /run nor to the disk. */
static struct unsaved_record {
	struct record_path path;	/* in the first of record_dirs */
	char incarnation[DISTRUST_INCARNATION_SIZE];
} *unsaved_records;
static size_t nr_unsaved_records;

/* Returns the path of a record or, with an @incarnation, that of a clearance. */
static struct record_path record_path(const char *dir, const char *cluster, uint32_t nodeid,
				      const struct device *device, const char *incarnation)
{
	struct record_path path;

	snprintf(path.text, sizeof(path.text), "%s/%s.%u.%016" PRIx64 ".%s%s", dir, cluster, nodeid,
		 device_address_digest(device), incarnation ?: "distrusted",
		 incarnation ? ".cleared" : "");
	return path;
}

static struct unsaved_record *find_unsaved(const char *cluster, uint32_t nodeid,
					   const struct device *device)
{
	struct record_path path = record_path(record_dirs[0], cluster, nodeid, device, NULL);

	for_each_in(record, unsaved_records, nr_unsaved_records)
		if (!strcmp(record->path.text, path.text))
			return record;
	return NULL;
}

static void remove_unsaved(const char *cluster, uint32_t nodeid, const struct device *device)
{
	struct unsaved_record *record = find_unsaved(cluster, nodeid, device);

	if (record)
		*record = unsaved_records[--nr_unsaved_records];
}

const char *distrust_lookup(const char *cluster, uint32_t nodeid, const struct device *device)
{
	const struct unsaved_record *unsaved = find_unsaved(cluster ?: "*", nodeid, device);
	static char incarnation[DISTRUST_INCARNATION_SIZE];

	if (unsaved)
		return strcpy(incarnation, unsaved->incarnation);
	for_each_of(dir, record_dirs) {
		struct record_path path = record_path(*dir, cluster ?: "*", nodeid, device, NULL);
		autofree const char **matches = cluster ? NULL : file_glob("%s", path.text);
		ssize_t len = readlink(matches && *matches ? *matches : path.text, incarnation,
				       sizeof(incarnation) - 1);

		if (len >= 0) {
			incarnation[len] = '\0';
			return incarnation;
		}
	}
	return NULL;
}

void distrust_walk_records(const char *cluster, void (*fn)(uint32_t nodeid, void *arg), void *arg)
{
	for_each_of(dir, record_dirs)
		for_each_file(path, "%s/%s.[1-9]*.distrusted", *dir, cluster)
			fn(strtoul(basename(path) + strlen(cluster) + 1, NULL, 10), arg);
}

void distrust_add(const char *cluster, uint32_t nodeid, const struct device *device,
		  const char *incarnation)
{
	bool saved = false;

	remove_unsaved(cluster, nodeid, device);
	for_each_of(dir, record_dirs) {
		struct record_path path = record_path(*dir, cluster, nodeid, device, NULL);

		mkdir(*dir, 0755);
		unlink(path.text);
		if (symlink(incarnation, path.text)) {
			log_text(LOG_ERR, "cannot create %s: %m", path.text);
			continue;
		}
		saved = true;
		if (!file_sync(*dir))
			log_text(LOG_ERR, "cannot sync %s: %m", *dir);
	}
	if (saved)
		return;

	struct unsaved_record *unsaved = array_add(unsaved_records, nr_unsaved_records);

	unsaved->path = record_path(record_dirs[0], cluster, nodeid, device, NULL);
	snprintf(unsaved->incarnation, sizeof(unsaved->incarnation), "%s", incarnation);
}

void distrust_remove(const char *cluster, uint32_t nodeid, const struct device *device)
{
	remove_unsaved(cluster, nodeid, device);
	/* A record that returned after a power failure would spread to all nodes. */
	for_each_of(dir, record_dirs)
		if (!unlink(record_path(*dir, cluster, nodeid, device, NULL).text) &&
		    !file_sync(*dir))
			log_text(LOG_ERR, "cannot sync %s: %m", *dir);
}

void distrust_mark_cleared(const char *cluster, uint32_t nodeid, const struct device *device,
			   const char *incarnation)
{
	for_each_of(dir, record_dirs) {
		struct record_path path = record_path(*dir, cluster, nodeid, device, incarnation);

		mkdir(*dir, 0755);
		if (access(path.text, F_OK) && !file_write_synced(path.text, 0644, "", 0))
			log_text(LOG_ERR, "cannot create %s: %m", path.text);
	}

	const char *known = distrust_lookup(cluster, nodeid, device);

	if (known && !strcmp(known, incarnation))
		distrust_remove(cluster, nodeid, device);
}

bool distrust_is_cleared(const char *cluster, uint32_t nodeid, const struct device *device,
			 const char *incarnation)
{
	for_each_of(dir, record_dirs)
		if (!access(record_path(*dir, cluster, nodeid, device, incarnation).text, F_OK))
			return true;
	return false;
}
