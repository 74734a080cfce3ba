// SPDX-License-Identifier: GPL-2.0-only
/* Tests the admission of a lockspace and of its disk (safety.rst, K3). */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/types.h>
#include "vcs-dlmd/admit.h"
#include "vcs-dlmd/kmsg.h"
#include "test.h"

static struct world {
	bool is_gfs2, id_is_unreadable, is_spectator;
	bool has_disk_list, disk_is_unlisted, is_copy;
	const char *stock_module, *state;
	int nodelist_error;
	uint32_t claimant;
	unsigned int nr_recorded;
	char log[512];
} world;

void log_kmsg(int priority, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	vsnprintf(world.log, sizeof(world.log), format, args);
	va_end(args);
}

int __wrap_access(const char *path, int mode)
{
	errno = ENOENT;
	return (strstr(path, "/gfs2/") ? world.is_gfs2 : world.has_disk_list) ? 0 : -1;
}

bool __wrap_file_read_devno(dev_t *device, const char *path)
{
	*device = 1;
	return !world.id_is_unreadable;
}

bool __wrap_file_read_line(char *line, size_t size, const char *format, ...)
{
	return snprintf(line, size, "%s", world.state);
}

bool __wrap_file_read_value(char *value, size_t size, const char *path, const char *key)
{
	return snprintf(value, size, "  %d", world.is_spectator);
}

bool __wrap_loaded_module_has_fixes(const char *name)
{
	return strcmp(name, world.stock_module);
}

int __wrap_nodelist_verify_and_save(const char *cluster, const char *name)
{
	return world.nodelist_error;
}

bool __wrap_device_uses_only_cluster_disks(const char *cluster, dev_t device, char *reason)
{
	strcpy(reason, "not listed");
	return !world.disk_is_unlisted;
}

uint32_t __wrap_fs_claim_find_holder(const char *cluster, const char *name)
{
	uint32_t claimant = world.claimant;

	world.claimant = 0;
	return claimant;
}

int __wrap_vcs_client_open(void *client, void *error)
{
	return -ENOPROTOOPT;
}

const char *__wrap_fs_location_check(dev_t device)
{
	return world.is_copy ? "another disk" : NULL;
}

const char *__wrap_fs_location_add(dev_t device)
{
	world.nr_recorded++;
	return NULL;
}

static int setup(void **state)
{
	world = (struct world){ .is_gfs2 = true, .stock_module = "", .state = "member" };
	return 0;
}

static void lockspace_needs_the_fixed_modules(void **state)
{
	assert_int_equal(admit_lockspace("alpha", "data"), 0);
	world.stock_module = "gfs2";
	assert_int_equal(admit_lockspace("alpha", "data"), -EPERM);
	world.is_gfs2 = false;
	assert_int_equal(admit_lockspace("alpha", "data"), 0);
	world.stock_module = "dlm";
	assert_int_equal(admit_lockspace("alpha", "data"), -EPERM);
}

static void storage_fencing_must_cover_the_disk(void **state)
{
	world.has_disk_list = true;
	assert_int_equal(admit_lockspace("alpha", "data"), 0);
	world.disk_is_unlisted = true;
	assert_int_equal(admit_lockspace("alpha", "data"), -EPERM);
	assert_string_equal(world.log, "data: cannot mount: not listed");
}

static void unknown_disks_are_refused_if_only_listed_disks_are_fenced(void **state)
{
	world.is_gfs2 = false;
	world.has_disk_list = true;
	assert_int_equal(admit_lockspace("alpha", "lvm_san"), 0);
	assert_int_equal(admit_lockspace("alpha", "0123456789ABCDEF"), -EPERM);
}

static void unreadable_device_is_not_taken_for_no_device(void **state)
{
	world.id_is_unreadable = true;
	assert_int_equal(admit_lockspace("alpha", "data"), -EIO);
}

static void only_a_member_with_a_sound_nodelist_is_admitted(void **state)
{
	world.claimant = 2;
	assert_int_equal(admit_lockspace("alpha", "data"), 0);
	world.nodelist_error = -EPERM;
	assert_int_equal(admit_lockspace("alpha", "data"), -EPERM);
	world.state = "evicted";
	assert_int_equal(admit_lockspace("alpha", "data"), -ENOTCONN);
}

static void location_record_decides_only_for_an_unconfirmed_disk(void **state)
{
	world.is_copy = true;
	assert_int_equal(admit_unconfirmed_disk("alpha", "data"), -EMEDIUMTYPE);
	assert_int_equal(world.nr_recorded, 0);
	assert_int_equal(admit_confirmed_disk("alpha", "data"), 0);
	world.is_copy = false;
	assert_int_equal(admit_unconfirmed_disk("alpha", "data"), 0);
	assert_int_equal(world.nr_recorded, 2);
	world.is_spectator = true;
	assert_int_equal(admit_unconfirmed_disk("alpha", "data"), 0);
	assert_int_equal(world.nr_recorded, 2);
}

int main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(lockspace_needs_the_fixed_modules, setup),
		cmocka_unit_test_setup(storage_fencing_must_cover_the_disk, setup),
		cmocka_unit_test_setup(unknown_disks_are_refused_if_only_listed_disks_are_fenced,
				       setup),
		cmocka_unit_test_setup(unreadable_device_is_not_taken_for_no_device, setup),
		cmocka_unit_test_setup(only_a_member_with_a_sound_nodelist_is_admitted, setup),
		cmocka_unit_test_setup(location_record_decides_only_for_an_unconfirmed_disk, setup),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
