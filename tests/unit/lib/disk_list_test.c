// SPDX-License-Identifier: GPL-2.0-only
/*
 * Tests that a mount is allowed only if all disks below the filesystem are fenced by reservations
 * (reserve.rst, R1). sysfs is simulated.
 */
#include <fcntl.h>
#include <scsi/sg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "lib/disk/reserved_disks.h"
#include "test.h"

/*
 * The simulated block devices, by minor number: 1 is the partition sda1, 2 is dm-0 on top of sda
 * and sdb, 3 is loop0, which has no WWID, and 4 does not exist.
 */
static const char make_sysfs[] =
	"set -e; mkdir -p sys/cluster/c sys/dev/block sda/device sda/sda1 sdb/device dm-0/slaves loop0\n"
	"mkdir sys/block; ln -s $PWD/sda sys/block\n"
	"echo naa.a >sda/device/wwid; echo naa.b >sdb/device/wwid\n"
	"echo running >sda/device/state; echo 1 >sda/sda1/partition\n"
	"ln -s $PWD/sda $PWD/sdb dm-0/slaves; ln -s $PWD/sda/sda1 sys/dev/block/0:1\n"
	"ln -s $PWD/dm-0 sys/dev/block/0:2; ln -s $PWD/loop0 sys/dev/block/0:3";
static bool reserved;

/* Paths below /sys become relative to the working directory. */
FILE *__wrap_fopen(const char *path, const char *mode)
{
	int fd = openat(AT_FDCWD, path + !strncmp(path, "/sys/", 5), O_RDONLY);

	return fd < 0 ? NULL : fdopen(fd, mode);
}

int __wrap_access(const char *path, int mode)
{
	return faccessat(AT_FDCWD, path + !strncmp(path, "/sys/", 5), mode, 0);
}

char *__wrap___realpath_chk(const char *path, char *resolved, size_t size)
{
	const char *target = canonicalize_file_name(path + !strncmp(path, "/sys/", 5));

	return target ? strcpy(resolved, target) : NULL;
}

int __wrap_open(const char *path, int flags, ...)
{
	return openat(AT_FDCWD, "/dev/null", flags);
}

/* READ RESERVATION; type 7 is Write Exclusive, All Registrants. */
int __wrap_ioctl(int fd, unsigned long request, struct sg_io_hdr *io)
{
	((char *)io->dxferp)[7] = reserved ? 16 : 0;
	((char *)io->dxferp)[21] = reserved ? 7 : 0;
	return 0;
}

static void test_mount_requires_all_its_disks_in_the_reservation_list(void **state)
{
	static const struct {
		const char *disks;
		dev_t device;
		bool reserved, allowed;
	} cases[] = {
		{ "naa.a", 1, true, true }, { "naa.b", 1, false, false },
		{ "naa.ab", 1, true, false }, { "xnaa.a", 1, true, false },
		{ "naa.a naa.b", 2, true, true }, { "naa.a", 2, true, false },
		{ "naa.b", 2, true, false }, { "naa.a", 3, true, false },
		{ "naa.a", 4, true, false }, { "", 1, false, true }, { "", 1, true, false },
	}, *c;
	char dir[] = "/tmp/disk_list_test.XXXXXX", text[DISK_REASON_MAX];

	assert_false(!mkdtemp(dir) || chdir(dir) || system(make_sysfs));
	for (c = cases; c < cases + ARRAY_SIZE(cases); c++) {
		snprintf(text, sizeof(text),
			 "set -e; cd sys/cluster/c; rm -rf disks; mkdir disks; i=0\n"
			 "for disk in %s; do echo $disk >disks/$i; i=$((i + 1)); done", c->disks);
		assert_int_equal(system(text), 0);
		reserved = c->reserved;
		if (device_uses_only_cluster_disks("c", c->device, text) != c->allowed)
			fail_msg("wrong result for device minor %d with the disk list \"%s\"",
				 (int)c->device, c->disks);
	}
	/* An unreadable disk list must fail the mount, and not be treated as an empty list. */
	reserved = false;
	assert_int_equal(system("ln -s 0 sys/cluster/c/disks/0"), 0);
	assert_false(device_uses_only_cluster_disks("c", 1, text));
	assert_int_equal(system("cd sys/cluster/c && rm -r disks && ln -s disks ."), 0);
	assert_false(device_uses_only_cluster_disks("c", 1, text));
	snprintf(text, sizeof(text), "rm -r %s", dir);
	assert_int_equal(system(text), 0);
}

int main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_mount_requires_all_its_disks_in_the_reservation_list),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
