/* SPDX-License-Identifier: GPL-2.0-only */
/* Compatibility wrappers for the supported kernels; see include/Makefile.compat. */
#ifndef VCS_DLM_COMPAT_H
#define VCS_DLM_COMPAT_H

/* Since 6.3 struct file_lock is no longer in linux/fs.h. */
#ifdef VCS_HAVE_FILELOCK_H
#include <linux/filelock.h>
#endif

/* Since 6.9 most fields of struct file_lock are in an embedded struct file_lock_core. */
#ifdef VCS_HAVE_FILE_LOCK_CORE
#define FL_FIELD(fl, name)	((fl)->c.flc_##name)
#else
#define FL_FIELD(fl, name)	((fl)->fl_##name)
#endif

#endif
