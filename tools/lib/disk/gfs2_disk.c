// SPDX-License-Identifier: GPL-2.0-only
/* Direct I/O on a block device. */
#include <fcntl.h>
#include <linux/fs.h>
#include <sys/ioctl.h>
#include <sys/sysmacros.h>
#include "lib/sys/file.h"
#include "gfs2_disk.h"

static bool read_device(struct disk *disk, uint64_t offset, void *data, size_t len)
{
	while (len) {
		ssize_t got = pread(disk->fd, data, len, offset);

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

static bool write_device(struct disk *disk, uint64_t offset, const void *data, size_t len)
{
	return pwrite(disk->fd, data, len, offset) == (ssize_t)len;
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

bool disk_open(struct disk *disk, dev_t device, bool writes)
{
	char path[DISK_PATH_MAX];
	int read_only = 0;

	*disk = (struct disk){ .fd = -1, .read = read_device,
			       .write = write_device, .sync = sync_device };
	if (!disk_find_path(path, device))
		return false;

	autoclose int fd = open(path, (writes ? O_RDWR : O_RDONLY) | O_DIRECT | O_CLOEXEC);
	off_t size = fd < 0 ? 0 : lseek(fd, 0, SEEK_END);

	if (size <= 0)
		return false;
	/* Most drivers let a read-only device be opened for writing, and fail only the writes. */
	if (writes && !ioctl(fd, BLKROGET, &read_only) && read_only) {
		errno = EROFS;
		return false;
	}
	disk->size = size;
	disk->fd = take_fd(fd);
	return true;
}

void disk_close(struct disk *disk)
{
	release_fd(&disk->fd);
	disk->fd = -1;
}
