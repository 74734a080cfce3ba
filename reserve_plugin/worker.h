/* SPDX-License-Identifier: GPL-2.0-only */
/* Path workers, and the device scan that creates them. */
#ifndef RESERVE_WORKER_H
#define RESERVE_WORKER_H

#include "reserve.h"

/* Drop a reference to @ctx. The caller must not hold reserve_lock. */
void reserve_ctx_put(struct reserve_ctx *ctx);
void reserve_scan_queue(void);
/* Queue a scan if a path may have appeared or if a disk has no path. */
void reserve_scan_if_needed_locked(struct reserve_ctx *ctx);
/* Queue a scan for new paths in every context. Called when a SCSI device has been added. */
void reserve_scan_all(void);
void reserve_scan_stop(void);

#endif
