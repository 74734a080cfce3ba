/* SPDX-License-Identifier: GPL-2.0-only */
/* Reporting of the unfence state to the core. */
#ifndef RESERVE_STATUS_H
#define RESERVE_STATUS_H

#include "reserve.h"

/* Return true if the cluster detects a failure too slowly for the lease of this node. */
bool reserve_detection_is_too_slow_locked(const struct reserve_ctx *ctx);
/* Report the node as unfenced if all disks have just become ready. */
void reserve_report_if_unfenced_locked(struct reserve_ctx *ctx);
/* Report the current state, including any problem. Called periodically. */
void reserve_report_status_locked(struct reserve_ctx *ctx);

#endif
