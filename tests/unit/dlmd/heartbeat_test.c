// SPDX-License-Identifier: GPL-2.0-only
/*
 * Tests when disk heartbeats are written, and which data they change on disk. The simulated disk
 * has logical sectors of 4 KiB, and like O_DIRECT, it rejects a request whose offset, length or
 * buffer is not aligned.
 */
#include <endian.h>
#include <poll.h>
#include <semaphore.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include "lib/disk_heartbeat.h"
#include "lib/file.h"
#include "vcs-dlmd/disk_marker.h"
#include "vcs-dlmd/gfs2.h"
#include "vcs-dlmd/heartbeat.h"
#include "vcs-dlmd/thread.h"
#include "test.h"

#define SECTOR		4096
#define SUPERBLOCK	(64 * 1024)
#define MARKER		(SUPERBLOCK - SECTOR)
#define HEARTBEATS	(MARKER - SECTOR)
#define POLL_MS		10

static uint8_t image[2 * SUPERBLOCK];
static sem_t round_started, read_started, read_may_finish, closed;
static _Atomic unsigned int nr_opens, nr_writes;
static _Atomic bool is_spectator;

/* The local node is node 1, and has no quorum. */
bool __wrap_file_read_line(char *line, size_t size, const char *format, ...)
{
	const char *attribute;
	va_list args;

	va_start(args, format);
	va_arg(args, const char *);
	attribute = va_arg(args, const char *);
	va_end(args);
	snprintf(line, size, "%d", !strcmp(attribute, "local_node"));
	return true;
}

/* The heartbeat thread calls this at the start of each round, even a round without writes. */
bool __wrap_gfs2_is_spectator(const char *cluster, const char *ls_name)
{
	sem_post(&round_started);
	return is_spectator;
}

dev_t __wrap_gfs2_get_device(const char *cluster, const char *ls_name)
{
	return 1;
}

static bool is_aligned(uint64_t at, const void *data, size_t len)
{
	return !((at | (uintptr_t)data | len) % SECTOR);
}

static bool read_image(struct disk *disk, uint64_t at, void *data, size_t len)
{
	if (at == HEARTBEATS) {
		sem_post(&read_started);
		sem_wait(&read_may_finish);
	}
	memcpy(data, image + at, len);
	return is_aligned(at, data, len);
}

static bool write_image(struct disk *disk, const struct disk_write *writes, unsigned int nr,
			size_t len)
{
	if (nr != 1 || !is_aligned(writes->at, writes->data, len))
		return false;
	memcpy(image + writes->at, writes->data, len);
	nr_writes++;
	return true;
}

static bool sync_image(struct disk *disk)
{
	return true;
}

bool __wrap_disk_open(struct disk *disk, dev_t device, bool writes)
{
	*disk = (struct disk){ .read = read_image, .write = write_image, .sync = sync_image };
	nr_opens++;
	return true;
}

void __wrap_disk_close(struct disk *disk)
{
	sem_post(&closed);
}

/* Mount a filesystem, and run the main loop until the heartbeat thread has started. */
static void start_heartbeats(void)
{
	heartbeat_add_disk("data");
	while (sem_trywait(&round_started)) {
		heartbeat_update("alpha");
		poll(NULL, 0, POLL_MS);
	}
}

/*
 * Let one heartbeat be written. Then unmount while the thread reads the block for the second
 * heartbeat.
 */
static void write_one_heartbeat_and_unmount(void)
{
	start_heartbeats();
	sem_post(&read_may_finish);
	sem_wait(&read_started);
	sem_wait(&read_started);
	/*
	 * A reload of vcs-dlmd must be blocked during this read, because exec() would wait for a
	 * hung disk.
	 */
	assert_false(disk_io_try_pause());
	heartbeat_remove_disk("data");
	sem_post(&read_may_finish);
	sem_wait(&closed);
}

static void unmount_during_block_read_cancels_heartbeat_write(void **state)
{
	write_one_heartbeat_and_unmount();
	assert_int_equal(nr_writes, 1);
}

static void heartbeat_and_marker_work_with_4k_sectors(void **state)
{
	static uint8_t expected[sizeof(image)];
	struct heartbeat_block before = { 0 }, after;
	struct disk_marker marker;

	assert_null(disk_marker_write(1, 7, 2));
	sem_wait(&closed);
	memcpy(expected, image, sizeof(image));
	write_one_heartbeat_and_unmount();
	memcpy(&after, image + HEARTBEATS, sizeof(after));
	assert_int_equal(heartbeat_slot_changed_by(&before, &after, 0), 1);
	memcpy(expected + HEARTBEATS, &after, sizeof(struct heartbeat_slot));
	assert_memory_equal(image, expected, sizeof(image));

	assert_null(disk_marker_write(1, 7, 2));
	assert_true(disk_marker_read(1, &marker));
	assert_memory_not_equal(&marker, expected + MARKER, sizeof(marker));
	memcpy(expected + MARKER, &marker, sizeof(marker));
	assert_memory_equal(image, expected, sizeof(image));
}

static void heartbeat_does_not_overwrite_foreign_data(void **state)
{
	image[HEARTBEATS + SECTOR - 1] = 1;
	start_heartbeats();
	sem_wait(&read_started);
	sem_post(&read_may_finish);
	/* Wait for the end of the heartbeat round; disk_io_try_pause() fails until then. */
	while (!disk_io_try_pause())
		poll(NULL, 0, POLL_MS);
	heartbeat_remove_disk("data");
	disk_io_resume();
	sem_wait(&closed);
	assert_int_equal(nr_writes, 0);
}

static void spectator_writes_no_heartbeat(void **state)
{
	is_spectator = true;
	sem_post(&read_may_finish);
	start_heartbeats();
	/* The first round is over when the second one starts. */
	sem_wait(&round_started);
	heartbeat_remove_disk("data");
	assert_int_equal(nr_writes, 0);
	assert_int_equal(nr_opens, 0);
}

static int setup(void **state)
{
	const struct gfs2_meta_header superblock = {
		.mh_magic = htobe32(GFS2_MAGIC), .mh_type = htobe32(GFS2_METATYPE_SB),
	};

	memset(image, 0xff, sizeof(image));
	memset(image + HEARTBEATS, 0, SUPERBLOCK - HEARTBEATS);
	memcpy(image + SUPERBLOCK, &superblock, sizeof(superblock));
	nr_opens = 0;
	nr_writes = 0;
	is_spectator = false;
	return sem_init(&round_started, 0, 0) || sem_init(&read_started, 0, 0) ||
	       sem_init(&read_may_finish, 0, 0) || sem_init(&closed, 0, 0);
}

int main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(unmount_during_block_read_cancels_heartbeat_write, setup),
		cmocka_unit_test_setup(heartbeat_and_marker_work_with_4k_sectors, setup),
		cmocka_unit_test_setup(heartbeat_does_not_overwrite_foreign_data, setup),
		cmocka_unit_test_setup(spectator_writes_no_heartbeat, setup),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
