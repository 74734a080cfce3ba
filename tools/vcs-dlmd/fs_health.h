/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Detection of local faults that make GFS2 hang while it holds locks. Other nodes see only that a
 * lock is not granted, so each node must report its own faults to its peers.
 */
#ifndef DLMD_FS_HEALTH_H
#define DLMD_FS_HEALTH_H

#include "stall.h"

/*
 * Sample the disks of all local filesystems. Returns STALL_DISK if one is hung, else STALL_NONE.
 * Call about once a second, from one thread. This function never blocks.
 */
enum stall fs_health_sample(const char *cluster);

#endif
