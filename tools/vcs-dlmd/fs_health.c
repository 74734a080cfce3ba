// SPDX-License-Identifier: GPL-2.0-only
/*
 * Detects a hung disk from the kernel's state, without I/O to the shared disk.
 *
 * Locking: none; all state belongs to the thread that calls fs_health_sample().
 */
#include <glob.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/sysmacros.h>
#include "lib/clock.h"
#include "lib/device_mapper.h"
#include "lib/disk_paths.h"
#include "lib/file.h"
#include "dlm.h"
#include "fs_health.h"
#include "gfs2.h"
#include "sysfs.h"

/*
 * A disk is hung if it has requests pending but completes none for this long (two samples). Waiting
 * for a third sample would detect the hang too late in one case: when the hang begins after a
 * recovery has already blocked a writing process.
 */
#define HUNG_MS		1000
/*
 * How long to keep reporting a disk as hung after the last bad sample. The next node to acquire a
 * lock may hang on the same disk, and the stall should be reported without a gap. So this time
 * covers the rest of a sampling interval on this node, two samples on the other node, and a margin.
 */
#define HOLD_MS		3500
/* Maximum number of monitored devices: 128 filesystems (the core's limit) with 15 paths each. */
#define DISKS_MAX	2048

enum { READS, WRITES, LOG_FLUSH, IO_KINDS };

struct io_progress {
	uint64_t completed;
	/* When the current wait for an I/O completion began, or 0 if no I/O is pending. */
	uint64_t pending_since_ms;
};

struct disk_state {
	unsigned int major, minor;
	struct io_progress io[IO_KINDS];
};

struct sample {
	const char *cluster;
	enum stall stall;
	size_t nr_disks;
	struct disk_state disks[DISKS_MAX];
};

static struct sample previous, current;
static uint64_t report_disk_until_ms;

static bool detect_hung_io(struct io_progress *io, uint64_t completed, bool pending,
			   uint64_t now)
{
	if (!pending)
		io->pending_since_ms = 0;
	else if (!io->pending_since_ms || completed != io->completed)
		io->pending_since_ms = now;
	io->completed = completed;
	return pending && now - io->pending_since_ms >= HUNG_MS;
}

/* Return true if @disk is a multipath device without an active path. */
static bool multipath_has_no_path(const struct disk_state *disk)
{
	char state, uuid[sizeof(MAP_UUID_PREFIX)], name[DM_NAME_LEN];
	struct dm_target status;

	file_read_line(uuid, sizeof(uuid), "/sys/dev/block/%u:%u/dm/uuid", disk->major,
		       disk->minor);
	if (strcmp(uuid, MAP_UUID_PREFIX))
		return false;
	file_read_line(name, sizeof(name), "/sys/dev/block/%u:%u/dm/name", disk->major,
		       disk->minor);
	if (dm_query_target(name, DM_QUERY_STATUS, &status) ||
	    strcmp(status.spec.target_type, "multipath"))
		return false;
	/* Each path appears as "MAJOR:MINOR STATE". */
	for (const char *path = status.text; (path = strchr(path, ':')); path++)
		if (sscanf(path, ":%*u %c", &state) == 1 && state == 'A')
			return false;
	return true;
}

/* A SCSI path is "blocked" during a reconnect, and the in-flight counters omit its queued I/O. */
static bool scsi_path_is_blocked(const struct disk_state *disk)
{
	char state[16];

	file_read_line(state, sizeof(state), "/sys/dev/block/%u:%u/device/state", disk->major,
		       disk->minor);
	return !strcmp(state, "blocked");
}

/*
 * Return true if the controller is live and the path's ANA state, if any, is optimized or
 * non-optimized. @path is the sysfs directory of one controller's path to a namespace.
 */
static bool nvme_path_is_usable(const char *path)
{
	char state[24];

	sysfs_read(state, sizeof(state), path, "device/state");
	if (strcmp(state, "live"))
		return false;
	sysfs_read(state, sizeof(state), path, "ana_state");
	return !*state || strstr(state, "optimized");
}

/* Return true if @disk is on an NVMe namespace with native multipathing but no usable path. */
static bool nvme_has_no_path(const struct disk_state *disk)
{
	char link[PATH_LEN], directory[PATH_MAX], pattern[PATH_MAX + 48], text[16];
	unsigned int instance;
	bool usable = false;
	glob_t paths = { 0 };

	snprintf(link, sizeof(link), "/sys/dev/block/%u:%u", disk->major, disk->minor);
	if (!realpath(link, directory) || sscanf(basename(directory), "nvme%*un%u", &instance) != 1)
		return false;
	if (file_read_line(text, sizeof(text), "%s/partition", directory))
		*strrchr(directory, '/') = '\0';
	if (!file_read_line(text, sizeof(text), "%s/device/iopolicy", directory))
		return false;
	snprintf(pattern, sizeof(pattern), "%s/device/nvme*/nvme*c*n%u", directory, instance);
	glob(pattern, GLOB_NOSORT, NULL, &paths);
	for (size_t i = 0; !usable && i < paths.gl_pathc; i++)
		usable = nvme_path_is_usable(paths.gl_pathv[i]);
	globfree(&paths);
	return !usable;
}

/* Check for a hung disk. Reads and writes are checked separately, since either can hang alone. */
static void check_disk_for_hung_io(struct disk_state *disk, const char *gfs2)
{
	struct disk_activity counters;
	uint64_t now = now_ms();
	bool hung;

	if (!disk_get_activity(makedev(disk->major, disk->minor), &counters))
		return;
	hung = detect_hung_io(&disk->io[READS], counters.reads_completed,
			      counters.reads_in_flight, now);
	hung |= detect_hung_io(&disk->io[WRITES], counters.writes_completed,
			       counters.writes_in_flight, now);
	/* The counters omit I/O that multipath has queued, so also check for a hung log flush. */
	hung |= detect_hung_io(&disk->io[LOG_FLUSH],
			       counters.reads_completed + counters.writes_completed,
			       gfs2 && gfs2_log_flush_lock_is_held(gfs2), now);
	/*
	 * Reads and data writes that are queued for lack of a usable path appear in no counter. So
	 * treat a blocked or missing path as a hang, even if no request is known to be waiting.
	 */
	if (hung || scsi_path_is_blocked(disk) || multipath_has_no_path(disk) ||
	    nvme_has_no_path(disk))
		report_disk_until_ms = now + HOLD_MS;
	if (now < report_disk_until_ms)
		current.stall = STALL_DISK;
}

/*
 * Sample the device @number ("MAJOR:MINOR") and all devices below it. The lower devices matter
 * because one unresponsive path stalls a filesystem even while the multipath device completes
 * requests on other paths. @gfs2 is the filesystem's sysfs path, or NULL for a lower device.
 */
static void sample_device_stack(const char *number, const char *gfs2)
{
	struct disk_state disk = { 0 };
	char pattern[PATH_LEN], text[32];
	glob_t lower;

	if (sscanf(number, "%u:%u", &disk.major, &disk.minor) != 2 || current.nr_disks == DISKS_MAX)
		return;
	for (size_t i = 0; i < previous.nr_disks; i++)
		if (previous.disks[i].major == disk.major && previous.disks[i].minor == disk.minor)
			disk = previous.disks[i];
	check_disk_for_hung_io(&disk, gfs2);
	current.disks[current.nr_disks++] = disk;

	snprintf(pattern, sizeof(pattern), "/sys/dev/block/%u:%u/slaves/*", disk.major, disk.minor);
	if (glob(pattern, GLOB_NOSORT, NULL, &lower))
		return;
	for (size_t i = 0; i < lower.gl_pathc; i++) {
		sysfs_read(text, sizeof(text), lower.gl_pathv[i], "dev");
		sample_device_stack(text, NULL);
	}
	globfree(&lower);
}

static void sample_filesystem(const char *name, void *arg)
{
	char gfs2[PATH_LEN], text[32];

	(void)arg;
	snprintf(gfs2, sizeof(gfs2), "/sys/fs/gfs2/%s:%s", current.cluster, name);
	/* Skip lockspaces without a filesystem, such as those of LVM. */
	sysfs_read(text, sizeof(text), gfs2, "id");
	if (!*text)
		return;
	sample_device_stack(text, gfs2);
}

/* vcs_reserve probes the disks, so it detects a lost disk even without filesystem I/O. */
static bool reserved_disk_is_lost(const char *cluster)
{
	char state[16];

	file_read_line(state, sizeof(state), "/sys/cluster/%s/fence_methods/reserve/unfence_state",
		       cluster);
	return !strcmp(state, "no-storage");
}

enum stall fs_health_sample(const char *cluster)
{
	previous.nr_disks = current.nr_disks;
	memcpy(previous.disks, current.disks, current.nr_disks * sizeof(*current.disks));
	current.cluster = cluster;
	current.stall = STALL_NONE;
	current.nr_disks = 0;
	dlm_walk_lockspaces(sample_filesystem, NULL);
	if (current.nr_disks && reserved_disk_is_lost(cluster))
		current.stall = STALL_DISK;
	return current.stall;
}
