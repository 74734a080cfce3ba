// SPDX-License-Identifier: GPL-2.0-only
/* The SCSI command PERSISTENT RESERVE IN, sent with SG_IO. */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <scsi/scsi.h>
#include <scsi/sg.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>
#include "file.h"
#include "scsi_pr.h"

#define COMMAND_MS		5000
#define UNIT_ATTENTIONS_MAX	8
/* Response codes from this value on have descriptor format, SPC-4 4.5.1. */
#define SENSE_DESCRIPTOR	0x72

static int sense_key(const uint8_t *sense)
{
	return sense[(sense[0] & 0x7f) >= SENSE_DESCRIPTOR ? 1 : 2] & 0x0f;
}

int scsi_pr_in(const char *name, uint8_t action, uint8_t *reply, uint8_t len)
{
	uint8_t cdb[10] = { PERSISTENT_RESERVE_IN, action, [8] = len }, sense[32];
	struct sg_io_hdr io = {
		.interface_id = 'S', .cmdp = cdb, .cmd_len = sizeof(cdb), .timeout = COMMAND_MS,
		.dxfer_direction = SG_DXFER_FROM_DEV, .dxferp = reply, .dxfer_len = len,
		.sbp = sense, .mx_sb_len = sizeof(sense),
	};
	char path[NAME_MAX + 8], state[16];
	int fd, err, attempts = 0;

	if (!file_read_line(state, sizeof(state), "/sys/block/%s/device/state", name) ||
	    strcmp(state, "running"))
		return -EIO;
	snprintf(path, sizeof(path), "/dev/%s", name);
	fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	if (fd < 0)
		return -EIO;
	do {
		memset(sense, 0, sizeof(sense));
		memset(reply, 0, len);
		err = ioctl(fd, SG_IO, &io) || (io.info & SG_INFO_OK_MASK) != SG_INFO_OK ? -EIO : 0;
	} while (err && sense_key(sense) == UNIT_ATTENTION && ++attempts < UNIT_ATTENTIONS_MAX);
	close(fd);
	return err && sense_key(sense) == ILLEGAL_REQUEST ? -EOPNOTSUPP : err;
}
