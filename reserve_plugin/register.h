/* SPDX-License-Identifier: GPL-2.0-only */
/* Registration of the local key on a path, and reporting of the unfence state. */
#ifndef RESERVE_REGISTER_H
#define RESERVE_REGISTER_H

#include "reserve.h"

/* Run the next step of registering the key. Returns 0, -ENODATA if idle, or a command's error. */
int reserve_register_step_relock(struct reserve_path *path);
/* Return true if the path may have been registered after this node was fenced. */
bool reserve_key_is_unverified_locked(const struct reserve_path *path);
/* Start verifying @path's key, by probing the disk to prove that this node has not been fenced. */
void reserve_start_key_verify_locked(struct reserve_path *path);
/* Wait until the keys of all removed paths to disk @name are verified. Takes reserve_lock. */
void reserve_wait_for_removed_paths(const char *name);
/* Report the node as unfenced to the core if all disks are now ready. */
void reserve_report_if_unfenced_locked(struct reserve_ctx *ctx);
/* Report the current unfence state, including any problem, to the core. Called periodically. */
void reserve_report_status_locked(struct reserve_ctx *ctx);

#endif
