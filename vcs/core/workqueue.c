// SPDX-License-Identifier: GPL-2.0-only
#include <linux/errno.h>
#include <linux/kernel.h>

#include "workqueue.h"

struct workqueue_struct *vcs_call_wq;
struct workqueue_struct *vcs_wq;
struct workqueue_struct *vcs_notify_wq;
struct workqueue_struct *vcs_join_wq;
struct workqueue_struct *vcs_leave_wq;

static const struct {
	struct workqueue_struct **wq;
	const char *name;
	unsigned int flags;
} queues[] = {
	{ &vcs_call_wq,		"vcs_listeners",	WQ_HIGHPRI },
	{ &vcs_wq,		"vcs",			WQ_HIGHPRI },
	{ &vcs_notify_wq,	"vcs_notify",		0 },
	{ &vcs_join_wq,		"vcs_join",		0 },
	{ &vcs_leave_wq,	"vcs_leave",		0 },
};

void vcs_queues_stop(void)
{
	int i;

	for (i = ARRAY_SIZE(queues) - 1; i >= 0; i--)
		if (*queues[i].wq)
			destroy_workqueue(*queues[i].wq);
}

int vcs_queues_start(void)
{
	int i;

	for (i = 0; i < ARRAY_SIZE(queues); i++) {
		*queues[i].wq = alloc_workqueue("%s",
						WQ_UNBOUND | WQ_MEM_RECLAIM |
						queues[i].flags, 0,
						queues[i].name);
		if (!*queues[i].wq) {
			vcs_queues_stop();
			return -ENOMEM;
		}
	}
	return 0;
}

static void make_calls(struct work_struct *work)
{
	struct vcs_call_work *call = container_of(work, struct vcs_call_work,
						  work);

	call->make(call);
}

void vcs_call_work_init(struct vcs_call_work *call,
			void (*make)(struct vcs_call_work *call))
{
	INIT_WORK(&call->work, make_calls);
	call->make = make;
}

bool vcs_in_listener_callback(void)
{
	struct work_struct *work = current_work();

	return work && work->func == make_calls;
}
