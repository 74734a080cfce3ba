/* SPDX-License-Identifier: GPL-2.0-only */
/* Registration of the local key on a path. */
#ifndef RESERVE_REGISTER_H
#define RESERVE_REGISTER_H

#include "reserve.h"

/* Hook for the deletion of a SCSI device; runs before the device can be rediscovered. */
extern struct class_interface reserve_scsi_interface;

/*
 * Handle the ioctls VCS_RESERVE_BEGIN_UNFENCE and VCS_RESERVE_END_UNFENCE. Call only while the
 * path's disk is not yet unfenced.
 */
int reserve_disk_begin_unfence_locked(struct reserve_path *path);
int reserve_disk_end_unfence_locked(struct reserve_path *path);
/*
 * Register and verify the local key on a path that is not usable yet. Returns 0 once the path is
 * usable, -ENODATA if there is nothing to do now, or another errno.
 */
int reserve_try_register_key_relock(struct reserve_worker *worker);

#endif
