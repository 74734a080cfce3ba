/* SPDX-License-Identifier: GPL-2.0-only */
/* The parts of linux/dlm.h and linux/fs.h that vcs_dlm uses. dlm/programs.c has the functions. */
#ifndef _MODEL_DLM_H
#define _MODEL_DLM_H

#include <fcntl.h>

#define DLM_LOCKSPACE_LEN	64

typedef void dlm_lockspace_t;

enum { FL_POSIX = 1, FL_CLOSE = 64, FL_SLEEP = 128, FL_OFDLCK = 1024 };

#define F_CANCELLK		1029
#define FILE_LOCK_DEFERRED	1
#define OFFSET_MAX		S64_MAX

struct file_lock {
	void *fl_owner;
	struct file *fl_file;
	unsigned int fl_flags;
	unsigned char fl_type;
	int fl_pid;
	s64 fl_start, fl_end;
	const struct lock_manager_operations *fl_lmops;
};

struct lock_manager_operations {
	int (*lm_grant)(struct file_lock *fl, int result);
};

#define IS_GETLK(cmd)		((cmd) == F_GETLK)
#define IS_SETLKW(cmd)		((cmd) == F_SETLKW)
#define locks_init_lock(fl)	memset(fl, 0, sizeof(struct file_lock))
#define locks_alloc_lock()	kzalloc(sizeof(struct file_lock), GFP_KERNEL)
#define locks_copy_lock(to, from) (*(to) = *(from))
#define locks_free_lock(fl)	kfree(fl)
int posix_lock_file(struct file *file, struct file_lock *fl, struct file_lock *conflict);
struct file *get_file(struct file *file);
void fput(struct file *file);

#define MODEL_LOCKD_PID		1
#define task_tgid_nr(task)	MODEL_LOCKD_PID
#define from_kuid(ns, uid)	(uid)
#define current_fsuid()		((u32)random_below(2))

#endif /* _MODEL_DLM_H */
