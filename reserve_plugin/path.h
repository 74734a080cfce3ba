/* SPDX-License-Identifier: GPL-2.0-only */
/* The work of one path to a disk; see path.c. */
#ifndef RESERVE_PATH_H
#define RESERVE_PATH_H

#include "reserve.h"

void reserve_reboot(const struct reserve_ctx *ctx, const char *reason, const char *disk);
/* The key is gone. Restarts the machine; returns an errno only if the guard has ended. */
int reserve_disk_key_lost_locked(struct reserve_disk *disk);
/* The disk that has been silent for longest, and for at least @ms; or NULL. */
const struct reserve_disk *reserve_unresponsive_disk_locked(const struct reserve_ctx *ctx, u64 ms);

/* Something may be due on the paths of this disk. */
void reserve_disk_wake_locked(struct reserve_disk *disk);
/* Each path that has the key is to ask whether it still has. */
void reserve_disk_probe_locked(struct reserve_disk *disk);
/* Lets no I/O of others begin on it, or again. */
void reserve_path_block_locked(struct reserve_path *path, bool block);
/* Into @path->keys. */
int reserve_path_read_keys_relock(struct reserve_path *path);
int reserve_path_preempt_relock(struct reserve_path *path, u64 victim);
/* Has the path the key? Makes the reservation, if there is none. */
int reserve_path_reserve_relock(struct reserve_path *path);

/* Registers @new in the place of @old; each may be 0. */
int reserve_path_register_relock(struct reserve_path *path, u64 old, u64 new);
int reserve_path_register_ignore_relock(struct reserve_path *path);

#endif
