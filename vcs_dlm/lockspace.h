/* SPDX-License-Identifier: GPL-2.0-only */
/* The lockspaces. These functions implement operations of struct dlm_manager_ops. */
#ifndef VCS_DLM_LOCKSPACE_H
#define VCS_DLM_LOCKSPACE_H

#include <linux/dlm_manager.h>

/* @cluster must stay valid until the lockspace is released. */
int lockspace_join(dlm_lockspace_t *dlm, const char *name, const char *cluster, u32 local_nodeid,
		   void **data);
void lockspace_leave(void *data);
void lockspace_release(void *data);
void lockspace_on_recovered(void *data, u64 cookie, int error);
int lockspace_posix_lock(void *data, u64 number, struct file *file, int cmd,
			 struct file_lock *fl);
void lockspace_on_user_recovering(void *data, bool recovering);
int lockspace_check_disk(void *data, bool shared);

#endif
