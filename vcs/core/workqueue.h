/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The core's workqueues. All are unbound and WQ_MEM_RECLAIM, because memory reclaim may depend on a
 * filesystem that is waiting for a view.
 */
#ifndef _VCS_WORKQUEUE_H
#define _VCS_WORKQUEUE_H

#include <linux/workqueue.h>

/*
 * To avoid deadlock, a work item may wait only for work on a workqueue that is declared earlier in
 * this file than its own workqueue.
 */
extern struct workqueue_struct *vcs_callback_wq;	/* listener callbacks */
/* Runs the core's state machines. Work items on this queue must not flush other work. */
extern struct workqueue_struct *vcs_wq;
extern struct workqueue_struct *vcs_notify_wq;		/* user-space notification */
extern struct workqueue_struct *vcs_join_wq;		/* module loading and join() */
extern struct workqueue_struct *vcs_leave_wq;		/* teardown and leave() */

int vcs_workqueues_init(void);
void vcs_workqueues_exit(void);

#endif /* _VCS_WORKQUEUE_H */
