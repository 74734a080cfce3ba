/* SPDX-License-Identifier: GPL-2.0-only */
/* The SCSI command PERSISTENT RESERVE IN, SPC-4 6.15. */
#ifndef LIB_SCSI_PR_H
#define LIB_SCSI_PR_H

#include <stdint.h>

#define SCSI_PR_READ_RESERVATION	0x01
#define SCSI_PR_REPORT_CAPABILITIES	0x02

/*
 * Send the service action @action to the disk @name, such as "sdb". Returns 0, -EOPNOTSUPP if the
 * disk rejects the command, or -EIO if the disk is offline or does not respond.
 */
int scsi_pr_in(const char *name, uint8_t action, uint8_t *reply, uint8_t len);

#endif
