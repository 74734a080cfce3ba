// SPDX-License-Identifier: GPL-2.0-only
/* Detects a hung disk from the kernel's state, without I/O to the shared disk. */
#include <glob.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/sysmacros.h>
#include "lib/sys/clock.h"
#include "lib/disk/device_mapper.h"
#include "lib/disk/paths.h"
#include "lib/sys/file.h"
#include "fs_health.h"

/*
 * A disk is hung if it has requests pending but completes none for this long (two samples). Waiting
 * for a third sample would detect the hang too late in one case: when the hang begins after a
 * recovery has already blocked a writing process.
 */
#define HUNG_MS		900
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

/* Return true if @dir, a disk's directory in sysfs, is a multipath map without an active path. */
static bool multipath_has_no_path(const char *dir)
{
	char state, uuid[sizeof(MAP_UUID_PREFIX)], name[DM_NAME_LEN];
	struct dm_target status;

	file_read_line(uuid, sizeof(uuid), "%s/dm/uuid", dir);
	if (strcmp(uuid, MAP_UUID_PREFIX))
		return false;
	file_read_line(name, sizeof(name), "%s/dm/name", dir);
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
static bool scsi_path_is_blocked(const char *dir)
{
	char state[16];

	file_read_line(state, sizeof(state), "%s/device/state", dir);
	return !strcmp(state, "blocked");
}

/*
 * Return true if the controller is live and the path's ANA state, if any, is optimized or
 * non-optimized. @path is the sysfs directory of one controller's path to a namespace.
 */
static bool nvme_path_is_usable(const char *path)
{
	char state[24];

	file_read_line(state, sizeof(state), "%s/device/state", path);
	if (strcmp(state, "live"))
		return false;
	file_read_line(state, sizeof(state), "%s/ana_state", path);
	return !*state || strstr(state, "optimized");
}

/* Return true if @dir is an NVMe namespace with native multipathing but no usable path. */
static bool nvme_has_no_path(const char *dir, unsigned int instance)
{
	char pattern[128], text[16];
	bool usable = false;
	glob_t paths = { 0 };

	if (!file_read_line(text, sizeof(text), "%s/device/iopolicy", dir))
		return false;
	snprintf(pattern, sizeof(pattern), "%s/device/nvme*/nvme*c*n%u", dir, instance);
	glob(pattern, GLOB_NOSORT, NULL, &paths);
	for (size_t i = 0; !usable && i < paths.gl_pathc; i++)
		usable = nvme_path_is_usable(paths.gl_pathv[i]);
	globfree(&paths);
	return !usable;
}

/*
 * Reads and data writes that are queued for lack of a usable path appear in no counter. So a
 * blocked or missing path counts as a hang, even if no request is known to be waiting.
 */
static bool disk_has_no_path(const char *dir, const char *name)
{
	unsigned int instance;

	if (!strncmp(name, "sd", 2))
		return scsi_path_is_blocked(dir);
	if (!strncmp(name, "dm-", 3))
		return multipath_has_no_path(dir);
	return sscanf(name, "nvme%*un%u", &instance) == 1 && nvme_has_no_path(dir, instance);
}

/* Reads and writes are checked separately, since either can hang alone. */
static bool disk_is_hung(struct disk_state *disk, bool is_flushing_log)
{
	uint64_t now = now_ms(), reads, writes;
	unsigned int reading, writing;
	char text[256];
	bool hung;

	file_read_line(text, sizeof(text), "/sys/dev/block/%u:%u/inflight", disk->major,
		       disk->minor);
	if (sscanf(text, "%u %u", &reading, &writing) != 2)
		return false;
	file_read_line(text, sizeof(text), "/sys/dev/block/%u:%u/stat", disk->major, disk->minor);
	if (sscanf(text, "%" SCNu64 " %*s %*s %*s %" SCNu64, &reads, &writes) != 2)
		return false;
	hung = detect_hung_io(&disk->io[READS], reads, reading, now);
	hung |= detect_hung_io(&disk->io[WRITES], writes, writing, now);
	/* The counters omit I/O that multipath has queued, so also check for a hung log flush. */
	return detect_hung_io(&disk->io[LOG_FLUSH], reads + writes, is_flushing_log, now) || hung;
}

/*
 * The devices below @device matter because one unresponsive path stalls a filesystem even while the
 * multipath device completes requests on other paths.
 */
static void sample_device_stack(dev_t device, bool is_flushing_log)
{
	struct disk_state disk = { .major = major(device), .minor = minor(device) };
	char dir[48], path[64], name[64], type[64];
	glob_t lower;

	if (current.nr_disks == DISKS_MAX)
		return;
	for (size_t i = 0; i < previous.nr_disks; i++)
		if (previous.disks[i].major == disk.major && previous.disks[i].minor == disk.minor)
			disk = previous.disks[i];
	snprintf(path, sizeof(path), "/sys/dev/block/%u:%u/uevent", disk.major, disk.minor);
	file_read_value(name, sizeof(name), path, "DEVNAME=");
	file_read_value(type, sizeof(type), path, "DEVTYPE=");
	snprintf(dir, sizeof(dir), "/sys/dev/block/%u:%u%s", disk.major, disk.minor,
		 strcmp(type, "partition") ? "" : "/..");
	if (disk_is_hung(&disk, is_flushing_log) || disk_has_no_path(dir, name))
		report_disk_until_ms = now_ms() + HOLD_MS;
	current.disks[current.nr_disks++] = disk;

	snprintf(path, sizeof(path), "%s/slaves/*/dev", dir);
	if (glob(path, GLOB_NOSORT, NULL, &lower))
		return;
	for (size_t i = 0; i < lower.gl_pathc; i++)
		if (file_read_devno(&device, lower.gl_pathv[i]))
			sample_device_stack(device, false);
	globfree(&lower);
}

/* vcs_reserve probes the disks, so it detects a lost disk even without filesystem I/O. */
static bool reserved_disk_is_lost(const char *cluster)
{
	char state[16];

	file_read_line(state, sizeof(state), "/sys/cluster/%s/fence_methods/reserve/unfence_state",
		       cluster);
	return !strcmp(state, "no-storage");
}

enum stall fs_health_sample(const char *cluster, const struct filesystems *filesystems)
{
	static enum stall last;
	enum stall stall = STALL_NONE;

	previous.nr_disks = current.nr_disks;
	memcpy(previous.disks, current.disks, current.nr_disks * sizeof(*current.disks));
	current.nr_disks = 0;
	filesystems_for_each(fs, filesystems) {
		sample_device_stack(fs->device, fs->is_flushing_log);
		if (fs->is_frozen_here)
			stall = STALL_FROZEN;
	}

	/* A freeze for a snapshot rarely lasts for two calls. */
	bool has_lasted = stall == last;

	last = stall;
	if (current.nr_disks && (now_ms() < report_disk_until_ms || reserved_disk_is_lost(cluster)))
		return STALL_DISK;
	return has_lasted ? stall : STALL_NONE;
}
