// SPDX-License-Identifier: GPL-2.0-only
/* Creation of the core's workqueues. */
#include <linux/errno.h>
#include <linux/kernel.h>

#include "workqueue.h"

struct workqueue_struct *vcs_callback_wq;
struct workqueue_struct *vcs_wq;
struct workqueue_struct *vcs_notify_wq;
struct workqueue_struct *vcs_join_wq;
struct workqueue_struct *vcs_leave_wq;

static const struct {
	struct workqueue_struct **wq;
	const char *name;
	unsigned int flags;
} queues[] = {
	{ &vcs_callback_wq,	"vcs_listeners",	WQ_HIGHPRI },
	{ &vcs_wq,		"vcs",			WQ_HIGHPRI },
	{ &vcs_notify_wq,	"vcs_notify",		0 },
	{ &vcs_join_wq,		"vcs_join",		0 },
	{ &vcs_leave_wq,	"vcs_leave",		0 },
};

void vcs_workqueues_exit(void)
{
	int i;

	for (i = ARRAY_SIZE(queues) - 1; i >= 0; i--)
		if (*queues[i].wq)
			destroy_workqueue(*queues[i].wq);
}

int vcs_workqueues_init(void)
{
	int i;

	for (i = 0; i < ARRAY_SIZE(queues); i++) {
		*queues[i].wq = alloc_workqueue("%s",
						WQ_UNBOUND | WQ_MEM_RECLAIM |
						queues[i].flags, 0,
						queues[i].name);
		if (!*queues[i].wq) {
			vcs_workqueues_exit();
			return -ENOMEM;
		}
	}
	return 0;
}
