/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The on-disk format of the disk heartbeats, which vcs-dlmd writes and vcsctl watches.
 *
 * A disk may have sectors of 4 KiB, so a node reads the whole block, changes its own slot, and
 * writes the block back. If two nodes do this at the same time, one heartbeat can be lost. That is
 * harmless, because another heartbeat soon follows.
 *
 * The last byte of the magic number counts the format's version, from 'h' for version 1. Every
 * version keeps the size of a slot, and its fields @magic and @nodeid.
 */
#ifndef LIB_DISK_HEARTBEAT_H
#define LIB_DISK_HEARTBEAT_H

#include <linux/gfs2_ondisk.h>
#include "gfs2_disk.h"

#define HEARTBEAT_OFFSET	(DISK_BLOCK_HEARTBEATS * DISK_ALIGN)
#define HEARTBEAT_MAGIC		0x76637368	/* "vcsh" */
#define HEARTBEAT_SLOTS		256

/* A free slot is all zeros. */
struct heartbeat_slot {
	__be32 magic;
	__be32 nodeid;
	uint64_t random;	/* changes with each heartbeat */
};

struct heartbeat_block {
	struct heartbeat_slot slots[HEARTBEAT_SLOTS];
} __attribute__((aligned(DISK_ALIGN)));

/*
 * Writes a heartbeat into the slot of @nodeid in @block. Returns false, and changes nothing, if
 * @block holds data other than heartbeats of this version.
 */
bool heartbeat_block_update(struct heartbeat_block *block, uint32_t nodeid, uint64_t random);
/* Returns true if @block has a heartbeat of a later version. */
bool heartbeat_block_is_newer(const struct heartbeat_block *block);
/*
 * Returns the ID of the node that wrote slot @index, or 0 if the slot is free or unchanged. A later
 * version counts too, because a node that writes one is running.
 */
uint32_t heartbeat_slot_changed_by(const struct heartbeat_block *before,
				   const struct heartbeat_block *after, size_t index);

#endif
