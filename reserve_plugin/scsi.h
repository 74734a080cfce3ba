/* SPDX-License-Identifier: GPL-2.0-only */
/* SCSI disks, by the name in /sys/block/sdX/device/wwid. */
#ifndef RESERVE_SCSI_H
#define RESERVE_SCSI_H

#include "transport.h"

/* For each new device. Nobody can use it before @appears has returned. */
int reserve_scsi_start(void (*appears)(const char *disk), void (*appeared)(void));
void reserve_scsi_stop(void);
/* Each path to each disk of this machine. */
void reserve_scsi_find(reserve_found_fn found, void *arg);

#endif
