/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Checks that only root or the effective user can change what a fence executes. A function that
 * returns false has filled in @reason.
 */
#ifndef LIB_FENCE_PERMISSIONS_H
#define LIB_FENCE_PERMISSIONS_H

#include "settings.h"

/* Checks @path and all directories and symlinks on the way. A missing file passes. */
[[nodiscard]] bool path_is_writable_only_by_root(const char *path, char *reason, size_t len);
/* Checks the agent, and each file that an option names. */
bool device_files_writable_only_by_root(const struct device *device, char *reason, size_t len);

#endif
