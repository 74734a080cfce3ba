// SPDX-License-Identifier: GPL-2.0-only
/* Access to sysfs and configfs files. The model in tests/model/dlmd replaces this file. */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <syslog.h>
#include <unistd.h>
#include "lib/log.h"
#include "sysfs.h"

bool sysfs_write(const void *data, size_t len, const char *fmt, ...)
{
	char path[PATH_LEN];
	va_list args;
	int fd, err;
	bool ok;

	va_start(args, fmt);
	vsnprintf(path, sizeof(path), fmt, args);
	va_end(args);
	fd = open(path, O_WRONLY | O_CLOEXEC);
	ok = fd >= 0 && write(fd, data, len) == (ssize_t)len;
	err = errno;
	/* Do not log EBUSY, which means that the operation is already in progress. */
	if (!ok && err != EBUSY)
		log_text(LOG_ERR, "cannot write %s: %m", path);
	if (fd >= 0)
		close(fd);
	errno = err;
	return ok;
}

bool sysfs_write_str(const char *text, const char *path)
{
	return sysfs_write(text, strlen(text), "%s", path);
}

bool sysfs_write_int(int64_t number, const char *dir, const char *file)
{
	char text[24];

	return sysfs_write(text, snprintf(text, sizeof(text), "%" PRId64, number),
			   "%s/%s", dir, file);
}

void sysfs_read(char *text, size_t size, const char *dir, const char *file)
{
	char path[PATH_LEN + 32];
	ssize_t len = 0;
	int fd;

	snprintf(path, sizeof(path), "%s/%s", dir, file);
	fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd >= 0) {
		len = read(fd, text, size - 1);
		close(fd);
	}
	text[len > 0 ? len : 0] = '\0';
}

bool sysfs_exists(const char *path)
{
	return !access(path, F_OK);
}

bool sysfs_may_exist(const char *path)
{
	return sysfs_exists(path) || errno != ENOENT;
}

bool configfs_mkdir(const char *path)
{
	if (!mkdir(path, 0755) || errno == EEXIST)
		return true;
	log_text(LOG_ERR, "cannot create %s: %m", path);
	return false;
}

bool configfs_rmdir(const char *path)
{
	if (!rmdir(path) || errno == ENOENT)
		return true;
	log_text(LOG_ERR, "cannot remove %s: %m", path);
	return false;
}

bool sysfs_walk_dirs(const char *path, void (*fn)(const char *name, void *arg), void *arg)
{
	DIR *dir = opendir(path);
	struct dirent *entry;

	while (dir && (entry = readdir(dir)))
		if (entry->d_name[0] != '.' && entry->d_type == DT_DIR)
			fn(entry->d_name, arg);
	if (!dir)
		return errno == ENOENT;
	closedir(dir);
	return true;
}
