// SPDX-License-Identifier: GPL-2.0-only
/* See disk.h. */
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <sys/stat.h>
#include <unistd.h>
#include "lib/file.h"
#include "disk.h"

/* All of it is locked. */
#define STACK_SIZE	(256 * 1024)

static bool sync_dir(const char *dir, const char *name)
{
	char path[DISK_PATH_MAX];

	scnprintf(path, sizeof(path), "%s/%s", dir, name);
	return file_sync(path);
}

static int replace(const struct disk *disk)
{
	mkdir(disk->dir, 0755);
	if (!file_write_new(disk->next, 0600, disk->data, disk->len) ||
	    rename(disk->next, disk->path))
		return -errno;
	/* The directory may be new, too. */
	return sync_dir(disk->dir, ".") && sync_dir(disk->dir, "..") ? 0 : -errno;
}

static void *writer(void *arg)
{
	struct disk *disk = arg;
	sigset_t all;

	sigfillset(&all);
	pthread_sigmask(SIG_BLOCK, &all, NULL);
	for (;;)
		if (!sem_wait(&disk->asked))
			disk->result = replace(disk);
	return NULL;
}

int disk_open(struct disk *disk, const char *dir, const char *cluster)
{
	pthread_attr_t attr;
	pthread_t thread;

	disk->dir = dir;
	scnprintf(disk->path, sizeof(disk->path), "%s/%s.nodelist", dir, cluster);
	scnprintf(disk->next, sizeof(disk->next), "%s.new", disk->path);
	sem_init(&disk->asked, 0, 0);
	pthread_attr_init(&attr);
	pthread_attr_setstacksize(&attr, STACK_SIZE);
	return -pthread_create(&thread, &attr, writer, disk);
}

int disk_load(const struct disk *disk, u8 *data, size_t max)
{
	int fd = open(disk->path, O_RDONLY | O_CLOEXEC), len;

	if (fd < 0)
		return -errno;
	len = read(fd, data, max);
	if (len < 0)
		len = -errno;
	close(fd);
	return len;
}

void disk_save(struct disk *disk, const u8 *data, size_t len)
{
	memcpy(disk->data, data, len);
	disk->len = len;
	disk->result = -EINPROGRESS;
	sem_post(&disk->asked);
}
