// SPDX-License-Identifier: GPL-2.0-only
/* Sends the SCSI commands for persistent reservations through the SG_IO ioctl. */
#include <endian.h>
#include <fcntl.h>
#include <scsi/scsi.h>
#include <scsi/sg.h>
#include <string.h>
#include <sys/ioctl.h>
#include "lib/sys/file.h"
#include "scsi_pr.h"

enum pr_in_action : uint8_t { READ_KEYS, READ_RESERVATION, REPORT_CAPABILITIES };

#define PR_IN_MS		5000
/* The timeout is long, because PREEMPT AND ABORT waits for the commands that it aborts. */
#define PR_OUT_MS		30000
#define CDB_LEN			10
#define VPD_DEVICE_ID		0x83
#define STATUS_CONFLICT		0x18
#define ASC_LU_NOT_SUPPORTED	0x25
#define ASC_NO_RESOURCES	0x55
#define UNIT_ATTENTIONS_MAX	8
/* Sense data with this response code or a higher one is in descriptor format (SPC-4 4.5.1). */
#define SENSE_DESCRIPTOR	0x72
/* Appliances based on LIO change the vendor name, but many keep LIO's IEEE company ID. */
#define LIO_VENDOR		"LIO-ORG"
#define LIO_WWID_PREFIX		"naa.6001405"

static int sense_key(const uint8_t *sense)
{
	return sense[(sense[0] & 0x7f) >= SENSE_DESCRIPTOR ? 1 : 2] & 0x0f;
}

static int sense_to_errno(const uint8_t *sense)
{
	uint8_t asc = sense[(sense[0] & 0x7f) >= SENSE_DESCRIPTOR ? 2 : 12];

	/*
	 * Report an unmapped LUN as -EIO rather than -EOPNOTSUPP, because the disk may still
	 * support the command on another path.
	 */
	if (sense_key(sense) != ILLEGAL_REQUEST || asc == ASC_LU_NOT_SUPPORTED)
		return -EIO;
	return asc == ASC_NO_RESOURCES ? -ENOSPC : -EOPNOTSUPP;
}

bool scsi_disk_is_lio(const char *name, const char *wwid)
{
	char vendor[sizeof(LIO_VENDOR)];

	file_read_line(vendor, sizeof(vendor), "/sys/block/%s/device/vendor", name);
	return !strcmp(vendor, LIO_VENDOR) ||
	       !strncmp(wwid, LIO_WWID_PREFIX, strlen(LIO_WWID_PREFIX));
}

int scsi_pr_open(const char *name)
{
	char state[16];

	if (!file_read_line(state, sizeof(state), "/sys/block/%s/device/state", name) ||
	    strcmp(state, "running"))
		return -1;
	return file_open(O_RDONLY | O_NONBLOCK, "/dev/%s", name);
}

/* Returns the number of bytes that were transferred, or a negative errno. */
static int scsi_pr_execute(int fd, uint8_t cdb[CDB_LEN], void *data, size_t len)
{
	bool writes = cdb[0] == PERSISTENT_RESERVE_OUT;
	uint8_t sense[32];
	struct sg_io_hdr io = {
		.interface_id = 'S', .cmdp = cdb, .cmd_len = cdb[0] == INQUIRY ? 6 : CDB_LEN,
		.timeout = writes ? PR_OUT_MS : PR_IN_MS,
		.dxfer_direction = writes ? SG_DXFER_TO_DEV : SG_DXFER_FROM_DEV,
		.dxferp = data, .dxfer_len = len, .sbp = sense, .mx_sb_len = sizeof(sense),
	};
	int attempts = 0;

	do {
		memset(sense, 0, sizeof(sense));
		if (ioctl(fd, SG_IO, &io))
			return -EIO;
		if ((io.info & SG_INFO_OK_MASK) == SG_INFO_OK)
			return io.resid < 0 || (size_t)io.resid > len ? -EIO : (int)len - io.resid;
		if (io.status == STATUS_CONFLICT)
			return -EBADE;
	} while (sense_key(sense) == UNIT_ATTENTION && ++attempts < UNIT_ATTENTIONS_MAX);
	return sense_to_errno(sense);
}

/* SPC-4 6.15 describes the replies. */
static int scsi_pr_in(int fd, enum pr_in_action action, void *reply, uint16_t len)
{
	uint8_t cdb[CDB_LEN] = { PERSISTENT_RESERVE_IN, action, [7] = len >> 8, [8] = len };

	memset(reply, 0, len);
	return scsi_pr_execute(fd, cdb, reply, len);
}

int scsi_pr_read_keys(int fd, uint64_t *keys, size_t max)
{
	/* The header has the size of a key, and ends with the length of the list. */
	uint64_t reply[1 + max];
	int len = scsi_pr_in(fd, READ_KEYS, reply, sizeof(reply));
	size_t list_len = (uint32_t)be64toh(*reply), nr = list_len / sizeof(*keys);

	if (len < 0)
		return len;
	if (nr > max)
		return -E2BIG;
	/* A truncated list could hide a key. */
	if ((size_t)len < sizeof(*reply) + list_len)
		return -EIO;
	for (size_t i = 0; i < nr; i++)
		keys[i] = be64toh(reply[1 + i]);
	return nr;
}

int scsi_pr_read_type(int fd)
{
	struct {
		uint32_t generation, len;
		uint8_t key[8], obsolete[5], scope_and_type, unused[2];
	} reply;
	int len = scsi_pr_in(fd, READ_RESERVATION, &reply, sizeof(reply));

	if (len < 8)
		return len < 0 ? len : -EIO;
	return reply.len ? reply.scope_and_type & 0x0f : 0;
}

int scsi_pr_can_persist(int fd)
{
	uint8_t reply[8];
	int len = scsi_pr_in(fd, REPORT_CAPABILITIES, reply, sizeof(reply));

	return len < 0 ? len : reply[2] & 1;
}

int scsi_pr_out(int fd, const struct scsi_pr_out *command)
{
	struct {
		uint64_t key, action_key;
		uint8_t obsolete[4], flags, reserved[3];
	} data = { htobe64(command->key), htobe64(command->action_key), .flags = command->flags };
	uint8_t cdb[CDB_LEN] = {
		PERSISTENT_RESERVE_OUT, command->action, command->type, [8] = sizeof(data),
	};
	int ret = scsi_pr_execute(fd, cdb, &data, sizeof(data));

	return ret < 0 ? ret : 0;
}

int scsi_read_device_id_page(int fd, void *page, uint16_t len)
{
	uint8_t cdb[CDB_LEN] = { INQUIRY, 1, VPD_DEVICE_ID, len >> 8, len };

	memset(page, 0, len);
	return scsi_pr_execute(fd, cdb, page, len);
}
