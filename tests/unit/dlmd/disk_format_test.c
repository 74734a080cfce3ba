// SPDX-License-Identifier: GPL-2.0-only
/* Tests the versions of the heartbeats and of the disk marker, with the blocks of 1.0.0-rc1. */
#include <endian.h>
#include <errno.h>
#include "lib/disk_heartbeat.h"
#include "vcs-dlmd/disk_marker.h"
#include "fixture.h"

static struct {
	struct heartbeat_block heartbeats;
	uint8_t marker[DISK_ALIGN];
	struct gfs2_meta_header superblock;
} image, original;

static bool read_image(struct disk *disk, uint64_t at, void *data, size_t len)
{
	return memcpy(data, (char *)&image + at - HEARTBEAT_OFFSET, len);
}

static bool write_image(struct disk *disk, const struct disk_write *writes, unsigned int nr,
			size_t len)
{
	return memcpy((char *)&image + writes->at - HEARTBEAT_OFFSET, writes->data, len);
}

static bool sync_image(struct disk *disk)
{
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

static int load_image(void **state)
{
	fixture_read("1.0.0-rc1/disk-blocks", &image, 2 * DISK_ALIGN, 0);
	image.superblock.mh_magic = htobe32(GFS2_MAGIC);
	image.superblock.mh_type = htobe32(GFS2_METATYPE_SB);
	original = image;
	return 0;
}

static void blocks_equal_those_of_rc1(void **state)
{
	static const struct heartbeat_block empty;
	struct disk_marker marker;

	assert_int_equal(heartbeat_slot_changed_by(&empty, &image.heartbeats, 0), 2);
	assert_false(heartbeat_block_is_newer(&image.heartbeats));
	assert_true(disk_marker_read(1, &marker));
	assert_true(marker.recovery_seq == 0x0102030405060708 && marker.position == 9);

	memset(&image, 0, 2 * DISK_ALIGN);
	assert_true(heartbeat_block_update(&image.heartbeats, 2, 1));
	assert_null(disk_marker_write(1, marker.recovery_seq, marker.position));
	assert_memory_equal(&image, &original, DISK_ALIGN + offsetof(struct disk_marker, random));
}

static void later_marker_is_neither_read_nor_overwritten(void **state)
{
	struct disk_marker marker;

	image.marker[offsetof(struct disk_marker, revision)]++;
	original = image;
	assert_false(disk_marker_read(1, &marker));
	assert_int_equal(errno, EPROTONOSUPPORT);
	assert_non_null(strstr(disk_marker_write(1, 7, 2), "newer version"));
	assert_memory_equal(&image, &original, sizeof(image));
}

/* Otherwise, "vcsctl fence confirm" would take a running node for a stopped one. */
static void later_heartbeat_shows_that_its_node_runs(void **state)
{
	image.heartbeats.slots[0].magic = htobe32(HEARTBEAT_MAGIC + 1);
	original = image;
	assert_true(heartbeat_block_is_newer(&image.heartbeats));
	assert_false(heartbeat_block_update(&image.heartbeats, 2, 5));
	assert_memory_equal(&image, &original, sizeof(image));
	assert_int_equal(heartbeat_slot_changed_by(&original.heartbeats, &image.heartbeats, 0), 0);
	image.heartbeats.slots[0].random++;
	assert_int_equal(heartbeat_slot_changed_by(&original.heartbeats, &image.heartbeats, 0), 2);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(blocks_equal_those_of_rc1, load_image),
		cmocka_unit_test_setup(later_marker_is_neither_read_nor_overwritten, load_image),
		cmocka_unit_test_setup(later_heartbeat_shows_that_its_node_runs, load_image),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
