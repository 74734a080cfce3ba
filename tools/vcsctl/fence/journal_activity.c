// SPDX-License-Identifier: GPL-2.0-only
/*
 * Detecting writers on a cluster's GFS2 filesystems from their on-disk journals.
 *
 * Each commit appends a log header with a higher sequence number, so if a journal's highest
 * sequence number changes, the node that owns the journal is running. The last header also shows
 * whether the journal is clean, which is the case after an unmount or a replay. A running node that
 * does not write commits nothing, so the disk heartbeats are watched too.
 */
#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/sysmacros.h>
#include <sys/wait.h>
#include <unistd.h>
#include "lib/disk/heartbeat.h"
#include "lib/cluster/dlm_group.h"
#include "lib/cluster/dlm_state.h"
#include "lib/sys/file.h"
#include "lib/disk/gfs2_layout.h"
#include "lib/disk/gfs2_mounts.h"
#include "vcsctl/vcsctl.h"
#include "journal_activity.h"

/*
 * Journal ownership
 *
 * Writes to the journals of live peers are expected, so those journals must be identified. The
 * kernel knows which nodes have a filesystem mounted, and vcs-dlmd reports their journal IDs.
 * Comparing the number of active journals with the number of live peers would not work: the numbers
 * also match if a live peer writes nothing while a missing node is writing.
 */

static void add_report(uint32_t nodeid, const char *report, void *reports)
{
	json_array_append_new(reports, json_pack("{s:I, s:s}", "nodeid", (json_int_t)nodeid,
						 "report", report));
}

json_t *dlmd_reports_query(void)
{
	json_t *reports = json_array();

	dlm_reports_walk(add_report, reports);
	return reports;
}

static const char *snapshot_find_report(const struct cluster_snapshot *snapshot, int64_t nodeid)
{
	const json_t *row;
	size_t i;

	json_array_foreach(snapshot->reports, i, row)
		if (vcs_json_int(row, "nodeid") == nodeid)
			return vcs_json_str(row, "report");
	return NULL;
}

static bool node_is_local(const struct cluster_snapshot *snapshot, int64_t nodeid)
{
	return nodeid == vcs_json_int(snapshot->cluster, "local_node");
}

bool snapshot_node_is_live_peer(const struct cluster_snapshot *snapshot, int64_t nodeid)
{
	const json_t *member;
	size_t i;

	json_array_foreach(snapshot->members, i, member)
		if (vcs_json_int(member, "nodeid") == nodeid &&
		    !strcmp(vcs_json_str(member, "node_state"), "member"))
			return !node_is_local(snapshot, nodeid);
	return false;
}

const char *member_lockspace_name(const json_t *member)
{
	const char *group = vcs_json_str(member, "listener");

	return dlm_group_lockspace_name(group);
}

static bool member_is_in_group_phase(const json_t *member, const char *phase)
{
	return !strcmp(vcs_json_str(member, "group_phase"), phase);
}

/* Add the journal of @member to @peers. Returns false if its journal ID is unknown. */
static bool peers_add_journal(struct journal_peers *peers, const struct cluster_snapshot *snapshot,
			      const json_t *member)
{
	const char *report = snapshot_find_report(snapshot, vcs_json_int(member, "nodeid"));
	int journal;

	if (!report || !dlm_report_find_journal(report, member_lockspace_name(member), &journal))
		return false;
	if (journal >= 0 && journal < LAYOUT_JOURNALS_MAX)
		peers->journals |= 1ull << journal;
	return true;
}

static struct journal_peers find_peer_journals(const struct cluster_snapshot *snapshot,
					       const char *filesystem)
{
	/* Without quorum, assume that a missing node has the filesystem mounted. */
	bool used_by_missing_node = !vcs_json_true(snapshot->cluster, "quorate");
	struct journal_peers peers = { 0 };
	unsigned int unidentified = 0;
	const json_t *member;
	size_t i;

	json_array_foreach(snapshot->groups, i, member) {
		const char *lockspace = member_lockspace_name(member);
		int64_t nodeid = vcs_json_int(member, "nodeid");

		if (!lockspace || strcmp(lockspace, filesystem) ||
		    node_is_local(snapshot, nodeid) || member_is_in_group_phase(member, "left"))
			continue;
		if (member_is_in_group_phase(member, "failed") ||
		    !snapshot_node_is_live_peer(snapshot, nodeid)) {
			used_by_missing_node = true;
		} else if (!member_is_in_group_phase(member, "joining") &&
			   !member_is_in_group_phase(member, "withdrawn") &&
			   !peers_add_journal(&peers, snapshot, member)) {
			peers.unidentified_node = peers.unidentified_node ?: nodeid;
			unidentified++;
		}
	}
	/*
	 * Tolerate one unexplained active journal for each live peer whose journal ID is unknown.
	 * Do not tolerate any if a missing node has the filesystem mounted, because that node could
	 * be the writer.
	 */
	peers.tolerated = used_by_missing_node ? 0 : unidentified;
	return peers;
}

#define DISK_TIMEOUT_S		30
/* Skip devices smaller than 1 MiB, the minimum size of a journal. */
#define MIN_DEVICE_SECTORS	2048

struct device_report {
	size_t index;		/* position in the list of block devices */
	/* The device number if the device holds GFS2 of any cluster, and otherwise 0. */
	dev_t gfs2_device;
	/* The lock table if the device holds GFS2 of this cluster, and otherwise "". */
	char lock_table[GFS2_LOCKNAME_LEN];
	bool journals_located;
	struct journal_activity activity;
};

/* The block devices of this host, and the scan result of each. */
struct device_scan {
	glob_t sysfs;
	struct device_state {
		bool pending;
		dev_t gfs2_device;
	} *states;
	struct journal_activity *activity;
};

struct log_header {
	/* The header's sequence number plus 1, or 0 if no header was found. */
	uint64_t position;
	bool unclean;
};

/* Returns the first log header in [*@block, @end), and advances *@block to that header. */
static struct log_header read_next_log_header(struct layout_journal *journal, uint32_t *block,
					      uint32_t end)
{
	uint8_t data[LAYOUT_BLOCK_MAX] __attribute__((aligned(DISK_ALIGN)));
	const struct gfs2_log_header *header = (const void *)data;
	const struct layout *layout = journal->layout;
	uint64_t address;

	for (; *block < end; ++*block) {
		address = layout_map_block(journal, *block);
		if (!address || !layout->disk->read(layout->disk, address * layout->block_size,
						    data, layout->block_size))
			break;
		if (layout_block_has_type(data, GFS2_METATYPE_LH))
			return (struct log_header){
				.position = be64toh(header->lh_sequence) + 1,
				.unclean = !(be32toh(header->lh_flags) & GFS2_LOG_HEAD_UNMOUNT),
			};
	}
	return (struct log_header){ 0 };
}

/* Find the newest log header by binary search. The journal is a ring of rising sequence numbers. */
static struct log_header journal_find_head(struct layout *layout, unsigned int number)
{
	struct layout_journal journal;
	uint32_t low = 0, high, middle, block;
	struct log_header highest = { 0 }, header;

	if (layout_open_journal(&journal, layout, number))
		return highest;
	high = journal.blocks;
	highest = read_next_log_header(&journal, &low, high);
	while (low + 1 < high) {
		middle = low + (high - low) / 2;
		block = middle;
		header = read_next_log_header(&journal, &block, high);
		if (header.position > highest.position) {
			highest = header;
			low = block;
		} else {
			high = middle;
		}
	}
	return highest;
}

static bool read_lock_table(struct disk *disk, char *lock_table)
{
	uint8_t data[DISK_ALIGN] __attribute__((aligned(DISK_ALIGN)));
	const struct gfs2_sb *sb = (const void *)data;

	if (!disk->read(disk, GFS2_SB_ADDR * GFS2_BASIC_BLOCK, data, sizeof(data)) ||
	    !layout_block_has_type(data, GFS2_METATYPE_SB))
		return false;
	snprintf(lock_table, GFS2_LOCKNAME_LEN, "%.*s", GFS2_LOCKNAME_LEN - 1, sb->sb_locktable);
	return true;
}

static const char *filesystem_name(const char *lock_table)
{
	return strchr(lock_table, ':') + 1;
}

static bool local_journal_is_live(const char *lock_table)
{
	char path[PATH_MAX], value[128];

	snprintf(path, sizeof(path), "/sys/fs/gfs2/%s/status", lock_table);
	return file_read_value(value, sizeof(value), path, "Journal Live:") && atoi(value);
}

/*
 * Returns the ID of the journal that the local mount writes to, or -1 if there is none, as for a
 * spectator mount.
 *
 * The sysfs file "jid" is reliable only while the journal is live. The file shows 0 while the mount
 * is still waiting for its ID, and after a withdrawal it shows an ID that may now belong to another
 * node.
 */
static int local_journal_id(const char *lock_table)
{
	char text[16];

	if (!local_journal_is_live(lock_table) ||
	    !file_read_line(text, sizeof(text), "/sys/fs/gfs2/%s/lock_module/jid", lock_table))
		return -1;
	return atoi(text);
}

static bool node_is_known_to_run(const struct cluster_snapshot *snapshot, uint32_t nodeid)
{
	const json_t *peer;
	size_t i;

	json_array_foreach(snapshot->running_peers, i, peer)
		if (json_integer_value(peer) == nodeid)
			return true;
	return node_is_local(snapshot, nodeid) || snapshot_node_is_live_peer(snapshot, nodeid);
}

/*
 * Returns the ID of a node that has written a disk heartbeat since @before was read, and is not
 * known to be running. Returns 0 if there is none.
 */
static uint32_t find_heartbeat_outside_partition(struct disk *disk,
						 const struct heartbeat_block *before,
						 const struct cluster_snapshot *snapshot)
{
	struct heartbeat_block after;
	uint32_t nodeid;

	disk->read(disk, HEARTBEAT_OFFSET, &after, sizeof(after));
	for (size_t i = 0; i < HEARTBEAT_SLOTS; i++) {
		nodeid = heartbeat_slot_changed_by(before, &after, i);
		if (nodeid && !(snapshot && node_is_known_to_run(snapshot, nodeid)))
			return nodeid;
	}
	return 0;
}

/* Reads need no error checks here, because disk_read_or_exit() exits on failure. */
static void watch_journals_for_writes(struct layout *layout, const char *lock_table,
				      const struct journal_watch *watch,
				      struct journal_activity *activity)
{
	unsigned int unclean = 0, elapsed = 0, nr_foreign = 0, advanced, i;
	struct log_header before[LAYOUT_JOURNALS_MAX];
	unsigned int foreign[LAYOUT_JOURNALS_MAX];
	int local = local_journal_id(lock_table);
	struct journal_peers peers = { 0 };
	struct heartbeat_block heartbeats;
	uint32_t running;

	layout->disk->read(layout->disk, HEARTBEAT_OFFSET, &heartbeats, sizeof(heartbeats));
	if (watch->snapshot)
		peers = find_peer_journals(watch->snapshot, filesystem_name(lock_table));
	for (i = 0; i < layout->nr_journals; i++)
		if ((int)i != local && !(peers.journals >> i & 1))
			foreign[nr_foreign++] = i;
	for (i = 0; i < nr_foreign; i++) {
		before[i] = journal_find_head(layout, foreign[i]);
		unclean += before[i].unclean;
	}
	if (unclean > peers.tolerated)
		strcpy(activity->unclean, lock_table);
	do {
		poll(NULL, 0, JOURNAL_WATCH_SHORT_S * 1000);
		elapsed += JOURNAL_WATCH_SHORT_S;
		advanced = 0;
		for (i = 0; i < nr_foreign; i++) {
			if (journal_find_head(layout, foreign[i]).position == before[i].position)
				continue;
			activity->journal = foreign[i];
			advanced++;
		}
		running = find_heartbeat_outside_partition(layout->disk, &heartbeats,
							   watch->snapshot);
	} while (advanced <= peers.tolerated && !running && elapsed < watch->seconds);
	if (advanced > peers.tolerated) {
		strcpy(activity->active, lock_table);
		activity->possible_owner = peers.unidentified_node;
	} else if (running) {
		strcpy(activity->active, lock_table);
		activity->heartbeat_node = running;
	}
}

static void watch_journals_on_disk(struct disk *disk, dev_t device,
				   const struct journal_watch *watch, struct device_report *report)
{
	size_t len = strlen(watch->cluster);
	char lock_table[GFS2_LOCKNAME_LEN];
	struct layout layout;

	if (!read_lock_table(disk, lock_table))
		return;
	report->gfs2_device = device;
	if (strncmp(lock_table, watch->cluster, len) || lock_table[len] != ':')
		return;
	strcpy(report->lock_table, lock_table);
	report->journals_located = !layout_read(&layout, disk);
	if (report->journals_located)
		watch_journals_for_writes(&layout, lock_table, watch, &report->activity);
}

static bool disk_read_or_exit(struct disk *disk, uint64_t offset, void *data, size_t len)
{
	struct disk *device = disk->arg;

	if (!device->read(device, offset, data, len))
		_exit(EXIT_FAILURE);
	return true;
}

/*
 * Examine one block device and write a struct device_report to the pipe @fd. Runs in a child
 * process, and writes nothing if a read fails. The write is atomic, being smaller than PIPE_BUF.
 */
static int examine_device_in_child(const char *sysfs, size_t index,
				   const struct journal_watch *watch, int fd)
{
	struct device_report report = { .index = index };
	unsigned int major, minor;
	struct disk device, disk;
	char text[32];

	/* Close stdout and stderr, or a hung child would keep vcsctl's output pipe open. */
	close(STDOUT_FILENO);
	close(STDERR_FILENO);
	if (!file_read_line(text, sizeof(text), "%s/dev", sysfs) ||
	    sscanf(text, "%u:%u", &major, &minor) != 2)
		return EXIT_FAILURE;
	if (disk_open(&device, makedev(major, minor), false)) {
		disk = (struct disk){ .size = device.size,
				      .read = disk_read_or_exit,
				      .arg = &device };
		watch_journals_on_disk(&disk, makedev(major, minor), watch, &report);
	} else if (errno != ENOMEDIUM && errno != EMEDIUMTYPE) {
		return EXIT_FAILURE;
	}
	return write(fd, &report, sizeof(report)) < 0 ? EXIT_FAILURE : EXIT_SUCCESS;
}

static bool sysfs_has_file(const char *sysfs, const char *pattern)
{
	char path[PATH_MAX];
	glob_t found;

	snprintf(path, sizeof(path), "%s/%s", sysfs, pattern);
	if (glob(path, 0, NULL, &found))
		return false;
	globfree(&found);
	return true;
}

/*
 * Decides whether to scan a block device for GFS2. Returns true if the device has a device number
 * and at least MIN_DEVICE_SECTORS sectors, and neither the device nor its parent has holders.
 *
 * If there are holders, the device stacked on top is scanned instead. Scanning each path of a
 * multipath device would make a readable disk look unreadable whenever one path has failed.
 */
static bool device_should_be_examined(const char *sysfs)
{
	char text[32];

	return file_read_line(text, sizeof(text), "%s/size", sysfs) &&
	       strtoull(text, NULL, 10) >= MIN_DEVICE_SECTORS && sysfs_has_file(sysfs, "dev") &&
	       !sysfs_has_file(sysfs, "holders/*") && !sysfs_has_file(sysfs, "../holders/*");
}

/* Read the results of the child processes into @scan. Stop once a writer is found. */
static void collect_scan_results(int fd, struct device_scan *scan,
				 const struct journal_watch *watch)
{
	struct pollfd reports = { .fd = fd, .events = POLLIN };
	struct journal_activity *activity = scan->activity;
	struct device_report report;

	while (poll(&reports, 1, (watch->seconds + DISK_TIMEOUT_S) * 1000) > 0 &&
	       read(fd, &report, sizeof(report)) == sizeof(report)) {
		scan->states[report.index].pending = false;
		scan->states[report.index].gfs2_device = report.gfs2_device;
		if (report.activity.active[0]) {
			*activity = report.activity;
			return;
		}
		if (report.activity.unclean[0])
			strcpy(activity->unclean, report.activity.unclean);
		if (report.lock_table[0] && watch->found)
			json_object_set_new(watch->found, filesystem_name(report.lock_table),
					    json_boolean(report.journals_located));
	}
}

/* Fork one process per device, because reading a disk that has lost all paths may hang forever. */
static int examine_devices(struct device_scan *scan, const struct journal_watch *watch)
{
	char **sysfs = scan->sysfs.gl_pathv;
	int fds[2], err = 0;
	pid_t pid;
	size_t i;

	if (pipe2(fds, O_CLOEXEC))
		return -errno;
	for (i = 0; i < scan->sysfs.gl_pathc && !err; i++) {
		scan->states[i].pending = device_should_be_examined(sysfs[i]);
		if (!scan->states[i].pending)
			continue;
		pid = fork();
		if (!pid)
			_exit(examine_device_in_child(sysfs[i], i, watch, fds[1]));
		if (pid < 0)
			err = -errno;
	}
	close(fds[1]);
	if (!err)
		collect_scan_results(fds[0], scan, watch);
	close(fds[0]);
	while (waitpid(-1, NULL, WNOHANG) > 0)
		;
	return err;
}

/*
 * Set activity->unavailable if the scan found no GFS2 superblock on the device of an /etc/fstab
 * entry. Checking that the device exists is not enough: the device may have no medium, or its name
 * may now belong to another disk.
 */
static bool record_fstab_device_if_missing(const char *source, dev_t device, void *arg)
{
	struct device_scan *scan = arg;
	size_t i;

	for (i = 0; device && i < scan->sysfs.gl_pathc; i++)
		if (scan->states[i].gfs2_device == device)
			return false;
	snprintf(scan->activity->unavailable, sizeof(scan->activity->unavailable), "%s", source);
	return true;
}

int journal_activity_find(const struct journal_watch *watch, struct journal_activity *activity)
{
	struct device_scan scan = { .activity = activity };
	size_t i;
	int err;

	*activity = (struct journal_activity){ 0 };
	if (glob("/sys/class/block/*", 0, NULL, &scan.sysfs) == GLOB_NOSPACE)
		return -ENOMEM;
	scan.states = calloc(scan.sysfs.gl_pathc + 1, sizeof(*scan.states));
	err = scan.states ? examine_devices(&scan, watch) : -ENOMEM;
	for (i = 0; i < scan.sysfs.gl_pathc && !err; i++)
		if (scan.states[i].pending)
			snprintf(activity->unreadable, sizeof(activity->unreadable), "%s",
				 basename(scan.sysfs.gl_pathv[i]));
	if (!err)
		gfs2_fstab_find(record_fstab_device_if_missing, &scan);
	free(scan.states);
	globfree(&scan.sysfs);
	return err;
}
