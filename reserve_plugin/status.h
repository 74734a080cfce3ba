/* SPDX-License-Identifier: GPL-2.0-only */
/* Reporting of the unfence state to the core. */
#ifndef RESERVE_STATUS_H
#define RESERVE_STATUS_H

#include "reserve.h"

/* Return true if this node could begin to write to @disk safely. */
bool reserve_disk_is_registered_locked(const struct reserve_disk *disk);
/*
 * Report the unfence state to the core, including any problem. Once the local key is registered and
 * confirmed on the disks, this marks the node as unfenced.
 */
void reserve_update_unfence_state_locked(struct reserve_ctx *ctx);

#endif
