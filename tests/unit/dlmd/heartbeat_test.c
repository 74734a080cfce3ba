// SPDX-License-Identifier: GPL-2.0-only
/* A disk heartbeat whose read was delayed must not be written after the unmount. */
#include <semaphore.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include "lib/file.h"
#include "lib/gfs2_disk.h"
#include "vcs-dlmd/gfs2.h"
#include "vcs-dlmd/heartbeat.h"
#include "test.h"

static sem_t read_started, read_may_finish, closed;
static unsigned int nr_writes;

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

bool __wrap_gfs2_is_spectator(const char *cluster, const char *ls_name)
{
	return false;
}

dev_t __wrap_gfs2_get_device(const char *cluster, const char *ls_name)
{
	return 1;
}

static bool read_slowly(struct disk *disk, uint64_t at, void *data, size_t len)
{
	sem_post(&read_started);
	sem_wait(&read_may_finish);
	memset(data, 0, len);
	return true;
}

static bool count_write(struct disk *disk, const struct disk_write *writes, unsigned int nr,
			size_t len)
{
	nr_writes++;
	return true;
}

bool __wrap_disk_open(struct disk *disk, dev_t device, bool writes)
{
	*disk = (struct disk){ .read = read_slowly, .write = count_write };
	return true;
}

void __wrap_disk_close(struct disk *disk)
{
	sem_post(&closed);
}

static void unmount_during_the_read_cancels_the_write(void **state)
{
	sem_init(&read_started, 0, 0);
	sem_init(&read_may_finish, 0, 1);
	sem_init(&closed, 0, 0);
	heartbeat_add_disk("data");
	heartbeat_update("alpha");

	/* The first heartbeat is written, and the second one waits for the disk. */
	sem_wait(&read_started);
	sem_wait(&read_started);
	heartbeat_remove_disk("data");
	sem_post(&read_may_finish);
	sem_wait(&closed);
	assert_int_equal(nr_writes, 1);
}

int main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(unmount_during_the_read_cancels_the_write),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
