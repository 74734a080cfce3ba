// SPDX-License-Identifier: GPL-2.0-only
/* Tests the location record (safety.rst, D7), with two nodes and two disks in memory. */
#include "lib/disk/fs_location.c"
#include "test.h"

enum { ORIGINAL, COPY };

static struct image {
	uint8_t before[RECORD_OFFSET];
	union record record;
	uint8_t after[2 * DISK_ALIGN];
	struct gfs2_sb sb;
} images[2];

static union record memories[2];
static int node;
static bool identifiers_differ_by_node, record_is_unreadable;
static unsigned int nr_writes, nr_synced, writes_to_lose;

static bool read_image(struct disk *disk, uint64_t at, void *data, size_t len)
{
	memcpy(data, (char *)disk->arg + at, len);
	return !record_is_unreadable || at != RECORD_OFFSET;
}

static bool write_image(struct disk *disk, uint64_t at, const void *data, size_t len)
{
	if (++nr_writes > writes_to_lose)
		memcpy((char *)disk->arg + at, data, len);
	return true;
}

static bool sync_image(struct disk *disk)
{
	nr_synced = nr_writes;
	return true;
}

bool __wrap_disk_open(struct disk *disk, dev_t device, bool writes)
{
	*disk = (struct disk){ .size = sizeof(*images), .read = read_image, .write = write_image,
			       .sync = sync_image, .arg = &images[device] };
	return true;
}

void __wrap_disk_close(struct disk *disk)
{
}

void __wrap_disk_identity_read(struct disk_identity *identity, const char *dir)
{
	identity->nr = 1;
	identity->facts[0] = (struct disk_fact){
		.place = 10 * node * identifiers_differ_by_node + strrchr(dir, ':')[1]
	};
}

FILE *__wrap_fopen(const char *path, const char *mode)
{
	return fmemopen(&memories[node], sizeof(*memories), "r");
}

int __wrap_file_replace(const char *path, const void *data, size_t len)
{
	memcpy(&memories[node], data, len);
	return 0;
}

int __wrap_mkdir(const char *path, mode_t mode)
{
	return 0;
}

int __wrap_poll(struct pollfd *fds, nfds_t nr, int ms)
{
	return 0;
}

static void mount_first(int on, dev_t device)
{
	node = on;
	assert_null(fs_location_check(device));
	assert_null(fs_location_add(device));
}

static void assert_refused(int on, dev_t device, const char *cause)
{
	node = on;
	assert_non_null(strstr(fs_location_check(device) ?: "", cause));
}

/* Both disks hold the filesystem without a record, as an earlier version leaves it. */
static int setup(void **state)
{
	images[ORIGINAL] = (struct image){ .sb = {
		.sb_header.mh_magic = htobe32(GFS2_MAGIC),
		.sb_header.mh_type = htobe32(GFS2_METATYPE_SB),
		.sb_lockproto = "lock_dlm", .sb_locktable = "alpha:data",
	} };
	images[COPY] = images[ORIGINAL];
	memset(memories, 0, sizeof(memories));
	identifiers_differ_by_node = false;
	record_is_unreadable = false;
	nr_writes = 0;
	nr_synced = 0;
	writes_to_lose = 0;
	return 0;
}

static void test_copy_is_refused_on_any_node_until_the_move(void **state)
{
	mount_first(0, ORIGINAL);
	images[COPY] = images[ORIGINAL];
	assert_refused(0, COPY, "another disk");
	assert_refused(1, COPY, "another disk");
	mount_first(1, ORIGINAL);
	assert_int_equal(nr_writes, 1);
	assert_int_equal(nr_synced, 1);

	/* Node 0 is down during the move. */
	assert_null(fs_location_move(COPY));
	assert_refused(1, ORIGINAL, "newer copy");
	mount_first(0, COPY);
	assert_refused(0, ORIGINAL, "newer copy");

	/* The array now replicates in the other direction. */
	images[ORIGINAL] = images[COPY];
	assert_refused(1, ORIGINAL, "another disk");
	assert_null(fs_location_move(ORIGINAL));
	mount_first(0, ORIGINAL);
	assert_refused(0, COPY, "newer copy");
}

static void test_copy_from_before_the_first_record_is_refused(void **state)
{
	mount_first(0, ORIGINAL);
	assert_refused(0, COPY, "newer copy");
}

static void test_relabeled_copy_is_a_new_filesystem(void **state)
{
	mount_first(0, ORIGINAL);
	images[COPY] = images[ORIGINAL];
	strcpy(images[COPY].sb.sb_locktable, "alpha:copy");
	mount_first(0, COPY);
	images[COPY] = images[ORIGINAL];
	images[COPY].sb.sb_uuid[0]++;
	mount_first(0, COPY);
}

static void test_each_node_adds_its_identifier_despite_a_race(void **state)
{
	identifiers_differ_by_node = true;
	mount_first(0, ORIGINAL);
	assert_refused(1, ORIGINAL, "another disk");
	writes_to_lose = nr_writes + 1;
	assert_null(fs_location_add(ORIGINAL));
	mount_first(1, ORIGINAL);
	mount_first(0, ORIGINAL);
}

static void test_damaged_record_is_refused_until_a_confirmed_mount(void **state)
{
	node = 0;
	assert_null(fs_location_move(ORIGINAL));
	images[ORIGINAL].record.bytes[DISK_ALIGN - 1]++;
	assert_refused(0, ORIGINAL, "damaged");
	assert_null(fs_location_add(ORIGINAL));
	mount_first(0, ORIGINAL);
}

static void test_damaged_local_file_is_replaced(void **state)
{
	mount_first(0, ORIGINAL);
	memories[0].facts[0][1]++;
	memories[0].generation++;
	mount_first(0, ORIGINAL);
	assert_refused(0, COPY, "newer copy");
}

/* fsck.gfs2 fills the space before the superblock with zeros. */
static void test_erased_record_changes_nothing_for_a_node_that_remembers(void **state)
{
	mount_first(0, ORIGINAL);
	assert_null(fs_location_move(COPY));
	memset(&images[COPY].record, 0, sizeof(union record));
	assert_null(fs_location_check(COPY));
	mount_first(1, COPY);
	mount_first(0, COPY);
	assert_refused(0, ORIGINAL, "newer copy");
	memset(&images[ORIGINAL].record, 0, sizeof(union record));
	assert_refused(1, ORIGINAL, "newer copy");
}

static void test_later_format_is_refused_and_kept(void **state)
{
	union record *record = &images[ORIGINAL].record;

	mount_first(0, ORIGINAL);
	record->version = htole32(RECORD_VERSION + 1);
	record->crc = htole32(record_crc(record));
	assert_refused(0, ORIGINAL, "newer version");
	assert_non_null(fs_location_add(ORIGINAL));
	assert_non_null(fs_location_move(ORIGINAL));
	assert_int_equal(nr_writes, 1);

	memories[0] = *record;
	assert_refused(0, COPY, "newer version");
	assert_non_null(fs_location_add(COPY));
	assert_non_null(fs_location_move(COPY));
	assert_memory_equal(&memories[0], record, sizeof(*record));
}

static void test_foreign_data_is_never_overwritten(void **state)
{
	images[ORIGINAL].record.bytes[100] = 1;
	assert_null(fs_location_check(ORIGINAL));
	assert_non_null(fs_location_add(ORIGINAL));
	assert_non_null(fs_location_move(ORIGINAL));
	assert_int_equal(nr_writes, 0);
}

static void test_unreadable_record_is_refused(void **state)
{
	record_is_unreadable = true;
	assert_refused(0, ORIGINAL, "cannot be read");
}

/* Node 1 makes the move without any record, but node 0 remembers an earlier move. */
static void test_move_outranks_what_only_another_node_remembers(void **state)
{
	mount_first(0, ORIGINAL);
	memories[0].generation = htole64(5);
	memories[0].crc = htole32(record_crc(&memories[0]));
	node = 1;
	assert_null(fs_location_move(COPY));
	mount_first(0, COPY);
}

static void test_filesystem_that_fsck_has_marked_is_still_shared(void **state)
{
	struct gfs2_super super;

	strcpy(images[ORIGINAL].sb.sb_lockproto, "fsck_dlm");
	assert_true(gfs2_super_read(ORIGINAL, &super));
	assert_int_equal(super.kind, SUPER_SHARED);
}

static void test_generation_never_wraps_around(void **state)
{
	mount_first(0, ORIGINAL);
	images[ORIGINAL].record.generation = UINT64_MAX;
	images[ORIGINAL].record.crc = htole32(record_crc(&images[ORIGINAL].record));
	assert_non_null(fs_location_move(ORIGINAL));
	assert_int_equal(images[ORIGINAL].record.generation, UINT64_MAX);
}

int main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(test_generation_never_wraps_around, setup),
		cmocka_unit_test_setup(test_copy_is_refused_on_any_node_until_the_move, setup),
		cmocka_unit_test_setup(test_copy_from_before_the_first_record_is_refused, setup),
		cmocka_unit_test_setup(test_relabeled_copy_is_a_new_filesystem, setup),
		cmocka_unit_test_setup(test_each_node_adds_its_identifier_despite_a_race, setup),
		cmocka_unit_test_setup(test_damaged_record_is_refused_until_a_confirmed_mount,
				       setup),
		cmocka_unit_test_setup(test_damaged_local_file_is_replaced, setup),
		cmocka_unit_test_setup(test_erased_record_changes_nothing_for_a_node_that_remembers,
				       setup),
		cmocka_unit_test_setup(test_later_format_is_refused_and_kept, setup),
		cmocka_unit_test_setup(test_foreign_data_is_never_overwritten, setup),
		cmocka_unit_test_setup(test_unreadable_record_is_refused, setup),
		cmocka_unit_test_setup(test_move_outranks_what_only_another_node_remembers, setup),
		cmocka_unit_test_setup(test_filesystem_that_fsck_has_marked_is_still_shared, setup),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
