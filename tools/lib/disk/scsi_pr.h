/* SPDX-License-Identifier: GPL-2.0-only */
/* The SCSI commands that reservations need: PERSISTENT RESERVE IN and OUT, and INQUIRY. */
#ifndef LIB_SCSI_PR_H
#define LIB_SCSI_PR_H

#include <stddef.h>
#include <stdint.h>

#define SCSI_PR_REGISTER		0x00
#define SCSI_PR_RESERVE			0x01
#define SCSI_PR_PREEMPT_AND_ABORT	0x05

#define SCSI_PR_WRITE_EXCLUSIVE_REGISTRANTS	0x05
#define SCSI_PR_WRITE_EXCLUSIVE_ALL	0x07
#define SCSI_PR_APTPL			0x01	/* Activate Persist Through Power Loss */

/* The arguments of PERSISTENT RESERVE OUT. */
struct scsi_pr_out {
	uint8_t action, type, flags;
	uint64_t key, action_key;
};

/* Returns true if the disk @name, with the ID @wwid, is served by the Linux SCSI target. */
bool scsi_disk_is_lio(const char *name, const char *wwid);
/* Open the disk @name, such as "sdb". Returns -1 on failure or if its state is not "running". */
[[nodiscard]] int scsi_pr_open(const char *name);

/*
 * The commands fail with -EBADE on a reservation conflict, with -EOPNOTSUPP if the disk rejects
 * them, with -ENOSPC if the disk has no room for another registration, and otherwise with -EIO.
 */

[[nodiscard]] int scsi_pr_out(int fd, const struct scsi_pr_out *command);
/* Returns the number of keys, or -E2BIG if there are more than @max. */
[[nodiscard]] int scsi_pr_read_keys(int fd, uint64_t *keys, size_t max);
/* Returns the type of the reservation, or 0 if there is none. */
[[nodiscard]] int scsi_pr_read_type(int fd);
/* Returns 1 if the keys can persist through a power loss, and otherwise 0. */
[[nodiscard]] int scsi_pr_can_persist(int fd);
/* Returns the length of the Device Identification VPD page. */
[[nodiscard]] int scsi_read_device_id_page(int fd, void *page, uint16_t len);

#endif
