// SPDX-License-Identifier: GPL-2.0-only
/*
 * Which block devices are examined before an override, and which failures
 * refuse it. A directory stands in for sysfs, and the minor number of a device
 * selects its behaviour.
 */
#include <endian.h>
#include <errno.h>
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/sysmacros.h>
#include <unistd.h>
#include "lib/gfs2_disk.h"
#include "vcsctl/journal_activity.h"
#include "test.h"

enum behaviour { EMPTY, NO_MEDIUM, OPEN_FAILS, READ_FAILS, ONLY_SUPERBLOCK, DAMAGED };

static char directory[64];

typeof(glob) __real_glob;

int __wrap_glob(const char *pattern, int flags, int (*on_error)(const char *, int), glob_t *found)
{
	return __real_glob(strcmp(pattern, "/sys/class/block/*") ? pattern : "class/*", flags,
			   on_error, found);
}

static bool read_fake_disk(struct disk *disk, uint64_t offset, void *data, size_t len)
{
	enum behaviour behaviour = disk->fd;
	struct gfs2_sb *sb = data;

	memset(data, 0, len);
	if (behaviour == EMPTY || behaviour == READ_FAILS)
		return behaviour == EMPTY;
	if (offset != GFS2_SB_ADDR * GFS2_BASIC_BLOCK)
		return behaviour == DAMAGED;
	sb->sb_header.mh_magic = htobe32(GFS2_MAGIC);
	sb->sb_header.mh_type = htobe32(GFS2_METATYPE_SB);
	sb->sb_multihost_format = htobe32(GFS2_FORMAT_MULTI);
	sb->sb_bsize = htobe32(4096);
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

/* @path: "sda", or "sda/sda1" for a partition */
static void add_device(const char *path, enum behaviour behaviour, bool has_holder)
{
	char command[256];

	snprintf(command, sizeof(command),
		 "d=$PWD/%s; mkdir -p class $d/holders/%s; ln -s $d class; echo 8:%d >$d/dev; echo 4096 >$d/size",
		 path, has_holder ? "dm-0" : "", behaviour);
	assert_int_equal(system(command), 0);
}

static struct journal_activity examine(const char *cluster)
{
	const struct journal_watch watch = { .cluster = cluster };
	struct journal_activity activity;

	assert_int_equal(journal_activity_find(&watch, &activity), 0);
	assert_string_equal(activity.active, "");
	return activity;
}

static void drive_without_medium_is_ignored(void **state)
{
	add_device("sr0", NO_MEDIUM, false);
	assert_true(!examine("alpha").unreadable[0]);
	add_device("sda", OPEN_FAILS, false);
	assert_true(!strcmp(examine("alpha").unreadable, "sda"));
}

static void partition_of_failed_path_is_ignored(void **state)
{
	add_device("dm-0", EMPTY, false);
	add_device("sda", READ_FAILS, true);
	add_device("sda/sda1", READ_FAILS, false);
	assert_true(!examine("alpha").unreadable[0]);
	add_device("sdb", EMPTY, false);
	add_device("sdb/sdb1", READ_FAILS, false);
	assert_true(!strcmp(examine("alpha").unreadable, "sdb1"));
}

static void failure_after_superblock_is_reported(void **state)
{
	add_device("sda", ONLY_SUPERBLOCK, false);
	assert_true(!strcmp(examine("alpha").unreadable, "sda"));
	/* The filesystem of another cluster is not read any further. */
	assert_true(!examine("alph").unreadable[0]);
}

static void damaged_filesystem_is_reported(void **state)
{
	add_device("sda", DAMAGED, false);
	assert_true(!strcmp(examine("alpha").unchecked, "alpha:data"));
}

static int enter_directory(void **state)
{
	strcpy(directory, "/tmp/journal_activity_test.XXXXXX");
	return !mkdtemp(directory) || chdir(directory);
}

static int remove_directory(void **state)
{
	char command[128];

	snprintf(command, sizeof(command), "rm -r %s", directory);
	return chdir("/") || system(command);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, enter_directory, remove_directory)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(drive_without_medium_is_ignored),
		TEST(partition_of_failed_path_is_ignored),
		TEST(failure_after_superblock_is_reported),
		TEST(damaged_filesystem_is_reported),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
