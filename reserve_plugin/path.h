/* SPDX-License-Identifier: GPL-2.0-only */
/* Basic operations on disks and paths. */
#ifndef RESERVE_PATH_H
#define RESERVE_PATH_H

#include "reserve.h"

void reserve_reboot(const struct reserve_ctx *ctx, const char *reason, const char *disk);
/* Reboot because @disk has lost the local key. A dying context gets -ESHUTDOWN instead. */
int reserve_disk_key_lost_locked(struct reserve_disk *disk);
/* Return the disk that has been unresponsive longest, or NULL if none has been for at least @ms. */
const struct reserve_disk *reserve_unresponsive_disk_locked(const struct reserve_ctx *ctx, u64 ms);

/* Run the workers of all paths to this disk. */
void reserve_disk_wake_locked(struct reserve_disk *disk);
/* Have every verified path to this disk check that its key is still registered. */
void reserve_disk_probe_locked(struct reserve_disk *disk);
/* Block or unblock all I/O on the path except this module's commands. */
void reserve_path_block_locked(struct reserve_path *path, bool block);
/* READ KEYS. The result is stored in @path->keys. */
int reserve_path_read_keys_relock(struct reserve_path *path);
int reserve_path_preempt_relock(struct reserve_path *path, u64 victim);
/* RESERVE. Succeeds only if the path is registered, and takes the reservation if there is none. */
int reserve_path_reserve_relock(struct reserve_path *path);

/* REGISTER. Replaces the key @old with @new; either may be 0. */
int reserve_path_register_relock(struct reserve_path *path, u64 old, u64 new);
int reserve_path_register_ignore_relock(struct reserve_path *path);

#endif
