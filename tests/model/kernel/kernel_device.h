/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The block, SCSI and character devices that vcs_reserve refers to. No device exists: the suite
 * "reserve" replaces the calls that would reach one.
 */
#ifndef _MODEL_DEVICE_H
#define _MODEL_DEVICE_H

#include <asm-generic/ioctl.h>

#define MKDEV(major, minor)	((dev_t)(major) << 20 | (minor))
#define MAJOR(dev)		((u32)((dev) >> 20))
#define MINOR(dev)		((u32)((dev) & 0xfffff))

struct device {
	struct device *parent;
};

struct class_interface {
	void (*remove_dev)(struct device *dev, struct class_interface *interface);
};

/* Block devices */

struct block_device {
	dev_t bd_dev;
	struct gendisk *bd_disk;
	struct device bd_device;
};

struct gendisk {
	char disk_name[32];
	struct block_device *part0;
};

enum { FMODE_READ, FMODE_EXCL };

#define disk_to_dev(disk)	(&(disk)->part0->bd_device)
#define bdev_is_partition(bdev)	((bdev) != (bdev)->bd_disk->part0)
#define blkdev_get_by_dev(...)	ERR_PTR(-ENODEV)
#define blkdev_put(...)		do { } while (0)

/* SCSI */

struct scsi_device {
	struct device sdev_gendev, sdev_dev;
};

struct scsi_sense_hdr {
	u8 response_code, sense_key, asc, ascq;
};

enum {
	TEST_UNIT_READY = 0x00,
	INQUIRY = 0x12,
	PERSISTENT_RESERVE_IN = 0x5e,
	PERSISTENT_RESERVE_OUT = 0x5f,
};

enum {
	SAM_STAT_GOOD = 0x00,
	SAM_STAT_CHECK_CONDITION = 0x02,
	SAM_STAT_RESERVATION_CONFLICT = 0x18,
};

enum {
	RECOVERED_ERROR = 0x01,
	NOT_READY = 0x02,
	ILLEGAL_REQUEST = 0x05,
	UNIT_ATTENTION = 0x06,
	ABORTED_COMMAND = 0x0b,
};

enum { DID_NO_CONNECT = 0x01, DID_TIME_OUT = 0x03, DID_ERROR = 0x07 };

#define to_scsi_device(dev)	container_of(dev, struct scsi_device, sdev_gendev)
#define scsi_sense_valid(sense)	(((sense)->response_code & 0x70) == 0x70)
#define __scsi_execute(...)	(-ENODEV)
int scsi_is_sdev_device(const struct device *dev);
int scsi_vpd_tpg_id(struct scsi_device *sdev, int *relative_port);

/* Character devices */

typedef unsigned int __poll_t;
typedef struct { } poll_table;

struct inode;

struct file {
	void *private_data;
};

struct file_operations {
	struct module *owner;
	int (*open)(struct inode *inode, struct file *file);
	__poll_t (*poll)(struct file *file, poll_table *table);
	long (*unlocked_ioctl)(struct file *file, unsigned int command, unsigned long arg);
	long (*compat_ioctl)(struct file *file, unsigned int command, unsigned long arg);
};

struct miscdevice {
	int minor;
	const char *name;
	const struct file_operations *fops;
};

enum { EPOLLPRI = 2, MISC_DYNAMIC_MINOR = 255 };

#define compat_ptr_ioctl	NULL
#define nonseekable_open(inode, file) 0
#define poll_wait(file, queue, table) do { } while (0)
#define copy_from_user(to, from, size) (memcpy(to, from, size), 0)
#define copy_to_user(to, from, size) copy_from_user(to, from, size)

#endif /* _MODEL_DEVICE_H */
