/* SPDX-License-Identifier: GPL-2.0-only */
/* Files and folders of sysfs and configfs. What fails is logged. */
#ifndef DLMD_FILES_H
#define DLMD_FILES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define PATH_LEN	640

__attribute__((format(printf, 3, 4)))
bool sysfs_write(const void *data, size_t len, const char *fmt, ...);
bool sysfs_write_str(const char *text, const char *path);
bool sysfs_write_int(int64_t number, const char *dir, const char *file);
/* "" if it cannot be read. */
void sysfs_read(char *text, size_t size, const char *dir, const char *file);

bool sysfs_exists(const char *path);
/* True as well if it cannot be known. */
bool sysfs_may_exist(const char *path);

/* It may be there already. */
bool sysfs_mkdir(const char *path);
/* It may be gone already. */
bool sysfs_rmdir(const char *path);
/*
 * Calls @fn for each folder in @path, which may remove it. False: it cannot be known what there is.
 */
bool sysfs_for_each_dir(const char *path, void (*fn)(const char *name, void *arg),
			void *arg);

#endif
