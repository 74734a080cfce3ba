/* SPDX-License-Identifier: GPL-2.0-only */
/* Compatibility wrappers for the kernel versions that the module supports. */
#ifndef RESERVE_COMPAT_H
#define RESERVE_COMPAT_H

#include <linux/blk-mq.h>
#include <linux/version.h>
#include <scsi/scsi_device.h>

/* NVMe support needs pr_read_keys() (Linux 6.5) and bdev_file_open_by_path() (6.9). */
#define RESERVE_HAS_NVME	(LINUX_VERSION_CODE >= KERNEL_VERSION(6, 9, 0))

#if LINUX_VERSION_CODE < KERNEL_VERSION(6, 4, 0)
#define RESERVE_ADD_DEV_ARGS	struct device *dev, struct class_interface *interface
#else
#define RESERVE_ADD_DEV_ARGS	struct device *dev
#endif

/* Send a SCSI command without retries. The command bypasses blk_set_pm_only() on the queue. */
static inline int reserve_scsi_execute(struct scsi_device *sdev, const u8 *cdb, bool writes,
				       void *data, size_t len, struct scsi_sense_hdr *sense,
				       int timeout, int *resid)
{
#if LINUX_VERSION_CODE < KERNEL_VERSION(6, 3, 0)
	return __scsi_execute(sdev, cdb, writes ? DMA_TO_DEVICE : DMA_FROM_DEVICE, data, len, NULL,
			      sense, timeout, 0, REQ_FAILFAST_TRANSPORT, RQF_PM, resid);
#else
	const struct scsi_exec_args args = {
		.sshdr = sense, .req_flags = BLK_MQ_REQ_PM, .resid = resid,
	};

	return scsi_execute_cmd(sdev, cdb,
				(writes ? REQ_OP_DRV_OUT : REQ_OP_DRV_IN) | REQ_FAILFAST_TRANSPORT,
				data, len, timeout, 0, &args);
#endif
}

/* Wait until all requests that have entered the queue have completed. */
static inline void reserve_drain_queue(struct request_queue *queue)
{
#if LINUX_VERSION_CODE < KERNEL_VERSION(6, 14, 0)
	blk_mq_freeze_queue(queue);
	synchronize_rcu();
	blk_mq_unfreeze_queue(queue);
#else
	unsigned int flags = blk_mq_freeze_queue(queue);

	synchronize_rcu();
	blk_mq_unfreeze_queue(queue, flags);
#endif
}

#endif
