/* SPDX-License-Identifier: GPL-2.0-only */
/* Helpers for reading sysfs and /proc attributes, and for durable writes. */
#ifndef LIB_FILE_H
#define LIB_FILE_H

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>
#include "cleanup.h"

/* A function with a @format takes the path as printf() would print it. */

/*
 * Return the paths that match a shell pattern, in which braces are expanded. The array is sorted
 * for each alternative, ends with NULL, and is one block for free(). Without memory, this aborts.
 */
[[nodiscard, gnu::format(printf, 1, 2), gnu::returns_nonnull]]
const char **file_glob(const char *format, ...);
/* Define "const char *@path", and loop over file_glob(...). The body may break or return. */
#define for_each_file(path, ...) \
	for (const char **_paths autofree = file_glob(__VA_ARGS__), **_at = _paths, *(path); \
	     ((path) = *_at); _at++)

/* These do not allocate memory. file_open() adds O_CLOEXEC, and creates files with mode 0600. */
[[nodiscard, gnu::format(printf, 2, 3)]]
int file_open(int flags, const char *format, ...);
[[nodiscard, gnu::format(printf, 1, 2)]]
bool file_exists(const char *format, ...);
/* Write @value to an existing file, such as an attribute. Returns false with errno set. */
[[nodiscard, gnu::format(printf, 2, 3)]]
bool file_write_value(const char *value, const char *format, ...);

/* Read the first line of a file. On failure, @line is empty. */
[[gnu::format(printf, 3, 4)]]
bool file_read_line(char *line, size_t size, const char *format, ...);
/* Return the decimal number with which a file begins, or @fallback. */
[[nodiscard, gnu::format(printf, 2, 3)]]
int64_t file_read_number(int64_t fallback, const char *format, ...);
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
