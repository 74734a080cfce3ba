// SPDX-License-Identifier: GPL-2.0-only
/* Creation of the core's workqueues, and detection of listener callback context. */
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

static void callback_work_fn(struct work_struct *work)
{
	struct vcs_callback_work *cb = container_of(work, struct vcs_callback_work, work);

	cb->fn(cb);
}

void vcs_callback_work_init(struct vcs_callback_work *cb,
			    void (*fn)(struct vcs_callback_work *cb))
{
	INIT_WORK(&cb->work, callback_work_fn);
	cb->fn = fn;
}

bool vcs_in_listener_callback(void)
{
	struct work_struct *work = current_work();

	return work && work->func == callback_work_fn;
}
