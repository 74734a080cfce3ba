/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Local faults that make GFS2 hang while it holds locks. Other nodes see only that a lock is not
 * granted, so each node must report its own.
 */
#ifndef DLMD_FS_HEALTH_H
#define DLMD_FS_HEALTH_H

#include "filesystems.h"
#include "report.h"

/* Call about once a second. Never blocks. */
enum stall fs_health_sample(const char *cluster, const struct filesystems *filesystems);

#endif
