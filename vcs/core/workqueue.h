/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The workqueues. All are unbound and have a rescuer: a filesystem that waits
 * for a view may be what memory waits for.
 */
#ifndef _VCS_WORKQUEUE_H
#define _VCS_WORKQUEUE_H

#include <linux/workqueue.h>

/* In this order: what runs on one waits only for those before it. */
extern struct workqueue_struct *vcs_callback_wq;	/* callbacks of listeners */
extern struct workqueue_struct *vcs_wq;			/* decisions; waits for nobody */
extern struct workqueue_struct *vcs_notify_wq;		/* people and tools are told */
extern struct workqueue_struct *vcs_join_wq;		/* loads modules, calls join */
extern struct workqueue_struct *vcs_leave_wq;		/* calls leave */

int vcs_workqueues_init(void);
void vcs_workqueues_exit(void);

/* A work item that makes callbacks of a listener. */
struct vcs_callback_work {
	struct work_struct work;
	void (*fn)(struct vcs_callback_work *cb);
};

void vcs_callback_work_init(struct vcs_callback_work *cb,
			    void (*fn)(struct vcs_callback_work *cb));
/* Does the current task make a listener's callback? Any context. */
bool vcs_in_listener_callback(void);

#endif /* _VCS_WORKQUEUE_H */
