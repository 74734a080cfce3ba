// SPDX-License-Identifier: GPL-2.0-only
/* Atomic replacement of the nodelist file by a writer thread. */
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <sys/stat.h>
#include <unistd.h>
#include "lib/sys/file.h"
#include "nodelist_file.h"

/* The writer thread's stack is kept small, because it is locked in memory. */
#define STACK_SIZE	(256 * 1024)

static bool sync_dir(const char *dir, const char *name)
{
	char path[NODELIST_PATH_MAX];

	scnprintf(path, sizeof(path), "%s/%s", dir, name);
	return file_sync(path);
}

static int replace_file(const struct nodelist_file *file)
{
	mkdir(file->dir, 0755);
	if (!file_write_synced(file->tmp_path, 0600, file->data, file->len) ||
	    rename(file->tmp_path, file->path))
		return -errno;
	/* The directory itself may be new, so sync its parent too. */
	return sync_dir(file->dir, ".") && sync_dir(file->dir, "..") ? 0 : -errno;
}

static void *writer_thread(void *arg)
{
	struct nodelist_file *file = arg;
	sigset_t all;

	sigfillset(&all);
	pthread_sigmask(SIG_BLOCK, &all, NULL);
	for (;;)
		if (!sem_wait(&file->write_requested))
			file->result = replace_file(file);
	return NULL;
}

int nodelist_file_start_writer(struct nodelist_file *file, const char *dir, const char *cluster)
{
	pthread_attr_t attr;
	pthread_t thread;

	file->dir = dir;
	scnprintf(file->path, sizeof(file->path), "%s/%s.nodelist", dir, cluster);
	scnprintf(file->tmp_path, sizeof(file->tmp_path), "%s.new", file->path);
	sem_init(&file->write_requested, 0, 0);
	pthread_attr_init(&attr);
	pthread_attr_setstacksize(&attr, STACK_SIZE);
	return -pthread_create(&thread, &attr, writer_thread, file);
}

int nodelist_file_load(const struct nodelist_file *file, u8 *data, size_t max)
{
	int fd = open(file->path, O_RDONLY | O_CLOEXEC), len;

	if (fd < 0)
		return -errno;
	len = read(fd, data, max);
	if (len < 0)
		len = -errno;
	close(fd);
	return len;
}

void nodelist_file_start_save(struct nodelist_file *file, const u8 *data, size_t len)
{
	memcpy(file->data, data, len);
	file->len = len;
	file->result = -EINPROGRESS;
	sem_post(&file->write_requested);
}
