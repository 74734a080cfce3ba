/* SPDX-License-Identifier: GPL-2.0-only */
/* The part of <linux/dlm_manager.h>, from patches/linux, that the model needs. */
#ifndef _LINUX_DLM_MANAGER_H
#define _LINUX_DLM_MANAGER_H

#include <linux/types.h>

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
	unsigned int done_delay_ms;
};

void dlm_manager_stop(dlm_lockspace_t *lockspace);
int dlm_manager_start(dlm_lockspace_t *lockspace, const struct dlm_manager_change *change);

#endif
