// SPDX-License-Identifier: GPL-2.0-only
/* Direct I/O on a block device. Writes use Linux AIO, to run in parallel without threads. */
#include <errno.h>
#include <fcntl.h>
#include <linux/aio_abi.h>
#include <linux/fs.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/syscall.h>
#include <sys/sysmacros.h>
#include <unistd.h>
#include "file.h"
#include "gfs2_disk.h"

static bool read_device(struct disk *disk, uint64_t offset, void *data, size_t len)
{
	ssize_t got;

	while (len) {
		got = pread(disk->fd, data, len, offset);
		if (got < 0 && errno == EINTR)
			continue;
		if (got <= 0)
			return false;
		data = (char *)data + got;
		offset += got;
		len -= got;
	}
	return true;
}

#define RETRY_MS	1

/* Waits for @nr submitted writes. Returns false if any of them failed. */
static bool wait_for_writes(struct disk *disk, long nr, size_t len)
{
	struct io_event events[DISK_WRITES];
	bool ok = true;
	long got, i;

	for (; nr; nr -= got) {
		got = syscall(SYS_io_getevents, disk->aio, 1, nr, events, NULL);
		if (got < 0 && errno != EINTR)
			return false;
		if (got < 0)
			got = 0;
		for (i = 0; i < got; i++)
			ok &= events[i].res == (long long)len;
	}
	return ok;
}

static bool write_device(struct disk *disk, const struct disk_write *writes,
			 unsigned int nr, size_t len)
{
	struct iocb requests[DISK_WRITES], *list[DISK_WRITES];
	unsigned int i;
	long submitted;

	for (i = 0; i < nr; i++) {
		list[i] = &requests[i];
		requests[i] = (struct iocb){
			.aio_lio_opcode = IOCB_CMD_PWRITE,
			.aio_fildes = disk->fd,
			.aio_buf = (uintptr_t)writes[i].data,
			.aio_nbytes = len,
			.aio_offset = writes[i].at,
		};
	}
	for (i = 0; i < nr; i += submitted) {
		submitted = syscall(SYS_io_submit, disk->aio, nr - i, list + i);
		if (submitted < 0 && errno != EAGAIN)
			return false;
		/* EAGAIN means that the kernel is short of memory, so sleep and retry. */
		if (submitted < 0)
			submitted = poll(NULL, 0, RETRY_MS);
		if (!wait_for_writes(disk, submitted, len))
			return false;
	}
	return true;
}

static bool sync_device(struct disk *disk)
{
	return !fdatasync(disk->fd);
}

/* Looks up the device's path in sysfs, because /dev/block/ exists only if udev is running. */
bool disk_find_path(char path[DISK_PATH_MAX], dev_t device)
{
	char uevent[64], name[200];

	snprintf(uevent, sizeof(uevent), "/sys/dev/block/%u:%u/uevent",
		 major(device), minor(device));
	if (!file_read_value(name, sizeof(name), uevent, "DEVNAME="))
		return false;
	snprintf(path, DISK_PATH_MAX, "/dev/%s", name);
	return true;
}

static bool disk_prepare_for_writes(struct disk *disk)
{
	int read_only = 0;

	/* Most drivers let a read-only device be opened for writing, and fail only the writes. */
	if (!ioctl(disk->fd, BLKROGET, &read_only) && read_only) {
		errno = EROFS;
		return false;
	}
	return !syscall(SYS_io_setup, DISK_WRITES, &disk->aio);
}

bool disk_open(struct disk *disk, dev_t device, bool writable)
{
	char path[DISK_PATH_MAX];
	off_t size;

	*disk = (struct disk){ .fd = -1, .read = read_device,
			       .write = write_device, .sync = sync_device };
	if (!disk_find_path(path, device))
		return false;
	disk->fd = open(path, (writable ? O_RDWR : O_RDONLY) | O_DIRECT | O_CLOEXEC);
	if (disk->fd < 0)
		return false;
	size = lseek(disk->fd, 0, SEEK_END);
	if (size > 0 && (!writable || disk_prepare_for_writes(disk))) {
		disk->size = size;
		return true;
	}
	close(disk->fd);
	return false;
}

void disk_close(struct disk *disk)
{
	if (disk->aio)
		syscall(SYS_io_destroy, disk->aio);
	close(disk->fd);
}
