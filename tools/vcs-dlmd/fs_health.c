// SPDX-License-Identifier: GPL-2.0-only
/*
 * Detects a hung disk or a GFS2 withdrawal by reading sysfs, without I/O to the shared disk.
 *
 * Locking: none; all state belongs to the thread that calls fs_health_sample().
 */
#include <stdio.h>
#include <sys/sysmacros.h>
#include "lib/clock.h"
#include "dlm.h"
#include "fs_health.h"
#include "gfs2.h"
#include "sysfs.h"

/* A disk is hung if it has requests pending but completes none for this long (three samples). */
#define HUNG_MS		1500
/* Each filesystem needs its own cluster group, so this equals the core's limit on groups. */
#define DISKS_MAX	128

enum { READS, WRITES, LOG_FLUSH, IO_KINDS };

struct io_progress {
	uint64_t completed;
	uint64_t pending_since_ms;	/* when the wait for an I/O completion began; 0 if idle */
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

static void record_worst_stall(enum stall stall)
{
	if (stall > current.stall)
		current.stall = stall;
}

static bool io_is_hung(struct io_progress *io, uint64_t completed, bool pending, uint64_t now)
{
	if (!pending)
		io->pending_since_ms = 0;
	else if (!io->pending_since_ms || completed != io->completed)
		io->pending_since_ms = now;
	io->completed = completed;
	return pending && now - io->pending_since_ms >= HUNG_MS;
}

/* Check for a hung disk. Reads and writes are checked separately, since either can hang alone. */
static void sample_disk(struct disk_state *disk, const char *gfs2)
{
	struct disk_activity counters;
	uint64_t now = now_ms();
	bool hung;

	if (!disk_get_activity(makedev(disk->major, disk->minor), &counters))
		return;
	hung = io_is_hung(&disk->io[READS], counters.reads_completed,
			  counters.reads_in_flight, now);
	hung |= io_is_hung(&disk->io[WRITES], counters.writes_completed,
			   counters.writes_in_flight, now);
	/* A hung log flush reveals I/O that multipath has queued. */
	hung |= io_is_hung(&disk->io[LOG_FLUSH],
			   counters.reads_completed + counters.writes_completed,
			   gfs2_log_is_locked(gfs2), now);
	if (hung)
		record_worst_stall(STALL_DISK);
}

static void sample_filesystem(const char *name, void *arg)
{
	struct disk_state disk = { 0 };
	char gfs2[PATH_LEN], text[32];

	(void)arg;
	snprintf(gfs2, sizeof(gfs2), "/sys/fs/gfs2/%s:%s", current.cluster, name);
	/* Skip lockspaces without a filesystem, such as those of LVM. */
	sysfs_read(text, sizeof(text), gfs2, "id");
	if (sscanf(text, "%u:%u", &disk.major, &disk.minor) != 2 || current.nr_disks == DISKS_MAX)
		return;
	for (size_t i = 0; i < previous.nr_disks; i++)
		if (previous.disks[i].major == disk.major && previous.disks[i].minor == disk.minor)
			disk = previous.disks[i];
	sample_disk(&disk, gfs2);
	current.disks[current.nr_disks++] = disk;

	/* A withdrawn filesystem holds its locks for as long as its lockspace exists. */
	if (gfs2_is_withdrawn(current.cluster, name))
		record_worst_stall(STALL_WITHDRAW);
}

enum stall fs_health_sample(const char *cluster)
{
	previous = current;
	current = (struct sample){ .cluster = cluster };
	dlm_walk_lockspaces(sample_filesystem, NULL);
	return current.stall;
}
