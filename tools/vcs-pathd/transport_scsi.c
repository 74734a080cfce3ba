// SPDX-License-Identifier: GPL-2.0-only
/* Reservation commands for a SCSI path. */
#include <endian.h>
#include <errno.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include "lib/disk/scsi_pr.h"
#include "transport.h"

/* The reply to REPORT CAPABILITIES, SPC-4 6.15.4. */
#define CAPABILITIES_LEN	8
#define PTPL_C_BYTE		2

#define VPD_PAGE_LEN		1024

struct read_keys_reply {
	uint32_t generation;
	uint32_t len;
	uint64_t keys[VCS_RESERVE_KEYS_MAX];
};

/*
 * Returns true if the path still leads to the disk @wwid, or if @wwid is not an NAA or EUI
 * identifier and so cannot be checked. The WWID in sysfs is from the last scan, and the array may
 * have reassigned the LUN since then.
 */
static bool scsi_path_matches_wwid(int fd, const char *wwid)
{
	uint8_t page[VPD_PAGE_LEN], designator[16];
	size_t len = 0;

	if (strncmp(wwid, "naa.", 4) && strncmp(wwid, "eui.", 4))
		return true;
	if (scsi_read_device_id_page(fd, page, sizeof(page)) <= 0)
		return false;
	/* The WWID may be from a SCSI name string or from a binary designator. */
	if (memmem(page, sizeof(page), wwid, strlen(wwid)))
		return true;
	for (wwid += 4; len < sizeof(designator) && 2 * len + 1 < strlen(wwid); len++)
		if (sscanf(wwid + 2 * len, "%2hhx", &designator[len]) != 1)
			return false;
	return memmem(page, sizeof(page), designator, len);
}

static int scsi_supports_aptpl(int fd)
{
	uint8_t reply[CAPABILITIES_LEN];
	int len = scsi_pr_in(fd, SCSI_PR_REPORT_CAPABILITIES, reply, sizeof(reply));

	return len < 0 ? len : reply[PTPL_C_BYTE] & 1;
}

static int scsi_read_keys(int fd, struct key_list *list)
{
	struct read_keys_reply reply;
	int len = scsi_pr_in(fd, SCSI_PR_READ_KEYS, &reply, sizeof(reply));
	size_t nr = be32toh(reply.len) / sizeof(*reply.keys);

	if (len < 0)
		return len;
	if (nr > VCS_RESERVE_KEYS_MAX)
		return -E2BIG;
	/* A truncated list could hide the key of another cluster. */
	if ((size_t)len < offsetof(struct read_keys_reply, keys) + nr * sizeof(*reply.keys))
		return -EIO;
	for (list->nr = 0; list->nr < nr; list->nr++)
		list->keys[list->nr] = be64toh(reply.keys[list->nr]);
	return 0;
}

static int scsi_register_key(int fd, uint64_t old, uint64_t new)
{
	struct scsi_pr_out command = {
		.action = SCSI_PR_REGISTER, .flags = SCSI_PR_APTPL, .key = old, .action_key = new,
	};
	int err = scsi_pr_out(fd, &command);

	command.flags = 0;
	return err == -EOPNOTSUPP ? scsi_pr_out(fd, &command) : err;
}

static int scsi_reserve(int fd, uint64_t key)
{
	const struct scsi_pr_out command = {
		.action = SCSI_PR_RESERVE, .type = SCSI_PR_WRITE_EXCLUSIVE_ALL, .key = key,
	};

	return scsi_pr_out(fd, &command);
}

static int scsi_preempt(int fd, uint64_t key, uint64_t victim)
{
	const struct scsi_pr_out command = {
		.action = SCSI_PR_PREEMPT_AND_ABORT, .type = SCSI_PR_WRITE_EXCLUSIVE_ALL,
		.key = key, .action_key = victim,
	};

	return scsi_pr_out(fd, &command);
}

const struct transport scsi_transport = {
	.open = scsi_pr_open,
	.leads_to = scsi_path_matches_wwid,
	.can_persist = scsi_supports_aptpl,
	.read_keys = scsi_read_keys,
	.register_key = scsi_register_key,
	.reserve = scsi_reserve,
	.preempt = scsi_preempt,
};
