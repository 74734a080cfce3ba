// SPDX-License-Identifier: GPL-2.0-only
/* Atomic replacement of the nodelist file by a writer thread. */
#include <fcntl.h>
#include <signal.h>
#include <sys/stat.h>
#include "lib/sys/daemon.h"
#include "lib/sys/file.h"
#include "nodelist_file.h"

static bool sync_dir(const char *dir, const char *name)
{
	autoclose int fd = file_open(O_RDONLY, "%s/%s", dir, name);

	return fd >= 0 && !fsync(fd);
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
	file->dir = dir;
	scnprintf(file->path, sizeof(file->path), "%s/%s.nodelist", dir, cluster);
	scnprintf(file->tmp_path, sizeof(file->tmp_path), "%s.new", file->path);
	sem_init(&file->write_requested, 0, 0);
	return daemon_start_thread(writer_thread, file) ? 0 : -errno;
}

int nodelist_file_load(const struct nodelist_file *file, u8 *data, size_t max)
{
	autoclose int fd = open(file->path, O_RDONLY | O_CLOEXEC);
	int len = fd < 0 ? -1 : read(fd, data, max);

	return len < 0 ? -errno : len;
}

void nodelist_file_start_save(struct nodelist_file *file, const u8 *data, size_t len)
{
	memcpy(file->data, data, len);
	file->len = len;
	file->result = -EINPROGRESS;
	sem_post(&file->write_requested);
}
