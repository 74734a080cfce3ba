// SPDX-License-Identifier: GPL-2.0-only
/*
 * The SCSI transport, which sends commands directly to the SCSI device of each path.
 *
 * pr_ops are not suitable. Device mapper ignores the abort flag of a preempt, and registers no path
 * at all if one path is dead. The pr_ops of a single path cannot read keys before Linux 6.5, and
 * cannot bypass a blocked queue.
 */
#include <linux/blk-mq.h>
#include <linux/blk-pm.h>
#include <linux/module.h>
#include <scsi/scsi.h>
#include <scsi/scsi_cmnd.h>
#include <scsi/scsi_device.h>
#include <scsi/scsi_driver.h>

#include "compat.h"
#include "transport.h"

/* Service actions of PERSISTENT RESERVE IN and OUT, SPC-4 6.15 and 6.16. */
#define READ_KEYS		0x00
#define REGISTER		0x00
#define RESERVE_ACTION		0x01
#define PREEMPT_AND_ABORT	0x05
#define REGISTER_AND_IGNORE	0x06

#define WRITE_EXCLUSIVE_ALL	0x07
#define APTPL			0x01	/* Activate Persist Through Power Loss */

#define COMMAND_TIMEOUT		(30 * HZ)
#define UNIT_ATTENTIONS_MAX	8

static bool trust_lio;
module_param(trust_lio, bool, 0644);
MODULE_PARM_DESC(trust_lio,
		 "Accept LIO disks; requires a target that is patched to abort preempted writes");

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
	__be64 keys[RESERVE_KEYS_MAX];
};

/* Send a command, retrying on unit attention. Sets @resid to the untransferred byte count. */
static int pr_execute(struct scsi_device *sdev, const u8 *cdb, bool writes, void *data, size_t len,
		      int *resid)
{
	struct scsi_sense_hdr sense;
	int result, attempts = 0;

	do {
		result = reserve_scsi_execute(sdev, cdb, writes, data, len, &sense, COMMAND_TIMEOUT,
					      resid);
		if (result <= 0)
			return result;
		if ((result & 0xff) == SAM_STAT_RESERVATION_CONFLICT)
			return RESERVE_CONFLICT;
		if (!scsi_sense_valid(&sense))
			return -EIO;
	} while (sense.sense_key == UNIT_ATTENTION && ++attempts < UNIT_ATTENTIONS_MAX);
	return sense.sense_key == ILLEGAL_REQUEST ? -EOPNOTSUPP : -EIO;
}

static int pr_out(struct scsi_device *sdev, u8 action, u8 type, u64 key, u64 sa_key, u8 flags)
{
	struct pr_out_params data = { cpu_to_be64(key), cpu_to_be64(sa_key), .flags = flags };
	const u8 cdb[10] = { PERSISTENT_RESERVE_OUT, action, type, [8] = sizeof(data) };

	return pr_execute(sdev, cdb, true, &data, sizeof(data), NULL);
}

/* Make the registration persist through a power loss if the disk supports that. */
static int pr_out_register(struct scsi_device *sdev, u8 action, u64 old, u64 new)
{
	int err = pr_out(sdev, action, 0, old, new, APTPL);

	return err == -EOPNOTSUPP ? pr_out(sdev, action, 0, old, new, 0) : err;
}

static int scsi_path_read_keys(void *sdev, struct reserve_keys *keys)
{
	const u8 cdb[10] = {
		PERSISTENT_RESERVE_IN, READ_KEYS, [7] = sizeof(struct pr_read_keys_data) >> 8,
	};
	struct pr_read_keys_data *list = (void *)keys;
	int err, resid = 0;
	u32 i, nr;

	BUILD_BUG_ON(sizeof(*list) != sizeof(*keys) || sizeof(*list) & 0xff);
	memset(list, 0, sizeof(*list));
	err = pr_execute(sdev, cdb, false, list, sizeof(*list), &resid);
	nr = be32_to_cpu(list->len) / sizeof(*list->keys);
	if (err || nr > RESERVE_KEYS_MAX)
		return err ?: -E2BIG;
	/* Reject a truncated list, in which a registered key could appear to be missing. */
	if (resid > (RESERVE_KEYS_MAX - nr) * sizeof(*list->keys))
		return -EIO;
	for (i = 0; i < nr; i++)
		keys->keys[i] = be64_to_cpu(list->keys[i]);
	keys->nr = nr;
	return 0;
}

static int scsi_path_register_ignore(void *sdev, u64 key)
{
	return pr_out_register(sdev, REGISTER_AND_IGNORE, 0, key);
}

static int scsi_path_register(void *sdev, u64 old, u64 new)
{
	return pr_out_register(sdev, REGISTER, old, new);
}

static int scsi_path_reserve(void *sdev, u64 key, struct reserve_keys *keys)
{
	return pr_out(sdev, RESERVE_ACTION, WRITE_EXCLUSIVE_ALL, key, 0, 0);
}

static int scsi_path_preempt(void *sdev, u64 key, u64 victim)
{
	return pr_out(sdev, PREEMPT_AND_ABORT, WRITE_EXCLUSIVE_ALL, key, victim, 0);
}

static enum reserve_link scsi_path_link_state(void *device)
{
	struct scsi_device *sdev = device;
	enum scsi_device_state state = READ_ONCE(sdev->sdev_state);

	if (state == SDEV_CANCEL || state == SDEV_DEL)
		return RESERVE_LINK_GONE;
	/* Report the link as down until sd sets queue->dev, or blocked I/O would busy-loop. */
	return state == SDEV_RUNNING && READ_ONCE(sdev->request_queue->dev) ? RESERVE_LINK_UP :
									      RESERVE_LINK_DOWN;
}

static const char *scsi_path_name(void *device)
{
	struct scsi_device *sdev = device;

	return dev_name(&sdev->sdev_gendev);
}

/* Reject LIO targets, on which PREEMPT AND ABORT fails to abort the victim's writes. */
static const char *scsi_path_check_support(void *device)
{
	struct scsi_device *sdev = device;

	if (strncmp(sdev->vendor, "LIO-ORG", 7) || READ_ONCE(trust_lio))
		return NULL;
	return "LIO targets do not abort the writes of a fenced node; see reservations.rst";
}

/* Block or unblock I/O like scsi_device_quiesce(), but without changing sdev_state. Calls nest. */
static void scsi_path_block_io(void *device, bool block)
{
	struct scsi_device *sdev = device;

	if (block)
		blk_set_pm_only(sdev->request_queue);
	else
		blk_clear_pm_only(sdev->request_queue);
}

static void scsi_path_drain(void *device)
{
	struct scsi_device *sdev = device;

	reserve_drain_queue(sdev->request_queue);
}

static void scsi_path_put(void *sdev)
{
	scsi_device_put(sdev);
}

static const struct reserve_transport scsi_transport = {
	.link_state = scsi_path_link_state,
	.name = scsi_path_name,
	.check_support = scsi_path_check_support,
	.block_io = scsi_path_block_io,
	.drain = scsi_path_drain,
	.read_keys = scsi_path_read_keys,
	.register_ignore = scsi_path_register_ignore,
	.register_key = scsi_path_register,
	.reserve = scsi_path_reserve,
	.preempt = scsi_path_preempt,
	.put = scsi_path_put,
};

static void (*after_add_fn)(void);
static void (*before_add_fn)(const char *disk);
static typeof_member(struct device, bus) bus;	/* protected by the mutex of the device class */

/* Call before_add_fn() before sd binds to a new device. Blocking I/O here would make sd spin. */
static int sdev_bus_notify(struct notifier_block *notifier, unsigned long action, void *dev)
{
	char disk[RESERVE_NAME_MAX + 1];

	if (action == BUS_NOTIFY_ADD_DEVICE && scsi_is_sdev_device(dev) &&
	    scsi_vpd_lun_id(to_scsi_device(dev), disk, sizeof(disk)) > 0)
		before_add_fn(disk);
	return NOTIFY_DONE;
}

static struct notifier_block notifier = {
	.notifier_call = sdev_bus_notify,
};

static int sdev_class_add(RESERVE_ADD_DEV_ARGS)
{
	/* The SCSI bus type is not exported, so get it from the first SCSI device that is added. */
	if (!bus && !bus_register_notifier(dev->parent->bus, &notifier))
		bus = dev->parent->bus;
	after_add_fn();
	return 0;
}

static struct class_interface interface = {
	.add_dev = sdev_class_add,
};

struct scan_args {
	reserve_found_fn found;
	void *arg;
};

static int sdev_scan_one(struct device *dev, void *data)
{
	struct scsi_device *sdev = to_scsi_device(dev->parent);
	char disk[RESERVE_NAME_MAX + 1];
	struct scan_args *scan = data;

	if (sdev->type != TYPE_DISK || scsi_device_get(sdev))
		return 0;
	if (scsi_vpd_lun_id(sdev, disk, sizeof(disk)) <= 0 ||
	    !scan->found(scan->arg, disk, &scsi_transport, sdev))
		scsi_device_put(sdev);
	return 0;
}

void reserve_scsi_find(reserve_found_fn found, void *arg)
{
	struct scan_args scan = { found, arg };

	class_for_each_device(interface.class, NULL, &scan, sdev_scan_one);
}

int reserve_scsi_init(void (*before_add)(const char *disk), void (*after_add)(void))
{
	before_add_fn = before_add;
	after_add_fn = after_add;
	return scsi_register_interface(&interface);
}

void reserve_scsi_exit(void)
{
	scsi_unregister_interface(&interface);
	if (bus)
		bus_unregister_notifier(bus, &notifier);
}
