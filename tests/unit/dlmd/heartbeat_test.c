// SPDX-License-Identifier: GPL-2.0-only
/*
 * Tests which data a disk heartbeat changes. The simulated disk has logical sectors of 4 KiB, and
 * like O_DIRECT, it rejects a request whose offset, length or buffer is not aligned.
 */
#include <string.h>
#include "lib/disk/heartbeat.h"
#include "vcs-dlmd/heartbeat.h"
#include "test.h"

#define SECTOR		4096
#define HEARTBEATS	(56 * 1024)

static uint8_t image[128 * 1024], original[sizeof(image)];
static bool is_mounted, unmount_during_read;

bool filesystem_is_still_mounted(const struct filesystem *fs, const char *cluster)
{
	return is_mounted;
}

static bool is_aligned(uint64_t at, const void *data, size_t len)
{
	return !((at | (uintptr_t)data | len) % SECTOR);
}

static bool read_image(struct disk *disk, uint64_t at, void *data, size_t len)
{
	is_mounted &= !unmount_during_read;
	memcpy(data, image + at, len);
	return is_aligned(at, data, len);
}

static bool write_image(struct disk *disk, uint64_t at, const void *data, size_t len)
{
	memcpy(image + at, data, len);
	return is_aligned(at, data, len);
}

static const char *write_heartbeat(void)
{
	struct disk disk = { .read = read_image, .write = write_image };

	memcpy(original, image, sizeof(image));
	return heartbeat_write(&disk, "alpha", &(struct filesystem){}, 1, 7);
}

static void heartbeat_changes_only_its_slot(void **state)
{
	struct heartbeat_block before = {}, after;

	assert_null(write_heartbeat());
	memcpy(&after, image + HEARTBEATS, sizeof(after));
	assert_int_equal(heartbeat_slot_changed_by(&before, &after, 0), 1);
	memcpy(original + HEARTBEATS, &after, sizeof(struct heartbeat_slot));
	assert_memory_equal(image, original, sizeof(image));
}

static void unmount_during_the_read_cancels_the_write(void **state)
{
	unmount_during_read = true;
	assert_null(write_heartbeat());
	assert_memory_equal(image, original, sizeof(image));
}

static void heartbeat_does_not_overwrite_foreign_data(void **state)
{
	image[HEARTBEATS + SECTOR - 1] = 1;
	assert_non_null(write_heartbeat());
	assert_memory_equal(image, original, sizeof(image));
}

static int setup(void **state)
{
	memset(image, 0xff, sizeof(image));
	memset(image + HEARTBEATS, 0, SECTOR);
	is_mounted = true;
	unmount_during_read = false;
	return 0;
}

int main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(heartbeat_changes_only_its_slot, setup),
		cmocka_unit_test_setup(unmount_during_the_read_cancels_the_write, setup),
		cmocka_unit_test_setup(heartbeat_does_not_overwrite_foreign_data, setup),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
