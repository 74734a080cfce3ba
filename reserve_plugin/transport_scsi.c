// SPDX-License-Identifier: GPL-2.0-only
/*
 * The SCSI transport, which sends commands directly to the SCSI device of each path.
 *
 * The block layer's pr_ops are not suitable. Device mapper ignores the abort flag of a preempt. The
 * pr_ops of a single path cannot read keys before Linux 6.5, and do not distinguish an unmapped LUN
 * from other errors.
 */
#include <linux/sizes.h>
#include <scsi/scsi.h>
#include <scsi/scsi_cmnd.h>
#include <scsi/scsi_device.h>

#include "compat.h"
#include "transport.h"

/* Service actions of PERSISTENT RESERVE IN and OUT, SPC-4 6.15 and 6.16. */
#define READ_KEYS		0x00
#define REGISTER		0x00
#define RESERVE_ACTION		0x01
#define PREEMPT_AND_ABORT	0x05

#define WRITE_EXCLUSIVE_ALL	0x07
#define APTPL			0x01	/* Activate Persist Through Power Loss */
#define ASC_LU_NOT_SUPPORTED	0x25
#define ASC_NO_RESOURCES	0x55
#define VPD_DEVICE_ID		0x83

#define COMMAND_TIMEOUT		(30 * HZ)
#define UNIT_ATTENTIONS_MAX	8

struct pr_out_params {
	__be64 key;
	__be64 sa_key;
	u8 obsolete[4];
	u8 flags;
	u8 reserved[3];
};

struct pr_read_keys_data {
	__be32 generation;
	__be32 len;
	__be64 keys[VCS_RESERVE_KEYS_MAX];
};

static struct scsi_device *sdev_of(struct block_device *bdev)
{
	return to_scsi_device(disk_to_dev(bdev->bd_disk)->parent);
}

/* Send a command, retrying on unit attention. Sets @resid to the untransferred byte count. */
static int scsi_path_execute(struct block_device *bdev, const u8 *cdb, bool writes, void *data,
			     size_t len, int *resid)
{
	struct scsi_sense_hdr sense;
	int result, attempts = 0;

	do {
		result = reserve_scsi_execute(sdev_of(bdev), cdb, writes, data, len, &sense,
					      COMMAND_TIMEOUT, resid);
		if (result <= 0)
			return result;
		if ((result & 0xff) == SAM_STAT_RESERVATION_CONFLICT)
			return RESERVE_CONFLICT;
		if (!scsi_sense_valid(&sense))
			return -EIO;
	} while (sense.sense_key == UNIT_ATTENTION && ++attempts < UNIT_ATTENTIONS_MAX);
	if (sense.sense_key != ILLEGAL_REQUEST)
		return -EIO;
	if (sense.asc == ASC_NO_RESOURCES && writes && cdb[1] == REGISTER)
		return RESERVE_NO_ROOM;
	return sense.asc == ASC_LU_NOT_SUPPORTED ? RESERVE_UNMAPPED : -EOPNOTSUPP;
}

static int scsi_send_pr_out(struct block_device *bdev, u8 action, u8 type, u64 key, u64 sa_key,
			    u8 flags)
{
	struct pr_out_params data = { cpu_to_be64(key), cpu_to_be64(sa_key), .flags = flags };
	const u8 cdb[10] = { PERSISTENT_RESERVE_OUT, action, type, [8] = sizeof(data) };

	return scsi_path_execute(bdev, cdb, true, &data, sizeof(data), NULL);
}

static int scsi_path_read_keys(struct block_device *bdev, struct reserve_keys *keys)
{
	const u8 cdb[10] = {
		PERSISTENT_RESERVE_IN, READ_KEYS, [7] = sizeof(struct pr_read_keys_data) >> 8,
	};
	struct pr_read_keys_data *list = (void *)keys;
	int err, resid = 0;
	u32 i, nr;

	BUILD_BUG_ON(sizeof(*list) != sizeof(*keys) || sizeof(*list) & 0xff);
	memset(list, 0, sizeof(*list));
	err = scsi_path_execute(bdev, cdb, false, list, sizeof(*list), &resid);
	nr = be32_to_cpu(list->len) / sizeof(*list->keys);
	if (err || nr > VCS_RESERVE_KEYS_MAX)
		return err ?: -E2BIG;
	/* Reject a truncated list, in which a registered key could appear to be missing. */
	if (resid > (VCS_RESERVE_KEYS_MAX - nr) * sizeof(*list->keys))
		return -EIO;
	for (i = 0; i < nr; i++)
		keys->keys[i] = be64_to_cpu(list->keys[i]);
	keys->nr = nr;
	return 0;
}

/*
 * Request that the registration persist through a power loss (APTPL). If the disk does not support
 * APTPL, register without it; vcs-pathd warns about such a disk.
 */
static int scsi_path_register(struct block_device *bdev, u64 old, u64 new)
{
	int err = scsi_send_pr_out(bdev, REGISTER, 0, old, new, APTPL);

	return err == -EOPNOTSUPP ? scsi_send_pr_out(bdev, REGISTER, 0, old, new, 0) : err;
}

/*
 * Check with INQUIRY that the path still leads to the disk @id. The WWID in sysfs dates from the
 * last scan, and the array may have reassigned the LUN since.
 */
static int scsi_path_verify_wwid(struct block_device *bdev, const char *id,
				 struct reserve_keys *buffer)
{
	static const u8 cdb[6] = { INQUIRY, 1, VPD_DEVICE_ID, SZ_1K >> 8 };
	size_t prefix = str_has_prefix(id, "naa.") ?: str_has_prefix(id, "eui.");
	int err, len = strlen(id + prefix) / 2;
	char *page = memset(buffer, 0, SZ_1K);
	char hex[VCS_RESERVE_WWID_SIZE];

	if (!prefix)
		return 0;
	err = scsi_path_execute(bdev, cdb, false, page, SZ_1K, NULL);
	for (int i = 0; !err && i + len <= SZ_1K; i++) {
		snprintf(hex, sizeof(hex), "%*phN", len, page + i);
		/* The WWID may be from a binary designator or from a SCSI name string. */
		if (!strcasecmp(hex, id + prefix) || str_has_prefix(page + i, id))
			return 0;
	}
	return err ?: RESERVE_UNMAPPED;
}

/*
 * Test the registration with RESERVE, which succeeds only on a registered path. READ KEYS would not
 * show which path a key belongs to.
 */
static int scsi_path_reserve(struct block_device *bdev, u64 key,
			     struct reserve_keys *keys)
{
	return scsi_send_pr_out(bdev, RESERVE_ACTION, WRITE_EXCLUSIVE_ALL, key, 0, 0);
}

/*
 * A path in the ALUA state "standby" accepts reservation commands but no reads or writes, so check
 * the path with TEST UNIT READY.
 */
static int scsi_path_test_unit_ready(struct block_device *bdev)
{
	static const u8 cdb[6] = { TEST_UNIT_READY };

	return scsi_path_execute(bdev, cdb, false, NULL, 0, NULL);
}

/*
 * Send RESERVE first: if the reservation has been released, removing the victim's key would not
 * stop the victim's writes. A probe would also restore the reservation, but the next probe may be
 * seconds away.
 */
static int scsi_path_preempt(struct block_device *bdev, u64 key, u64 victim)
{
	return scsi_path_reserve(bdev, key, NULL) ?:
	       scsi_send_pr_out(bdev, PREEMPT_AND_ABORT, WRITE_EXCLUSIVE_ALL, key, victim, 0);
}

/* Return the path's relative target port identifier, or -1 if the disk reports none. */
static int scsi_path_get_target_port(struct block_device *bdev)
{
	int relative_port = -1;

	scsi_vpd_tpg_id(sdev_of(bdev), &relative_port);
	return relative_port;
}

static const struct reserve_transport scsi_transport = {
	/* Use two workers, so that a slow preempt cannot delay the probes that renew the lease. */
	.nr_workers = 2,
	.target_port = scsi_path_get_target_port,
	.read_keys = scsi_path_read_keys,
	.register_key = scsi_path_register,
	.test_identity = scsi_path_verify_wwid,
	.test_key = scsi_path_reserve,
	.test_ready = scsi_path_test_unit_ready,
	.preempt = scsi_path_preempt,
};

const struct reserve_transport *reserve_get_scsi_transport(struct block_device *bdev)
{
	struct device *parent = disk_to_dev(bdev->bd_disk)->parent;

	return parent && scsi_is_sdev_device(parent) ? &scsi_transport : NULL;
}
