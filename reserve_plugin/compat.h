/* SPDX-License-Identifier: GPL-2.0-only */
/* Compatibility wrappers for the supported kernels; see include/Makefile.compat. */
#ifndef RESERVE_COMPAT_H
#define RESERVE_COMPAT_H

#include <linux/blkdev.h>
#include <scsi/scsi_device.h>

#ifndef VCS_HAVE_SHORT_CLASS_INTERFACE
#define RESERVE_CLASS_INTERFACE_ARGS	struct device *dev, struct class_interface *interface
#else
#define RESERVE_CLASS_INTERFACE_ARGS	struct device *dev
#endif

/* An open block device. @bdev is NULL while it is closed. */
struct reserve_handle {
	struct block_device *bdev;
	void *cookie;
};

/* Open a device for reading. With a @holder, the open is exclusive and may fail with -EBUSY. */
static inline int reserve_bdev_open(struct reserve_handle *handle, dev_t dev, void *holder)
{
#ifdef VCS_HAVE_BDEV_FILE
	struct file *opened = bdev_file_open_by_dev(dev, BLK_OPEN_READ, holder, NULL);

	if (!IS_ERR(opened))
		*handle = (struct reserve_handle){ file_bdev(opened), opened };
#elif defined(VCS_HAVE_BDEV_HANDLE)
	struct bdev_handle *opened = bdev_open_by_dev(dev, BLK_OPEN_READ, holder, NULL);

	if (!IS_ERR(opened))
		*handle = (struct reserve_handle){ opened->bdev, opened };
#else
#ifdef VCS_HAVE_BLK_MODE
	struct block_device *opened = blkdev_get_by_dev(dev, BLK_OPEN_READ, holder, NULL);
#else
	struct block_device *opened =
		blkdev_get_by_dev(dev, FMODE_READ | (holder ? FMODE_EXCL : 0), holder);
#endif

	if (!IS_ERR(opened))
		*handle = (struct reserve_handle){ opened, holder };
#endif
	return PTR_ERR_OR_ZERO(opened);
}

static inline void reserve_bdev_close(struct reserve_handle *handle)
{
	if (!handle->bdev)
		return;
#ifdef VCS_HAVE_BDEV_FILE
	bdev_fput(handle->cookie);
#elif defined(VCS_HAVE_BDEV_HANDLE)
	bdev_release(handle->cookie);
#elif defined(VCS_HAVE_BLK_MODE)
	blkdev_put(handle->bdev, handle->cookie);
#else
	blkdev_put(handle->bdev, FMODE_READ | (handle->cookie ? FMODE_EXCL : 0));
#endif
	handle->bdev = NULL;
}

/* Send a SCSI command without retries. */
static inline int reserve_scsi_execute(struct scsi_device *sdev, const u8 *cdb, bool writes,
				       void *data, size_t len, struct scsi_sense_hdr *sense,
				       int timeout, int *resid)
{
#ifndef VCS_HAVE_SCSI_EXECUTE_CMD
	return __scsi_execute(sdev, cdb, writes ? DMA_TO_DEVICE : DMA_FROM_DEVICE, data, len, NULL,
			      sense, timeout, 0, REQ_FAILFAST_TRANSPORT, 0, resid);
#else
	const struct scsi_exec_args args = { .sshdr = sense, .resid = resid };

	return scsi_execute_cmd(sdev, cdb,
				(writes ? REQ_OP_DRV_OUT : REQ_OP_DRV_IN) | REQ_FAILFAST_TRANSPORT,
				data, len, timeout, 0, &args);
#endif
}

#endif
