// SPDX-License-Identifier: GPL-2.0-only
/* Helpers for reading sysfs and /proc attributes, and for durable writes. */
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>
#include "file.h"

bool file_read_value(char *value, size_t size, const char *path, const char *key)
{
	FILE *file = fopen(path, "re");
	size_t len = strlen(key);
	bool found = false;

	while (file && !found && fgets(value, size, file))
		found = !strncmp(value, key, len);
	if (file)
		fclose(file);
	if (found)
		memmove(value, value + len, strlen(value + len) + 1);
	value[found ? strcspn(value, "\n") : 0] = '\0';
	return found;
}

bool file_read_line(char *line, size_t size, const char *format, ...)
{
	char path[PATH_MAX];
	va_list ap;

	va_start(ap, format);
	vsnprintf(path, sizeof(path), format, ap);
	va_end(ap);
	return file_read_value(line, size, path, "");
}

bool file_read_devno(dev_t *device, const char *path)
{
	unsigned int major, minor;
	char line[32];

	file_read_line(line, sizeof(line), "%s", path);
	if (sscanf(line, "%u:%u", &major, &minor) != 2)
		return false;
	*device = makedev(major, minor);
	return true;
}

bool file_write_synced(const char *path, mode_t mode, const void *data, size_t len)
{
	int fd;

	unlink(path);
	fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	if (fd < 0)
		return false;
	errno = ENOSPC;	/* reported for a short write, which does not set errno */
	if (write(fd, data, len) == (ssize_t)len && !fchmod(fd, mode) && !fsync(fd))
		return !close(fd);
	close(fd);
	return false;
}

bool file_sync(const char *path)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	bool synced = fd >= 0 && !fsync(fd);

	if (fd >= 0)
		close(fd);
	return synced;
}

int file_sync_with_dir(const char *path)
{
	char real[PATH_MAX];

	return realpath(path, real) && file_sync(real) && file_sync(dirname(real)) ? 0 : -1;
}

int file_replace(const char *path, const void *data, size_t len)
{
	char real[PATH_MAX], new[PATH_MAX + 8];
	struct stat st;
	int err;

	if (!realpath(path, real))
		snprintf(real, sizeof(real), "%s", path);
	snprintf(new, sizeof(new), "%s.new", real);
	if (file_write_synced(new, stat(real, &st) ? 0600 : st.st_mode & 0777, data, len) &&
	    !rename(new, real))
		return file_sync_with_dir(real);
	err = errno;
	unlink(new);
	errno = err;
	return -1;
}
