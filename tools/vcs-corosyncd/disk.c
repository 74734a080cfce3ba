// SPDX-License-Identifier: GPL-2.0-only
/* See disk.h. */
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <sys/stat.h>
#include <unistd.h>
#include "disk.h"

/* All of it is locked. */
#define STACK_SIZE	(256 * 1024)

static int sync_and_close(int fd)
{
	int err = fd < 0 || fsync(fd) ? -errno : 0;

	if (fd >= 0)
		close(fd);
	return err;
}

static int write_next(const struct disk *disk)
{
	int fd = open(disk->next, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600), err;
	ssize_t len;

	if (fd < 0)
		return -errno;
	len = write(fd, disk->data, disk->len);
	if (len == (ssize_t)disk->len)
		return sync_and_close(fd);
	err = len < 0 ? -errno : -ENOSPC;
	close(fd);
	return err;
}

static int sync_dir(const char *dir, const char *name)
{
	char path[DISK_PATH_MAX];

	scnprintf(path, sizeof(path), "%s/%s", dir, name);
	return sync_and_close(open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC));
}

static int replace(const struct disk *disk)
{
	int err;

	mkdir(disk->dir, 0755);
	unlink(disk->next);
	err = write_next(disk);
	if (err)
		return err;
	if (rename(disk->next, disk->path))
		return -errno;
	/* The folder may be new, too. */
	return sync_dir(disk->dir, ".") ?: sync_dir(disk->dir, "..");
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
