/* SPDX-License-Identifier: GPL-2.0-only */
/* Helpers for reading sysfs and /proc attributes, and for durable writes. */
#ifndef LIB_FILE_H
#define LIB_FILE_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

/* Read the first line of the file whose path is given by @format. On failure, @line is empty. */
__attribute__((format(printf, 3, 4)))
bool file_read_line(char *line, size_t size, const char *format, ...);
/* Find the first line of file @path that begins with @key, and copy the rest to @value. */
bool file_read_value(char *value, size_t size, const char *path, const char *key);
/* Read a device number, "MAJOR:MINOR". */
bool file_read_devno(dev_t *device, const char *path);

/* Create or replace a file, and sync it. On failure, returns false and sets errno. */
bool file_write_synced(const char *path, mode_t mode, const void *data, size_t len);
/* Sync a file or directory. On failure, returns false and sets errno. */
bool file_sync(const char *path);
/*
 * Replace a file atomically and durably. An existing file keeps its mode; a new file gets mode
 * 0600. Returns 0, or -1 with errno set.
 */
int file_replace(const char *path, const void *data, size_t len);
/* Flush an existing file and its directory to disk. Returns 0, or -1 with errno set. */
int file_sync_with_dir(const char *path);

#endif
