/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The identity of a block device: what tells it from a copy that has the same contents.
 *
 * An identity is a set of facts of the form "this part is stored there". The parts are the device
 * as a whole and, for a logical volume, each physical volume below it. The place is a logical
 * volume, a disk or a partition. Names, paths and sizes are not facts, because they change.
 *
 * Two identities contradict each other only if they have a part in common, and no place for it. So
 * a logical volume may grow onto other physical volumes, or be moved to them. A snapshot of a LUN
 * has the same physical volume on another disk, which is a contradiction.
 */
#ifndef LIB_DISK_IDENTITY_H
#define LIB_DISK_IDENTITY_H

#include <stdint.h>

#define IDENTITY_FACTS_MAX	250

struct disk_identity {
	uint32_t nr;
	/* Hashes of the identifiers. They are stored on disk; see fs_location.c. */
	struct disk_fact {
		uint64_t part;
		uint64_t place;
	} facts[IDENTITY_FACTS_MAX];
};

/* All disks without an identifier count as the same place. */
void disk_identity_read(struct disk_identity *identity, const char *sysfs_dir);
bool disk_identity_contradicts(const struct disk_identity *a, const struct disk_identity *b);
/* Add the facts of @from, dropping the oldest if necessary. Returns true if one was new. */
bool disk_identity_merge(struct disk_identity *to, const struct disk_identity *from);

#endif
