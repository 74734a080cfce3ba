/* SPDX-License-Identifier: GPL-2.0-only */
/* Compatibility wrappers for the supported kernel versions. */
#ifndef VCS_DLM_COMPAT_H
#define VCS_DLM_COMPAT_H

#include <linux/version.h>

/* Since 6.3 struct file_lock is no longer in linux/fs.h. */
#if LINUX_VERSION_CODE >= KERNEL_VERSION(6, 3, 0)
#include <linux/filelock.h>
#endif

/* Since 6.9 most of its fields are in an embedded struct file_lock_core. */
#if LINUX_VERSION_CODE >= KERNEL_VERSION(6, 9, 0)
#define FL_FIELD(fl, name)	((fl)->c.flc_##name)
#else
#define FL_FIELD(fl, name)	((fl)->fl_##name)
#endif

#endif
