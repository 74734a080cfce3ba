/* SPDX-License-Identifier: GPL-2.0-only */
/* The lockspaces. Most of these functions implement operations of struct dlm_manager_ops. */
#ifndef VCS_DLM_LOCKSPACE_H
#define VCS_DLM_LOCKSPACE_H

#include <linux/dlm_manager.h>
#include <linux/vcs.h>

int lockspace_join(dlm_lockspace_t *dlm, const char *name, const char *cluster, u32 local_nodeid,
		   void **data);
void lockspace_leave(void *data, bool failed);
void lockspace_release(void *data);
void lockspace_on_recovered(void *data, u64 cookie, int error);
int lockspace_posix_lock(void *data, u64 number, struct file *file, int cmd,
			 struct file_lock *fl);
void lockspace_on_fs_state_change(void *data, enum dlm_user_state state);

/*
 * Disconnect from the nodes that are not in the view of @listener, or from all nodes if @listener
 * is NULL.
 */
void lockspaces_remove_departed_nodes(const struct vcs_listener *listener);

#endif
