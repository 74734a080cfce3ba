/* SPDX-License-Identifier: GPL-2.0-only */
/* Checks whether a disk and this host are set up for fencing by reservations. */
#ifndef PATHD_SETUP_CHECK_H
#define PATHD_SETUP_CHECK_H

#include "lib/disk/paths.h"

/* Returns why @disk must not be unfenced, or NULL. The text is valid until the next call. */
[[nodiscard]] const char *setup_find_error(const struct vcs_reserve_disk *disk,
					   const struct path_list *paths, bool trust_lio);
/* Returns a warning about a setup problem that does not prevent unfencing, or NULL. */
const char *setup_find_warning(const struct vcs_reserve_disk *disk, const struct path_list *paths);

#endif
