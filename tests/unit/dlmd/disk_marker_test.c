// SPDX-License-Identifier: GPL-2.0-only
/* Tests that writing the disk marker changes no other data on the disk. */
#include <endian.h>
#include <linux/gfs2_ondisk.h>
#include <string.h>
#include "lib/gfs2_disk.h"
#include "vcs-dlmd/disk_marker.h"
#include "test.h"

#define SUPERBLOCK	(64 * 1024)
#define MARKER		(SUPERBLOCK - DISK_ALIGN)

static uint8_t image[2 * SUPERBLOCK], saved[sizeof(image)];
static bool is_read_only, is_synced;

static bool read_image(struct disk *disk, uint64_t at, void *data, size_t len)
{
	memcpy(data, image + at, len);
	return true;
}

static bool write_image(struct disk *disk, const struct disk_write *writes, unsigned int nr,
			size_t len)
{
	assert_int_equal(nr, 1);
	is_synced = false;
	if (!is_read_only)
		memcpy(image + writes->at, writes->data, len);
	return !is_read_only;
}

static bool sync_image(struct disk *disk)
{
	is_synced = true;
	return true;
}

bool disk_open(struct disk *disk, dev_t device, bool writes)
{
	*disk = (struct disk){ .read = read_image, .write = write_image, .sync = sync_image };
	return true;
}

void disk_close(struct disk *disk)
{
}

static int setup(void **state)
{
	const struct gfs2_meta_header superblock = {
		.mh_magic = htobe32(GFS2_MAGIC), .mh_type = htobe32(GFS2_METATYPE_SB),
	};

	memset(image, 0xff, sizeof(image));
	memcpy(image + SUPERBLOCK, &superblock, sizeof(superblock));
	memset(image + MARKER, 0, DISK_ALIGN);
	is_read_only = false;
	return 0;
}

static void test_each_write_changes_only_the_marker(void **state)
{
	struct disk_marker before, after;

	for (int i = 0; i < 2; i++) {
		memcpy(saved, image, sizeof(image));
		assert_true(disk_marker_read(1, &before));
		assert_null(disk_marker_write(1, 7, 2));
		assert_true(is_synced);
		assert_true(disk_marker_read(1, &after));
		assert_memory_not_equal(&before, &after, sizeof(after));
		assert_true(after.recovery_seq == 7 && after.position == 2);
		memcpy(saved + MARKER, &after, sizeof(after));
		assert_memory_equal(image, saved, sizeof(image));
	}
}

static void test_marker_write_does_not_overwrite_foreign_data(void **state)
{
	static const size_t offsets[] = { MARKER, SUPERBLOCK - 1 };

	for (size_t i = 0; i < ARRAY_SIZE(offsets); i++) {
		setup(state);
		assert_null(disk_marker_write(1, 7, 2));
		image[offsets[i]] = 1;
		memcpy(saved, image, sizeof(image));
		assert_non_null(disk_marker_write(1, 7, 2));
		assert_memory_equal(image, saved, sizeof(image));
	}
}

static void test_disk_without_gfs2_is_not_written(void **state)
{
	memset(image, 0, sizeof(image));
	memcpy(saved, image, sizeof(image));
	assert_non_null(disk_marker_write(1, 7, 2));
	assert_memory_equal(image, saved, sizeof(image));
}

/*
 * If a failed write were not reported, the mounting node would find the marker unchanged and
 * conclude that its disk is a copy.
 */
static void test_failed_marker_write_is_reported(void **state)
{
	is_read_only = true;
	assert_non_null(disk_marker_write(1, 7, 2));
}

int main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(test_each_write_changes_only_the_marker, setup),
		cmocka_unit_test(test_marker_write_does_not_overwrite_foreign_data),
		cmocka_unit_test_setup(test_disk_without_gfs2_is_not_written, setup),
		cmocka_unit_test_setup(test_failed_marker_write_is_reported, setup),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
