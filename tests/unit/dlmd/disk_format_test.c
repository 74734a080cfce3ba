// SPDX-License-Identifier: GPL-2.0-only
/* Tests the versions of the disk heartbeats, with the block of 1.0.0-rc1. */
#include <endian.h>
#include "lib/disk/heartbeat.h"
#include "fixture.h"

static struct {
	struct heartbeat_block heartbeats;
	uint8_t marker[DISK_ALIGN];
} image, original;

static int load_image(void **state)
{
	fixture_read("1.0.0-rc1/disk-blocks", &image, 2 * DISK_ALIGN, 0);
	original = image;
	return 0;
}

static void blocks_equal_those_of_rc1(void **state)
{
	static const struct heartbeat_block empty;

	assert_int_equal(heartbeat_slot_changed_by(&empty, &image.heartbeats, 0), 2);
	assert_false(heartbeat_block_is_newer(&image.heartbeats));

	memset(&image, 0, 2 * DISK_ALIGN);
	assert_true(heartbeat_block_update(&image.heartbeats, 2, 1));
	assert_memory_equal(&image, &original, DISK_ALIGN);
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
		cmocka_unit_test_setup(later_heartbeat_shows_that_its_node_runs, load_image),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
