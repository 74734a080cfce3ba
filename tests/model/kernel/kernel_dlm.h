/* SPDX-License-Identifier: GPL-2.0-only */
/* The parts of linux/dlm.h and linux/fs.h that vcs_dlm uses. The VFS grants every POSIX lock. */
#ifndef _MODEL_DLM_H
#define _MODEL_DLM_H

#include <fcntl.h>

#define DLM_LOCKSPACE_LEN	64

typedef void dlm_lockspace_t;

enum { FL_POSIX = 1, FL_EXISTS = 16, FL_CLOSE = 64, FL_OFDLCK = 1024 };

struct file_lock {
	void *fl_owner;
	struct file *fl_file;
	unsigned int fl_flags;
	unsigned char fl_type;
	int fl_pid;
	s64 fl_start, fl_end;
};

#define IS_GETLK(cmd)		((cmd) == F_GETLK)
#define IS_SETLKW(cmd)		((cmd) == F_SETLKW)
#define locks_init_lock(fl)	memset(fl, 0, sizeof(struct file_lock))
#define posix_lock_file(file, fl, conflict) 0

#endif /* _MODEL_DLM_H */
