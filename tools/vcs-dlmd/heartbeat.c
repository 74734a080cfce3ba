// SPDX-License-Identifier: GPL-2.0-only
/*
 * Decides when this node writes disk heartbeats, and writes them.
 *
 * Each disk has its own thread, so that a hung disk delays neither the daemon nor the other disks.
 * The thread exists, and has the device open, only while heartbeats are needed. The thread does not
 * reopen the device for each write, because udev would probe the device after each close.
 *
 * Locking: lock protects disks and is_needed. The lock is never held during disk I/O.
 */
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <syslog.h>
#include <time.h>
#include "lib/clock.h"
#include "lib/disk_heartbeat.h"
#include "lib/file.h"
#include "lib/log.h"
#include "dlm.h"
#include "gfs2.h"
#include "heartbeat.h"
#include "nodelist_check.h"
#include "thread.h"

#define UPDATE_MS	500		/* minimum interval between reads of the cluster's state */
/* initial delay, so that the writes do not compete with a journal replay */
#define START_DELAY_MS	2000
/*
 * The interval between writes is random, from INTERVAL_MS to 2 * INTERVAL_MS, so that the writes of
 * two nodes do not keep colliding.
 */
#define INTERVAL_MS	400
/*
 * Interval after a failed write. The interval is long to avoid flooding the kernel log: the kernel
 * logs each failed write, and all writes fail after a storage fence.
 */
#define RETRY_MS	10000
/* Equal to the core's limit on groups, because each filesystem needs its own group. */
#define DISKS_MAX	128

/* An element of disks[] is free if @is_mounted and @has_thread are both false. */
struct heartbeat_disk {
	char ls_name[DLM_NAME_MAX + 1];
	bool is_mounted;
	bool has_thread;
};

struct view_id {
	char uuid[40];
	unsigned long generation;
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t stop_requested = PTHREAD_COND_INITIALIZER;
static struct heartbeat_disk disks[DISKS_MAX];
static bool is_needed;
/*
 * Only the main thread writes these. @cluster is set once, before any heartbeat thread starts.
 * @local_nodeid is updated while the threads run, so it is atomic.
 */
static const char *cluster;
static _Atomic uint32_t local_nodeid;

static bool heartbeat_disk_is_mounted(const struct heartbeat_disk *entry)
{
	bool is_mounted;

	pthread_mutex_lock(&lock);
	is_mounted = entry->is_mounted;
	pthread_mutex_unlock(&lock);
	return is_mounted;
}

/*
 * Write one disk heartbeat. Returns NULL or an error message. No cache flush is needed: other nodes
 * read through the same disk cache, so they see the write.
 */
static const char *heartbeat_write(const struct heartbeat_disk *entry, struct disk *disk,
				   uint64_t random)
{
	struct heartbeat_block block;
	const struct disk_write write = { HEARTBEAT_OFFSET, &block };

	if (!disk->read(disk, HEARTBEAT_OFFSET, &block, sizeof(block)))
		return "cannot read the disk";
	/* During the read, the filesystem may have been unmounted and the disk reused. */
	if (!heartbeat_disk_is_mounted(entry))
		return NULL;
	if (heartbeat_block_is_newer(&block))
		return "the disk has heartbeats of a newer version of VCS";
	if (!heartbeat_block_update(&block, local_nodeid, random))
		return "the space before the superblock contains other data";
	return disk->write(disk, &write, 1, sizeof(block)) ? NULL : "disk write failed";
}

/* Sleep for @ms. If the thread of @entry must exit, wake up early and return false. */
static bool heartbeat_sleep(const struct heartbeat_disk *entry, unsigned int ms)
{
	uint64_t end_ms = now_ms() + ms;
	const struct timespec end = { end_ms / 1000, end_ms % 1000 * 1000000 };
	bool proceed;

	disk_io_end();
	pthread_mutex_lock(&lock);
	while (is_needed && entry->is_mounted &&
	       !pthread_cond_clockwait(&stop_requested, &lock, CLOCK_MONOTONIC, &end))
		;
	proceed = is_needed && entry->is_mounted;
	pthread_mutex_unlock(&lock);
	disk_io_begin();
	return proceed;
}

/*
 * Open a filesystem's disk. Fails if the filesystem has been unmounted, because the device number
 * may then belong to another disk.
 */
static bool open_mounted_disk(struct disk *disk, const char *ls_name)
{
	dev_t device = gfs2_get_device(cluster, ls_name);

	if (!device || !disk_open(disk, device, true))
		return false;
	if (gfs2_get_device(cluster, ls_name) == device)
		return true;
	disk_close(disk);
	return false;
}

static void *heartbeat_thread(void *arg)
{
	struct heartbeat_disk *entry = arg;
	bool is_open = false, error_logged = false;
	const char *error = NULL;
	struct disk disk;
	uint64_t random;

	disk_io_begin();
	do {
		if (getrandom(&random, sizeof(random), 0) < 0)
			random = now_ms();
		/* A spectator mount must never write to the disk. */
		if (gfs2_is_spectator(cluster, entry->ls_name))
			continue;
		is_open = is_open || open_mounted_disk(&disk, entry->ls_name);
		error = is_open ? heartbeat_write(entry, &disk, random) :
				  "cannot open the disk for writing";
		if (error && !error_logged)
			log_text(LOG_WARNING,
				 "%s: cannot write the disk heartbeat: %s; \"vcsctl fence confirm\" on other nodes might not detect that this node is running",
				 entry->ls_name, error);
		error_logged |= !!error;
	} while (heartbeat_sleep(entry, error ? RETRY_MS : INTERVAL_MS + random % INTERVAL_MS));
	if (is_open)
		disk_close(&disk);
	disk_io_end();
	pthread_mutex_lock(&lock);
	entry->has_thread = false;
	pthread_mutex_unlock(&lock);
	return NULL;
}

/*
 * Start the heartbeat thread of @entry. If that fails for lack of memory, the next
 * heartbeat_update() tries again.
 */
static void heartbeat_start_thread_locked(struct heartbeat_disk *entry)
{
	entry->has_thread = !thread_start(heartbeat_thread, entry, DISK_THREAD_STACK);
}

static unsigned long read_cluster_attr(const char *attribute)
{
	char text[16];

	file_read_line(text, sizeof(text), "/sys/cluster/%s/%s", cluster, attribute);
	return strtoul(text, NULL, 10);
}

/*
 * Return true if a node is missing, or if that cannot be determined. This also detects a node
 * without a vote, such as one that was missing when quorum was forced. The nodelist changes only
 * with the view, so one query per view is enough.
 */
static bool nodelist_has_absent_node(void)
{
	static struct view_id queried;
	static int nr_absent;
	struct view_id view = { .generation = read_cluster_attr("generation") };

	file_read_line(view.uuid, sizeof(view.uuid), "/sys/cluster/%s/uuid", cluster);
	if (view.generation != queried.generation || strcmp(view.uuid, queried.uuid) ||
	    nr_absent < 0)
		nr_absent = nodelist_count_absent_nodes(cluster);
	queried = view;
	return nr_absent;
}

/*
 * Return true if the cluster is inquorate or a node is missing.
 *
 * Even a fenced node indicates a possible partition, because that node may have rebooted without
 * network access and be running again.
 */
static bool cluster_may_be_partitioned(void)
{
	return !read_cluster_attr("quorate") ||
	       read_cluster_attr("votes") < read_cluster_attr("expected_votes") ||
	       nodelist_has_absent_node();
}

void heartbeat_update(const char *name)
{
	/* start_at_ms is initially 0, so heartbeats resume without a delay after a handover. */
	static uint64_t next_update_ms, start_at_ms;
	uint64_t now = now_ms();

	if (now < next_update_ms)
		return;
	next_update_ms = now + UPDATE_MS;
	if (!cluster)
		cluster = name;
	/*
	 * Keep the last known node ID, because a node that has left the cluster may still have GFS2
	 * mounted.
	 */
	local_nodeid = read_cluster_attr("local_node") ?: local_nodeid;
	if (!cluster_may_be_partitioned())
		start_at_ms = now + START_DELAY_MS;

	pthread_mutex_lock(&lock);
	is_needed = local_nodeid && now >= start_at_ms;
	if (!is_needed)
		pthread_cond_broadcast(&stop_requested);
	for (size_t i = 0; i < DISKS_MAX && is_needed; i++)
		if (disks[i].is_mounted && !disks[i].has_thread)
			heartbeat_start_thread_locked(&disks[i]);
	pthread_mutex_unlock(&lock);
}

void heartbeat_add_disk(const char *ls_name)
{
	pthread_mutex_lock(&lock);
	for (struct heartbeat_disk *entry = disks; entry < disks + DISKS_MAX; entry++) {
		if (entry->is_mounted || entry->has_thread)
			continue;
		snprintf(entry->ls_name, sizeof(entry->ls_name), "%s", ls_name);
		entry->is_mounted = true;
		break;
	}
	pthread_mutex_unlock(&lock);
}

void heartbeat_remove_disk(const char *ls_name)
{
	pthread_mutex_lock(&lock);
	for (size_t i = 0; i < DISKS_MAX; i++)
		if (!strcmp(disks[i].ls_name, ls_name))
			disks[i].is_mounted = false;
	pthread_cond_broadcast(&stop_requested);
	pthread_mutex_unlock(&lock);
}
