/* SPDX-License-Identifier: GPL-2.0-only */
/* The part of the header from patches/linux that the suite dlm_lockspace needs. */
#ifndef _LINUX_DLM_MANAGER_H
#define _LINUX_DLM_MANAGER_H

#include <linux/dlm.h>
#include <linux/socket.h>
#include <linux/types.h>

struct file;
struct file_lock;

enum dlm_user_state {
	DLM_USER_RUNNING,
	DLM_USER_RECOVERING,
	DLM_USER_FAILING,
};

struct dlm_manager_node {
	int nodeid;
	struct sockaddr_storage addr;
};

struct dlm_manager_member {
	int nodeid;
	u64 instance;
};

struct dlm_manager_change {
	u64 cookie;
	const struct dlm_manager_member *members;
	const struct dlm_manager_member *left;
	unsigned int nr_members;
	unsigned int nr_left;
};

int dlm_manager_add_node(const struct dlm_manager_node *node);
void dlm_manager_abandon_node(int nodeid);
void dlm_manager_remove_node(int nodeid);

void dlm_manager_stop(dlm_lockspace_t *lockspace);
int dlm_manager_start(dlm_lockspace_t *lockspace, const struct dlm_manager_change *change);
void dlm_manager_join_done(dlm_lockspace_t *lockspace, int error);

#endif
