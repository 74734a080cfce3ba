/* SPDX-License-Identifier: GPL-2.0-only */
/* Decides whether a disk, as this host has set it up, is fit for fencing by reservations. */
#ifndef PATHD_VERDICT_H
#define PATHD_VERDICT_H

#include "lib/disk_paths.h"

/* Fill in @verdict for @disk, whose paths are @paths. */
void verdict_decide(struct vcs_reserve_verdict *verdict, const struct vcs_reserve_disk *disk,
		    const struct path_list *paths, bool trust_lio);

#endif
