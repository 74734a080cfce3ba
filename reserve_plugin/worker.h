/* SPDX-License-Identifier: GPL-2.0-only */
/* Creation and removal of disk paths, and the workers that send commands on each path. */
#ifndef RESERVE_WORKER_H
#define RESERVE_WORKER_H

#include "reserve.h"

void reserve_ctx_put(struct reserve_ctx *ctx);
/* Open the device @dev as a path that belongs to no disk yet. Returns an ERR_PTR() on failure. */
struct reserve_path *reserve_path_alloc(dev_t dev);
/* Free a path that belongs to no disk and has no active worker. Call without reserve_lock. */
void reserve_path_free(struct reserve_path *path);
void reserve_path_add_locked(struct reserve_path *path, struct reserve_disk *disk);
/* Remove the path from its disk. The path is freed once its outstanding commands have returned. */
void reserve_path_remove_locked(struct reserve_path *path);

#endif
