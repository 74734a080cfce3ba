/* SPDX-License-Identifier: GPL-2.0-only */
/* Can another host have the disks of a guest, and does QEMU's lock guard them? */
#ifndef GUESTD_DISKS_H
#define GUESTD_DISKS_H

#include <stdbool.h>
#include <stdint.h>
#include "shared.h"

/* Sets @root to the filesystem of its first shared disk, or to NULL, whatever the answer is. */
bool disks_are_shared(const struct shared *shared, const char *xml, const char **root,
		      char *trouble);
/* The DLM does not recover the locks of O_DIRECT: see gfs2.rst. */
bool disks_are_cached(const char *xml, char *trouble);
/*
 * Does a drive of the definition @xml have another file than in @truth? A guest that started by
 * @xml would miss what it has written since a snapshot, or since its disk was copied. True as
 * well if that cannot be known.
 */
bool disks_differ(const char *xml, const char *truth);
/* Of the drives that it writes to, and their files; never 0. */
uint32_t disks_fingerprint(const char *xml);

#endif
