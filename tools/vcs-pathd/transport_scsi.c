// SPDX-License-Identifier: GPL-2.0-only
/* Reservation commands for a SCSI path. */
#include <string.h>
#include "lib/disk/scsi_pr.h"
#include "transport.h"

#define VPD_PAGE_LEN		1024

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

static int scsi_read_keys(int fd, struct key_list *list)
{
	int nr = scsi_pr_read_keys(fd, list->keys, VCS_RESERVE_KEYS_MAX);

	if (nr < 0)
		return nr;
	list->nr = nr;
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
	.can_persist = scsi_pr_can_persist,
	.read_keys = scsi_read_keys,
	.register_key = scsi_register_key,
	.reserve = scsi_reserve,
	.preempt = scsi_preempt,
};
