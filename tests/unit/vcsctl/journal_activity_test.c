// SPDX-License-Identifier: GPL-2.0-only
/*
 * Before an administrator confirms a fence or forces quorum, vcsctl checks that no missing node
 * writes to GFS2. Tests which block devices and journals vcsctl examines, and what vcsctl reports.
 * A directory stands in for sysfs, and the minor number of a device selects its behaviour.
 */
#include <endian.h>
#include <errno.h>
#include <glob.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/sysmacros.h>
#include <unistd.h>
#include "lib/disk/heartbeat.h"
#include "lib/cluster/dlm_state.h"
#include "lib/disk/gfs2_layout.h"
#include "vcsctl/commands/journal_activity.h"
#include "test.h"

enum behaviour { EMPTY, NO_MEDIUM, OPEN_FAILS, READ_FAILS, ONLY_SUPERBLOCK, DAMAGED, INTACT };

#define JOURNALS	3
#define BLOCK_SIZE	4096
/* Journal N has a single block, at this address plus N. */
#define FIRST_JOURNAL	1000

static char directory[64];
/* Bitmaps of the journals on the INTACT disk. */
static unsigned int unclean, written;
/*
 * Seconds that the code under test has slept, and the interval between a writer's journal commits.
 */
static unsigned int now, commit_interval;
/* Bitmap of the nodes that write disk heartbeats. The other nodes stopped long ago. */
static unsigned int beating;
static struct cluster_snapshot snapshot;
static struct filesystem_list filesystems;
/* The only GFS2 entry in /etc/fstab, if @fstab_source is set. */
static const char *fstab_source;
static dev_t fstab_device;

typeof(glob) __real_glob;

int __wrap_glob(const char *pattern, int flags, int (*on_error)(const char *, int), glob_t *found)
{
	return __real_glob(strcmp(pattern, "/sys/class/block/*") ? pattern : "class/*", flags,
			   on_error, found);
}

typeof(fopen) __real_fopen;

FILE *__wrap_fopen(const char *path, const char *mode)
{
	static const char mounts[] = "/sys/fs/gfs2/";

	return __real_fopen(path + (strncmp(path, mounts, strlen(mounts)) ? 0 : strlen(mounts)),
			    mode);
}

typeof(poll) __real_poll;

int __wrap_poll(struct pollfd *fds, nfds_t nr, int ms)
{
	if (nr)
		return __real_poll(fds, nr, ms);
	now += ms / 1000;
	return 0;
}

typeof(layout_read) __real_layout_read;

const char *__wrap_layout_read(struct layout *layout, struct disk *disk)
{
	const struct disk *device = disk->arg;

	if (device->fd != INTACT)
		return __real_layout_read(layout, disk);
	*layout = (struct layout){ disk, .block_size = BLOCK_SIZE, .nr_journals = JOURNALS };
	return NULL;
}

const char *__wrap_layout_open_journal(struct layout_journal *journal, struct layout *layout,
				       unsigned int number)
{
	*journal = (struct layout_journal){ layout, .inode = number, .blocks = 1 };
	return NULL;
}

uint64_t __wrap_layout_map_block(struct layout_journal *journal, uint32_t number)
{
	return FIRST_JOURNAL + journal->inode;
}

static void fill_log_header(struct gfs2_log_header *header, unsigned int journal)
{
	header->lh_header.mh_magic = htobe32(GFS2_MAGIC);
	header->lh_header.mh_type = htobe32(GFS2_METATYPE_LH);
	header->lh_sequence = htobe64(written >> journal & 1 ? now / commit_interval : 0);
	header->lh_flags = htobe32(unclean >> journal & 1 ? 0 : GFS2_LOG_HEAD_UNMOUNT);
}

static bool read_fake_disk(struct disk *disk, uint64_t offset, void *data, size_t len)
{
	enum behaviour behaviour = disk->fd;
	struct gfs2_sb *sb = data;

	memset(data, 0, len);
	if (behaviour == EMPTY || behaviour == READ_FAILS)
		return behaviour == EMPTY;
	if (offset >= FIRST_JOURNAL * BLOCK_SIZE) {
		fill_log_header(data, offset / BLOCK_SIZE - FIRST_JOURNAL);
		return true;
	}
	if (offset == HEARTBEAT_OFFSET) {
		for (unsigned int nodeid = 3; nodeid; nodeid--)
			heartbeat_block_update(data, nodeid, beating >> nodeid & 1 ? now : 0);
		return true;
	}
	if (offset != GFS2_SB_ADDR * GFS2_BASIC_BLOCK)
		return behaviour == DAMAGED;
	sb->sb_header.mh_magic = htobe32(GFS2_MAGIC);
	sb->sb_header.mh_type = htobe32(GFS2_METATYPE_SB);
	sb->sb_multihost_format = htobe32(GFS2_FORMAT_MULTI);
	sb->sb_bsize = htobe32(BLOCK_SIZE);
	sb->sb_master_dir.no_addr = htobe64(100);
	strcpy(sb->sb_locktable, "alpha:data");
	return true;
}

bool __wrap_disk_open(struct disk *disk, dev_t device, bool writes)
{
	*disk = (struct disk){ .size = 1 << 30, .fd = minor(device), .read = read_fake_disk };
	errno = minor(device) == NO_MEDIUM ? ENOMEDIUM : EIO;
	return minor(device) != NO_MEDIUM && minor(device) != OPEN_FAILS;
}

bool __wrap_gfs2_fstab_find(bool (*fn)(const char *source, dev_t device, void *arg), void *arg)
{
	return fstab_source && fn(fstab_source, fstab_device, arg);
}

/* @path: "sda", or "sda/sda1" for a partition */
static void add_device(const char *path, enum behaviour behaviour, bool has_holder)
{
	char command[256];

	snprintf(command, sizeof(command),
		 "d=$PWD/%s; mkdir -p class $d/holders/%s; ln -s $d class; echo 8:%d >$d/dev; echo 4096 >$d/size",
		 path, has_holder ? "dm-0" : "", behaviour);
	assert_int_equal(system(command), 0);
}

static struct journal_activity scan_devices(const char *cluster)
{
	static const struct cluster_snapshot none;
	const struct journal_watch watch = { cluster, 0, &none, &filesystems };
	struct journal_activity activity;

	assert_int_equal(journal_activity_find(&watch, &activity), 0);
	assert_string_equal(activity.active, "");
	return activity;
}

static void drive_without_medium_is_ignored(void **state)
{
	add_device("sr0", NO_MEDIUM, false);
	assert_true(!scan_devices("alpha").unreadable[0]);
	add_device("sda", OPEN_FAILS, false);
	assert_true(!strcmp(scan_devices("alpha").unreadable, "sda"));
}

static void partition_on_failed_multipath_path_is_ignored(void **state)
{
	add_device("dm-0", EMPTY, false);
	add_device("sda", READ_FAILS, true);
	add_device("sda/sda1", READ_FAILS, false);
	assert_true(!scan_devices("alpha").unreadable[0]);
	add_device("sdb", EMPTY, false);
	add_device("sdb/sdb1", READ_FAILS, false);
	assert_true(!strcmp(scan_devices("alpha").unreadable, "sdb1"));
}

static void read_error_after_superblock_is_reported(void **state)
{
	add_device("sda", ONLY_SUPERBLOCK, false);
	assert_true(!strcmp(scan_devices("alpha").unreadable, "sda"));
	/* The filesystem of another cluster is not read any further. */
	assert_true(!scan_devices("alph").unreadable[0]);
}

static void damaged_filesystem_is_reported(void **state)
{
	add_device("sda", DAMAGED, false);
	scan_devices("alpha");
	assert_false(find_filesystem(filesystems, "data")->journals_located);
}

static bool fstab_entry_is_reported_unavailable(dev_t device)
{
	struct journal_activity activity;

	fstab_source = "LABEL=data";
	fstab_device = device;
	activity = scan_devices("alpha");
	fstab_source = NULL;
	return !strcmp(activity.unavailable, "LABEL=data");
}

static void fstab_entry_is_reported_unless_its_device_has_gfs2(void **state)
{
	add_device("sda", INTACT, false);
	add_device("sdb", EMPTY, false);
	assert_false(fstab_entry_is_reported_unavailable(makedev(8, INTACT)));
	assert_true(fstab_entry_is_reported_unavailable(makedev(8, EMPTY)));
	assert_true(fstab_entry_is_reported_unavailable(0));
}

/* Node 1 is local and quorate, node 2 is live, and node 3 is missing. */
static void setup_cluster_snapshot(void)
{
	add_device("sda", INTACT, false);
	snapshot = (struct cluster_snapshot){ .cluster = { .local_node = 1, .quorate = true } };
	*list_add(snapshot.members) = (struct member_info){ .nodeid = 2, .state = VCS_NODE_MEMBER };
	unclean = 0;
	beating = 0;
	commit_interval = 1;
}

static void add_mount(const char *group, int nodeid, enum vcs_group_phase phase)
{
	struct group_info *member = list_add(snapshot.groups);

	strcpy(member->name, group);
	member->nodeid = nodeid;
	member->phase = phase;
}

static void report_journal_id(int nodeid, const char *filesystem, int journal)
{
	*list_add(snapshot.reports) = (struct dlm_report){
		nodeid, format("- end" DLM_JOURNAL_KEY "%d", dlm_journal_key(filesystem), journal),
	};
}

/* @journals: bitmap of the journals that are being written */
static struct journal_activity watch_journals(unsigned int journals)
{
	const struct journal_watch watch = {
		"alpha", JOURNAL_WATCH_LONG_S, &snapshot, &filesystems,
	};
	struct journal_activity activity;

	written = journals;
	assert_int_equal(journal_activity_find(&watch, &activity), 0);
	assert_string_equal(activity.unreadable, "");
	return activity;
}

static void missing_node_writes_are_detected_despite_idle_peer(void **state)
{
	setup_cluster_snapshot();
	add_mount("dlm:data", 2, VCS_GROUP_STOPPED);
	add_mount("dlm:data", 3, VCS_GROUP_FAILED);
	report_journal_id(2, "data", 1);
	report_journal_id(3, "data", 2);
	assert_string_equal(watch_journals(1 << 1).active, "");
	assert_string_equal(watch_journals(1 << 2).active, "alpha:data");
	assert_int_equal(watch_journals(1 << 1 | 1 << 2).journal, 2);
	assert_int_equal(watch_journals(1 << 2).possible_owner, 0);
}

static void writes_are_reported_if_journal_of_live_peer_is_unknown(void **state)
{
	setup_cluster_snapshot();
	add_mount("dlm:data", 2, VCS_GROUP_STOPPED);
	add_mount("dlm:data", 3, VCS_GROUP_FAILED);
	assert_string_equal(watch_journals(0).active, "");
	assert_string_equal(watch_journals(1 << 0).active, "alpha:data");
	assert_int_equal(watch_journals(1 << 0).possible_owner, 2);
}

static void one_active_journal_per_live_mount_is_allowed_only_with_quorum(void **state)
{
	setup_cluster_snapshot();
	add_mount("dlm:data", 2, VCS_GROUP_RUNNING);
	assert_string_equal(watch_journals(1 << 0).active, "");
	assert_string_equal(watch_journals(1 << 0 | 1 << 1).active, "alpha:data");
	snapshot.cluster.quorate = false;
	assert_string_equal(watch_journals(1 << 0).active, "alpha:data");
}

static void writes_are_not_attributed_to_peer_on_another_filesystem(void **state)
{
	setup_cluster_snapshot();
	add_mount("dlm:other", 2, VCS_GROUP_RUNNING);
	report_journal_id(2, "other", 0);
	assert_string_equal(watch_journals(1 << 0).active, "alpha:data");
}

static void late_commit_to_a_clean_journal_is_detected(void **state)
{
	setup_cluster_snapshot();
	add_mount("dlm:data", 3, VCS_GROUP_FAILED);
	commit_interval = 30;
	assert_string_equal(watch_journals(1 << 2).active, "alpha:data");
}

static void single_unclean_journal_is_reported(void **state)
{
	setup_cluster_snapshot();
	assert_string_equal(watch_journals(0).unclean, "");
	unclean = 1 << 2;
	assert_string_equal(watch_journals(0).unclean, "alpha:data");
}

static void write_local_gfs2_status(int no_journal_id, int live)
{
	char command[128];

	snprintf(command, sizeof(command),
		 "printf 'Journal Live:    %d\nNo Journal ID:   %d\n' >alpha:data/status", live,
		 no_journal_id);
	assert_int_equal(system(command), 0);
}

/* sysfs shows a journal ID even for a mount that has no journal yet or has withdrawn. */
static void writes_are_attributed_to_local_mount_only_if_journal_is_live(void **state)
{
	setup_cluster_snapshot();
	add_mount("dlm:data", 3, VCS_GROUP_FAILED);
	assert_int_equal(system("mkdir -p alpha:data/lock_module"), 0);
	assert_int_equal(system("echo 0 >alpha:data/lock_module/jid"), 0);
	write_local_gfs2_status(1, 0);
	assert_string_equal(watch_journals(1 << 0).active, "alpha:data");
	write_local_gfs2_status(0, 1);
	assert_string_equal(watch_journals(1 << 0).active, "");
	write_local_gfs2_status(0, 0);
	assert_string_equal(watch_journals(1 << 0).active, "alpha:data");
}

static void writes_are_not_attributed_to_withdrawn_peer(void **state)
{
	setup_cluster_snapshot();
	add_mount("dlm:data", 2, VCS_GROUP_WITHDRAWN);
	assert_string_equal(watch_journals(1 << 1).active, "alpha:data");
	report_journal_id(2, "data", 1);
	assert_string_equal(watch_journals(1 << 1).active, "alpha:data");
}

static void only_heartbeats_of_missing_nodes_are_reported(void **state)
{
	setup_cluster_snapshot();
	beating = 1 << 1 | 1 << 2;
	assert_string_equal(watch_journals(0).active, "");
	beating |= 1 << 3;
	assert_string_equal(watch_journals(0).active, "alpha:data");
	assert_int_equal(watch_journals(0).heartbeat_node, 3);
	*list_add(snapshot.running_peers) = 4;
	assert_int_equal(watch_journals(0).heartbeat_node, 3);
	*list_add(snapshot.running_peers) = 3;
	assert_string_equal(watch_journals(0).active, "");
}

static int enter_temp_dir(void **state)
{
	strcpy(directory, "/tmp/journal_activity_test.XXXXXX");
	return !mkdtemp(directory) || chdir(directory);
}

static int remove_temp_dir(void **state)
{
	char command[128];

	snprintf(command, sizeof(command), "rm -r %s", directory);
	return chdir("/") || system(command);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, enter_temp_dir, remove_temp_dir)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(drive_without_medium_is_ignored),
		TEST(partition_on_failed_multipath_path_is_ignored),
		TEST(read_error_after_superblock_is_reported),
		TEST(damaged_filesystem_is_reported),
		TEST(fstab_entry_is_reported_unless_its_device_has_gfs2),
		TEST(missing_node_writes_are_detected_despite_idle_peer),
		TEST(writes_are_reported_if_journal_of_live_peer_is_unknown),
		TEST(one_active_journal_per_live_mount_is_allowed_only_with_quorum),
		TEST(writes_are_not_attributed_to_peer_on_another_filesystem),
		TEST(late_commit_to_a_clean_journal_is_detected),
		TEST(single_unclean_journal_is_reported),
		TEST(only_heartbeats_of_missing_nodes_are_reported),
		TEST(writes_are_attributed_to_local_mount_only_if_journal_is_live),
		TEST(writes_are_not_attributed_to_withdrawn_peer),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
