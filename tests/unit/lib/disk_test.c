// SPDX-License-Identifier: GPL-2.0-only
/* Tests disk access on a memfd that stands in for the disk. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>
#include "lib/disk/gfs2_disk.h"
#include "test.h"

#define BLOCKS	4

static struct disk disk;
static int flags;

FILE *__wrap_fopen(const char *path, const char *mode)
{
	static const char text[] = "MAJOR=8\nDEVNAME=sda\n";

	assert_string_equal(path, "/sys/dev/block/8:0/uevent");
	return fmemopen((char *)text, strlen(text), mode);
}

/* The fortified open() without a mode. */
int __wrap___open_2(const char *path, int open_flags)
{
	int fd = memfd_create("disk", MFD_ALLOW_SEALING);

	assert_string_equal(path, "/dev/sda");
	assert_int_equal(ftruncate(fd, BLOCKS * DISK_ALIGN), 0);
	assert_int_equal(fcntl(fd, F_ADD_SEALS, F_SEAL_GROW), 0);
	flags = open_flags;
	return fd;
}

int __wrap_fdatasync(int fd)
{
	assert_int_equal(fd, disk.fd);
	errno = EIO;
	return -1;
}

static int setup(void **state)
{
	return !disk_open(&disk, 8 << 8, true);
}

static int teardown(void **state)
{
	disk_close(&disk);
	return 0;
}

/* Other nodes write to the disk, so the local page cache would be stale. */
static void test_page_cache_is_bypassed(void **state)
{
	assert_true(flags & O_DIRECT);
	assert_int_equal(disk.size, BLOCKS * DISK_ALIGN);
}

static void test_failed_write_is_reported(void **state)
{
	static char block[DISK_ALIGN] = "written", read[DISK_ALIGN];

	assert_true(disk.write(&disk, 0, block, DISK_ALIGN));
	assert_true(disk.read(&disk, 0, read, DISK_ALIGN));
	assert_string_equal(read, block);
	assert_false(disk.write(&disk, BLOCKS * DISK_ALIGN, block, DISK_ALIGN));
	assert_false(disk.read(&disk, BLOCKS * DISK_ALIGN, read, DISK_ALIGN));
}

static void test_sync_error_is_reported(void **state)
{
	assert_false(disk.sync(&disk));
}

int main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_page_cache_is_bypassed),
		cmocka_unit_test(test_failed_write_is_reported),
		cmocka_unit_test(test_sync_error_is_reported),
	};

	return cmocka_run_group_tests(tests, setup, teardown);
}
