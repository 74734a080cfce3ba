// SPDX-License-Identifier: GPL-2.0-only
/*
 * Each disk has a process that writes its heartbeats. A thread that waited for a hung disk would
 * keep the daemon from exiting and from reloading. The process does not reopen the device for each
 * write, because udev would probe the device after each close.
 */
#include <poll.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include "lib/disk/heartbeat.h"
#include "lib/sys/array.h"
#include "lib/sys/clock.h"
#include "lib/sys/daemon.h"
#include "lib/sys/file.h"
#include "heartbeat.h"
#include "nodelist_check.h"

/* So that the writes do not compete with a journal replay. */
#define START_DELAY_MS	2000
/* The interval is random, up to twice this, so that two nodes do not keep colliding. */
#define INTERVAL_MS	400
/* The kernel logs each failed write, and all writes fail after a storage fence. */
#define RETRY_MS	10000

static struct writer {
	pid_t pid;	/* 0 if the entry is free */
	dev_t device;
} writers[FILESYSTEMS_MAX];

/* No cache flush is needed, because the other nodes read through the same cache. */
const char *heartbeat_write(struct disk *disk, const char *cluster, const struct filesystem *fs,
			    uint32_t nodeid, uint64_t random)
{
	struct heartbeat_block block;

	if (!disk->read(disk, HEARTBEAT_OFFSET, &block, sizeof(block)))
		return "cannot read the disk";
	/* During the read, the filesystem may have been unmounted and the disk reused. */
	if (!filesystem_is_still_mounted(fs, cluster))
		return NULL;
	if (heartbeat_block_is_newer(&block))
		return "the disk has heartbeats of a newer version of VCS";
	if (!heartbeat_block_update(&block, nodeid, random))
		return "the space before the superblock contains other data";
	if (!disk->write(disk, HEARTBEAT_OFFSET, &block, sizeof(block)))
		return "disk write failed";
	return NULL;
}

[[noreturn]]
static void writer_run(pid_t parent, const char *cluster, uint32_t nodeid,
		       const struct filesystem *fs)
{
	bool is_open = false, has_warned = false;
	struct disk disk;

	if (prctl(PR_SET_PDEATHSIG, SIGKILL) || getppid() != parent)
		_exit(EXIT_FAILURE);
	prctl(PR_SET_NAME, "vcs-dlmd-disk");
	daemon_protect_from_starvation();
	while (filesystem_is_still_mounted(fs, cluster)) {
		uint64_t random;

		arc4random_buf(&random, sizeof(random));
		is_open = is_open || disk_open(&disk, fs->device, true);

		const char *error = is_open ? heartbeat_write(&disk, cluster, fs, nodeid, random) :
					      "cannot open the disk for writing";

		if (error && !has_warned)
			log_text(LOG_WARNING,
				 "%s: cannot write the disk heartbeat: %s; \"vcsctl fence confirm\" on other nodes might not detect that this node is running",
				 fs->name, error);
		has_warned |= !!error;
		poll(NULL, 0, error ? RETRY_MS : INTERVAL_MS + random % INTERVAL_MS);
	}
	_exit(EXIT_SUCCESS);
}

/* If the fork fails, the next heartbeat_update() tries again. */
static void writer_start(const char *cluster, uint32_t nodeid, const struct filesystem *fs)
{
	struct writer *unused = NULL;
	pid_t parent = getpid();

	for_each_of(writer, writers) {
		if (writer->pid && writer->device == fs->device)
			return;
		if (!writer->pid)
			unused = writer;
	}
	pid_t pid = unused ? fork() : -1;

	if (!pid)
		writer_run(parent, cluster, nodeid, fs);
	if (pid > 0)
		*unused = (struct writer){ .pid = pid, .device = fs->device };
}

static void stop_writers_except(const struct filesystems *needed)
{
	pid_t pid;

	/* This also reaps the writers from before a reload. */
	while ((pid = waitpid(-1, NULL, WNOHANG)) > 0)
		for_each_of(writer, writers)
			if (writer->pid == pid)
				writer->pid = 0;
	for_each_of(writer, writers) {
		bool is_needed = false;

		filesystems_for_each(fs, needed)
			is_needed |= fs->device == writer->device;
		if (writer->pid && !is_needed)
			kill(writer->pid, SIGKILL);
	}
}

void heartbeat_stop_all(void)
{
	static const struct filesystems none;

	stop_writers_except(&none);
}

static unsigned long read_cluster_attr(const char *cluster, const char *attribute)
{
	return file_read_number(0, "/sys/cluster/%s/%s", cluster, attribute);
}

/*
 * Even a fenced node counts as missing, because it may have rebooted without a network. Only the
 * nodelist shows a missing node without a vote, and it changes only with the view.
 */
static bool cluster_may_be_partitioned(const char *cluster)
{
	static unsigned long queried_generation;
	static char queried_uuid[40];
	static int nr_absent;
	unsigned long generation = read_cluster_attr(cluster, "generation");
	char uuid[sizeof(queried_uuid)];

	if (!read_cluster_attr(cluster, "quorate") ||
	    read_cluster_attr(cluster, "votes") < read_cluster_attr(cluster, "expected_votes"))
		return true;
	file_read_line(uuid, sizeof(uuid), "/sys/cluster/%s/uuid", cluster);
	if (generation != queried_generation || strcmp(uuid, queried_uuid) || nr_absent < 0)
		nr_absent = nodelist_count_absent_nodes(cluster);
	queried_generation = generation;
	strcpy(queried_uuid, uuid);
	return nr_absent;
}

void heartbeat_update(const char *cluster, uint32_t nodeid, const struct filesystems *filesystems)
{
	/* A daemon that has just been restarted resumes without a delay. */
	static uint64_t start_at_ms;

	if (!filesystems->nr || !cluster_may_be_partitioned(cluster))
		start_at_ms = now_ms() + START_DELAY_MS;
	if (now_ms() < start_at_ms || !nodeid) {
		heartbeat_stop_all();
		return;
	}
	stop_writers_except(filesystems);
	filesystems_for_each(fs, filesystems)
		if (fs->may_write)
			writer_start(cluster, nodeid, fs);
}
