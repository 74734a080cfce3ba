// SPDX-License-Identifier: GPL-2.0-only
/* Tests the warning about a multipath device that does not queue I/O, with a fake sysfs. */
#include <errno.h>
#include <linux/dm-ioctl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <unistd.h>
#include "vcsctl/check/check.h"
#include "test.h"

#define PATHS	"0 1 1 round-robin 0 2 1 8:0 1 8:16 1 "

/* The logical volume dm-3 spans the multipath device "queues" and a partition of "fails". */
static const char make_sysfs[] =
	"dm() { mkdir -p $1/dm $1/slaves; echo $2 >$1/dm/name; echo $3 >$1/dm/uuid; d=$1; "
	"	shift 3; for slave; do ln -s ../../$slave $d/slaves; done; }; "
	"mkdir -p sda/sda1 sdb; "
	"dm dm-0 queues mpath-3600a sda; "
	"dm dm-1 fails mpath-3600b sdb; "
	"dm dm-2 fails1 part1-mpath-3600b dm-1; "
	"dm dm-3 vg-lv LVM-abc dm-0 dm-2; "
	"dm dm-4 vg-plain LVM-def sda/sda1";

static char directory[32] = "/tmp/vcs-multipath-XXXXXX";
static char report[1024];
static struct conf conf;
static int open_error;

int __wrap_open(const char *path, int flags, ...)
{
	assert_string_equal(path, "/dev/mapper/control");
	errno = open_error;
	return open_error ? -1 : dup(STDERR_FILENO);
}

int __wrap_ioctl(int fd, unsigned long request, struct dm_ioctl *head)
{
	assert_int_equal(request, DM_TABLE_STATUS);
	assert_true(head->flags & DM_STATUS_TABLE_FLAG);
	strcpy((char *)(head + 1) + sizeof(struct dm_target_spec),
	       strcmp(head->name, "queues") ? "2 queue_mode bio " PATHS :
					      "3 queue_if_no_path queue_mode bio " PATHS);
	return 0;
}

void __wrap_check_report(struct check *check, enum check_status status, const char *subject,
			 const char *fmt, ...)
{
	va_list args;

	assert_int_equal(status, CHECK_WARN);
	assert_string_equal(report, "");
	va_start(args, fmt);
	vsnprintf(report, sizeof(report), fmt, args);
	va_end(args);
}

static const char *run_check(const char *device)
{
	*report = '\0';
	check_multipath_queueing(&(struct check){ .conf = &conf }, "data", device);
	return report;
}

static void queueing_device_and_plain_disk_are_accepted(void **state)
{
	assert_string_equal(run_check("dm-0"), "");
	assert_string_equal(run_check("sda"), "");
	assert_string_equal(run_check("sda/sda1"), "");
	assert_string_equal(run_check("dm-4"), "");
}

static void device_that_does_not_queue_is_found_under_partition_and_volume(void **state)
{
	static const char *const devices[] = { "dm-1", "dm-2", "dm-3" };

	for (size_t i = 0; i < ARRAY_SIZE(devices); i++)
		assert_non_null(strstr(run_check(devices[i]),
				       "data is on multipath device fails, which does not queue"));
}

/* vcs-pathd refuses a cluster disk with a limited number of retries. */
static void remedy_suits_the_fence_method(void **state)
{
	assert_non_null(strstr(run_check("dm-1"), "\"no_path_retry 12\""));
	conf.disks = "naa.600b";
	assert_non_null(strstr(run_check("dm-1"), "\"no_path_retry queue\""));
}

static void unreadable_table_is_reported(void **state)
{
	open_error = EACCES;
	assert_non_null(strstr(run_check("dm-0"), "not checked: Permission denied; run as root"));
	open_error = 0;
}

static int set_up(void **state)
{
	return !mkdtemp(directory) || chdir(directory) || system(make_sysfs);
}

static int tear_down(void **state)
{
	char command[64];

	snprintf(command, sizeof(command), "rm -r %s", directory);
	return system(command);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(queueing_device_and_plain_disk_are_accepted),
		cmocka_unit_test(device_that_does_not_queue_is_found_under_partition_and_volume),
		cmocka_unit_test(remedy_suits_the_fence_method),
		cmocka_unit_test(unreadable_table_is_reported),
	};

	return cmocka_run_group_tests(tests, set_up, tear_down);
}
