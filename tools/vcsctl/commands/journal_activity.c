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
#include <fcntl.h>
#include <poll.h>
#include <sys/wait.h>
#include "lib/cluster/dlm_group.h"
#include "lib/cluster/dlm_state.h"
#include "lib/disk/gfs2_layout.h"
#include "lib/disk/gfs2_mounts.h"
#include "lib/disk/heartbeat.h"
#include "lib/sys/file.h"
#include "lib/sys/strbuf.h"
#include "journal_activity.h"

#define DISK_TIMEOUT_S		30
/* Skip devices smaller than 1 MiB, the minimum size of a journal. */
#define MIN_DEVICE_SECTORS	2048

bool snapshot_node_is_live_peer(const struct cluster_snapshot *snapshot, uint32_t nodeid)
{
	const struct member_info *member = find_member(snapshot->members, nodeid);

	return member && member->state == VCS_NODE_MEMBER && nodeid != snapshot->cluster.local_node;
}

struct found_filesystem *find_filesystem(struct filesystem_list filesystems, const char *name)
{
	for_each(fs, filesystems)
		if (!strcmp(fs->name, name))
			return fs;
	return NULL;
}

/*
 * Writes to the journals of live peers are expected, so those journals must be identified. The
 * kernel knows which nodes have a filesystem mounted, and vcs-dlmd reports their journal IDs.
 * Comparing the number of active journals with the number of live peers would not work: the numbers
 * also match if a live peer writes nothing while a missing node is writing.
 */
struct journal_peers {
	uint64_t journals;		/* bitmap of the journals of live peers */
	uint32_t unidentified_node;	/* a live peer with a mount but an unknown journal, or 0 */
	unsigned int tolerated;		/* how many other journals may be active */
};

/* Returns false if the node's journal ID is unknown. */
static bool peers_add_journal(struct journal_peers *peers, const struct cluster_snapshot *snapshot,
			      uint32_t nodeid, const char *filesystem)
{
	int journal;

	for_each(report, snapshot->reports) {
		if (report->nodeid != nodeid ||
		    !dlm_report_find_journal(report->text, filesystem, &journal))
			continue;
		if (journal >= 0 && journal < LAYOUT_JOURNALS_MAX)
			peers->journals |= 1ull << journal;
		return true;
	}
	return false;
}

static struct journal_peers find_peer_journals(const struct cluster_snapshot *snapshot,
					       const char *filesystem)
{
	/* Without quorum, assume that a missing node has the filesystem mounted. */
	bool used_by_missing_node = !snapshot->cluster.quorate;
	struct journal_peers peers = {};
	unsigned int unidentified = 0;

	for_each(member, snapshot->groups) {
		const char *lockspace = dlm_group_lockspace_name(member->name);

		if (!lockspace || strcmp(lockspace, filesystem) ||
		    member->nodeid == snapshot->cluster.local_node ||
		    member->phase == VCS_GROUP_LEFT)
			continue;
		if (member->phase == VCS_GROUP_FAILED ||
		    !snapshot_node_is_live_peer(snapshot, member->nodeid)) {
			used_by_missing_node = true;
		} else if (member->phase != VCS_GROUP_JOINING &&
			   member->phase != VCS_GROUP_WITHDRAWN &&
			   !peers_add_journal(&peers, snapshot, member->nodeid, filesystem)) {
			peers.unidentified_node = peers.unidentified_node ?: member->nodeid;
			unidentified++;
		}
	}
	/* A missing node that has the filesystem mounted could be the writer of any journal. */
	peers.tolerated = used_by_missing_node ? 0 : unidentified;
	return peers;
}

/* What a child process has found on one block device. */
struct device_report {
	size_t index;		/* in the list of block devices */
	bool pending;
	dev_t gfs2_device;	/* its number if it holds GFS2 of any cluster, and otherwise 0 */
	struct found_filesystem fs;	/* has a name if it belongs to this cluster */
	struct journal_activity activity;
};

static_assert(sizeof(struct device_report) <= PIPE_BUF, "a report must be written atomically");

struct device_scan {
	struct device_report *reports;
	size_t nr;
	struct journal_activity *activity;
};

struct log_header {
	uint64_t position;	/* the sequence number plus 1, or 0 if there is no header */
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
	return (struct log_header){};
}

/* Find the newest log header by binary search. The journal is a ring of rising sequence numbers. */
static struct log_header journal_find_head(struct layout *layout, unsigned int number)
{
	struct layout_journal journal;
	uint32_t low = 0, high, middle, block;
	struct log_header highest = {}, header;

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
	autofree char *path = format("/sys/fs/gfs2/%s/status", lock_table);
	char value[128];

	if (!file_read_value(value, sizeof(value), path, "Journal Live:") || !atoi(value))
		return -1;
	return file_read_number(-1, "/sys/fs/gfs2/%s/lock_module/jid", lock_table);
}

static bool node_is_known_to_run(const struct cluster_snapshot *snapshot, uint32_t nodeid)
{
	for_each(peer, snapshot->running_peers)
		if (*peer == nodeid)
			return true;
	return nodeid == snapshot->cluster.local_node ||
	       snapshot_node_is_live_peer(snapshot, nodeid);
}

/* Returns an unexpected node that has written a disk heartbeat since @before was read, or 0. */
static uint32_t find_heartbeat_outside_partition(struct disk *disk,
						 const struct heartbeat_block *before,
						 const struct cluster_snapshot *snapshot)
{
	struct heartbeat_block after;

	disk->read(disk, HEARTBEAT_OFFSET, &after, sizeof(after));
	for (size_t i = 0; i < HEARTBEAT_SLOTS; i++) {
		uint32_t nodeid = heartbeat_slot_changed_by(before, &after, i);

		if (nodeid && !node_is_known_to_run(snapshot, nodeid))
			return nodeid;
	}
	return 0;
}

/* Reads need no error checks here, because disk_read_or_exit() exits on failure. */
static void watch_for_writes(struct layout *layout, const char *filesystem,
			     const struct journal_watch *watch, struct journal_activity *activity)
{
	struct journal_peers peers = find_peer_journals(watch->snapshot, filesystem);
	autofree char *lock_table = format("%s:%s", watch->cluster, filesystem);
	unsigned int unclean = 0, elapsed = 0, nr_foreign = 0, advanced;
	int local = local_journal_id(lock_table);
	struct heartbeat_block heartbeats;
	struct {
		unsigned int number;
		struct log_header head;
	} foreign[LAYOUT_JOURNALS_MAX];
	uint32_t running;

	layout->disk->read(layout->disk, HEARTBEAT_OFFSET, &heartbeats, sizeof(heartbeats));
	for (unsigned int i = 0; i < layout->nr_journals; i++) {
		if ((int)i == local || peers.journals >> i & 1)
			continue;
		foreign[nr_foreign].number = i;
		foreign[nr_foreign].head = journal_find_head(layout, i);
		unclean += foreign[nr_foreign++].head.unclean;
	}
	if (unclean > peers.tolerated)
		strcpy(activity->unclean, lock_table);
	do {
		poll(NULL, 0, JOURNAL_WATCH_SHORT_S * 1000);
		elapsed += JOURNAL_WATCH_SHORT_S;
		advanced = 0;
		for_each_in(old, foreign, nr_foreign) {
			if (journal_find_head(layout, old->number).position == old->head.position)
				continue;
			activity->journal = old->number;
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

static bool disk_read_or_exit(struct disk *disk, uint64_t offset, void *data, size_t len)
{
	struct disk *device = disk->arg;

	if (!device->read(device, offset, data, len))
		_exit(EXIT_FAILURE);
	return true;
}

/* Runs in a child process, which exits without a report if the device cannot be read. */
static void examine_device(const char *sysfs, const struct journal_watch *watch,
			   struct device_report *report)
{
	autofree char *path = format("%s/dev", sysfs);
	struct gfs2_super super;
	struct layout layout;
	struct disk device;
	dev_t number;

	if (!file_read_devno(&number, path))
		_exit(EXIT_FAILURE);
	if (!disk_open(&device, number, false)) {
		if (errno != ENOMEDIUM && errno != EMEDIUMTYPE)
			_exit(EXIT_FAILURE);
		return;
	}

	struct disk disk = { .size = device.size, .read = disk_read_or_exit, .arg = &device };

	if (!gfs2_super_read_disk(&disk, &super) || super.kind == SUPER_NONE)
		return;
	report->gfs2_device = number;
	if (strcmp(super.cluster, watch->cluster) || !*super.name)
		return;
	strcpy(report->fs.name, super.name);
	report->fs.journals_located = !layout_read(&layout, &disk);
	if (report->fs.journals_located)
		watch_for_writes(&layout, super.name, watch, &report->activity);
}

/*
 * If the device or its parent has holders, the device stacked on top is examined instead. Examining
 * each path of a multipath device would make a disk look unreadable whenever one path has failed.
 */
static bool device_should_be_examined(const char *sysfs)
{
	autofree const char **holders = file_glob("%s/{.,..}/holders/*", sysfs);

	return file_read_number(0, "%s/size", sysfs) >= MIN_DEVICE_SECTORS &&
	       file_exists("%s/dev", sysfs) && !*holders;
}

/* Each device gets a process, because reading a disk that has lost all paths may hang forever. */
static int start_children(struct device_scan *scan, const char **devices,
			  const struct journal_watch *watch, int fd)
{
	for (size_t i = 0; devices[i]; i++) {
		struct device_report report = { .index = i };
		bool pending = device_should_be_examined(devices[i]);

		array_add(scan->reports, scan->nr)->pending = pending;
		if (!pending)
			continue;

		pid_t pid = fork();

		if (pid < 0)
			return -errno;
		if (pid)
			continue;
		/* A hung child must not keep vcsctl's output open. */
		close(STDOUT_FILENO);
		close(STDERR_FILENO);
		examine_device(devices[i], watch, &report);
		_exit(write(fd, &report, sizeof(report)) < 0);
	}
	return 0;
}

static void collect_reports(struct device_scan *scan, const struct journal_watch *watch, int fd)
{
	struct pollfd input = { .fd = fd, .events = POLLIN };
	struct device_report report;

	while (poll(&input, 1, (watch->seconds + DISK_TIMEOUT_S) * 1000) > 0 &&
	       read(fd, &report, sizeof(report)) == sizeof(report)) {
		scan->reports[report.index] = report;
		if (report.activity.active[0]) {
			*scan->activity = report.activity;
			return;
		}
		if (report.activity.unclean[0])
			strcpy(scan->activity->unclean, report.activity.unclean);
		if (*report.fs.name)
			*(find_filesystem(*watch->found, report.fs.name) ?:
			  list_add(*watch->found)) = report.fs;
	}
}

/* It is not enough that the device exists: it may have no medium, or now be another disk. */
static bool note_fstab_device_without_gfs2(const char *source, dev_t device, void *arg)
{
	struct device_scan *scan = arg;

	for_each_in(report, scan->reports, scan->nr)
		if (device && report->gfs2_device == device)
			return false;
	snprintf(scan->activity->unavailable, sizeof(scan->activity->unavailable), "%s", source);
	return true;
}

int journal_activity_find(const struct journal_watch *watch, struct journal_activity *activity)
{
	autofree const char **devices = file_glob("/sys/class/block/*");
	struct device_scan scan = { .activity = activity };
	int fds[2];

	*activity = (struct journal_activity){};
	if (pipe2(fds, O_CLOEXEC))
		return -errno;

	int err = start_children(&scan, devices, watch, fds[1]);

	close(fds[1]);
	if (!err)
		collect_reports(&scan, watch, fds[0]);
	close(fds[0]);
	while (waitpid(-1, NULL, WNOHANG) > 0)
		;
	for (size_t i = 0; i < scan.nr; i++)
		if (scan.reports[i].pending)
			snprintf(activity->unreadable, sizeof(activity->unreadable), "%s",
				 basename(devices[i]));
	gfs2_fstab_find(note_fstab_device_without_gfs2, &scan);
	free(scan.reports);
	return err;
}
