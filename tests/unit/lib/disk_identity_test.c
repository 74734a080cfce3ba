// SPDX-License-Identifier: GPL-2.0-only
/* Tests which stacks of block devices count as the same disk (safety.rst, D7). */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/sysmacros.h>
#include <unistd.h>
#include "lib/disk/identity.h"
#include "lib/disk/gfs2_disk.h"
#include "test.h"

/* A simulated sysfs. The minor number of a device stands for the UUID in its LVM label. */
static const char make_sysfs[] =
	"set -e\n"
	"disk() { mkdir -p $1/device; echo $2 >$1/device/wwid; echo 8:$3 >$1/dev; }\n"
	"part() { mkdir $1/p$2; echo $2 >$1/p$2/partition; }\n"
	"map() { d=$1; mkdir -p $d/dm $d/slaves; echo $2 >$d/dm/uuid; echo 253:$3 >$d/dev\n"
	"	shift 3; for slave; do ln -s $PWD/$slave $d/slaves; done; }\n"
	"disk a naa.a 1; disk a2 naa.a 1; disk a3 naa.a 1; disk snap naa.snap 1; disk b naa.b 2\n"
	"part a 1; part a 2; part a2 1; mkdir plain plain2 serial; echo 7 >serial/serial\n"
	"mkdir nvme nvme-snap; echo eui.1 >nvme/wwid; echo eui.2 >nvme-snap/wwid\n"
	"map mpath mpath-a 1 a a2; map repathed mpath-a 1 a3\n"
	"map kpartx part1-mpath-a 0 mpath\n"
	"map lv LVM-x 0 mpath; map grown LVM-x 0 a b; map moved LVM-x 0 b\n"
	"map pvmove LVM-hidden 0 a b; map moving LVM-x 0 pvmove\n"
	"map lv-snapshot LVM-y 0 a; map lun-snapshot LVM-x 0 snap; map mixed LVM-x 0 snap b\n";

static bool read_label(struct disk *disk, uint64_t at, void *data, size_t len)
{
	memset(data, 0, len);
	sprintf((char *)data + 512, "LABELONE%24s%032d", "", disk->fd);
	return true;
}

bool __wrap_disk_open(struct disk *disk, dev_t device, bool writes)
{
	*disk = (struct disk){ .fd = minor(device), .read = read_label };
	return !writes;
}

void __wrap_disk_close(struct disk *disk)
{
}

static void test_copies_differ_but_paths_and_extents_do_not(void **state)
{
	static const struct {
		const char *a, *b;
		bool same;
	} cases[] = {
		{ "a", "a2", true }, { "a", "snap", false }, { "a", "mpath", true },
		{ "mpath", "repathed", true }, { "mpath", "snap", false },
		{ "a/p1", "a2/p1", true }, { "a/p1", "a/p2", false }, { "a/p1", "a", false },
		{ "a/p1", "kpartx", true },
		{ "plain", "plain2", true }, { "plain", "serial", false }, { "plain", "a", false },
		{ "lv", "grown", true }, { "lv", "moved", true }, { "lv", "moving", true },
		{ "lv", "lv-snapshot", false }, { "lv", "lun-snapshot", false },
		{ "moving", "lun-snapshot", false }, { "grown", "mixed", false },
		{ "lv", "a", false }, { "nvme", "nvme-snap", false },
	};
	char dir[] = "/tmp/disk_identity_test.XXXXXX", remove[64];
	struct disk_identity a, b;

	assert_false(!mkdtemp(dir) || chdir(dir) || system(make_sysfs));
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		disk_identity_read(&a, cases[i].a);
		disk_identity_read(&b, cases[i].b);
		assert_true(a.nr && b.nr);
		if (disk_identity_contradicts(&a, &b) == cases[i].same ||
		    disk_identity_contradicts(&b, &a) == cases[i].same)
			fail_msg("wrong result for %s and %s", cases[i].a, cases[i].b);
	}
	snprintf(remove, sizeof(remove), "rm -r %s", dir);
	assert_int_equal(system(remove), 0);
}

static void test_full_identity_drops_its_oldest_fact(void **state)
{
	struct disk_identity all = { 0 }, one = { .nr = 1 };

	for (uint64_t place = 0; place <= IDENTITY_FACTS_MAX; place++) {
		one.facts[0].place = place;
		assert_true(disk_identity_merge(&all, &one));
		assert_false(disk_identity_merge(&all, &one));
	}
	assert_int_equal(all.nr, IDENTITY_FACTS_MAX);
	one.facts[0].place = 1;
	assert_false(disk_identity_contradicts(&all, &one));
	one.facts[0].place = 0;
	assert_true(disk_identity_contradicts(&all, &one));
}

int main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_copies_differ_but_paths_and_extents_do_not),
		cmocka_unit_test(test_full_identity_drops_its_oldest_fact),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
