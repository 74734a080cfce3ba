// SPDX-License-Identifier: GPL-2.0-only
/* Helpers for reading sysfs and /proc attributes, and for durable writes. */
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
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

/* Define @path from a function's @format and variable arguments. No file has an overlong path. */
#define DEFINE_PATH(path, format)				\
	char path[PATH_MAX + 1];				\
	va_list args;						\
	va_start(args);						\
	vsnprintf(path, sizeof(path), format, args);		\
	va_end(args)

const char **file_glob(const char *format, ...)
{
	DEFINE_PATH(pattern, format);
	glob_t found = {};
	int err = glob(pattern, GLOB_BRACE, NULL, &found);
	size_t nr = err ? 0 : found.gl_pathc, size = (nr + 1) * sizeof(char *);

	for (size_t i = 0; i < nr; i++)
		size += strlen(found.gl_pathv[i]) + 1;

	const char **paths = calloc(1, size);

	/* A partial list would let a safety check pass. */
	if (!paths || err == GLOB_NOSPACE)
		abort();

	char *end = (char *)(paths + nr + 1);

	for (size_t i = 0; i < nr; i++) {
		paths[i] = end;
		end = stpcpy(end, found.gl_pathv[i]) + 1;
	}
	if (!err)
		globfree(&found);
	return paths;
}

int file_open(int flags, const char *format, ...)
{
	DEFINE_PATH(path, format);

	return open(path, flags | O_CLOEXEC, 0600);
}

bool file_exists(const char *format, ...)
{
	DEFINE_PATH(path, format);

	return !access(path, F_OK);
}

bool file_write_value(const char *value, const char *format, ...)
{
	DEFINE_PATH(path, format);
	autoclose int fd = open(path, O_WRONLY | O_CLOEXEC);

	return fd >= 0 && write(fd, value, strlen(value)) == (ssize_t)strlen(value);
}

bool file_read_value(char *value, size_t size, const char *path, const char *key)
{
	auto_release(fclose) FILE *file = fopen(path, "re");
	size_t len = strlen(key);
	bool found = false;

	while (file && !found && fgets(value, size, file))
		found = !strncmp(value, key, len);
	if (found)
		memmove(value, value + len, strlen(value + len) + 1);
	value[found ? strcspn(value, "\n") : 0] = '\0';
	return found;
}

bool file_read_line(char *line, size_t size, const char *format, ...)
{
	DEFINE_PATH(path, format);

	return file_read_value(line, size, path, "");
}

int64_t file_read_number(int64_t fallback, const char *format, ...)
{
	DEFINE_PATH(path, format);
	char line[32], *end;

	file_read_value(line, sizeof(line), path, "");

	int64_t number = strtoll(line, &end, 10);

	return end == line ? fallback : number;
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
	autoclose int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);

	return fd >= 0 && !fsync(fd);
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
