/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Compatibility with older kernels, which differ in whether show() takes a const attribute, and in
 * how a block device is opened by path (6.5 changed the mode type, 6.9 the return type).
 */
#ifndef MINIGFS_COMPAT_H
#define MINIGFS_COMPAT_H

#include <linux/blkdev.h>
#include <linux/module.h>

/* The type of the attribute argument of module_attribute.show(). */
#define minigfs_attr_ptr						\
	typeof(__builtin_choose_expr(					\
		__same_type(((struct module_attribute *)NULL)->show,	\
			    ssize_t (*)(struct module_attribute *,	\
					struct module_kobject *, char *)), \
		(struct module_attribute *)NULL,			\
		(const struct module_attribute *)NULL))

struct minigfs_bdev {
	struct block_device *dev;
#ifdef VCS_HAVE_BDEV_FILE
	struct file *file;
#endif
};

/* Open the device exclusively, which prevents any other mount of it on this node. */
static inline int minigfs_bdev_open(struct minigfs_bdev *bdev, const char *path, void *holder)
{
#ifdef VCS_HAVE_BDEV_FILE
	bdev->file = bdev_file_open_by_path(path, BLK_OPEN_READ | BLK_OPEN_WRITE, holder, NULL);
	if (IS_ERR(bdev->file))
		return PTR_ERR(bdev->file);
	bdev->dev = file_bdev(bdev->file);
#elif defined(VCS_HAVE_BLK_MODE)
	bdev->dev = blkdev_get_by_path(path, BLK_OPEN_READ | BLK_OPEN_WRITE, holder, NULL);
#else
	bdev->dev = blkdev_get_by_path(path, FMODE_READ | FMODE_WRITE | FMODE_EXCL, holder);
#endif
	return PTR_ERR_OR_ZERO(bdev->dev);
}

static inline void minigfs_bdev_close(struct minigfs_bdev *bdev, void *holder)
{
#ifdef VCS_HAVE_BDEV_FILE
	fput(bdev->file);
#elif defined(VCS_HAVE_BLK_MODE)
	blkdev_put(bdev->dev, holder);
#else
	blkdev_put(bdev->dev, FMODE_READ | FMODE_WRITE | FMODE_EXCL);
#endif
}

#endif /* MINIGFS_COMPAT_H */
