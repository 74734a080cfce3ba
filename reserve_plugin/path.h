/* SPDX-License-Identifier: GPL-2.0-only */
/* Basic operations on disks and paths. */
#ifndef RESERVE_PATH_H
#define RESERVE_PATH_H

#include "reserve.h"

void reserve_reboot(const struct reserve_ctx *ctx, const char *reason, const char *disk);
/* Reboot because this node's key was removed from @disk. During teardown, return -ESHUTDOWN. */
int reserve_handle_lost_key_locked(struct reserve_disk *disk);
/* Return the disk that has been unresponsive longest, if for at least @ms; otherwise NULL. */
const struct reserve_disk *reserve_find_unresponsive_disk_locked(const struct reserve_ctx *ctx,
								 u64 ms);

/* Run the workers of all paths to this disk. */
void reserve_disk_wake_locked(struct reserve_disk *disk);
/* Have every verified path to this disk check that its key is still registered. */
void reserve_disk_probe_locked(struct reserve_disk *disk);
/* Block or unblock all I/O on the path except this module's commands. */
void reserve_path_block_io_locked(struct reserve_path *path, bool block);
/* Send READ KEYS, and store the result in @path->keys. */
int reserve_path_read_keys_relock(struct reserve_path *path);
int reserve_path_preempt_relock(struct reserve_path *path, u64 victim);
/* Send RESERVE, which takes the reservation if there is none. Fails on an unregistered path. */
int reserve_path_reserve_relock(struct reserve_path *path);

/* Send REGISTER to replace the key @old with @new. A key of 0 means "not registered". */
int reserve_path_register_relock(struct reserve_path *path, u64 old, u64 new);
int reserve_path_register_ignore_relock(struct reserve_path *path);

#endif
