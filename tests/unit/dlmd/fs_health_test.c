// SPDX-License-Identifier: GPL-2.0-only
/* Tests hung-disk detection in vcs-dlmd, which samples each filesystem's disk once a second. */
#include <stdio.h>
#include <string.h>
#include <time.h>
#include "vcs-dlmd/fs_health.h"
#include "test.h"

static time_t now_s;
static struct activity {
	unsigned int reads_completed, writes_completed, writes_in_flight;
} disk;
/* The device has a number that no driver uses, so sysfs knows nothing about it. */
static struct filesystems mounts = { 1, { { .name = "data", .device = 4000 << 8 } } };
static const char *scsi_state, *unfence_state, *device_type;

int __wrap_clock_gettime(clockid_t clock, struct timespec *now)
{
	*now = (struct timespec){ .tv_sec = now_s };
	return 0;
}

bool __wrap_file_read_value(char *value, size_t size, const char *path, const char *key)
{
	return snprintf(value, size, "%s", strcmp(key, "DEVTYPE=") ? "sda" : device_type);
}

bool __wrap_file_read_line(char *line, size_t size, const char *format, ...)
{
	bool is_whole_disk;
	va_list args;

	if (!strcmp(format, "/sys/cluster/%s/fence_methods/reserve/unfence_state"))
		return snprintf(line, size, "%s", unfence_state);
	if (strstr(format, "/inflight"))
		return snprintf(line, size, "0 %u", disk.writes_in_flight);
	if (strstr(format, "%u/stat"))
		return snprintf(line, size, "%u 0 0 0 %u", disk.reads_completed,
				disk.writes_completed);
	assert_string_equal(format, "%s/device/state");
	va_start(args);
	is_whole_disk = !strstr(va_arg(args, const char *), "/..") == !strcmp(device_type, "disk");
	va_end(args);
	return snprintf(line, size, "%s", is_whole_disk ? scsi_state : "");
}

static enum stall sample_health_after_seconds(unsigned int seconds)
{
	now_s += seconds;
	return fs_health_sample("alpha", &mounts);
}

static int setup(void **state)
{
	disk = (struct activity){};
	device_type = "disk";
	scsi_state = "running";
	unfence_state = "complete";
	return sample_health_after_seconds(10) != STALL_NONE;
}

static void test_busy_disk_is_not_reported_as_hung(void **state)
{
	disk.writes_in_flight = 1;
	for (; disk.writes_completed < 5; disk.writes_completed++)
		assert_int_equal(sample_health_after_seconds(1), STALL_NONE);
}

static void test_hung_write_is_reported_until_shortly_after_it_ends(void **state)
{
	disk.writes_in_flight = 1;
	assert_int_equal(sample_health_after_seconds(1), STALL_NONE);
	disk.reads_completed++;
	assert_int_equal(sample_health_after_seconds(1), STALL_DISK);
	disk.writes_in_flight = 0;
	assert_int_equal(sample_health_after_seconds(3), STALL_DISK);
	assert_int_equal(sample_health_after_seconds(1), STALL_NONE);
}

static void test_blocked_scsi_path_is_reported_as_disk_stall(void **state)
{
	scsi_state = "blocked";
	assert_int_equal(sample_health_after_seconds(1), STALL_DISK);
}

static void test_blocked_scsi_path_stalls_its_partitions(void **state)
{
	device_type = "partition";
	scsi_state = "blocked";
	assert_int_equal(sample_health_after_seconds(1), STALL_DISK);
}

static void test_unanswered_reservation_probe_is_a_disk_stall(void **state)
{
	unfence_state = "no-storage";
	assert_int_equal(sample_health_after_seconds(1), STALL_DISK);
}

static void test_only_a_lasting_freeze_is_reported(void **state)
{
	mounts.all[0].is_frozen_here = true;
	assert_int_equal(sample_health_after_seconds(1), STALL_NONE);
	assert_int_equal(sample_health_after_seconds(1), STALL_FROZEN);
	mounts.all[0].is_frozen_here = false;
	assert_int_equal(sample_health_after_seconds(1), STALL_NONE);
}

int main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(test_busy_disk_is_not_reported_as_hung, setup),
		cmocka_unit_test_setup(test_hung_write_is_reported_until_shortly_after_it_ends,
				       setup),
		cmocka_unit_test_setup(test_blocked_scsi_path_is_reported_as_disk_stall, setup),
		cmocka_unit_test_setup(test_blocked_scsi_path_stalls_its_partitions, setup),
		cmocka_unit_test_setup(test_unanswered_reservation_probe_is_a_disk_stall, setup),
		cmocka_unit_test_setup(test_only_a_lasting_freeze_is_reported, setup),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
