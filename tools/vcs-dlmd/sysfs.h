/* SPDX-License-Identifier: GPL-2.0-only */
/* Helpers for sysfs and configfs. Failed modifications are logged. */
#ifndef DLMD_SYSFS_H
#define DLMD_SYSFS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define PATH_LEN	640

__attribute__((format(printf, 3, 4)))
bool sysfs_write(const void *data, size_t len, const char *fmt, ...);
bool sysfs_write_str(const char *text, const char *path);
bool sysfs_write_int(int64_t number, const char *dir, const char *file);
/* Read @dir/@file into @text, which is left empty on failure. */
void sysfs_read(char *text, size_t size, const char *dir, const char *file);

bool sysfs_exists(const char *path);
/* Like sysfs_exists(), but also returns true if the check itself fails. */
bool sysfs_may_exist(const char *path);

/* Create or remove a directory. EEXIST from mkdir and ENOENT from rmdir count as success. */
bool configfs_mkdir(const char *path);
bool configfs_rmdir(const char *path);
/* Call @fn for each subdirectory, which @fn may remove. Returns false if @path cannot be listed. */
bool sysfs_walk_dirs(const char *path, void (*fn)(const char *name, void *arg), void *arg);

#endif
