// SPDX-License-Identifier: GPL-2.0-only
/* Tests parsing of /proc/locks, on the running kernel. */
#include <fcntl.h>
#include <stdint.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>
#include "vcs-dlmd/procfs.h"
#include "test.h"

static struct dlm_plock_info found[2];	/* [0]: shared lock, [1]: exclusive lock */
static size_t nr_found;

static void record_lock(const struct dlm_plock_info *lock, void *file)
{
	if (lock->number != ((struct stat *)file)->st_ino)
		return;
	found[lock->ex] = *lock;
	nr_found++;
}

static void test_walk_lists_only_posix_locks_on_the_given_device(void **state)
{
	struct flock shared = { .l_type = F_RDLCK, .l_start = 3, .l_len = 2 };
	struct flock exclusive = { .l_type = F_WRLCK, .l_start = 9 };
	int fd = memfd_create("locks", 0);
	struct stat file;

	assert_int_equal(fstat(fd, &file), 0);
	assert_int_equal(fcntl(fd, F_SETLK, &shared), 0);
	assert_int_equal(fcntl(fd, F_OFD_SETLK, &exclusive), 0);
	assert_int_equal(flock(fd, LOCK_EX), 0);
	assert_true(proc_walk_locks(file.st_dev + 4096, UINT64_MAX, record_lock, &file));
	assert_false(proc_walk_locks(file.st_dev, 0, record_lock, &file));
	assert_int_equal(nr_found, 0);
	assert_true(proc_walk_locks(file.st_dev, UINT64_MAX, record_lock, &file));
	assert_int_equal(nr_found, 2);
	assert_int_equal(found[0].start, 3);
	assert_int_equal(found[0].end, 4);
	assert_int_equal(found[1].start, 9);
	assert_int_equal(found[1].end, INT64_MAX);
	close(fd);
}

int main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_walk_lists_only_posix_locks_on_the_given_device),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
