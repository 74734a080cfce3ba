/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Disk heartbeats prove that this node is still running, even if it has no filesystem I/O. On the
 * other side of a partition, vcsctl looks for them before it accepts a manual override such as
 * "vcsctl fence confirm" (safety.rst, "Manual overrides"). They are written only while this node is
 * inquorate or another node is missing.
 */
#ifndef DLMD_HEARTBEAT_H
#define DLMD_HEARTBEAT_H

#include "lib/disk/gfs2_disk.h"
#include "filesystems.h"

/* Start or stop the writers, without waiting for a disk. Call this at least once a second. */
void heartbeat_update(const char *cluster, uint32_t nodeid, const struct filesystems *filesystems);
void heartbeat_stop_all(void);
/* Returns NULL or the cause of the failure. Blocks for as long as the disk does. */
const char *heartbeat_write(struct disk *disk, const char *cluster, const struct filesystem *fs,
			    uint32_t nodeid, uint64_t random);

#endif
