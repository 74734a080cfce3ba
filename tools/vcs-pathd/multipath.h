/* SPDX-License-Identifier: GPL-2.0-only */
/* Keeps paths without a reservation key out of their multipath devices. */
#ifndef PATHD_MULTIPATH_H
#define PATHD_MULTIPATH_H

#include "lib/disk_paths.h"

/* Returns NULL, or an error message if a multipathd setting for @map prevents safe fencing. */
const char *multipath_check_settings(const char *map);
/* Mark @path as held (kept out of multipath), so that multipath_restore_paths() adds it back. */
void multipath_mark_path_excluded(const struct path *path);
bool multipath_path_is_excluded(const struct path *path);
/* Mark @path as held and remove it from multipath. Returns false if it is still in a map. */
bool multipath_exclude_path(const struct path *path);
/* Add the paths that this daemon removed back to multipath, unless @must_stay returns true. */
void multipath_restore_paths(bool (*must_stay)(const struct path *path));

#endif
