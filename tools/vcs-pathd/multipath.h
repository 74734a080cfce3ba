/* SPDX-License-Identifier: GPL-2.0-only */
/* Excludes a path from its multipath device while the path has no reservation key. */
#ifndef PATHD_MULTIPATH_H
#define PATHD_MULTIPATH_H

#include "lib/disk/paths.h"

/* Returns NULL, or an error message if a multipathd setting for @map prevents safe fencing. */
const char *multipath_check_settings(const char *map);
/* Record that @path is excluded from multipath, so that multipath_restore_paths() adds it back. */
void multipath_mark_path_excluded(const struct path *path);
bool multipath_path_is_excluded(const struct path *path);
/* Remove @path from multipath and mark it as excluded. Returns false if @path remains in a map. */
bool multipath_exclude_path(const struct path *path);
/* Add each excluded path back to multipath, unless @must_stay returns true for the path. */
void multipath_restore_paths(bool (*must_stay)(const struct path *path));

#endif
