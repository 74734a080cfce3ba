/* SPDX-License-Identifier: GPL-2.0-only */
/* Reporting of the unfence state to the core. */
#ifndef RESERVE_STATUS_H
#define RESERVE_STATUS_H

#include "reserve.h"

/*
 * Return true if this node could safely start writing to @disk: the disk has a usable path, and
 * none of its paths prevents unfencing.
 */
bool reserve_disk_is_registered_locked(const struct reserve_disk *disk);
/*
 * Report the unfence state to the core, including any problem. Mark the node as unfenced once the
 * local key is registered and confirmed on the disks.
 */
void reserve_update_unfence_state_locked(struct reserve_ctx *ctx);

#endif
